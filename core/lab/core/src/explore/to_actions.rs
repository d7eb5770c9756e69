//! Translates a path of the model checker (`Action`) into a list of the simulator's `untimed::Action`s, which
//! run without a clock. Such a list can be shrunk, replayed and drawn like any counterexample.
//!
//! The model checker's action holds the packet itself. The simulator's has an `Address`: the link, the kind
//! of message, and its age, which is the number of newer messages of that kind on the link. A `Scope`
//! describes the checked cluster, with each client's requests.
use std::cell::RefCell;

use synod_model_check::{Action, Content, Packet, Scope, WHOLE_DISK};
use synod_protocol::{ClientId, Node, Violation};
use synod_simulator::untimed::{self, Address, Judge as _, play};

use crate::{
    byzantine::with_plan,
    counterexample::{Counterexample, Schedule, actions, no_violation, search},
    explore::recovery::dead_end,
    simulated::{Simulated, to_json},
    verdict::{CAN_RECOVER, NON_BLOCKING, UntimedChecker},
};

/// Shrinking may execute this many actions. The list is already short, so the limit is low.
const SHRINK_BUDGET: u64 = 2_000_000;

/// Returns the counterexample, and whether a replay in the simulator reproduces its violation.
pub(crate) fn counterexample_of<A: Simulated>(
    scope: &Scope<A::Node>,
    found: &synod_model_check::Counterexample<A::Node>,
) -> (Counterexample, bool) {
    let is_stuck = [CAN_RECOVER, NON_BLOCKING].contains(&&*found.violation.property);
    let replayed = if is_stuck { dead_end::<A>(scope, &found.actions) } else { None };
    let Some(replayed) = replayed.or_else(|| safety_violation::<A>(scope, &found.actions)) else {
        let actions = translate_path::<A>(scope, &found.actions);
        return (unshrunk_counterexample(scope, &actions, found.violation.clone()), false);
    };

    let unshrunk = unshrunk_counterexample(scope, &replayed.actions, replayed.violation.clone());
    // The path is already short. The shrinker could let a timer overtake a message on a synchronous network
    // (`due`), or shrink the cluster until it is stuck for another reason.
    if scope.due.is_some() || is_stuck {
        return (unshrunk, true);
    }
    let seed = None;
    let shrunk = search::shrink::<A>(replayed, seed, scope.config.clone(), &scope.liars, SHRINK_BUDGET);
    (shrunk.map_or(unshrunk, |shrunk| shrunk.counterexample), true)
}

/// Replays a path under the simulator's invariants, which may find its violation a step earlier, or under
/// another name.
fn safety_violation<A: Simulated>(
    scope: &Scope<A::Node>,
    path: &[Action<A::Node>],
) -> Option<untimed::Counterexample<A::Node>> {
    let actions = translate_path::<A>(scope, path);
    let (violation, _no_observer) = play(&replay_checker::<A>(scope), scope.nodes, &actions, ());
    Some(untimed::Counterexample { nodes: scope.nodes, actions, violation: violation? })
}

/// Returns the path to a coverage goal, as a counterexample without a violation.
pub(crate) fn run_to_goal<A: Simulated>(
    scope: &Scope<A::Node>,
    path: &[Action<A::Node>],
    goal: &str,
) -> Counterexample {
    // The format requires a violation, so a placeholder names the goal.
    let no_violation = no_violation(format!("until {goal}"));
    unshrunk_counterexample(scope, &translate_path::<A>(scope, path), no_violation)
}

fn unshrunk_counterexample<N: Node>(
    scope: &Scope<N>,
    actions: &[untimed::Action<N>],
    violation: Violation,
) -> Counterexample {
    // The nodes' settings also carry the plan of the Byzantine nodes.
    let node = with_plan(to_json(&scope.config).unwrap_or_default(), &scope.liars);
    let schedule = Schedule::Actions(actions::to_lines(actions));
    Counterexample { seed: None, nodes: scope.nodes, node, violation, course: schedule }
}

/// Builds the checker for a replay in the simulator, which checks only safety.
pub(super) fn replay_checker<A: Simulated>(scope: &Scope<A::Node>) -> UntimedChecker<A> {
    UntimedChecker {
        nodes: scope.nodes,
        config: scope.config.clone(),
        has_liveness_phase: false,
        liars: scope.liars.clone(),
    }
}

/// Translates a path, and names each message by its age, as a replay file does.
fn translate_path<A: Simulated>(
    scope: &Scope<A::Node>,
    path: &[Action<A::Node>],
) -> Vec<untimed::Action<A::Node>> {
    let mut actions = Translator::translate(scope, path);
    name_by_age::<A>(scope, &mut actions);
    actions
}

pub(super) fn name_by_age<A: Simulated>(scope: &Scope<A::Node>, actions: &mut [untimed::Action<A::Node>]) {
    let random_choices = untimed::RandomChoices::of(&*actions);
    // A message has an age only during a run, so the actions are replayed in a fresh cluster.
    let no_observer = RefCell::new(());
    replay_checker::<A>(scope).world(scope.nodes, &no_observer, random_choices).name_by_age(actions);
}

/// Turns the checker's actions into those of an untimed cluster, one after the other. That cluster numbers
/// its clients in the order of their first calls.
#[derive(Clone, Default)]
pub(crate) struct Translator {
    /// For each client, the index of its list of requests in `scope.scripts`, and how many of them it has
    /// made.
    clients: Vec<(u8, usize)>,
}

impl Translator {
    /// Translates a whole path.
    pub(super) fn translate<N: Node>(scope: &Scope<N>, path: &[Action<N>]) -> Vec<untimed::Action<N>> {
        let mut translator = Translator::default();
        let mut actions = Vec::new();
        for action in path {
            translator.add(scope, action, &mut actions);
        }
        actions
    }

    /// Appends the translation of this action.
    pub(crate) fn add<N: Node>(
        &mut self,
        scope: &Scope<N>,
        action: &Action<N>,
        actions: &mut Vec<untimed::Action<N>>,
    ) {
        // Unless the scope models requests in flight, a request reaches its node in the action that makes it.
        let arrives = !scope.requests_travel;
        // An untimed cluster has other clocks, so a message that may hold a clock reading cannot be matched
        // by content.
        let address = |packet: &Packet<N>| match N::clock_bound(&scope.config) {
            Some(_) => Address::new(packet.from, packet.to, packet.kind()),
            None => address_by_content(packet),
        };

        let action = match action {
            // This wrapper fixes the node's random choices during the inner action.
            Action::Choosing { action, node, values } => {
                actions.push(untimed::Action::Choose { node: *node, values: values.clone() });
                return self.add(scope, action, actions);
            }
            Action::Start { chosen, opening, .. } => {
                // The start consists of the random choices of the first boots, and the scope's scripted
                // opening steps.
                for (node, values) in chosen {
                    actions.push(untimed::Action::ChooseAtStart { node: *node, values: values.clone() });
                }
                for action in opening {
                    self.add(scope, action, actions);
                }
                return;
            }
            Action::Deliver { packet, again } => {
                // With `again`, a duplicate of the packet stays in flight.
                untimed::Action::Deliver(Address { again: *again, ..address(packet) })
            }
            Action::Drop { packet } => untimed::Action::Drop(address(packet)),
            Action::Fire { node, timer } => untimed::Action::Fire { node: *node, timer: *timer },
            // The simulator has a separate action for a lost disk.
            Action::Crash { node, lose: WHOLE_DISK, .. } => {
                actions.push(untimed::Action::Crash { node: *node, lose: 0 });
                untimed::Action::Wipe { node: *node }
            }
            Action::Crash { node, lose, .. } => {
                untimed::Action::Crash { node: *node, lose: u64::from(*lose) }
            }
            Action::Boot { node } => untimed::Action::Boot { node: *node },
            Action::Call { script, via } => {
                let index = self.client_index(*script).unwrap_or_else(|| {
                    self.clients.push((*script, 0));
                    self.clients.len() - 1
                });
                let (_, calls_made) = &mut self.clients[index];
                let call = *calls_made;
                *calls_made += 1;
                let request = scope.scripts[usize::from(*script)][call].clone();
                untimed::Action::Request { client: client_id(index), via: *via, request, arrives }
            }
            Action::Retry { script, via } => {
                let index = self.client_index(*script).unwrap_or(0);
                untimed::Action::Retry { client: client_id(index), via: *via, arrives }
            }
        };
        actions.push(action);
    }

    fn client_index(&self, script: u8) -> Option<usize> {
        self.clients.iter().position(|(known, _)| *known == script)
    }
}

fn client_id(index: usize) -> ClientId {
    ClientId(index as u32 + 1)
}

/// Identifies a packet in flight by its link, its kind and its content.
fn address_by_content<N: Node>(packet: &Packet<N>) -> Address {
    let address = Address::new(packet.from, packet.to, packet.kind());
    match &packet.content {
        Content::Input(input) => address.with_content(input),
        Content::Answer(caller, answer) => address.answering::<N>(*caller, answer),
    }
}

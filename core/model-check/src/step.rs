//! Runs one step of one node in a state of the model, applies its effects, and shows it to the monitor of
//! invariants.
//!
//! A node takes the same step in many states, so the results of steps and of the monitor, a [`Watch`], are
//! cached by digest.
//!
//! A step that makes random choices is first run without values for them, which only lists their combinations
//! (`Choosing::Open`). The search then repeats the step with each combination (`Choosing::Dictated`).
use std::{
    hash::{Hash, Hasher},
    sync::{Arc, atomic::Ordering},
};

use synod_protocol::{Answer, Digest, Effect, Effects, Input, Node, NodeId, Place, Shared, Time, Violation};

use crate::{
    Cluster, CrashModel, Moment, State, Watch,
    choices::{Choosing, MAX_COMBINATIONS, TOO_MANY_CHOICES, combinations},
    cluster::{READS_THE_CLOCK, goal, violated},
    network::{Content, InFlight, Packet},
    server::Server,
    watch::Seen,
};
use synod_protocol_harness::panics::catch_node_panic;

/// The seeds of the digests are arbitrary. They only keep the different kinds of cache keys apart.
const INPUT_SEED: u64 = 5;
const STEP_SEED: u64 = 6;
const WATCH_SEED: u64 = 8;

/// The result of a step of a server. It does not depend on the other servers, so that it can be reused in
/// other states.
#[derive(Debug)]
pub(crate) struct StepResult<N: Node> {
    /// The server after the step, or `None` if the step violated a property.
    pub(crate) after: Option<Shared<Server<N>>>,
    violation: Option<Arc<Violation>>,
    pub(crate) effects: Effects<N>,
    pub(crate) outputs: Vec<Output<N>>,
    wrote_record: bool,
    /// Whether the node changed, or any timer other than the one that fired.
    is_changed: bool,
    /// Whether the step has left the server exactly as it was, and has sent nothing.
    is_idle: bool,
    /// The possible combinations of choices, if the step needs one.
    pub(crate) open_choices: Option<Arc<Choosing>>,
}

/// A message or a response that a step has produced.
#[derive(Debug)]
pub(crate) struct Output<N: Node> {
    pub(crate) packet: Arc<Packet<N>>,
    /// The number of unsynced records that the packet waits for, or `None` for an early send.
    pub(crate) awaited_records: Option<u32>,
}

/// The watch's verdict on a step.
#[derive(Clone, Debug)]
pub(crate) struct WatchResult<W> {
    pub(crate) watch: Shared<W>,
    pub(crate) reached_goals: u64,
    pub(crate) violation: Option<Arc<Violation>>,
}

pub(crate) fn input_digest<N: Node>(input: Option<&Input<N>>) -> u64 {
    let mut digest = Digest::new(INPUT_SEED);
    input.hash(&mut digest);
    digest.finish()
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Handles an input, and returns whether that changed the node or another timer, or produced a record or
    /// an output.
    pub(crate) fn handle(&self, state: &mut State<N, W>, id: NodeId, input: &Input<N>) -> bool {
        self.step(state, id, Some(input), input_digest(Some(input)))
    }

    pub(crate) fn boot(&self, state: &mut State<N, W>, id: NodeId) {
        self.step(state, id, None, input_digest::<N>(None));
    }

    /// Takes one step of a node, or boots it if there is no input. `input_digest` is a digest of the input.
    /// Returns whether the step had any effect.
    pub(crate) fn step(
        &self,
        state: &mut State<N, W>,
        id: NodeId,
        input: Option<&Input<N>>,
        input_digest: u64,
    ) -> bool {
        // The search passes the values of this step's choices in `state.choosing`, and gets any open choices
        // back in the same field.
        let choosing = state.choosing.take();
        let choice_values: &[u32] = match choosing.as_deref() {
            Some(Choosing::Dictated(values)) => values,
            _ => &[],
        };

        // Only a running node handles an input, and only one that is down boots.
        let index = id.0 as usize - 1;
        if state.servers[index].is_up() != input.is_some() {
            return false;
        }
        let (key, result) = self.step_result(state, id, input, input_digest, choice_values);

        // A step with open choices also carries the violation `TOO_MANY_CHOICES`, until it is repeated with
        // values for them.
        if result.open_choices.is_some() && !self.has_met_choice.load(Ordering::Relaxed) {
            // The engine then starts again, and branches over the choices.
            self.has_met_choice.store(true, Ordering::Relaxed);
        }
        if state.violation.is_none() {
            state.choosing.clone_from(&result.open_choices);
            state.violation.clone_from(&result.violation);
        }

        // A step that ended in a violation has no server to store, and counts as having had an effect.
        let Some(after) = &result.after else { return true };
        if self.has_watch {
            let watch_result = self.run_watch(state, key, id, input, &result);
            state.watch = watch_result.watch;
            state.reached_goals |= watch_result.reached_goals;
            if state.violation.is_none() {
                state.violation = watch_result.violation;
            }
        }

        let has_output = self.send_outputs(state, id, &result.outputs);
        state.servers[index] = after.clone();
        // With clocks, every timer that fires advances the time, so it has an effect even if its handler does
        // nothing.
        let has_advanced_time =
            matches!(input, Some(Input::Timer(_))) && N::clock_bound(&self.scope.config).is_some();
        has_output
            || result.wrote_record
            || result.is_changed
            || has_advanced_time
            || state.violation.is_some()
    }

    /// If neither the node nor the watch would change by this input, returns the bits of the coverage goals
    /// that the watch would see. This needs no copy of the state.
    pub(crate) fn ignored(
        &self,
        state: &State<N, W>,
        id: NodeId,
        input: &Input<N>,
        input_digest: u64,
        choice_values: &[u32],
    ) -> Option<u64> {
        let (key, result) = self.step_result(state, id, Some(input), input_digest, choice_values);
        if !result.is_idle {
            return None;
        }
        if !self.has_watch {
            return Some(0);
        }
        let WatchResult { watch, reached_goals, violation } =
            self.run_watch(state, key, id, Some(input), &result);
        (watch == state.watch && violation.is_none()).then_some(reached_goals)
    }

    /// Returns the result of a step, with its key in the cache.
    pub(crate) fn step_result(
        &self,
        state: &State<N, W>,
        id: NodeId,
        input: Option<&Input<N>>,
        input_digest: u64,
        choice_values: &[u32],
    ) -> (u64, Arc<StepResult<N>>) {
        // The cache key covers everything that the step's result depends on.
        let before = &state.servers[id.0 as usize - 1];
        let may_crash = state.budget_left.crashes > 0;
        let mut key = const { Digest::new(STEP_SEED) };
        (id, before, input_digest, may_crash).hash(&mut key);
        // Only an algorithm that declares a bound on clock skew has a clock here. Its time advances with each
        // timer that fires.
        let now = crate::clock::reading(&self.scope, state.budget_left, id);
        if let Some(now) = now {
            key.word(now.0);
        }
        for value in choice_values {
            key.word(u64::from(*value) + 1);
        }
        let key = key.finish();

        let run = |id, server: &Server<N>, input: Option<&Input<N>>, choice_values: &[u32]| {
            let mut effects = Effects::default();
            effects.dictate_choices(choice_values);
            self.run_node(server, id, input, may_crash, now, effects)
        };
        let result = self.step_cache.get_or_insert_with(key, || {
            if choice_values.is_empty() {
                self.test_symmetry(id, before, input, &run);
            }
            Arc::new(StepResult::with_choices(id, input, choice_values, &|values| {
                run(id, before, input, values)
            }))
        });
        (key, result)
    }

    /// Lets the node handle the input, or boots it if there is none.
    fn run_node(
        &self,
        before: &Server<N>,
        id: NodeId,
        input: Option<&Input<N>>,
        may_crash: bool,
        now: Option<Time>,
        mut effects: Effects<N>,
    ) -> StepResult<N> {
        effects.set_liars(&self.scope.liars);
        effects.set_place(id);
        let clock = now.unwrap_or_default();
        let node = match (input, before.node().cloned()) {
            (Some(input), Some(mut node)) => {
                catch_node_panic(|| effects.step(clock, &mut node, input)).map(|()| node)
            }
            (Some(_), None) => return StepResult::without_successor(None),
            (None, _) => {
                let durable = N::Durable::clone(&before.disk);
                // A booting node may ask how often its disk was replaced.
                effects.set_disk(before.wipes.into());
                catch_node_panic(|| effects.boot(clock, id, &self.scope.config, durable))
            }
        };

        // A panic, or a read of a clock that the model lacks, ends the path.
        let node = match node {
            Ok(node) => node,
            Err(panic) => {
                let input = input.map(Input::summary);
                let violation =
                    Violation::panic(id, None, input.as_deref(), &panic.message).raised_at(panic.location);
                return StepResult { effects, ..StepResult::without_successor(Some(Arc::new(violation))) };
            }
        };
        if effects.clock_was_read() && now.is_none() {
            let message = format!("{id}, {}, called now()", describe_step(input));
            return StepResult {
                effects,
                ..StepResult::without_successor(violated(READS_THE_CLOCK, message))
            };
        }

        // Once no crash is left, no node will boot from this disk again. One shared placeholder then lets
        // more states merge.
        let Some(input) = input else {
            let disk = if may_crash { &before.disk } else { &self.placeholder_disk };
            let mut after = Server::down(disk.clone(), before.wipes);
            after.set_node(node);
            return StepResult::from_effects(after, id, effects, may_crash);
        };

        // A running node keeps its timers, except for the one that fired, and its unsynced records.
        let mut after = Server::down(before.disk.clone(), before.wipes);
        after.timers = before.timers.clone();
        after.unsynced = before.unsynced.clone();
        if let Input::Timer(timer) = input {
            after.disarm(timer);
        }
        let timers = after.timers.clone();
        after.set_node(node);

        let mut result = StepResult::from_effects(after, id, effects, may_crash);
        if let Some(after) = &result.after {
            // A server's `digest` covers only its node, so the timers are compared separately. A timer that
            // merely expires (`timers`), or that only arms itself again (`before.timers`), is no change.
            result.is_changed = after.digest() != before.digest()
                || (after.timers != timers && after.timers != before.timers);
            result.is_idle = result.outputs.is_empty() && **after == *before;
        }
        result
    }

    /// Shows the step to the watch, or reuses its cached verdict. The verdict depends only on the watch's
    /// state, on the step, and on the other nodes.
    fn run_watch(
        &self,
        state: &State<N, W>,
        step_key: u64,
        id: NodeId,
        input: Option<&Input<N>>,
        result: &StepResult<N>,
    ) -> WatchResult<W> {
        let mut key = const { Digest::new(WATCH_SEED) };
        (&state.watch, step_key).hash(&mut key);
        for server in &state.servers {
            key.word(server.digest());
        }

        self.watch_cache.get_or_insert_with(key.finish(), || {
            let verdict = self.show_to_watch(state, id, input, result);
            self.test_symmetry_of_watch(state, id, input, &verdict);
            verdict
        })
    }

    pub(crate) fn show_to_watch(
        &self,
        state: &State<N, W>,
        id: NodeId,
        input: Option<&Input<N>>,
        result: &StepResult<N>,
    ) -> WatchResult<W> {
        // The bits of the watch's goals follow those of the checker's own.
        let mut reached_goals = Seen { names: W::SOMETIMES, from: goal::NAMES.len() as u32, bits: 0 };
        let mut watch = W::clone(&state.watch);
        let mut violation = None;
        if let Some(after) = result.after.as_ref().and_then(|server| server.node())
            && !self.scope.liars.is_liar(id)
        {
            let moment = Moment {
                node: id,
                input,
                before: state.node(id),
                after,
                effects: result.effects.as_slice(),
                servers: &state.servers,
                liars: &self.scope.liars,
            };
            violation = watch.watch(&moment, &mut reached_goals).err().map(Arc::new);
        }

        // An unchanged watch stays shared with the previous state.
        let watch = if watch == *state.watch { state.watch.clone() } else { Shared::new(watch) };
        WatchResult { watch, reached_goals: reached_goals.bits, violation }
    }

    /// Puts the outputs of a step in flight. Returns whether there were any that a node or a waiting client
    /// can receive.
    fn send_outputs(&self, state: &mut State<N, W>, id: NodeId, outputs: &[Output<N>]) -> bool {
        let crash_model = &self.scope.cursors;
        // The order of outputs matters only if a crash can still cut them off at any point. With
        // `CrashModel::Records`, it cuts only the records.
        let tracks_send_order = state.budget_left.crashes > 0 && *crash_model != CrashModel::Records;

        let mut has_output = false;
        for Output { packet, awaited_records } in outputs {
            // A packet for a node outside the cluster, or for a call that no client awaits, is dropped.
            if let Place::Node(to) = packet.to
                && (to.0 == 0 || to.0 > self.scope.nodes)
            {
                continue;
            }
            if let Content::Answer(caller, _) = &packet.content
                && Self::waiting_client(state, *caller).is_none()
            {
                continue;
            }
            // The node still uses a connection that has broken.
            let connection = self.connection(packet);
            if let Some((_, peer)) = connection
                && self.awaits_notice(state, id, peer)
            {
                continue;
            }
            has_output = true;

            // A node's outputs that a crash can still cut off are numbered from 1, and all others have 0.
            let send_order = if tracks_send_order && awaited_records.is_some() {
                let from_this_node =
                    state.network.iter().filter(|flight| flight.packet.from == Place::Node(id));
                from_this_node.map(|flight| flight.send_order).max().unwrap_or(0) + 1
            } else {
                0
            };
            let flight = InFlight {
                packet: packet.clone(),
                awaited_records: awaited_records.unwrap_or(0),
                send_order,
                position: 0,
                copies: 1,
            };
            if connection.is_some() {
                state.network.append(flight);
            } else {
                state.network.add(flight);
            }
        }
        has_output
    }
}

pub(crate) fn describe_step<N: Node>(input: Option<&Input<N>>) -> String {
    input.map_or_else(|| "booting".to_owned(), |input| format!("handling {}", input.summary()))
}

impl<N: Node> StepResult<N> {
    fn without_successor(violation: Option<Arc<Violation>>) -> Self {
        let effects = Effects::default();
        StepResult {
            after: None,
            violation,
            effects,
            outputs: Vec::new(),
            wrote_record: false,
            is_changed: true,
            is_idle: false,
            open_choices: None,
        }
    }

    /// Runs a step with these values for its random choices. A step that needs more values has no successor.
    /// If none were given, its result lists the combinations to try, unless there are too many.
    fn with_choices(
        id: NodeId,
        input: Option<&Input<N>>,
        values: &[u32],
        run_step: &dyn Fn(&[u32]) -> Self,
    ) -> Self {
        let result = run_step(values);
        if result.effects.choices().len() <= values.len() {
            return result;
        }

        // The step made a choice that had no value. Its combinations are listed only on the first run.
        let all_combinations = if values.is_empty() {
            combinations(&|values| run_step(values).effects.choices().to_vec())
        } else {
            None
        };
        let boot_note = if input.is_some() { "" } else { ", counting those of all first boots together" };
        let message = format!(
            "{id}, {}, makes random choices with more than {MAX_COMBINATIONS} combinations{boot_note}",
            describe_step(input)
        );
        let open_choices =
            all_combinations.map(|all_combinations| Arc::new(Choosing::Open(id, all_combinations)));
        StepResult { open_choices, ..StepResult::without_successor(violated(TOO_MANY_CHOICES, message)) }
    }

    /// Applies the effects: writes records, arms timers, and turns outputs into packets.
    fn from_effects(mut server: Server<N>, id: NodeId, effects: Effects<N>, may_crash: bool) -> Self {
        let mut outputs = Vec::new();
        let mut wrote_record = false;
        for (index, effect) in effects.as_slice().iter().enumerate() {
            let (to, content) = match effect {
                Effect::Send(to, message) => {
                    (Place::Node(*to), Content::Input(Input::Message(id, message.clone())))
                }
                Effect::Reply(caller, answer @ Answer::Done(_)) => {
                    (Place::Client(caller.client), Content::Answer(*caller, answer.clone()))
                }
                Effect::Persist(record) => {
                    wrote_record = true;
                    // Only a crash can lose a record or lead to a boot that reads it, so records are not kept
                    // once no crash is left.
                    if may_crash {
                        server.unsynced.push(record.clone());
                    }
                    continue;
                }
                Effect::SetTimer(timer, _) => {
                    server.arm(*timer);
                    continue;
                }
                Effect::CancelTimer(timer) => {
                    server.disarm(timer);
                    continue;
                }
                // A client may try any node at any time, so a redirect adds no behaviour.
                Effect::Reply(_, Answer::Elsewhere(_)) | Effect::Event(_) => continue,
            };

            // An output waits for all records before it, unless it is an early send.
            let awaited_records = if may_crash { server.unsynced.len() as u32 } else { 0 };
            let awaited_records = (!effects.is_early(index)).then_some(awaited_records);
            outputs.push(Output { packet: Packet::new(Place::Node(id), to, content), awaited_records });
        }

        let after = Some(Shared::new(server));
        StepResult {
            after,
            violation: None,
            effects,
            outputs,
            wrote_record,
            is_changed: false,
            is_idle: false,
            open_choices: None,
        }
    }
}

//! Tells the shrinker whether a shortened list of actions (deliveries, timers, calls, crashes) still fails,
//! by running it on a new cluster.
//!
//! The shrinker is compiled once for all algorithms, so it sees timers and requests as interned numbers, and
//! calls only the trait [`Runner`]. [`TypedRunner`] implements that trait with an algorithm's own types.
use std::cell::{OnceCell, RefCell};

use synod_protocol::{ClientCall, Node, Nodes, Observer, PacketId, Step, StepKind, Violation};

use super::interning::{InternedAction, Interner};
use super::timeouts::{MAX_TICKS, TIMEOUT};
use super::{Action, Judge, RandomChoices, UntimedCluster};
use crate::DynObserver;

pub(super) trait Runner {
    /// Returns the smallest size to which the cluster may be shrunk.
    fn min_nodes(&self) -> u32;

    /// Returns the interned tick timer and flush timer, each if the list fires it. Some nodes measure time by
    /// counting periodic ticks, and send their queued outputs only when a second timer, the flush, fires.
    /// Other nodes have neither timer.
    fn tick_and_flush(&self) -> [Option<u32>; 2];

    /// Executes the actions with these indices, up to a violation. With `needs_final_checks`, [`Judge::end`]
    /// follows.
    fn run(
        &self,
        nodes: u32,
        actions: &[InternedAction],
        indices: &mut dyn Iterator<Item = u32>,
        needs_final_checks: bool,
    ) -> Run;

    /// Rewrites each delivery and drop so that it identifies its packet by its age among those of the same
    /// kind on its link.
    fn address_by_age(&self, nodes: u32, actions: &mut [InternedAction]);

    /// Returns, for each delivery, the index of the action that sent its packet.
    fn senders(&self, nodes: u32, actions: &[InternedAction]) -> Vec<Option<u32>>;

    /// Returns the deliveries and timers that are enabled after these actions.
    fn enabled_after(&self, nodes: u32, actions: &[InternedAction]) -> Vec<InternedAction>;
}

/// The result of executing one candidate.
pub(super) struct Run {
    /// The indices of the actions that could happen.
    pub(super) executed: Vec<u32>,
    pub(super) failure: Option<Violation>,
}

/// The algorithm under test, and the timers and requests of the list that is shrunk.
pub(super) struct TypedRunner<'a, N: Node, J> {
    /// Builds the cluster (`world`) and the observer of its invariants (`watch`), and makes the final checks
    /// of a run (`end`).
    pub(super) judge: &'a J,
    pub(super) interner: Interner<N>,
    /// The requests of each client in the first list that was run, which is the one to be shrunk.
    pub(super) original_requests: OnceCell<Vec<Vec<N::Request>>>,
    /// A call of that list whose response can be inserted into some request. `normalize_request` uses it as
    /// the fixed response.
    pub(super) reused_call: OnceCell<Option<ClientCall<N>>>,
}

impl<N: Node, J: Judge<N>> TypedRunner<'_, N, J> {
    /// Returns whether each client's requests are a prefix of some client's requests in the original list.
    fn keeps_request_order(&self, calls: &[ClientCall<N>]) -> bool {
        // Some clients' requests make sense only after their earlier ones, such as a release after an
        // acquire. A list that drops an earlier one could fail for a reason that the original run did not
        // have.
        if !self.judge.asks_in_order() {
            return true;
        }

        let mut clients = Vec::new();
        let mut requests_by_client = Vec::<Vec<N::Request>>::new();
        for call in calls {
            let index = clients.iter().position(|client| *client == call.client).unwrap_or(clients.len());
            if index == clients.len() {
                clients.push(call.client);
                requests_by_client.push(Vec::new());
            }
            requests_by_client[index].push(self.normalize_request(&call.request, calls));
        }

        let original = self.original_requests.get_or_init(|| requests_by_client.clone());
        requests_by_client
            .iter()
            .all(|requests| original.iter().any(|original| original.starts_with(requests)))
    }
}

impl<N: Node, J: Judge<N>> TypedRunner<'_, N, J> {
    /// Replaces a reused response by a fixed one, so that requests which differ only in it are equal.
    fn normalize_request(&self, request: &N::Request, calls: &[ClientCall<N>]) -> N::Request {
        let Some(insert_response) = self.judge.repeats() else { return request.clone() };
        let reused_call = self.reused_call.get_or_init(|| {
            let is_reused = |earlier: &&ClientCall<N>| {
                earlier.returned.is_some()
                    && calls.iter().any(|call| insert_response(&call.request, earlier).is_some())
            };
            calls.iter().find(is_reused).cloned()
        });
        reused_call
            .as_ref()
            .and_then(|call| insert_response(request, call))
            .unwrap_or_else(|| request.clone())
    }

    /// Returns an untimed cluster in which the list can be executed. `random_choices` supplies the nodes'
    /// random numbers, and `RandomChoices::of` presets those that a list fixes for the first boots.
    fn cluster<'w>(
        &self,
        nodes: u32,
        random_choices: RandomChoices,
        observer: DynObserver<'w, N>,
    ) -> UntimedCluster<N, DynObserver<'w, N>> {
        // Every step draws the same numbers, so that removing an action does not change the choices that no
        // action fixes.
        self.judge.world(nodes, observer, random_choices.same_in_every_step())
    }

    /// Converts interned actions back to typed ones. If requests quote earlier responses, the list is
    /// executed to obtain those.
    pub(super) fn resolve_actions(&self, nodes: u32, actions: &[InternedAction]) -> Vec<Action<N>> {
        let no_observer = RefCell::new(());
        let mut cluster = self.cluster(nodes, RandomChoices::of(actions), &no_observer);
        let reuses_responses = self.judge.repeats().is_some();
        let resolved_actions = actions.iter().map(|action| {
            // A request takes the response that it quotes from the calls so far. If none fits, it stays as in
            // the original list.
            let resolved = self.interner.action_after_calls(action, cluster.calls());
            let resolved = resolved.unwrap_or_else(|| self.interner.original_action(action));
            if reuses_responses {
                cluster.act(&resolved);
            }
            resolved
        });
        resolved_actions.collect()
    }
}

impl<N: Node, J: Judge<N>> Runner for TypedRunner<'_, N, J> {
    fn min_nodes(&self) -> u32 {
        self.judge.min_nodes()
    }

    fn tick_and_flush(&self) -> [Option<u32>; 2] {
        self.judge.tick_and_flush().map_or([None; 2], |[tick, flush]| {
            [self.interner.timer_number(&tick), self.interner.timer_number(&flush)]
        })
    }

    fn run(
        &self,
        nodes: u32,
        actions: &[InternedAction],
        indices: &mut dyn Iterator<Item = u32>,
        needs_final_checks: bool,
    ) -> Run {
        let observer = RefCell::new(self.judge.watch());
        let (mut executed, indices) = split_off_boot_choices(actions, indices);
        let mut cluster = self.cluster(nodes, first_boot_choices(actions, &executed), &observer);

        // An `Action::Choose` fixes the random choices of the next action, and counts as executed only if a
        // node chooses in that action.
        let mut pending_choice = None;
        for index in indices {
            let was_executed = match (&actions[index as usize], self.judge.tick_and_flush()) {
                // This pseudo-timer fires ticks until the node sends a packet. Each packet advances
                // `next_ticket`.
                (&Action::Fire { node, timer: TIMEOUT }, Some(timers)) => (0..MAX_TICKS).any(|_| {
                    let sent_before = cluster.flights().next_ticket;
                    for timer in timers {
                        cluster.act(&Action::Fire { node, timer });
                    }
                    cluster.flights().next_ticket != sent_before || cluster.violation().is_some()
                }),
                // The loss of a disk is skipped unless the algorithm has to survive it in this state.
                (Action::Wipe { node }, _) if !self.judge.may_wipe(cluster.nodes(), nodes, *node) => false,
                // An action is skipped if it is not enabled, or if it quotes a response that no call so far
                // has received.
                (action, _) => self
                    .interner
                    .action_after_calls(action, cluster.calls())
                    .is_some_and(|action| cluster.act(&action)),
            };

            if let Action::Choose { .. } = actions[index as usize] {
                pending_choice = Some(index);
            } else if was_executed {
                if let Some(choice) = pending_choice.take()
                    && cluster.has_chosen()
                {
                    executed.push(choice);
                }
                executed.push(index);
            } else {
                pending_choice = None;
                // The choices that were fixed for the skipped action must not apply to the next one.
                cluster.random_choices.after_action();
            }
            if cluster.violation().is_some() {
                break;
            }
        }

        // `judge.end` may run the cluster on with further calls, which are in no list, so check the order
        // before it.
        let keeps_request_order = self.keeps_request_order(cluster.calls());
        let failure =
            if needs_final_checks { self.judge.end(&mut cluster) } else { cluster.violation().cloned() };
        Run { executed, failure: if keeps_request_order { failure } else { None } }
    }

    fn address_by_age(&self, nodes: u32, actions: &mut [InternedAction]) {
        let mut resolved = self.resolve_actions(nodes, actions);
        self.cluster(nodes, RandomChoices::of(&*actions), &RefCell::new(())).name_by_age(&mut resolved);
        for (action, resolved) in actions.iter_mut().zip(resolved) {
            if let (Action::Deliver(address), Action::Deliver(new))
            | (Action::Drop(address), Action::Drop(new)) = (action, resolved)
            {
                *address = new;
            }
        }
    }

    fn senders(&self, nodes: u32, actions: &[InternedAction]) -> Vec<Option<u32>> {
        let packets = RefCell::new(PacketOrigins::default());
        let mut cluster = self.cluster(nodes, RandomChoices::of(actions), &packets);
        packets.borrow_mut().action_of_step.resize(cluster.steps() as usize, None);
        let mut senders = Vec::new();
        for (action, index) in self.resolve_actions(nodes, actions).iter().zip(0..) {
            let before = cluster.steps();
            cluster.act(action);
            senders.push(packets.borrow_mut().sender(before..cluster.steps(), index));
        }
        senders
    }

    fn enabled_after(&self, nodes: u32, actions: &[InternedAction]) -> Vec<InternedAction> {
        let no_observer = RefCell::new(());
        let mut cluster = self.cluster(nodes, RandomChoices::of(actions), &no_observer);
        for action in &self.resolve_actions(nodes, actions) {
            cluster.act(action);
        }

        let possible = cluster.enabled_actions().into_iter().filter_map(|action| match action {
            Action::Deliver(address) => Some(Action::Deliver(address)),
            Action::Fire { node, timer } => {
                Some(Action::Fire { node, timer: self.interner.timer_number(&timer)? })
            }
            _ => None,
        });
        possible.collect()
    }
}

/// Splits indices into those that pin the choices of first boots, and the others.
fn split_off_boot_choices(
    actions: &[InternedAction],
    indices: &mut dyn Iterator<Item = u32>,
) -> (Vec<u32>, Vec<u32>) {
    indices.partition(|index| matches!(actions[*index as usize], Action::ChooseAtStart { .. }))
}

fn first_boot_choices(actions: &[InternedAction], indices: &[u32]) -> RandomChoices {
    RandomChoices::of(indices.iter().map(|index| &actions[*index as usize]))
}

/// An observer that traces each arriving packet back to the action that sent it.
#[derive(Default)]
struct PacketOrigins {
    /// The step that sent each packet, indexed by packet id.
    sending_steps: Vec<Option<u64>>,
    /// The last packet that arrived: in which step it did, and in which it was sent.
    last_arrival: Option<(u64, u64)>,
    /// The index of the action that caused each step, or `None` for the first boots.
    action_of_step: Vec<Option<u32>>,
}

impl PacketOrigins {
    fn sent(&mut self, packet: PacketId, step: Option<u64>) {
        let number = packet.0 as usize;
        if self.sending_steps.len() <= number {
            self.sending_steps.resize(number + 1, None);
        }
        self.sending_steps[number] = step;
    }

    fn sending_step(&self, packet: PacketId) -> Option<u64> {
        self.sending_steps.get(packet.0 as usize).copied().flatten()
    }

    /// Returns the action that sent the packet which arrived in these steps. The steps are those of `action`.
    fn sender(&mut self, steps: std::ops::Range<u64>, action: u32) -> Option<u32> {
        self.action_of_step.resize(steps.end as usize, Some(action));
        let (_, sent) = self.last_arrival.filter(|(arrived, _)| *arrived >= steps.start)?;
        self.action_of_step[sent as usize]
    }
}

impl<N: Node> Observer<N> for PacketOrigins {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        match &step.what {
            StepKind::Sent { packet, cause: sending_step, .. } => self.sent(*packet, Some(*sending_step)),
            StepKind::Called { packet, .. } => self.sent(*packet, Some(step.number)),
            StepKind::Duplicated { packet, twin: copy } => self.sent(*copy, self.sending_step(*packet)),
            StepKind::Handled { packet: Some(packet), .. }
            | StepKind::Returned { packet, .. }
            | StepKind::Dropped { packet, .. } => {
                self.last_arrival = self.sending_step(*packet).map(|sent| (step.number, sent));
            }
            _ => {}
        }
        Ok(())
    }
}

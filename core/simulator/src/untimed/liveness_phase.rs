//! The fault-free phase after an asynchronous run: all nodes are up and connected, and time advances. Every
//! client must get a response.
//!
//! An asynchronous run delivers messages, fires timers and crashes nodes in an arbitrary order. The run may
//! end in a state that violates no invariant but is stuck, because a node waits for a reply that will never
//! come. No step shows that, but unanswered calls do.
use std::time::Duration;

use synod_protocol::{Answer, ClientId, Node, NodeId, Observer, Place, Violation};

use super::cluster::Due;
use super::{Action, Address, RandomChoices, UntimedCluster, flights::Content};
use crate::{CONVERGENCE, Disagreement, Draws, Liveness, LivenessPromise, Site, liveness::default_overtime};

/// The requirements of the fault-free phase.
pub struct LivenessCheck<'a, N: Node> {
    /// Clients 1 to `clients` each wait for the answer to their last call, and then make another one, which
    /// must be answered.
    pub clients: u32,
    /// Generates a client's n-th request.
    pub request: &'a dyn Fn(ClientId, u64, &mut Draws) -> N::Request,
    /// Describes a node's unfinished work. After all clients were answered, every node must eventually have
    /// none.
    pub unsettled: fn(&N) -> Option<String>,
    /// The convergence check, which must eventually pass.
    pub disagreement: Option<Disagreement<N>>,
    /// The deadline for all these requirements. Clients that still wait then get extra time (overtime),
    /// because the cluster may be slow.
    pub within: Duration,
}

/// A client that gets no answer asks the next node after this time. Unless every call must be answered, it
/// gives up after a limited number of attempts, and makes another call.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(400);
const MAX_ATTEMPTS: u32 = 10;

/// In a cluster with more nodes than this, a client tries sooner and more often, or it would never get past
/// the nodes that ignore it.
const SMALL_CLUSTER: u32 = 9;

/// After the deadline, clients wait this many times as long for an answer.
const OVERTIME_TIMEOUT_FACTOR: u32 = 12;

/// Deliveries take almost no time, so that timers fire in the order of their deadlines.
const ACTION_DURATION: Duration = Duration::from_nanos(100);

/// After this many round trips, the next timer interrupts nodes that never stop sending.
const MAX_ROUNDS: u32 = 200;

/// Runs the cluster without faults, and returns the liveness verdict and the actions taken. A failure to
/// converge becomes the cluster's [violation](UntimedCluster::violation).
#[inline(never)]
pub fn run_fault_free<N: Node, O: Observer<N>>(
    cluster: &mut UntimedCluster<N, O>,
    check: &LivenessCheck<'_, N>,
) -> (Liveness, Vec<Action<N>>) {
    cluster.set_action_duration(ACTION_DURATION);
    // The nodes' random choices restart from a fixed seed, so that this phase is the same after the original
    // run and after its replay.
    cluster.random_choices = RandomChoices::seeded(1);

    // The lists are indexed by client id, which starts at 1.
    let clients = check.clients as usize + 1;
    let all_are_healthy = !cluster.leaves_nodes_down;
    let mut phase = LivenessPhase {
        // The algorithm's liveness guarantee says whether each single call must be answered.
        awaits_every_call: cluster.promise.covers_every_call(all_are_healthy),
        cluster,
        check,
        has_new_call: vec![false; clients],
        attempts: vec![0; clients],
        redirected_by: vec![Vec::new(); clients],
        actions: Vec::new(),
    };
    let liveness = phase.run();
    (liveness, phase.actions)
}

struct LivenessPhase<'a, N: Node, O> {
    cluster: &'a mut UntimedCluster<N, O>,
    check: &'a LivenessCheck<'a, N>,
    /// Whether clients retry their calls for ever instead of giving up.
    awaits_every_call: bool,
    /// Whether each client has made a new call, by its id.
    has_new_call: Vec<bool>,
    /// How often each client has tried its open call again.
    attempts: Vec<u32>,
    /// The nodes that have redirected each client in its present try.
    redirected_by: Vec<Vec<NodeId>>,
    actions: Vec<Action<N>>,
}

impl<N: Node, O: Observer<N>> LivenessPhase<'_, N, O> {
    /// Boots all nodes. Each round then delivers all packets, checks for success or a missed deadline, and
    /// advances time to the next timer or the clients' next attempt, whichever comes first.
    ///
    /// The verdict lists the healed nodes as its `core`. A run that ends in a violation is `NotJudged`.
    fn run(&mut self) -> Liveness {
        let healed = self.heal();

        let within = self.check.within;
        let began = self.cluster.now();
        let mut next_attempt_at = began;
        let mut deadline = began.after(within);
        // An algorithm that promises to keep up with its load gets no extra time.
        let overtime = match self.cluster.promise {
            LivenessPromise::UnderLoad => Duration::ZERO,
            _ => default_overtime(within),
        };
        let mut extended_deadline = None;

        loop {
            self.deliver_all();
            if self.cluster.violation().is_some() {
                return Liveness::NotJudged;
            }

            let waiting = self.waiting_clients();
            // Byzantine nodes need neither finish their work nor converge.
            let nodes = self.cluster.nodes().correct();
            let unfinished = nodes.iter().find_map(|(who, node)| Some((who, self.unfinished_work(node)?)));
            let divergence = self.check.disagreement.and_then(|disagreement| disagreement(nodes));
            if waiting.is_empty() && unfinished.is_none() && divergence.is_none() {
                let after = self.cluster.now() - began;
                return Liveness::Live { core: healed, first_commit_after: after, all_after: after };
            }

            // Each timer's expiry is drawn from its range, which an algorithm may need to break ties.
            let next_timer = self.cluster.next_due_timer(&|_| true, Due::WithJitter);
            let is_late = self.cluster.now() > deadline;
            if is_late && !waiting.is_empty() {
                // The cluster may only be slow. After the last answer, its nodes get a new deadline for their
                // remaining work.
                extended_deadline = Some(self.cluster.now().after(within));
            }
            // If no client waits and no timer is armed, nothing can finish the remaining work, so the
            // deadline need not be awaited.
            let is_out_of_time = if waiting.is_empty() {
                next_timer.is_none() || self.cluster.now() > extended_deadline.unwrap_or(deadline)
            } else {
                self.cluster.now() > deadline.after(overtime)
            };

            if is_out_of_time {
                if !waiting.is_empty() {
                    let wanted = u64::from(self.check.clients);
                    let succeeded = wanted - waiting.len() as u64;
                    return Liveness::Stuck { core: healed, succeeded, wanted, within: within + overtime };
                }
                if let Some((node, work)) = unfinished {
                    return Liveness::Unsettled { core: healed, who: node, owes: work, within };
                }
                let message = format!("{within:?} after all were healed, {}", divergence.unwrap_or_default());
                self.cluster.fail(Violation::new(CONVERGENCE, message));
                return Liveness::NotJudged;
            }

            // Time passes until the next timer or the clients' next attempt, whichever comes first.
            if let Some((at, node, timer)) = next_timer
                && (waiting.is_empty() || at < next_attempt_at)
            {
                self.cluster.wait_until(at);
                self.act(Action::Fire { node, timer });
                continue;
            }
            self.cluster.wait_until(next_attempt_at);
            let pause = ATTEMPT_TIMEOUT * SMALL_CLUSTER / SMALL_CLUSTER.max(healed.len() as u32);
            next_attempt_at =
                next_attempt_at.after(if is_late { pause * OVERTIME_TIMEOUT_FACTOR } else { pause });

            let mut retrying_clients = waiting;
            if self.awaits_every_call && !self.has_new_call.contains(&true) {
                // A new call could mask a lost message that no node retransmits. So the calls from before the
                // phase must be answered first, and the new ones then get a deadline of their own.
                let is_open = |client: &ClientId| self.cluster.node_of_open_call(*client).is_some();
                if retrying_clients.iter().any(is_open) {
                    retrying_clients.retain(is_open);
                } else {
                    deadline = self.cluster.now().after(within);
                }
            }
            for client in retrying_clients {
                self.retry_or_call(client);
            }
        }
    }

    /// Ends the faults of the run, and returns the nodes that take part in this phase.
    fn heal(&mut self) -> Vec<NodeId> {
        let mut healed = self.cluster.ids();
        // An id beyond the cluster's size is an old disk: a replaced one that has booted again. That is a
        // fault too, so it is switched off.
        for node in healed.split_off(self.cluster.size()) {
            let lost_records = 0;
            self.act(Action::Crash { node, lose: lost_records });
        }

        if self.cluster.leaves_nodes_down {
            healed.retain(|node| self.is_up(*node));
        }
        for &node in &healed {
            self.act(Action::Boot { node });
        }
        healed
    }

    /// Describes the work that a node has yet to finish, which includes rejoining after a restart. A node
    /// that never rejoins would count against `max_down` for ever, so that no other node could fail again.
    fn unfinished_work(&self, node: &N) -> Option<String> {
        let limits_nodes_down = self.cluster.max_down.is_some();
        let is_recovering = limits_nodes_down && !(self.cluster.has_rejoined)(node);
        let pending_work = self.check.unsettled;
        pending_work(node).or_else(|| is_recovering.then(|| "has not rejoined".to_owned()))
    }

    fn is_up(&self, node: NodeId) -> bool {
        self.cluster.nodes().get(node).is_some()
    }

    /// Returns the next running node after this number, wrapping around.
    fn node_after(&self, number: u32) -> NodeId {
        let nodes = self.cluster.size() as u32;
        let mut candidates = (number..number + nodes).map(|number| NodeId(number % nodes + 1));
        candidates.find(|node| self.is_up(*node)).unwrap_or(NodeId(1))
    }

    /// Executes and records an action. Returns `false` if the action is not possible now.
    fn act(&mut self, action: Action<N>) -> bool {
        self.cluster.act_and_record(action, &mut self.actions)
    }

    /// Returns the clients that have no answer yet, or have not made a new call.
    fn waiting_clients(&self) -> Vec<ClientId> {
        let waits = |id: &ClientId| {
            self.cluster.node_of_open_call(*id).is_some() || !self.has_new_call[id.0 as usize]
        };
        (1..=self.check.clients).map(ClientId).filter(waits).collect()
    }

    /// Delivers all packets in flight, including new ones. Drops responses that no client awaits.
    fn deliver_all(&mut self) {
        for _ in 0..MAX_ROUNDS {
            let is_down = |place| matches!(place, Place::Node(node) if !self.is_up(node));
            let round = self.cluster.in_flight_on(&|(_, to)| !is_down(to));
            if round.is_empty() {
                break;
            }
            for address in round {
                // The client does not accept this packet, so it is dropped. If it was a redirect, the client
                // retries.
                if !self.act(Action::Deliver(address.clone())) && matches!(address.to, Place::Client(_)) {
                    let retry = self.retry_after_redirect(&address);
                    self.cluster.act(&Action::Drop(address));
                    if let Some(retry) = retry {
                        self.act(retry);
                    }
                }
            }
        }
    }

    /// Returns the retry with which a client follows this answer, if it is a redirect. Nodes may point at
    /// each other, so a client follows each node only once in a try. If the option `follows_redirects` is
    /// off, clients wait for their next attempt instead.
    fn retry_after_redirect(&mut self, address: &Address) -> Option<Action<N>> {
        if !self.cluster.follows_redirects {
            return None;
        }
        let (Place::Client(client), Content::Answer(caller, Answer::Elsewhere(suggested_node))) =
            (address.to, self.cluster.content(address)?)
        else {
            return None;
        };

        // The redirect is stale if the client has tried another node since.
        let redirectors = self.redirected_by.get_mut(client.0 as usize)?;
        if redirectors.contains(&caller.via) || self.cluster.node_of_open_call(client) != Some(caller.via) {
            return None;
        }
        redirectors.push(caller.via);

        let next = NodeId(caller.via.0 % self.cluster.size() as u32 + 1);
        Some(Action::Retry { client, via: suggested_node.unwrap_or(next), arrives: true })
    }

    /// Retries the client's open call at the next node, or makes a new call. The request `arrives` in the
    /// same action.
    fn retry_or_call(&mut self, client: ClientId) {
        let nodes = self.cluster.size() as u32;
        let attempts = &mut self.attempts[client.0 as usize];
        *attempts += 1;

        // Continue after the node at which the last try began, and not where its redirects ended. Otherwise
        // every try might be redirected to the same silent node.
        let first_redirector = self.redirected_by[client.0 as usize].drain(..).next();
        let max_attempts = if nodes > SMALL_CLUSTER { nodes + 3 } else { MAX_ATTEMPTS };
        if let Some(via) = self.cluster.node_of_open_call(client).map(|last| first_redirector.unwrap_or(last))
            && (self.awaits_every_call || *attempts <= max_attempts)
        {
            self.act(Action::Retry { client, via: self.node_after(via.0), arrives: true });
            return;
        }

        *attempts = 0;
        self.has_new_call[client.0 as usize] = true;
        // A client that gives up an open call goes on under a new id.
        let (calling_id, nth) = self.cluster.next_call(client);
        let mut draws = Draws::new(0, Site::Workload, calling_id.0.into(), nth);
        let request = (self.check.request)(calling_id, nth, &mut draws);
        self.act(Action::Request { client, via: self.node_after(client.0), request, arrives: true });
    }
}

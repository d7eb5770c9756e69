//! Keeps a resource in step with a node of a commit protocol.
//!
//! The resource and the node's log are two disks, and a crash can come between their writes. The resource is
//! always written first:
//!
//! | prepared in the resource | in the log | what happened | recovery |
//! |---|---|---|---|
//! | yes | prepared | The node is in doubt. | The protocol finds the decision. |
//! | yes | a deferred commit | The resource failed when the commit came. | The manager commits. |
//! | yes | its client's latest transaction, committed | Another database stood in when the commit came. | The manager commits. |
//! | yes | anything else | The yes never left, or the decision was abort. | The manager aborts. |
//! | no | prepared | The resource has applied the decision. | The protocol finds the decision, and the resource is not called. |
//!
//! The abort is a presumption, which holds only if the resource is always the same database and loses
//! nothing.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use synod_protocol::{Answer, Caller, Effect as NodeEffect, Effects, NodeId};

use super::{
    Effect, Message, MessageOf, Outcome, OutcomeOf, Persistent, PersistentOf, Record, Resource,
    ResourceProtocol, Timer, Vote, effect::Payload, record::Change, votes::Votes,
};
use crate::{Close, CommitEvent, Config, Decision, Fact, Past, Response, TxnId, Why};

/// A node of the protocol `P` that takes part with the resource `R`. X/Open XA calls this a transaction
/// manager.
///
/// A manager calls its resource, and does no other I/O. Each handler appends [`Effect`]s for your network,
/// timers and log.
///
/// ```
/// use std::collections::{BTreeMap, VecDeque};
/// use synod_atomic_commit::resource::{Effect, Lists, Manager, Outcome};
/// use synod_atomic_commit::{Answer, Caller, ClientId, Config, Key, MicroOp, NodeId, two_phase::TwoPhase};
///
/// let config = Config::new([NodeId(1), NodeId(2)]);
/// let (mut managers, mut queue, mut out) = (BTreeMap::new(), VecDeque::new(), Vec::new());
/// for &id in &config.members {
///     let (durable, lists) = (Default::default(), Lists::default());
///     managers.insert(id, Manager::<TwoPhase, _>::boot(id, &config, durable, lists, &mut out));
///     queue.extend(out.drain(..).map(|effect| (id, effect)));
/// }
///
/// let home = config.home(ClientId(1));
/// let append = |value| vec![MicroOp::Append { key: Key(0), value }];
/// let work = BTreeMap::from([(NodeId(1), append(7)), (NodeId(2), append(8))]);
/// let caller = Caller { client: ClientId(1), number: 1, via: home };
/// managers.get_mut(&home).unwrap().on_request(caller, &work, &mut out);
/// queue.extend(out.drain(..).map(|effect| (home, effect)));
///
/// while let Some((from, effect)) = queue.pop_front() {
///     match effect {
///         Effect::Send(to, message) => {
///             managers.get_mut(&to).unwrap().on_message(from, &message, &mut out);
///             queue.extend(out.drain(..).map(|effect| (to, effect)));
///         }
///         Effect::Reply(_, answer) => assert!(matches!(answer, Answer::Done(Outcome::Committed(_)))),
///         _ => {} // A real program also writes the records and runs the timers.
///     }
/// }
/// assert_eq!(managers[&NodeId(2)].resource().list(Key(0)), [8]);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Manager<P, R: Resource> {
    id: NodeId,
    node: P,
    resource: R,
    /// The transactions that are prepared in the resource. `None` after a boot or an error, until recovery
    /// has listed them.
    prepared: Option<BTreeSet<TxnId>>,
    /// The commits that the node has acknowledged, and the resource has not confirmed.
    deferred_commits: BTreeSet<TxnId>,
    votes: Votes<Vote<R::Output, R::Refusal>>,
}

impl<P: ResourceProtocol, R: Resource> Manager<P, R> {
    /// Starts the node, at first and after each crash, and recovers the resource. `Config::keys` has no
    /// meaning here.
    ///
    /// `durable` must have every record that was durable. With a lost log, the node would abort what others
    /// have committed.
    ///
    /// # Panics
    /// The configuration fails [`Config::validate`], or does not list `id`.
    pub fn boot(
        id: NodeId,
        config: &Config,
        durable: PersistentOf<P, R>,
        resource: R,
        out: &mut Vec<Effect<P, R>>,
    ) -> Self {
        let Persistent { protocol, votes, deferred_commits } = durable;
        let mut effects = Effects::default();
        let node = P::boot(id, config, protocol, &mut effects);

        let mut manager = Manager { id, node, resource, prepared: None, deferred_commits, votes };
        for effect in effects.drain() {
            manager.pass_on(effect, None, out);
        }
        manager.recover(out);
        manager
    }

    /// Begins a transaction, with the work of each participant.
    ///
    /// A client numbers its calls in rising order, and has one open at a time. Without an answer, it repeats
    /// the same work under the same number, which takes effect once. Two-phase commit takes a client's calls
    /// at [`Config::home`]. Paxos Commit takes them at any node, and recognises a retry by the `Hash` of its
    /// work, which must be the same on all nodes.
    pub fn on_request(
        &mut self,
        from: Caller,
        work: &BTreeMap<NodeId, R::Work>,
        out: &mut Vec<Effect<P, R>>,
    ) {
        let txn = TxnId { client: from.client, number: from.number, run: self.node.run_of(work) };
        let unknown = work.keys().copied().find(|node| !self.node.config().members.contains(node));
        let participants = unknown.is_none().then(|| work.keys().copied().collect());

        let mut effects = Effects::default();
        self.node.begin(from, txn.run, participants, &mut effects);
        let is_retry = effects.as_slice().contains(&NodeEffect::Event(CommitEvent::SawCallAgain { txn }));

        // The protocol knows nothing of the work, so its requests and immediate answers are completed here.
        let reply = |outcome| Effect::Reply(from, Answer::Done(outcome));
        for effect in effects.drain() {
            match effect {
                NodeEffect::Send(to, protocol) if P::branch_in(&protocol).is_some() => {
                    let payload = Payload::Work(work[&to].clone());
                    out.push(Effect::Send(to, Message { protocol, payload }));
                }
                NodeEffect::Reply(_, Answer::Done(Response::Aborted { why: Why::UnknownKey })) => {
                    if let Some(node) = unknown {
                        out.push(reply(Outcome::UnknownParticipant(node)));
                    }
                }
                NodeEffect::Reply(_, Answer::Done(_)) if work.is_empty() && !is_retry => {
                    out.push(reply(Outcome::Committed(BTreeMap::new())));
                }
                effect => self.pass_on(effect, Some(txn), out),
            }
        }
    }

    /// Handles a message from another manager, or from this one.
    pub fn on_message(&mut self, from: NodeId, message: &MessageOf<P, R>, out: &mut Vec<Effect<P, R>>) {
        let Message { protocol, payload } = message;
        let txn = P::txn_of(protocol);
        let config = self.node.config();

        let mut effects = Effects::default();
        match (P::branch_in(protocol), payload) {
            _ if !config.members.contains(&from) => effects.note(CommitEvent::IgnoredNonsense { from }),
            (Some(branch), Payload::Work(work)) if config.is_among(self.id, &branch.participants) => {
                self.recover(out);

                // The protocol asks the resource only if the node is still free to vote yes.
                let mut result = None;
                let prepare_resource = || {
                    result = self.prepared.is_some().then(|| self.resource.prepare(txn, work));
                    matches!(result, Some(Ok(Vote::Yes(_))))
                };
                self.node.prepare(from, txn, branch, prepare_resource, &mut effects);

                match result {
                    Some(Ok(vote)) => self.note_vote(txn, vote),
                    Some(Err(error)) => self.on_error(error, out),
                    None => {}
                }
            }
            (None, Payload::Votes(about, votes)) => {
                self.votes.add(*about, votes.clone());
                self.node.on_message(from, protocol, &mut effects);
            }
            (None, Payload::Nothing) => self.node.on_message(from, protocol, &mut effects),
            _ => effects.note(CommitEvent::IgnoredNonsense { from }),
        }

        for effect in effects.drain() {
            self.pass_on(effect, Some(txn), out);
        }
    }

    /// Handles a timer that has fired.
    pub fn on_timer(&mut self, timer: Timer<P::Timer>, out: &mut Vec<Effect<P, R>>) {
        let Timer::Protocol(timer) = timer else { return self.recover(out) };
        let mut effects = Effects::default();
        self.node.on_timer(timer, &mut effects);
        for effect in effects.drain() {
            self.pass_on(effect, Some(P::txn_of_timer(timer)), out);
        }
    }

    /// Returns the resource.
    pub fn resource(&self) -> &R {
        &self.resource
    }

    /// Returns the resource, for work outside of transactions. Only the manager may prepare, commit and
    /// abort.
    pub fn resource_mut(&mut self) -> &mut R {
        &mut self.resource
    }

    /// Returns the node of the protocol.
    pub fn node(&self) -> &P {
        &self.node
    }

    /// Returns whether the resource is known to have no prepared transaction.
    pub fn is_settled(&self) -> bool {
        self.prepared.as_ref().is_some_and(BTreeSet::is_empty)
    }
}

/// These functions add the resources' data to the protocol's effects.
impl<P: ResourceProtocol, R: Resource> Manager<P, R> {
    /// Converts one effect of the node's step on `txn`, and applies any decision in it to the resource.
    fn pass_on(&mut self, effect: NodeEffect<P>, txn: Option<TxnId>, out: &mut Vec<Effect<P, R>>) {
        if let Some(Fact::Closed { txn, decision }) = P::fact(&effect) {
            self.finish(txn, decision, out);
        }

        match effect {
            NodeEffect::Persist(record) => {
                let change = match P::stores_votes(&record).map(|txn| self.votes.on(txn)) {
                    Some((txn, votes)) => {
                        // A transaction that timed out has no votes, and still needs an entry for its
                        // response.
                        self.votes.add(txn, []);
                        Change::WithVotes { record, txn, votes }
                    }
                    None => Change::Protocol(record),
                };
                out.push(Effect::Persist(Record(change)));
            }
            NodeEffect::Send(to, protocol) => {
                let payload = if P::reports_votes(&protocol) {
                    let (txn, votes) = self.votes.on(P::txn_of(&protocol));
                    Payload::Votes(txn, votes)
                } else {
                    Payload::Nothing
                };
                out.push(Effect::Send(to, Message { protocol, payload }));
            }
            NodeEffect::Reply(to, Answer::Done(response)) => {
                if let Some(outcome) = txn.and_then(|txn| self.outcome(txn, &response)) {
                    out.push(Effect::Reply(to, Answer::Done(outcome)));
                }
            }
            NodeEffect::Reply(to, Answer::Elsewhere(node)) => {
                out.push(Effect::Reply(to, Answer::Elsewhere(node)))
            }
            NodeEffect::SetTimer(timer, after) => out.push(Effect::SetTimer(Timer::Protocol(timer), after)),
            NodeEffect::CancelTimer(timer) => out.push(Effect::CancelTimer(Timer::Protocol(timer))),
            NodeEffect::Event(event) => out.push(Effect::Event(event)),
        }
    }

    fn outcome(&self, txn: TxnId, response: &Response) -> Option<OutcomeOf<R>> {
        match response {
            Response::Committed { .. } => self.votes.outcome(txn, Decision::Commit),
            Response::Aborted { .. } => self.votes.outcome(txn, Decision::Abort),
        }
    }
}

/// These functions track what the resource has prepared.
impl<P: ResourceProtocol, R: Resource> Manager<P, R> {
    fn note_vote(&mut self, txn: TxnId, vote: Vote<R::Output, R::Refusal>) {
        if let (Vote::Yes(_), Some(prepared)) = (&vote, &mut self.prepared) {
            prepared.insert(txn);
        }
        self.votes.add(txn, [(self.id, vote)]);
    }

    /// Applies a decision to the resource, before the node records and acknowledges it.
    fn finish(&mut self, txn: TxnId, decision: Decision, out: &mut Vec<Effect<P, R>>) {
        if self.prepared.as_mut().is_some_and(|prepared| prepared.remove(&txn)) {
            let result = match decision {
                Decision::Commit => self.resource.commit(txn),
                Decision::Abort => self.resource.abort(txn),
            };
            if let Err(error) = result {
                self.on_error(error, out);
            }
        }

        // The resource has failed, and may lack this commit. The node acknowledges it anyway, and the
        // protocol then forgets it, so recovery would presume an abort. The manager therefore logs the commit
        // itself.
        if self.prepared.is_none() && decision == Decision::Commit {
            self.deferred_commits.insert(txn);
            out.push(Effect::Persist(Record(Change::DeferredCommit(txn))));
        }
    }

    fn on_error(&mut self, error: R::Error, out: &mut Vec<Effect<P, R>>) {
        self.prepared = None;
        let resend = self.node.config().resend;
        out.push(Effect::ResourceFailed(error));
        out.push(Effect::SetTimer(Timer::Recover, resend..resend * 2));
    }

    /// Reconciles the resource with the log after a boot or an error. Does nothing if the resource's state is
    /// known.
    fn recover(&mut self, out: &mut Vec<Effect<P, R>>) {
        if self.prepared.is_some() {
            return;
        }
        match self.end_decided() {
            Ok(undecided) => self.prepared = Some(undecided),
            Err(error) => return self.on_error(error, out),
        }
        if !self.deferred_commits.is_empty() {
            self.deferred_commits.clear();
            out.push(Effect::Persist(Record(Change::Recovered)));
        }
    }

    /// Follows the table at the top of this file, and returns the transactions that stay prepared.
    fn end_decided(&mut self) -> Result<BTreeSet<TxnId>, R::Error> {
        let mut undecided = BTreeSet::new();
        for txn in BTreeSet::from_iter(self.resource.in_doubt()?) {
            let is_latest_commit = self.node.branches().past(txn) == Past::Closed(Close::Committed);
            if is_latest_commit || self.deferred_commits.contains(&txn) {
                // The log has the commit, but the resource has not carried it out.
                self.resource.commit(txn)?;
            } else if self.node.branches().branch(txn).is_some() {
                // This node voted yes and has no decision, so the transaction must stay prepared.
                undecided.insert(txn);
            } else {
                // The transaction has aborted, or its yes vote never reached the log.
                self.resource.abort(txn)?;
            }
        }
        Ok(undecided)
    }
}

//! The differences between the three protocols that matter to the harnesses.
use std::{fmt, time::Duration};

use synod_atomic_commit::{
    Config, Protocol, TxnId,
    paxos_commit::{self, PaxosCommit, PaxosCommitMessage},
    three_phase::{self, Standing, ThreePhase, ThreePhaseMessage},
    two_phase::TwoPhase,
};
use synod_protocol::{Message as _, NodeId, majority};
use synod_simulator::{Draws, Fault};
use synod_telemetry::Verdict;

use super::Commit;
use crate::RunDefaults;

/// The protocol-specific part of the test setup. The part that all three protocols share is in `mod.rs`.
pub trait CommitProtocol: Protocol<Message: fmt::Display> {
    /// The faults that the protocol tolerates.
    const FAULTS: &'static [Fault] = &Fault::DEFAULT;
    /// The protocol's coverage goals, which `coverage.rs` detects.
    const SOMETIMES: &'static [&'static str];

    /// Whether a participant in doubt may have to wait for a node that is down. If so, the run summary
    /// reports participants in doubt.
    const MAY_BLOCK: bool = true;

    /// Returns the defaults of `synod run`.
    fn run_defaults() -> RunDefaults {
        RunDefaults::default()
    }

    /// The scenario of `synod run --lecture`.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// Returns how many of `nodes` must be up for every client to get a response.
    fn needed(nodes: u32) -> u32;

    /// Returns whether this node is the coordinator of a transaction. By default, that is the node that all
    /// calls of the client go to.
    fn coordinates(&self, id: NodeId, txn: TxnId) -> bool {
        self.config().home(txn.client) == id
    }

    /// Returns an undecided transaction that this node has begun, perhaps before a crash. Returns `None` if
    /// such transactions do not survive a crash of their coordinator.
    fn undecided(&self) -> Option<TxnId> {
        None
    }

    /// Returns whether this node knows that all have voted yes, and does not know the decision yet. Only
    /// three-phase commit has such a state.
    fn has_pre_committed(&self, _txn: TxnId) -> bool {
        false
    }

    /// Returns the span name of a request message. A response has none, even if it goes to a node other than
    /// the requester.
    fn request_span_name(message: &Self::Message) -> Option<&'static str> {
        let questions = ["Prepare", "PreCommit", "Commit", "Abort", "Inquire", "AskState"];
        Some(message.kind()).filter(|kind| questions.contains(kind))
    }

    /// Returns the result that a response message carries, if no event of its sender shows it.
    fn answer(_message: &Self::Message) -> Option<Verdict> {
        None
    }

    /// Adjusts a seed's random configuration to the protocol's limits.
    fn random_config(config: Config, draws: &mut Draws) -> Config {
        let _ = draws;
        config
    }
}

impl CommitProtocol for TwoPhase {
    const SOMETIMES: &'static [&'static str] = &[
        "abort_was_presumed",
        "call_was_seen_again",
        "commit_was_sent_again",
        "coordinator_crashed_before_it_decided",
        "coordinator_crashed_between_decision_and_last_ack",
        "participant_asked_in_doubt",
        "participant_crashed_after_it_promised",
        "participant_refused_because_another_asked",
        "participant_was_told_by_another",
        "participants_were_blocked",
        "transaction_was_refused_for_a_lock",
    ];

    /// All nodes are needed, because each holds keys that no other node holds, and coordinates the
    /// transactions of its own clients.
    fn needed(nodes: u32) -> u32 {
        nodes
    }
}

impl CommitProtocol for ThreePhase {
    /// Three-phase commit assumes a synchronous network: nodes may crash and come back, and a message between
    /// two nodes that are up arrives in time. Under faults that delay or lose messages its properties are
    /// violated.
    const FAULTS: &'static [Fault] = &[Fault::Duplication, Fault::Crash, Fault::Torn, Fault::CrashLoop];

    const SOMETIMES: &'static [&'static str] = &[
        "call_was_seen_again",
        "commit_was_sent_again",
        "coordinator_crashed_before_it_decided",
        "coordinator_crashed_between_decision_and_last_ack",
        "participant_asked_in_doubt",
        "participant_crashed_after_it_promised",
        "participant_pre_committed",
        "participant_refused_because_another_asked",
        "participant_took_over",
        "transaction_was_refused_for_a_lock",
    ];

    /// All nodes are needed. A crash does not block the others, but each node holds keys that no other node
    /// holds, and has clients of its own.
    fn needed(nodes: u32) -> u32 {
        nodes
    }

    const LECTURE: &'static str = include_str!("lecture-3pc.toml");

    fn has_pre_committed(&self, txn: TxnId) -> bool {
        self.persistent().pre_committed.contains(&txn)
    }

    fn undecided(&self) -> Option<TxnId> {
        let mut begun = self.persistent().begun.iter();
        begun.find(|(_, begun)| begun.decision.is_none()).map(|(txn, _)| *txn)
    }

    fn answer(message: &ThreePhaseMessage) -> Option<Verdict> {
        let three_phase::Body::State { standing, .. } = &message.body else { return None };
        Some(Verdict::says(match standing {
            Standing::Uncertain => "does not know",
            Standing::PreCommitted => "all voted yes",
            Standing::Decided(decision) => decision.in_past(),
        }))
    }

    /// In a synchronous network, no timeout is shorter than the time for a message and two fsyncs.
    fn random_config(config: Config, draws: &mut Draws) -> Config {
        let ms = Duration::from_millis;
        let patience = draws.pick(&[60, 100, 250]).copied().unwrap_or(100);
        let doubt = patience + 100;
        Config { patience: ms(patience), doubt: ms(doubt)..ms(doubt + 50), ..config }
    }
}

impl CommitProtocol for PaxosCommit {
    const SOMETIMES: &'static [&'static str] = &[
        "call_was_seen_again",
        "commit_was_sent_again",
        "coordinator_crashed_before_it_decided",
        "coordinator_crashed_between_decision_and_last_ack",
        "later_ballot_was_begun",
        "node_ended_for_good",
        "participant_asked_in_doubt",
        "participant_crashed_after_it_promised",
        "transaction_was_refused_for_a_lock",
    ];

    /// A participant in doubt begins a ballot of its own, and needs any majority for it.
    const MAY_BLOCK: bool = false;

    /// Acceptors always respond to the leader, even if another node sent the request.
    fn request_span_name(message: &PaxosCommitMessage) -> Option<&'static str> {
        use paxos_commit::Body;
        match &message.body {
            Body::Phase1a { .. } => Some("promise"),
            Body::Phase2a { .. } => Some("accept"),
            Body::Prepare(_) | Body::Commit | Body::Abort => Some(message.kind()),
            _ => None,
        }
    }

    fn answer(message: &PaxosCommitMessage) -> Option<Verdict> {
        match &message.body {
            paxos_commit::Body::Promised { .. } => Some(Verdict::no("promised a later ballot")),
            paxos_commit::Body::Outdated { .. } => Some(Verdict::no("it may have forgotten this")),
            _ => None,
        }
    }

    /// The scenario crashes leaders in the middle of their transactions. Other nodes then finish these, which
    /// is the purpose of Paxos Commit.
    fn run_defaults() -> RunDefaults {
        let defaults = RunDefaults::following::<Commit<Self>>(include_str!("lost-leaders.toml"));
        RunDefaults { operations: 400, sim_time: Duration::from_secs(15), ..defaults }
    }

    /// Any node may lead a transaction here, whereas the other protocols' lecture crashes the client's home
    /// node.
    const LECTURE: &'static str = include_str!("lecture-paxos-commit.toml");

    /// A majority is enough, because any majority of the acceptors can decide a transaction.
    fn needed(nodes: u32) -> u32 {
        majority(nodes as usize) as u32
    }
}

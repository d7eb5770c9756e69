//! An example to copy: a two-phase commit in plain async Rust, tested against Gray and Lamport's spec.
//!
//! The spec calls a participant RM (resource manager), and the coordinator TM (transaction manager). The
//! model `small` has three participants. The model `wit_all_commit` has a deliberately false invariant, whose
//! counterexample is a run in which all commit.
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    panic::catch_unwind,
    pin::pin,
    task::{Context, Poll, Waker},
};

use serde_json::{Value, json};
use synod_tla::{Driver, DriverError, Module, SpecTest, Step, TestError};

use commit::{Bug, Coordinator, Message, Network, Participant, Phase};

const SPEC: &str = "../atomic-commit/MCTwoPhase.tla";

#[derive(Clone, PartialEq, Eq, Hash)]
struct Cluster {
    coordinator: Coordinator,
    participants: BTreeMap<String, Participant>,
    network: Network,
}

impl Cluster {
    fn new(bug: Option<Bug>) -> Cluster {
        let participants = ["r1", "r2", "r3"].map(|name| (name.into(), Participant::new(name, bug))).into();
        Cluster { coordinator: Coordinator::new(3, bug), participants, network: Network::default() }
    }
}

impl Driver for Cluster {
    fn apply(&mut self, step: &Step) -> Result<(), DriverError> {
        let Cluster { coordinator, participants, network } = self;
        let rm = step.arg(0).map(|name: String| participants.get_mut(&name).expect("a participant"));
        match step.action() {
            "RMPrepare" => block_on(rm?.prepare(network)),
            "RMChooseToAbort" => block_on(rm?.give_up()),
            "RMRcvCommitMsg" => block_on(rm?.receive(Message::Commit)),
            "RMRcvAbortMsg" => block_on(rm?.receive(Message::Abort)),
            "TMRcvPrepared" => block_on(coordinator.receive_vote(step.arg(0)?)),
            "TMCommit" => block_on(coordinator.commit(network)),
            "TMAbort" => block_on(coordinator.abort(network)),
            _ => return Err(step.unknown()),
        }
        Ok(())
    }

    fn state(&mut self) -> Result<Value, DriverError> {
        Ok(json!({
            "rmState": BTreeMap::from_iter(self.participants.iter().map(|(name, it)| (name, it.phase))),
            "tmState": self.coordinator.phase,
            "tmPrepared": BTreeSet::from_iter(&self.coordinator.votes),
            "msgs": self.network.sent,
        }))
    }
}

#[test]
fn the_code_follows_the_spec() -> Result<(), TestError> {
    let coverage = SpecTest::new(SPEC).cfg("small").run(|_| Ok(Cluster::new(None)))?;
    assert!(coverage.is_complete(), "{coverage}");
    // 761 transitions change the state, and the others deliver a message again.
    assert_eq!(coverage.taken, 1145);
    Ok(())
}

#[test]
fn each_planted_bug_fails_on_a_shortest_path() {
    for (bug, steps, last, variable) in [
        (Bug::VotesWithoutPreparing, 1, "RMPrepare", Some("rmState")),
        (Bug::AbortsSilentlyAfterAVote, 3, "TMAbort", Some("msgs")),
        (Bug::PreparedIgnoresAbort, 3, "RMRcvAbortMsg", Some("rmState")),
        (Bug::CountsAVoteTwice, 8, "TMCommit", Some("tmState")),
        (Bug::PanicsAtASecondCommit, 9, "RMRcvCommitMsg", None),
    ] {
        let result = SpecTest::new(SPEC).cfg("small").run(|_| Ok(Cluster::new(Some(bug))));
        let Err(TestError::Mismatch(found)) = result else { panic!("{bug:?}: {result:?}") };
        println!("{bug:?}: {found}\n");
        assert_eq!((found.path.len(), fewest_steps_to(bug)), (steps, steps));
        assert!(found.reproduces && found.path[steps - 1].starts_with(last));
        assert!(variable.is_none_or(|name| found.differences.iter().any(|it| it.variable == name)));
    }
}

#[test]
fn the_code_follows_a_counterexample_to_its_end() -> Result<(), TestError> {
    let report = Module::find(SPEC.as_ref(), Some("wit_all_commit"))?.check(None)?;
    let coverage = SpecTest::new(SPEC).cfg("small").replay(&report).run(|_| Ok(Cluster::new(None)))?;
    assert_eq!((coverage.paths, coverage.taken), (1, 10));
    Ok(())
}

/// Searches breadth first, without Synod, for a step in which code with a bug differs from the correct code.
/// States are merged only if all their fields are equal, so the search also sees the state that the spec
/// lacks.
fn fewest_steps_to(bug: Bug) -> usize {
    let mut level = vec![(Cluster::new(None), Cluster::new(Some(bug)))];
    let mut seen = HashSet::new();
    let mut steps = 0;
    while !level.is_empty() {
        steps += 1;
        for (right, wrong) in std::mem::take(&mut level) {
            let Ok(results) = catch_unwind(|| successors(&wrong)) else { return steps };
            for mut pair in successors(&right).into_iter().zip(results) {
                if seen.insert(pair.clone()) {
                    if pair.0.state().unwrap() != pair.1.state().unwrap() {
                        return steps;
                    }
                    level.push(pair);
                }
            }
        }
    }
    panic!("{bug:?} has no effect")
}

/// Applies each action that the spec enables to a copy. The guards read only what `state` shows.
fn successors(from: &Cluster) -> Vec<Cluster> {
    let mut all = Vec::new();
    let mut add = |is_enabled: bool, action: &dyn Fn(&mut Cluster)| {
        if is_enabled {
            let mut next = from.clone();
            action(&mut next);
            all.push(next);
        }
    };
    let is_open = from.coordinator.phase == Phase::Init;
    let have_voted = from.participants.keys().all(|it| from.coordinator.votes.contains(it));
    add(is_open && have_voted, &|it| block_on(it.coordinator.commit(&mut it.network)));
    add(is_open, &|it| block_on(it.coordinator.abort(&mut it.network)));
    for (name, participant) in &from.participants {
        let is_working = participant.phase == Phase::Working;
        add(is_working, &|it| block_on(it.participants.get_mut(name).unwrap().prepare(&mut it.network)));
        add(is_working, &|it| block_on(it.participants.get_mut(name).unwrap().give_up()));
        for message in &from.network.sent {
            match message {
                Message::Prepared { rm } => {
                    add(is_open && rm == name, &|it| block_on(it.coordinator.receive_vote(rm.clone())))
                }
                _ => {
                    add(true, &|it| block_on(it.participants.get_mut(name).unwrap().receive(message.clone())))
                }
            }
        }
    }
    all
}

/// Stands in for the `block_on` of a real runtime, such as tokio's.
fn block_on<T>(future: impl Future<Output = T>) -> T {
    let mut future = pin!(future);
    loop {
        if let Poll::Ready(value) = future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return value;
        }
    }
}

/// The code under test, which knows neither Synod nor the spec.
mod commit {
    use std::{collections::BTreeSet, future::poll_fn, mem, task::Poll};

    use serde::Serialize;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub(super) enum Bug {
        VotesWithoutPreparing,
        AbortsSilentlyAfterAVote,
        PreparedIgnoresAbort,
        /// No variable of the spec shows this bug, until the coordinator fails to commit.
        CountsAVoteTwice,
        PanicsAtASecondCommit,
    }

    #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    #[serde(tag = "type")]
    pub(super) enum Message {
        Prepared { rm: String },
        Commit,
        Abort,
    }

    #[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
    #[serde(rename_all = "lowercase")]
    pub(super) enum Phase {
        Init,
        Working,
        Prepared,
        Committed,
        Aborted,
    }

    impl Phase {
        async fn store(&mut self, new: Phase) {
            io().await;
            *self = new;
        }
    }

    #[derive(Clone, Default, PartialEq, Eq, Hash)]
    pub(super) struct Network {
        pub sent: BTreeSet<Message>,
    }

    impl Network {
        async fn send(&mut self, message: Message) {
            io().await;
            self.sent.insert(message);
        }
    }

    #[derive(Clone, PartialEq, Eq, Hash)]
    pub(super) struct Coordinator {
        pub phase: Phase,
        pub votes: Vec<String>,
        participants: usize,
        bug: Option<Bug>,
    }

    impl Coordinator {
        pub(super) fn new(participants: usize, bug: Option<Bug>) -> Self {
            Coordinator { phase: Phase::Init, votes: Vec::new(), participants, bug }
        }

        pub(super) async fn receive_vote(&mut self, from: String) {
            if !self.votes.contains(&from) || self.bug == Some(Bug::CountsAVoteTwice) {
                self.votes.push(from);
            }
        }

        pub(super) async fn commit(&mut self, network: &mut Network) {
            if self.phase == Phase::Init && self.votes.len() == self.participants {
                self.phase.store(Phase::Committed).await;
                network.send(Message::Commit).await;
            }
        }

        pub(super) async fn abort(&mut self, network: &mut Network) {
            if self.phase == Phase::Init {
                self.phase.store(Phase::Aborted).await;
                if self.votes.is_empty() || self.bug != Some(Bug::AbortsSilentlyAfterAVote) {
                    network.send(Message::Abort).await;
                }
            }
        }
    }

    #[derive(Clone, PartialEq, Eq, Hash)]
    pub(super) struct Participant {
        pub phase: Phase,
        name: String,
        bug: Option<Bug>,
    }

    impl Participant {
        pub(super) fn new(name: &str, bug: Option<Bug>) -> Self {
            Participant { phase: Phase::Working, name: name.into(), bug }
        }

        pub(super) async fn prepare(&mut self, network: &mut Network) {
            if self.phase == Phase::Working {
                if self.bug != Some(Bug::VotesWithoutPreparing) {
                    self.phase.store(Phase::Prepared).await;
                }
                network.send(Message::Prepared { rm: self.name.clone() }).await;
            }
        }

        pub(super) async fn give_up(&mut self) {
            if self.phase == Phase::Working {
                self.phase.store(Phase::Aborted).await;
            }
        }

        pub(super) async fn receive(&mut self, message: Message) {
            match (message, self.phase, self.bug) {
                (Message::Abort, Phase::Prepared, Some(Bug::PreparedIgnoresAbort)) => {}
                (Message::Commit, Phase::Committed, Some(Bug::PanicsAtASecondCommit)) => {
                    panic!("no such lock")
                }
                (Message::Commit, ..) => self.phase.store(Phase::Committed).await,
                (Message::Abort, ..) => self.phase.store(Phase::Aborted).await,
                (Message::Prepared { .. }, ..) => {}
            }
        }
    }

    /// Yields once, as a write to a disk or a socket would.
    async fn io() {
        let mut is_done = false;
        poll_fn(|context| {
            context.waker().wake_by_ref();
            if mem::replace(&mut is_done, true) { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}

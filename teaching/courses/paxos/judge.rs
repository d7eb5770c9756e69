//! The parts of the lab `paxos`.
//!
//! Each public function checks one graded part of the student's code. Section numbers refer to Lamport,
//! "Paxos Made Simple" (2001).
use synod_lab::{Draws, Invariants, Simulated, film, protocol::*};
use synod_model_check::{Budget, Opening, Scope};
use synod_paxos::{
    Ballot,
    single::{self, Config, PaxosEvent, PaxosMessage, Phase, Timer, Watch},
};
use synod_teaching_judge::{Done, Script, Trial, Verdict, counted, explore_up_to_limit, script};

// `borrows` in lab.toml brings this file.
#[rustfmt::skip]
mod state_view;
mod states;

type Proposal = u64;
type PaxosNode = single::Paxos<Proposal>;
type Cluster<'a> = Script<'a, PaxosNode>;

/// §2.2, phase 1
pub fn a_ballot_gets_promises(_: &Trial) -> Verdict {
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        let first = asked(cluster, 1, 2)?;
        cluster.deliver(1, 2, "Prepare")?;
        let has_promised =
            cluster.on_the_way(2, 1).contains(&PaxosMessage::Promise { ballot: first, vote: None });
        cluster.expect(has_promised, "n2 should promise the ballot, and say that it has never voted")?;
        cluster.expect(cluster.node(2).promised() == first, "n2 should record its promise")?;
        cluster.fire(1, Timer::Retry)?;
        cluster.expect(asked(cluster, 1, 2)? > first, "n1 should try again with a later ballot")
    })
}

/// §2.2, §2.3
pub fn a_majority_chooses(_: &Trial) -> Verdict {
    among(5, |cluster| {
        cluster.call(1, 1, 10)?;
        cluster.deliver(1, 2, "Prepare")?;
        cluster.deliver_a_copy(2, 1, "Promise")?;
        cluster.deliver_all(2, 1, "Promise")?;
        cluster.expect(
            proposed(cluster, 1, 2).is_none(),
            "only n1 and n2 of five have promised, so n1 must not propose",
        )?;
        promise(cluster, 1, 3)?;
        cluster.expect(
            proposed(cluster, 1, 2) == Some(10),
            "three of five have promised, so n1 should propose 10",
        )?;
        cluster.deliver_all(1, 2, "Accept")?;
        cluster.deliver_a_copy(2, 1, "Accepted")?;
        cluster.deliver_all(2, 1, "Accepted")?;
        cluster
            .expect(cluster.answer(1).is_none(), "only n1 and n2 of five have voted, so nothing is chosen")?;
        cluster.deliver_all(1, 3, "Accept")?;
        cluster.deliver_all(3, 1, "Accepted")?;
        cluster.expect(cluster.answer(1) == Some(&10), "n1, n2 and n3 have voted, so n1 should learn 10")?;
        (1..=3).try_for_each(|acceptor| cluster.deliver_all(acceptor, 5, "Accepted"))?;
        cluster.expect(cluster.node(5).chosen().is_some(), "n5 has heard of three votes, and should learn 10")
    })
}

/// §2.2, §2.5
pub fn promises_are_kept(_: &Trial) -> Verdict {
    // A crash loses every record that no message has waited for.
    let crash =
        |cluster: &mut Cluster<'_>, server| cluster.crash(server, 9).and_then(|()| cluster.boot(server));
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        promise(cluster, 1, 2)?;
        cluster.call(2, 2, 20)?;
        let later = asked(cluster, 2, 3)?;
        promise(cluster, 2, 3)?;
        crash(cluster, 3)?;
        cluster.deliver(1, 3, "Prepare")?;
        cluster.expect(
            cluster.node(3).promised() == later,
            &format!("n3 has promised {later}, and must keep that promise"),
        )?;
        cluster.deliver_all(1, 3, "Accept")?;
        cluster.expect(
            cluster.node(3).vote().is_none(),
            &format!("n3 has promised {later}, and must not vote in an earlier ballot"),
        )?;
        cluster.deliver_all(2, 3, "Accept")?;
        cluster.deliver(3, 1, "Accepted")?;
        crash(cluster, 3)?;
        cluster
            .expect(cluster.node(3).vote().is_some(), "n1 received the vote of n3, but n3 lost it in a crash")
    })?;
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        let first = asked(cluster, 1, 2)?;
        cluster.deliver(1, 2, "Prepare")?;
        crash(cluster, 1)?;
        cluster.call(2, 1, 20)?;
        cluster.expect(
            asked(cluster, 1, 2)? > first,
            &format!("n1 has used {first} before its crash, and needs a later ballot"),
        )
    })?;
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        promise(cluster, 1, 2)?;
        cluster.deliver_all(1, 2, "Accept")?;
        cluster.fire(1, Timer::Retry)?;
        let later = asked(cluster, 1, 2)?;
        promise(cluster, 1, 2)?;
        cluster.deliver_all(1, 2, "Accept")?;
        let claim = format!(
            "n2 votes for 10 again, and must record that vote with ballot {later}: the next proposer compares the ballots of votes"
        );
        cluster.expect(cluster.node(2).vote().is_some_and(|vote| vote.ballot == later), &claim)
    })
}

/// §2.2, P2c
pub fn an_earlier_vote_binds(_: &Trial) -> Verdict {
    // Neither the order of the acceptors, nor that of their promises, nor the size of the values may decide.
    for (first, second, values) in [(1, 2, [10, 20]), (2, 1, [20, 10])] {
        among(5, |cluster| {
            // Each of the two proposers gets only its own vote.
            for (client, (proposer, value)) in (1..).zip([first, second].into_iter().zip(values)) {
                if client == 2 {
                    cluster.deliver(first, second, "Prepare")?;
                }
                cluster.call(client, proposer, value)?;
                promise(cluster, proposer, 3)?;
                promise(cluster, proposer, 4)?;
            }
            cluster.forget_messages();
            cluster.call(3, 3, 30)?;
            promise(cluster, 3, 1)?;
            promise(cluster, 3, 2)?;
            let value = values[1];
            let claim = format!(
                "of the votes reported to n3, the one for {value} is the latest: n3 should propose {value}"
            );
            cluster.expect(proposed(cluster, 3, 4) == Some(value), &claim)
        })?;
    }
    // The number of votes may not decide either.
    among(5, |cluster| {
        cluster.call(1, 1, 10)?;
        promise(cluster, 1, 2)?;
        promise(cluster, 1, 3)?;
        cluster.deliver_all(1, 2, "Accept")?;
        cluster.call(2, 5, 50)?;
        promise(cluster, 5, 3)?;
        promise(cluster, 5, 4)?;
        cluster.deliver_all(5, 3, "Accept")?;
        cluster.deliver_all(5, 4, "Accept")?;
        cluster.forget_messages();
        cluster.fire(1, Timer::Retry)?;
        promise(cluster, 1, 2)?;
        promise(cluster, 1, 3)?;
        let claim = "n1 knows of two votes for 10 and one for 50. That one is the latest, and 50 is chosen: n1 must propose 50";
        cluster.expect(proposed(cluster, 1, 2) == Some(50), claim)
    })?;
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        cluster.deliver(1, 2, "Prepare")?;
        cluster.fire(1, Timer::Retry)?;
        cluster.deliver_all(2, 1, "Promise")?;
        cluster.expect(
            proposed(cluster, 1, 2).is_none(),
            "the promise of n2 is for an earlier ballot, and must not count",
        )
    })
}

/// §2.3
pub fn votes_count_in_one_ballot(_: &Trial) -> Verdict {
    // n1 votes for 10 in two ballots of its own, and n2 in the first of them.
    let two_ballots = |cluster: &mut Cluster<'_>| {
        cluster.call(1, 1, 10)?;
        promise(cluster, 1, 2)?;
        cluster.deliver_all(1, 2, "Accept")?;
        cluster.fire(1, Timer::Retry)?;
        promise(cluster, 1, 2)?;
        cluster.deliver_newest(1, 3, "Accepted")
    };
    among(3, |cluster| {
        two_ballots(cluster)?;
        cluster.deliver_all(2, 3, "Accepted")?;
        let claim = "n3 has heard of two votes in different ballots, which do not show that 10 is chosen";
        cluster.expect(cluster.node(3).chosen().is_none(), claim)
    })?;
    among(3, |cluster| {
        two_ballots(cluster)?;
        cluster.deliver_all(1, 3, "Accepted")?;
        cluster.deliver_all(1, 2, "Accept")?;
        cluster.deliver_newest(2, 3, "Accepted")?;
        cluster.expect(
            cluster.node(3).chosen().is_some(),
            "n3 has heard of two votes in the later ballot, and should learn 10",
        )
    })?;
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        promise(cluster, 1, 2)?;
        cluster.deliver_all(1, 3, "Accepted")?;
        cluster.call(2, 2, 20)?;
        promise(cluster, 2, 3)?;
        cluster.deliver_all(2, 1, "Accept")?;
        cluster.deliver_all(1, 3, "Accepted")?;
        cluster.deliver_all(2, 3, "Accepted")?;
        let claim = "n1's vote for 20 replaces its earlier one for 10, and n2 has voted for 20 too: n3 should learn 20";
        cluster.expect(cluster.node(3).chosen().is_some(), claim)
    })
}

pub fn generated_states_follow_the_rules(_: &Trial) -> Verdict {
    states::RECORDED.rules()
}

pub fn generated_states_match_in_detail(_: &Trial) -> Verdict {
    states::RECORDED.details()
}

pub fn it_holds_in_every_order(_: &Trial) -> Verdict {
    makes_progress()?;
    // n1 has proposed and has its own vote when n2 begins a ballot for another value.
    let opening = vec![
        Opening::Call(0, NodeId(1)),
        Opening::Deliver("Prepare", NodeId(2)),
        Opening::Deliver("Prepare", NodeId(3)),
        Opening::Deliver("Promise", NodeId(1)),
        Opening::Deliver("Accepted", NodeId(2)),
        Opening::Deliver("Accepted", NodeId(3)),
        Opening::Call(1, NodeId(2)),
    ];
    let scope = Scope::new("two proposers", "", 3, Paxos::config(3), Budget::default());
    explore_up_to_limit::<Paxos>(Scope { opening, scripts: vec![vec![10], vec![20]], ..scope })
}

/// Code that does nothing breaks no invariant, so the parts that search for a violation first ask for this.
fn makes_progress() -> Verdict {
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        cluster.await_answer(1)
    })
}

pub fn it_survives_faults(trial: &Trial) -> Verdict {
    among(3, |cluster| {
        cluster.call(1, 1, 10)?;
        cluster.settle_among(&[1, 2])?;
        cluster.forget_messages();
        cluster.call(2, 3, 30)?;
        cluster.settle()?;
        for _ in 0..2 {
            if cluster.answer(2).is_none() {
                cluster.fire(3, Timer::Retry)?;
                cluster.settle()?;
            }
        }
        let claim = "n3 has missed all votes, and should learn 10 by a ballot of its own. For that, n1 and n2 have to go on \
                     promising and voting after they have learned";
        cluster.expect(cluster.answer(2) == Some(&10), claim)
    })?;
    trial.sweep::<Paxos>(200).run()
}

fn among(servers: u32, direct: impl FnOnce(&mut Cluster<'_>) -> Done) -> Verdict {
    script::<Paxos>(servers, Paxos::config(servers), direct)
}

/// The proposer's latest `Prepare` arrives, and so does the `Promise` for it.
fn promise(cluster: &mut Cluster<'_>, proposer: u32, acceptor: u32) -> Done {
    cluster.deliver_newest(proposer, acceptor, "Prepare")?;
    cluster.deliver_newest(acceptor, proposer, "Promise")
}

/// Returns the ballot of the latest `Prepare` that is in flight.
fn asked(cluster: &Cluster<'_>, proposer: u32, acceptor: u32) -> Done<Ballot> {
    let ballot = |message| if let PaxosMessage::Prepare { ballot } = message { Some(ballot) } else { None };
    let latest = cluster.on_the_way(proposer, acceptor).into_iter().rev().find_map(ballot);
    latest.ok_or_else(|| format!("n{proposer} should have sent a Prepare to n{acceptor}"))
}

/// Returns the value of the latest `Accept` that is in flight.
fn proposed(cluster: &Cluster<'_>, proposer: u32, acceptor: u32) -> Option<u64> {
    let value = |message| if let PaxosMessage::Accept { value, .. } = message { Some(value) } else { None };
    cluster.on_the_way(proposer, acceptor).into_iter().rev().find_map(value)
}

struct Paxos;

impl Algorithm for Paxos {
    type Node = PaxosNode;
    const NAME: &'static str = "paxos";

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }
}

/// Connects the lab to the simulator. A run also fails when it reaches a limit on the number of messages.
impl Simulated for Paxos {
    /// Each client has a value of its own.
    fn request(client: ClientId, _: u64, _: &mut Draws) -> u64 {
        u64::from(client.0) * 10
    }

    fn invariants() -> Box<dyn Invariants<PaxosNode>> {
        counted::<Self>(200_000, Watch::<u64>::default())
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        single::invariants::PROPERTIES
    }

    fn is_fault_target(server: &PaxosNode) -> bool {
        server.phase() != Phase::Idle
    }

    fn state_renderer() -> Option<Box<dyn film::StateRenderer<PaxosNode>>> {
        Some(Box::new(state_view::register))
    }

    fn label(message: &PaxosMessage<u64>) -> String {
        message.to_string()
    }

    fn describe(event: &PaxosEvent) -> Note {
        event.describe()
    }

    fn format_request(value: &u64) -> String {
        format!("propose {value}")
    }

    fn format_response(value: &u64) -> String {
        format!("chosen: {value}")
    }

    /// The lab asks for progress within a deadline, and not for an answer to each call.
    fn liveness() -> synod_lab::LivenessPromise {
        synod_lab::LivenessPromise::UnderLoad
    }
}

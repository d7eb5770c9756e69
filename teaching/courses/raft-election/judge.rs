//! The parts of the lab `raft-election`.
//!
//! Each public function checks one graded part of the student's code. Section numbers refer to Ongaro and
//! Ousterhout (2014).
use std::time::Duration;

use synod_model_check::{Budget, Scope};
use synod_raft::{Body, RaftMessage, RoleName, Term, Timer};
use synod_simulator::{Config, LivenessGoal};
use synod_teaching_judge::{CLAIM, Done, Trial, Verdict, explore_up_to_limit, library::*, script, timed};

// `borrows` in lab.toml brings these files.
#[rustfmt::skip]
mod clients;
#[rustfmt::skip]
mod state_view;
pub mod cluster;
mod states;
use cluster::{Cluster, FullNode, Lab, campaign, elect, put, settings};

struct Elections;
impl Lab for Elections {}
type Raft = cluster::Raft<Elections>;

const REPLY: &str = "RequestVoteReply";

/// §5.2
pub fn a_candidate_asks_for_votes(_: &Trial) -> Verdict {
    script::<Raft>(3, settings(3), |cluster| {
        for term in [Term(1), Term(2)] {
            cluster.forget_messages();
            cluster.fire(1, Timer::Election)?;
            let server = cluster.node(1);
            cluster.expect(server.current_term() == term, "n1 should increment its term")?;
            cluster.expect(server.voted_for() == Some(NodeId(1)), "n1 should vote for itself")?;
            cluster.expect(server.role_name() == RoleName::Candidate, "n1 should be a candidate")?;
            let question = RaftMessage { term, body: Body::RequestVote(server.log().last()) };
            let asks_all = [2, 3].iter().all(|other| cluster.on_the_way(1, *other).contains(&question));
            cluster.expect(asks_all, "n1 should send n2 and n3 a RequestVote with its new term")?;
        }
        Ok(())
    })
}

/// §5.2
pub fn a_majority_elects(_: &Trial) -> Verdict {
    script::<Raft>(3, settings(3), sends_right_requests)?;
    script::<Raft>(5, settings(5), |cluster| {
        cluster.fire(1, Timer::Election)?;
        cluster.fire(5, Timer::Election)?;
        ask(
            cluster,
            1,
            2,
            true,
            "n2 has not voted in term 1, and n1's log is as up-to-date as its own: it should vote for n1",
        )?;
        cluster.deliver_a_copy(2, 1, REPLY)?;
        cluster.deliver_any(2, 1, REPLY)?;
        ask(cluster, 1, 5, false, "n5 has voted for itself, and should refuse n1")?;
        cluster.deliver_any(5, 1, REPLY)?;
        cluster.expect(
            !cluster.node(1).is_leader(),
            "only two of five servers (n1 and n2) have voted for n1, so it must not become the leader",
        )?;
        ask(cluster, 1, 3, true, "n3 has not voted in term 1, and should vote for n1")?;
        cluster.deliver_any(3, 1, REPLY)?;
        cluster.expect(
            cluster.node(1).is_leader(),
            "three of five servers (n1, n2 and n3) have voted for n1, so it should become the leader",
        )
    })
}

/// §5.2
pub fn one_vote_a_term(_: &Trial) -> Verdict {
    script::<Raft>(3, settings(3), |cluster| {
        cluster.fire(1, Timer::Election)?;
        cluster.fire(2, Timer::Election)?;
        ask(cluster, 1, 3, true, "n3 has not voted in term 1, and should vote for n1")?;
        cluster.deliver_any(3, 1, REPLY)?;
        ask(cluster, 2, 3, false, "n3 has voted for n1 in term 1, and should refuse n2")
    })?;
    // A refusal must not clear the vote.
    script::<Raft>(5, settings(5), |cluster| {
        for server in [1, 2, 4] {
            cluster.fire(server, Timer::Election)?;
        }
        ask(cluster, 1, 3, true, "n3 has not voted in term 1, and should vote for n1")?;
        ask(cluster, 2, 3, false, "n3 has voted for n1 in term 1, and should refuse n2")?;
        ask(cluster, 4, 3, false, "n3 has voted for n1 in term 1, and should refuse n4 too")
    })?;
    script::<Raft>(3, settings(3), |cluster| {
        cluster.fire(1, Timer::Election)?;
        cluster.deliver(1, 2, "RequestVote")?;
        cluster.crash(1, 9)?;
        cluster.boot(1)?;
        let remembers = cluster.node(1).voted_for() == Some(NodeId(1));
        cluster.expect(remembers, "n1 has asked for votes in term 1, but lost its own vote in a crash")
    })?;
    script::<Raft>(3, settings(3), |cluster| {
        cluster.fire(1, Timer::Election)?;
        cluster.fire(2, Timer::Election)?;
        ask(cluster, 1, 3, true, "n3 has not voted in term 1, and should vote for n1")?;
        cluster.deliver_any(3, 1, REPLY)?;
        // The crash loses every record that the answer did not wait for.
        cluster.crash(3, 9)?;
        cluster.boot(3)?;
        ask(cluster, 2, 3, false, "n3 voted for n1 in term 1 before its crash, and should refuse n2")
    })
}

/// §5.1
pub fn the_later_term_wins(_: &Trial) -> Verdict {
    script::<Raft>(3, settings(3), sends_right_requests)?;
    script::<Raft>(3, settings(3), |cluster| {
        cluster.fire(1, Timer::Election)?;
        ask(cluster, 1, 2, true, "n2 has not voted in term 1, and should vote for n1")?;
        cluster.fire(1, Timer::Election)?;
        cluster.deliver_any(2, 1, REPLY)?;
        cluster
            .expect(!cluster.node(1).is_leader(), "n2's vote is for term 1, and must not count in term 2")?;
        ask(cluster, 1, 2, true, "n2 has not voted in term 2, and should vote for n1")?;
        cluster.deliver_any(2, 1, REPLY)?;
        cluster.expect(
            cluster.node(1).is_leader(),
            "n1 and n2 have voted for n1 in term 2, so it should become the leader",
        )?;
        // n3 learns term 2 from the leader, and has not voted in it.
        cluster.deliver(1, 3, "AppendEntries")?;
        cluster.fire(3, Timer::LeaderContact)?;
        ask(cluster, 1, 3, false, "n3 is in term 2, and should refuse a request of term 1")?;
        cluster.fire(2, Timer::Election)?;
        cluster.deliver(2, 1, "RequestVote")?;
        let server = cluster.node(1);
        let follows = server.current_term() == Term(3) && server.role_name() == RoleName::Follower;
        cluster.expect(follows, "n1 has received a message of term 3, and should be a follower in term 3")?;
        // A former leader needs an election timer like any other follower.
        cluster.fire(1, Timer::Election)
    })?;
    // n1 counts a vote before it starts its next election.
    script::<Raft>(5, settings(5), |cluster| {
        cluster.fire(1, Timer::Election)?;
        ask(cluster, 1, 2, true, "n2 has not voted in term 1, and should vote for n1")?;
        cluster.deliver_any(2, 1, REPLY)?;
        cluster.forget_messages();
        cluster.fire(1, Timer::Election)?;
        ask(cluster, 1, 3, true, "n3 has not voted in term 2, and should vote for n1")?;
        cluster.deliver_any(3, 1, REPLY)?;
        cluster.expect(!cluster.node(1).is_leader(), "n2's vote is for term 1, and must not count in term 2")
    })?;
    script::<Raft>(3, settings(3), |cluster| {
        for server in [1, 2, 2] {
            cluster.fire(server, Timer::Election)?;
        }
        cluster.deliver_newest(2, 1, "RequestVote")?;
        let server = cluster.node(1);
        let follows = server.current_term() == Term(2) && server.role_name() == RoleName::Follower;
        cluster.expect(follows, "n1 has received a message of term 2, and should be a follower in term 2")
    })?;
    // All logs are empty here, so only the term can be a reason to refuse.
    script::<Raft>(3, settings(3), |cluster| {
        [1, 2, 2, 3].into_iter().try_for_each(|server| cluster.fire(server, Timer::Election))?;
        ask(cluster, 3, 2, false, "n2 is in term 2, and should refuse a request of term 1")?;
        cluster.deliver_any(2, 3, REPLY)?;
        let server = cluster.node(3);
        if server.current_term() == Term(1) {
            // n2 has refused in silence, which only `generated_states_match_in_detail` objects to.
            return Ok(());
        }
        let follows = server.role_name() == RoleName::Follower;
        cluster.expect(follows, "n3 has received a message of term 2, and should become a follower")?;
        let is_free = server.current_term() == Term(2) && server.voted_for().is_none();
        cluster
            .expect(is_free, "n3 has received a message of term 2, and should be in term 2 without a vote")?;
        ask(cluster, 1, 3, false, "n3 is in term 2, and should refuse a request of term 1")
    })
}

/// §5.4.1
pub fn only_an_up_to_date_log_wins(_: &Trial) -> Verdict {
    script::<Raft>(3, settings(3), |cluster| {
        sends_right_requests(cluster)?;
        // As the leader, n1 appends an entry, so its next request must describe a log that is not empty.
        elect(cluster, 1, &[2])?;
        cluster.restart(1)?;
        sends_right_requests(cluster)
    })?;
    script::<Raft>(3, settings(3), |cluster| {
        // n1 gets two entries of term 1, and n2 one of term 2. No other server gets any.
        elect(cluster, 1, &[2, 3])?;
        cluster.call(1, 1, put(1))?;
        elect(cluster, 2, &[3])?;
        ask(cluster, 2, 1, false, "n2's log was empty when it sent this request, so n1 should refuse n2")?;
        campaign(cluster, 1, &[2])?;
        let why = "n1's log is longer, but n2's ends in a later term: n2 should refuse n1";
        cluster.expect(!cluster.node(1).is_leader(), why)?;
        campaign(cluster, 2, &[1])?;
        cluster.expect(
            cluster.node(2).is_leader(),
            "n2's log ends in a later term than n1's: n1 should vote for n2",
        )
    })?;
    script::<Raft>(3, settings(3), |cluster| {
        elect(cluster, 1, &[2])?;
        cluster.settle_among(&[1, 2])?;
        cluster.call(1, 1, put(1))?;
        campaign(cluster, 2, &[1])?;
        cluster.expect(
            !cluster.node(2).is_leader(),
            "both logs end in term 1, and n1's is longer: n1 should refuse n2",
        )
    })
}

/// Makes n1 start an election, and checks the term and the log in its requests. A correct voter refuses a
/// wrong request, so the parts about voters check this first, and do not blame the voter.
fn sends_right_requests(cluster: &mut Cluster<'_>) -> Done {
    cluster.forget_messages();
    cluster.fire(1, Timer::Election)?;

    let (term, own) = (cluster.node(1).current_term(), cluster.node(1).log().last());
    for message in [2, 3].into_iter().flat_map(|voter| cluster.on_the_way(1, voter)) {
        let Body::RequestVote(sent) = message.body else { continue };
        if message.term != term {
            return Err(format!(
                "n1 is in term {term}, but its RequestVote has term {}: `start_election` should write the new term before it sends",
                message.term
            ));
        }
        if sent != own {
            return Err(format!(
                "n1's log ends at index {} in term {}, but its RequestVote says index {} in term {}: `start_election` should send `server.log().last()`",
                own.last_log_index, own.last_log_term, sent.last_log_index, sent.last_log_term
            ));
        }
    }
    Ok(())
}

/// The oldest request of a candidate arrives, with any copies of it, and must get a vote or not, as `granted`
/// says.
fn ask(cluster: &mut Cluster<'_>, candidate: u32, voter: u32, granted: bool, claim: &str) -> Done {
    let before = cluster.on_the_way(voter, candidate).len();
    cluster.deliver_with_repeats(candidate, voter, "RequestVote")?;
    let answers = cluster.on_the_way(voter, candidate).split_off(before);
    let votes = answers.iter().any(|answer| answer.body == Body::RequestVoteReply { granted: true });
    cluster.expect(votes == granted, claim)
}

pub fn generated_states_follow_the_rules(_: &Trial) -> Verdict {
    states::RECORDED.rules()
}

pub fn generated_states_match_in_detail(_: &Trial) -> Verdict {
    states::RECORDED.details()
}

/// The reference takes less than half of this.
const LIMIT: Duration = Duration::from_secs(2);
const LEADER_FALLS: &str = r#"
name = "the leader falls"
heal_at = "99%"
[[rule]]
at = "2s"
pick = [{ do = "crash", who = "leader", lasts = "3s..3s" }]
"#;

/// §5.6
pub fn there_is_a_leader_in_time(trial: &Trial) -> Verdict {
    script::<Raft>(3, settings(3), |cluster| {
        let has_set_its_timer = |cluster: &Cluster<'_>| {
            cluster.effects(3).iter().any(|effect| matches!(effect, Effect::SetTimer(Timer::Election, _)))
        };
        cluster.fire(1, Timer::Election)?;
        cluster.fire(2, Timer::Election)?;
        cluster.deliver(1, 3, "RequestVote")?;
        let why = "n3 has granted its vote, and should reset its election timer to give n1 time to win";
        cluster.expect(has_set_its_timer(cluster), why)?;
        cluster.deliver(2, 3, "RequestVote")?;
        let why = "n3 has refused n2, and must not reset its election timer: otherwise n2 could prevent n3 from ever starting an election";
        cluster.expect(!has_set_its_timer(cluster), why)
    })?;
    let falls = scenario::<Raft>(LEADER_FALLS).map_err(|error| error.to_string())?;
    trial.seeds(30).try_for_each(|seed| {
        let nodes = [3, 5, 7][(seed % 3) as usize];
        let liveness = LivenessGoal::new(0, LIMIT);
        let mut run = Config { nodes, clients: 1, safety: 2 * LIMIT, liveness, ..Config::new(seed) };
        run.client.think = 3 * LIMIT..4 * LIMIT;
        timed::<Raft, _>(run.with_scenario(falls.clone()), settings(nodes), Leaders::default(), |seen, _| {
            let why = match (seen.before_the_crash, seen.after_it) {
                (false, _) => "there were no faults, but no leader was elected within 2 s",
                (_, false) => "the leader crashed, and no new leader was elected within 2 s",
                _ => return Ok(()),
            };
            Err(Violation::new(CLAIM, why))
        })
    })?;
    trial.sweep::<Raft>(200).run()
}

/// Records whether a leader was elected.
#[derive(Default)]
struct Leaders {
    has_crashed: bool,
    before_the_crash: bool,
    after_it: bool,
}

impl Observer<FullNode> for Leaders {
    fn observe(&mut self, step: &Step<'_, FullNode>, nodes: Nodes<'_, FullNode>) -> Result<(), Violation> {
        self.has_crashed |= matches!(step.what, StepKind::Crashed { .. });
        let led = if self.has_crashed { &mut self.after_it } else { &mut self.before_the_crash };
        *led |= !matches!(step.what, StepKind::Crashed { .. })
            && nodes.iter().any(|(_, server)| server.is_leader());
        Ok(())
    }
}

pub fn it_holds_in_every_order(_: &Trial) -> Verdict {
    makes_progress()?;
    let budget = Budget { timers: 2, ..Budget::default() };
    let fires = |timer: &Timer| *timer == Timer::Election;
    explore_up_to_limit::<Raft>(Scope { fires, ..Scope::new("elections", "", 3, settings(3), budget) })
}

pub fn it_survives_faults(trial: &Trial) -> Verdict {
    makes_progress()?;
    trial.sweep::<Raft>(500).safety_only().run()
}

/// Code that does nothing breaks no invariant, so the parts that search for a violation first ask for this.
fn makes_progress() -> Verdict {
    script::<Raft>(3, settings(3), |cluster| {
        let has_a_leader = |cluster: &Cluster<'_>| (1..=3).any(|server| cluster.node(server).is_leader());
        cluster.run_until(has_a_leader, "nothing fails in this run, so a leader should be elected")
    })
}

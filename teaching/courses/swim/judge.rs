//! The parts of the lab `swim`.
//!
//! Section numbers refer to Das, Gupta and Motivala (2002).
use synod_gossip::swim::{
    Config, Request,
    State::{self, Alive, Failed, Suspect},
    Status, Swim, SwimEvent, SwimMessage,
    Timer::{AckOverdue, Period, Reconnect},
    Update, View,
    invariants::{self, Watch},
};
use synod_lab::{Disagreement, Draws, Invariants, Simulated, Tolerance, film, protocol::*, summary};
use synod_teaching_judge::{Done, Script, Trial, Verdict, check_claim, counted, script};

// `borrows` in lab.toml brings this file.
#[rustfmt::skip]
#[allow(dead_code, reason = "only the rows of the timeline are used")]
// The borrowed file needs `crate::summary` to be the module of the lab.
#[path = "summary.rs"]
mod swim_summary;
mod states;

type SwimNode = Swim;
type Cluster<'a> = Script<'a, Swim>;

/// §4.2
pub fn a_silent_member_is_declared_failed(_: &Trial) -> Verdict {
    among(2, |cluster| {
        for state in [Alive, Suspect, Suspect, Failed, Failed] {
            silent_period(cluster, 1)?;
            expect_belief(cluster, 1, 2, state, 0)?;
        }
        Ok(())
    })
}

/// §3.1
pub fn an_ack_ends_its_probe(_: &Trial) -> Verdict {
    among(2, |cluster| {
        cluster.fire(1, Period)?;
        cluster.deliver(1, 2, "Ping")?;
        cluster.deliver_a_copy(2, 1, "Ack")?;
        cluster.fire(1, Period)?;
        expect_belief(cluster, 1, 2, Alive, 0)?;
        cluster.deliver(2, 1, "Ack")?;
        cluster.fire(1, Period)?;
        expect_belief(cluster, 1, 2, Suspect, 0)
    })
}

/// §3.1
pub fn others_ping_in_its_place(_: &Trial) -> Verdict {
    among(6, |cluster| {
        cluster.fire(1, Period)?;
        let target = receivers(cluster, 1, 6, "Ping")[0];
        cluster.lose_all(1, target, "Ping")?;
        cluster.fire(1, AckOverdue)?;
        let helpers = receivers(cluster, 1, 6, "PingReq");
        let are_right = helpers.len() >= 3 && !helpers.contains(&target);
        cluster.expect(are_right, "n1 should send a PingReq to k = 3 members other than its target")?;
        cluster.settle()?;
        cluster.fire(1, Period)?;
        expect_belief(cluster, 1, target, Alive, 0)
    })
}

/// §4.2
pub fn a_suspect_refutes(_: &Trial) -> Verdict {
    among(2, |cluster| {
        silent_period(cluster, 1)?;
        cluster.fire(1, Period)?;
        cluster.deliver_a_copy(1, 2, "Ping")?;
        cluster.settle()?;
        expect_belief(cluster, 1, 2, Alive, 1)?;
        cluster.restart(2)?;
        expect_belief(cluster, 2, 2, Alive, 1)?;
        // The second accusation is that n2 has failed.
        (0..4).try_for_each(|_| silent_period(cluster, 1))?;
        if cluster.node(1).status(NodeId(2)).state != Failed {
            // Another part checks `age_suspicions`. The last claim below makes this accusation without it.
            return Ok(());
        }
        cluster.fire(1, Reconnect)?;
        cluster.settle()?;
        expect_belief(cluster, 1, 2, Alive, 2)
    })?;
    check_claim(|| {
        let n1 = told(&[(1, Suspect, 0), (1, Suspect, 0), (1, Alive, 1)]);
        let wrong = "n1 receives three updates about itself: suspect@0, suspect@0 and alive@1. It should then be alive@1";
        (n1.own.incarnation == 1).then_some(()).ok_or(wrong.into())
    })?;
    check_claim(|| {
        let n1 = told(&[(1, Suspect, 0), (1, Failed, 1)]);
        let wrong = "n1 receives two updates about itself: suspect@0 and failed@1. It should then be alive@2";
        (n1.own.incarnation == 2).then_some(()).ok_or(wrong.into())
    })
}

/// §4.2
pub fn old_news_changes_nothing(_: &Trial) -> Verdict {
    among(2, |cluster| {
        cluster.fire(2, Period)?;
        cluster.fire(1, Period)?;
        cluster.lose_all(1, 2, "Ping")?;
        cluster.fire(1, Period)?;
        cluster.deliver(2, 1, "Ping")?;
        expect_belief(cluster, 1, 2, Suspect, 0)
    })?;
    // The grader makes the refutation of n2 itself, so that this part does not depend on `refute`.
    check_claim(|| {
        let n1 = told(&[(2, Alive, 1), (2, Suspect, 0)]);
        expect_refuted(&n1, "a late update says that n2 is suspect@0")
    })?;
    check_claim(|| {
        let mut n1 = told(&[(2, Alive, 1)]);
        n1.suspect(NodeId(2), 0, &mut Effects::default());
        expect_refuted(&n1, "its probe of n2 fails, which started in incarnation 0")
    })
}

/// Checks that n1 still lists n2 as alive@1 after this outdated event.
fn expect_refuted(n1: &Swim, event: &str) -> Done {
    let held = n1.status(NodeId(2));
    if held == (Status { incarnation: 1, state: Alive }) {
        return Ok(());
    }
    Err(format!(
        "n1 receives the update that n2 is alive@1. Then {event}.\nn1 should list n2 as alive@1, but lists it as {held}"
    ))
}

/// Lifeguard, §IV.B
pub fn accusers_are_counted(_: &Trial) -> Verdict {
    script::<Group>(3, Config::new(3), |cluster| {
        cluster.crash(3, 0)?;
        // Three periods end one whole round of each member, so both have probed n3.
        for member in [1, 2] {
            for _ in 0..3 {
                cluster.fire(member, Period)?;
                cluster.settle()?;
            }
        }
        let has_both = |cluster: &Cluster<'_>, member| {
            cluster.node(member).suspicions.get(&NodeId(3)).is_some_and(|it| it.accusers.len() == 2)
        };
        cluster.expect(has_both(cluster, 2), "n2 should count n1 and itself as accusers of n3")?;
        for _ in 0..2 {
            cluster.fire(2, Period)?;
            cluster.settle()?;
        }
        cluster.expect(
            has_both(cluster, 1),
            "n2 also accuses n3 and has exchanged packets with n1, so n1 should count both accusers",
        )
    })?;
    check_claim(|| {
        let mut n1 = told(&[(2, Suspect, 1), (2, Suspect, 0)]);
        n1.suspect(NodeId(2), 0, &mut Effects::default());
        let has_one = n1.suspicions.get(&NodeId(2)).is_some_and(|it| it.accusers.len() == 1);
        has_one
            .then_some(())
            .ok_or("n1 lists n2 as suspect@1, and must not count an accuser of incarnation 0".into())
    })
}

pub fn generated_states_follow_the_rules(_: &Trial) -> Verdict {
    states::RECORDED.rules()
}

pub fn generated_states_match_in_detail(_: &Trial) -> Verdict {
    states::RECORDED.details()
}

pub fn it_survives_faults(trial: &Trial) -> Verdict {
    // Lists that never change pass the sweep, so this part first asks for progress.
    among(2, |cluster| {
        cluster.crash(2, 0)?;
        let has_noticed = |cluster: &Cluster<'_>| cluster.node(1).status(NodeId(2)).state == Failed;
        cluster.run_until(has_noticed, "n2 has crashed, and n1 should declare it failed")
    })?;
    trial.sweep::<Group>(60).run()
}

/// A suspicion lasts two periods in these scripts.
fn among(nodes: u32, direct: impl FnOnce(&mut Cluster<'_>) -> Done) -> Verdict {
    script::<Group>(nodes, Config { alpha: 2, lifeguard: false, ..Config::new(nodes) }, direct)
}

/// Returns n1 after it has received these updates, each from another member.
fn told(updates: &[(u32, State, u64)]) -> Swim {
    let mut out = Effects::default();
    let mut n1: Swim = out.boot(Time::ZERO, NodeId(1), &Config::new(6), Default::default());
    for (by, &(member, state, incarnation)) in (3..).map(NodeId).zip(updates) {
        n1.on_update(Update { member: NodeId(member), status: Status { incarnation, state }, by }, &mut out);
    }
    n1
}

/// A period of this member ends, and the ping of the next one is lost.
fn silent_period(cluster: &mut Cluster<'_>, node: u32) -> Done {
    cluster.fire(node, Period)?;
    cluster.forget_messages();
    Ok(())
}

/// Checks that `node` lists `member` with this state and incarnation.
fn expect_belief(cluster: &Cluster<'_>, node: u32, member: u32, state: State, incarnation: u64) -> Done {
    let (held, due) = (cluster.node(node).status(NodeId(member)), Status { incarnation, state });
    cluster.expect(held == due, &format!("n{node} lists n{member} as {held}, but should list it as {due}"))
}

/// Returns the nodes to which a packet of this kind is in flight.
fn receivers(cluster: &Cluster<'_>, from: u32, nodes: u32, kind: &str) -> Vec<u32> {
    (1..=nodes).filter(|to| cluster.on_the_way(from, *to).iter().any(|it| it.kind() == kind)).collect()
}

struct Group;

impl Algorithm for Group {
    type Node = Swim;
    const NAME: &'static str = "swim";

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }
}

/// Connects the lab to the simulator.
impl Simulated for Group {
    fn request(_: ClientId, _: u64, _: &mut Draws) -> Request {
        Request::Members
    }

    fn invariants() -> Box<dyn Invariants<Swim>> {
        counted::<Self>(200_000, Watch::default())
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        invariants::ALL
    }

    fn disagreement() -> Option<Disagreement<Swim>> {
        Some(invariants::disagreement)
    }

    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    fn label(message: &SwimMessage) -> String {
        message.to_string()
    }

    fn describe(event: &SwimEvent) -> Note {
        event.describe()
    }

    fn state_renderer() -> Option<Box<dyn film::StateRenderer<Swim>>> {
        Some(Box::new(swim_summary::rows))
    }

    fn roles() -> Option<Box<dyn film::Roles<Swim>>> {
        Some(Box::new(|_: NodeId, view: &View| match (view.has_left, view.suspects) {
            (true, _) => film::Role::new("has left", film::Rank::Waits),
            (false, 0) => film::Role::new(format!("lists {}", view.listed + 1), film::Rank::Plain),
            (false, suspects) => film::Role::new(format!("suspects {suspects}"), film::Rank::Tries),
        }))
    }

    fn format_request(request: &Request) -> String {
        format!("{request:?}").to_lowercase()
    }

    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        let mut requests = [Request::Members, Request::Leave, Request::Join].into_iter();
        requests.find(|it| Self::format_request(it) == text.trim()).ok_or("members, leave, join".into())
    }

    /// The lab asks for progress within a deadline, and not for an answer to each call.
    fn liveness() -> synod_lab::LivenessPromise {
        synod_lab::LivenessPromise::UnderLoad
    }
}

//! While a participant stays down, the rate of messages to it must not grow with the number of transactions
//! that it has missed.
use std::time::Duration;

use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_atomic_commit_lab::atomic_commit::{Commit, CommitProtocol};
use synod_lab_checks::{config, run, run_size};
use synod_protocol::{Node, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_simulator::{Action, Fault, Moment, Scenario, Who};

const DOWN: NodeId = NodeId(3);
const SECOND: Duration = Duration::from_secs(1);

/// How many messages the participant was sent in each ten seconds.
#[derive(Default)]
struct Sent(Vec<u64>);

impl<N: Node> Observer<N> for Sent {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        if let (StepKind::Sent { to: Place::Node(DOWN), .. }, Place::Node(_)) = (&step.what, step.place) {
            let window = (u128::from(step.at.0) / (SECOND * 10).as_nanos()) as usize;
            self.0.resize(self.0.len().max(window + 1), 0);
            self.0[window] += 1;
        }
        Ok(())
    }
}

/// Runs five nodes under constant load, with one down for a minute. The last ten seconds must see less than
/// 25 % more messages to it than the first ten.
fn costs_the_same_at_the_end<P: CommitProtocol>() {
    let windows = 6;
    let crash = Action::new(Fault::Crash, SECOND * 60..SECOND * 60).who(Who::Node(DOWN));
    let scenario = Scenario::new("one is down").at(Moment::After(SECOND), [crash]);
    // Seed 7, with more calls than can finish in the run, and no random faults.
    let mut config =
        config::<Commit<P>>(7, &run_size(5, 1_000_000, 10 * windows + 1), &[]).with_scenario(scenario);
    config.client.think = Duration::ZERO..Duration::from_millis(20);
    let mut sent = Sent::default();
    assert_eq!(run::<Commit<P>>(&config, &mut sent).violation, None);
    let Sent(sent) = sent;
    assert!(sent[0] > 1_000 && sent[windows as usize - 1] < sent[0] * 5 / 4, "{}: {sent:?}", P::NAME);
}

#[test]
#[ignore = "slow"]
fn a_participant_that_stays_down_costs_no_more_from_second_to_second() {
    costs_the_same_at_the_end::<TwoPhase>();
    costs_the_same_at_the_end::<ThreePhase>();
    costs_the_same_at_the_end::<PaxosCommit>();
}

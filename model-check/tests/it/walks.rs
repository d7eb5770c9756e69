//! The guided walks, on a combination lock that neither a short search nor a blind walk opens.
use synod_model_check::{ASSERTION, Budget, Cluster, Engine, Limits, Scope, WalkPlan};
use synod_protocol::{Caller, Effects, Never, Node, NodeId};

const DIGITS: u8 = 4;
const LENGTH: u8 = 14;

/// Each timer is a digit, and a wrong one jams the lock. A blind walk opens it with a chance of 4⁻¹⁴.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Lock {
    shows_progress: bool,
    entered: u8,
}

impl Node for Lock {
    type Config = bool;
    type Message = Never;
    type Timer = u8;
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    /// The bits of the progress are enum variants, so that each stage is a role of its own.
    type View = [Option<()>; 4];

    fn boot(_: NodeId, shows_progress: &bool, (): (), out: &mut Effects<Self>) -> Self {
        for digit in 0..DIGITS {
            out.set_timer(digit, std::time::Duration::ZERO..std::time::Duration::from_secs(1));
        }
        Lock { shows_progress: *shows_progress, entered: 0 }
    }

    fn on_timer(&mut self, digit: u8, out: &mut Effects<Self>) {
        if digit != self.entered % DIGITS {
            for digit in 0..DIGITS {
                out.cancel_timer(digit);
            }
            return;
        }
        self.entered += 1;
        assert!(self.entered < LENGTH, "the lock is open");
        out.set_timer(digit, std::time::Duration::ZERO..std::time::Duration::from_secs(1));
    }

    fn on_message(&mut self, _: NodeId, _: &Never, _: &mut Effects<Self>) {}
    fn on_request(&mut self, _: Caller, (): &(), _: &mut Effects<Self>) {}

    fn view(&self) -> Self::View {
        [1, 2, 4, 8].map(|bit| (self.shows_progress && self.entered & bit != 0).then_some(()))
    }
}

/// Returns the length of the counterexample, if the walks find one after a search of two states.
fn opens(shows_progress: bool, max_depth: Option<u64>) -> Option<usize> {
    let budget = Budget { timers: LENGTH, ..Budget::default() };
    let cluster = Cluster::<Lock, ()>::new(Scope::new("lock", "", 1, shows_progress, budget), None);
    let walks = WalkPlan { steps: 5_000, min_states: 0, outlasts_search: true };
    let limits = Limits { states: Some(2), depth: max_depth, time: None };

    let checked = cluster.with_walks(Some(walks)).check(Engine::Bfs, 1, &limits, &|_| true);
    let found = checked.expect("the node can be checked").counterexample?;
    assert_eq!(found.violation.property, ASSERTION);
    Some(found.actions.len())
}

#[test]
fn walks_continue_from_the_states_that_the_view_tells_apart() {
    assert_eq!(opens(true, None), Some(LENGTH.into()));
    assert_eq!(opens(false, None), None);
}

#[test]
fn the_limit_of_depth_counts_the_path_to_a_kept_state() {
    assert_eq!(opens(true, Some(u64::from(LENGTH) - 1)), None);
}

//! A default sweep finds the mistakes of a state machine, and does not pass if it could check little.
use serde::{Deserialize, Serialize};
use synod::{
    machine::{Chain, Invariant, Workload, model_check},
    prelude::*,
    properties::Judged,
};

/// The first command says which mistake a machine makes, so that all mistakes share one compiled algorithm.
#[data(Copy, Default)]
enum Mistake {
    #[default]
    None,
    RestoreForgets,
    ReadWrites,
    AmbiguousCommand,
    UnstorableState,
    NothingInterferes,
    PiecesRepeat,
    WrittenSnapshotDiffers,
    Panics,
    CommandWithoutJson,
    Overdraws,
}

#[data(Default)]
struct Total {
    mistake: Mistake,
    sum: u64,
    #[serde(skip)]
    cached: u64,
}

#[data]
enum Ask {
    Add(Mistake, Amount),
    Sum,
    Pairs(BTreeMap<(u8, u8), u8>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(untagged)]
enum Amount {
    Euros(u64),
    Cents(u64),
}

impl StateMachine for Total {
    type Command = Ask;
    type Output = u64;
    type Snapshot = Total;

    fn apply(&mut self, ask: &Ask) -> u64 {
        match *ask {
            Ask::Add(mistake, Amount::Euros(amount) | Amount::Cents(amount)) => {
                assert!(mistake != Mistake::Panics || self.sum < 20, "too much");
                self.mistake = mistake;
                self.sum += amount;
                self.cached = u64::from(mistake == Mistake::UnstorableState);
            }
            Ask::Pairs(_) => {}
            Ask::Sum => self.sum += u64::from(self.mistake == Mistake::ReadWrites),
        }
        self.sum
    }

    fn is_read_only(ask: &Ask) -> bool {
        *ask == Ask::Sum
    }

    fn query(&self, _: &Ask) -> u64 {
        self.sum
    }

    fn snapshot(&self) -> Total {
        self.clone()
    }

    fn restore(snapshot: &Total) -> Total {
        let sum = if snapshot.mistake == Mistake::RestoreForgets { 0 } else { snapshot.sum };
        Total { sum, ..snapshot.clone() }
    }

    fn interferes(update: &Ask, _: &Ask) -> bool {
        !matches!(update, Ask::Add(Mistake::NothingInterferes, _))
    }

    fn size(&self) -> Option<usize> {
        [Mistake::PiecesRepeat, Mistake::WrittenSnapshotDiffers].contains(&self.mistake).then_some(8)
    }

    fn commands_after(&self, previous: Option<&Ask>) -> impl Iterator<Item = Ask> {
        let is_due = previous.is_none() || self.mistake == Mistake::PiecesRepeat;
        is_due.then_some(Ask::Add(self.mistake, Amount::Euros(self.sum))).into_iter()
    }

    fn write_snapshot<W: serde::Serializer>(&self, writer: W) -> Result<W::Ok, W::Error> {
        let sum = if self.mistake == Mistake::WrittenSnapshotDiffers { 0 } else { self.sum };
        Total { sum, ..self.clone() }.serialize(writer)
    }
}

/// Each test runs in a process of its own, whose environment names the mistake.
const MISTAKE: &str = "BANK_MISTAKE";

impl Workload for Total {
    const NAME: &'static str = "total";
    const INVARIANTS: &'static [Invariant<Total>] =
        &[("Within the limit", |total| total.mistake != Mistake::Overdraws || total.sum < 10)];

    fn draw(draws: &mut Draws) -> Ask {
        let named = std::env::var(MISTAKE).ok().and_then(|json| serde_json::from_str(&json).ok());
        match named.unwrap_or_default() {
            _ if draws.chance(0.3) => Ask::Sum,
            Mistake::AmbiguousCommand => Ask::Add(Mistake::None, Amount::Cents(5)),
            Mistake::CommandWithoutJson => Ask::Pairs([((1, 2), 3)].into()),
            mistake => Ask::Add(mistake, Amount::Euros(1 + draws.below(9))),
        }
    }
}

/// Runs the test of this name once for each mistake, and calls `sweep` there. Each report must have its text.
fn assert_found(test: &str, mistakes: &[(Mistake, &str)], sweep: impl Fn() -> Result<(), String>) {
    if std::env::var_os(MISTAKE).is_some() {
        return println!("{}", sweep().err().unwrap_or("the sweep passes".into()));
    }
    for (mistake, expected) in mistakes {
        let mut child = synod_tests_child::Program::test(&format!("mistakes::{test}"));
        let output = child.env(MISTAKE, serde_json::json!(mistake).to_string()).output();
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && report.contains(expected), "{mistake:?}: {output:?}");
    }
}

fn sweep<A: Simulated>(seeds: u64) -> Result<(), String> {
    Sweep::new::<A>().shrinking_for(Duration::ZERO).seeds(0..seeds)
}

#[test]
fn each_mistake_of_a_machine_is_named() {
    let mistakes = [
        (Mistake::None, "the sweep passes"),
        (Mistake::RestoreForgets, "Restore Undoes Snapshot violated"),
        (Mistake::ReadWrites, "Sum is read-only, but `apply` changes the state"),
        (Mistake::AmbiguousCommand, "real nodes would refuse the command Add(none, Cents(5))"),
        (Mistake::UnstorableState, "real nodes cannot encode the snapshot"),
        (Mistake::NothingInterferes, "`interferes` is false, but"),
        (Mistake::PiecesRepeat, "`commands_after` does not end"),
        (Mistake::WrittenSnapshotDiffers, "`write_snapshot` differs"),
        (Mistake::Panics, "too much"),
        (Mistake::CommandWithoutJson, "key must be a string"),
        (Mistake::Overdraws, "Within the limit violated"),
    ];
    assert_found("each_mistake_of_a_machine_is_named", &mistakes, || sweep::<Chain<Total>>(3));
}

#[test]
fn a_model_check_tests_the_invariants_of_the_application() {
    let add =
        |amount| model_check::<Chain<Total>>([[Ask::Add(Mistake::Overdraws, Amount::Euros(amount))]]).run();
    add(9).expect("it is within the limit");
    let report = add(10).expect_err("it is not");
    assert!(report.contains("Within the limit violated"), "{report}");
}

/// These algorithms are set up by hand, with the library's settings, under which a short run would take no
/// snapshot.
struct OnRaft;

impl Algorithm for OnRaft {
    type Node = synod_raft::Server<Total>;
    const NAME: &'static str = "by-hand";

    fn config(nodes: u32) -> synod_raft::Settings {
        synod_raft::Settings::new((1..=nodes).map(NodeId))
    }
}

impl Simulated for OnRaft {
    fn request(_: ClientId, _: u64, draws: &mut Draws) -> synod_raft::Request<Ask> {
        Total::draw(draws).into()
    }

    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        Box::new(synod_raft::Watch::<Total>::default())
    }

    /// A history of more than twenty calls counts as too hard.
    fn promise() -> Promise<Self::Node> {
        let judge = |calls: &[&_]| match calls.len() > 20 && std::env::var_os(MISTAKE).is_none() {
            true => Judged::Undecided(String::new()),
            false => Judged::Kept(String::new()),
        };
        Promise::own("patience", "Patience", judge, |_| serde_json::Value::Null)
    }
}

struct OnPaxos;

impl Algorithm for OnPaxos {
    type Node = synod_paxos::multi::MultiPaxos<Total>;
    const NAME: &'static str = "by-hand";

    fn config(nodes: u32) -> synod_paxos::multi::Config {
        synod_paxos::multi::Config::new((1..=nodes).map(NodeId))
    }
}

impl Simulated for OnPaxos {
    fn request(_: ClientId, _: u64, draws: &mut Draws) -> synod_paxos::multi::Request<Ask> {
        Total::draw(draws).into()
    }

    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        Box::new(synod_paxos::multi::Watch::<Total>::default())
    }
}

#[test]
fn raft_with_default_settings_takes_snapshots_and_checks_its_records() {
    let mistakes = [
        (Mistake::RestoreForgets, "does not read back from a snapshot"),
        (Mistake::AmbiguousCommand, "Records are read back as they were written violated"),
    ];
    let test = "raft_with_default_settings_takes_snapshots_and_checks_its_records";
    assert_found(test, &mistakes, || sweep::<OnRaft>(30));
}

#[test]
fn multi_paxos_with_default_settings_takes_snapshots() {
    let mistakes = [(Mistake::RestoreForgets, " violated")];
    assert_found("multi_paxos_with_default_settings_takes_snapshots", &mistakes, || sweep::<OnPaxos>(30));
}

#[test]
fn a_sweep_with_an_undecided_seed_fails_and_says_why() {
    let report = sweep::<OnRaft>(12).expect_err("each seed has a history that is too hard");
    assert!(report.contains("none of the 12 seeds could be checked: in seed"), "{report}");
    assert!(report.contains("too hard to check; fewer clients or operations"), "{report}");
}

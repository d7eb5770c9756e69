//! A node that does what each request lists, so that a test can put records and messages in any order.
use synod::{
    prelude::*,
    simulator::untimed::{Action, Address},
};

mod reports;
#[cfg(feature = "spec")]
mod validation;

#[data(Copy)]
enum Do {
    /// Stores this value of the counter.
    Count(u32),
    /// Writes a record that the spec does not cover.
    Log,
    /// Sends this value to n2, which panics if it is 0.
    Tell(u32),
    TellEarly(u32),
    /// Starts a timer that writes records for ever.
    Spin,
    /// Begins another action, which the spec does not cover.
    Begin,
}

#[data(Message)]
struct Told(u32);

#[data(Event)]
enum Report {
    #[event(action = "Other")]
    Began,
}

/// The values that the counter has had.
#[data(Default)]
struct Counts(Vec<u32>);

impl Durable for Counts {
    type Record = Do;

    fn apply(&mut self, record: &Do) {
        if let Do::Count(count) = record {
            self.0.push(*count);
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Journal {
    counts: Counts,
}

impl Node for Journal {
    /// Each node performs these effects when it boots.
    type Config = Vec<Do>;
    type Message = Told;
    type Timer = ();
    type Request = Vec<Do>;
    type Response = ();
    type Event = Report;
    type Record = Do;
    type Durable = Counts;
    type View = u32;

    fn boot(_: NodeId, list: &Vec<Do>, counts: Counts, out: &mut Effects<Self>) -> Self {
        let mut journal = Journal { counts };
        journal.execute(list, out);
        journal
    }

    fn on_request(&mut self, from: Caller, list: &Vec<Do>, out: &mut Effects<Self>) {
        self.execute(list, out);
        out.reply(from, ());
    }

    fn on_message(&mut self, _: NodeId, Told(count): &Told, out: &mut Effects<Self>) {
        assert!(*count > 0, "counts are positive");
        if *count == PING {
            self.execute(&[Do::Log], out);
            out.send_early(N1, Told(1));
        }
    }

    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        self.execute(&[Do::Log, Do::Spin], out);
    }

    fn view(&self) -> u32 {
        self.counts.0.last().copied().unwrap_or(0)
    }
}

impl Journal {
    fn execute(&mut self, list: &[Do], out: &mut Effects<Self>) {
        for item in list {
            self.counts.apply(item);
            match *item {
                Do::Count(_) | Do::Log => out.persist(*item),
                Do::Tell(count) => out.send(N2, Told(count)),
                Do::TellEarly(count) => out.send_early(N2, Told(count)),
                Do::Spin => out.set_timer((), Duration::from_secs(1)..Duration::from_secs(2)),
                Do::Begin => out.note(Report::Began),
            }
        }
    }
}

impl Algorithm for Journal {
    type Node = Journal;
    const NAME: &'static str = "journal";

    fn config(_: u32) -> Vec<Do> {
        Vec::new()
    }
}

impl Simulated for Journal {
    fn request(_: ClientId, _: u64, _: &mut Draws) -> Vec<Do> {
        Vec::new()
    }

    fn invariants() -> Box<dyn Invariants<Journal>> {
        Box::new(CountsOnce)
    }

    fn pending_work(_: &Journal) -> Option<String> {
        Some("is never done".to_owned())
    }
}

/// The invariant by which a test ends its run in a violation.
#[derive(Clone)]
struct CountsOnce;

impl Observer<Journal> for CountsOnce {
    fn observe(&mut self, _: &Step<'_, Journal>, nodes: Nodes<'_, Journal>) -> Result<(), Violation> {
        match nodes.iter().any(|(_, node)| node.counts.0.len() > 1) {
            true => Err(Violation::new("Once", "a node has counted twice")),
            false => Ok(()),
        }
    }
}

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

/// The value that its receiver logs, and answers with an early send.
const PING: u32 = 7;

/// n1 crashes, and loses its last record.
const CRASH: Action<Journal> = Action::Crash { node: N1, lose: 1 };
const BOOT: Action<Journal> = Action::Boot { node: N1 };

fn ask(client: u32, list: &[Do]) -> Action<Journal> {
    Action::Request { client: ClientId(client), via: N1, request: list.to_vec(), arrives: true }
}

fn deliver() -> Action<Journal> {
    Action::Deliver(Address::new(Place::Node(N1), Place::Node(N2), "Told"))
}

#[test]
fn a_scripted_cluster_runs_a_step_that_writes_two_records() {
    let mut cluster = synod::protocol::by_hand::Cluster::<Journal, ()>::with(Vec::new(), 1, |_| Ok(()));
    cluster.call(1, 1, 1, vec![Do::Log, Do::Log]);
}

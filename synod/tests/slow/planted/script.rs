//! Scripted schedules, which prove that a planted bug is real without any search.
use synod::{
    prelude::*,
    properties::Judged,
    simulator::untimed::{Action, Address, UntimedCluster},
};

type Timer<A> = <<A as Algorithm>::Node as Node>::Timer;
type Request<A> = <<A as Algorithm>::Node as Node>::Request;
type Config<A> = <<A as Algorithm>::Node as Node>::Config;

/// Asserts that the script violates a property with the bug and none without it, and returns the violation.
#[track_caller]
pub(crate) fn prove<A: Simulated>(
    nodes: u32,
    with_bug: Config<A>,
    correct: Config<A>,
    play: impl Fn(&mut Script<A>),
) -> String {
    let violation = |config| {
        let mut script =
            Script { world: UntimedCluster::new(nodes, config, A::invariants()), nodes, seen: 0 };
        play(&mut script);
        script.violation()
    };
    assert_eq!(violation(correct), None, "the correct algorithm fails");
    violation(with_bug).expect("the script shows the bug")
}

/// A cluster in which only scripted things happen. An action that is not enabled is skipped, so one script
/// serves both variants.
pub(crate) struct Script<A: Simulated> {
    world: UntimedCluster<A::Node, Box<dyn Invariants<A::Node>>>,
    nodes: u32,
    /// Packets with a lower number are delayed: only [`Script::deliver`] delivers them.
    seen: u64,
}

impl<A: Simulated> Script<A> {
    pub(crate) fn fire(&mut self, node: u32, timer: Timer<A>) {
        self.world.act(&Action::Fire { node: NodeId(node), timer });
    }

    pub(crate) fn call(&mut self, client: u32, via: u32, request: Request<A>) {
        self.world.act(&Action::Request {
            client: ClientId(client),
            via: NodeId(via),
            request,
            arrives: true,
        });
    }

    /// Delivers the newest message of this kind.
    pub(crate) fn deliver(&mut self, from: u32, to: u32, kind: &'static str) {
        self.deliver_older(from, to, kind, 0, false);
    }

    /// Delivers the message that has `older` newer ones of its kind on its link. With `again`, a duplicate
    /// stays in flight.
    pub(crate) fn deliver_older(&mut self, from: u32, to: u32, kind: &'static str, older: u32, again: bool) {
        let address = Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind);
        self.world.act(&Action::Deliver(Address { older, again, ..address }));
    }

    /// Delays everything that is in flight, so that [`Script::settle`] leaves it alone. On links like TCP, a
    /// later message still delivers those before it.
    pub(crate) fn delay_all(&mut self) {
        self.seen = self.world.in_flight().last().map_or(self.seen, |(number, _)| number + 1);
    }

    /// Delivers what these nodes send to each other and to clients, oldest first, until they are silent.
    pub(crate) fn settle(&mut self, group: &[u32]) {
        let is_in = |place| !matches!(place, Place::Node(id) if !group.contains(&id.0));
        loop {
            let flights = self.world.in_flight().into_iter();
            let mut due =
                flights.filter(|(number, it)| *number >= self.seen && is_in(it.from) && is_in(it.to));
            if !due.any(|(_, address)| self.world.act(&Action::Deliver(address))) {
                break;
            }
        }
    }

    /// Crashes and restarts a node. It loses every record that no delivered message relied on.
    pub(crate) fn restart(&mut self, node: u32) {
        self.restart_losing(node, u64::MAX);
    }

    /// Works like [`Script::restart`], but loses at most the last `lose` records.
    pub(crate) fn restart_losing(&mut self, node: u32, lose: u64) {
        self.world.act(&Action::Crash { node: NodeId(node), lose });
        self.world.act(&Action::Boot { node: NodeId(node) });
    }

    /// Restarts a node with an empty disk, which is legal only while all others have rejoined.
    pub(crate) fn replace_disk(&mut self, node: u32) {
        let node = NodeId(node);
        let others = self.world.nodes().iter().filter(|(id, other)| *id != node && A::has_rejoined(other));
        if others.count() + 1 == self.nodes as usize {
            for action in [Action::Crash { node, lose: 0 }, Action::Wipe { node }, Action::Boot { node }] {
                self.world.act(&action);
            }
        }
    }

    fn violation(&self) -> Option<String> {
        if let Some(violation) = self.world.violation() {
            return Some(violation.property.to_string());
        }
        let promise = A::promise();
        let history = promise.history(self.world.calls()).expect("clients call in order");
        matches!(history.judge(1_000_000), Judged::Broken(_)).then(|| promise.property().to_owned())
    }
}

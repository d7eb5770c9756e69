//! One random walk, which spreads its faults over its path.
//!
//! With uniform choices, a walk would spend its budget before there is anything for a crash to damage, and
//! would eventually deliver every message. So a walk mostly delivers messages, and draws a [`Style`] that
//! says how often something else comes between them. It also holds back the messages of one node, or of some
//! links, as a partition does.
use synod_protocol::{NodeId, Place, mix64};

use crate::erased::{AnyState, Kind, Move};

/// The kinds of action that interrupt the deliveries.
const STIMULI: [Kind; 5] = [Kind::Timer, Kind::Call, Kind::Restart, Kind::Crash, Kind::NetworkFault];

/// Pseudo-random numbers that are the same on every machine.
struct Random(u64);

impl Random {
    fn new(seed: u64) -> Random {
        Random(mix64(seed))
    }

    fn bits(&mut self) -> u64 {
        self.0 = mix64(self.0);
        self.0
    }

    fn below(&mut self, limit: usize) -> usize {
        (self.bits() % limit as u64) as usize
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick(&mut self, values: &[usize]) -> usize {
        values[self.below(values.len())]
    }
}

/// The rates of one walk. Each number n stands for a chance of one in n at each step.
struct Style {
    /// The rate of each of the [`STIMULI`].
    stimuli: [usize; STIMULI.len()],
    /// The rate at which a node crashes that has just written a record.
    crash_after_write: usize,
    new_partition: usize,
}

impl Style {
    fn draw(random: &mut Random) -> Style {
        let timer = random.pick(&[8, 32, 128]);
        let call = random.pick(&[4, 16, 64]);
        let restart = random.pick(&[2, 8, 32]);
        let crash = random.pick(&[32, 128, 512]);
        let network_fault = random.pick(&[16, 64, 256]);
        Style {
            stimuli: [timer, call, restart, crash, network_fault],
            crash_after_write: random.pick(&[4, 8, 32]),
            new_partition: random.pick(&[8, 32, 128]),
        }
    }
}

/// The messages that a walk holds back for now.
#[derive(Clone, Copy)]
enum Partition {
    Healed,
    /// This node neither hears its peers nor is heard.
    CutOff(NodeId),
    /// A hash with this seed selects a quarter of the links, each in one direction.
    SlowLinks(u64),
}

impl Partition {
    fn draw(random: &mut Random, nodes: u32) -> Partition {
        match random.below(4) {
            0 => Partition::Healed,
            1 => Partition::SlowLinks(random.bits()),
            _ => Partition::CutOff(NodeId(1 + random.below(nodes.max(1) as usize) as u32)),
        }
    }

    fn holds_back(self, action: &Move) -> bool {
        let (Some(Place::Node(from)), Some(to)) = (action.from, action.node) else { return false };
        match self {
            Partition::Healed => false,
            Partition::CutOff(node) => from != to && (node == from || node == to),
            Partition::SlowLinks(seed) => {
                mix64(seed ^ (u64::from(from.0) << 32 | u64::from(to.0))).is_multiple_of(4)
            }
        }
    }
}

/// A walk in progress.
pub(crate) struct Walk {
    state: AnyState,
    random: Random,
    style: Style,
    partition: Partition,
    /// The node that wrote a record in the last step.
    writer: Option<NodeId>,
}

impl Walk {
    pub(crate) fn new(state: AnyState, seed: u64) -> Walk {
        let mut random = Random::new(seed);
        let style = Style::draw(&mut random);
        let partition = Partition::draw(&mut random, state.0.nodes());
        Walk { state, random, style, partition, writer: None }
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.state.0.violation().is_some()
    }

    /// Takes one action, and returns its index. Returns `None` if none is left that changes anything.
    pub(crate) fn step(&mut self) -> Option<usize> {
        if self.random.one_in(self.style.new_partition) {
            self.partition = Partition::draw(&mut self.random, self.state.0.nodes());
        }

        let mut candidates = self.state.0.moves();
        while !candidates.is_empty() {
            let chosen = self.choose(&candidates);
            let Move { index, node, .. } = candidates.swap_remove(chosen);
            // An action that changes nothing has no successor, so the walk draws another.
            let Some(after) = self.state.0.successor(index) else { continue };

            self.writer =
                node.filter(|id| after.0.unsynced_records(*id) > self.state.0.unsynced_records(*id));
            self.state = after;
            return Some(index);
        }
        None
    }

    /// Returns the position of the next action among the candidates, of which there is at least one.
    fn choose(&mut self, candidates: &[Move]) -> usize {
        if let Some(writer) = self.writer.take()
            && self.random.one_in(self.style.crash_after_write)
            && let Some(crash) =
                self.pick(candidates, &|action| action.kind == Kind::Crash && action.node == Some(writer))
        {
            return crash;
        }

        for (kind, rate) in STIMULI.into_iter().zip(self.style.stimuli) {
            if self.random.one_in(rate)
                && let Some(stimulus) = self.pick(candidates, &|action| action.kind == kind)
            {
                return stimulus;
            }
        }

        loop {
            let partition = self.partition;
            let arrives = |action: &Move| action.kind == Kind::Delivery && !partition.holds_back(action);
            if let Some(delivery) = self.pick(candidates, &arrives) {
                return delivery;
            }

            // The cluster is idle. The kind is drawn first, because the kind with the most actions would
            // otherwise crowd out the others. One more outcome moves the partition.
            match STIMULI.get(self.random.below(STIMULI.len() + 1)) {
                Some(kind) => {
                    if let Some(stimulus) = self.pick(candidates, &|action| action.kind == *kind) {
                        return stimulus;
                    }
                }
                None => self.partition = Partition::draw(&mut self.random, self.state.0.nodes()),
            }
        }
    }

    /// Returns the position of a random one among the selected candidates.
    fn pick(&mut self, candidates: &[Move], is_selected: &dyn Fn(&Move) -> bool) -> Option<usize> {
        let selected: Vec<usize> = (0..candidates.len()).filter(|at| is_selected(&candidates[*at])).collect();
        (!selected.is_empty()).then(|| self.random.pick(&selected))
    }
}

//! The faults of a simulated run as intervals, among which a summary trace finds its causes.
use synod_protocol::{
    Loss, NodeId, Time,
    fault::{FaultEvent, FaultKind, Partition, Phase, Timing},
};

use crate::{LostMessage, Summary, summary::Symptoms};

#[derive(Debug, Default)]
pub(crate) struct Faults {
    /// The faults, in the order in which they began.
    all: Vec<Fault>,
    /// The indexes of the faults that have not ended.
    active: Vec<usize>,
}

#[derive(Debug)]
struct Fault {
    text: String,
    victims: Victims,
    began: Time,
    ended: Option<Time>,
}

#[derive(Debug, PartialEq)]
enum Victims {
    /// This node is down, and so is missing from every election.
    Down(NodeId),
    Nodes(Vec<NodeId>),
    /// A partition decides who can have a majority, and so concerns every election.
    Cut(Partition),
    /// These nodes are cut off from all others.
    CutOff(Vec<NodeId>),
    All,
}

impl Faults {
    pub(super) fn record(&mut self, event: &FaultEvent, nodes: impl Iterator<Item = NodeId>, now: Time) {
        let is_injected = |fault: &Fault| !matches!(fault.victims, Victims::Down(_));
        match event {
            // Each victim's own step follows, and says more.
            FaultEvent::Began(fault) if matches!(fault.kind, FaultKind::Crash | FaultKind::Wipe) => {}
            FaultEvent::Began(fault) => {
                let text = fault.to_string();
                let victims = match &fault.partition {
                    Some(partition) => Victims::Cut(partition.clone()),
                    None if fault.nodes.is_empty() => Victims::All,
                    None => Victims::Nodes(fault.nodes.clone()),
                };
                self.begin(text.clone(), victims, now);
                if matches!(fault.kind.timing(), Timing::Instant | Timing::Permanent) {
                    self.end(now, |active| active.text == text);
                }
            }
            FaultEvent::Ended(fault) => self.end(now, |active| active.text == fault.to_string()),
            FaultEvent::AllEnded | FaultEvent::Phase(_) => self.end(now, is_injected),
            _ => {}
        }

        let FaultEvent::Phase(Phase::Liveness { healed, cut_off, byzantine_active, .. }) = event else {
            return;
        };
        // The text of the step names only the healed nodes, so an event that is parsed from it has no others.
        let others = nodes.filter(|node| !healed.contains(node));
        let cut_off =
            if cut_off.is_empty() && !byzantine_active { others.collect() } else { cut_off.clone() };
        if !cut_off.is_empty() {
            let names: Vec<String> = cut_off.iter().map(NodeId::to_string).collect();
            self.begin(format!("{} cut off", names.join(" ")), Victims::CutOff(cut_off), now);
        }
    }

    pub(super) fn record_down(&mut self, node: NodeId, how: &str, now: Time) {
        self.begin(how.to_owned(), Victims::Down(node), now);
    }

    pub(super) fn record_boot(&mut self, node: NodeId, now: Time) {
        self.end(now, |fault| fault.victims == Victims::Down(node));
    }

    fn begin(&mut self, text: String, victims: Victims, now: Time) {
        self.active.push(self.all.len());
        self.all.push(Fault { text, victims, began: now, ended: None });
    }

    fn end(&mut self, now: Time, is_over: impl Fn(&Fault) -> bool) {
        for &index in &self.active {
            if is_over(&self.all[index]) {
                self.all[index].ended = Some(now);
            }
        }
        self.active.retain(|&index| self.all[index].ended.is_none());
    }

    /// Returns a span for each fault that concerns an election among these nodes between two times.
    pub(super) fn spans(&self, nodes: &[NodeId], start: Time, end: Time) -> Vec<Summary> {
        self.spans_where(start, end, |fault| match &fault.victims {
            Victims::Nodes(victims) => victims.iter().any(|victim| nodes.contains(victim)),
            _ => true,
        })
    }

    /// Returns a span for each fault between two times that has hit one of the nodes, or has dropped one of
    /// their messages.
    pub(crate) fn causes_of(
        &self,
        Symptoms { nodes, lost }: &Symptoms,
        start: Time,
        end: Time,
    ) -> Vec<Summary> {
        let is_missed = |node: &NodeId| lost.iter().any(|it| it.to == *node && it.why == Loss::Down);
        self.spans_where(start, end, |fault| match &fault.victims {
            Victims::Down(node) => nodes.contains(node) || is_missed(node),
            Victims::Nodes(victims) => victims.iter().any(|victim| nodes.contains(victim)),
            Victims::Cut(_) | Victims::CutOff(_) => lost.iter().any(|message| fault.has_cut(message)),
            Victims::All => true,
        })
    }

    fn spans_where(&self, start: Time, end: Time, is_shown: impl Fn(&Fault) -> bool) -> Vec<Summary> {
        let mut spans = Vec::new();
        for fault in self.all.iter().take_while(|fault| fault.began <= end) {
            let is_over = fault.ended.is_some_and(|ended| ended <= start) && fault.began < start;
            if is_over || !is_shown(fault) {
                continue;
            }

            let node = if let Victims::Down(node) = fault.victims { Some(node) } else { None };
            let name = format!("fault: {}", fault.text);
            let span = Summary::of_cluster(name, fault.began, fault.ended.unwrap_or(end));
            spans.push(Summary { node, ..span.failed() });
        }
        spans
    }
}

impl Fault {
    /// Returns whether this partition has dropped the message.
    fn has_cut(&self, &LostMessage { from, to, why, at }: &LostMessage) -> bool {
        let crosses = |one: &[NodeId], other: &[NodeId]| one.contains(&from) && other.contains(&to);
        let separates = match &self.victims {
            Victims::Cut(Partition::TwoWay { sides: [one, other], .. }) => {
                crosses(one, other) || crosses(other, one)
            }
            Victims::Cut(Partition::OneWay { from, to }) => crosses(from, to),
            Victims::CutOff(nodes) => nodes.contains(&from) || nodes.contains(&to),
            _ => true,
        };
        let is_active = self.began <= at && self.ended.is_none_or(|ended| at <= ended);
        why == Loss::Partitioned && is_active && separates
    }
}

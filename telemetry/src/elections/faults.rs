//! The faults of a simulated run as intervals, among which a change of leader finds its causes.
use synod_protocol::{
    NodeId, Time,
    fault::{FaultEvent, FaultKind, Phase, Timing},
};

use crate::Summary;

#[derive(Debug, Default)]
pub(super) struct Faults {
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
    All,
}

impl Faults {
    pub(super) fn record(&mut self, event: &FaultEvent, now: Time) {
        let is_injected = |fault: &Fault| !matches!(fault.victims, Victims::Down(_));
        match event {
            // Each victim's own step follows, and says more.
            FaultEvent::Began(fault) if matches!(fault.kind, FaultKind::Crash | FaultKind::Wipe) => {}
            FaultEvent::Began(fault) => {
                let text = fault.to_string();
                let victims =
                    if fault.nodes.is_empty() { Victims::All } else { Victims::Nodes(fault.nodes.clone()) };
                self.begin(text.clone(), victims, now);
                if matches!(fault.kind.timing(), Timing::Instant | Timing::Permanent) {
                    self.end(now, |active| active.text == text);
                }
            }
            FaultEvent::Ended(fault) => self.end(now, |active| active.text == fault.to_string()),
            FaultEvent::AllEnded | FaultEvent::Phase(_) => self.end(now, is_injected),
            _ => {}
        }

        if let FaultEvent::Phase(Phase::Liveness { cut_off, .. }) = event
            && !cut_off.is_empty()
        {
            let names: Vec<String> = cut_off.iter().map(NodeId::to_string).collect();
            self.begin(format!("{} cut off", names.join(" ")), Victims::All, now);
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

    /// Returns a span for each fault that concerns one of these nodes between two times.
    pub(super) fn spans(&self, nodes: &[NodeId], start: Time, end: Time) -> Vec<Summary> {
        let mut spans = Vec::new();
        for fault in self.all.iter().take_while(|fault| fault.began <= end) {
            if fault.ended.is_some_and(|ended| ended <= start) && fault.began < start {
                continue;
            }
            let node = match &fault.victims {
                Victims::Down(node) => Some(*node),
                Victims::Nodes(victims) if victims.iter().any(|victim| nodes.contains(victim)) => None,
                Victims::All => None,
                Victims::Nodes(_) => continue,
            };
            let span = Summary::of_cluster(
                format!("fault: {}", fault.text),
                fault.began,
                fault.ended.unwrap_or(end),
            );
            spans.push(Summary { node, ..span.failed() });
        }
        spans
    }
}

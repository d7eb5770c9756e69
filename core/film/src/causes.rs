//! Finds the faults of a run, and those of them that its algorithm does not tolerate.
//!
//! A simulated run announces its faults. A counterexample is only a list of actions, in which a partition
//! shows as messages that never arrive.
use std::collections::BTreeSet;

use synod_protocol::{
    NodeId,
    fault::{Fault, FaultEvent},
};

use crate::{
    Film,
    recording::{Delivery, Kind, Packet, Recording, Step},
};

/// Two groups of nodes between which no message passes until the run ends.
#[derive(Clone, Debug)]
pub struct Partition {
    /// The number of the step that sends the first message which does not get across.
    pub after: u64,
    /// The smaller group comes first.
    pub sides: [Vec<NodeId>; 2],
}

impl Partition {
    pub fn in_words(&self) -> String {
        let [one, other] =
            self.sides.each_ref().map(|side| Vec::from_iter(side.iter().map(NodeId::to_string)).join(", "));
        format!("after step {}, no message passes between {one} and {other}, as in a partition", self.after)
    }
}

impl Film {
    /// Looks for the faults that a list of actions without times does not announce. Links that are cut, slow or
    /// lossy can give the same list, so each fault that fits is named.
    #[must_use]
    pub fn with_hidden_faults(mut self, tolerated: &[Fault]) -> Film {
        let Film { recording, teaching, .. } = &mut self;
        let overdue = recording.overdue();
        for packet in &overdue {
            teaching.faults.insert(if packet.delivery == Delivery::Lost {
                Fault::Loss
            } else {
                Fault::Delay
            });
        }

        // An algorithm for reliable links that may be slow has such messages without any partition.
        if tolerated.contains(&Fault::Partition) || !tolerated.contains(&Fault::Delay) {
            teaching.partition = recording.partition(&overdue);
        }
        if let Some(partition) = &teaching.partition {
            recording.cut_off(partition);
            teaching.faults.insert(Fault::Partition);
        }
        self
    }

    /// Returns the faults that no step shows.
    pub fn hidden_faults(&self) -> &BTreeSet<Fault> {
        &self.teaching.faults
    }

    /// Returns the partition that [`Film::with_hidden_faults`] has found.
    pub fn partition(&self) -> Option<&Partition> {
        self.teaching.partition.as_ref()
    }

    /// Adds faults that the steps of the run do not show.
    #[must_use]
    pub fn with_faults(mut self, faults: impl IntoIterator<Item = Fault>) -> Film {
        self.teaching.faults.extend(faults);
        self
    }

    /// Names the faults of the run that are not among these. Beside a violation, the page says that they may
    /// be its cause.
    #[must_use]
    pub fn tolerating(mut self, tolerated: &[Fault]) -> Film {
        let mut beyond = self.recording.fault_kinds();
        beyond.extend(&self.teaching.faults);
        beyond.retain(|fault| {
            // A partition only loses messages, and so does a connection that breaks. Crashes may coincide.
            let like = match fault {
                Fault::Partition => Fault::Loss,
                Fault::Loss => Fault::Disconnect,
                Fault::PowerFailure => Fault::Crash,
                other => *other,
            };
            !tolerated.contains(fault) && !tolerated.contains(&like)
        });
        self.teaching.beyond = beyond.into_iter().map(plural_name).collect();
        self
    }

    /// Returns the faults that [`Film::tolerating`] has named, such as `partitions`.
    pub fn beyond(&self) -> &[String] {
        &self.teaching.beyond
    }

    /// Records that these steps drop a message because its link is cut. A list of actions has no links.
    #[must_use]
    pub fn dropping_at_cuts(mut self, numbers: &[u64]) -> Film {
        for number in numbers {
            // A receiver that is down is the plainer cause.
            if let Some(packet) = self.index_of(*number).and_then(|index| self.recording.steps[index].packet)
                && self.recording.packets[packet as usize].delivery == Delivery::Lost
            {
                self.recording.packets[packet as usize].delivery = Delivery::CutOff;
            }
        }
        self
    }
}

fn plural_name(fault: Fault) -> String {
    match fault {
        Fault::Crash => "crashes".to_owned(),
        Fault::Loss => "lost messages".to_owned(),
        Fault::Duplication => "duplicated messages".to_owned(),
        Fault::Delay => "late messages".to_owned(),
        Fault::Partition => "partitions".to_owned(),
        _ => format!("the fault {}", fault.name()),
    }
}

impl Recording {
    fn fault_kinds(&self) -> BTreeSet<Fault> {
        let mut kinds = BTreeSet::new();
        for event in self.faults.values() {
            if let FaultEvent::Began(fault) = event {
                kinds.insert(fault.kind);
            }
        }

        for step in &self.steps {
            let delivery = step.packet.map(|packet| self.packets[packet as usize].delivery);
            kinds.extend(match (step.kind, delivery) {
                (Kind::Crashed, _) if self.is_timeless => Some(Fault::Crash),
                (Kind::Duplicated, _) => Some(Fault::Duplication),
                (Kind::Dropped, Some(Delivery::Lost)) => Some(Fault::Loss),
                (Kind::Message, Some(Delivery::Late)) => Some(Fault::Delay),
                _ => None,
            });
        }
        kinds
    }

    /// Returns the messages to nodes that a link has lost, or that were in flight when a timer fired. A crash
    /// of the receiver explains a message well enough.
    fn overdue(&self) -> Vec<Packet> {
        let indices = |is_wanted: &dyn Fn(&Step) -> bool| {
            Vec::from_iter((0..).zip(&self.steps).filter(|(_, step)| is_wanted(step)).map(|(index, _)| index))
        };
        let timers: Vec<u32> = indices(&|step| step.kind == Kind::Timer);
        let lives: Vec<u32> = indices(&|step| step.kind == Kind::Booted || step.is_end());

        let is_overdue = |packet: &Packet| {
            let (Some(sent), Some(from), Some(to)) = (packet.cause, packet.from, packet.to) else {
                return false;
            };
            if from.max(to) >= self.nodes || packet.delivery == Delivery::Down {
                return false;
            }

            let next_timer = timers.get(timers.partition_point(|timer| *timer <= sent));
            let overtaking = next_timer.filter(|timer| packet.end.is_none_or(|end| **timer < end));
            let is_up_until = |timer: &u32| {
                let last = lives.iter().rfind(|it| *it < timer && self.steps[**it as usize].lane == Some(to));
                last.is_some_and(|last| *last <= sent && !self.steps[*last as usize].is_end())
            };
            packet.delivery == Delivery::Lost || overtaking.is_some_and(is_up_until)
        };
        self.packets.iter().copied().filter(is_overdue).collect()
    }

    /// Returns the earliest partition that holds back one of these messages. Going backwards through the run,
    /// each delivery joins the groups of its two nodes.
    fn partition(&self, overdue: &[Packet]) -> Option<Partition> {
        let mut overdue = overdue.to_vec();
        overdue.retain(|packet| packet.delivery != Delivery::Arrived && packet.from != packet.to);
        overdue.sort_by_key(|packet| packet.cause);
        let mut groups: Vec<usize> = (0..self.nodes as usize).collect();
        let mut earliest = None;

        for (index, step) in self.steps.iter().enumerate().rev() {
            while let Some(packet) = overdue.pop_if(|packet| packet.cause == Some(index as u32)) {
                let (from, to) = self.link_of(&packet)?;
                if groups[from] != groups[to] {
                    let sides = split(&groups, [groups[to], groups[from]]);
                    earliest = Some(Partition { after: step.number, sides });
                }
            }

            if step.kind == Kind::Message
                && let Some((from, to)) = step.packet.and_then(|it| self.link_of(&self.packets[it as usize]))
            {
                let (kept, joined) = (groups[from], groups[to]);
                for group in groups.iter_mut().filter(|group| **group == joined) {
                    *group = kept;
                }
            }
        }
        earliest
    }

    /// Marks the messages that the partition holds back.
    fn cut_off(&mut self, partition: &Partition) {
        let is_inside = |lane: usize| partition.sides[0].contains(&NodeId(lane as u32 + 1));
        for index in 0..self.packets.len() {
            let packet = self.packets[index];
            let crosses = self.link_of(&packet).is_some_and(|(from, to)| is_inside(from) != is_inside(to));
            let ends_later = packet.end.is_none_or(|end| self.steps[end as usize].number > partition.after);
            if crosses && ends_later && packet.delivery != Delivery::Down {
                self.packets[index].delivery = Delivery::CutOff;
            }
        }
    }

    /// Returns the lanes of a message's sender and receiver, if they are two nodes.
    fn link_of(&self, packet: &Packet) -> Option<(usize, usize)> {
        let (from, to) = (packet.from?, packet.to?);
        (from != to && from.max(to) < self.nodes).then_some((from as usize, to as usize))
    }
}

/// Sets the smaller of two groups apart from all other nodes. `groups` has the group of each node.
fn split(groups: &[usize], [one, other]: [usize; 2]) -> [Vec<NodeId>; 2] {
    let size = |wanted: usize| groups.iter().filter(|group| **group == wanted).count();
    let smaller = if size(one) <= size(other) { one } else { other };
    let ids = (1..=groups.len() as u32).map(NodeId);
    let (inside, outside) = ids.partition(|id| groups[id.0 as usize - 1] == smaller);
    [inside, outside]
}

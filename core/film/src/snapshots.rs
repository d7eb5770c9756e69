//! Snapshots of the whole system, which a timeline draws as lines across the lanes, and the names and looks
//! of messages.
//!
//! Only an algorithm knows where its nodes record their states, so a timeline without an [`Interpreter`] has
//! no such lines.
//!
//! An arrow ends where its packet arrives. So a message that a link holds back can end before a snapshot's
//! line, although it belongs after it.
use std::collections::{BTreeMap, HashMap};

use crate::{
    interpreter::Interpreter,
    opening::Opening,
    recording::{Kind, Recording},
};

/// The contribution of a node's step to the snapshot with this name, such as `snapshot 2`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum InSnapshot {
    /// The node records its state, so the line crosses its lane here. If it does so again, as after a crash,
    /// the later step counts.
    State(String),
    /// The message that the step handles was in flight across the line, and the snapshot keeps it.
    Message(String),
    /// The snapshot is complete. The timeline opens at this step, so its caption should say what was found.
    Complete(String),
}

/// How the arrow of a message is drawn. The page knows these by their numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Look {
    #[default]
    Plain = 0,
    /// The arrow is pale and has no name, as befits an acknowledgement that says nothing about the algorithm.
    Faint,
    /// The arrow has the colour of the lines, because its message carries a snapshot from node to node.
    Marker,
}

/// The line of one snapshot, as indexes into the recording.
#[derive(Clone, Debug, Default)]
pub(crate) struct Snapshot {
    pub name: String,
    /// The step at which the line crosses each lane.
    pub states: BTreeMap<u32, usize>,
    /// The steps that handle the messages which it keeps.
    pub messages: Vec<usize>,
    /// The step that completes it.
    complete: Option<usize>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Snapshots {
    /// The lines, in the order in which they begin.
    pub lines: Vec<Snapshot>,
    indices: HashMap<String, usize>,
    /// The looks that are not plain, by the names of their messages.
    pub looks: BTreeMap<u32, Look>,
    /// The name that the interpreter gave each message, by the index of its value.
    names: HashMap<u32, Option<u32>>,
}

impl Snapshots {
    pub(crate) fn add(&mut self, step: usize, lane: u32, part: InSnapshot) {
        let (InSnapshot::State(name) | InSnapshot::Message(name) | InSnapshot::Complete(name)) = &part;
        let index = *self.indices.entry(name.clone()).or_insert_with(|| {
            self.lines.push(Snapshot { name: name.clone(), ..Snapshot::default() });
            self.lines.len() - 1
        });
        let line = &mut self.lines[index];
        match part {
            InSnapshot::State(_) => drop(line.states.insert(lane, step)),
            InSnapshot::Message(_) => line.messages.push(step),
            InSnapshot::Complete(_) => line.complete = Some(step),
        }
    }

    pub(crate) fn look(&self, name: u32) -> Look {
        self.looks.get(&name).copied().unwrap_or_default()
    }
}

impl Snapshot {
    /// Returns the first and the last step that belong to it.
    pub(crate) fn span(&self) -> (usize, usize) {
        let steps = || self.states.values().chain(&self.messages).chain(&self.complete).copied();
        (steps().min().unwrap_or_default(), steps().max().unwrap_or_default())
    }
}

impl Recording {
    /// Asks the interpreter for the name and the look of each message between nodes.
    pub(crate) fn label_messages(&mut self, interpreter: &mut dyn Interpreter) {
        for packet in &mut self.packets {
            let is_of_client = [packet.from, packet.to].iter().flatten().any(|lane| *lane >= self.nodes);
            let Some(value) = packet.value.filter(|_| !is_of_client) else { continue };
            let name = self.snapshots.names.entry(value).or_insert_with(|| {
                let (name, look) = interpreter.message(&self.values.texts[value as usize])?;
                let name = self.names.intern(&name);
                self.snapshots.looks.extend((look != Look::Plain).then_some((name, look)));
                Some(name)
            });
            packet.name = name.unwrap_or(packet.name);
        }
    }

    /// Returns the end of the first snapshot that crosses all lanes and keeps a message; else of the first
    /// one that crosses all lanes.
    pub(crate) fn first_snapshot(&self) -> Option<Opening> {
        let is_whole = |line: &&Snapshot| {
            let (first, last) = line.span();
            let has_gap = self.steps[first..last].iter().any(|step| step.kind == Kind::Gap);
            line.states.len() == self.nodes as usize && !has_gap
        };
        let whole = || self.snapshots.lines.iter().filter(is_whole);
        let line = whole().find(|line| !line.messages.is_empty()).or_else(|| whole().next())?;
        Some(Opening { step: line.span().1, why: format!("the line of {}", line.name) })
    }
}

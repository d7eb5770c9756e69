//! Sends a replica's commands and its leader to the program's handles.
//!
//! An algorithm may apply a command, or begin to lead, before its own record of that is durable. So an update
//! waits for the disk, as a reply does. Only the end of a leadership does not wait for the disk.
use std::{any::Any, collections::VecDeque, mem, sync::mpsc};

use synod_protocol::host::{AnyValue, MachineFunctions, Progress};
use synod_runtime_driver::Meter;

use crate::handle::{Leadership, Update};

pub(super) struct Publisher {
    functions: MachineFunctions,
    updates: mpsc::Sender<Update>,
    queued: Meter,
    /// The commands of the entry that is being applied.
    executed: Vec<AnyValue>,
    /// The commands that are not queued yet, and the position that they lead to.
    commands: Vec<AnyValue>,
    position: Option<u64>,
    /// The position and the leadership after all updates in the queue.
    queued_position: Option<u64>,
    leadership: Option<Leadership>,
    has_begun: bool,
    /// Each update waits until this many records are durable.
    queue: VecDeque<(u64, Update)>,
}

impl Publisher {
    pub(super) fn new(
        functions: MachineFunctions,
        updates: mpsc::Sender<Update>,
        queued: Meter,
    ) -> Publisher {
        Publisher {
            functions,
            updates,
            queued,
            executed: Vec::new(),
            commands: Vec::new(),
            position: None,
            queued_position: None,
            leadership: None,
            has_begun: false,
            queue: VecDeque::new(),
        }
    }

    pub(super) fn executed(&mut self, command: &dyn Any) {
        self.executed.push((self.functions.clone_command)(command));
    }

    /// Keeps the executed commands if they continue the earlier ones, which they do not after a snapshot was
    /// installed.
    pub(super) fn advanced(&mut self, from: u64, to: u64) {
        if self.position == Some(from) {
            self.position = Some(to);
            self.commands.append(&mut self.executed);
        }
        self.executed.clear();
    }

    /// Queues what has changed, until the first `records` records are durable.
    pub(super) fn enqueue(
        &mut self,
        progress: &Progress,
        machine: &dyn Any,
        leadership: Option<Leadership>,
        records: u64,
    ) {
        if !self.has_begun && !progress.holds_state {
            let _ = self.updates.send(Update::NoState);
        }
        self.has_begun = true;

        if let Some(position) = progress.position.max(self.position)
            && Some(position) > self.queued_position
        {
            let commands = mem::take(&mut self.commands);
            let update = if self.position == Some(position) {
                let bytes = commands.iter().map(|command| (self.functions.command_bytes)(&**command)).sum();
                Update::Commands { position, commands, _charge: self.queued.charge(bytes) }
            } else {
                Update::State { position, state: (self.functions.clone_state)(machine) }
            };
            self.queue.push_back((records, update));
            self.position = Some(position);
            self.queued_position = Some(position);
        }

        if leadership != self.leadership {
            self.leadership = leadership;
            let _ = self.updates.send(Update::Leadership(None));
            self.queue.retain(|(_, update)| !matches!(update, Update::Leadership(_)));
            self.queue.push_back((records, Update::Leadership(leadership)));
        }
    }

    pub(super) fn release(&mut self, durable_records: u64) {
        while let Some((_, update)) = self.queue.pop_front_if(|(records, _)| *records <= durable_records) {
            let _ = self.updates.send(update);
        }
    }
}

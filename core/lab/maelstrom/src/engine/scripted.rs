//! A run in which a script decides which messages arrive and whose timers fire. The grader of the
//! any-language course labs uses it.
//!
//! A normal run follows a plan of timed requests and faults instead.
use std::{fs, io, path::Path, sync::Arc, time::Duration};

use serde_json::Value;
use synod_protocol::Loss;

use super::{
    Broken, Engine, Event,
    routing::{Endpoint, Packet},
};
use crate::{Call, CheckedRun, Plan, Start, Test, files, trace::Trace};

/// A message between two nodes that has spent its latency, and waits for the script.
#[derive(Debug)]
pub struct Held {
    /// The index of the sender.
    pub from: usize,
    /// The index of the receiver.
    pub to: usize,
    /// The body, as JSON.
    pub body: Arc<str>,
    packet: Packet,
}

/// The cluster of a script. Once a node has broken the run, no node takes another step.
pub struct Scripted<'a> {
    engine: Engine<'a>,
    broken: Option<Broken>,
}

impl Test {
    /// Starts the first `up` nodes, runs the script, and checks the calls. The files are those of
    /// [`Test::play`], without a plan.
    ///
    /// # Errors
    /// Fails if a file cannot be written.
    #[doc(hidden)]
    pub fn play_script(
        &self,
        start_program: Start<'_>,
        up: usize,
        folder: Option<&Path>,
        script: &mut dyn FnMut(&mut Scripted<'_>),
    ) -> io::Result<CheckedRun> {
        let plan = Plan { items: Vec::new(), end: 0 };
        let records_trace = folder.is_some();
        let log_folder = folder.map(files::prepare).transpose()?;
        let mut engine =
            self.engine(&plan, Some(start_program), log_folder.as_deref(), Trace::new(records_trace));
        // The other nodes count as killed, so messages to them are lost.
        engine.processes[up..].iter_mut().for_each(|process| process.active_kills = 1);
        let broken = (0..up).try_for_each(|node| engine.boot(node)).err();
        let mut scripted = Scripted { engine, broken };
        script(&mut scripted);
        let result = self.check_and_write_files(
            &plan,
            scripted.engine.finish(scripted.broken),
            folder,
            &|_progress| {},
        )?;
        if let Some(folder) = folder {
            // The empty plan would not repeat this run. The verdict stands even if the file stays.
            let _ = fs::remove_file(folder.join(files::PLAN));
        }
        Ok(result)
    }
}

impl<'a> Scripted<'a> {
    /// Returns the time since the nodes were started.
    pub fn now(&self) -> Duration {
        self.engine.now
    }

    /// Returns the calls so far. One that still waits has no reply.
    pub fn calls(&self) -> &[Call] {
        &self.engine.run.calls
    }

    /// Adds a sentence to the list of faults.
    pub fn note(&mut self, what: String) {
        self.engine.run.faults.push((self.engine.now, what));
    }

    /// Lets time pass, and returns the messages between nodes that are due. Only the timers of `awake` fire,
    /// overdue ones included.
    pub fn pass(&mut self, time: Duration, awake: &[usize]) -> Vec<Held> {
        let until = self.engine.now + time;
        let mut held = Vec::new();
        // An earlier call may have discarded these nodes' timer events, so they are scheduled again.
        awake.iter().for_each(|node| self.engine.schedule_wake(*node));
        // The queue's keys are pairs of a time and a sequence number.
        while let Some(next) = self.engine.queue.first_entry().filter(|next| next.key().0 <= until) {
            self.engine.now = next.key().0;
            match next.get() {
                Event::Wake(node, _) if !awake.contains(node) => drop(next.remove()),
                Event::Arrives(packet)
                    if let Some((from, to)) = sender_and_receiver(packet, self.engine.test) =>
                {
                    let Event::Arrives(packet) = next.remove() else { continue };
                    held.push(Held { from, to, body: packet.message.body.clone(), packet: *packet });
                }
                _ if self.broken.is_some() => drop(next.remove()),
                _ => self.run_unless_broken(Engine::handle_next),
            }
        }
        self.engine.now = until;
        held
    }

    /// Has the receiver handle a message now.
    pub fn deliver(&mut self, held: Held) {
        self.run_unless_broken(|engine| engine.on_arrival(held.packet));
    }

    /// Drops a message, so that the timeline shows it as lost.
    pub fn lose(&mut self, held: Held) {
        // The message no longer counts against the run's memory limit.
        self.engine.stored_message_bytes -= held.packet.size();
        self.engine.drop_packet(&held.packet, Loss::Lost);
    }

    /// Returns a copy, which the script can deliver at another time.
    pub fn duplicate(&mut self, held: &Held) -> Held {
        let copy = self.engine.duplicate(&held.packet);
        self.engine.stored_message_bytes += copy.size();
        Held { packet: copy, body: held.body.clone(), ..*held }
    }

    /// Has the first free client of this node make a request, if there is one.
    pub fn request(&mut self, node: usize, request: Value) {
        let nodes = self.engine.test.nodes.len();
        let clients = &self.engine.clients;
        // The first `nodes` clients only set the nodes up. The others are assigned to the nodes round-robin.
        if let Some(client) = (nodes + node..clients.len()).step_by(nodes).find(|it| clients[*it].is_free()) {
            self.engine.call(client, request);
        }
    }

    /// Crashes a node, and starts it again with its records.
    pub fn restart(&mut self, node: usize) {
        self.run_unless_broken(|engine| {
            engine.kill(node);
            engine.boot(node)
        });
    }

    /// Does the work unless a node has already broken the run, and remembers the first failure.
    fn run_unless_broken(&mut self, work: impl FnOnce(&mut Engine<'a>) -> Result<(), Broken>) {
        if self.broken.is_none() {
            self.broken = work(&mut self.engine).err();
        }
    }
}

/// Returns the sender and the receiver, if they are two different nodes.
fn sender_and_receiver(packet: &Packet, test: &Test) -> Option<(usize, usize)> {
    match (packet.from, packet.to) {
        (Endpoint::Server(from), Endpoint::Server(to)) if from != to && from.max(to) < test.nodes.len() => {
            Some((from, to))
        }
        _ => None,
    }
}

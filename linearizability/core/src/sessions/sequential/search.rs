//! The search for a sequential order.
//!
//! A configuration is the position of each client and the state of each object. The search enters each
//! configuration once, and prunes by these rules:
//!
//! * A read-only operation that is next for its client and possible now is applied at once: moving it here
//!   from later in an order keeps that order valid. *Read-only* means that it leaves every state unchanged in
//!   which it is possible, and not only the current one.
//! * Where the write of each read is known, an operation waits for all that [`saturate`](super::saturate)
//!   puts before it, and a write waits for the readers of the value that it overwrites.
//! * If real time counts, an operation waits for all that returned before it was called.
//!
//! Each part of the layout is searched by itself. Node `facts.len() + key` stands for a key's initial value.
use super::layout::{Call, Layout, NONE, Part};
use crate::{
    hash::FastSet,
    search::{
        Outcome,
        bytes::{block, table},
        transitions::{More, Transitions},
    },
};

pub(super) struct Search<'a> {
    layout: &'a Layout<'a>,
    part: &'a Part,
    /// The transitions of each object of the part, and where each object of the layout stands among them.
    transitions: Vec<Transitions<'a>>,
    object_index: Vec<u32>,
    /// How far each of the part's clients has come, and then the state of each of its objects.
    configuration: Vec<u32>,
    /// Operations that must still take effect.
    required: usize,
    progress: Option<Progress>,
    applied: Vec<Applied>,
    frames: Vec<Frame>,
    /// Indices of clients to try, of all frames, one after the other.
    candidates: Vec<u32>,
    seen: FastSet<Box<[u32]>>,
    steps: u64,
    started: bool,
}

/// How far the current path has come through the facts.
struct Progress {
    /// How many events of each client took effect. Clients are numbered as in the facts.
    events: Vec<u32>,
    /// How many reads of each write, or beginning of a key, are still to come.
    unread: Vec<u32>,
    /// For each of the part's objects, the node that wrote its current value, or `NONE` if the facts lack it.
    current: Vec<u32>,
}

/// An applied operation, and the state before it.
struct Applied {
    client: u32,
    state: u32,
    current: u32,
}

struct Frame {
    /// How many operations were applied when this configuration was entered.
    applied: usize,
    /// The indices in `candidates` of this frame's first candidate, and of its next one.
    first: usize,
    next: usize,
    /// Which outcome of the next candidate's step is tried next.
    branch: u32,
}

impl<'a> Search<'a> {
    /// Creates a search with the transitions of the part's objects.
    pub(super) fn new(layout: &'a Layout<'a>, part: &'a Part, transitions: Vec<Transitions<'a>>) -> Self {
        let mut object_index = vec![NONE; layout.objects.len()];
        for (position, &object) in (0..).zip(&part.objects) {
            object_index[object as usize] = position;
        }
        let calls = part.clients.iter().flat_map(|&client| &layout.clients[client as usize]);

        let progress = layout.constraints.map(|constraints| {
            let facts = constraints.facts;
            let mut unread = vec![0; facts.events.len() + facts.writers.len()];
            for event in 0..facts.len() {
                if let Some(source) = Layout::source(facts, event) {
                    unread[source as usize] += 1;
                }
            }
            let beginning = |object: &u32| match layout.keys[*object as usize] {
                NONE => NONE,
                key => facts.len() + key,
            };
            let current = part.objects.iter().map(beginning).collect();
            Progress { events: vec![0; facts.clients()], unread, current }
        });

        Search {
            layout,
            part,
            transitions,
            object_index,
            configuration: vec![0; part.clients.len() + part.objects.len()],
            required: calls.filter(|call| !call.is_optional).count(),
            progress,
            applied: Vec::new(),
            frames: Vec::new(),
            candidates: Vec::new(),
            seen: FastSet::default(),
            steps: 0,
            started: false,
        }
    }

    /// Runs for about this many steps of the model.
    pub(super) fn run(&mut self, steps: u64) -> Outcome {
        let end = self.steps.saturating_add(steps);
        if !std::mem::replace(&mut self.started, true) && self.enter() {
            return Outcome::Found;
        }

        while self.steps < end {
            let Some(frame) = self.frames.last_mut() else { return Outcome::Exhausted };
            let Frame { applied, next: position, branch, .. } = *frame;
            frame.next = position + 1;
            frame.branch = 0;
            self.steps += 1;
            let Some(&client) = self.candidates.get(position) else {
                let frame = self.frames.pop().expect("it was looked at");
                self.candidates.truncate(frame.first);
                continue;
            };

            // Return to this frame's configuration, and try the candidate there.
            while self.applied.len() > applied {
                self.undo();
            }
            let call = self.next(client).expect("a candidate has a next operation");
            let Some((state, more)) = self.step(&call, branch) else { continue };
            if more == More::Yes {
                let frame = self.frames.last_mut().expect("it has a candidate");
                frame.next = position;
                frame.branch = branch + 1;
            }

            self.apply(client, &call, state);
            if self.enter() {
                return Outcome::Found;
            }
        }
        Outcome::OutOfSteps
    }

    /// Returns the operations that took effect, by their numbers in the history.
    pub(super) fn order(&self) -> Vec<u32> {
        let mut positions = vec![0; self.part.clients.len()];
        let number = |applied: &Applied| {
            let calls = &self.layout.clients[self.part.clients[applied.client as usize] as usize];
            let position: &mut usize = &mut positions[applied.client as usize];
            *position += 1;
            calls[*position - 1].number
        };
        self.applied.iter().map(number).collect()
    }

    pub(super) fn steps(&self) -> u64 {
        self.steps
    }

    /// Estimates the memory in use.
    pub(super) fn bytes(&self) -> usize {
        let configuration = block(self.configuration.len() * 4);
        let transitions = self.transitions.iter().map(Transitions::bytes).sum::<usize>();
        table(self.seen.len(), self.seen.capacity(), size_of::<Box<[u32]>>())
            + self.seen.len() * configuration
            + transitions
            + self.frames.capacity() * size_of::<Frame>()
            + self.candidates.capacity() * 4
    }

    /// Applies the eager reads, and pushes a frame with the candidates of the resulting configuration, or
    /// with none if it was entered before. Returns true once every required operation has taken effect.
    fn enter(&mut self) -> bool {
        while self.read_what_can_be_read() {}
        if self.required == 0 {
            return true;
        }

        let first = self.candidates.len();
        let first_return = self.first_return();
        if self.seen.insert(self.configuration.clone().into()) {
            for client in 0..self.part.clients.len() as u32 {
                if let Some(call) = self.next(client)
                    && !self.is_read_only(&call)
                    && call.call <= first_return
                    && self.is_ready(&call)
                {
                    self.candidates.push(client);
                }
            }
            let mut listed = self.candidates.split_off(first);
            listed.sort_by_key(|&client| self.next(client).map(|call| call.hint));
            self.candidates.extend(listed);
        }
        self.frames.push(Frame { applied: self.applied.len(), first, next: first, branch: 0 });
        false
    }

    fn read_what_can_be_read(&mut self) -> bool {
        let before = self.applied.len();
        let first_return = self.first_return();
        for client in 0..self.part.clients.len() as u32 {
            while let Some(call) = self.next(client)
                && self.is_read_only(&call)
                && call.call <= first_return
            {
                self.steps += 1;
                let Some((state, _)) = self.step(&call, 0) else { break };
                self.apply(client, &call, state);
            }
        }
        self.applied.len() > before
    }

    /// Returns when the first of the operations that are left returned.
    fn first_return(&self) -> u64 {
        let next = (0..self.part.clients.len() as u32).filter_map(|client| self.next(client));
        next.map(|call| call.returned).min().unwrap_or(u64::MAX)
    }

    fn next(&self, client: u32) -> Option<Call> {
        let calls = &self.layout.clients[self.part.clients[client as usize] as usize];
        calls.get(self.configuration[client as usize] as usize).copied()
    }

    fn is_read_only(&self, call: &Call) -> bool {
        self.transitions[self.object_index[call.object as usize] as usize].is_read_only(call.class)
    }

    fn state_index(&self, object: u32) -> usize {
        self.part.clients.len() + object as usize
    }

    /// Returns the state that follows, and whether there are others.
    fn step(&mut self, call: &Call, branch: u32) -> Option<(u32, More)> {
        let object = self.object_index[call.object as usize];
        let state = self.configuration[self.state_index(object)];
        self.transitions[object as usize].step(state, call.class, branch)
    }

    /// Returns whether a write may take effect: its predecessors in the saturated relation are applied, and
    /// so are all reads of the value that it overwrites.
    fn is_ready(&self, call: &Call) -> bool {
        let (Some(progress), Some(constraints)) = (&self.progress, self.layout.constraints) else {
            return true;
        };
        let last_write = progress.current[self.object_index[call.object as usize] as usize];
        let mut unread = if last_write == NONE { 0 } else { progress.unread[last_write as usize] };
        if call.event != NONE {
            // A write that also reads the current value, such as a compare-and-set, must not wait for itself.
            let reads_last_write =
                last_write != NONE && Layout::source(constraints.facts, call.event) == Some(last_write);
            if reads_last_write {
                unread -= 1;
            }
            let waits_for = constraints.saturated.clocks.of(call.event);
            if progress.events.iter().zip(waits_for).any(|(applied, waits_for)| applied < waits_for) {
                return false;
            }
        }
        unread == 0
    }

    fn apply(&mut self, client: u32, call: &Call, next: u32) {
        let object = self.object_index[call.object as usize];
        let writes = !self.is_read_only(call);
        let index = self.state_index(object);
        let state = std::mem::replace(&mut self.configuration[index], next);
        self.configuration[client as usize] += 1;
        if !call.is_optional {
            self.required -= 1;
        }

        let mut current = NONE;
        if let (Some(progress), Some(constraints)) = (&mut self.progress, self.layout.constraints) {
            current = progress.current[object as usize];
            if writes {
                progress.current[object as usize] = call.event;
            }
            if call.event != NONE {
                progress.events[constraints.facts.get(call.event).client as usize] += 1;
                if let Some(source) = Layout::source(constraints.facts, call.event) {
                    progress.unread[source as usize] -= 1;
                }
            }
        }
        self.applied.push(Applied { client, state, current });
    }

    fn undo(&mut self) {
        let Some(Applied { client, state, current }) = self.applied.pop() else { return };
        self.configuration[client as usize] -= 1;
        let call = self.next(client).expect("it took place");
        let object = self.object_index[call.object as usize];
        let index = self.state_index(object);
        self.configuration[index] = state;
        if !call.is_optional {
            self.required += 1;
        }

        if let (Some(progress), Some(constraints)) = (&mut self.progress, self.layout.constraints) {
            progress.current[object as usize] = current;
            if call.event != NONE {
                progress.events[constraints.facts.get(call.event).client as usize] -= 1;
                if let Some(source) = Layout::source(constraints.facts, call.event) {
                    progress.unread[source as usize] += 1;
                }
            }
        }
    }
}

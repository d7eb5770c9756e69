//! Reads the lines of a trace file into a recording, with the same errors as every other reader of such
//! files.
use std::io::BufRead;

use serde::Deserialize;
use serde_json::{json, value::RawValue};
use synod_protocol::{NodeId, Place};
use synod_telemetry::trace_file::{Header, Reader, TraceFileError};

use crate::{
    Film, Verdict,
    holdings::lists_in,
    interpreter::{FindInterpreter, Interpretation, Interpreter},
    line::{LeftOut, Line, What},
    recording::{Kind, Recording},
    teaching::Teaching,
    untimed,
};

/// A partly read trace.
#[derive(Debug, Default)]
pub(crate) struct Reading {
    /// The header and the steps so far, or `None` before the first line.
    begun: Option<(Header, Recording)>,
    find_interpreter: Option<FindInterpreter>,
    interpreter: Option<Box<dyn Interpreter>>,
    lines: u64,
    /// The number of the next step.
    expected: u64,
    /// Whether steps were left out so far.
    has_gap: bool,
    /// Whether the interpreter says what nodes hold. Otherwise the lists in their views are drawn.
    has_rows: bool,
}

impl Reading {
    pub(crate) fn new(find: FindInterpreter) -> Reading {
        Reading { find_interpreter: Some(find), ..Reading::default() }
    }

    /// Reads the next line, including its newline.
    ///
    /// # Errors
    /// Fails if the line is invalid or skips step numbers. The declared gaps of a long run are not errors,
    /// and the timeline marks them.
    pub(crate) fn line(&mut self, text: &[u8]) -> Result<(), TraceFileError> {
        self.lines += 1;
        let line = self.lines;
        let Some((_, recording)) = &mut self.begun else {
            let header = Reader::new(text)?.header().clone();
            let mut recording = Recording::new(header.nodes);
            recording.byzantine = header.liars.bits();
            // The nodes of `synod maelstrom` have names of their own.
            let names = header.config["node_names"].as_array().into_iter().flatten();
            for (lane, name) in recording.lanes.iter_mut().zip(names.filter_map(|name| name.as_str())) {
                name.clone_into(lane);
            }
            self.interpreter = self.find_interpreter.and_then(|find| find(&header));
            self.begun = Some((header, recording));
            return Ok(());
        };
        let step: Line<'_> = match parse(text, line) {
            Ok(step) => step,
            // Gaps are few, so a line is parsed as a step first.
            Err(error) => {
                let gap = serde_json::from_slice(text).map_err(|_| error)?;
                self.leave_out(&gap);
                return Ok(());
            }
        };
        if step.number != self.expected {
            return Err(TraceFileError::Gap { line, found: step.number, expected: self.expected });
        }
        self.expected = self.expected.saturating_add(1);
        // Other steps are not interpreted: they happen between nodes, or say nothing new to an algorithm.
        let is_of_node = matches!(
            step.what,
            What::Booted { .. }
                | What::Handled { .. }
                | What::Crashed { .. }
                | What::Ended { .. }
                | What::Wiped
                | What::Chose { .. }
        );
        // An edited file may name a node that does not exist.
        let exists = matches!(step.place, Place::Node(id) if (1..=recording.nodes).contains(&id.0));
        let interpretation = match &mut self.interpreter {
            Some(interpreter) if is_of_node && exists => interpreter.step(text),
            _ => Interpretation::default(),
        };
        recording.add(&step, interpretation);
        let (What::Booted { view, clock, .. } | What::Handled { view, clock, .. }) = step.what else {
            return Ok(());
        };
        let (Place::Node(node), true) = (step.place, exists) else { return Ok(()) };
        let index = recording.steps.len() - 1;
        recording.clocks.add(index, node.0 - 1, step.at, clock.unwrap_or(step.at));
        for part in self.interpreter.iter_mut().flat_map(|interpreter| interpreter.snapshots()) {
            recording.snapshots.add(index, node.0 - 1, part);
        }
        let caption = self.interpreter.as_mut().and_then(|interpreter| interpreter.caption());
        // All nodes emit the same events when the run begins. A request in the debugger may come at that
        // moment too.
        let is_notable = step.at.0 > 0 || recording.steps[index].kind == Kind::Request;
        let sentences = self.interpreter.as_mut().and_then(|interpreter| interpreter.sentences());
        recording.sentences.extend(sentences.filter(|_| is_notable).map(|text| (index, text)));
        if let Some(caption) = caption.filter(|_| is_notable) {
            recording.caption(index, &format!("{node}: {caption}"));
            if self.interpreter.as_mut().is_some_and(|interpreter| interpreter.opens_lecture()) {
                recording.subject.get_or_insert(index);
            }
        }
        // The interpreter cannot track a node through missing steps. `add_rows_after_gaps` adds these rows at
        // the end.
        if self.has_rows && self.has_gap {
            return Ok(());
        }
        let rows = self.interpreter.as_mut().and_then(|interpreter| interpreter.state_rows());
        self.has_rows |= rows.is_some();
        recording.add_rows(index, rows.unwrap_or_else(|| lists_in(view.get())));
        Ok(())
    }

    /// Adds a gap to the recording, and the state of nodes and faults after it.
    fn leave_out(&mut self, LeftOut { left_out, up, faults, fault_events }: &LeftOut<'_>) {
        let Some((_, recording)) = &mut self.begun else { return };
        recording.leave_out(self.expected, *left_out);
        self.expected = self.expected.saturating_add(*left_out);
        self.has_gap = true;
        for (index, text) in faults.iter().enumerate() {
            recording.restate_fault(text, fault_events.get(index).copied());
        }
        let Some(up) = up else { return };
        for id in 1..=recording.nodes {
            let view = up.iter().find(|(node, _)| *node == id).map(|(_, view)| *view);
            let role = match (&mut self.interpreter, view) {
                (Some(interpreter), Some(view)) => interpreter.step(&boot(id, view)).role,
                _ => None,
            };
            recording.restate_node(id, view, role);
            if let Some(view) = view.filter(|_| !self.has_rows) {
                recording.add_rows(recording.steps.len() - 1, lists_in(view.get()));
            }
        }
    }

    /// # Errors
    /// Fails if the trace is empty.
    pub(crate) fn finish(mut self) -> Result<Film, TraceFileError> {
        if self.begun.is_none() {
            // For an empty file, reading the header gives the right error.
            self.line(b"")?;
        }
        let (header, recording) = self.begun.take().expect("its header was read");
        Ok(self.film(header, recording))
    }

    /// Returns the timeline of the lines so far, if they include the header. Reading can continue afterwards.
    pub(crate) fn so_far(&mut self) -> Option<Film> {
        let (header, recording) = self.begun.clone()?;
        let film = self.film(header, recording);
        // Naming a message parses it, so the names are kept for the next call.
        let kept = &mut self.begun.as_mut()?.1;
        let named = &film.recording;
        kept.names = named.names.clone();
        kept.name_of = named.name_of.clone();
        kept.calls = named.calls.clone();
        kept.snapshots = named.snapshots.clone();
        Some(film)
    }

    /// Returns how many steps so far have a caption of their algorithm or of their rows.
    pub(crate) fn captions(&self) -> usize {
        self.begun.as_ref().map_or(0, |(_, recording)| recording.captions.len())
    }

    fn film(&mut self, header: Header, mut recording: Recording) -> Film {
        // A trace without a configuration is a list of actions, which have an order but no times.
        recording.is_timeless = header.config.is_null();
        recording.finish();
        if recording.is_timeless {
            untimed::redirect(&mut recording);
            untimed::explain_drops(&mut recording);
        }
        if let Some(interpreter) = self.interpreter.as_deref_mut().filter(|_| self.has_rows) {
            recording.add_rows_after_gaps(interpreter);
        }
        if let Some(interpreter) = self.interpreter.as_deref_mut() {
            recording.label_calls(interpreter);
            recording.label_messages(interpreter);
        }
        recording.caption_faults_and_answers();
        Film { header, recording, verdict: Verdict::default(), teaching: Teaching::default() }
    }
}

/// Builds a boot step, which gives an interpreter a node's state without the steps that led to it.
fn boot(node: u32, view: &RawValue) -> Vec<u8> {
    let what = json!({ "booted": { "clock": 0, "records": 0, "effects": [], "view": view } });
    json!({ "number": 0, "at": 0, "place": Place::Node(NodeId(node)), "what": what }).to_string().into_bytes()
}

pub(crate) fn read(input: &mut dyn BufRead, find: FindInterpreter) -> Result<Film, TraceFileError> {
    let mut reading = Reading::new(find);
    let mut text = Vec::new();
    loop {
        text.clear();
        let line = reading.lines + 1;
        match input.read_until(b'\n', &mut text) {
            Ok(0) => return reading.finish(),
            Ok(_) => reading.line(&text)?,
            Err(source) => return Err(TraceFileError::Read { line, source }),
        }
    }
}

fn parse<'a, T: Deserialize<'a>>(text: &'a [u8], line: u64) -> Result<T, TraceFileError> {
    serde_json::from_slice(text).map_err(|why| match why.is_eof() && !text.ends_with(b"\n") {
        // The writer ends each line with a newline, so a line without one is truncated.
        true => TraceFileError::CutOff { line },
        false => TraceFileError::BadStep { line, why },
    })
}

//! Selects the notable steps of a run, and writes their captions.
//!
//! A caption has a short form, such as `n1: LEADS TERM 2`. Lesson files quote that, so it must not change.
//! Readers see whole sentences in its place wherever a step has some.
use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::{
    holdings::Wording,
    interpreter::{Interpreter, Moment},
    recording::{Kind, NOT_HERE, Recording},
    rows::Row,
};

/// The algorithm's labels for requests and responses, by the index of their values. `None` means that it has
/// no label.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls {
    pub requests: BTreeMap<u32, Option<String>>,
    pub answers: BTreeMap<u32, Option<String>>,
}

/// An answer that holds a response and not a redirect.
#[derive(Deserialize)]
enum Answer<'a> {
    Done(#[serde(borrow)] &'a RawValue),
}

impl Recording {
    /// Asks the interpreter for the label of each request and response.
    pub(crate) fn label_calls(&mut self, interpreter: &mut dyn Interpreter) {
        let is_client = |lane: Option<u32>| lane.is_some_and(|lane| lane >= self.nodes);
        for packet in &self.packets {
            let Some(value) = packet.value else { continue };
            let json = &*self.values.texts[value as usize];
            if is_client(packet.from) {
                self.calls.requests.entry(value).or_insert_with(|| interpreter.request(json));
            } else if is_client(packet.to) {
                self.calls.answers.entry(value).or_insert_with(|| {
                    let Answer::Done(response) = serde_json::from_str(json).ok()?;
                    interpreter.response(response.get())
                });
            }
        }
    }

    /// Records a node's rows after the step at this index, and adds their changes to the step's caption.
    pub(crate) fn add_rows(&mut self, index: usize, rows: Vec<Row>) {
        let step = self.steps[index];
        let Some(lane) = step.lane else { return };
        let news = self.holdings.add(index as u32, lane, rows, step.kind == Kind::Booted);
        let node = &self.lanes[lane as usize];
        let short = match (news.overwritten, news.written) {
            _ if step.kind == Kind::Restated => return,
            (Some(Wording { short, phrase }), _) => {
                let sentences = match self.shown_caption(index) {
                    Some(before) => format!("{}. It {phrase}.", before.trim_end_matches('.')),
                    None => format!("{node} {phrase}."),
                };
                self.sentences.insert(index, sentences);
                short
            }
            // The algorithm's own words describe an ordinary write better.
            (None, Some(Wording { short, phrase }))
                if step.kind != Kind::Booted && !self.captions.contains_key(&index) =>
            {
                self.sentences.entry(index).or_insert_with(|| format!("{node} {phrase}."));
                short
            }
            _ => return,
        };
        self.caption(index, &format!("{node}: {short}"));
    }

    /// Returns what a reader is told about the step at this index.
    pub(crate) fn shown_caption(&self, index: usize) -> Option<&String> {
        self.sentences.get(&index).or(self.captions.get(&index)).filter(|text| !text.is_empty())
    }

    /// Adds a sentence to the caption of the step at this index.
    pub(crate) fn caption(&mut self, index: usize, sentence: &str) {
        let caption = self.captions.entry(index).or_default();
        if !caption.is_empty() {
            caption.push_str(". ");
        }
        caption.push_str(sentence);
    }

    /// Gives an empty caption to each crash, restart, fault and answer. The page generates the text for these
    /// steps.
    pub(crate) fn caption_faults_and_answers(&mut self) {
        let name = |name: u64| &*self.names.texts[name as usize];
        for (index, step) in self.steps.iter().enumerate() {
            let is_notable = match step.kind {
                Kind::Crashed | Kind::Ended | Kind::Wiped | Kind::GaveUp => true,
                Kind::Booted => step.at > 0,
                // The crash itself is the next step.
                Kind::Fault => !self.faults[&index].is_crash(),
                Kind::Returned => {
                    // A redirect to another node is not notable.
                    step.packet.is_some_and(|it| name(self.packets[it as usize].name.into()) != NOT_HERE)
                }
                _ => false,
            };
            if is_notable {
                self.captions.entry(index).or_default();
            }
        }
    }

    /// Adds the nodes' rows from the first gap on. The interpreter cannot track nodes through missing steps,
    /// so it is asked for all later rows at once. Rows that it does not report are marked as unknown.
    pub(crate) fn add_rows_after_gaps(&mut self, interpreter: &mut dyn Interpreter) {
        let Some(first) = self.steps.iter().position(|step| step.kind == Kind::Gap) else { return };
        let mut step_indices = Vec::new();
        let mut moments = Vec::new();
        let mut last_left_out = 0;
        for (step_index, step) in self.steps.iter().enumerate().skip(first) {
            if step.kind == Kind::Gap {
                last_left_out = step.number.saturating_add(step.detail).saturating_sub(1);
            }
            let (Some(lane), Some(_)) = (step.lane, step.view) else { continue };
            step_indices.push(step_index);
            moments.push(match step.kind {
                Kind::Restated => Moment { step: last_left_out, at: None, node: lane + 1 },
                _ => Moment { step: step.number, at: Some(step.at), node: lane + 1 },
            });
        }
        let mut known_until = first;
        interpreter.holds_at(&moments, &mut |moment, rows| {
            let Some(&step_index) = step_indices.get(moment).filter(|step_index| **step_index > known_until)
            else {
                return;
            };
            if let Some(gap) = (known_until..step_index).find(|it| self.steps[*it].kind == Kind::Gap) {
                self.forget_rows(gap);
            }
            self.add_rows(step_index, rows);
            known_until = step_index;
        });
        if let Some(&unknown) = step_indices.iter().find(|step_index| **step_index > known_until) {
            let gap = (known_until..unknown).find(|it| self.steps[*it].kind == Kind::Gap);
            self.forget_rows(gap.unwrap_or(unknown));
        }
    }

    /// Marks the nodes' rows as unknown from this index on.
    fn forget_rows(&mut self, index: usize) {
        for lane in 0..self.nodes {
            self.holdings.add(index as u32, lane, Vec::new(), false);
        }
    }
}

//! Timeline features for lectures and the debugger: the opening step, manual partitions, and the run to
//! continue from.
use std::collections::BTreeSet;

use synod_protocol::{NodeId, fault::Fault};

use crate::{Film, Partition, document, opening::Opening, page};

/// The data of a timeline beyond its trace and its verdict.
#[derive(Debug, Default)]
pub(crate) struct Teaching {
    pub is_lecture: bool,
    pub cuts: Vec<Cut>,
    pub partition: Option<Partition>,
    /// The faults that no step shows.
    pub faults: BTreeSet<Fault>,
    /// The names of the faults that the algorithm does not tolerate.
    pub beyond: Vec<String>,
    pub origin: Option<String>,
    pub chart: Option<page::Chart>,
}

/// Nodes that the user cut off, between two indexes of the recording.
#[derive(Debug)]
pub(crate) struct Cut {
    pub start: usize,
    /// `None`: they are still cut off at the end.
    pub end: Option<usize>,
    pub nodes: Vec<NodeId>,
}

impl Film {
    /// Prepares the timeline for a lecture: it opens at the step that [its interpreter
    /// names](crate::Interpreter::opens_lecture), or else at the first crash or partition, and its captions
    /// and rows are large.
    #[must_use]
    pub fn for_a_lecture(mut self) -> Film {
        self.teaching.is_lecture = true;
        self
    }

    /// Records that exactly these nodes are cut off after this step, until the next call says otherwise. This
    /// is for runs without a network, whose traces have no partitions. Calls come in the order of their
    /// steps.
    #[must_use]
    pub fn cut_off_after(mut self, step: u64, nodes: &[NodeId]) -> Film {
        let Some(start) = self.index_of(step) else { return self };
        if let Some(open) = self.teaching.cuts.last_mut() {
            open.end.get_or_insert(start);
        }
        if !nodes.is_empty() {
            self.teaching.cuts.push(Cut { start, end: None, nodes: nodes.to_vec() });
        }
        self
    }

    /// Embeds a text that reproduces the run, such as a replay file. The page then offers to continue from
    /// any step in the debugger, and [`origin_in`] extracts the text.
    #[must_use]
    pub fn with_origin(mut self, origin: String) -> Film {
        self.teaching.origin = Some(origin);
        self
    }

    /// Adds a chart over the time of the whole run: above the picture if it `leads`, and otherwise folded
    /// away below it. The page takes the SVG as it is, so escape any text in it. Its
    /// `<rect class="plot" data-seconds="60">` says where the time from 0 to 60 s is drawn; the page marks
    /// the chosen step there.
    #[must_use]
    pub fn with_chart(mut self, svg: String, leads: bool) -> Film {
        self.teaching.chart = Some(page::Chart { svg, leads });
        self
    }

    /// Returns the number of the first step after this one that has a caption.
    pub fn next_caption(&self, after: u64) -> Option<u64> {
        let (index, _) = self.recording.captions.range(self.index_of(after)? + 1..).next()?;
        Some(self.recording.steps[*index].number)
    }

    /// Returns the last `max` steps as the JSON that the page's modules read. The debugger draws the running
    /// cluster from it.
    #[doc(hidden)]
    pub fn latest(&self, max: usize) -> Vec<u8> {
        let Film { header, recording, verdict, teaching } = self;
        let steps = self.recording.steps.len();
        let about = document::About { header, verdict, teaching, left_out: None };
        let opening = Opening { step: steps.saturating_sub(1), why: String::new() };
        let range = steps.saturating_sub(max)..steps;
        document::document(&about, recording, range, &opening).expect("writing to memory cannot fail")
    }

    /// Returns the index of the last step whose number is no larger than this one.
    pub(crate) fn index_of(&self, number: u64) -> Option<usize> {
        self.recording.steps.partition_point(|step| step.number <= number).checked_sub(1)
    }
}

/// Returns the text that [`Film::with_origin`] embedded in this page, if any.
pub fn origin_in(page: &str) -> Option<String> {
    let (_, rest) = page.split_once(page::ORIGIN)?;
    serde_json::from_str(rest.split('<').next()?).ok()
}

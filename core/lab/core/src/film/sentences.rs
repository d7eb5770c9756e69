//! Describes the events of a step in whole sentences, for students.
//!
//! An algorithm's `Captions` are terse, because they must fit a column of a terminal, and lesson files quote
//! them. `in_sentences` adds a longer phrase for each event, and `join` makes sentences of the phrases of one
//! step:
//!
//! ```text
//! caption    LEADS TERM 2
//! phrase     becomes the leader of term 2
//! sentence   n1 becomes the leader of term 2, and sends a heartbeat.
//! ```
use synod_film::{InSnapshot, Look};
use synod_protocol::{Node, NodeId, Step};

use super::{
    Captions,
    phrases::{can_share_sentence, without_emphasis},
};

/// A step with more phrases than these would fill the screen.
const MAX_PHRASES: usize = 6;

/// Returns the phrase of an event, or `None` if its caption is a good phrase already. An empty phrase leaves
/// the event out.
type Phrase<N> = fn(&Step<'_, N>, &<N as Node>::Event) -> Option<String>;

/// Adds phrases to an algorithm's captions.
pub fn in_sentences<N: Node + 'static>(
    captions: impl Captions<N> + 'static,
    phrase: Phrase<N>,
) -> Box<dyn Captions<N>> {
    Box::new(InSentences { captions: Box::new(captions), phrase })
}

/// Returns `1 read` or `2 reads`.
pub fn counted(count: impl Into<u64>, noun: &str) -> String {
    let count = count.into();
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Joins the phrases of a step into sentences about the node. Two simple phrases are combined with "and".
pub(super) fn join(node: NodeId, mut phrases: Vec<String>) -> Option<String> {
    phrases.retain(|phrase| !phrase.is_empty());
    phrases.dedup();
    if phrases.len() > MAX_PHRASES {
        phrases.truncate(MAX_PHRASES - 1);
        phrases.push("takes further actions".to_owned());
    }

    let mut sentences: Vec<String> = Vec::new();
    for phrase in phrases {
        match sentences.pop_if(|last| can_share_sentence(last, &phrase)) {
            Some(last) => sentences.push(format!("{last}, and {phrase}")),
            None => sentences.push(phrase),
        }
    }
    (!sentences.is_empty()).then(|| format!("{node} {}.", sentences.join(". It ")))
}

/// Overrides `phrase`, and delegates all other methods to the algorithm's captions.
struct InSentences<N: Node> {
    captions: Box<dyn Captions<N>>,
    phrase: Phrase<N>,
}

impl<N: Node> Captions<N> for InSentences<N> {
    fn phrase(&self, step: &Step<'_, N>, event: &N::Event, caption: Option<&str>) -> Option<String> {
        // An event without a phrase keeps its caption, without the capitals that highlight it in a terminal.
        (self.phrase)(step, event).or_else(|| caption.map(without_emphasis))
    }

    fn note(&mut self, id: NodeId, step: &Step<'_, N>) {
        self.captions.note(id, step);
    }

    fn event(&mut self, id: NodeId, step: &Step<'_, N>, event: &N::Event) -> Option<String> {
        self.captions.event(id, step, event)
    }

    fn request(&self, request: &N::Request) -> Option<String> {
        self.captions.request(request)
    }

    fn response(&self, response: &N::Response) -> Option<String> {
        self.captions.response(response)
    }

    fn message(&self, message: &N::Message) -> Option<(String, Look)> {
        self.captions.message(message)
    }

    fn snapshots(&self, step: &Step<'_, N>) -> Vec<InSnapshot> {
        self.captions.snapshots(step)
    }

    fn opens_lecture(&self, step: &Step<'_, N>) -> bool {
        self.captions.opens_lecture(step)
    }
}

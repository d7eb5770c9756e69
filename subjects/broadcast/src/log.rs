//! The log of a server: the messages that it has delivered, in their order.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, Durable};
use synod_vector_clock::{CausalContext, CausalMessage, Dot};

/// The messages that a server has delivered, in order. This is its durable state: a message counts as
/// delivered once it is here.
///
/// 1. No message is here twice.
/// 2. `names` are the names of `messages`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "M: Data")]
pub struct Log<M> {
    /// The oldest delivery comes first. The server's own messages are included.
    pub messages: Vec<CausalMessage<M>>,
    /// The set of the messages' IDs. An ID, or dot, is a sender with a sequence number.
    pub names: CausalContext,
}

/// A derived `Default` would require `M: Default`.
impl<M> Default for Log<M> {
    fn default() -> Self {
        Log { messages: Vec::new(), names: CausalContext::default() }
    }
}

impl<M> Log<M> {
    /// Returns the messages whose names are not among `theirs`, in log order. Those are usually the latest
    /// ones, so the search starts at the end and stops when it has them all. A search from the start would
    /// make a run quadratic in its length.
    pub(crate) fn lacking_in(&self, theirs: &CausalContext) -> impl Iterator<Item = &CausalMessage<M>> {
        let candidates = self.names.runs().flat_map(|(process, counters)| {
            let first = theirs.up_to().get(process).saturating_add(1).max(*counters.start());
            (first..=*counters.end()).map(move |counter| Dot { process, counter })
        });
        let count = candidates.filter(|name| !theirs.contains(*name)).count();
        let newest_first = self.messages.iter().rev().filter(|message| !theirs.contains(message.dot()));
        Vec::from_iter(newest_first.take(count)).into_iter().rev()
    }
}

impl<M: Data> Durable for Log<M> {
    type Record = CausalMessage<M>;

    fn apply(&mut self, message: &CausalMessage<M>) {
        self.names.insert(message.dot());
        self.messages.push(message.clone());
    }
}

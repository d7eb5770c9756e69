//! Adapts Synod's text CRDT to the benchmark's traits: `Editor` for local edits, and `Replica` for exchanging
//! them.
use synod_text::{ProcessId, Text, decode, encode};

use super::{Editor, Replica, traces::Edit};

impl Editor for Text {
    const NAME: &'static str = "synod";

    fn new(replica: u64) -> Text {
        Text::with_id(ProcessId(replica))
    }

    fn edit(&mut self, Edit(at, deleted, inserted): &Edit) {
        if *deleted > 0 {
            self.delete(*at..at + deleted).expect("the trace deletes what is there");
        }
        if !inserted.is_empty() {
            self.insert(*at, inserted).expect("the trace inserts into the text");
        }
    }

    fn text(&self) -> String {
        self.to_string()
    }

    fn save(&self) -> Vec<u8> {
        Text::save(self)
    }
}

impl Replica for Text {
    /// Makes the edit, and returns the operations that it created as a message for the other replicas.
    fn edit_and_tell(&mut self, edit: &Edit) -> Vec<u8> {
        let made = self.made();
        self.edit(edit);
        encode(&self.made_since(made))
    }

    /// Applies a message from another replica. The benchmark delivers messages in causal order.
    fn hear(&mut self, message: &[u8]) {
        for operation in decode(message).expect("it was just encoded") {
            self.apply(&operation).expect("causes came first");
        }
    }
}

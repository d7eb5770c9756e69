//! Adapts the text CRDTs of diamond-types (`ListCRDT`) and yrs to the benchmark's traits. `edit_and_tell`
//! makes an edit and returns the message for other replicas, and `hear` applies such a message. The `0` in
//! calls of diamond-types is the id of its only agent.
use diamond_types::list::{ListCRDT, encoding::ENCODE_FULL};
use yrs::{Doc, GetString, ReadTxn, StateVector, Text, TextRef, Transact, Update, updates::decoder::Decode};

use super::{Editor, Replica, traces::Edit};

impl Editor for ListCRDT {
    const NAME: &'static str = "diamond-types";

    fn new(replica: u64) -> ListCRDT {
        let mut list = ListCRDT::new();
        list.get_or_create_agent_id(&replica.to_string());
        list
    }

    fn edit(&mut self, Edit(at, deleted, inserted): &Edit) {
        if *deleted > 0 {
            self.delete_without_content(0, *at..at + deleted);
        }
        if !inserted.is_empty() {
            self.insert(0, *at, inserted);
        }
    }

    fn text(&self) -> String {
        self.branch.content().to_string()
    }

    fn save(&self) -> Vec<u8> {
        self.oplog.encode(ENCODE_FULL)
    }
}

pub struct Yrs {
    doc: Doc,
    text: TextRef,
}

impl Editor for Yrs {
    const NAME: &'static str = "yrs";

    fn new(replica: u64) -> Yrs {
        let doc = Doc::with_client_id(replica);
        let text = doc.get_or_insert_text("text");
        Yrs { doc, text }
    }

    fn edit(&mut self, edit: &Edit) {
        self.edit_and_tell(edit);
    }

    fn text(&self) -> String {
        self.text.get_string(&self.doc.transact())
    }

    fn save(&self) -> Vec<u8> {
        self.doc.transact().encode_state_as_update_v2(&StateVector::default())
    }
}

impl Replica for Yrs {
    fn edit_and_tell(&mut self, Edit(at, deleted, inserted): &Edit) -> Vec<u8> {
        let mut transaction = self.doc.transact_mut();
        if *deleted > 0 {
            self.text.remove_range(&mut transaction, *at as u32, *deleted as u32);
        }
        if !inserted.is_empty() {
            self.text.insert(&mut transaction, *at as u32, inserted);
        }
        transaction.encode_update_v1()
    }

    fn hear(&mut self, message: &[u8]) {
        let update = Update::decode_v1(message).expect("it was just encoded");
        self.doc.transact_mut().apply_update(update).expect("causes came first");
    }
}

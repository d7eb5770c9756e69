//! The adapter of yrs, the Rust port of Yjs: a shared text, with its updates on disk.
use std::collections::BTreeMap;

use synod::library::{Boot, DataType, Disk, Io, Library};
use yrs::{
    Doc, GetString, ReadTxn, StateVector, Text, TextRef, Transact, Update,
    updates::{decoder::Decode, encoder::Encode},
};

pub struct Replica {
    doc: Doc,
    text: TextRef,
    disk: Disk,
    peers: Vec<u64>,
    syncs: bool,
}

/// The first byte of a message says what follows.
const UPDATE: u8 = 0;
const STATE_VECTOR: u8 = 1;

pub fn boot(boot: &Boot) -> Replica {
    // yrs would draw its client id at random. Each incarnation of a node (`life`) needs its own.
    let doc = Doc::with_client_id(boot.life * boot.nodes + boot.id);
    let replica = Replica {
        text: doc.get_or_insert_text("text"),
        doc,
        disk: boot.disk.clone(),
        peers: boot.peers(),
        syncs: boot.is_on("sync"),
    };
    boot.disk.records().iter().for_each(|update| replica.apply(update));
    replica
}

impl Replica {
    fn apply(&self, update: &[u8]) {
        self.doc.transact_mut().apply_update(Update::decode_v1(update).unwrap()).unwrap();
    }
}

impl Library for Replica {
    fn receive(&mut self, from: u64, message: &[u8], io: &mut Io) {
        if message[0] == STATE_VECTOR {
            let missing = self.doc.transact().encode_diff_v1(&StateVector::decode_v1(&message[1..]).unwrap());
            return io.send(from, "Diff", [&[UPDATE], &*missing].concat());
        }
        self.apply(&message[1..]);
    }

    /// Asks a random peer for what this replica lacks.
    fn tick(&mut self, io: &mut Io) {
        let peer = self.peers[io.random() as usize % self.peers.len()];
        io.send(
            peer,
            "StateVector",
            [vec![STATE_VECTOR], self.doc.transact().state_vector().encode_v1()].concat(),
        );
    }
}

impl DataType for Replica {
    /// Makes an edit from the random number `draw`: one in three deletes a character, and the others insert a
    /// letter.
    fn edit(&mut self, draw: u64, io: &mut Io) {
        let mut txn = self.doc.transact_mut();
        let (length, draw) = (self.text.len(&txn), draw as u32);
        if length > 0 && draw.is_multiple_of(3) {
            self.text.remove_range(&mut txn, draw / 3 % length, 1);
        } else {
            let letter = char::from(b'a' + (draw % 26) as u8);
            self.text.insert(&mut txn, draw / 26 % (length + 1), &letter.to_string());
        }
        let update = txn.encode_update_v1();
        self.disk.write(&update);
        if self.syncs {
            self.disk.sync();
        }
        self.peers.iter().for_each(|peer| io.send(*peer, "Update", [&[UPDATE], &*update].concat()));
    }

    fn value(&self) -> String {
        self.text.get_string(&self.doc.transact())
    }

    /// The state vector counts the insertions of each client. It does not count deletions.
    fn version(&self) -> BTreeMap<u64, u64> {
        self.doc
            .transact()
            .state_vector()
            .iter()
            .map(|(client, clock)| (client.get(), u64::from(*clock)))
            .collect()
    }
}

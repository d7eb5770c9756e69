//! Backups of chains.
//!
//! A joining server receives a large state in pieces, of which only the last has `entries`. A backup of its
//! disk must fail until that piece has arrived, both in a plain chain and in one with Raft masters.
use std::sync::Arc;

use insta::assert_snapshot;
use synod_chain_replication::{Index, Persistent, Record, StatePiece};
use synod_chain_replication_lab::restore::read_chain;
use synod_chain_replication_raft_lab::{
    chain_raft::{self, Disk},
    restore::read_chain_raft,
};
use synod_kv::{Command, Store, Value};
use synod_protocol::Durable;

#[test]
fn a_state_that_has_arrived_in_part_is_refused() {
    let mut plain_disk = Persistent::<Store>::default();
    let mut disk = Disk::default();
    let mut keys_after = |piece| {
        let record = Record::Piece(Arc::new(piece));
        plain_disk.apply(&record);
        disk.apply(&chain_raft::Record::Chain(record));
        [read_chain(plain_disk.clone()), read_chain_raft(disk.clone())]
            .map(|read| read.map(|salvaged| salvaged.keys))
    };

    let load = Command::Load { key: 1, value: Arc::new(Value::Number(7)), name: None };
    let first = StatePiece::<Store> {
        index: Index(9),
        number: 0,
        commands: vec![load],
        sessions: Vec::new(),
        entries: None,
    };
    let last = StatePiece { number: 1, commands: Vec::new(), entries: Some(Arc::from([])), ..first.clone() };

    let errors = keys_after(first).map(|read| read.expect_err("a piece is missing"));
    assert_snapshot!(errors.join("\n"), @"
    its server was joining the chain, and has only some of the keys; take another folder
    its server was joining the chain, and has only some of the keys; take another folder
    ");
    assert_eq!(keys_after(last), [Ok(1), Ok(1)]);
}

//! Reads the input as a record in the log's codec, and as a segment of frames.
//!
//! The record number 7 below is arbitrary.
#![no_main]
use std::{borrow::Cow, fmt::Debug, io, ops::Range};

use serde::{Serialize, de::DeserializeOwned};
use synod_lab::{Algorithm, Node, multi_paxos::MultiPaxos, raft::FullRaft};
use synod_runtime_log::{
    File, codec, frame,
    segment::{self, HEADER_BYTES, Position},
};

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    decode(bytes);
    // The fuzzer cannot guess a checksum, so the frames are also read without verifying them.
    for verified in [true, false] {
        recover(bytes, verified);
    }
    let mut framed = Vec::new();
    frame::append(&mut framed, 7, |payload| payload.extend(bytes));
    assert_eq!(frame::read(&framed, 0, 7, true).map(|frame| frame.payload), Some(bytes));
});

fn decode(bytes: &[u8]) {
    drop(codec::read::<serde_json::Value>(bytes));
    round_trip::<synod_kv::Store>(bytes);
    of_node::<<FullRaft as Algorithm>::Node>(bytes);
    of_node::<<MultiPaxos as Algorithm>::Node>(bytes);
}

fn of_node<N: Node>(bytes: &[u8]) {
    round_trip::<N::Record>(bytes);
    round_trip::<N::Durable>(bytes);
}

/// A value that was read must survive being written and read again.
fn round_trip<T: Serialize + DeserializeOwned + PartialEq + Debug>(bytes: &[u8]) {
    let Ok(value) = codec::read::<T>(bytes) else { return };
    let mut written = Vec::new();
    codec::write(&mut written, &value);
    assert_eq!(codec::read(&written), Ok(value));
}

/// A second recovery must find the same records as the first, and nothing torn.
fn recover(bytes: &[u8], verified: bool) {
    let mut file = InMemory(bytes.to_vec());
    let mut once = || {
        segment::recover(&mut file, Position::first(0), verified, &mut |record| {
            decode(record);
            Ok(())
        })
    };
    let Ok(first) = once() else { return };
    let second = once().expect("a recovered segment opens");
    assert_eq!((second.end, second.was_torn), (first.end, false));
    assert!(first.end.offset <= bytes.len().max(HEADER_BYTES));
}

struct InMemory(Vec<u8>);

impl File for InMemory {
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        Ok(self.0[range.start.min(self.0.len())..range.end.min(self.0.len())].into())
    }

    fn write(&mut self, at: usize, bytes: &[u8]) -> io::Result<()> {
        self.0.resize(self.0.len().max(at + bytes.len()), 0);
        self.0[at..at + bytes.len()].copy_from_slice(bytes);
        Ok(())
    }

    fn cut(&mut self, at: usize) -> io::Result<()> {
        self.0.resize(at, 0);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}

//! The records of one node. The engine knows how many of them are durable.
//!
//! As on a real node, the disk holds the [short form](Node::shortened) of a record, and a boot expands it.
//!
//! Records are the entries of the write-ahead log, and folding applies them to the durable state. A short form is a compact stand-in for
//! a record that can be recomputed from earlier ones, such as a snapshot.
use synod_protocol::{Durable, Node, NodeId, Violation};

use crate::cluster::ReadBack;
use crate::store::{ByteStore, Damage, Failure, Recovered};

const READ_BACK: &str = "Records are read back as they were written";

#[derive(Clone)]
pub(super) struct Records<N: Node> {
    /// The state built from the first `folded` records.
    durable: N::Durable,
    folded: u64,
    /// The later records. They are folded when the node boots, because nothing reads them before.
    unfolded: Vec<N::Record>,
    /// A short record has been expanded to another record than the one that was written.
    is_misread: bool,
    /// The node that crashed last and the records that were lost with it, until it boots again ([`Node::boot_again`]).
    pub(super) crashed: Option<(N, Vec<N::Record>)>,
}

impl<N: Node> Default for Records<N> {
    fn default() -> Self {
        Records {
            durable: N::Durable::default(),
            folded: 0,
            unfolded: Vec::new(),
            is_misread: false,
            crashed: None,
        }
    }
}

impl<N: Node> Records<N> {
    #[inline]
    pub(super) fn write(&mut self, record: N::Record) {
        self.unfolded.push(record);
    }

    pub(super) fn written(&self) -> u64 {
        self.folded + self.unfolded.len() as u64
    }

    /// Encodes the newest record. A built-in algorithm has only the compact encoding, and its boot shows whether that reads back.
    pub(super) fn write_newest(
        &self,
        id: NodeId,
        store: &mut ByteStore,
        is_built_in: bool,
    ) -> Result<(), Violation> {
        let record = &self.unfolded[self.unfolded.len() - 1];
        let short = N::shortened(record);
        let record = short.as_ref().unwrap_or(record);
        if is_built_in {
            store.write(record);
            return Ok(());
        }
        store.write_checked(record).map_err(|why| {
            Violation::new(
                READ_BACK,
                format!("{id} writes {record:?}, which a real node cannot encode: {why}"),
            )
        })
    }

    /// Keeps the records up to this number.
    pub(super) fn crash(&mut self, node: Option<N>, records: u64) {
        let lost = self.unfolded.split_off((records - self.folded) as usize);
        self.crashed = node.map(|node| (node, lost));
    }

    /// Returns what the node boots from. All records of a node that is down are durable.
    pub(super) fn fold(&mut self) -> &N::Durable {
        self.folded = self.written();
        self.is_misread |= !apply_all::<N>(&mut self.durable, std::mem::take(&mut self.unfolded));
        &self.durable
    }

    /// Folds as a part of the node's boot, where a failed assertion is a violation of the node.
    pub(super) fn recover(&mut self) -> &N::Durable {
        self.fold();
        assert!(
            !self.is_misread,
            "`Node::expanded` does not return the record that `Node::shortened` was given"
        );
        &self.durable
    }

    /// Takes over the records that the disk decodes to. With `verify_checksums`, they must be those that were written.
    pub(super) fn read_back(
        &mut self,
        id: NodeId,
        store: &mut ByteStore,
        verify_checksums: bool,
    ) -> Result<ReadBack, Damage> {
        let read = match store.recover::<N::Record>(verify_checksums, self.folded) {
            Ok(read) => read,
            Err(Failure::Damaged(damage)) => return Err(damage),
            Err(Failure::Undecodable(why)) => {
                let violation = Violation::new(READ_BACK, format!("the disk of {id} is intact, but {why}"));
                return Ok(ReadBack { records: Err(violation), was_torn: false });
            }
        };
        // `read.records` follow the first `read.known` records, which an earlier boot has decoded.
        let was_torn = read.was_torn;
        if verify_checksums && !self.agrees_with(&read) {
            let known = read.known;
            let written = self.written();
            let message = format!(
                "{id} wrote {written} records that make {:?}, and reads back these after the first {known}: {:?}",
                self.fold(),
                read.records,
            );
            let violation = Violation::new(READ_BACK, message);
            return Ok(ReadBack { records: Err(violation), was_torn });
        }
        // The records that an earlier boot has read are folded already.
        if read.known == 0 {
            self.durable = N::Durable::default();
        }
        // Records that agree keep their long form, so that the boot can compare their expansions with it.
        if !verify_checksums || read.known != self.folded {
            self.folded = read.known;
            self.unfolded = read.records;
        }
        Ok(ReadBack { records: Ok(self.written()), was_torn })
    }

    fn agrees_with(&mut self, read: &Recovered<N::Record>) -> bool {
        if read.known + read.records.len() as u64 != self.written() {
            return false;
        }
        if read.known == self.folded {
            let is_same = |(read, written): (&N::Record, &N::Record)| {
                read == N::shortened(written).as_ref().unwrap_or(written)
            };
            return read.records.iter().zip(&self.unfolded).all(is_same);
        }
        read.known == 0 && {
            let mut durable = N::Durable::default();
            apply_all::<N>(&mut durable, read.records.clone());
            durable == *self.fold()
        }
    }
}

/// Applies records in their long or short form. Returns whether each long one came back from its short form.
fn apply_all<N: Node>(durable: &mut N::Durable, records: Vec<N::Record>) -> bool {
    let mut are_same = true;
    for record in records {
        let expanded = match N::shortened(&record) {
            Some(short) => {
                let expanded = N::expanded(durable, short);
                are_same &= expanded == record;
                expanded
            }
            None => N::expanded(durable, record),
        };
        durable.apply(&expanded);
    }
    are_same
}

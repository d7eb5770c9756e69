//! The write-ahead log of one simulated node, as typed records. The simulator's engine tracks how many of
//! them are synced.
//!
//! Records collect in a list, and are applied to the durable state only when the node boots. If faults can
//! damage bytes, the records are also encoded into a `ByteStore`, and a boot compares what it decodes from
//! there with what was written.
//!
//! A record that can be recomputed from earlier ones, such as a snapshot, may have a [short
//! form](Node::shortened). As on a real node, the disk holds that form, and a boot expands it.
use synod_protocol::{Durable, Node, NodeId, Violation};

use crate::cluster::ReadBack;
use crate::store::{ByteStore, Damage, Failure, Recovered};

const READ_BACK_PROPERTY: &str = "Records are read back as they were written";

#[derive(Clone)]
pub(super) struct Records<N: Node> {
    /// The state built from the first `applied_count` records.
    durable: N::Durable,
    applied_count: u64,
    /// The later records. They are applied when the node boots, because nothing reads them before.
    unapplied: Vec<N::Record>,
    /// A short record has been expanded to another record than the one that was written.
    has_wrong_expansion: bool,
    /// The node that crashed last and the records that were lost with it, until it boots again
    /// ([`Node::boot_again`]).
    pub(super) crashed: Option<(N, Vec<N::Record>)>,
}

impl<N: Node> Default for Records<N> {
    fn default() -> Self {
        Records {
            durable: N::Durable::default(),
            applied_count: 0,
            unapplied: Vec::new(),
            has_wrong_expansion: false,
            crashed: None,
        }
    }
}

impl<N: Node> Records<N> {
    #[inline]
    pub(super) fn write(&mut self, record: N::Record) {
        self.unapplied.push(record);
    }

    pub(super) fn written(&self) -> u64 {
        self.applied_count + self.unapplied.len() as u64
    }

    /// Encodes the newest record into the store. A user's record is checked at once, and that of a built-in
    /// algorithm at the next boot.
    pub(super) fn write_newest(
        &self,
        id: NodeId,
        store: &mut ByteStore,
        is_built_in: bool,
    ) -> Result<(), Violation> {
        let record = &self.unapplied[self.unapplied.len() - 1];
        let short = N::shortened(record);
        let record = short.as_ref().unwrap_or(record);
        if is_built_in {
            store.write(record);
            return Ok(());
        }
        store.write_checked(record).map_err(|why| {
            Violation::new(
                READ_BACK_PROPERTY,
                format!("{id} writes {record:?}, which a real node cannot encode: {why}"),
            )
        })
    }

    /// Keeps the first `surviving_count` records, and sets the others aside with the crashed node.
    pub(super) fn crash(&mut self, node: Option<N>, surviving_count: u64) {
        let lost = self.unapplied.split_off((surviving_count - self.applied_count) as usize);
        self.crashed = node.map(|node| (node, lost));
    }

    /// Applies all remaining records, and returns the state to boot from. All records of a node that is down
    /// are durable.
    pub(super) fn apply_remaining(&mut self) -> &N::Durable {
        self.applied_count = self.written();
        self.has_wrong_expansion |= !apply_all::<N>(&mut self.durable, std::mem::take(&mut self.unapplied));
        &self.durable
    }

    /// Works like `apply_remaining`, but panics if a short record expanded wrongly. This runs within the
    /// node's boot, so the panic is reported as a violation of that node.
    pub(super) fn recover(&mut self) -> &N::Durable {
        self.apply_remaining();
        assert!(
            !self.has_wrong_expansion,
            "`Node::expanded` does not return the record that `Node::shortened` was given"
        );
        &self.durable
    }

    /// Takes over the records that the disk decodes to. With `verify_checksums`, they must be those that were
    /// written. The result has the number of records or else a violation, and says whether a half-written
    /// last record was cut off. `Damage` means that a fault has destroyed a durable record.
    pub(super) fn read_back(
        &mut self,
        id: NodeId,
        store: &mut ByteStore,
        verify_checksums: bool,
    ) -> Result<ReadBack, Damage> {
        let read = match store.recover::<N::Record>(verify_checksums, self.applied_count) {
            Ok(read) => read,
            Err(Failure::Damaged(damage)) => return Err(damage),
            Err(Failure::Undecodable(why)) => {
                let violation =
                    Violation::new(READ_BACK_PROPERTY, format!("the disk of {id} is intact, but {why}"));
                return Ok(ReadBack { records: Err(violation), was_torn: false });
            }
        };

        let was_torn = read.was_torn;
        if verify_checksums && !self.matches_written(&read) {
            let already_decoded = read.already_decoded;
            let written = self.written();
            let message = format!(
                "{id} wrote {written} records that make {:?}, and reads back these after the first {already_decoded}: {:?}",
                self.apply_remaining(),
                read.records,
            );
            let violation = Violation::new(READ_BACK_PROPERTY, message);
            return Ok(ReadBack { records: Err(violation), was_torn });
        }

        // The records that an earlier boot has read are applied already.
        if read.already_decoded == 0 {
            self.durable = N::Durable::default();
        }
        // Records that agree keep their long form, so that the boot can compare their expansions with it.
        if !verify_checksums || read.already_decoded != self.applied_count {
            self.applied_count = read.already_decoded;
            self.unapplied = read.records;
        }
        Ok(ReadBack { records: Ok(self.written()), was_torn })
    }

    /// Returns whether the decoded records are those that were written. Applied records are no longer kept,
    /// so if the whole disk was decoded again, this compares the resulting states.
    fn matches_written(&mut self, read: &Recovered<N::Record>) -> bool {
        if read.already_decoded + read.records.len() as u64 != self.written() {
            return false;
        }

        if read.already_decoded == self.applied_count {
            let is_same = |(read, written): (&N::Record, &N::Record)| {
                read == N::shortened(written).as_ref().unwrap_or(written)
            };
            return read.records.iter().zip(&self.unapplied).all(is_same);
        }

        if read.already_decoded != 0 {
            return false;
        }
        let mut durable = N::Durable::default();
        apply_all::<N>(&mut durable, read.records.clone());
        durable == *self.apply_remaining()
    }
}

/// Applies records in their long or short form. Returns whether each long one equals the expansion of its
/// short form.
fn apply_all<N: Node>(durable: &mut N::Durable, records: Vec<N::Record>) -> bool {
    let mut all_round_trip = true;
    for record in records {
        let expanded = match N::shortened(&record) {
            Some(short) => {
                let expanded = N::expanded(durable, short);
                all_round_trip &= expanded == record;
                expanded
            }
            None => N::expanded(durable, record),
        };
        durable.apply(&expanded);
    }
    all_round_trip
}

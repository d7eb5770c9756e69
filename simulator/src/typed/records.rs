//! The records of one node. The engine knows how many of them are durable.
use synod_protocol::{Durable, Node, NodeId, Violation};

use crate::cluster::ReadBack;
use crate::store::{Damage, Recovered, Store};

#[derive(Clone)]
pub(super) struct Records<N: Node> {
    /// The fold of the first `folded` records.
    durable: N::Durable,
    folded: u64,
    /// The later records. They are folded when the node boots, because nothing reads them before.
    unfolded: Vec<N::Record>,
    /// The node that crashed last and the records that were lost with it, until it boots again ([`Node::boot_again`]).
    pub(super) crashed: Option<(N, Vec<N::Record>)>,
}

impl<N: Node> Default for Records<N> {
    fn default() -> Self {
        Records { durable: N::Durable::default(), folded: 0, unfolded: Vec::new(), crashed: None }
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

    pub(super) fn newest(&self) -> &N::Record {
        &self.unfolded[self.unfolded.len() - 1]
    }

    /// Keeps the records up to this number.
    pub(super) fn crash(&mut self, node: Option<N>, records: u64) {
        let lost = self.unfolded.split_off((records - self.folded) as usize);
        self.crashed = node.map(|node| (node, lost));
    }

    /// Returns what the node boots from. All records of a node that is down are durable.
    pub(super) fn fold(&mut self) -> &N::Durable {
        self.folded = self.written();
        apply_all(&mut self.durable, &std::mem::take(&mut self.unfolded));
        &self.durable
    }

    /// Takes over the records that the disk decodes to. If checksums are `verified`, they must be those that were written.
    pub(super) fn read_back(
        &mut self,
        id: NodeId,
        store: &mut Store,
        verified: bool,
    ) -> Result<ReadBack, Damage> {
        let read = store.recover::<N::Record>(verified, self.folded)?;
        let was_torn = read.was_torn;
        if verified && !self.agrees_with(&read) {
            let (known, written) = (read.known, self.written());
            let story = format!(
                "{id} wrote {written} records that make {:?}, and reads back these behind the first {known}: {:?}",
                self.fold(),
                read.records,
            );
            let violation = Violation::new("Records are read back as they were written", story);
            return Ok(ReadBack { records: Err(violation), was_torn });
        }
        // The records that an earlier boot has read are folded already.
        if read.known == 0 {
            self.durable = N::Durable::default();
        }
        (self.folded, self.unfolded) = (read.known, read.records);
        Ok(ReadBack { records: Ok(self.written()), was_torn })
    }

    fn agrees_with(&mut self, read: &Recovered<N::Record>) -> bool {
        if read.known + read.records.len() as u64 != self.written() {
            return false;
        }
        if read.known == self.folded {
            return read.records == self.unfolded;
        }
        read.known == 0 && {
            let mut durable = N::Durable::default();
            apply_all(&mut durable, &read.records);
            durable == *self.fold()
        }
    }
}

fn apply_all<D: Durable>(durable: &mut D, records: &[D::Record]) {
    for record in records {
        durable.apply(record);
    }
}

//! Sorted tables, and runs of them. A table is a series of blocks and an index, each in a frame with a
//! checksum.
use std::{cell::Cell, ops::Range};

use synod_runtime_log::frame;

use crate::{
    bloom::{self, Bloom},
    codec::{self, Reader},
    cursor::{Cursor, Entry, Lookup},
    error::Result,
    files::{Files, NamedFile, TABLE},
};

/// Tables in the order of their keys. All versions of a key in a run lie in one table.
pub(crate) struct Run {
    pub(crate) level: usize,
    pub(crate) tables: Vec<Table>,
}

impl Run {
    /// Returns the indexes of the tables whose key ranges meet `first..=last`.
    pub(crate) fn overlap(&self, first: &[u8], last: &[u8]) -> Range<usize> {
        self.tables.partition_point(|table| table.last_key() < first)
            ..self.tables.partition_point(|table| table.first_key() <= last)
    }

    pub(crate) fn table_for(&self, key: &[u8]) -> Option<&Table> {
        let table = self.tables.get(self.tables.partition_point(|table| table.last_key() < key))?;
        (table.first_key() <= key).then_some(table)
    }
}

pub(crate) fn total_bytes(tables: &[Table]) -> usize {
    tables.iter().map(|table| table.id.bytes).sum()
}

pub(crate) fn total_keys(tables: &[Table]) -> usize {
    tables.iter().map(|table| table.index.keys).sum()
}

/// The manifest's record of a table.
#[derive(Clone, Copy)]
pub(crate) struct TableId {
    pub(crate) number: u64,
    pub(crate) index_offset: usize,
    pub(crate) bytes: usize,
}

/// An open table. Its index and filter stay in memory.
pub(crate) struct Table {
    pub(crate) id: TableId,
    pub(crate) filter: Bloom,
    index: Index,
    file: NamedFile,
}

#[derive(Default)]
struct Index {
    keys: usize,
    first_key: Vec<u8>,
    /// The last key of each block, and the offset of its end.
    blocks: Vec<(Vec<u8>, usize)>,
}

/// A frame's number depends on its table and its offset, so a block that lands in the wrong place is noticed.
fn frame_number(table: u64, offset: usize) -> u64 {
    (table << 32).wrapping_add(offset as u64)
}

/// Reads and verifies the frame that fills this range. Returns its bytes, and the offset of its payload in
/// them.
fn read_frame(file: &NamedFile, table: u64, range: Range<usize>, what: &str) -> Result<(Vec<u8>, usize)> {
    let bytes = file.read(range.clone())?;
    let frame = frame::read(&bytes, 0, frame_number(table, range.start), true)
        .filter(|frame| frame.end == range.len());
    let start = frame.map(|frame| frame.end - frame.payload.len());
    Ok((bytes, start.ok_or_else(|| file.damaged(range.start, what))?))
}

impl Table {
    pub(crate) fn open(file: NamedFile, id: TableId) -> Result<Table> {
        let (bytes, start) =
            read_frame(&file, id.number, id.index_offset..id.bytes, "the index is damaged or cut off")?;
        let decode = |mut reader: Reader<'_>| {
            let filter = Bloom::from_bytes(reader.bytes()?)?;
            let mut index =
                Index { keys: reader.size()?, first_key: reader.bytes()?.into(), blocks: Vec::new() };
            while !reader.0.is_empty() {
                index.blocks.push((reader.bytes()?.into(), reader.size()?));
            }
            (index.blocks.last()?.1 == id.index_offset).then_some((filter, index))
        };
        let decoded = decode(Reader(&bytes[start..]));
        let (filter, index) =
            decoded.ok_or_else(|| file.damaged(id.index_offset, "the index is malformed"))?;
        Ok(Table { id, filter, index, file })
    }

    pub(crate) fn first_key(&self) -> &[u8] {
        &self.index.first_key
    }

    pub(crate) fn last_key(&self) -> &[u8] {
        self.index.blocks.last().map_or(&[], |(key, _)| key)
    }

    /// Finds the newest version whose sequence number is below `end`. `hash` is the key's [`bloom::hash`].
    pub(crate) fn get(&self, key: &[u8], hash: u64, end: u64, wasted_reads: &Cell<u64>) -> Result<Lookup> {
        if !self.filter.contains_hash(hash) {
            return Ok(None);
        }
        let mut cursor = TableCursor::new(std::slice::from_ref(self), key)?;
        while let Some(entry) = cursor.entry().filter(|entry| entry.key == key) {
            if entry.sequence < end {
                return Ok(Some(entry.value.map(Vec::from)));
            }
            cursor.advance()?;
        }
        wasted_reads.set(wasted_reads.get() + 1);
        Ok(None)
    }

    fn block_range(&self, block: usize) -> Range<usize> {
        block.checked_sub(1).map_or(0, |before| self.index.blocks[before].1)..self.index.blocks[block].1
    }
}

/// Reads the tables of a run, one block at a time.
pub(crate) struct TableCursor<'a> {
    /// The current table comes first. The slice is empty at the end.
    tables: &'a [Table],
    block: usize,
    bytes: Vec<u8>,
    /// The current entry, as ranges of `bytes`, and the offset of the next one.
    key: Range<usize>,
    value: Option<Range<usize>>,
    sequence: u64,
    next: usize,
}

impl<'a> TableCursor<'a> {
    /// Starts at the first entry whose key is at least `from`.
    pub(crate) fn new(tables: &'a [Table], from: &[u8]) -> Result<TableCursor<'a>> {
        let tables = &tables[tables.partition_point(|table| table.last_key() < from)..];
        let block =
            tables.first().map_or(0, |table| table.index.blocks.partition_point(|(last, _)| **last < *from));
        let mut cursor =
            TableCursor { tables, block, bytes: Vec::new(), key: 0..0, value: None, sequence: 0, next: 0 };
        cursor.read_block()?;
        while cursor.entry().is_some_and(|entry| entry.key < from) {
            cursor.advance()?;
        }
        Ok(cursor)
    }

    fn read_block(&mut self) -> Result<()> {
        let Some(table) = self.tables.first() else { return Ok(()) };
        let range = table.block_range(self.block);
        (self.bytes, self.next) = read_frame(&table.file, table.id.number, range, "a block is damaged")?;
        self.decode_entry(table)
    }

    fn decode_entry(&mut self, table: &Table) -> Result<()> {
        let mut reader = Reader(&self.bytes[self.next..]);
        let (Some(sequence), Some((key, value))) = (reader.number(), reader.change()) else {
            return Err(table.file.damaged(table.block_range(self.block).start, "a block is malformed"));
        };
        let range = |part: &[u8]| {
            let start = part.as_ptr().addr() - self.bytes.as_ptr().addr();
            start..start + part.len()
        };
        self.value = value.map(range);
        self.key = range(key);
        self.sequence = sequence;
        self.next = self.bytes.len() - reader.0.len();
        Ok(())
    }
}

impl Cursor for TableCursor<'_> {
    fn entry(&self) -> Option<Entry<'_>> {
        self.tables.first()?;
        let value = self.value.clone().map(|range| &self.bytes[range]);
        Some(Entry { key: &self.bytes[self.key.clone()], sequence: self.sequence, value })
    }

    fn advance(&mut self) -> Result<()> {
        let Some(table) = self.tables.first() else { return Ok(()) };
        if self.next < self.bytes.len() {
            return self.decode_entry(table);
        }
        self.block += 1;
        if self.block == table.index.blocks.len() {
            self.tables = &self.tables[1..];
            self.block = 0;
        }
        self.read_block()
    }
}

/// A writer collects this many bytes for one system call.
const WRITE_BYTES: usize = 256 << 10;

/// Writes one table, from at least one entry in sorted order.
pub(crate) struct TableWriter {
    number: u64,
    file: NamedFile,
    index: Index,
    hashes: Vec<u64>,
    last_key: Vec<u8>,
    block: Vec<u8>,
    /// Finished frames, and the offset at which they belong.
    frames: Vec<u8>,
    written: usize,
}

impl TableWriter {
    pub(crate) fn create(files: &mut Files) -> Result<TableWriter> {
        let (number, file) = files.create(TABLE)?;
        let last_key = Vec::new();
        let block = Vec::new();
        let frames = Vec::new();
        Ok(TableWriter {
            number,
            file,
            index: Index::default(),
            hashes: Vec::new(),
            last_key,
            block,
            frames,
            written: 0,
        })
    }

    pub(crate) fn bytes(&self) -> usize {
        self.written + self.frames.len() + self.block.len()
    }

    pub(crate) fn add(&mut self, entry: Entry<'_>, block_bytes: usize) -> Result<()> {
        if self.hashes.is_empty() {
            self.index.first_key = entry.key.into();
        }
        if self.hashes.is_empty() || entry.key != self.last_key {
            self.hashes.push(bloom::hash(entry.key));
            entry.key.clone_into(&mut self.last_key);
        }
        codec::put_number(&mut self.block, entry.sequence);
        codec::put_change(&mut self.block, (entry.key, entry.value));
        if self.block.len() >= block_bytes {
            self.end_block();
        }
        if self.frames.len() >= WRITE_BYTES {
            self.file.write(self.written, &self.frames)?;
            self.written += self.frames.len();
            self.frames.clear();
        }
        Ok(())
    }

    fn end_block(&mut self) {
        let number = frame_number(self.number, self.written + self.frames.len());
        frame::append(&mut self.frames, number, |payload| payload.append(&mut self.block));
        self.index.blocks.push((self.last_key.clone(), self.bytes()));
    }

    /// Writes the index, and makes the bytes of the table durable. Its name becomes durable with the next
    /// manifest.
    pub(crate) fn finish(mut self, bits_per_key: f64) -> Result<Table> {
        if !self.block.is_empty() {
            self.end_block();
        }
        self.index.keys = self.hashes.len();
        let mut filter = Bloom::new(self.index.keys, bits_per_key);
        self.hashes.iter().for_each(|&hash| filter.insert_hash(hash));
        let index_offset = self.bytes();
        frame::append(&mut self.frames, frame_number(self.number, index_offset), |out| {
            codec::put_bytes(out, &filter.to_bytes());
            codec::put_number(out, self.index.keys as u64);
            codec::put_bytes(out, &self.index.first_key);
            for (last_key, end) in &self.index.blocks {
                codec::put_bytes(out, last_key);
                codec::put_number(out, *end as u64);
            }
        });
        self.file.write(self.written, &self.frames)?;
        self.file.sync()?;
        let id = TableId { number: self.number, index_offset, bytes: self.bytes() };
        Ok(Table { id, filter, index: self.index, file: self.file })
    }
}

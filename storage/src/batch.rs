//! Changes that take effect together.
use crate::{
    codec::{self, Change, Reader},
    error::{Error, Result},
};

/// Puts and deletes that [`Tree::write`](crate::Tree::write) applies atomically. The last change of a key
/// wins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Batch {
    /// The changes, as the log stores them.
    pub(crate) bytes: Vec<u8>,
    longest_key: usize,
}

impl Batch {
    /// A tree refuses a whole batch that has a longer key, with [`Error::Invalid`].
    pub const MAX_KEY_BYTES: usize = 64 << 10;
    /// The limit for all keys and values of a batch, with a few bytes for each of their lengths.
    pub(crate) const MAX_BYTES: usize = 256 << 20;

    /// Makes a batch without changes, which allocates nothing.
    pub fn new() -> Batch {
        Batch::default()
    }

    /// Adds a write, and copies both arguments. Their sizes are checked when a tree gets the batch.
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> &mut Batch {
        self.push((key.as_ref(), Some(value.as_ref())))
    }

    /// Adds a deletion. The key need not exist.
    pub fn delete(&mut self, key: impl AsRef<[u8]>) -> &mut Batch {
        self.push((key.as_ref(), None))
    }

    fn push(&mut self, (key, value): Change<'_>) -> &mut Batch {
        self.longest_key = self.longest_key.max(key.len());
        self.bytes.reserve(key.len() + value.map_or(0, <[u8]>::len) + 8);
        codec::put_change(&mut self.bytes, (key, value));
        self
    }

    pub(crate) fn check(&self) -> Result<()> {
        let limits =
            [("key", self.longest_key, Batch::MAX_KEY_BYTES), ("batch", self.bytes.len(), Batch::MAX_BYTES)];
        match limits.into_iter().find(|(_, bytes, max)| bytes > max) {
            Some((what, bytes, max)) => {
                Err(Error::Invalid(format!("a {what} has {bytes} bytes, but the limit is {max}")))
            }
            None => Ok(()),
        }
    }
}

/// Calls `apply` for each change of an encoded batch. Returns `None` if the batch is malformed.
pub(crate) fn for_each_change(bytes: &[u8], mut apply: impl FnMut(Change<'_>)) -> Option<()> {
    let mut reader = Reader(bytes);
    while !reader.0.is_empty() {
        apply(reader.change()?);
    }
    Some(())
}

//! The size of a value, for limits in bytes.
use core::hash::{Hash, Hasher};

/// Returns how many bytes the value holds, whatever format carries it: texts and bytes count with their
/// length, numbers with their width, and the length of a list or the variant of an enum with 8. The result is
/// the same on every machine.
///
/// The weight is the number of bytes that the value feeds to a hasher, so its cost grows with the number of
/// fields, and not of bytes. A [`Shared`](crate::Shared) value counts only as its digest, so dereference it
/// first.
///
/// ```
/// assert_eq!(synod_protocol::weight(&(7_u32, vec![0_u8; 100])), 4 + 8 + 100);
/// ```
pub fn weight(value: &impl Hash) -> usize {
    let mut bytes = Bytes(0);
    value.hash(&mut bytes);
    bytes.0
}

struct Bytes(usize);

impl Hasher for Bytes {
    fn finish(&self) -> u64 {
        self.0 as u64
    }

    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    #[inline]
    fn write_usize(&mut self, _: usize) {
        self.0 += 8;
    }
}

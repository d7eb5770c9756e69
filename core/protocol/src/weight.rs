//! The size of a value, for limits in bytes.
use core::{
    any::type_name,
    hash::{Hash, Hasher},
};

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

/// Visits the bytes of each field that [`weight`] counts, and also looks into [`Shared`](crate::Shared)
/// values. A text is visited where it is stored, so its address shows whether two fields share it.
#[doc(hidden)]
pub fn for_each_field(value: &impl Hash, visit: &mut dyn FnMut(&[u8])) {
    value.hash(&mut Fields(visit));
}

/// Returns whether `H` is the hasher of [`for_each_field`]. A hasher need not be `'static`, so it has no
/// `TypeId`. An optimised build compares the names at compile time.
#[inline]
pub(crate) fn visits_fields<H: Hasher>() -> bool {
    type_name::<H>() == type_name::<Fields<'_>>()
}

struct Fields<'a>(&'a mut dyn FnMut(&[u8]));

impl Hasher for Fields<'_> {
    fn finish(&self) -> u64 {
        0
    }

    fn write(&mut self, bytes: &[u8]) {
        self.0(bytes);
    }

    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }
}

//! Derives `Message` and `Event` in a crate that depends on `synod-protocol`. Users of `synod` find the
//! derives in its prelude.
pub use synod_protocol_derive::{ProtocolEvent as Event, ProtocolMessage as Message};

const MAX_KINDS: usize = 128;

/// Joins the kinds of nested messages at compile time. The capacity is fixed, because the length of an array
/// cannot depend on a type parameter.
#[doc(hidden)]
pub struct Kinds {
    kinds: [&'static str; MAX_KINDS],
    len: usize,
}

impl Kinds {
    /// Concatenates the lists, and keeps the first occurrence of each kind.
    pub const fn join(mut lists: &[&[&'static str]]) -> Kinds {
        let mut all = Kinds { kinds: [""; MAX_KINDS], len: 0 };
        while let &[mut list, ref later @ ..] = lists {
            while let [kind, rest @ ..] = list {
                all.insert(kind);
                list = rest;
            }
            lists = later;
        }
        all
    }

    pub const fn as_slice(&self) -> &[&'static str] {
        self.kinds.split_at(self.len).0
    }

    const fn insert(&mut self, kind: &'static str) {
        let mut remaining = self.as_slice();
        while let [first, rest @ ..] = remaining {
            if are_equal(first.as_bytes(), kind.as_bytes()) {
                return;
            }
            remaining = rest;
        }

        assert!(
            self.len < MAX_KINDS,
            "the derive supports 128 kinds of message; implement `Message` by hand"
        );
        self.kinds[self.len] = kind;
        self.len += 1;
    }
}

/// A `const fn` cannot compare slices with `==`.
const fn are_equal(one: &[u8], other: &[u8]) -> bool {
    let mut at = 0;
    while at < one.len() && at < other.len() && one[at] == other[at] {
        at += 1;
    }
    at == one.len() && at == other.len()
}

/// `#[data]` requires this of a field that names a hash table or a float, so that the compiler says what to
/// use instead.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a field of a `#[data]` type",
    label = "this type lacks `Eq` or `Hash`",
    note = "use `BTreeMap` for `HashMap` and `BTreeSet` for `HashSet`: their order is the same on every replica",
    note = "use an integer, such as cents or milliseconds, for `f32` and `f64`, or `ordered_float::NotNan`"
)]
pub trait DataField {}
#[diagnostic::do_not_recommend]
impl<T: Eq + core::hash::Hash + ?Sized> DataField for T {}

#[doc(hidden)]
pub const fn check_field<T: DataField + ?Sized>() {}

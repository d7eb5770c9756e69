//! Macros that make a CRDT of a struct of CRDTs, by joining it field by field.

/// Implements [`DotStore`](crate::DotStore) and `Default` for a struct of dot stores. The struct can then be
/// the value of an [`ObservedRemoveMap`](crate::ObservedRemoveMap), the store of a [`Causal`](crate::Causal),
/// or a field of another such struct.
///
/// A field is an add-wins or remove-wins set, a flag, a map, a
/// [`MultiValueRegister`](crate::MultiValueRegister), a [`LastWrite`](crate::LastWrite), a
/// [`DotCounter`](crate::DotCounter), a [`DotSequence`](crate::DotSequence) or another such struct. A tree
/// has no dots: see [`lattice!`](crate::lattice!). [`in_field`](crate::Causal::in_field) turns the delta of a
/// field into that of the struct.
///
/// ```
/// use synod_crdt::{AddWinsSet, Causal, EnableWinsFlag, LastWrite, ObservedRemoveMap, ProcessId, dot_store};
///
/// #[derive(Clone, PartialEq, Eq)]
/// struct Status {
///     owner: LastWrite<String>,
///     done: EnableWinsFlag,
/// }
/// dot_store!(Status { owner, done });
///
/// #[derive(Clone, PartialEq, Eq)]
/// struct Task<T: Ord> {
///     tags: AddWinsSet<T>,
///     status: Status,
/// }
/// dot_store!(Task<T> { tags, status } where T: Clone + Ord);
///
/// let mut tasks: Causal<ObservedRemoveMap<u32, Task<char>>> = Causal::default();
/// tasks.update(ProcessId(1), |tasks, dot| {
///     tasks.update(7, |task| {
///         task.status.done.enable(dot).in_field(|task: &mut Task<_>| &mut task.status.done)
///     })
/// })?;
/// assert!(tasks.read().get(&7).is_some_and(|task| task.status.done.is_enabled()));
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
///
/// Each addition needs its own dot. To change two fields, make two updates, and `join` their deltas if they
/// must arrive together.
///
/// The fields of a tuple struct are numbers, as in `dot_store!(Pair { 0, 1 })`. The list must be complete:
///
/// ```compile_fail,E0063
/// #[derive(Clone, PartialEq, Eq)]
/// struct Pair(synod_crdt::EnableWinsFlag, synod_crdt::EnableWinsFlag);
/// synod_crdt::dot_store!(Pair { 0 });
/// ```
#[macro_export]
macro_rules! dot_store {
    ($name:ident $(<$($parameter:tt),+>)? { $($field:tt),+ $(,)? } $(where $($bounds:tt)+)?) => {
        $crate::__default_by_fields!($name $(<$($parameter),+>)? { $($field),+ } $(where $($bounds)+)?);

        impl $(<$($parameter),+>)? $crate::DotStore for $name $(<$($parameter),+>)? $(where $($bounds)+)? {
            fn dots(&self) -> $crate::__private::Vec<$crate::Dot> {
                $crate::__private::concat([$($crate::DotStore::dots(&self.$field)),+])
            }
            fn join(&mut self, seen: &$crate::CausalContext, other: &Self, seen_by_other: &$crate::CausalContext) {
                $($crate::DotStore::join(&mut self.$field, seen, &other.$field, seen_by_other);)+
            }
            fn dot_count(&self) -> usize {
                0 $(+ $crate::DotStore::dot_count(&self.$field))+
            }
            fn is_empty(&self) -> bool {
                $($crate::DotStore::is_empty(&self.$field))&&+
            }
            fn has(&self, dot: $crate::Dot) -> bool {
                $($crate::DotStore::has(&self.$field, dot))||+
            }
            fn reads_as_new(&self) -> bool {
                $($crate::DotStore::reads_as_new(&self.$field))&&+
            }
            fn used_twice(&self, other: &Self) -> ::core::option::Option<$crate::Dot> {
                ::core::option::Option::None
                    $(.or_else(|| $crate::__private::used_twice_in(self, &self.$field, &other.$field)))+
            }
        }
    };
}

/// Implements [`Lattice`](crate::Lattice) and `Default` for a struct of lattices, such as a whole document.
/// The syntax is that of [`dot_store!`]. The struct cannot be the value of a map.
///
/// A field is a counter, a sequence, a tree, a [`Causal`](crate::Causal) or any other lattice. A delta is a
/// struct whose other fields are empty. [`new_part_of`](crate::Lattice::new_part_of) and
/// [`delta_since`](crate::Lattice::delta_since) ask each field, so their deltas are small too.
///
/// To save or send the struct, derive serde's traits with `#[serde(remote = "Self")]`, and write `saved`.
/// The macro then implements them, and [refuses the fields of a newer program](crate::deserialize_strictly).
/// A plain `derive(Deserialize)` would drop those, and does not compile. The `where` of a generic struct must
/// make its parameters `Serialize + DeserializeOwned`.
///
/// A [`DocumentVersion`](crate::DocumentVersion) calls each field by the name under which serde saves it, so
/// `#[serde(rename = "…")]` keeps two programs in step. With serde's `with` or `flatten`, the version has the
/// Rust name of a field. Never give such a name to another field, or `delta_since` leaves out updates.
///
/// ```
/// use synod_crdt::{Fugue, Lattice, PnCounter, ProcessId, lattice};
///
/// #[derive(Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
/// #[serde(remote = "Self")]
/// struct Post {
///     text: Fugue<char>,
///     likes: PnCounter,
/// }
/// lattice!(saved Post { text, likes });
///
/// let (anna, ben) = (ProcessId(1), ProcessId(2));
/// let (mut at_anna, mut at_ben) = (Post::default(), Post::default());
/// let delta = Post { likes: at_anna.likes.add(anna, 1)?, ..Post::default() };
/// at_ben.receive(ben, &delta)?;
/// assert_eq!(at_ben.likes.value(), 1);
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
///
/// ```compile_fail,E0080
/// #[derive(Clone, PartialEq, Eq, serde::Deserialize)]
/// struct Likes(synod_crdt::PnCounter);
/// synod_crdt::lattice!(Likes { 0 });
/// ```
#[macro_export]
macro_rules! lattice {
    (saved $name:ident $(<$($parameter:tt),+>)? { $($field:tt),+ $(,)? } $(where $($bounds:tt)+)?) => {
        $crate::__lattice!($name $(<$($parameter),+>)? { $($field),+ } $(where $($bounds)+)?);

        const _: () = {
            use ::core::result::Result;
            use $crate::__private::serde::{Deserialize, Deserializer, Serialize, Serializer};

            // Each call on `Self` below goes to the inherent function that `remote = "Self"` has derived.
            impl $(<$($parameter),+>)? Serialize for $name $(<$($parameter),+>)? $(where $($bounds)+)? {
                fn serialize<Format: Serializer>(&self, format: Format) -> Result<Format::Ok, Format::Error> {
                    $crate::__private::write_derived(self, format)
                }
            }
            impl $(<$($parameter),+>)? $crate::__private::Derived for $name $(<$($parameter),+>)? $(where $($bounds)+)? {
                const FIELDS: usize = [$(::core::stringify!($field)),+].len();

                fn write<Format: Serializer>(&self, format: Format) -> Result<Format::Ok, Format::Error> {
                    Self::serialize(self, format)
                }
                fn read<'de, Format: Deserializer<'de>>(format: Format) -> Result<Self, Format::Error> {
                    Self::deserialize(format)
                }
            }
            impl<'de $($(, $parameter)+)?> Deserialize<'de> for $name $(<$($parameter),+>)? $(where $($bounds)+)? {
                fn deserialize<Format: Deserializer<'de>>(format: Format) -> Result<Self, Format::Error> {
                    $crate::__private::read_derived(format)
                }
            }
        };
    };
    ($name:ident { $($field:tt),+ $(,)? }) => {
        $crate::__lattice!($name { $($field),+ });

        const _: () = {
            #[allow(unused_imports, reason = "a struct that serde can read takes the inherent constant")]
            use $crate::__private::NotRead as _;
            ::core::assert!(
                !$crate::__private::Type::<$name>::IS_READ,
                "an older program would drop a new field: add `#[serde(remote = \"Self\")]`, and write `lattice!(saved …)`"
            );
        };
    };
    ($name:ident <$($parameter:tt),+> { $($field:tt),+ $(,)? } $(where $($bounds:tt)+)?) => {
        $crate::__lattice!($name <$($parameter),+> { $($field),+ } $(where $($bounds)+)?);

        // A constant cannot ask about a generic struct, so this conflicts with a derived `Deserialize`.
        impl<'de, $($parameter),+> $crate::__private::serde::Deserialize<'de> for $name<$($parameter),+>
        where
            &'de Self: $crate::__private::serde::Deserializer<'de>,
            $($($bounds)+)?
        {
            fn deserialize<Format: $crate::__private::serde::Deserializer<'de>>(
                _: Format,
            ) -> ::core::result::Result<Self, Format::Error> {
                ::core::unreachable!("the struct is no deserializer")
            }
        }
    };
}

/// Implements `Lattice` and `Default` for each form of [`lattice!`].
#[doc(hidden)]
#[macro_export]
macro_rules! __lattice {
    ($name:ident $(<$($parameter:tt),+>)? { $($field:tt),+ $(,)? } $(where $($bounds:tt)+)?) => {
        $crate::__default_by_fields!($name $(<$($parameter),+>)? { $($field),+ } $(where $($bounds)+)?);

        impl $(<$($parameter),+>)? $crate::Lattice for $name $(<$($parameter),+>)? $(where $($bounds)+)? {
            fn join(&mut self, other: &Self) {
                $($crate::Lattice::join(&mut self.$field, &other.$field);)+
            }
            fn resume(&mut self, replica: $crate::ProcessId) {
                $($crate::Lattice::resume(&mut self.$field, replica);)+
            }
            fn visit_loaded(&mut self, visit: &mut dyn FnMut(&mut $crate::__private::Loaded)) {
                $($crate::Lattice::visit_loaded(&mut self.$field, visit);)+
            }
            /// Returns the sum over all fields, which grows with each of them.
            fn latest_by(&self, replica: $crate::ProcessId) -> u64 {
                0_u64 $(.saturating_add($crate::Lattice::latest_by(&self.$field, replica)))+
            }
            // Each field is compared by itself. A delta fills only some fields, so its sum in `latest_by` can
            // be lower than the local one although one field is ahead.
            fn unknown_update_by(&self, own: $crate::ProcessId, other: &Self) -> ::core::option::Option<$crate::Dot> {
                ::core::option::Option::None
                    $(.or_else(|| $crate::Lattice::unknown_update_by(&self.$field, own, &other.$field)))+
            }
            fn used_twice(&self, other: &Self) -> ::core::option::Option<$crate::Dot> {
                ::core::option::Option::None $(.or_else(|| $crate::Lattice::used_twice(&self.$field, &other.$field)))+
            }
            $crate::__deltas_by_fields!($($field),+);
        }
    };
}

/// Implements the methods of `Lattice` that make small deltas, by asking each field.
#[doc(hidden)]
#[macro_export]
macro_rules! __deltas_by_fields {
    ($($field:tt),+) => {
        fn new_part_of(&self, other: &Self) -> Self {
            Self { $($field: $crate::Lattice::new_part_of(&self.$field, &other.$field)),+ }
        }
        fn known_updates(&self) -> $crate::DocumentVersion {
            let names = $crate::__private::Struct(self).saved_names();
            $crate::DocumentVersion::of_fields([$((
                names.of(&self.$field, ::core::stringify!($field)),
                $crate::Lattice::known_updates(&self.$field),
            )),+])
        }
        fn updates_beyond(&self, version: &$crate::DocumentVersion) -> Self {
            let names = $crate::__private::Struct(self).saved_names();
            Self {$(
                $field: $crate::Lattice::updates_beyond(
                    &self.$field,
                    version.field(&names.of(&self.$field, ::core::stringify!($field))),
                )
            ),+}
        }
    };
}

/// Implements `Default` without the derive's bounds on type parameters. The compiler refuses a list that
/// lacks a field.
#[doc(hidden)]
#[macro_export]
macro_rules! __default_by_fields {
    ($name:ident $(<$($parameter:tt),+>)? { $($field:tt),+ } $(where $($bounds:tt)+)?) => {
        impl $(<$($parameter),+>)? ::core::default::Default for $name $(<$($parameter),+>)? $(where $($bounds)+)? {
            fn default() -> Self {
                Self { $($field: ::core::default::Default::default()),+ }
            }
        }
    };
}

/// The items that the macros use in other crates.
#[doc(hidden)]
pub mod __private {
    pub use alloc::vec::Vec;
    use core::marker::PhantomData;

    pub use serde;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use crate::{
        Dot, DotStore, Lattice,
        marks::{First, Marking, read_marked},
    };
    pub use crate::{loaded::Loaded, saved_names::Struct};

    /// Tells whether serde can read `T`: the inherent constant hides that of [`NotRead`] only if it can.
    #[derive(Debug)]
    pub struct Type<T>(PhantomData<T>);

    impl<'de, T: Deserialize<'de>> Type<T> {
        pub const IS_READ: bool = true;
    }

    pub trait NotRead {
        const IS_READ: bool = false;
    }

    impl<T> NotRead for Type<T> {}

    /// A struct with the writer and the reader that serde has derived for it.
    pub trait Derived: Lattice + Serialize {
        const FIELDS: usize;

        fn write<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error>;
        fn read<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error>;
    }

    fn first_of<T: Derived>() -> First {
        First::of(|digest| T::default().write(digest))
    }

    pub fn write_derived<T: Derived, S: Serializer>(document: &T, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            return document.write(serializer);
        }
        document.write(Marking::new(serializer, first_of::<T>(), T::FIELDS))
    }

    pub fn read_derived<'de, T: Derived, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
        #[derive(Serialize, Deserialize)]
        #[serde(transparent, bound = "")]
        struct Unchecked<T: Derived>(#[serde(deserialize_with = "read")] T);

        fn read<'de, T: Derived, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
            read_marked(deserializer, first_of::<T>(), T::FIELDS, |format| T::read(format))
        }

        let Unchecked(mut document) = crate::deserialize_strictly(deserializer)?;
        Loaded::share_within(&mut document);
        Ok(document)
    }

    /// Appends the other lists to the first, so that a struct with one field copies nothing.
    pub fn concat<const FIELDS: usize>(lists: [Vec<Dot>; FIELDS]) -> Vec<Dot> {
        let mut lists = lists.into_iter();
        let mut dots = lists.next().unwrap_or_default();
        dots.extend(lists.flatten());
        dots
    }

    /// Looks for a dot of `theirs` that has other data in `ours`, or is in another part of `whole`. A dot
    /// never moves between parts.
    pub fn used_twice_in<S: DotStore>(whole: &impl DotStore, ours: &S, theirs: &S) -> Option<Dot> {
        let is_elsewhere = |dot: &Dot| !ours.has(*dot) && whole.has(*dot);
        theirs.dots().into_iter().find(is_elsewhere).or_else(|| ours.used_twice(theirs))
    }
}

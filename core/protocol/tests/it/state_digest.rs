//! Digests tell different states apart, and blame neither the order of a set nor an upgrade of the types.
use std::{
    collections::{BTreeMap, HashSet},
    hash::{Hash, Hasher},
};

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Data, StateMachine,
    state_digest::{
        Comparison::{self, *},
        StateDigest,
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Constant<T>(T);

impl<T: Data + Default> StateMachine for Constant<T> {
    type Command = ();
    type Output = ();
    type Snapshot = T;
    fn apply(&mut self, _: &()) {}
    fn is_read_only(_: &()) -> bool {
        true
    }
    fn query(&self, _: &()) {}
    fn snapshot(&self) -> T {
        self.0.clone()
    }
    fn restore(snapshot: &T) -> Self {
        Constant(snapshot.clone())
    }
}

fn digest(state: impl Data + Default) -> StateDigest {
    StateDigest::of_machine(&Constant(state)).expect("it is serialized")
}

fn in_one_program<T: Data + Default>(one: T, other: T) -> Comparison {
    digest(one).compare(&digest(other), true)
}

fn in_two_programs(one: impl Data + Default, other: impl Data + Default) -> Comparison {
    digest(one).compare(&digest(other), false)
}

#[test]
fn each_kind_of_difference_is_noticed() {
    assert_eq!(in_one_program(vec![1, 2], vec![2, 1]), Different);
    assert_eq!(in_one_program(vec![1, 1], vec![]), Different);
    assert_eq!(in_one_program((1, 2), (2, 1)), Different);
    assert_eq!(in_one_program(Some(Ok(1)), Some(Err(1))), Different);
    assert_eq!(in_one_program(Some(0), None), Different);
    assert_eq!(in_one_program(Some(None::<u8>), None), Different);
    assert_eq!(
        in_two_programs(BTreeMap::from([(1, 2), (3, 4)]), BTreeMap::from([(1, 4), (3, 2)])),
        Different
    );
}

#[test]
fn the_order_of_a_set_is_no_difference() {
    #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
    struct Ids(HashSet<u32>);

    /// Even a `Hash` that depends on the order raises no alarm.
    impl Hash for Ids {
        fn hash<H: Hasher>(&self, hasher: &mut H) {
            Vec::from_iter(&self.0).hash(hasher);
        }
    }

    assert_eq!(in_one_program(Ids((0..99).collect()), Ids((0..99).collect())), Equal);
    assert_eq!(in_one_program(Ids((0..99).collect()), Ids((1..100).collect())), Different);
    assert_eq!(in_two_programs(vec![1, 2], vec![2, 1]), EqualButForOrder);
}

#[test]
fn an_upgrade_is_no_difference() {
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
    struct Old {
        from: u8,
        to: u8,
    }
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
    struct New<T> {
        added: T,
        to: Option<i64>,
        from: u8,
    }
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
    struct Flat<T> {
        #[serde(flatten)]
        inner: T,
    }

    let old = || Old { from: 1, to: 2 };
    assert_eq!(in_two_programs(old(), New { added: None::<u8>, to: Some(2), from: 1 }), Equal);
    assert_eq!(in_two_programs(old(), New { added: None::<u8>, to: Some(3), from: 1 }), Different);

    let new = || New { added: Vec::<u8>::new(), to: Some(2), from: 1 };
    assert_eq!(in_two_programs(vec![old()], vec![new()]), OtherTypes);
    assert_eq!(in_two_programs(Flat { inner: old() }, Flat { inner: new() }), OtherTypes);
}

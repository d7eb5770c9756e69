//! Tests the derives on generic and nested types. The examples in their documentation cover the plain cases.
use synod::prelude::*;

#[data(Message, Event)]
enum Inner<T: Ord> {
    #[event(action = "Store")]
    PutValue(T),
    Ack,
}

#[data(Message, Event)]
enum Outer<T = u8>
where
    T: Ord,
{
    Ack {
        round: u8,
    },
    Wrapped(
        u8,
        #[message(nested)]
        #[event(nested)]
        Inner<T>,
    ),
    AckAll,
}

#[test]
fn a_nested_field_supplies_the_names_and_each_kind_is_listed_once() {
    let wrapped = Outer::Wrapped(0, Inner::PutValue(7_u8));
    assert_eq!((wrapped.kind(), wrapped.name(), wrapped.action()), ("PutValue", "put_value", Some("Store")));
    assert_eq!(<Outer>::KINDS, ["Ack", "PutValue", "AckAll"]);
}

#[test]
fn an_algorithm_takes_its_kinds_from_its_messages() {
    assert_eq!(crate::Register::KINDS, ["Copy", "Copied"]);
}

/// `#[data]` adds advice to the error for a float, and must not refuse a type that only names one.
#[test]
fn a_field_may_name_a_float_if_it_has_eq_and_hash() {
    #[data(Default)]
    struct Scaled(u64, std::marker::PhantomData<f64>);

    assert_eq!(serde_json::to_string(&Scaled::default()).expect("it is written"), "[0,null]");
}

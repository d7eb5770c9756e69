//! Channels without order: markers fail there, and the colours of Lai and Yang with the counts of Mattern do
//! not.
//!
//! Two accounts start with 100 each.
use synod_protocol::link::Packet;
use synod_snapshot::{Bank, Config, Marks};

use crate::markers::{Group, begin, config, group, pay, recorded_money};

/// n1 pays 3, records, and pays 10. The payments are messages 1 and 3, and the marker is 2. n2 receives those
/// in `numbers`, in that order.
fn arriving(marks: Marks, ordered: bool, numbers: &[u64]) -> Group<Bank> {
    let mut bank = group(Config { marks, ordered, ..config(2) });
    pay(&mut bank, 1, 3);
    begin(&mut bank, 1);
    pay(&mut bank, 1, 10);
    for wanted in numbers {
        bank.deliver_one(|it| {
            it.to.0 == 2 && matches!(it.message, Packet::Data { number, .. } if number == *wanted)
        });
    }
    bank
}

#[test]
#[should_panic(expected = "Consistent Cut violated")]
fn a_payment_that_overtakes_a_marker_is_counted_twice() {
    arriving(Marks::Markers, false, &[1, 3]);
}

#[test]
fn an_ordered_link_holds_it_back() {
    let mut bank = arriving(Marks::Markers, true, &[3, 2, 1]);
    bank.deliver();
    assert_eq!(recorded_money(&bank), (vec![97, 103], vec![]));
}

#[test]
fn a_red_message_makes_its_receiver_record_first() {
    let mut bank = arriving(Marks::Colours, false, &[1, 3]);
    assert_eq!((bank.node(2).recorder().recorded, bank.node(2).state().balance), (1, 113));
    bank.deliver();
    assert_eq!(recorded_money(&bank), (vec![97, 103], vec![]));
}

#[test]
fn a_channel_stays_open_until_its_white_messages_are_counted() {
    let mut bank = arriving(Marks::Colours, false, &[2, 3]);
    assert_eq!(bank.node(2).recorder().open.len(), 1);
    bank.deliver();
    assert_eq!(recorded_money(&bank), (vec![97, 100], vec![3]));
}

/// A colour is the number of a snapshot, and not a bit.
#[test]
fn a_slow_message_is_in_flight_in_two_snapshots() {
    let mut bank = group(Config { marks: Marks::Colours, ordered: false, ..config(2) });
    pay(&mut bank, 1, 3);
    let slow = bank.network.remove(0);
    for _ in 0..2 {
        begin(&mut bank, 1);
        bank.deliver();
    }
    assert_eq!(bank.node(2).recorder().open.len(), 2);
    bank.network.push(slow);
    bank.deliver();
    assert_eq!((bank.node(1).recorder().complete(), recorded_money(&bank)), (2, (vec![97, 100], vec![3])));
}

//! A copy continues from an older file under its old id: the next merge notices, and no edit is lost.
use proptest::prelude::*;
use synod_text::{Edit, ProcessId, Text, TextError};

use crate::{
    copy_of, forgetful_copy_of, merge_from,
    model::{Trial, steps},
    sync_from, text_with,
};

const LAPTOP: u64 = 1;
const PHONE: u64 = 2;

/// Returns the restored laptop, and a phone that has the edit which the laptop has lost.
fn restored(lost: impl Fn(&mut Text), new: impl Fn(&mut Text)) -> (Text, Text) {
    let mut laptop = text_with(LAPTOP, "Pay ");
    let mut restored = laptop.clone();
    lost(&mut laptop);
    new(&mut restored);
    (restored, copy_of(&laptop, PHONE))
}

fn types(index: usize, typed: &str) -> impl Fn(&mut Text) {
    move |text| text.insert(index, typed).unwrap()
}

fn deletes(index: usize) -> impl Fn(&mut Text) {
    move |text| text.delete(index..index + 1).unwrap()
}

#[track_caller]
fn both_refuse(laptop: &Text, phone: &Text) {
    for (mut text, other) in [(laptop.clone(), phone), (phone.clone(), laptop)] {
        let before = text.save();
        assert_eq!(merge_from(&mut text, other), Err(TextError::ReplicaUsedTwice(ProcessId(LAPTOP))));
        assert_eq!(text.save(), before);
    }
}

/// Recovers as the README says, and returns the text that both sides then have.
fn recovered(laptop: &Text, phone: &mut Text) -> String {
    let mut new = copy_of(phone, 99);
    new.recover_from(laptop).unwrap();
    merge_from(phone, &new).unwrap();
    merge_from(&mut new, phone).unwrap();
    assert_eq!(phone.to_string(), new.to_string());
    assert_eq!(copy_of(&new, 98).to_string(), new.to_string());
    new.to_string()
}

#[test]
fn each_kind_of_difference_is_noticed_and_recovered() {
    let cases = [
        (restored(types(4, "100"), types(4, "250")), "Pay 250100"),
        (restored(types(4, "100"), types(4, "25 for lunch")), "Pay 25 for lunch100"),
        (restored(types(4, "100"), types(4, "2")), "Pay 2100"),
        (restored(types(4, "!"), types(0, "!")), "!Pay !"),
        (restored(types(4, "!"), deletes(0)), "ay !"),
        (restored(deletes(1), deletes(2)), "P "),
    ];
    for ((laptop, mut phone), expected) in cases {
        both_refuse(&laptop, &phone);
        assert_eq!(recovered(&laptop, &mut phone), expected);
    }
}

#[test]
fn a_difference_is_noticed_when_either_side_has_forgotten_text() {
    let with_typo = |typed: &'static str| {
        move |text: &mut Text| {
            text.insert(4, typed).unwrap();
            text.delete(text.len() - 1..text.len()).unwrap();
        }
    };
    for (lost, new) in [("100x", "250x"), ("100x", "25 for lunchx"), ("100 for lunchx", "25x")] {
        let (laptop, mut phone) = restored(with_typo(lost), with_typo(new));
        // An edit that is new to the laptop must not be applied before the difference is found.
        phone.insert(0, "> ").unwrap();
        let small_laptop = forgetful_copy_of(&laptop, LAPTOP);
        let mut small_phone = forgetful_copy_of(&phone, PHONE);
        both_refuse(&small_laptop, &phone);
        both_refuse(&laptop, &small_phone);
        both_refuse(&small_laptop, &small_phone);
        assert_eq!(recovered(&small_laptop, &mut small_phone), recovered(&laptop, &mut phone));
        assert_eq!(merge_from(&mut copy_of(&small_phone, 5), &small_phone).unwrap().operations(), []);
    }
}

#[test]
fn edits_of_others_keep_their_ids_unless_they_depend_on_a_reused_one() {
    let (mut laptop, mut phone) = restored(types(4, "100"), types(4, "250"));
    let mut tablet = copy_of(&text_with(LAPTOP, "Pay "), 3);
    tablet.insert(0, "Please: ").unwrap();
    let mut watch = copy_of(&laptop, 4);
    watch.insert(6, ".").unwrap();
    merge_from(&mut laptop, &tablet).unwrap();
    merge_from(&mut laptop, &watch).unwrap();

    assert_eq!(recovered(&laptop, &mut phone), "Please: Pay 25.0100");
    merge_from(&mut phone, &tablet).unwrap();
    assert_eq!(phone.to_string(), "Please: Pay 25.0100");
}

#[test]
fn the_reused_id_cannot_recover() {
    let (mut laptop, phone) = restored(types(4, "100"), types(4, "250"));
    assert_eq!(laptop.recover_from(&phone), Err(TextError::ReplicaUsedTwice(ProcessId(LAPTOP))));
    assert_eq!(laptop.to_string(), "Pay 250");
}

#[test]
fn the_latest_file_may_keep_its_id() {
    let laptop = text_with(LAPTOP, "Pay ");
    let mut phone = Text::new(ProcessId(PHONE));
    sync_from(&mut phone, &laptop);
    let mut laptop = copy_of(&laptop, LAPTOP);
    laptop.insert(4, "100").unwrap();

    let mut edits = Vec::new();
    phone.merge_and_tell(&laptop.news_for(&phone.summary()), &mut edits).unwrap();
    assert_eq!(edits, [Edit::Insert { index: 4, text: "100".into() }]);
}

proptest! {
    /// All three replicas go back to an earlier state, and do something else.
    #[test]
    #[ignore = "slow"]
    fn copies_become_equal_or_refuse_and_recovery_keeps_new_text(before in steps(12), lost in steps(12), new in steps(12)) {
        let history = |last: &[_]| {
            let mut trial = Trial::after(&[&before[..], last].concat());
            trial.sync_all();
            copy_of(&trial.0[0].0, 50)
        };
        let (mut phone, mut laptop) = (history(&lost), copy_of(&history(&new), 51));
        laptop.insert(laptop.len() / 2, "NEW").unwrap();
        phone.insert(phone.len() / 2, "OLD").unwrap();

        match merge_from(&mut phone, &laptop) {
            Ok(_) => {
                merge_from(&mut laptop, &phone).unwrap();
                prop_assert_eq!(laptop.to_string(), phone.to_string());
            }
            Err(error) => {
                prop_assert!(matches!(error, TextError::ReplicaUsedTwice(_)));
                let text = recovered(&laptop, &mut phone);
                prop_assert!(text.contains("NEW") && text.contains("OLD"), "{}", text);
            }
        }
    }
}

//! A copy continues from an older file. If it has resumed its old id, the next merge notices. No edit is lost.
use std::collections::BTreeSet;

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_text::{Edit, ProcessId, Text, TextError, Undo};

use crate::{copy_of, merge_from, sync_from, text_with, untagged_copy_of};

const LAPTOP: u64 = 1;
const PHONE: u64 = 2;

/// Returns the restored laptop, and a phone that has the edit which the laptop has lost.
fn restored(lost: impl Fn(&mut Text), new: impl Fn(&mut Text)) -> (Text, Text) {
    let mut laptop = text_with(LAPTOP, "Pay ");
    let mut restored = copy_of(&laptop, LAPTOP);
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
fn a_loaded_backup_and_an_empty_copy_keep_every_edit_without_a_merge() {
    let mut laptop = Text::new(ProcessId(LAPTOP));
    let backup = laptop.save();
    laptop.insert(0, "900").unwrap();

    for mut restored in [Text::load(ProcessId(LAPTOP), &backup).unwrap(), Text::new(ProcessId(LAPTOP))] {
        restored.insert(0, "150").unwrap();
        let mut phone = untagged_copy_of(&laptop, PHONE);
        sync_from(&mut phone, &restored);
        sync_from(&mut restored, &phone);
        assert_eq!(phone.to_string(), restored.to_string());
        assert!(["150900", "900150"].contains(&phone.to_string().as_str()));
    }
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
        both_refuse(&laptop, &untagged_copy_of(&phone, PHONE));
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
        let small_laptop = copy_of(&laptop, LAPTOP);
        let mut small_phone = copy_of(&phone, PHONE);
        both_refuse(&small_laptop, &phone);
        both_refuse(&laptop, &small_phone);
        both_refuse(&small_laptop, &small_phone);
        both_refuse(&small_laptop, &untagged_copy_of(&small_phone, 5));
        assert_eq!(recovered(&small_laptop, &mut small_phone), recovered(&laptop, &mut phone));
        assert_eq!(merge_from(&mut copy_of(&small_phone, 5), &small_phone).unwrap().operations(), []);
    }
}

/// The phone has deleted the lost letters, which have the ids of the new ones.
#[test]
fn new_text_survives_the_deletion_of_the_lost_text() {
    for lost in [", tea", ", tea and bread", " and tea", " and eggs"] {
        let (laptop, mut phone) = restored(types(4, lost), types(4, " and eggs"));
        phone.delete(4..phone.len()).unwrap();

        for mut phone in [copy_of(&phone, PHONE), phone] {
            both_refuse(&laptop, &phone);
            both_refuse(&copy_of(&laptop, 9), &phone);
            assert_eq!(recovered(&laptop, &mut phone), "Pay  and eggs");
        }
    }
}

#[test]
fn lost_text_survives_the_deletion_of_the_new_text() {
    let (mut laptop, mut phone) = restored(types(4, ", tea"), types(4, " and eggs"));
    laptop.delete(4..laptop.len()).unwrap();
    let laptop = copy_of(&laptop, LAPTOP);

    both_refuse(&laptop, &phone);
    assert_eq!(recovered(&laptop, &mut phone), "Pay , tea");
}

#[test]
fn without_sessions_a_letter_in_doubt_stays() {
    for lost in [", tea", ", tea and bread", " and tea"] {
        let (laptop, mut phone) = restored(types(4, lost), types(4, " and eggs"));
        phone.delete(4..phone.len()).unwrap();
        let phone = untagged_copy_of(&phone, 5);

        for mut phone in [copy_of(&phone, PHONE), phone] {
            assert_eq!(recovered(&phone, &mut copy_of(&laptop, 9)), "Pay  and eggs");
            assert_eq!(recovered(&laptop, &mut phone), "Pay  and eggs");
        }
    }
}

#[test]
fn without_sessions_a_deletion_of_other_letters_hides_no_difference() {
    let ending = " for lunch".repeat(10);
    let (mut laptop, phone) = restored(types(4, &format!("100{ending}")), types(4, &format!("250{ending}")));
    let mut phone = untagged_copy_of(&phone, PHONE);
    phone.delete(0..1).unwrap();
    both_refuse(&laptop, &phone);

    // A copy that has forgotten the deleted letter leaves the comparison to the other.
    let mut phone = copy_of(&phone, PHONE);
    merge_from(&mut phone, &laptop).unwrap();
    assert_eq!(merge_from(&mut laptop, &phone), Err(TextError::ReplicaUsedTwice(ProcessId(LAPTOP))));
}

#[test]
fn a_process_that_is_restored_with_its_memory_is_noticed() {
    let [laptop, restored] = ["100", "250"].map(|amount| {
        let mut text = Text::with_id(ProcessId(LAPTOP));
        text.begin_session(7);
        text.insert(0, &format!("Payy {amount}")).unwrap();
        text.delete(3..4).unwrap();
        text
    });
    both_refuse(&restored, &copy_of(&laptop, PHONE));
}

/// This pins the limit that the documentation of `merge` states.
#[test]
fn without_sessions_forgotten_letters_can_hide_a_reused_id() {
    let (laptop, mut phone) = restored(types(4, ", tea and bread"), types(4, " and eggs"));
    phone.delete(4..phone.len()).unwrap();
    let phone = copy_of(&untagged_copy_of(&phone, 5), 6);

    let mut laptop = copy_of(&laptop, 9);
    merge_from(&mut laptop, &phone).unwrap();
    assert_eq!(laptop.to_string(), "Pay ");
}

#[test]
fn a_clone_and_an_undo_are_tagged_too() {
    let (mut laptop, mut undo) = (text_with(LAPTOP, "Pay "), Undo::default());
    undo.delete(&mut laptop, 0..1).unwrap();
    let mut clone = laptop.clone();
    undo.undo(&mut laptop).unwrap();
    clone.insert(0, "P").unwrap();
    both_refuse(&laptop, &clone);

    // Both now have the same changes, so only the tags differ.
    let mut clone = laptop.clone();
    laptop.insert(4, "100").unwrap();
    clone.insert(4, "100").unwrap();
    both_refuse(&laptop, &clone);
}

#[test]
fn edits_of_others_keep_their_ids_unless_they_depend_on_a_reused_one() {
    let mut tablet = copy_of(&text_with(LAPTOP, "Pay "), 3);
    let (mut laptop, mut phone) = (copy_of(&tablet, LAPTOP), copy_of(&tablet, LAPTOP));
    laptop.insert(4, "250").unwrap();
    phone.insert(4, "100").unwrap();
    let mut phone = copy_of(&phone, PHONE);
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
    let mut phone = Text::with_id(ProcessId(PHONE));
    sync_from(&mut phone, &laptop);
    let mut laptop = copy_of(&laptop, LAPTOP);
    laptop.insert(4, "100").unwrap();

    let mut edits = Vec::new();
    phone.merge_and_tell(&laptop.news_for(&phone.summary()), &mut edits).unwrap();
    assert_eq!(edits, [Edit::Insert { index: 4, text: "100".into() }]);
}

const SEEDS: std::ops::Range<u64> = 0..150;
const DEVICES: usize = 3;

/// Devices that edit, merge, forget and restart at random. No letter is typed twice.
struct Household {
    random: Xoshiro256PlusPlus,
    devices: Vec<Text>,
    /// The letters that were typed and never deleted.
    alive: BTreeSet<char>,
    next_letter: char,
    next_id: u64,
    /// The id that a restored device has continued.
    reused: Option<ProcessId>,
}

impl Household {
    fn new(seed: u64) -> Household {
        Household {
            random: Xoshiro256PlusPlus::seed_from_u64(seed),
            devices: (1..=DEVICES as u64).map(|id| Text::with_id(ProcessId(id))).collect(),
            alive: BTreeSet::new(),
            next_letter: '一',
            next_id: 100,
            reused: None,
        }
    }

    /// `applies` says whether the devices also exchange plain operations.
    fn live(&mut self, applies: bool) {
        for _ in 0..self.random.random_range(0..20) {
            // The first device is the one that gets restored, so it does the most.
            let device = self.random.random_range(0..=DEVICES) % DEVICES;
            let other = self.devices[self.random.random_range(0..DEVICES)].clone();
            match self.random.random_range(0..10) {
                0..3 => self.type_letters(device),
                3..5 => self.delete_letters(device),
                5 if applies => sync_from(&mut self.devices[device], &other),
                5..8 => {
                    if let Err(error) = merge_from(&mut self.devices[device], &other) {
                        assert_eq!(Some(error), self.reused.map(TextError::ReplicaUsedTwice));
                    }
                }
                _ => self.restart(device),
            }
        }
    }

    fn type_letters(&mut self, device: usize) {
        let text = &mut self.devices[device];
        // Runs at the end have the same places in both histories, so only their letters differ.
        let start = self.random.random_range(0..=2 * text.len()).min(text.len());
        for index in start..start + self.random.random_range(1..4) {
            text.insert(index, &self.next_letter.to_string()).unwrap();
            self.alive.insert(self.next_letter);
            self.next_letter = (self.next_letter..).nth(1).unwrap();
        }
    }

    fn delete_letters(&mut self, device: usize) {
        let text = &mut self.devices[device];
        let start = self.random.random_range(0..=text.len());
        let range = start..text.len().min(start + self.random.random_range(1..5));
        for letter in text.slice(range.clone()).unwrap().chars() {
            self.alive.remove(&letter);
        }
        text.delete(range).unwrap();
    }

    fn restart(&mut self, device: usize) {
        self.next_id += 1;
        let keeps_id = self.random.random_ratio(3, 4);
        let id = if keeps_id { self.devices[device].replica().0 } else { self.next_id };
        self.devices[device] = copy_of(&self.devices[device], id);
    }

    /// Restores the first device on the way. Returns one copy with the lost edits, and one with the new ones.
    fn live_through_a_restore(&mut self) -> (Text, Text) {
        self.live(false);
        let id = self.devices[0].replica();
        let backup = copy_of(&self.devices[0], id.0);
        self.live(false);
        let mut lost = copy_of(&self.devices[0], 50);
        self.devices[0] = backup;
        self.reused = Some(id);
        self.live(false);

        let mut new = copy_of(&self.devices[0], 51);
        for device in &self.devices[1..] {
            if merge_from(&mut lost, device).is_err() {
                merge_from(&mut new, device).unwrap();
            }
        }
        (lost, new)
    }

    #[track_caller]
    fn check(&self, text: &str, seed: u64) {
        let mut letters: Vec<char> = text.chars().collect();
        letters.sort_unstable();
        assert_eq!(letters, Vec::from_iter(self.alive.iter().copied()), "seed {seed}");
    }
}

#[test]
fn honest_copies_are_never_accused() {
    for seed in SEEDS {
        let mut household = Household::new(seed);
        household.live(true);
        household.live(true);

        let mut whole = Text::with_id(ProcessId(50));
        for device in &household.devices {
            merge_from(&mut whole, device).unwrap();
        }
        household.check(&whole.to_string(), seed);
    }
}

#[test]
fn after_a_restore_a_letter_is_visible_exactly_if_it_was_typed_and_never_deleted() {
    let mut refusals = 0;
    for seed in SEEDS {
        let mut household = Household::new(seed);
        let (lost, new) = household.live_through_a_restore();

        for (mut text, other) in [(lost.clone(), &new), (new.clone(), &lost)] {
            if merge_from(&mut text, other).is_err() {
                recovered(other, &mut text);
                refusals += 1;
            }
            household.check(&text.to_string(), seed);
        }
    }
    assert!(refusals > SEEDS.count() / 2, "only {refusals} merges were refused");
}

#[test]
fn a_recovery_without_sessions_loses_no_letter() {
    for seed in SEEDS {
        let mut household = Household::new(seed);
        let (lost, new) = household.live_through_a_restore();
        let lost = untagged_copy_of(&lost, 52);

        for (mut text, other) in [(lost.clone(), &new), (new.clone(), &lost)] {
            let visible: BTreeSet<char> = recovered(other, &mut text).chars().collect();
            assert!(visible.is_superset(&household.alive), "seed {seed}");
        }
    }
}

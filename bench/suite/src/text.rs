//! Synod's text CRDT beside diamond-types and yrs, on recorded edits and on its own worst cases.
//!
//! `ListCRDT` is the text of diamond-types. An `Edit` has an index, the number of characters deleted there,
//! and the inserted text. `letter(index, n)` inserts one letter, and `Trace::end` is the expected final text.
mod ours;
mod peers;
pub mod traces;

use std::{
    cell::{LazyCell, RefCell},
    path::Path,
};

use criterion::{Criterion, Throughput::Elements};
use diamond_types::list::ListCRDT;
use synod_text::{ProcessId, Text};

use crate::{cpu_time::CpuTime, group::Group};
use peers::Yrs;
use traces::{Edit, Trace, letter};

/// A text that can be edited by index.
pub trait Editor {
    const NAME: &'static str;

    fn new(replica: u64) -> Self;
    fn edit(&mut self, edit: &Edit);
    fn text(&self) -> String;
    /// Returns the history as bytes.
    fn save(&self) -> Vec<u8>;
}

/// An editor that exchanges its edits with others.
pub trait Replica: Editor {
    /// Edits like [`Editor::edit`], and returns the message for the others.
    fn edit_and_tell(&mut self, edit: &Edit) -> Vec<u8>;
    /// Applies a message from another replica.
    fn hear(&mut self, message: &[u8]);
}

pub fn benches(criterion: &mut Criterion<CpuTime>, folder: Option<&Path>) {
    let group = &mut Group::new(criterion, "text");
    if let Some(folder) = folder {
        recorded(group, folder);
    }
    for (name, make) in traces::WORST_CASES {
        let trace = LazyCell::new(make);
        local::<Text>(group, name, traces::LETTERS, || &trace);
        local::<ListCRDT>(group, name, traces::LETTERS, || &trace);
    }
    offline::<Text>(group, "offline-typing", |nth| nth);
    offline::<Yrs>(group, "offline-typing", |nth| nth);
    // yrs takes minutes for this workload.
    offline::<Text>(group, "offline-prepending", |_| 0);
    many_authors::<Text>(group);
    many_authors::<Yrs>(group);
}

fn recorded(group: &mut Group<'_>, folder: &Path) {
    for (name, edits) in traces::SEQUENTIAL {
        let trace = LazyCell::new(|| Trace::read(folder, name, edits));
        local::<Text>(group, name, edits, || &trace);
        local::<ListCRDT>(group, name, edits, || &trace);

        let text = LazyCell::new(|| edited::<Text>(&trace));
        let load = |saved: &[u8]| Text::load(ProcessId(2), saved).expect("it was just saved");
        let is_whole = |text: Text| assert_eq!(text.text(), trace.end);
        group.bench(
            &format!("{name}-save/synod"),
            Elements(edits as u64),
            || text.save(),
            |it| is_whole(load(&it)),
        );
        let saved = LazyCell::new(|| text.save());
        group.bench(&format!("{name}-load/synod"), Elements(edits as u64), || load(&saved), is_whole);
    }
    let (name, edits) = traces::CONCURRENT;
    let trace = LazyCell::new(|| Trace::read(folder, name, edits));
    remote::<Text>(group, name, edits, || &trace);
    remote::<Yrs>(group, name, edits, || &trace);
}

/// One replica makes all edits.
fn local<'a, E: Editor>(group: &mut Group<'_>, name: &str, edits: usize, trace: impl Fn() -> &'a Trace) {
    final_text(group, name, edits, || edited::<E>(trace()), || &trace().end);
}

/// A third replica receives the edits of two authors, one message for each edit.
fn remote<'a, R: Replica>(group: &mut Group<'_>, name: &str, edits: usize, trace: impl Fn() -> &'a Trace) {
    let messages = LazyCell::new(|| trace().messages::<R>());
    final_text(group, name, edits, || merged::<R>(&messages), || &trace().end);
}

fn final_text<'a, E: Editor>(
    group: &mut Group<'_>,
    name: &str,
    edits: usize,
    run: impl Fn() -> E,
    expected: impl Fn() -> &'a str,
) {
    let name = format!("{name}/{}", E::NAME);
    let check = |editor: E| {
        assert!(editor.text() == expected(), "{name}: the final text is wrong");
        editor.save().len()
    };
    if let Some(bytes) = group.bench(&name, Elements(edits as u64), run, check) {
        println!("text/{name}: the saved history has {bytes} bytes\n");
    }
}

/// Forty replicas each type 1,000 letters into an empty text while offline. Another one then receives them,
/// letter by letter.
fn offline<R: Replica>(group: &mut Group<'_>, name: &str, index: fn(usize) -> usize) {
    const LETTERS: usize = 40 * 1_000;
    let write = |replica: u64| {
        let mut writer = R::new(replica);
        (0..1_000).map(move |nth| writer.edit_and_tell(&letter(index(nth), nth)))
    };
    let messages = LazyCell::new(|| (1..=40).flat_map(write).collect::<Vec<_>>());
    group.bench(
        &format!("{name}/{}", R::NAME),
        Elements(LETTERS as u64),
        || merged::<R>(&messages),
        |replica| assert_eq!(replica.text().len(), LETTERS),
    );
}

/// A replica that has merged one word from each of 10,000 authors types on, and makes a message for each key
/// press.
fn many_authors<R: Replica>(group: &mut Group<'_>) {
    const KEYS: usize = 100;
    // The ids are scattered like random ones, within the 53 bits that yrs allows.
    let authors = (1..=10_000_u64).map(|author| author.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 11);
    let word = |author| R::new(author).edit_and_tell(&Edit(0, 0, "word ".into()));
    let replica = LazyCell::new(|| RefCell::new(merged::<R>(&authors.map(word).collect::<Vec<_>>())));
    let press_keys = || {
        let mut replica = replica.borrow_mut();
        (0..KEYS).map(|nth| replica.edit_and_tell(&letter(3, nth)).len()).min()
    };
    let check = |shortest_message| {
        assert!(shortest_message > Some(0));
        assert_eq!(replica.borrow().text().len(), 10_000 * "word ".len() + KEYS);
    };
    group.bench(&format!("10000-authors/{}", R::NAME), Elements(KEYS as u64), press_keys, check);
}

fn edited<E: Editor>(trace: &Trace) -> E {
    let mut editor = E::new(1);
    trace.edits().for_each(|edit| editor.edit(edit));
    editor
}

fn merged<R: Replica>(messages: &[Vec<u8>]) -> R {
    let mut replica = R::new(99);
    messages.iter().for_each(|message| replica.hear(message));
    replica
}

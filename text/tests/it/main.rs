//! Tests the text against a naive Fugue, saving and loading, and bad input.
mod bad_input;
mod editor;
mod forgetting;
mod long_runs;
mod many_authors;
mod model;
mod mutants;
mod restored;
mod saved;

use synod_text::{News, Operation, ProcessId, Summary, Text, TextError, VersionVector};

/// Returns a text into which this replica has written.
fn text_with(replica: u64, content: &str) -> Text {
    let mut text = Text::with_id(ProcessId(replica));
    text.insert(0, content).expect("an empty text");
    text
}

/// Saves the text, and resumes it as this replica.
fn copy_of(text: &Text, replica: u64) -> Text {
    Text::resume(ProcessId(replica), &text.save()).expect("it was just saved")
}

/// Applies the operations of the other text that this one lacks.
fn sync_from(text: &mut Text, other: &Text) {
    other.since(&text.version()).iter().for_each(|it| text.apply(it).expect("causes came first"));
}

/// Returns a copy that has got all changes as operations, and so knows none of their sessions.
fn untagged_copy_of(text: &Text, replica: u64) -> Text {
    let mut copy = Text::with_id(ProcessId(replica));
    sync_from(&mut copy, text);
    copy
}

/// Asks the other text for its news, and merges them. Both messages travel as bytes.
fn merge_from(text: &mut Text, other: &Text) -> Result<News, TextError> {
    let summary = Summary::from_bytes(&text.summary().to_bytes()).expect("it was just encoded");
    let news = News::from_bytes(&other.news_for(&summary).to_bytes()).expect("it was just encoded");
    text.merge(&news).map(|()| news)
}

fn all(text: &Text) -> Vec<Operation> {
    text.since(&VersionVector::default())
}

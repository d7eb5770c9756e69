//! The rows that show the board in the timeline and the debugger, and the short syntax for changes.
use synod_crdt::{Document, board::Change, replica::Request};

use super::CrdtNode;
use crate::film::Row;

/// Returns a row for each type of data that has something in it.
pub(super) fn elements(node: &CrdtNode) -> Vec<Row> {
    let seen = node.known().document.read();
    let tags =
        seen.topics.iter().flat_map(|(topic, tags)| tags.iter().map(move |tag| format!("{topic}#{tag}")));
    let folders = seen.folders.iter().map(|(folder, into)| format!("{folder} in {into}"));
    let rows = [
        ("votes", Vec::from_iter((seen.votes != 0).then(|| seen.votes.to_string()))),
        ("tags", tags.collect()),
        ("title", seen.titles.iter().map(u32::to_string).collect()),
        ("text", Vec::from_iter((!seen.text.is_empty()).then(|| seen.text.clone()))),
        ("folders", folders.collect()),
    ];

    // The tags are always there, so that an empty board is drawn as an empty row.
    let shown = rows.into_iter().filter(|(name, items)| !items.is_empty() || *name == "tags");
    shown.map(|(name, items)| Row::list(name, items)).collect()
}

/// Parses a request that the user has typed. The error lists examples, which the debugger also shows as a
/// placeholder.
pub(super) fn parse_request(text: &str) -> Result<Request<Change>, String> {
    request(text).ok_or_else(|| "tag 1#2, untag 1#2, vote 1, title 7, type a, read".to_owned())
}

/// Formats a request in the syntax of [`parse_request`]. Some changes cannot be typed, and are only named.
pub(super) fn written(request: &Request<Change>) -> String {
    let Request::Change(change) = request else { return "read".to_owned() };
    match change {
        Change::Tag { topic, tag } => format!("tag {topic}#{tag}"),
        Change::Untag { topic, tag } => format!("untag {topic}#{tag}"),
        Change::Vote(by) => format!("vote {by}"),
        Change::Name(title) => format!("title {title}"),
        Change::Type { letter, .. } => format!("type {letter}"),
        Change::RemoveTopic(topic) => format!("remove topic {topic}"),
        Change::Delete { .. } => "delete a letter".to_owned(),
        Change::Move { folder, into } => format!("move {folder} into {into}"),
    }
}

fn request(text: &str) -> Option<Request<Change>> {
    let words: Vec<&str> = text.split([' ', '#']).filter(|word| !word.is_empty()).collect();
    Some(Request::Change(match words[..] {
        ["read"] => return Some(Request::Read),
        ["tag", topic, tag] => Change::Tag { topic: topic.parse().ok()?, tag: tag.parse().ok()? },
        ["untag", topic, tag] => Change::Untag { topic: topic.parse().ok()?, tag: tag.parse().ok()? },
        ["vote", by] => Change::Vote(by.parse().ok()?),
        ["title", title] => Change::Name(title.parse().ok()?),
        ["type", letter] => Change::Type { at: u8::MAX, letter: letter.parse().ok()? },
        _ => return None,
    }))
}

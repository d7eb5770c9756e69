//! Finds the parts of XML elements, and the lines for errors.
use roxmltree::Node;

use crate::ReadError;

/// The XML reader recurses into elements, so it needs a limit on their depth.
pub(super) const MAX_DEPTH: usize = 100;

pub(super) fn check_depth(text: &str) -> Result<(), ReadError> {
    let mut depth = 0usize;
    let mut rest = text;
    while let Some((_, inside)) = rest.split_once('<') {
        let ends = [("!--", "-->"), ("![CDATA[", "]]>"), ("?", "?>")];
        if let Some((start, end)) = ends.iter().find(|(start, _)| inside.starts_with(start)) {
            rest = inside[start.len()..].split_once(end).map_or("", |(_, after)| after);
            continue;
        }

        // A `>` within quotes does not end the tag.
        let mut quote = None;
        let end = inside.bytes().position(|byte| {
            if quote == Some(byte) || quote.is_none() && b"\"'".contains(&byte) {
                quote = quote.xor(Some(byte));
            }
            byte == b'>' && quote.is_none()
        });

        let tag;
        (tag, rest) = inside.split_at(end.unwrap_or(inside.len()));
        depth = if tag.starts_with('/') {
            depth.saturating_sub(1)
        } else {
            depth + usize::from(!tag.ends_with('/'))
        };
        if depth > MAX_DEPTH {
            let line = text[..text.len() - rest.len()].lines().count();
            return Err(ReadError {
                line,
                message: format!("elements are nested more than {MAX_DEPTH} deep"),
            });
        }
    }
    Ok(())
}

/// A comment within `<text>` would split the text in two, so such a label counts as having none.
/// PIPE has `<value>` in its place.
pub(super) fn text_of<'a>(label: Node<'a, 'a>) -> Option<&'a str> {
    child(label, "text")
        .or_else(|| child(label, "value"))
        .filter(|text| text.children().count() == 1)?
        .text()
        .map(str::trim)
}

pub(super) fn child<'a>(node: Node<'a, 'a>, name: &str) -> Option<Node<'a, 'a>> {
    node.children().find(|child| tag(*child) == name)
}

pub(super) fn attribute<'a>(node: Node<'a, 'a>, name: &str) -> Result<&'a str, ReadError> {
    node.attribute(name).ok_or_else(|| error(node, format!("<{}> needs the attribute `{name}`", tag(node))))
}

pub(super) fn tag<'a>(node: Node<'a, 'a>) -> &'a str {
    node.tag_name().name()
}

pub(super) fn error(node: Node<'_, '_>, message: String) -> ReadError {
    ReadError { line: line_of(node), message }
}

pub(super) fn line_of(node: Node<'_, '_>) -> usize {
    node.document().text_pos_at(node.range().start).row as usize
}

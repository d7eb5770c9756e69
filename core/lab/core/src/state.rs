//! Formats the state of a node with one field per line and aligned values.
//!
//! `{:#?}` puts each bracket on a line of its own, and a server of Raft takes a hundred lines. This reads
//! that text and needs no types, so it serves every algorithm.
use std::{fmt, iter};

/// A field of a state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    /// `id`, or `persistent.log` for a field within a field.
    pub name: String,
    /// Several lines, if it is a long list.
    pub value: Vec<String>,
}

/// The width at which a value is wrapped.
const MAX_WIDTH: usize = 72;

/// Parses a state that was printed with `{:#?}` into fields. Unparsable text becomes one field without a
/// name.
pub fn fields(state: &str) -> Vec<Field> {
    let mut parser = Parser { unread: state };
    let value = match parser.value() {
        Some(value) if parser.unread.trim().is_empty() => value,
        _ => return vec![Field { name: String::new(), value: state.lines().map(str::to_owned).collect() }],
    };

    let mut fields = Vec::new();
    let (inner, _) = value.innermost();
    match inner.group() {
        Some(group) if group.is_struct() => {
            for item in &group.items {
                item.push_fields("", &mut fields);
            }
        }
        _ => fields.push(Field { name: String::new(), value: vec![value.to_string()] }),
    }
    fields
}

/// Formats the fields as lines, with their values aligned.
pub fn lines(fields: &[Field]) -> Vec<String> {
    let width = fields.iter().map(|field| field.name.chars().count()).max().unwrap_or_default();
    let gap = if width == 0 { "" } else { "  " };
    let rows = fields.iter().flat_map(|Field { name, value }| {
        let names = iter::once(name.as_str()).chain(iter::repeat(""));
        names.zip(value).map(|(name, value)| format!("{name:<width$}{gap}{value}"))
    });
    rows.collect()
}

/// A value is a sequence of texts and groups in brackets. `Index(1)..Index(4)` has two of each.
#[derive(Debug, Default)]
struct Value(Vec<Part>);

#[derive(Debug)]
enum Part {
    Text(String),
    Group(Group),
}

#[derive(Debug)]
struct Group {
    open: char,
    items: Vec<Item>,
    close: char,
}

#[derive(Debug)]
struct Item {
    /// The name of a field, or the key of a map.
    key: Option<Value>,
    value: Value,
}

struct Parser<'a> {
    unread: &'a str,
}

impl Parser<'_> {
    /// Reads up to the end of a value: a comma, a closing bracket, or the colon after a key. `None`: a
    /// bracket is missing.
    fn value(&mut self) -> Option<Value> {
        let mut parts = Vec::new();
        loop {
            let text = self.text();
            let close = match self.unread.chars().next() {
                Some('{') => '}',
                Some('(') => ')',
                Some('[') => ']',
                _ => {
                    if !text.trim().is_empty() {
                        parts.push(Part::Text(text.trim_end().to_owned()));
                    }
                    return Some(Value(parts));
                }
            };
            if !text.is_empty() {
                parts.push(Part::Text(text));
            }

            let open = self.unread.chars().next()?;
            self.unread = &self.unread[1..];
            let items = self.items(close)?;
            parts.push(Part::Group(Group { open, items, close }));
        }
    }

    /// Reads the items of a group, and the bracket `close` that ends it.
    fn items(&mut self, close: char) -> Option<Vec<Item>> {
        let mut items = Vec::new();
        loop {
            self.unread = self.unread.trim_start();
            if let Some(rest) = self.unread.strip_prefix(close) {
                self.unread = rest;
                return Some(items);
            }

            let mut item = Item { key: None, value: self.value()? };
            if let Some(rest) = self.unread.strip_prefix(':') {
                self.unread = rest;
                item = Item { key: Some(item.value), value: self.value()? };
            }
            items.push(item);

            self.unread = self.unread.trim_start();
            match self.unread.strip_prefix(',') {
                Some(rest) => self.unread = rest,
                None if self.unread.starts_with(close) => {}
                None => return None,
            }
        }
    }

    /// Reads text up to the next bracket. Brackets inside quotation marks count as text.
    fn text(&mut self) -> String {
        let text = self.unread.trim_start();
        let mut end = text.len();
        let mut is_quoted = false;
        let mut letters = text.char_indices().peekable();
        while let Some((index, letter)) = letters.next() {
            let next = letters.peek().map(|(_, next)| *next);
            match letter {
                // An escaped character, such as `\"`, does not end the string.
                '\\' if is_quoted => {
                    letters.next();
                }
                '"' => is_quoted = !is_quoted,
                _ if is_quoted => {}
                // Only a colon before whitespace separates a key from its value. Any other, as in `a::b`, is
                // text.
                ':' if !next.is_some_and(char::is_whitespace) => {}
                '{' | '}' | '(' | ')' | '[' | ']' | ',' | ':' => {
                    end = index;
                    break;
                }
                _ => {}
            }
        }

        self.unread = &text[end..];
        text[..end].to_owned()
    }
}

impl Value {
    /// Returns the group in brackets if the value is only that group, or a name and that group: `[…]`,
    /// `Some(…)`.
    fn group(&self) -> Option<&Group> {
        match &self.0[..] {
            [Part::Group(group)] | [Part::Text(_), Part::Group(group)] => Some(group),
            _ => None,
        }
    }

    fn name(&self) -> &str {
        match self.0.first() {
            Some(Part::Text(name)) => name.trim_end(),
            _ => "",
        }
    }

    /// Returns the innermost value of wrappers such as `Stable(Persistent(…))`, and the names of the wrappers
    /// and the value.
    fn innermost(&self) -> (&Value, Vec<&str>) {
        let mut value = self;
        let mut names = vec![self.name()];
        while let Some(Group { open: '(', items, .. }) = value.group()
            && let [Item { key: None, value: inner }] = &items[..]
            && inner.group().is_some()
        {
            value = inner;
            names.push(inner.name());
        }
        (value, names)
    }
}

impl Group {
    /// Returns whether this is a struct with named fields, as opposed to a map.
    fn is_struct(&self) -> bool {
        // Structs and maps both print in braces, so only the form of the keys tells them apart.
        let is_name = |item: &Item| {
            let key = item.key.as_ref().map(Value::name).unwrap_or_default();
            key.starts_with(|first: char| first.is_ascii_lowercase() || first == '_')
                && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        };
        self.open == '{' && !self.items.is_empty() && self.items.iter().all(is_name)
    }
}

impl Item {
    /// Adds this field, or, if its value is a struct, the fields of that.
    fn push_fields(&self, within: &str, fields: &mut Vec<Field>) {
        let key = self.key.as_ref().map(Value::to_string).unwrap_or_default();
        let name = if within.is_empty() { key.clone() } else { format!("{within}.{key}") };
        let (value, names) = self.value.innermost();
        // The type name in `config: Config` is redundant, but the variant in `role: Leader` is not.
        let is_type_implied = names.iter().any(|name| is_type_of(name, &key));
        let variant =
            names.first().filter(|name| !is_type_implied && !name.is_empty()).map(|name| (*name).to_owned());

        let line = self.short_value();
        match value.group() {
            Some(group) if group.is_struct() => {
                fields.extend(variant.map(|variant| Field { name: name.clone(), value: vec![variant] }));
                for item in &group.items {
                    item.push_fields(&name, fields);
                }
            }
            Some(group) if line.chars().count() > MAX_WIDTH => {
                let items = group.items.iter().flat_map(|item| wrap_line(&item.to_string()));
                fields.push(Field { name, value: variant.into_iter().chain(items).collect() });
            }
            _ => fields.push(Field { name, value: wrap_line(&line) }),
        }
    }

    /// Returns the value without the name of its type, if the key says the same: `current_term: Term(2)`
    /// is 2.
    fn short_value(&self) -> String {
        let key = self.key.as_ref().map(Value::to_string).unwrap_or_default();
        match (&self.value.0[..], self.value.group()) {
            ([Part::Text(name), _], Some(Group { open: '(', items, .. }))
                if is_type_of(name, &key) && items.len() == 1 =>
            {
                items[0].to_string()
            }
            ([Part::Text(name), Part::Group(group)], _) if is_type_of(name, &key) => group.to_string(),
            _ => self.value.to_string(),
        }
    }
}

/// Returns whether a field's name implies this type, as `match_index` implies `Index`.
fn is_type_of(name: &str, field: &str) -> bool {
    let field = field.replace('_', "");
    !name.trim().is_empty() && field.ends_with(&name.trim().to_ascii_lowercase())
}

/// Cuts a long line after commas.
fn wrap_line(line: &str) -> Vec<String> {
    let mut lines = vec![String::new()];
    for part in line.split_inclusive(", ") {
        let last = lines.last().map_or(0, |last| last.chars().count());
        if last > 0 && last + part.trim_end().chars().count() > MAX_WIDTH {
            lines.push("  ".to_owned());
        }
        if let Some(last) = lines.last_mut() {
            *last += part;
        }
    }
    lines.iter().map(|line| line.trim_end().to_owned()).collect()
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_number = |group: &Group| match &group.items[..] {
            [Item { key: None, value }] => value.name().parse::<u64>().is_ok(),
            _ => false,
        };

        let mut parts = self.0.iter().peekable();
        while let Some(part) = parts.next() {
            match (part, parts.peek()) {
                // Nodes and clients print as `n1` and `c1`, as they do elsewhere.
                (Part::Text(name), Some(Part::Group(id))) if name.ends_with("NodeId") && is_number(id) => {
                    write!(f, "{}n{}", name.trim_end_matches("NodeId"), id.items[0])?;
                    parts.next();
                }
                (Part::Text(name), Some(Part::Group(id))) if name.ends_with("ClientId") && is_number(id) => {
                    write!(f, "{}c{}", name.trim_end_matches("ClientId"), id.items[0])?;
                    parts.next();
                }
                (Part::Text(text), _) => f.write_str(text)?,
                (Part::Group(group), _) => group.fmt(f)?,
            }
        }
        Ok(())
    }
}

impl fmt::Display for Group {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let items: Vec<String> = self.items.iter().map(Item::to_string).collect();
        let pad = if self.is_struct() { " " } else { "" };
        write!(f, "{}{pad}{}{pad}{}", self.open, items.join(", "), self.close)
    }
}

impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.key {
            Some(key) => write!(f, "{key}: {}", self.short_value()),
            None => self.value.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use synod_protocol::{ClientId, NodeId};

    use super::*;

    #[derive(Debug)]
    #[allow(dead_code, reason = "they are printed")]
    struct Server {
        id: NodeId,
        current_term: Term,
        role: Role,
        sessions: BTreeMap<ClientId, (u64, &'static str)>,
        members: std::ops::Range<NodeId>,
        log: Vec<Option<Term>>,
    }

    #[derive(Clone, Copy, Debug)]
    #[allow(dead_code, reason = "it is printed")]
    struct Term(u64);

    #[derive(Debug)]
    #[allow(dead_code, reason = "it is printed")]
    enum Role {
        Leader(Leadership),
    }

    #[derive(Debug)]
    #[allow(dead_code, reason = "they are printed")]
    struct Leadership {
        matched: Vec<(NodeId, u64)>,
        reads: Vec<u64>,
    }

    #[test]
    fn a_state_is_a_field_a_line() {
        let matched = (1..=9).map(|node| (NodeId(node), 1_000_000)).collect();
        let server = Server {
            id: NodeId(1),
            current_term: Term(2),
            role: Role::Leader(Leadership { matched, reads: vec![] }),
            sessions: BTreeMap::from([(ClientId(4), (7, "a {\"b\", c: ("))]),
            members: NodeId(1)..NodeId(10),
            log: vec![Some(Term(1)), None],
        };

        let text = lines(&fields(&format!("{server:#?}")));
        assert_eq!(
            text,
            [
                "id            n1",
                "current_term  2",
                "role          Leader",
                "role.matched  (n1, 1000000)",
                "              (n2, 1000000)",
                "              (n3, 1000000)",
                "              (n4, 1000000)",
                "              (n5, 1000000)",
                "              (n6, 1000000)",
                "              (n7, 1000000)",
                "              (n8, 1000000)",
                "              (n9, 1000000)",
                "role.reads    []",
                r#"sessions      {c4: (7, "a {\"b\", c: (")}"#,
                "members       n1..n10",
                "log           [Some(Term(1)), None]",
            ]
        );
    }

    #[test]
    fn what_has_no_fields_stays_as_it_is() {
        for text in ["it is down", "7", "Idle", "a ) b"] {
            assert_eq!(lines(&fields(text)), text.lines().collect::<Vec<_>>(), "{text}");
        }
    }
}

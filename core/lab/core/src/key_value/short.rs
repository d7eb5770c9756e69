//! A short syntax for the store's commands, such as `x=1`. The timeline shows it, and the debugger parses it.
use synod_kv::{Command, Key, Value};

/// The names of the keys 0, 1 and 2. The others are `k3`, `k4`, and so on.
const NAMES: [&str; 3] = ["x", "y", "z"];

const EXAMPLES: &str = "x=1, get x, y+=a, z=\"a b\", delete z, cas k3 1 2";

/// Returns the short name of a key: `x`, `y`, `z`, `k3`, and so on.
pub fn name(key: Key) -> String {
    let name = usize::try_from(key).ok().and_then(|key| NAMES.get(key));
    name.map_or_else(|| format!("k{key}"), |name| (*name).to_owned())
}

/// Returns the key with this name or number.
pub fn key(name: &str) -> Option<Key> {
    let name = name.trim();
    let named = NAMES.iter().position(|known| *known == name).map(|key| key as Key);
    named.or_else(|| name.strip_prefix('k').unwrap_or(name).parse().ok())
}

/// Formats a command as a person types it, such as `x=1` or `get x`.
pub fn written(command: &Command) -> String {
    let key = name(command.key());
    match command {
        Command::Get { .. } => format!("get {key}"),
        Command::Put { value, .. } => format!("{key}={value}"),
        Command::Delete { .. } => format!("delete {key}"),
        Command::Append { text, .. } => format!("{key}+={text}"),
        Command::Cas { from, to, .. } => format!("cas {key} {from} {to}"),
        Command::Named { .. } | Command::List { .. } | Command::Load { .. } => command.to_string(),
    }
}

/// Parses a command in the syntax of [`written`], or in that of diagrams: `put 0 1`.
///
/// # Errors
/// Fails if the text is not a command. The error lists examples.
pub fn parse_request(text: &str) -> Result<Command, String> {
    parse(text).ok_or_else(|| EXAMPLES.to_owned())
}

fn parse(text: &str) -> Option<Command> {
    // `key=value` is a put, and `key+=text` is an append.
    if let Some((left, right)) = text.split_once('=') {
        return Some(match left.strip_suffix('+') {
            Some(left) => Command::Append { key: key(left)?, text: unquoted(right)? },
            None => Command::Put { key: key(left)?, value: value(right)? },
        });
    }
    Some(match text.split_whitespace().collect::<Vec<_>>()[..] {
        [name] | ["get", name] => Command::Get { key: key(name)? },
        ["delete", name] => Command::Delete { key: key(name)? },
        ["put", name, to] => Command::Put { key: key(name)?, value: value(to)? },
        ["append", name, text] => Command::Append { key: key(name)?, text: unquoted(text)? },
        ["cas", name, from, to] => Command::Cas { key: key(name)?, from: value(from)?, to: value(to)? },
        _ => return None,
    })
}

fn value(text: &str) -> Option<Value> {
    match text.trim().parse() {
        Ok(number) => Some(Value::Number(number)),
        // `1.` and `1.5` are no whole numbers, and were hardly meant as texts.
        Err(_) if text.trim().parse::<f64>().is_ok_and(f64::is_finite) => None,
        Err(_) => unquoted(text).map(Value::Text),
    }
}

/// Reads a text in quotes, or a single word. Anything else is probably two requests, or a slip.
fn unquoted(text: &str) -> Option<String> {
    let text = text.trim();
    if let Some(inside) = text.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        return (!inside.contains('"')).then(|| inside.to_owned());
    }

    let is_separator = |letter: char| letter.is_whitespace() || ",;=\"'".contains(letter);
    (!text.is_empty() && !text.contains(is_separator)).then(|| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_typed_is_written_the_same_way() {
        for text in EXAMPLES.split(", ").chain(["x=-3", "y=\"two words\""]) {
            assert_eq!(parse_request(text).as_ref().map(written).as_deref(), Ok(text));
        }
        for text in ["x = 1", "put 0 1", "k0=1"] {
            assert_eq!(parse_request(text), Ok(Command::Put { key: 0, value: Value::Number(1) }), "{text}");
        }
        for text in
            ["", "x=", "=1", "w=1", "x==1", "x=1, y=2", "get", "k99999999999999999999=1"].into_iter().chain([
                "x=1, get x",
                "x=1 get x",
                "x=1;",
                "x=1.",
                "x='a'",
                "y+=a b",
                "put x 1,",
                "x=\"a",
                "x=\"a\", y=\"b\"",
            ])
        {
            assert_eq!(parse_request(text), Err(EXAMPLES.to_owned()), "{text}");
        }
    }
}

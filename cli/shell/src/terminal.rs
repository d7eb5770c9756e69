//! Keeps a user's text from controlling the terminal that shows it.
use std::{
    borrow::Cow,
    fmt,
    hash::{BuildHasher, RandomState},
    io::{self, Write},
    sync::LazyLock,
};

/// Synod's own styles begin with this. Its number is random, so a user's text cannot imitate it. A terminal that
/// gets the sequence without [`escape`] ignores the number.
static STYLE_START: LazyLock<String> =
    LazyLock::new(|| format!("\x1b[1{:09};0;", RandomState::new().hash_one(()) % 1_000_000_000));

/// A style that [`escape`] lets pass in this process, given by its ANSI parameters. `{style}` begins it, and
/// `{style:#}` ends it. The default style writes nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct Style(pub &'static str);

impl fmt::Display for Style {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return Ok(());
        }
        let parameters = if out.alternate() { "0" } else { self.0 };
        write!(out, "{}{parameters}m", *STYLE_START)
    }
}

/// Says whether a character moves the cursor, begins a command, or reorders the text around it.
pub fn is_control(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Writes each control character as `\u001b`, except tabs, line ends and a [`Style`]. JSON keeps its meaning.
pub fn escape(text: &str) -> Cow<'_, str> {
    let mut escaped = String::new();
    let mut done = 0;
    for (at, letter) in text.char_indices().filter(|(_, letter)| is_control(*letter)) {
        let rest = &text[at..];
        if rest.starts_with(&*STYLE_START) {
            escaped += &format!("{}\x1b[", &text[done..at]);
            done = at + STYLE_START.len();
        } else if !["\n", "\r\n", "\t"].iter().any(|allowed| rest.starts_with(allowed)) {
            escaped += &format!("{}\\u{:04x}", &text[done..at], u32::from(letter));
            done = at + letter.len_utf8();
        }
    }
    if done == 0 { text.into() } else { (escaped + &text[done..]).into() }
}

/// Wraps a stream, and [escapes](escape) all text that is written to it.
#[derive(Debug)]
pub struct Escaping<W>(pub W);

impl<W: Write> Write for Escaping<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write_all(escape(&String::from_utf8_lossy(bytes)).as_bytes()).map(|()| bytes.len())
    }

    /// A style is formatted in several pieces, and must be recognised whole.
    fn write_fmt(&mut self, text: fmt::Arguments<'_>) -> io::Result<()> {
        self.write_all(text.to_string().as_bytes())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_own_styles_and_line_ends_pass() {
        let bold = super::Style("1");
        let text = format!("{bold}é{bold:#}\t\r\n\x1b]0;a\x07\x1b[32m\r\u{9b}\u{202e}.");
        let escaped = r"\u001b]0;a\u0007\u001b[32m\u000d\u009b\u202e.";
        assert_eq!(super::escape(&text), format!("\x1b[1mé\x1b[0m\t\r\n{escaped}"));
    }
}

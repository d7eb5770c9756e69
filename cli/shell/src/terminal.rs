//! Keeps a user's text from controlling the terminal that shows it.
use std::{
    borrow::Cow,
    fmt,
    io::{self, Write},
};

/// These are the sequences of Synod's own styles: reset, bold, dim, red, green and yellow.
const STYLES: [&str; 6] = ["\x1b[0m", "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[32m", "\x1b[33m"];

/// Says whether a character moves the cursor, begins a command, or reorders the text around it.
pub fn is_control(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Writes each control character as `\u001b`, except tabs, line ends and Synod's styles. JSON keeps its meaning.
pub fn escape(text: &str) -> Cow<'_, str> {
    let mut escaped = String::new();
    let mut done = 0;
    for (at, letter) in text.char_indices().filter(|(_, letter)| is_control(*letter)) {
        let is_allowed =
            ["\n", "\r\n", "\t"].iter().chain(&STYLES).any(|start| text[at..].starts_with(start));
        if !is_allowed {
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
    fn only_styles_and_line_ends_pass() {
        let text = "\x1b[1mé\x1b[0m\t\r\n\x1b]0;a\x07\x1b[8m\r\u{9b}\u{202e}.";
        let escaped = r"\u001b]0;a\u0007\u001b[8m\u000d\u009b\u202e.";
        assert_eq!(super::escape(text), format!("\x1b[1mé\x1b[0m\t\r\n{escaped}"));
    }
}

//! All text that was ever inserted, addressed by characters.

/// A lookup walks over fewer characters than this, however long the text is.
const CHARS_PER_MARK: usize = 32;

#[derive(Clone, Debug, Default)]
pub(crate) struct Inserted {
    text: String,
    /// The length of `text` in characters.
    len: usize,
    /// The byte offset of every [`CHARS_PER_MARK`]th character.
    marks: Vec<usize>,
}

impl Inserted {
    /// Returns the number of characters.
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn push(&mut self, text: &str) {
        for (byte, _) in text.char_indices() {
            if self.len.is_multiple_of(CHARS_PER_MARK) {
                self.marks.push(self.text.len() + byte);
            }
            self.len += 1;
        }
        self.text.push_str(text);
    }

    /// Returns `count` characters from this one on. They must exist.
    pub(crate) fn get(&self, start: usize, count: u32) -> &str {
        &self.text[self.byte_of(start)..self.byte_of(start + count as usize)]
    }

    fn byte_of(&self, char: usize) -> usize {
        if char == self.len {
            return self.text.len();
        }
        let mark = self.marks[char / CHARS_PER_MARK];
        mark + split_chars(&self.text[mark..], (char % CHARS_PER_MARK) as u32).0.len()
    }
}

/// Splits a text after `count` characters, or at its end. This walks over those characters.
pub(crate) fn split_chars(text: &str, count: u32) -> (&str, &str) {
    text.split_at(text.char_indices().nth(count as usize).map_or(text.len(), |(byte, _)| byte))
}

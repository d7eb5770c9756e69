//! Joins the names of a state machine and an algorithm at compile time, because `Algorithm::NAME` is a
//! constant.
use super::Workload;

const MAX_BYTES: usize = 64;

/// A name such as `bank-raft`.
#[derive(Debug)]
pub struct Name {
    bytes: [u8; MAX_BYTES],
    length: usize,
}

impl Name {
    /// # Panics
    /// The name is empty, too long, or does not fit a command line. That is an error at compile time.
    pub const fn of<M: Workload>(suffix: &str) -> Name {
        let empty = Name { bytes: [0; MAX_BYTES], length: 0 };
        match M::FULL_NAME {
            Some(name) => empty.with(name),
            None => empty.with(M::NAME).with(suffix),
        }
    }

    const fn with(mut self, part: &str) -> Name {
        assert!(
            !part.is_empty() && self.length + part.len() <= MAX_BYTES,
            "the name must have 1 to 64 characters, with the algorithm's"
        );
        let mut rest = part.as_bytes();
        while let [byte, after @ ..] = rest {
            let is_plain = byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
            assert!(is_plain, "`Workload::NAME` may have only letters, digits, `-`, `_` and `.`");
            self.bytes[self.length] = *byte;
            self.length += 1;
            rest = after;
        }
        self
    }

    /// Returns the name as text.
    pub const fn as_str(&self) -> &str {
        match str::from_utf8(self.bytes.split_at(self.length).0) {
            Ok(name) => name,
            Err(_) => panic!("it is ASCII"),
        }
    }
}

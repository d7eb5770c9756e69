//! A link to the playground as an argument of the program. The page reads the link itself, so this only finds
//! its mistakes early.
use percent_encoding::percent_decode_str;

/// The parts that `address.js` of the debugger's page knows.
const PARTS: [&str; 10] = ["algorithm", "nodes", "seed", "lesson", "guide", "at", "try", "code", "set", "do"];

/// The fragment of a link, without its `#`.
#[derive(Debug)]
pub struct Link<'a>(pub(crate) &'a str);

impl<'a> Link<'a> {
    /// Takes a whole link, or its fragment with or without the `#`. Returns `None` for any other text.
    pub fn parse(text: &'a str) -> Option<Link<'a>> {
        let (is_marked, fragment) = text.split_once('#').map_or((false, text), |(_, rest)| (true, rest));
        let (first, _) = fragment.split_once('=')?;
        (is_marked || PARTS.contains(&first)).then_some(Link(fragment.trim()))
    }

    /// Returns the fragment with its `#`, as one word.
    pub(crate) fn fragment(&self) -> Result<String, String> {
        if self.0.rsplit_once('%').is_some_and(|(_, escape)| escape.len() < 2) {
            return Err("it ends within an escape, so it was cut short; copy all of it".to_owned());
        }
        if self.word("do").is_some_and(|first| first.starts_with("file ")) {
            return Err("it continues a file; name that file, and put the link's part from # on after the printed address".to_owned());
        }
        match self.parts().find(|(name, _)| !PARTS.contains(name)) {
            Some((name, _)) => Err(format!("it has “{name}”, and can have {}", PARTS.join(", "))),
            None => Ok(format!("#{}", self.0.replace(char::is_whitespace, "+"))),
        }
    }

    pub(crate) fn list(&self, name: &str) -> Vec<String> {
        let values = self.parts().filter(|(it, _)| *it == name).last().map_or("", |(_, values)| values);
        values
            .split(',')
            .filter(|it| !it.is_empty())
            .map(|it| percent_decoded(&it.replace('+', " ")))
            .collect()
    }

    pub(crate) fn word(&self, name: &str) -> Option<String> {
        self.list(name).into_iter().next()
    }

    fn parts(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.0
            .split('&')
            .filter(|part| !part.is_empty())
            .map(|part| part.split_once('=').unwrap_or((part, "")))
    }
}

pub fn percent_decoded(text: &str) -> String {
    String::from_utf8_lossy(&percent_decode_str(text).collect::<Vec<u8>>()).into_owned()
}

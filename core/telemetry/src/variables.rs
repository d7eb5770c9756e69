//! Reads OpenTelemetry's environment variables, for real nodes and for the export of a simulated run.
//!
//! As the specification asks, an empty variable counts as unset, choices ignore case, and an invalid value is
//! ignored with a warning.
use std::time::Duration;

/// Reads environment variables, and collects a warning for each invalid one.
pub(crate) struct Variables<'a> {
    variable: &'a dyn Fn(&str) -> Option<String>,
    pub(crate) warnings: Vec<String>,
}

impl<'a> Variables<'a> {
    pub(crate) fn new(variable: &'a dyn Fn(&str) -> Option<String>) -> Self {
        Variables { variable, warnings: Vec::new() }
    }

    pub(crate) fn text(&self, name: &str) -> Option<String> {
        (self.variable)(name).map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
    }

    /// A warning does not quote the value, which may be a secret.
    pub(crate) fn parsed<T>(
        &mut self,
        name: &str,
        problem: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Option<T> {
        let value = parse(&self.text(name)?);
        if value.is_none() {
            self.warnings.push(format!("{name} is ignored: it is {problem}"));
        }
        value
    }

    pub(crate) fn millis(&mut self, name: &str) -> Option<Duration> {
        let millis = |text: &str| Some(Duration::from_millis(text.parse::<u32>().ok()?.into()));
        self.parsed(name, "not a number of milliseconds", millis)
    }

    pub(crate) fn choice(&mut self, name: &str, known: &[&'static str]) -> Option<&'static str> {
        self.parsed(name, &format!("none of {}", known.join(", ")), |text| find(known, text))
    }

    /// Reads a comma-separated list. Returns `None` if it contains no known choice.
    pub(crate) fn choices(&mut self, name: &str, known: &[&'static str]) -> Option<Vec<&'static str>> {
        let mut chosen = Vec::new();
        for word in self.text(name)?.split(',').map(str::trim).filter(|word| !word.is_empty()) {
            match find(known, word) {
                Some(choice) => chosen.push(choice),
                None => self
                    .warnings
                    .push(format!("{name}: {word:?} is ignored: it is none of {}", known.join(", "))),
            }
        }
        Some(chosen).filter(|chosen| !chosen.is_empty())
    }
}

fn find(known: &[&'static str], word: &str) -> Option<&'static str> {
    known.iter().copied().find(|choice| choice.eq_ignore_ascii_case(word))
}

//! A legend holds the user's declarations of what the names and values in a file mean. An error about an
//! ambiguous name or value names the flag that declares it.
use super::{columns::Meaning, truncate::brief};
use crate::function::{self, Function};

/// The meanings of a file's columns, operations and values. They outrank the reader's guesses.
///
/// Each method and field matches a flag of `synod lin`, and errors name those flags.
///
/// ```
/// # use synod_linearizability_histories as synod_linearizability;
/// use synod_linearizability::{History, Legend, ReadOptions};
///
/// let legend = Legend::default().column("who=client")?.operation("UPSERT=put")?;
/// let table = "who,op,key,value,start,end\nweb-1,UPSERT,x,007,10,20\n";
/// let history = History::read(table, &ReadOptions::default().legend(legend))?;
/// assert_eq!(history.describe(0), "client web-1: put(\"007\") of \"x\" → null [10, 20]");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default)]
pub struct Legend {
    /// An ignored column has no meaning.
    pub(super) columns: Vec<(String, Option<Meaning>)>,
    /// Each pattern comes with the name of an operation, or with `ignore`.
    pub(super) operations: Vec<(String, String)>,
    /// Each text comes with whether it stands for no value.
    pub(crate) values: Vec<(String, bool)>,
    /// Each pattern, such as `Some(*)`, comes with whether a result of that form stands for the text at its
    /// `*`.
    pub(crate) wrappers: Vec<(String, bool)>,
    /// Whether the caller can try each interpretation of an ambiguous value.
    #[doc(hidden)]
    pub lists_readings: bool,
    /// Whether `5`, `5.0` and `"5"` are one value. If this is unset, a file that mixes them is refused.
    pub loose_types: Option<bool>,
    /// Whether writes and deletes return something that is not to be checked, such as a revision.
    pub ignore_write_results: bool,
    /// Whether the result of a delete in a table says if the key existed, rather than being a return code.
    pub delete_counts: bool,
    /// Whether each row of a table counts as a client of its own.
    pub no_clients: bool,
    /// Whether the times of a table have a comma before their fraction.
    pub decimal_comma: bool,
}

/// A declaration for a [`Legend`] is malformed, or contradicts an earlier one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct LegendError(String);

impl Legend {
    /// Declares a column or member, as in `who=client`, `took=latency_ms` or `ttl=ignore`.
    pub fn column(mut self, declaration: &str) -> Result<Self, LegendError> {
        let how = format!("NAME=ROLE, where ROLE is one of {}, ignore", Meaning::roles());
        let parse = |role: &str| if role == "ignore" { Some(None) } else { Meaning::of_role(role).map(Some) };
        declare(&mut self.columns, "column", &bare(declaration), &how, parse)?;
        Ok(self)
    }

    /// Declares the name of an operation, as in `UPSERT=put` or `PING=ignore`. A `*` stands for any text.
    pub fn operation(mut self, declaration: &str) -> Result<Self, LegendError> {
        let how = format!("NAME=OPERATION, where OPERATION is one of {}, ignore", function::names());
        let parse =
            |name: &str| (name == "ignore" || Function::named(name).is_some()).then(|| name.to_owned());
        declare(&mut self.operations, "operation", &bare(declaration), &how, parse)?;
        Ok(self)
    }

    /// Declares that a text stands for no value, as in `N/A=absent`, or for itself, as in `N/A=literal`.
    /// With `Some(*)=unwrap`, the result `Some(5)` stands for 5.
    pub fn value(mut self, declaration: &str) -> Result<Self, LegendError> {
        if let Some((pattern, meaning @ ("unwrap" | "literal"))) = declaration.rsplit_once('=') {
            let unwraps = meaning == "unwrap";
            let parse = |_: &str| (!unwraps || pattern.contains('*')).then_some(unwraps);
            declare(
                &mut self.wrappers,
                "value",
                declaration,
                "a `*` for the value, as in Some(*)=unwrap",
                parse,
            )?;
            if unwraps {
                return Ok(self);
            }
        }

        let parse = |meaning: &str| ["absent", "literal"].contains(&meaning).then_some(meaning == "absent");
        declare(&mut self.values, "value", declaration, "TEXT=absent or TEXT=literal", parse)?;
        Ok(self)
    }

    /// Returns the declared meaning of a column: `None` if the legend does not mention the column, and
    /// `Some(None)` if it ignores the column.
    pub(super) fn role(&self, name: &str) -> Option<Option<Meaning>> {
        self.columns.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, role)| *role)
    }

    /// Returns how many words of a column the declarations reach, as `command.2=value` reaches three.
    pub(super) fn words(&self, name: &str) -> Option<usize> {
        let parts = self.columns.iter().filter_map(|(known, _)| known.rsplit_once('.'));
        let own = parts.filter(|(column, _)| column.eq_ignore_ascii_case(name));
        own.filter_map(|(_, index)| index.parse::<u8>().ok()).max().map(|last| usize::from(last) + 1)
    }

    /// Returns the declared meaning of a column, or else the one that its name suggests.
    pub(super) fn meaning(&self, name: &str) -> Option<Meaning> {
        self.role(name).unwrap_or_else(|| Meaning::of(name))
    }

    /// Returns the name under which the readers know an operation, or `None` if it is ignored.
    pub(super) fn function<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        if self.operations.is_empty() {
            return Some(name);
        }

        let find = |name: &str| self.operations.iter().find(|(pattern, _)| matches(pattern, name));
        // Errors name an operation as the model does, so `write` also stands for its synonym `SET`.
        let by_model = || Function::named(name).and_then(|function| find(function.name()));
        match find(name).or_else(by_model) {
            Some((_, known)) => Some(&**known).filter(|known| *known != "ignore"),
            None => Some(name),
        }
    }

    /// Returns whether a text stands for no value, if the user has said so either way.
    pub(crate) fn is_absent(&self, text: &str) -> Option<bool> {
        self.values.iter().find(|(known, _)| known == text).map(|(_, is_absent)| *is_absent)
    }
}

/// Names match in any case, and with or without the colon of a keyword.
fn bare(declaration: &str) -> String {
    declaration.trim().trim_start_matches(':').to_ascii_lowercase()
}

/// Parses `NAME=MEANING` and adds it to `declared`. `how` describes the syntax, for the error.
fn declare<T: PartialEq>(
    declared: &mut Vec<(String, T)>,
    option: &str,
    declaration: &str,
    how: &str,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<(), LegendError> {
    let parsed = declaration.rsplit_once('=').and_then(|(name, meaning)| Some((name, parse(meaning)?)));
    let (name, meaning) =
        parsed.ok_or_else(|| LegendError(format!("--{option} {declaration}: write {how}")))?;

    if declared.iter().any(|(other, earlier)| other == name && *earlier != meaning) {
        return Err(LegendError(format!("--{option} gives `{name}` two meanings; leave one of them out")));
    }
    declared.push((name.to_owned(), meaning));
    Ok(())
}

/// Returns whether a pattern matches a whole text, in any case. A `*` stands for any text.
pub fn matches(pattern: &str, text: &str) -> bool {
    let pattern = pattern.to_ascii_lowercase();
    let text = text.to_ascii_lowercase();
    let Some((first, others)) = pattern.split_once('*') else { return pattern == text };
    let (middle, last) = others.rsplit_once('*').unwrap_or(("", others));

    let Some(mut rest) = text.strip_prefix(first).and_then(|rest| rest.strip_suffix(last)) else {
        return false;
    };
    for part in middle.split('*') {
        let Some((_, after)) = rest.split_once(part) else { return false };
        rest = after;
    }
    true
}

/// Formats a flag such as `--column who=client` for a shell.
pub fn flag(option: &str, name: &str, meaning: &str) -> String {
    format!("--{option} {}", argument(&format!("{}={meaning}", brief(name))))
}

/// Quotes a text as one argument of a shell.
pub fn argument(text: &str) -> String {
    synod_cli_shell::quote(text).into_owned()
}

//! Maps an HTTP status code to the outcome of an operation.
//!
//! | code | read | write |
//! |---|---|---|
//! | 2xx | it found what the row says | it took effect |
//! | 404, 410 | there is no value | a delete took effect, and nothing else did |
//! | 409, 412 | it says nothing | a compare-and-set found something else, and nothing else took effect |
//! | other 4xx | it says nothing | it did not take effect |
//! | 408, 429, 499, all others, 0 | it says nothing | it may have taken effect |
//!
//! In a log without any 2xx, 0 may be an `errno`, so the user must say what it means.
use crate::{Output, function::Function};

/// The outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The operation took effect, and its row has the response.
    Answered,
    /// It took effect, and this is the response, whatever else the row says: the value may be the text of an
    /// error.
    AnsweredWith(Output),
    /// The operation changed nothing, and its client learned nothing.
    NoEffect,
    /// It may have taken effect at any time since its call.
    Unknown,
}

/// Returns whether a column has HTTP codes. Other numbers may be exit codes, of which 0 is a success; words
/// are checked one by one.
pub(super) fn are_codes<'a>(cells: impl Iterator<Item = &'a str>) -> bool {
    let mut has_code = false;
    for number in cells.filter_map(number) {
        match number {
            100..=599 => has_code = true,
            // Clients write 0 for a connection that failed.
            0 => {}
            _ => return false,
        }
    }
    has_code
}

/// Returns the code at the beginning of a cell such as `404`, `404 Not Found`, `HTTP/1.1 404`, or `404.0`, as
/// pandas writes it.
pub(super) fn number(cell: &str) -> Option<u64> {
    let code =
        cell.split_once(' ').filter(|(first, _)| first.starts_with("HTTP")).map_or(cell, |(_, code)| code);
    code.split([' ', '.']).next()?.parse().ok()
}

pub(super) fn outcome(code: u64, function: Function) -> Outcome {
    use Function::{Cas, Contains, Delete, DeleteMin, Deq, Get, GetVersioned, Pop, Read};
    match (code, function) {
        (200..=299, _) => Outcome::Answered,
        // A retried delete may find nothing because its first attempt took effect.
        (404 | 410, Read | Get | GetVersioned | Deq | Pop | DeleteMin | Delete) => {
            Outcome::AnsweredWith(Output::Null)
        }
        (404 | 410, Contains) | (409 | 412, Cas) => Outcome::AnsweredWith(Output::Bool(false)),
        // The server, or a proxy before it, gave up, or its client did (499): the request may have gone
        // through all the same.
        (408 | 429 | 499, _) => Outcome::Unknown,
        (400..=499, _) => Outcome::NoEffect,
        _ => Outcome::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_column_of_other_numbers_has_no_codes() {
        let are_codes = |cells: &[&str]| are_codes(cells.iter().copied());
        assert!(are_codes(&["200", "404 Not Found", "503.0", "0", "timeout"]));
        assert!(!are_codes(&["0", "0"]), "exit codes of programs that succeeded");
        assert!(!are_codes(&["200", "1"]));
        assert!(!are_codes(&["200", "1000"]));
        assert!(!are_codes(&["ok", "fail", "-1"]));
    }

    #[test]
    fn each_code_says_what_became_of_the_operation() {
        use Function::{Cas, Delete, Get, Put};
        let check = |code, function, expected: Outcome| {
            assert_eq!(outcome(code, function), expected, "{code} of {function:?}");
        };
        let null = || Outcome::AnsweredWith(Output::Null);
        for code in [200, 201, 204] {
            check(code, Put, Outcome::Answered);
            check(code, Get, Outcome::Answered);
        }
        for code in [404, 410] {
            check(code, Get, null());
            check(code, Delete, null());
            check(code, Put, Outcome::NoEffect);
            check(code, Cas, Outcome::NoEffect);
        }
        for code in [409, 412] {
            check(code, Cas, Outcome::AnsweredWith(Output::Bool(false)));
            check(code, Put, Outcome::NoEffect);
        }
        for code in [400, 403, 422] {
            check(code, Put, Outcome::NoEffect);
            check(code, Get, Outcome::NoEffect);
        }
        for code in [0, 100, 307, 408, 429, 499, 500, 503, 504] {
            check(code, Put, Outcome::Unknown);
            check(code, Get, Outcome::Unknown);
        }
    }
}

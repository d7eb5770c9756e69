//! Parses tables as spreadsheets and scripts write them (RFC 4180), with commas, semicolons or tabs, or as databases and Markdown draw
//! them, with bars.
//!
//! A title may stand above the header, columns may have no name, and rows may end with a separator: spreadsheets and libraries write all
//! of that.
use super::{columns::Column, edn::brief};
use crate::{HistoryError, function::Function};

/// A table, from its header on.
#[derive(Clone, Debug)]
pub(super) struct Csv<'a> {
    separator: char,
    /// The line of the header.
    pub(super) line: usize,
    /// The names of the columns. Some may be empty.
    pub(super) names: Vec<String>,
    /// Whether one column has clients, and one operations.
    pub(super) is_of_operations: bool,
    rows: &'a str,
}

/// A row, and the line in which it begins. A cell with nothing in it is `None`.
pub(super) type Record = (usize, Vec<Option<String>>);

/// How many lines of a text are searched for the header.
const LINES: usize = 20;

impl<'a> Csv<'a> {
    /// Parses a text as a table, if it has a header: the first line that names clients and operations, or else the first line.
    pub(super) fn of(text: &'a str) -> Option<Csv<'a>> {
        if text.trim_start().starts_with(['{', '[']) {
            return None;
        }
        let mut first = None;
        let mut is_blank_above = true;
        let mut rest = text;
        for line in 1..=LINES {
            let (row, rows) = rest.split_once('\n').unwrap_or((rest, ""));
            if let Some((separator, names)) = names(row) {
                let has = |column| names.iter().any(|name| Column::named(name) == Some(column));
                let is_of_operations = has(Column::Client) && has(Column::Op);
                let csv = Csv { separator, line, names, is_of_operations, rows };
                if is_of_operations {
                    return Some(csv);
                }
                first = first.or(Some(csv).filter(|_| is_blank_above));
            }
            is_blank_above &= row.trim().is_empty();
            rest = rows;
        }
        first
    }

    /// Returns how many lines stand above the header.
    pub(super) fn titles(&self, text: &str) -> usize {
        text.lines().take(self.line - 1).filter(|line| !line.trim().is_empty()).count()
    }

    /// Returns all non-empty rows. It skips the repeated headers of concatenated files.
    pub(super) fn records(&mut self) -> Result<Vec<Record>, HistoryError> {
        let mut reader = Reader { rest: self.rows, line: self.line + 1, separator: self.separator };
        let mut records = Vec::new();
        while let Some((line, mut cells)) = reader.record()? {
            while cells.pop_if(|last| last.is_none()).is_some() {}
            let is_header = || {
                let name = |cell: &Option<String>| cell.clone().unwrap_or_default();
                cells.iter().map(name).eq(self.names.iter().take(cells.len()).cloned())
            };
            if !cells.is_empty() && !is_header() && !is_decoration(&cells) {
                records.push((line, cells));
            }
        }
        let width = self.names.len();
        if self.lacks_first_name(&records) {
            self.names.insert(0, String::new());
        }
        match records.iter().find(|(_, cells)| cells.len() > self.names.len()) {
            None => Ok(records),
            Some(&(line, ref cells)) => {
                let last = brief(cells.last().and_then(Option::as_deref).unwrap_or_default());
                let reason = format!(
                    "this row has {} cells and the header {width}, so `{last}` belongs to no column; put quotes around a \
                     value with a `{}` in it, or give the column a name",
                    cells.len(),
                    self.separator
                );
                Err(HistoryError::NoOperation { line, reason })
            }
        }
    }

    /// Returns whether the header has no place for the first column. R writes the names of rows there.
    fn lacks_first_name(&self, records: &[Record]) -> bool {
        let is_operation = |cells: &[Option<String>], index: usize| {
            cells.get(index).and_then(Option::as_deref).is_some_and(|name| Function::named(name).is_some())
        };
        let Some(op) = self.names.iter().position(|name| Column::named(name) == Some(Column::Op)) else {
            return false;
        };
        let is_moved = |(_, cells): &Record| !is_operation(cells, op) && is_operation(cells, op + 1);
        !records.is_empty() && records.iter().all(is_moved)
    }
}

/// Returns the separator and the names of a header.
fn names(row: &str) -> Option<(char, Vec<String>)> {
    let is_name = |name: &String| {
        let is_letter = |letter: char| letter.is_alphanumeric() || "_- ().:#%/".contains(letter);
        name.chars().all(is_letter) && !name.starts_with(':')
    };
    [',', ';', '\t', '|'].into_iter().find_map(|separator| {
        if row.matches(separator).count() < 2 {
            return None;
        }
        let (_, cells) = Reader { rest: row, line: 1, separator }.record().ok()??;
        let names = cells.into_iter().map(|name| name.unwrap_or_default().trim().to_owned());
        let names = names.collect::<Vec<_>>();
        let named = names.iter().filter(|name| !name.is_empty()).count();
        (named > 1 && names.iter().all(is_name)).then_some((separator, names))
    })
}

/// Returns whether a row is no data, but a line under the header, or the count of rows that a database writes below them.
fn is_decoration(cells: &[Option<String>]) -> bool {
    let is_line = |cell: &String| cell.chars().all(|letter| "-=+:".contains(letter));
    let is_count =
        |cell: &String| cell.starts_with('(') && (cell.ends_with(" row)") || cell.ends_with(" rows)"));
    cells.iter().flatten().all(is_line) || matches!(cells, [Some(cell)] if is_count(cell))
}

/// Reads row after row. A cell in quotes may go over several lines.
struct Reader<'a> {
    rest: &'a str,
    line: usize,
    separator: char,
}

impl Reader<'_> {
    fn record(&mut self) -> Result<Option<Record>, HistoryError> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        let first = self.line;
        let mut cells = Vec::new();
        loop {
            cells.push(self.cell()?);
            let mut rest = self.rest.chars();
            let next = rest.next();
            self.rest = rest.as_str();
            if next != Some(self.separator) {
                self.line += 1;
                return Ok(Some((first, cells)));
            }
        }
    }

    /// Reads up to the next separator, and trims blanks outside quotes.
    fn cell(&mut self) -> Result<Option<String>, HistoryError> {
        let separator = self.separator;
        let start = self.rest.trim_start_matches(|c: char| c.is_whitespace() && c != '\n' && c != separator);
        let mut text = None;
        if let Some(quoted) = start.strip_prefix('"') {
            self.rest = quoted;
            text = Some(self.quoted()?);
        }
        let end = self.rest.find([separator, '\n']).unwrap_or(self.rest.len());
        let (plain, rest) = self.rest.split_at(end);
        self.rest = rest;
        Ok(match text {
            Some(text) => Some(text + plain.trim()),
            None => Some(plain.trim()).filter(|cell| !is_nothing(cell)).map(str::to_owned),
        })
    }

    /// Reads up to the next quote that is not doubled.
    fn quoted(&mut self) -> Result<String, HistoryError> {
        let first = self.line;
        let mut text = String::new();
        loop {
            let Some((part, rest)) = self.rest.split_once('"') else {
                let reason = "this row has an unclosed quote; close it, or write a quote within quotes twice";
                return Err(HistoryError::NoOperation { line: first, reason: reason.to_owned() });
            };
            text += part;
            self.line += part.matches('\n').count();
            self.rest = rest;
            match rest.strip_prefix('"') {
                Some(rest) => self.rest = rest,
                None => return Ok(text),
            }
            text.push('"');
        }
    }
}

/// Returns whether a cell without quotes stands for no value.
pub(super) fn is_nothing(cell: &str) -> bool {
    ["", "null", "nil", "none"].iter().any(|nothing| cell.eq_ignore_ascii_case(nothing))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(text: &str, expected: &[(usize, &[&str])]) {
        let mut table = Csv::of(text).unwrap_or_else(|| panic!("{text}: no table"));
        let records = table.records().unwrap_or_else(|error| panic!("{text}: {error}"));
        let cell = |cell: &Option<String>| cell.clone().unwrap_or("-".to_owned());
        let rows: Vec<(usize, Vec<String>)> =
            records.iter().map(|(line, cells)| (*line, cells.iter().map(cell).collect())).collect();
        let expected: Vec<(usize, Vec<String>)> = expected
            .iter()
            .map(|(line, cells)| (*line, cells.iter().map(ToString::to_string).collect()))
            .collect();
        assert_eq!(rows, expected, "{text}");
    }

    #[test]
    fn a_row_has_its_cells() {
        check("client,op,value\n1, put ,x y\n\n2,get,\n", &[(2, &["1", "put", "x y"]), (4, &["2", "get"])]);
        check("client;op;value\r\n1;;NULL\r\n2;get;\"null\"\r\n", &[(2, &["1"]), (3, &["2", "get", "null"])]);
        check(
            "client,op,value\n1,put,\" a, \"\"b\"\"\n\"\n2, \"put\" ,\"\"",
            &[(2, &["1", "put", " a, \"b\"\n"]), (4, &["2", "put", ""])],
        );
        check("client,op,size\n1,put,5\" disk", &[(2, &["1", "put", "5\" disk"])]);
    }

    #[test]
    fn a_header_is_found_where_programs_write_it() {
        let row: &[&str] = &["1", "put", "5"];
        check("client,op,value,\n1,put,5,\n", &[(2, row)]);
        check(",client,op,value\n0,1,put,5\n", &[(2, &["0", "1", "put", "5"])]);
        check(
            "client,op,value\n0,1,put,5\n1,1,put,6\n",
            &[(2, &["0", "1", "put", "5"]), (3, &["1", "1", "put", "6"])],
        );
        check("sep=;\n\nRun 5, of today;;\nclient;op;value\n1;put;5\n", &[(5, row)]);
        check("client,op,value\n1,put,5\nclient,op,value\n1,put,5\n", &[(2, row), (4, row)]);
        check("|client|op|value|\n|---|:-:|--:|\n| 1 | put | 5 |\n", &[(3, &["-", "1", "put", "5"])]);
        check(
            " client | op  | value \n--------+-----+-------\n 1      | put |     5\n(1 row)\n",
            &[(3, row)],
        );
        for text in ["{\"a\":1,\"b\":2}", "0\t:invoke\t:read\tnil", "a,b\n1,2\n", ""] {
            assert!(Csv::of(text).is_none(), "{text}");
        }
    }

    #[test]
    fn a_row_that_does_not_fit_is_refused() {
        let refused = |text: &str| Csv::of(text).expect("a table").records().expect_err(text).to_string();
        assert_eq!(
            refused("client,op,value\n1,put,5\n1,put,6,7"),
            "line 3: this row has 4 cells and the header 3, so `7` belongs to no column; put quotes around a value with a `,` in \
             it, or give the column a name"
        );
        insta::assert_snapshot!(refused("client,op,value\n1,put,\"5\n\n"), @"line 2: this row has an unclosed quote; close it, or write a quote within quotes twice");
    }
}

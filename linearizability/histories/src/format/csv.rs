//! Parses tables as spreadsheets and scripts write them (RFC 4180), with commas, semicolons, tabs or blanks,
//! or as databases and Markdown draw them, with bars.
//!
//! A title may stand above the header, columns may have no name, and rows may end with a separator:
//! spreadsheets and libraries write all of that.
use super::{columns::Column, legend::Legend, sheet::Cell, truncate::brief};
use crate::{HistoryError, function::Function};

/// A table, from its header on.
#[derive(Clone, Debug)]
pub(super) struct Csv<'a> {
    /// The line of the header.
    pub(super) line: usize,
    /// The names of the columns. Some may be empty, and all are if the table has no header.
    pub(super) names: Vec<String>,
    /// Whether one column has clients, and one operations.
    pub(super) is_of_operations: bool,
    /// Whether blanks align the columns, and so are not part of the cells.
    is_padded: bool,
    rows: Reader<'a>,
}

/// The line in which a row begins, and its cells, which have no names yet.
pub(super) type Record = (usize, Vec<Cell>);

/// How many lines of a text are searched for the header.
const LINES: usize = 20;

impl<'a> Csv<'a> {
    /// Parses a text as a table. Its header is the first line with several known names, or else the first
    /// line that is not a comment.
    pub(super) fn of(text: &'a str, legend: &Legend) -> Option<Csv<'a>> {
        if text.trim_start().starts_with(['{', '[']) {
            return None;
        }

        let mut first = None;
        let mut is_blank_above = true;
        let mut rest = text;
        for line in 1..=LINES {
            let (row, below) = rest.split_once('\n').unwrap_or((rest, ""));
            if let Some((separator, cells)) = split(row) {
                let names: Vec<String> = cells.iter().map(|cell| trimmed(cell).to_owned()).collect();
                let known: Vec<Column> =
                    names.iter().filter_map(|name| Some(legend.meaning(name)?.column)).collect();
                let is_data = names.iter().any(|name| name.starts_with(char::is_numeric));
                let is_of_operations = known.contains(&Column::Client) && known.contains(&Column::Op);
                let is_padded = cells.iter().any(is_padded);
                let rows = Reader { rest: below, line: line + 1, separator };
                let mut csv = Csv { line, names, is_of_operations, is_padded, rows };

                let is_aligned =
                    || split(below.lines().next().unwrap_or_default()).is_some_and(|(next, _)| next == ' ');
                if (is_of_operations || known.len() > 2 && !is_data) && (separator != ' ' || is_aligned()) {
                    return Some(csv);
                }

                // A table without a header begins with its first row.
                if is_data {
                    csv.names.fill(String::new());
                    csv.rows = Reader { rest, line, separator };
                }
                if first.is_none() && is_blank_above && separator != ' ' && !row.starts_with("# ") {
                    first = Some(csv);
                }
            }
            is_blank_above &= row.trim().is_empty() || row.starts_with('#');
            rest = below;
        }
        first
    }

    pub(super) fn first_row(&self) -> Vec<Cell> {
        let (_, cells) = self.rows.clone().record().ok().flatten().unwrap_or_default();
        self.named(cells)
    }

    /// Names the cells of a row, and strips the blanks that only align them. A column without a name is
    /// called `column-1`, and so on.
    pub(super) fn named(&self, mut cells: Vec<Cell>) -> Vec<Cell> {
        cells.resize(self.names.len(), Cell::default());
        // A program that pads its cells also pads the name of the operation.
        let is_padded = self.is_padded
            || cells.iter().any(|cell| is_padded(cell) && Function::named(trimmed(cell)).is_some());
        for ((cell, name), number) in cells.iter_mut().zip(&self.names).zip(1..) {
            cell.name = if name.is_empty() { format!("column-{number}") } else { name.clone() };
            if is_padded && !cell.is_quoted {
                cell.text = Some(trimmed(cell).to_owned()).filter(|text| !text.is_empty());
            }
        }
        cells
    }

    /// Returns how many lines stand above the header.
    pub(super) fn titles(&self, text: &str) -> usize {
        text.lines().take(self.line - 1).filter(|line| !line.trim().is_empty()).count()
    }

    /// Returns the non-empty rows one by one, since all cells together take twenty times the text's memory.
    pub(super) fn records(&mut self) -> impl Iterator<Item = Result<Record, HistoryError>> + use<'a> {
        let rows = self.data_rows();
        let (width, separator) = (self.names.len(), self.rows.separator);
        if self.lacks_first_name() {
            self.names.insert(0, String::new());
        }

        let columns = self.names.len();
        rows.map(move |row| {
            // A value beyond the last column suggests an unquoted separator, which would shift the cells.
            let (line, cells) = row?;
            if cells.iter().skip(columns).all(|cell| is_null(trimmed(cell))) {
                return Ok((line, cells));
            }

            let last = brief(cells.last().map(trimmed).unwrap_or_default());
            let reason = format!(
                "this row has {} cells and the header {width}, so `{last}` belongs to no column; put quotes \
                 around a value with a `{separator}` in it, or give the column a name",
                cells.len(),
            );
            Err(HistoryError::NoOperation { line, reason })
        })
    }

    /// Returns the rows without the empty ones, the rules, and the repeated headers of concatenated files.
    fn data_rows(&self) -> impl Iterator<Item = Result<Record, HistoryError>> + use<'a> {
        let (mut reader, names) = (self.rows.clone(), self.names.clone());
        let mut next = move || {
            while let Some((line, mut cells)) = reader.record()? {
                // Drop empty cells at the end, so that an empty row has no cells.
                while cells.pop_if(|last| last.text.is_none()).is_some() {}
                let is_header = || cells.iter().map(trimmed).eq(names.iter().take(cells.len()));
                if !cells.is_empty() && !is_header() && !is_decoration(&cells) {
                    return Ok(Some((line, cells)));
                }
            }
            Ok(None)
        };
        std::iter::from_fn(move || next().transpose())
    }

    /// Returns whether the header has no place for the first column. R writes the names of rows there.
    fn lacks_first_name(&self) -> bool {
        let is_operation = |cells: &[Cell], index: usize| {
            cells.get(index).map(trimmed).is_some_and(|name| Function::named(name).is_some())
        };
        let Some(op) = self.names.iter().position(|name| Column::named(name) == Some(Column::Op)) else {
            return false;
        };

        let mut rows = self.data_rows().map_while(Result::ok).peekable();
        rows.peek().is_some()
            && rows.all(|(_, cells)| !is_operation(&cells, op) && is_operation(&cells, op + 1))
    }
}

/// Splits a line at the separator that gives the most cells. Blanks separate only if nothing else does.
fn split(row: &str) -> Option<(char, Vec<Cell>)> {
    let split_at = |separator| {
        let (_, cells) = Reader { rest: row, line: 1, separator }.record().ok()??;
        let is_event = cells.iter().any(|cell| trimmed(cell).starts_with(':'));
        let filled = cells.iter().filter(|cell| !trimmed(cell).is_empty()).count();
        (cells.len() > 2 && filled > 1 && !is_event && !row.contains('{')).then_some((separator, cells))
    };
    ['|', '\t', ';', ',']
        .into_iter()
        .filter_map(split_at)
        .max_by_key(|(_, cells)| cells.len())
        .or_else(|| split_at(' '))
}

/// Splits a cell of this line at the blanks that are not within double quotes.
pub(super) fn words(line: usize, text: &str) -> Result<Vec<Cell>, HistoryError> {
    let mut reader = Reader { rest: text.trim(), line, separator: ' ' };
    let mut words = Vec::new();
    while let Some((_, cells)) = reader.record()? {
        words.extend(cells);
    }
    Ok(words)
}

fn trimmed(cell: &Cell) -> &str {
    cell.text.as_deref().unwrap_or_default().trim()
}

fn is_padded(cell: &Cell) -> bool {
    !cell.is_quoted && cell.text.as_deref().is_some_and(|text| text != text.trim())
}

/// Returns whether a row is not data: a rule under the header, or the count of rows that a database prints
/// below them.
fn is_decoration(cells: &[Cell]) -> bool {
    let is_line = |cell: &str| cell.chars().all(|letter| "-=+:".contains(letter));
    let is_count =
        |cell: &str| cell.starts_with('(') && (cell.ends_with(" row)") || cell.ends_with(" rows)"));
    cells.iter().map(trimmed).all(is_line) || matches!(cells, [cell] if is_count(trimmed(cell)))
}

/// Reads row after row. A cell in quotes may go over several lines.
#[derive(Clone, Debug)]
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

    /// Reads up to the next separator.
    fn cell(&mut self) -> Result<Cell, HistoryError> {
        let separator = self.separator;
        if separator == ' ' {
            self.rest = self.rest.trim_start_matches(' ');
        }
        let start = self.rest.trim_start_matches(|c: char| c.is_whitespace() && c != '\n' && c != separator);

        let mut text = None;
        if let Some(quoted) = start.strip_prefix('"') {
            self.rest = quoted;
            text = Some(self.quoted()?);
        }

        let end = self.rest.find([separator, '\n']).unwrap_or(self.rest.len());
        let (plain, rest) = self.rest.split_at(end);
        self.rest = rest;
        let is_quoted = text.is_some();
        let text = match text {
            Some(text) => Some(text + plain.trim()),
            None => Some(plain.trim_end_matches('\r').to_owned()).filter(|text| !text.is_empty()),
        };
        Ok(Cell { name: String::new(), text, is_quoted })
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

/// Returns whether a cell is a null as programming languages and databases print it.
pub(crate) fn is_null(cell: &str) -> bool {
    ["", "null", "nil", "none", "(nil)", "<nil>", "(null)", "\\N"]
        .iter()
        .any(|nothing| cell.eq_ignore_ascii_case(nothing))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(text: &str, expected: &[(usize, &[&str])]) {
        let mut table = Csv::of(text, &Legend::default()).unwrap_or_else(|| panic!("{text}: no table"));
        let records =
            table.records().collect::<Result<Vec<_>, _>>().unwrap_or_else(|error| panic!("{text}: {error}"));
        let cell = |cell: &Cell| cell.text.clone().unwrap_or("-".to_owned());
        let rows: Vec<(usize, Vec<String>)> = records
            .iter()
            .map(|(line, cells)| {
                (*line, table.named(cells.clone())[..cells.len()].iter().map(cell).collect())
            })
            .collect();
        let expected: Vec<(usize, Vec<String>)> = expected
            .iter()
            .map(|(line, cells)| (*line, cells.iter().map(ToString::to_string).collect()))
            .collect();
        assert_eq!(rows, expected, "{text}");
    }

    #[test]
    fn a_row_has_its_cells() {
        check("client,op,value\n1, put ,x y\n\n2,get,\n", &[(2, &["1", "put", "x y"]), (4, &["2", "get"])]);
        check(
            "client;op;value\r\n1;;NULL\r\n2;get;\"null\"\r\n",
            &[(2, &["1", "-", "NULL"]), (3, &["2", "get", "null"])],
        );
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
            assert!(Csv::of(text, &Legend::default()).is_none(), "{text}");
        }
    }

    #[test]
    fn a_row_that_does_not_fit_is_refused() {
        let refused = |text: &str| {
            Csv::of(text, &Legend::default())
                .expect("a table")
                .records()
                .find_map(Result::err)
                .expect(text)
                .to_string()
        };
        assert_eq!(
            refused("client,op,value\n1,put,5\n1,put,6,7"),
            "line 3: this row has 4 cells and the header 3, so `7` belongs to no column; put quotes around a value with a `,` in \
             it, or give the column a name"
        );
        insta::assert_snapshot!(refused("client,op,value\n1,put,\"5\n\n"), @"line 2: this row has an unclosed quote; close it, or write a quote within quotes twice");
    }
}

//! The result of `synod measure`, as text, CSV and JSON. The command runs the same seeds for each value of
//! one setting (`plan.over`).
use std::fmt;

use serde_json::{Map, Value as Json, json};
use synod_protocol::Violation;

use super::{COLUMNS, Plan};
use crate::{meter::Readings, sweep::plan::Seeds};

/// One row for each value of the setting. `Display` prints it as `synod measure` does.
#[derive(Clone, Debug, PartialEq)]
pub struct Table {
    /// The name of the algorithm.
    pub algorithm: &'static str,
    /// The setting that was varied.
    pub setting: String,
    /// The seeds that were run for each row.
    pub seeds: Seeds,
    /// The columns that are printed between the setting and `violated`.
    pub columns: Vec<&'static str>,
    /// The rows, in the order of the values.
    pub rows: Vec<Row>,
}

/// The runs with one value of the setting.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The value of the setting.
    pub value: String,
    /// The columns, which [`Readings::mean`] reads.
    pub readings: Readings,
    /// The seeds that violated a property.
    pub violated: Vec<(u64, Violation)>,
    /// The seeds that could not be checked: their history was too hard, or too few nodes were left.
    pub undecided: Vec<u64>,
}

impl Table {
    pub(super) fn new(algorithm: &'static str, plan: &Plan, rows: Vec<Row>) -> Table {
        // Every algorithm has `COLUMNS`, and its own columns follow. The bytes of messages are measured only
        // if the plan asks for them.
        let mut columns = COLUMNS.to_vec();
        columns.retain(|name| plan.bytes || *name != "bytes");
        for name in rows.iter().flat_map(|row| row.readings.names()) {
            if !columns.contains(&name) {
                columns.push(name);
            }
        }
        Table { algorithm, setting: plan.over.setting.clone(), seeds: plan.seeds, columns, rows }
    }

    /// Returns the numbers of a column, one for each row.
    ///
    /// # Panics
    /// Panics if the column does not exist, or has no samples in some row.
    #[track_caller]
    pub fn column(&self, name: &str) -> Vec<f64> {
        let column: Option<_> = self.rows.iter().map(|row| row.readings.mean(name)).collect();
        let Some(column) = column else { panic!("not every row has a number for `{name}`:\n{self}") };
        column
    }

    /// Keeps only these columns, in this order.
    ///
    /// # Errors
    /// Fails if one of them does not exist.
    pub fn keep(&mut self, names: &[String]) -> Result<(), String> {
        let find = |name: &String| {
            let column = self.columns.iter().copied().find(|column| column == name);
            column.ok_or_else(|| {
                let own = self.columns.iter().filter(|column| !COLUMNS.contains(column));
                let all: Vec<_> = COLUMNS.iter().chain(own).copied().collect();
                format!("no run reported a column `{name}`; there are {}", all.join(", "))
            })
        };
        self.columns = names.iter().filter(|name| *name != "violated").map(find).collect::<Result<_, _>>()?;
        Ok(())
    }

    /// Returns the table as CSV. A column without samples has an empty field.
    pub fn csv(&self) -> String {
        csv(&self.cells(&|number| number.map(|number| number.to_string()).unwrap_or_default()))
    }

    /// Returns the table as JSON. A column without samples is `null`.
    pub fn json(&self) -> Json {
        let row = |row: &Row| {
            let numbers =
                self.columns.iter().map(|name| ((*name).to_owned(), json!(row.readings.mean(name))));
            let violated = row
                .violated
                .iter()
                .map(|(seed, violation)| json!({ "seed": seed, "property": violation.property }));
            json!({
                "value": row.value,
                "numbers": numbers.collect::<Map<_, _>>(),
                "violated": violated.collect::<Vec<_>>(),
                "undecided": row.undecided,
            })
        };
        json!({
            "schema": "synod.measure/1",
            "algorithm": self.algorithm,
            "setting": self.setting,
            "seeds": self.seeds,
            "columns": self.columns,
            "rows": self.rows.iter().map(row).collect::<Vec<_>>(),
        })
    }

    /// Formats the header and the rows.
    fn cells(&self, format_number: &dyn Fn(Option<f64>) -> String) -> Vec<Vec<String>> {
        let head = [&*self.setting].into_iter().chain(self.columns.iter().copied()).chain(["violated"]);
        let mut lines = vec![head.map(str::to_owned).collect::<Vec<_>>()];
        for row in &self.rows {
            let numbers = self.columns.iter().map(|name| format_number(row.readings.mean(name)));
            lines.push(
                [row.value.clone()]
                    .into_iter()
                    .chain(numbers)
                    .chain([row.violated.len().to_string()])
                    .collect(),
            );
        }
        lines
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_aligned(&self.cells(&|number| number.map_or_else(|| "-".to_owned(), rounded)), f)
    }
}

pub(super) fn csv(lines: &[Vec<String>]) -> String {
    let field = |text: &String| {
        if text.contains([',', '"', '\n']) {
            format!("\"{}\"", text.replace('"', "\"\""))
        } else {
            text.clone()
        }
    };
    lines.iter().map(|line| line.iter().map(field).collect::<Vec<_>>().join(",") + "\n").collect()
}

/// Writes the cells in columns. The first line is the head.
pub(super) fn write_aligned(lines: &[Vec<String>], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let width = |column: usize| lines.iter().map(|line| line[column].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..lines[0].len()).map(width).collect();
    for line in lines {
        let cells: Vec<_> = line.iter().zip(&widths).map(|(cell, width)| format!("{cell:>width$}")).collect();
        writeln!(f, "{}", cells.join("  "))?;
    }
    Ok(())
}

/// Writes four significant digits, and all digits before the point.
pub(super) fn rounded(number: f64) -> String {
    let mut decimals = 0;
    let mut scaled = number.abs();
    while scaled > 0.0 && scaled < 1_000.0 && decimals < 12 {
        decimals += 1;
        scaled *= 10.0;
    }
    format!("{number:.decimals$}")
}

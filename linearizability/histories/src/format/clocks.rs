//! Brings the starts and ends of a table onto one scale, if they have different units or are times of day
//! without a date.
use super::{
    columns::{Column, Header},
    date,
    latency::{digits, nanoseconds, resolution, text},
    sheet::Record,
    times::decimal,
};
use crate::HistoryError;

/// Converts starts and ends to the greater of their units.
///
/// Both are cut to the coarser resolution. Otherwise an end of 5 ms, which may be 5.9, would precede a start
/// of 5,200 µs.
pub(super) fn unify_units(header: &mut Header, rows: &mut [Record]) {
    let with_unit = |column| header.index_of(column).and_then(|index| Some((index, header.units[index]?)));
    let [Some(start), Some(end)] = [Column::Start, Column::End].map(with_unit) else { return };
    let ((_, start_unit), (_, end_unit)) = (start, end);
    if start_unit == end_unit {
        return;
    }

    let step_of = |(index, unit)| {
        resolution(unit, rows.iter().filter_map(|row| row.get(index)).map(digits).max().unwrap_or(0))
    };
    let step = step_of(start).max(step_of(end));
    let common = start_unit.max(end_unit);

    for (index, unit) in [start, end] {
        header.units[index] = Some(common);
        for row in rows.iter_mut() {
            if let Some(time) = row.get(index).and_then(|cell| nanoseconds(decimal(cell)?, unit)) {
                row.set(index, Some(&text(time - time % step, common)), false);
            }
        }
    }
}

/// Times of day get these arbitrary dates, before and after midnight.
const DAYS: [&str; 2] = ["2000-01-01T", "2000-01-02T"];

/// Returns the hour of a time of day such as `23:59:58.5`.
pub(super) fn hour(cell: &str) -> Option<u8> {
    let hour = cell.split_once(':')?.0.parse().ok()?;
    let is_time_of_day = date::parse(&format!("{}{cell}", DAYS[0]))?.is_ok();
    is_time_of_day.then_some(hour)
}

/// Adds dates if all times are times of day, and returns whether they are.
pub(super) fn add_dates(header: &Header, rows: &mut [Record]) -> Result<bool, HistoryError> {
    let indices = || [Column::Start, Column::End].into_iter().filter_map(|column| header.index_of(column));
    let cells = rows.iter().flat_map(|row| indices().filter_map(|index| row.get(index)));
    let Some(hours) = cells.map(hour).collect::<Option<Vec<u8>>>() else { return Ok(false) };

    // Rows may come in any order, so the first hour is one from which all times lie within 12 hours. Times
    // with an earlier hour belong to the next day.
    let is_first = |first: &u8| hours.iter().all(|hour| (hour + 24 - first) % 24 < 12);
    let Some(first) = (0..24).find(is_first) else {
        let reason = "the times of day span more than 12 hours of the clock, so their order is unclear; log dates, too, or name other \
                      times with --column NAME=start --column NAME=end";
        return Err(HistoryError::NeedsOption { line: header.line.unwrap_or(1), reason: reason.to_owned() });
    };

    for row in rows {
        for index in indices() {
            let dated =
                row.get(index).map(|cell| format!("{}{cell}", DAYS[usize::from(hour(cell) < Some(first))]));
            row.set(index, dated.as_deref(), false);
        }
    }
    Ok(true)
}

/// Removes the date that `add_dates` gave a time, so that a verdict quotes the file.
pub(super) fn remove_date(time: &mut Box<str>) {
    if let Some((_, of_day)) = time.split_once('T') {
        *time = of_day.into();
    }
}

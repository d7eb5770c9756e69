//! Computes end times for a table that has latencies instead, by adding them to the starts. Starts follow
//! from ends in the same way.
//!
//! Both numbers are rounded. A start of 100 ms may be 100.9, and a latency of 10 ms may be 10.9, so that the
//! operation ended at 111.8. If it were taken to have ended at 110, a correct store could be reported as
//! faulty. So each end is extended by the resolution of both numbers, but not past its client's next call,
//! since a client waits for its response.
use super::{
    columns::{Column, Header, Meaning},
    date,
    legend::flag,
    sheet::Record,
    times::{Decimal, decimal},
    truncate::brief,
};
use crate::{HistoryError, sort};

const SECOND: u64 = 1_000_000_000;

/// A start as it is written.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Start {
    Date(date::Date),
    Number(Decimal),
}

/// A row that says when it began.
struct Call {
    client: Option<String>,
    start: Start,
    /// The row has this index among all rows of the file.
    number: usize,
    /// `None` if there was no response.
    latency: Option<Decimal>,
}

/// Writes the missing time of each row into its column for latencies, which is the column for those times
/// from then on.
pub(super) fn add_times(
    header: &mut Header,
    rows: &mut [Record],
    no_clients: bool,
) -> Result<(), HistoryError> {
    let is_backwards = !header.has(Column::Start);
    let given = if is_backwards { Column::End } else { Column::Start };
    let [Some(start), Some(latency)] = [given, Column::Latency].map(|column| header.index_of(column)) else {
        return Ok(());
    };
    let client = if no_clients { None } else { header.index_of(Column::Client) };
    let finest = strip_units(header, rows, latency);

    let mut calls = Vec::with_capacity(rows.len());
    for (number, row) in rows.iter().enumerate() {
        // An invalid time is refused later, when it is read.
        let Some(start) = row.get(start).and_then(parse) else { continue };
        let latency = row.get(latency).map(|took| decimal(took).ok_or_else(|| no_latency(row.line, took)));
        let client = client.and_then(|index| row.get(index)).map(str::to_owned);
        calls.push(Call { client, start, number, latency: latency.transpose()? });
    }

    let digits = |index: usize| rows.iter().filter_map(|row| row.get(index)).map(digits).max();
    let digits = [start, latency].map(|index| digits(index).unwrap_or(0));
    sort::by(&mut calls, |one, next| (&one.client, one.start).cmp(&(&next.client, next.start)));
    let [start_unit, latency_unit] = units(header, [start, latency], &calls, digits)?;
    let [start_digits, latency_digits] = digits;
    let slack = resolution(start_unit, start_digits) + resolution(latency_unit, latency_digits).max(finest);

    let has_offset = calls.first().and_then(|call| match call.start {
        Start::Date(date) => Some(date.has_offset),
        Start::Number(_) => None,
    });
    for (index, call) in calls.iter().enumerate() {
        let Some(took) = call.latency else { continue };
        let neighbour = calls.get(if is_backwards { index.wrapping_sub(1) } else { index + 1 });
        let neighbour = neighbour.filter(|other| client.is_some() && other.client == call.client);

        let row = &mut rows[call.number];
        let times = call.start.nanoseconds(start_unit).zip(nanoseconds(took, latency_unit));
        let (time, took) = times
            .filter(|(time, took)| time.checked_add(*took).is_some())
            .ok_or_else(|| no_latency(row.line, row.get(latency).unwrap_or_default()))?;
        let room = neighbour.and_then(|other| Some(other.start.nanoseconds(start_unit)?.abs_diff(time)));
        let took = match room {
            // The client had two operations at a time, which is refused later.
            Some(room) if room.saturating_add(slack) < took => took,
            Some(room) => room.min(took.saturating_add(slack)),
            None => took.saturating_add(slack),
        };

        let time = if is_backwards { time.saturating_sub(took) } else { time.saturating_add(took) };
        let time = match has_offset {
            Some(has_offset) => date::text(time, has_offset),
            None => text(time, start_unit),
        };
        row.set(latency, Some(&time), false);
    }

    header.columns[latency] = Some(if is_backwards { Column::Start } else { Column::End });
    header.units[latency] = has_offset.is_none().then_some(start_unit);
    header.units[start] = has_offset.is_none().then_some(start_unit);
    Ok(())
}

/// Converts latencies such as `1.5ms` to nanoseconds, if all have a unit. Returns how much the finest digit
/// counts, or 0.
fn strip_units(header: &mut Header, rows: &mut [Record], latency: usize) -> u64 {
    let parse = |cell: &str| {
        let (number, unit) = cell.split_at(cell.find(char::is_alphabetic)?);
        let unit = Meaning::of(&format!("latency_{unit}"))?.unit?;
        Some((nanoseconds(decimal(number.trim())?, unit)?, resolution(unit, digits(number))))
    };

    let filled = rows.iter_mut().filter(|row| row.get(latency).is_some());
    let parsed: Option<Vec<_>> = filled.map(|row| Some((parse(row.get(latency)?)?, row))).collect();
    let mut finest = None;
    for ((took, resolution), row) in parsed.into_iter().flatten() {
        row.set(latency, Some(&took.to_string()), false);
        header.units[latency] = Some(1);
        finest = Some(resolution.min(finest.unwrap_or(resolution)));
    }
    finest.unwrap_or(0)
}

fn no_latency(line: usize, text: &str) -> HistoryError {
    let reason = format!(
        "`{}` is not a latency: expected a non-negative number; leave it empty if no answer came",
        brief(text)
    );
    HistoryError::Time { line, reason }
}

/// Returns the units of starts and latencies, in nanoseconds. Each pair is `[start, latency]`: the indices of
/// their columns, and their digits after the point.
fn units(
    header: &Header,
    indices: [usize; 2],
    calls: &[Call],
    digits: [u32; 2],
) -> Result<[u64; 2], HistoryError> {
    let latency_unit = header.units[indices[1]];
    // Latencies of an unknown unit cannot confirm the unit of the starts.
    let is_certain =
        |unit: &u64| latency_unit.is_none_or(|latency| is_certain([*unit, latency], calls, digits));
    let start_unit = match calls.first().map(|call| call.start) {
        // If no row says when it began, each is refused anyway.
        None => Some(1),
        Some(Start::Date(_)) => Some(SECOND),
        Some(Start::Number(_)) => {
            header.units[indices[0]].or_else(|| unit_since_1970(calls).filter(is_certain))
        }
    };
    if let (Some(start), Some(latency)) = (start_unit, latency_unit) {
        return Ok([start, latency]);
    }

    let doubtful = indices.into_iter().zip([start_unit, latency_unit]).filter(|(_, unit)| unit.is_none());
    let flags = doubtful.clone().map(|(index, _)| {
        let role = header.columns[index].map_or("", Column::role);
        flag("column", &header.names[index], &format!("{role}_ms"))
    });
    let flags = flags.collect::<Vec<_>>().join(" ");
    let names = doubtful.map(|(index, _)| brief(&header.names[index])).collect::<Vec<_>>();
    let what = match &names[..] {
        [name] => format!("the column `{name}` does not say its unit"),
        names => format!("the columns `{}` do not say their units", names.join("` and `")),
    };
    let reason = format!("{what}; pass {flags}, or the same with _s, _us or _ns");
    Err(HistoryError::NeedsOption { line: header.line.unwrap_or(1), reason })
}

/// The beginnings of 2015 and 2035, in seconds since 1970.
const YEARS: [u64; 2] = [1_420_070_400, 2_051_222_400];

/// Returns the unit of the starts if they are times since 1970. In a greater unit they would lie in the far
/// future.
fn unit_since_1970(calls: &[Call]) -> Option<u64> {
    let is_in_years = |unit: &u64| {
        let [from, to] = YEARS.map(|year| year * (SECOND / unit));
        calls
            .iter()
            .all(|call| matches!(call.start, Start::Number(start) if (from..to).contains(&start.whole)))
    };
    [SECOND, 1_000_000, 1_000, 1].into_iter().find(is_in_years)
}

/// Returns whether the starts cannot be in a smaller unit than `units[0]`. They may look like Unix times, but
/// a clock that counts from boot, in a thousandth of that unit, reaches the same numbers after some weeks. A
/// client waits for its response before it calls again. So if some client calls again within a hundred
/// latencies, the smaller unit is ruled out: there, that call would come long before the response.
fn is_certain(units: [u64; 2], calls: &[Call], digits: [u32; 2]) -> bool {
    let [start_unit, latency_unit] = units;
    let [start_resolution, latency_resolution] = [0, 1].map(|of| resolution(units[of], digits[of]));
    calls.windows(2).filter(|pair| pair[0].client.is_some() && pair[0].client == pair[1].client).any(|pair| {
        let starts = [&pair[0], &pair[1]].map(|call| call.start.nanoseconds(start_unit));
        let ([Some(start), Some(next)], Some(took)) = (starts, pair[0].latency) else { return false };
        let took = nanoseconds(took, latency_unit).unwrap_or(0).saturating_sub(latency_resolution);
        next - start + start_resolution < took.saturating_mul(100)
    })
}

/// Returns how much the last digit counts, in nanoseconds.
pub(super) fn resolution(unit: u64, digits: u32) -> u64 {
    (unit / 10_u64.pow(digits)).max(1)
}

impl Start {
    fn nanoseconds(self, unit: u64) -> Option<u64> {
        match self {
            Start::Date(date) => Some(date.nanoseconds),
            Start::Number(number) => nanoseconds(number, unit),
        }
    }
}

fn parse(text: &str) -> Option<Start> {
    let date = || date::parse(text)?.ok().map(Start::Date);
    decimal(text).map(Start::Number).or_else(date)
}

pub(super) fn nanoseconds(Decimal { whole, billionths }: Decimal, unit: u64) -> Option<u64> {
    whole.checked_mul(unit)?.checked_add(billionths * unit / SECOND)
}

/// Returns how many digits are written after the point, of a number or of the seconds of a date. Zeros count:
/// they were measured.
pub(super) fn digits(text: &str) -> u32 {
    let after = text.split_once(['.', ',']).map_or("", |(_, after)| after);
    let digits = after.bytes().take_while(u8::is_ascii_digit).count() as i64;
    let exponent = text.split_once(['e', 'E']).and_then(|(_, exponent)| exponent.parse::<i64>().ok());
    (digits - exponent.unwrap_or(0)).clamp(0, 9) as u32
}

/// Returns a time as a number of this unit.
pub(super) fn text(nanoseconds: u64, unit: u64) -> String {
    let whole = nanoseconds / unit;
    let rest = nanoseconds % unit;
    if rest == 0 {
        return whole.to_string();
    }
    let width = unit.ilog10() as usize;
    format!("{whole}.{rest:0width$}").trim_end_matches('0').to_owned()
}

//! Reads the time of a line as loggers write it: a date as in RFC 3339, or a number.
use serde_json::Value as Json;

const SECOND: i128 = 1_000_000_000;

/// Returns the time in nanoseconds. A number counts seconds, unless it is as large as a Unix time in a
/// smaller unit.
pub(super) fn nanoseconds(json: &Json) -> Option<i128> {
    if let Some(text) = json.as_str() {
        return date(text).or_else(|| nanoseconds(&Json::Number(text.parse().ok()?)));
    }

    let number = json.as_f64().filter(|number| number.abs() < 1e20)?;
    let unit = match number {
        1e17.. => 1,
        1e14.. => 1_000,
        1e11.. => 1_000_000,
        _ => SECOND,
    };
    if let Some(whole) = json.as_i64() {
        return Some(i128::from(whole) * unit);
    }

    // The decimal digits are exact, while a product of floats would round a Unix time to 256 ns.
    let text = number.to_string();
    let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
    Some(format!("{whole}{fraction:0<9.9}").parse::<i128>().ok()? * unit / SECOND)
}

/// Reads `2024-05-01T12:00:00.5+02:00` or `2024-05-01 12:00:00,500`. A date without a zone is in UTC.
fn date(text: &str) -> Option<i128> {
    let digits = |part: &str| part.parse::<u32>().ok().map(i128::from);
    let (whole, rest) = text.split_at_checked(19)?;
    let fields: Vec<_> = whole.split(['-', '/', 'T', ' ', ':']).map(digits).collect::<Option<_>>()?;
    let [year @ 1000..=9999, month @ 1..=12, day, hour, minute, second] = fields[..] else { return None };

    let rest = rest.trim_start_matches(['.', ',']);
    let (fraction, zone) = rest.split_at(rest.bytes().take_while(u8::is_ascii_digit).count());
    let zone_minutes = match zone.trim().replace(':', "").as_str() {
        "" | "Z" | "UTC" => 0,
        offset if offset.len() == 5 => {
            let offset = i128::from(offset.parse::<i32>().ok()?);
            offset / 100 * 60 + offset % 100
        }
        _ => return None,
    };

    // A year that begins in March has its leap day last.
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let days = 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719_469;
    let seconds = ((days * 24 + hour) * 60 + minute - zone_minutes) * 60 + second;
    Some(seconds * SECOND + digits(&format!("{fraction:0<9.9}"))?)
}

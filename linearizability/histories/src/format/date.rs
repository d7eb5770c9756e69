//! Dates as programs write them, by ISO 8601 and RFC 3339: `2024-05-01T12:00:00.000314Z`.

// The reasons why a text that looks like a date is refused.
const NO_SUCH_DAY: &str = "there is no such day";
const NO_TIME: &str = "a time such as T12:00:00 must follow the day";
const NO_SUCH_TIME: &str = "there is no such time of day";
const BAD_FRACTION: &str = "a fraction of a second has one to nine digits";
const BAD_OFFSET: &str = "only Z or an offset such as +02:00 may follow the time";
const YEAR_OUT_OF_RANGE: &str = "only the years from 1970 to 2261 are read; leave an unknown time empty";

/// A moment, in nanoseconds since the beginning of 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Date {
    /// The time in UTC, or in an unspecified time zone.
    pub(super) nanoseconds: u64,
    /// Whether the date has a UTC offset.
    pub(super) has_offset: bool,
}

const SECOND: i64 = 1_000_000_000;
const DAY: i64 = 86_400;

/// Reads a date with a time of day, a fraction of up to nine digits, and an offset or none. `Err` says what
/// is wrong with a text that looks like a date; `None` is for all others.
pub(super) fn parse(text: &str) -> Option<Result<Date, &'static str>> {
    let (year, rest) = number(text, 4)?;
    let (month, rest) = number(rest.strip_prefix('-')?, 2)?;
    let (day, rest) = number(rest.strip_prefix('-')?, 2)?;
    Some(moment([year, month, day], rest))
}

fn moment([year, month, day]: [i64; 3], rest: &str) -> Result<Date, &'static str> {
    if !(1..=12).contains(&month) || !(1..=days_in(year, month)).contains(&day) {
        return Err(NO_SUCH_DAY);
    }

    let ([hour, minute, second], rest) = time_of_day(rest).ok_or(NO_TIME)?;
    if hour > 23 || minute > 59 || second > 60 {
        return Err(NO_SUCH_TIME);
    }
    let (mut fraction, rest) = fraction(rest).ok_or(BAD_FRACTION)?;
    let offset = offset(rest).ok_or(BAD_OFFSET)?;

    let mut seconds = days_before(year, month, day) * DAY + hour * 3_600 + minute * 60 + second;
    seconds -= offset.unwrap_or(0);
    if second == 60 {
        // Unix time has no leap seconds, so one is mapped to the last nanosecond of the second before.
        if offset.is_some() && seconds % DAY != 0 {
            return Err(NO_SUCH_TIME);
        }
        seconds -= 1;
        fraction = SECOND - 1;
    }

    let nanoseconds = seconds.checked_mul(SECOND).and_then(|whole| whole.checked_add(fraction));
    match nanoseconds.map(u64::try_from) {
        Some(Ok(nanoseconds)) => Ok(Date { nanoseconds, has_offset: offset.is_some() }),
        _ => Err(YEAR_OUT_OF_RANGE),
    }
}

/// Formats a date so that it can be parsed again, in UTC or in an unspecified time zone.
pub(super) fn text(nanoseconds: u64, has_offset: bool) -> String {
    let seconds = nanoseconds as i64 / SECOND;
    let fraction = nanoseconds as i64 % SECOND;
    let day = seconds / DAY;
    let second = seconds % DAY;

    // No year has more than 366 days, so the year is this one or later.
    let mut year = 1970 + day / 366;
    while days_before(year + 1, 1, 1) <= day {
        year += 1;
    }
    let month = (2..=12).take_while(|&month| days_before(year, month, 1) <= day).last().unwrap_or(1);
    let day = day - days_before(year, month, 1) + 1;

    let hour = second / 3_600;
    let minute = second / 60 % 60;
    let second = second % 60;
    let mut text = format!("{year}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}");
    if fraction > 0 {
        text += format!(".{fraction:09}").trim_end_matches('0');
    }
    if has_offset {
        text.push('Z');
    }
    text
}

/// Splits a number of exactly this many digits off the text.
fn number(text: &str, digits: usize) -> Option<(i64, &str)> {
    let (number, rest) = text.split_at_checked(digits)?;
    if !number.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    Some((number.parse().ok()?, rest))
}

fn time_of_day(text: &str) -> Option<([i64; 3], &str)> {
    let (hour, rest) = number(text.strip_prefix(['T', 't', ' '])?, 2)?;
    let (minute, rest) = number(rest.strip_prefix(':')?, 2)?;
    let (second, rest) = number(rest.strip_prefix(':')?, 2)?;
    Some(([hour, minute, second], rest))
}

/// Parses a fraction into nanoseconds. ISO 8601 allows a comma before it, which some loggers write.
fn fraction(text: &str) -> Option<(i64, &str)> {
    let Some(fraction) = text.strip_prefix(['.', ',']) else { return Some((0, text)) };
    let digits = fraction.bytes().take_while(u8::is_ascii_digit).count();
    if !(1..=9).contains(&digits) {
        return None;
    }
    let (number, rest) = number(fraction, digits)?;
    Some((number * 10_i64.pow(9 - digits as u32), rest))
}

/// Parses an offset into seconds east of UTC. Returns `Some(None)` if the text is empty, and `None` if it is
/// malformed.
fn offset(text: &str) -> Option<Option<i64>> {
    let text = text.trim_start();
    let sign = match text.chars().next() {
        None => return Some(None),
        Some('Z' | 'z' | 'U') if ["Z", "z", "UTC"].contains(&text) => return Some(Some(0)),
        Some('+') => 1,
        Some('-') => -1,
        Some(_) => return None,
    };

    let (hours, rest) = number(&text[1..], 2)?;
    let minutes = match rest.strip_prefix(':').unwrap_or(rest) {
        "" if rest.is_empty() => 0,
        minutes => number(minutes, 2).filter(|(_, rest)| rest.is_empty())?.0,
    };
    (hours <= 23 && minutes <= 59).then_some(Some(sign * (hours * 3_600 + minutes * 60)))
}

fn is_leap(year: i64) -> bool {
    year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
}

fn days_in(year: i64, month: i64) -> i64 {
    match month {
        2 if is_leap(year) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

/// Counts the days from the beginning of 1970 to this day.
fn days_before(year: i64, month: i64, day: i64) -> i64 {
    // Each year before this one that is divisible by 4 has a leap day, except for most centuries.
    let leap_days =
        |year: i64| (year - 1).div_euclid(4) - (year - 1).div_euclid(100) + (year - 1).div_euclid(400);
    let years = 365 * (year - 1970) + leap_days(year) - leap_days(1970);
    years + (1..month).map(|month| days_in(year, month)).sum::<i64>() + day - 1
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds and nanoseconds since 1970, as `date --date=TEXT +%s.%N` prints them.
    #[track_caller]
    fn reads(text: &str, seconds: u64, nanoseconds: u64) {
        let date =
            parse(text).expect("it looks like a date").unwrap_or_else(|error| panic!("{text}: {error}"));
        assert_eq!(date.nanoseconds, seconds * 1_000_000_000 + nanoseconds, "{text}");
    }

    #[track_caller]
    fn refuses(text: &str, reason: &str) {
        let error = parse(text).expect("it looks like a date").expect_err(text);
        assert_eq!(error, reason, "{text}");
    }

    #[test]
    fn a_date_is_written_as_it_is_read() {
        for date in [
            "1970-01-01T00:00:00Z",
            "1970-12-31T23:59:59.5Z",
            "2000-02-29T12:00:01.000000314",
            "2023-12-31T23:59:59Z",
            "2024-01-01T00:00:00",
            "2024-02-29T23:59:59.999999999Z",
            "2024-12-31T00:00:00Z",
            "2261-12-31T10:09:08Z",
        ] {
            let Date { nanoseconds, has_offset } = parse(date).expect("a date").expect("a right one");
            assert_eq!(text(nanoseconds, has_offset), date);
        }
    }

    #[test]
    fn a_fraction_has_up_to_nine_digits() {
        reads("1970-01-01T00:00:00Z", 0, 0);
        reads("2024-05-01T12:00:00.000314Z", 1_714_564_800, 314_000);
        reads("2024-05-01 12:00:00.123456789Z", 1_714_564_800, 123_456_789);
        reads("2024-05-01t12:00:00,5z", 1_714_564_800, 500_000_000);
        refuses("2024-05-01T12:00:00.1234567890Z", BAD_FRACTION);
        refuses("2024-05-01T12:00:00.Z", BAD_FRACTION);
    }

    #[test]
    fn leap_years_have_another_day() {
        reads("2024-02-29T00:00:00Z", 1_709_164_800, 0);
        reads("2024-03-01T00:00:00Z", 1_709_251_200, 0);
        reads("2000-02-29T23:59:59Z", 951_868_799, 0);
        reads("2023-12-31T00:00:00Z", 1_703_980_800, 0);
        reads("2100-03-01T00:00:00Z", 4_107_542_400, 0);
        for day in ["2023-02-29", "2100-02-29", "2024-02-30"] {
            refuses(&format!("{day}T00:00:00Z"), NO_SUCH_DAY);
        }
    }

    #[test]
    fn an_offset_is_taken_away() {
        for same in [
            "14:00:00+02:00",
            "14:00:00+0200",
            "14:00:00+02",
            "14:00:00 +02:00",
            "12:00:00 UTC",
            "06:30:00-05:30",
        ] {
            reads(&format!("2024-05-01T{same}"), 1_714_564_800, 0);
        }
        reads("2024-01-01T01:00:00+02:00", 1_704_063_600, 0);
        let has_offset = |text| parse(text).expect("a date").expect("a right one").has_offset;
        assert!(has_offset("2024-05-01T12:00:00Z") && has_offset("2024-05-01T12:00:00-00:00"));
        assert!(!has_offset("2024-05-01T12:00:00"));
        for wrong in ["+24:00", "+02:60", "+02:", "+2", "+02:000", "CEST", "Zulu", "é"] {
            refuses(&format!("2024-05-01T12:00:00{wrong}"), BAD_OFFSET);
        }
    }

    #[test]
    fn a_leap_second_comes_before_the_next_day() {
        reads("2016-12-31T23:59:60.5Z", 1_483_228_799, 999_999_999);
        reads("2017-01-01T00:59:60+01:00", 1_483_228_799, 999_999_999);
        refuses("2016-12-31T12:00:60Z", NO_SUCH_TIME);
    }

    #[test]
    fn nonsense_is_refused() {
        for day in ["2024-13-01", "2024-00-01", "2024-04-31", "2024-04-00"] {
            refuses(&format!("{day}T00:00:00Z"), NO_SUCH_DAY);
        }
        for time in ["24:00:00", "12:60:00", "12:00:61"] {
            refuses(&format!("2024-05-01T{time}Z"), NO_SUCH_TIME);
        }
        for time in ["", "T", "T12", "T12:00", "T12:00Z", "X12:00:00", "T1é:00:00"] {
            refuses(&format!("2024-05-01{time}"), NO_TIME);
        }
        // Some languages write this date for "never".
        refuses("0001-01-01T00:00:00Z", YEAR_OUT_OF_RANGE);
        refuses("9999-12-31T23:59:59Z", YEAR_OUT_OF_RANGE);
        for other in [
            "",
            "soon",
            "1714564800",
            "2024",
            "01/05/2024 12:00",
            "24-05-01T12:00:00Z",
            "+024-05-01",
            "２０２４",
        ] {
            assert_eq!(parse(other), None, "{other}");
        }
    }
}

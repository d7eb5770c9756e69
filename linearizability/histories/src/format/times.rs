//! The times of a table: numbers in any unit, or dates. All times of a file are read as whole numbers of one
//! unit.
use super::{date, truncate::brief};
use crate::{HistoryError, hash::FastMap};

/// How the times of a file are written.
#[derive(Debug)]
pub(crate) struct Times {
    kind: Kind,
    /// The line of the first time, which determines the kind.
    line: usize,
    /// How many digits after the point are kept, if any number has a point.
    decimals: u32,
    /// The unit of the numbers in nanoseconds, if the file gives it.
    unit: Option<u64>,
    /// The original text of each time, if it differs from the parsed number.
    pub(crate) written: FastMap<u64, Box<str>>,
}

/// The resolution of a history's times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ticks {
    /// The ticks per unit of the file.
    pub per_unit: u64,
    /// The ticks per second, if that is known.
    pub per_second: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    Number,
    DateWithOffset,
    DateWithoutOffset,
}

/// A fixed-point number with nine digits after the point.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Decimal {
    pub(super) whole: u64,
    pub(super) billionths: u64,
}

/// Nine digits after the point are enough for any clock: they resolve seconds to nanoseconds.
const DECIMALS: u32 = 9;
/// One second, in nanoseconds.
const SECOND: u64 = 1_000_000_000;

impl Times {
    /// Looks at all times of a file, each with its line. Wrong ones are refused when they are read.
    pub(super) fn of<'a>(times: impl Iterator<Item = (usize, &'a str)>, unit: Option<u64>) -> Self {
        let mut first = None;
        let mut has_point = false;
        let mut max_whole = 0;
        let mut needed = 0;
        for (line, text) in times {
            if let Some(Decimal { whole, billionths }) = decimal(text) {
                has_point |= text.contains(['.', 'e', 'E']);
                max_whole = max_whole.max(whole);
                needed = needed.max(digits(billionths));
                first.get_or_insert((Kind::Number, line));
            } else if let Some(Ok(date)) = date::parse(text) {
                first.get_or_insert((Kind::of(date), line));
            }
        }

        let (kind, line) = first.unwrap_or((Kind::Number, 1));
        // For an epoch time in milliseconds, 64 bits have room for seven decimals.
        let fits = |decimals: &u32| max_whole < u64::MAX / 10_u64.pow(*decimals) - 1;
        let decimals = if has_point { (needed..=DECIMALS).rev().find(fits).unwrap_or(needed) } else { 0 };
        Times { kind, line, decimals, unit, written: FastMap::default() }
    }

    pub(crate) fn ticks(&self) -> Ticks {
        let per_unit = 10_u64.pow(self.decimals);
        match self.kind {
            // These are read as nanoseconds.
            Kind::DateWithOffset | Kind::DateWithoutOffset => Ticks { per_unit: 1, per_second: Some(SECOND) },
            Kind::Number => {
                let per_second = self.unit.and_then(|unit| per_unit.checked_mul(SECOND / unit));
                Ticks { per_unit, per_second }
            }
        }
    }

    /// Parses the time of this line.
    pub(super) fn read(&mut self, line: usize, text: &str) -> Result<u64, HistoryError> {
        let bad = |reason: String| HistoryError::Time { line, reason };
        let (kind, time) = match (decimal(text), date::parse(text)) {
            (Some(Decimal { whole, billionths }), _) => {
                // Scale the number to ticks of the last decimal place that the file uses.
                let fraction = billionths / 10_u64.pow(DECIMALS - self.decimals);
                let whole = whole.checked_mul(10_u64.pow(self.decimals));
                (Kind::Number, whole.and_then(|whole| whole.checked_add(fraction)))
            }
            (None, Some(Ok(date))) => (Kind::of(date), Some(date.nanoseconds)),
            (None, Some(Err(reason))) => {
                return Err(bad(format!("`{}` is not a time: {reason}", brief(text))));
            }
            (None, None) if decimal(&text.replace(',', ".")).is_some() => {
                let reason = format!("`{text}` has a comma; if a fraction follows it, pass --decimal-comma");
                return Err(HistoryError::NeedsOption { line, reason });
            }
            (None, None) => {
                return Err(bad(format!(
                    "`{}` is not a time: expected a non-negative number that fits 64 bits, in any unit, or a date such as \
                     2024-05-01T12:00:00.000314Z",
                    brief(text)
                )));
            }
        };

        // Times of different kinds cannot be compared.
        if kind != self.kind {
            return Err(bad(format!(
                "`{}` is {}, but line {} has {}; write all times of the file as numbers of one unit, or all as dates \
                 with an offset",
                brief(text),
                kind.name(),
                self.line,
                self.kind.name(),
            )));
        }
        let Some(time) = time else {
            return Err(bad(format!(
                "`{}` is too large for times with {} digits after the point; leave an unknown `end` empty",
                brief(text),
                self.decimals,
            )));
        };

        // Keep the original text of a time that differs from its number of ticks.
        if kind != Kind::Number || self.decimals > 0 {
            self.written.entry(time).or_insert_with(|| text.into());
        }
        Ok(time)
    }
}

impl Kind {
    fn of(date: date::Date) -> Self {
        if date.has_offset { Kind::DateWithOffset } else { Kind::DateWithoutOffset }
    }

    fn name(self) -> &'static str {
        match self {
            Kind::Number => "a number",
            Kind::DateWithOffset => "a date with an offset",
            Kind::DateWithoutOffset => "a date without an offset",
        }
    }
}

/// Parses a number or a date, to compare it with others of its kind.
pub(super) fn moment(text: &str) -> Option<Decimal> {
    decimal(text).or_else(|| Some(Decimal { whole: date::parse(text)?.ok()?.nanoseconds, billionths: 0 }))
}

/// Returns how many digits stand after the point, without the zeros at the end.
fn digits(billionths: u64) -> u32 {
    (0..DECIMALS).find(|&digits| billionths.is_multiple_of(10_u64.pow(DECIMALS - digits))).unwrap_or(DECIMALS)
}

/// Reads `12.5`, or `1.25e1`, digit by digit: a floating-point number would lose the last ones of an epoch
/// time. Digits beyond the billionths are left out.
pub(super) fn decimal(text: &str) -> Option<Decimal> {
    let text = text.strip_prefix('+').unwrap_or(text);
    let (mantissa, exponent) = match text.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, exponent.parse::<i32>().ok()?),
        None => (text, 0),
    };

    let (before, after) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = || before.bytes().chain(after.bytes());
    let is_number = digits().next().is_some() && digits().all(|digit| digit.is_ascii_digit());
    if !is_number || exponent.unsigned_abs() > 99 {
        return None;
    }

    let point = i32::try_from(before.len()).ok()? + exponent;
    // Treat the digits as padded with zeros on both sides.
    let digit = |index: i32| {
        let index = usize::try_from(index).ok();
        let written = index.and_then(|index| match index.checked_sub(before.len()) {
            None => before.as_bytes().get(index),
            Some(index) => after.as_bytes().get(index),
        });
        written.map_or(0, |digit| u64::from(digit - b'0'))
    };
    let append = |number: u64, index| number.checked_mul(10)?.checked_add(digit(index));
    Some(Decimal {
        whole: (0..point).try_fold(0, append)?,
        billionths: (point..point + DECIMALS as i32).try_fold(0, append)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_digit_by_digit() {
        let check = |text: &str, expected: Option<(u64, u64)>| {
            let expected = expected.map(|(whole, billionths)| Decimal { whole, billionths });
            assert_eq!(decimal(text), expected, "{text}");
        };
        check("0", Some((0, 0)));
        check("18446744073709551615", Some((u64::MAX, 0)));
        check("1714564800000.314", Some((1_714_564_800_000, 314_000_000)));
        check("1714564800.123456789", Some((1_714_564_800, 123_456_789)));
        check("0.30000000000000004", Some((0, 300_000_000)));
        check("5.", Some((5, 0)));
        check(".5", Some((0, 500_000_000)));
        check("5.2e-05", Some((0, 52_000)));
        check("1.7145648001E+9", Some((1_714_564_800, 100_000_000)));
        check("12e1", Some((120, 0)));

        for wrong in [
            "",
            ".",
            "-1",
            "1.-5",
            "1.5.2",
            "18446744073709551616",
            "1e20",
            "0e100",
            "e5",
            "1e",
            "0x1",
            "1_0",
        ] {
            check(wrong, None);
        }
    }

    #[test]
    fn all_numbers_of_a_file_have_one_unit() {
        let check = |texts: &[&str], expected: &[u64]| {
            let mut times = Times::of((1..).zip(texts.iter().copied()), None);
            let read = texts.iter().map(|text| times.read(1, text).expect("a time")).collect::<Vec<_>>();
            assert_eq!(read, expected, "{texts:?}");
        };
        check(&["3", "18446744073709551615"], &[3, u64::MAX]);
        check(&["3", "0.25"], &[3_000_000_000, 250_000_000]);
        check(
            &["1714564800000.314", "1714564800001"],
            &[17_145_648_000_003_140_000, 17_145_648_000_010_000_000],
        );
        check(&["1714564800000000000.5", "1"], &[17_145_648_000_000_000_005, 10]);
        // A program wrote the greatest number for "never". The others must not lose their digits to it.
        let mut times = Times::of([(1, "0.25"), (2, "9223372036854775807")].into_iter(), None);
        assert!(times.read(1, "0.25").expect("a time") > 0);
        let error = times.read(2, "9223372036854775807").expect_err("there is no room").to_string();
        insta::assert_snapshot!(error, @"line 2: `9223372036854775807` is too large for times with 2 digits after the point; leave an unknown `end` empty");
    }
}

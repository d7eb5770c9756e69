//! Commands that the program prints, quoted so that they can be pasted into a shell.
use std::{borrow::Cow, sync::OnceLock, time::Duration};

use synod_simulator::{Fault, Override};

static PROGRAM: OnceLock<String> = OnceLock::new();

/// Records the name under which this program was started. A program with algorithms of its own is not called
/// `synod`.
pub fn started_as(program: &str) {
    // A process starts once, so the first call wins.
    let _ = PROGRAM.set(synod_cli_shell::quote_program(program));
}

/// Returns the first word of every command that is printed.
pub fn program() -> &'static str {
    PROGRAM.get().map_or("synod", String::as_str)
}

/// Quotes a command-line argument if a shell would split it.
pub fn shell_quote(text: &str) -> Cow<'_, str> {
    synod_cli_shell::quote(text)
}

/// Formats a duration with a single unit, such as `90s` or `1500ms`.
pub fn format_duration(time: Duration) -> String {
    let units = [(1_000_000_000, "s"), (1_000_000, "ms"), (1_000, "us"), (1, "ns")];
    let nanos = time.as_nanos();
    let whole = units.into_iter().find(|(unit, _)| nanos.is_multiple_of(*unit));
    whole.map_or_else(String::new, |(unit, name)| format!("{}{name}", nanos / unit))
}

/// Formats fault classes as a flag: ` --faults crash,clock`.
pub fn faults(faults: &[Fault]) -> String {
    let names = || faults.iter().map(|fault| fault.name()).collect::<Vec<_>>().join(",");
    let list = match faults {
        [] => "none".to_owned(),
        all if all == Fault::DEFAULT => "all".to_owned(),
        _ => names(),
    };
    format!(" --faults {list}")
}

/// Formats settings as flags: ` --set nodes=3 --set 'client.think=0ms .. 5ms'`.
pub fn knobs(set: &[Override]) -> String {
    set.iter().map(|(name, value)| format!(" --set {}", shell_quote(&format!("{name}={value}")))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_is_one_word_that_means_the_same() {
        for (nanos, word) in
            [(90_000_000_000, "90s"), (1_500_000_000, "1500ms"), (2_001, "2001ns"), (0, "0s")]
        {
            let time = Duration::from_nanos(nanos);
            assert_eq!(format_duration(time), word);
            assert_eq!(humantime::parse_duration(word), Ok(time));
        }
    }
}

//! Shared colours and number formats for terminal output.
use synod_cli_shell::terminal::Style;

/// Green is the style of a passed check.
pub const GOOD: Style = Style("32");
/// Bold red is the style of a violation or an error.
pub const BAD: Style = Style("1;31");
/// Yellow is the style of a check without a verdict.
pub const UNSURE: Style = Style("33");
/// The style of secondary text.
pub const DIM: Style = Style("2");
/// The style of emphasised text.
pub const BOLD: Style = Style("1");

/// Formats a number with its noun: `1 record`, `2 records`.
pub fn count(number: u64, of: &str) -> String {
    format!("{number} {of}{}", if number == 1 { "" } else { "s" })
}

/// Formats a number with thousands separators: 12,345.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (position, digit) in digits.chars().enumerate() {
        if position > 0 && (digits.len() - position).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

//! A mutator for the text formats. Most of libFuzzer's own mutations break the syntax, and so never reach the
//! code behind it.
use std::ops::Range;

use synod_protocol::mix64;

const EXTREMES: [&str; 14] = [
    "0",
    "1",
    "2",
    "-1",
    "99",
    "4294967295",
    "4294967296",
    "9223372036854775807",
    "-9223372036854775808",
    "18446744073709551615",
    "1e308",
    "null",
    "[]",
    "\"\"",
];

libfuzzer_sys::fuzz_mutator!(|data: &mut [u8], size: usize, most: usize, seed: u32| {
    let mut state = u64::from(seed);
    let mut below = |bound: usize| {
        state = mix64(state.wrapping_add(1));
        state as usize % bound.max(1)
    };
    let mut text = data[..size].to_vec();
    let (at, other) = (below(size), below(size));
    let is_in_word = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    let is_in_line = |byte: u8| byte != b'\n';
    let (place, new) = match below(8) {
        0..3 => (run(&text, at, |byte| byte.is_ascii_digit()), EXTREMES[below(EXTREMES.len())].into()),
        3 => (run(&text, at, is_in_word), text[run(&text, other, is_in_word)].to_vec()),
        4 => (run(&text, at, is_in_line), text[run(&text, other, is_in_line)].to_vec()),
        _ => return libfuzzer_sys::fuzzer_mutate(data, size, most),
    };
    text.splice(place, new);
    let size = text.len().min(most);
    data[..size].copy_from_slice(&text[..size]);
    size
});

/// Finds the run of such bytes that contains this position, or else the next one.
fn run(text: &[u8], at: usize, belongs: impl Fn(u8) -> bool) -> Range<usize> {
    let inside = (at..text.len()).find(|&at| belongs(text[at])).unwrap_or(text.len());
    let start = (0..inside).rfind(|&at| !belongs(text[at])).map_or(0, |before| before + 1);
    start..(inside..text.len()).find(|&at| !belongs(text[at])).unwrap_or(text.len())
}

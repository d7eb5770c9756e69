//! Generates a regression test from a counterexample.
use super::{Counterexample, Schedule};
use crate::subject::Subject;

/// Returns the source of a test that embeds the replay file, and passes once the algorithm `subject` no
/// longer fails on it. The test's header lists the schedule, and `found_by`, the command that found it.
pub(super) fn text(counterexample: &Counterexample, subject: &Subject, found_by: Option<&str>) -> String {
    let violation = &counterexample.violation;
    let mut text = format!("//! {violation}\n");
    if let Some(command) = found_by {
        text += &format!("//!\n//! Found by `{command}`.\n");
    }
    let schedule = &counterexample.course;
    if let Schedule::Actions(actions) = schedule {
        text += "//!\n//! ```text\n";
        for (action, number) in actions.iter().zip(1..) {
            text += &format!("//! {number:>3}  {}\n", action.text);
        }
        text += "//! ```\n";
    }
    if let Some(deviations) = counterexample.deviations() {
        text += "//!\n//! The failure depends on timing. The run has these faults and delays:\n//!\n//! ```text\n";
        for deviation in deviations {
            text += &format!("//! {deviation}\n");
        }
        text += "//! ```\n";
    }
    let name: String = format!("{} {}", subject.name, violation.property)
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '_' })
        .collect();
    // The name of a function cannot begin with a digit, as `2pc` does.
    let name = if name.starts_with(|c: char| c.is_ascii_digit()) { format!("in_{name}") } else { name };
    let seed = counterexample.seed.map(|seed| format!("_seed_{seed}")).unwrap_or_default();
    let replay_file = counterexample.text(subject);
    let path = public_path(subject.type_path());
    // The raw string needs more `#` signs than follow any quotation mark in the file.
    let fence =
        (1..).map(|count| "#".repeat(count)).find(|fence| !replay_file.contains(&format!("\"{fence}")));
    let fence = fence.unwrap_or_default();
    text += &format!(
        "\n#[test]\nfn {name}{seed}() {{\n    const FOUND: &str = r{fence}\"{replay_file}\"{fence};\n    \
         synod::check_replay::<{path}>(FOUND).expect(\"the replay violates nothing\");\n}}\n"
    );
    text
}

/// The crate `synod` re-exports the modules of all lab crates, so a test needs no other dependency to name
/// their types.
fn public_path(type_name: &str) -> String {
    let is_lab_crate =
        |word: &str| word == "synod_lab_core::" || (word.starts_with("synod_") && word.ends_with("_lab::"));
    let words =
        type_name.split_inclusive(['<', '(', '[', '&', ' ']).flat_map(|path| path.split_inclusive("::"));
    words.map(|word| if is_lab_crate(word) { "synod::" } else { word }).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn types_of_lab_crates_are_named_through_synod() {
        let path = super::public_path("synod_a_b_lab::a::A<synod_a::b::B, my_lab::C, synod_c_lab::c::C>");
        assert_eq!(path, "synod::a::A<synod_a::b::B, my_lab::C, synod::c::C>");
        let path = super::public_path("mine::A<synod_lab_core::load::Words, (synod_b_lab::b::B, u8)>");
        assert_eq!(path, "mine::A<synod::load::Words, (synod::b::B, u8)>");
    }
}

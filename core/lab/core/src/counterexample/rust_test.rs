//! Generates a regression test from a counterexample.
use synod_cli_shell::terminal::escape;

use super::{Counterexample, Schedule};
use crate::subject::Subject;

/// Returns the source of a test that embeds the replay file, and passes once the algorithm `subject` no
/// longer fails on it. The test's header lists the schedule, and `found_by`, the command that found it.
pub(super) fn text(counterexample: &Counterexample, subject: &Subject, found_by: Option<&str>) -> String {
    let header = header(counterexample, found_by);
    let name = test_name(counterexample, subject);
    let replay_file = raw_string(&escape(&counterexample.text(subject)));

    let replay = match subject.adapter_crate {
        Some(adapter_crate) => format!(
            "// This must be the `Cluster` whose `entry` the program runs.\n    {adapter_crate}::cluster().replay(FOUND)"
        ),
        None => format!("synod::check_replay::<{}>(FOUND)", public_path((subject.type_path)())),
    };

    format!(
        "{header}\n#[test]\nfn {name}() {{\n    const FOUND: &str = {replay_file};\n    \
         {replay}.expect(\"the replay violates nothing\");\n}}\n"
    )
}

/// Returns the comment at the top of the test.
fn header(counterexample: &Counterexample, found_by: Option<&str>) -> String {
    let mut text = format!("{}\n", counterexample.violation);
    if let Some(command) = found_by {
        text += &format!("\nFound by `{command}`.\n");
    }

    if let Schedule::Actions(actions) = counterexample.schedule() {
        text += "\n```text\n";
        for (action, number) in actions.iter().zip(1..) {
            text += &format!("{number:>3}  {}\n", action.text);
        }
        text += "```\n";
    }

    if let Some(deviations) = counterexample.deviations() {
        text += "\nThe failure depends on timing. The run has these faults and delays:\n\n```text\n";
        for deviation in deviations {
            text += &format!("{deviation}\n");
        }
        text += "```\n";
    }
    comment(&text)
}

/// Makes a comment of any text. Rust refuses a lone carriage return there, and marks of direction.
fn comment(text: &str) -> String {
    let mut comment = String::new();
    for line in escape(text).lines() {
        comment += format!("//! {line}").trim_end();
        comment += "\n";
    }
    comment
}

fn test_name(counterexample: &Counterexample, subject: &Subject) -> String {
    let mut name: String = format!("{} {}", subject.name, counterexample.violation.property)
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '_' })
        .collect();

    // The name of a function cannot begin with a digit, as `2pc` does.
    if name.starts_with(|c: char| c.is_ascii_digit()) {
        name.insert_str(0, "in_");
    }
    if let Some(seed) = counterexample.seed {
        name += &format!("_seed_{seed}");
    }
    name
}

/// Returns a raw string literal. It needs more `#` signs than follow any quotation mark in the text.
fn raw_string(text: &str) -> String {
    let mut fence = "#".to_owned();
    while text.contains(&format!("\"{fence}")) {
        fence.push('#');
    }
    format!("r{fence}\"{text}\"{fence}")
}

/// The crate `synod` re-exports the algorithms of all lab crates, so a test needs no other dependency to name
/// their types.
fn public_path(type_name: &str) -> String {
    let is_lab_crate = |word: &str| word.starts_with("synod_") && word.ends_with("_lab::");
    let words =
        type_name.split_inclusive(['<', '(', '[', '&', ' ']).flat_map(|path| path.split_inclusive("::"));
    let path: String = words.map(|word| if is_lab_crate(word) { "synod::" } else { word }).collect();

    // These two modules are private, and their types have other paths.
    path.replace("synod::own_machine::", "synod::machine::")
        .replace("synod::simulated::", "synod::basic_raft::")
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_line_of_a_violation_stays_in_the_comment() {
        assert_eq!(super::comment("failed\n\n  left: 1\r2"), "//! failed\n//!\n//!   left: 1\\u000d2\n");
    }

    #[test]
    fn types_of_lab_crates_are_named_through_synod() {
        let path = super::public_path("synod_a_b_lab::a::A<synod_a::b::B, my_lab::C, synod_c_lab::c::C>");
        assert_eq!(path, "synod::a::A<synod_a::b::B, my_lab::C, synod::c::C>");
        let path = super::public_path("synod_raft_basic_lab::simulated::BasicRaft");
        assert_eq!(path, "synod::basic_raft::BasicRaft");
        let path = super::public_path("synod_raft_lab::own_machine::Raft<(mine::Bank, synod_b_lab::b::B)>");
        assert_eq!(path, "synod::machine::Raft<(mine::Bank, synod::b::B)>");
    }
}

//! The text of a hint, and the program that gives hints in a project: its own `cargo lab`.
use crate::{Lab, Part, checkout::Files, manifests::digest};

/// The folder of that program in a project.
pub(crate) const PROGRAM: &str = "given/cargo-lab";

/// A project with a file of this name gives no hints.
pub(crate) const NO_HINTS: &str = ".no-hints";

/// Returns the hints up to this level, which is 1, 2 or 3.
pub(crate) fn hint(part: &Part, level: u8) -> String {
    let hints = (1..=level).zip(&part.hints).map(|(level, hint)| format!("{level}. {}\n", hint.trim()));
    let more = if level < 3 { format!("\nMore: add --level {}\n", level + 1) } else { String::new() };
    format!("{} holds if {}.\n\n{}{more}", part.name, part.holds, hints.collect::<String>())
}

/// Returns the sources of the program. It notes changes to the files that are `given`, as the grader does.
pub(crate) fn program(lab: &Lab, given: &Files, has_hints: bool) -> Files {
    let of_part =
        |part: &Part| format!("    ({:?}, {:?}),\n", part.name, [1, 2, 3].map(|level| hint(part, level)));
    let hints: String = lab.parts.iter().filter(|_| has_hints).map(of_part).collect();
    let given: String =
        given.iter().map(|(path, text)| format!("    ({path:?}, {:#x}),\n", digest(text))).collect();
    let parts: Vec<&str> = lab.parts.iter().map(|part| part.name.as_str()).collect();
    let data = format!(
        "const TITLE: &str = {:?};\nconst PARTS: &[&str] = &{parts:?};\nconst GIVEN: &[(&str, u64)] = &[\n{given}];\nconst HINTS: &[(&str, [&str; 3])] = &[\n{hints}];\n",
        lab.title
    );
    Files::from([
        (format!("{PROGRAM}/src/main.rs"), include_str!("../template/cargo_lab.rs.in").into()),
        (format!("{PROGRAM}/src/lab.rs"), data),
    ])
}

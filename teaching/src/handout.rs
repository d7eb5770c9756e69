//! The README of a student's project: the lab's handout, followed by what `lab.toml` and the reference say.
use crate::{Lab, rules::REFUSED};

/// Returns the README. `lines` is the length of the reference solution. `lab.writes` are the functions that the student writes, and
/// `lab.parts` the graded checks.
pub(crate) fn readme(lab: &Lab, handout: &str, lines: usize) -> String {
    let functions: Vec<String> = lab.writes.iter().map(|write| format!("`{}`", write.name())).collect();
    let mut parts = String::new();
    for part in &lab.parts {
        // Every later part needs the first one, which the text says once for all.
        let needs: Vec<String> = part.needs.iter().skip(1).map(|name| format!("`{name}`")).collect();
        let needs = if needs.is_empty() { String::new() } else { format!(" (needs {})", needs.join(", ")) };
        parts += &format!("| `{}` | {} | {}{needs} |\n", part.name, part.points, part.holds);
    }
    let working = include_str!("../template/working.md")
        .replace("REFUSED", &REFUSED.map(|word| format!("`{word}`")).join(", "));
    format!(
        "{}

## What you write

In `src/solution.rs`: {}. The comment above each says what it has to do. Our solution has {lines} lines in them. Plan on {}.

## Parts

Each part gives all of its points or none, {} in all. The later ones count only if the first holds.

| part | points | holds if |
|---|---|---|
{parts}
{working}",
        handout.trim_end(),
        functions.join(", "),
        lab.takes,
        lab.points(),
    )
}

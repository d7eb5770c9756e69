//! `cargo lab mutate` for an open lab. A mutant takes seconds to judge, so the mutants are the written list
//! in the lab's `mutants.toml`.
//!
//! A mutant must lose a part with the public seed, so that its grade does not depend on the secret. An
//! equivalent one must keep all points.
//!
//! The lists are model-written. A crash does not count as catching a mutant.
use serde::Deserialize;

use super::{FOLDER, Grader, edited_sources, is_a_crash};
use crate::{Checkout, Error, Lab, Mutation, Part, Result};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct List {
    /// The parts that are tried first, because they are cheap or catch many mutants.
    order: Vec<String>,
    mutant: Vec<Mutant>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Mutant {
    name: String,
    /// Pairs of a text of the Python solution and its replacement.
    edits: Vec<(String, String)>,
    /// Why the mutant is a correct solution, if it is one.
    equivalent: Option<String>,
}

/// Reads the mutants, and checks that they fit the solution. Returns them with the parts in the order in
/// which they are tried.
pub(super) fn read<'a>(checkout: &Checkout, lab: &'a Lab) -> Result<(Vec<Mutant>, Vec<&'a Part>)> {
    let path = format!("{FOLDER}/{}/mutants.toml", lab.name);
    // An instructor's own lab need not have mutants.
    if !checkout.root().join(&path).exists() {
        return Ok(Default::default());
    }
    let wrong = |why: String| Error::Usage(format!("{path}: {why}"));
    let List { order, mutant: mutants } =
        toml::from_str(&checkout.read(&path)?).map_err(|why| wrong(why.to_string()))?;

    let mut parts: Vec<&Part> = lab.parts.iter().collect();
    if let Some(name) = order.iter().find(|name| parts.iter().all(|part| part.name != **name)) {
        return Err(wrong(format!("`order` has {name}, which is not a part of this lab")));
    }
    parts.sort_by_key(|part| order.iter().position(|name| *name == part.name).unwrap_or(order.len()));

    for mutant in &mutants {
        edited_sources(checkout, lab, &mutant.name, &mutant.edits)?;
    }
    Ok((mutants, parts))
}

impl Grader<'_> {
    /// Returns whether each mutant is caught or listed as equivalent. `print` gets the findings, and a line
    /// with the counts.
    pub(crate) fn mutate(&self, how: Mutation, print: &mut dyn FnMut(&str) -> Result) -> Result<bool> {
        let lab = &self.lab.name;
        let (mutants, parts) = read(self.checkout, self.lab)?;
        let seeds = if how.uses_seeds { self.options.first_seeds() } else { vec![0] };
        let first_loss = |name: &str, edits, seeds: &[u64]| -> Result<Option<(&str, String)>> {
            let program = self.edited(name, edits)?;
            for part in &parts {
                if let Some(feedback) = self.judge(seeds, &program, part, None, &mut Vec::new())? {
                    return Ok(Some((&part.name, feedback.text)));
                }
            }
            Ok(None)
        };
        if let Some((part, why)) = first_loss("the solution", &[], &seeds)? {
            return print(&format!("✗ {lab}: the solution itself loses {part}: {why}\n")).map(|()| false);
        }
        let mut caught = 0;
        let mut equivalent = 0;
        let mut unresolved = 0;
        for Mutant { name, edits, equivalent: reason } in &mutants {
            let loss = first_loss(name, edits, if reason.is_some() { &seeds } else { &[0] })?;
            let (count, verdict) = match (loss, reason) {
                (Some((part, why)), Some(_)) => {
                    (&mut unresolved, format!("✗ is listed as equivalent, and loses {part}: {why}"))
                }
                (Some((part, why)), None) if is_a_crash(&why) => {
                    (&mut unresolved, format!("✗ only crashes in {part}: {why}"))
                }
                (Some((part, why)), None) => {
                    (&mut caught, format!("✓ loses {part}: {}", why.lines().next().unwrap_or_default()))
                }
                (None, None) => {
                    (&mut unresolved, "✗ keeps its points, and needs a check or a reason".to_owned())
                }
                (None, Some(_)) => (&mut equivalent, "= is equivalent".to_owned()),
            };
            *count += 1;
            if how.shows_all || verdict.starts_with('✗') {
                print(&format!("{name:?} {verdict}\n"))?;
            }
        }
        let counts = format!("{} mutants tried, {caught} caught, {equivalent} equivalent", mutants.len());
        print(&match unresolved {
            0 => format!("✓ {lab}: {counts}\n"),
            _ => format!("✗ {lab}: {counts}, {unresolved} open. See {FOLDER}/{lab}/mutants.toml\n"),
        })?;
        Ok(unresolved == 0)
    }
}

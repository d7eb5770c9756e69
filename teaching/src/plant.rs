//! Plants bugs of `FAMILY/mutants/` in the given code, each behind a switch. So one build has the right
//! algorithm and all wrong ones.
use std::collections::BTreeMap;

use serde::Deserialize;

use crate::{
    checkout::Files,
    lab::{Edit, Plant},
    source::{self, edited, spliced},
};

#[derive(Deserialize)]
struct Mutants {
    mutant: Vec<Mutant>,
}

#[derive(Deserialize)]
struct Mutant {
    name: String,
    edit: Vec<Edit>,
}

/// Each function that a bug changes begins with `if is_planted("BUG") { return { its body with the bug }; }`.
///
/// `mutants` is the text of the file that `plant` names.
pub(crate) fn plant(sources: &mut Files, plant: &Plant, mutants: &str) -> Result<(), String> {
    let Mutants { mutant: mutants } = toml::from_str(mutants).map_err(|error| error.to_string())?;
    let mut changes: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for bug in &plant.bugs {
        let mutant = mutants.iter().find(|mutant| mutant.name == *bug);
        let mutant = mutant.ok_or_else(|| format!("{} has no bug {bug}", plant.file))?;
        let mut changed = Files::new();
        for Edit { file, replace, by } in &mutant.edit {
            let text = changed.get(file).or(sources.get(file));
            let text = text.ok_or_else(|| format!("{bug} changes {file}, which is in none of `crates`"))?;
            changed.insert(
                file.clone(),
                edited(text, replace, by).map_err(|why| format!("{bug}: {file}: {why}"))?,
            );
        }
        for (file, wrong) in changed {
            let right = &sources[&file];
            let mut bodies = Vec::new();
            for (ours, theirs) in source::functions(right)?.into_iter().zip(source::functions(&wrong)?) {
                let body = &wrong[theirs.body];
                if right[ours.body.clone()] != *body {
                    let indent = ours.indent;
                    let is_planted = format!("::synod_teaching_pointer::is_planted({bug:?})");
                    let switch = format!("\n{indent}    if {is_planted} {{ return {{{body}    }}; }}");
                    changes.entry(file.clone()).or_default().push((ours.body.start..ours.body.start, switch));
                    bodies.push((ours.body, body.to_owned()));
                }
            }
            if spliced(right, bodies) != wrong {
                return Err(format!(
                    "{bug} changes more of {file} than the bodies of functions, so it can have no switch"
                ));
            }
        }
    }
    for (file, changes) in changes {
        sources.entry(file).and_modify(|text| *text = spliced(text, changes));
    }
    Ok(())
}

//! Keeps the solutions of a repository's labs out of that repository.
//!
//! A lab that is *cut* from a crate gives the student the rest of that crate, which may solve another lab.
//! That is found from the labs' descriptions. A copy of a solution in any other place is found by searching
//! the files for its lines.
use std::collections::{BTreeMap, BTreeSet};

use super::repository::Repository;
use crate::plan::Plans;
use crate::{
    Bodies, Checkout, Error, Lab, Project, Result,
    giveaways::{self, Giveaways},
    manifests::LIBRARY,
    open_labs::FOLDER as OPEN,
    source,
};

/// Shorter lines, such as `return None;`, occur in any code.
const MIN_LINE: usize = 24;

/// Fails if one lab is given the crate that solves another. This needs no lab to be cut, which takes time.
pub(super) fn check_crates(labs: &[Lab], giveaways: &Giveaways, plans: &Plans) -> Result {
    let solves = |lab: &Lab, other: &Lab| {
        let mut places = other.writes.iter().map(|write| &write.file).chain(giveaways.solved_by(other));
        let is_given =
            |path: &String| lab.crates.iter().any(|folder| path.starts_with(&format!("{folder}/src")));
        other.name != lab.name && places.any(is_given)
    };
    let pairs = labs.iter().flat_map(|lab| labs.iter().map(move |other| (lab, other)));
    let Some((lab, other)) = pairs.into_iter().find(|(lab, other)| solves(lab, other)) else { return Ok(()) };
    let is_of_raft = [lab, other].iter().all(|lab| lab.name.starts_with("raft-") && !lab.whole_node);
    let instead =
        if is_of_raft { "the lab raft-project, in which students write all of Raft, or " } else { "" };
    Err(Error::Usage(format!(
        "nothing was written, because the given code of {} solves {}. Leave one of them out, or take {instead}a --plan: {}",
        lab.name,
        other.name,
        plans.names()
    )))
}

/// A function or a file of a lab's solution.
struct Piece {
    lab: String,
    name: String,
    /// Its lines that are long enough to be recognised.
    lines: BTreeSet<String>,
}

/// Fails if a file of the repository has two thirds of the lines of a piece, or comes from a folder that
/// solves a lab.
pub(super) fn check_files(checkout: &Checkout, repository: &Repository, giveaways: &Giveaways) -> Result {
    let refusal = |path: &str, what: &str| {
        Error::Usage(format!(
            "nothing was written, because {path} would give away {what}. Leave that lab out, or add a [[blank]] to {}",
            giveaways::FILE
        ))
    };
    for lab in &repository.labs {
        let is_solving = |path: &&str| giveaways.solved_by(lab).iter().any(|folder| path.starts_with(folder));
        if let Some(path) = repository.library.files().map(|(path, _)| path).find(is_solving) {
            return Err(refusal(&format!("{LIBRARY}/{path}"), &lab.name));
        }
    }
    let mut pieces = Vec::new();
    for project in &repository.projects {
        pieces.extend(pieces_of_project(project)?);
    }
    for lab in repository.labs.iter().filter(|lab| lab.is_open) {
        pieces.extend(pieces_of_open_lab(checkout, lab)?);
    }
    let mut owners = BTreeMap::<&str, Vec<usize>>::new();
    for (index, piece) in pieces.iter().enumerate() {
        piece.lines.iter().for_each(|line| owners.entry(line).or_default().push(index));
    }
    for (path, text) in repository.texts() {
        let found: BTreeSet<&str> = long_lines(text).filter(|line| owners.contains_key(line)).collect();
        let mut counts = vec![0; pieces.len()];
        found.iter().flat_map(|line| &owners[line]).for_each(|&index| counts[index] += 1);
        let is_copied = |(piece, count): &(&Piece, usize)| *count > 0 && 3 * count >= 2 * piece.lines.len();
        if let Some((piece, _)) = pieces.iter().zip(counts).find(is_copied) {
            return Err(refusal(&path, &format!("`{}` of {}", piece.name, piece.lab)));
        }
    }
    Ok(())
}

fn long_lines(text: &str) -> impl Iterator<Item = &str> {
    let is_comment = |line: &str| line.starts_with("//") || line.starts_with('#');
    text.lines().map(str::trim).filter(move |line| line.len() >= MIN_LINE && !is_comment(line))
}

/// Returns the bodies as the reference spells them and as the student's file does, and the TLA+ module.
fn pieces_of_project(project: &Project) -> Result<Vec<Piece>> {
    let lab = &project.lab;
    let solution = project.solution(Bodies::Reference)?;
    let functions = source::functions(&solution).map_err(|why| lab.wrong(why))?;
    let solved = functions.iter().map(|function| (function.name.as_str(), &solution[function.body.clone()]));
    let starter = project.solution(Bodies::Todo)?;
    let given = long_lines(&starter).collect();
    let module =
        project.spec.iter().map(|it| piece(lab, &it.path, &it.solution, &long_lines(&it.starter).collect()));
    Ok(project
        .bodies()
        .chain(solved)
        .map(|(name, body)| piece(lab, name, body, &given))
        .chain(module)
        .collect())
}

/// Returns the files of the solutions, which are in a folder for each language.
fn pieces_of_open_lab(checkout: &Checkout, lab: &Lab) -> Result<Vec<Piece>> {
    let is_code = |path: &str| [".py", ".go", ".rs"].iter().any(|end| path.ends_with(end));
    let starters = checkout.files(&format!("{OPEN}/empty"), &is_code)?;
    let given = starters.values().flat_map(|text| long_lines(text)).collect();
    let mut files = checkout.files(&format!("{OPEN}/{}", lab.name), &is_code)?;
    for path in &lab.borrows {
        files.insert(path.clone(), checkout.read(path)?);
    }
    Ok(files.iter().map(|(path, text)| piece(lab, path, text, &given)).collect())
}

/// Leaves out the lines that the student starts with.
fn piece(lab: &Lab, name: &str, text: &str, given: &BTreeSet<&str>) -> Piece {
    let lines = long_lines(text).filter(|line| !given.contains(line)).map(String::from).collect();
    Piece { lab: lab.name.clone(), name: name.to_owned(), lines }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{export::Options, open_labs::Language};

    #[test]
    fn a_solution_is_found_in_any_file_and_in_any_spelling() {
        let checkout = Checkout::open(None).unwrap();
        let labs = ["ping", "lease-lock", "open-broadcast"].map(|name| checkout.lab(name).unwrap());
        let options =
            Options { has_hints: true, language: Language::Python, wheel: None, book: None, weeks: &[] };
        let mut repository = Repository::new(&checkout, &labs, &options).unwrap();
        let giveaways = Giveaways::read(&checkout).unwrap();
        check_files(&checkout, &repository, &giveaways).unwrap();
        for (copy, lab) in [
            (checkout.read("teaching/courses/ping/reference/lib.rs").unwrap(), "ping"),
            (repository.projects[0].solution(Bodies::Reference).unwrap(), "ping"),
            (repository.projects[1].module(Bodies::Reference).unwrap(), "lease-lock"),
            (checkout.read("teaching/open/open-broadcast/go/main.go").unwrap(), "open-broadcast"),
        ] {
            repository.files.insert("a.md".into(), copy.replace('\n', "\n  "));
            let why = check_files(&checkout, &repository, &giveaways).unwrap_err().to_string();
            assert!(why.contains("a.md would give away") && why.contains(&format!("of {lab}.")), "{why}");
        }
    }
}

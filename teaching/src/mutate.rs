//! Tests a lab's judge with mutants of its solution: `cargo lab mutate`.
//!
//! A mutant must lose a part without any seed, so that its grade does not depend on the secret. The only
//! exceptions are those that the lab's `equivalent.toml` lists. They are correct solutions, and must keep all
//! points.
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    process::Command,
    thread,
};

use crate::{
    Bodies, Desk, DeskOptions, Error, Project, Result,
    grader::cargo,
    limits,
    mutants::{Mutant, Name, mutants},
    schema::{MUTANT, Schema},
};

/// How mutants are checked and reported.
#[derive(Clone, Copy, Debug)]
pub struct Mutation {
    /// Print a line for each mutant, and not only for those that need attention.
    pub shows_all: bool,
    /// Check a mutant that passes all scripts with the public and the secret seeds too.
    pub uses_seeds: bool,
}

/// The first part that a mutant loses.
struct Loss {
    part: String,
    needs_seeds: bool,
    why: String,
}

/// Checks all mutants of a lab, and says whether each was caught or is listed. `print` gets the findings, and
/// a line with the counts.
///
/// # Errors
/// The lab cannot be cut or built, or its `equivalent.toml` cannot be read.
pub fn mutate(
    project: &Project,
    options: &DeskOptions,
    how: Mutation,
    print: &mut dyn FnMut(&str) -> Result,
) -> Result<bool> {
    let lab = &project.lab.name;
    if project.lab.whole_node {
        return Err(Error::Usage(format!(
            "{lab} has no functions to mutate, because its student writes a whole node; `lab check` grades its typical mistakes"
        )));
    }
    let mutants = mutants_of(project)?;
    let mut listed = listed(project)?;
    let desk = Desk::open(project, options)?;
    desk.write_module(&desk.folder(), project.module(Bodies::Reference).as_deref())?;
    let (program, uncompilable) = built(&desk, project, &mutants)?;
    let seeds = if how.uses_seeds { options.first_seeds() } else { Vec::new() };
    let judge = |mutant| first_loss(&program, &desk.folder(), options, &seeds, mutant);
    if let Some(Loss { part, why, .. }) = judge(None)? {
        return print(&format!("✗ {lab}: the solution itself loses {part}: {why}\n")).map(|()| false);
    }
    let tried: Vec<usize> = (0..mutants.len()).filter(|number| !uncompilable.contains(number)).collect();
    let mut caught = 0;
    let mut equivalent = 0;
    let mut open = 0;
    for (number, loss) in in_parallel(&tried, options.jobs, &|number| judge(Some(number))) {
        let name @ (function, change) = &mutants[number].name;
        let (count, verdict) = match (loss?, listed.remove(name)) {
            (Some(Loss { part, why, .. }), true) => {
                (&mut open, format!("✗ is listed as equivalent, and loses {part}: {why}"))
            }
            (Some(Loss { part, why, needs_seeds: true }), false) => {
                (&mut open, format!("✗ loses {part} only by chance, and needs a script: {why}"))
            }
            (None, false) => (&mut open, "✗ keeps its points, and needs a check or an entry".to_owned()),
            (Some(Loss { part, why, .. }), false) => (&mut caught, format!("✓ loses {part}: {why}")),
            (None, true) => (&mut equivalent, "= is equivalent".to_owned()),
        };
        *count += 1;
        if how.shows_all || verdict.starts_with('✗') {
            print(&format!("[{function}] {change:?} {verdict}\n"))?;
        }
    }
    for (function, change) in &listed {
        print(&format!(
            "[{function}] {change:?} ✗ is listed as equivalent, but this mutant no longer exists\n"
        ))?;
    }
    let holds = open == 0 && listed.is_empty();
    let counts = format!("{} mutants tried, {caught} caught, {equivalent} equivalent", tried.len());
    let skipped = if how.uses_seeds { "" } else { "; none was judged with seeds" };
    let rest = format!("{} more do not compile{skipped}", uncompilable.len());
    print(&match holds {
        true => format!("✓ {lab}: {counts}; {rest}\n"),
        false => {
            format!("✗ {lab}: {counts}, {open} open; {rest}. See teaching/courses/{lab}/equivalent.toml\n")
        }
    })?;
    Ok(holds)
}

pub(crate) fn mutants_of(project: &Project) -> Result<Vec<Mutant>> {
    mutants(&project.solution(Bodies::Reference)?).map_err(|why| project.lab.wrong(why))
}

/// Reads `equivalent.toml`, which has a table for each function, and in it a reason for each change. A lab
/// may have no such file.
pub(crate) fn listed(project: &Project) -> Result<BTreeSet<Name>> {
    let path = format!("teaching/courses/{}/equivalent.toml", project.lab.name);
    if !project.checkout.root().join(&path).exists() {
        return Ok(BTreeSet::new());
    }
    let tables: BTreeMap<String, BTreeMap<String, String>> =
        toml::from_str(&project.checkout.read(&path)?)
            .map_err(|why| Error::Usage(format!("{path}: {why}")))?;
    let mut names = BTreeSet::new();
    for (function, changes) in tables {
        for (change, reason) in changes {
            if reason.trim().is_empty() {
                return Err(Error::Usage(format!("{path}: say why {change:?} is a correct solution")));
            }
            names.insert((function.clone(), change));
        }
    }
    Ok(names)
}

/// Builds one program with all mutants that compile. Returns it, and the numbers of the others.
fn built(desk: &Desk<'_>, project: &Project, mutants: &[Mutant]) -> Result<(PathBuf, BTreeSet<usize>)> {
    let solution = project.solution(Bodies::Reference)?;
    let mut uncompilable = BTreeSet::new();
    loop {
        // A schema is one source text with all remaining mutants, of which an environment variable selects
        // one at run time.
        let schema = Schema::of(&solution, mutants, &uncompilable);
        let built = desk.build(&schema.text, Command::new(cargo()))?;
        if let Some(program) = built.program {
            return Ok((program, uncompilable));
        }
        // Each compiler error is traced to the mutant that caused it. Each round leaves out at least one more
        // mutant, or is the last.
        let before = uncompilable.len();
        uncompilable.extend(built.spans.iter().filter_map(|spans| schema.culprit(spans)));
        if uncompilable.len() == before {
            return Err(Error::Build { lab: project.lab.name.clone(), told: built.errors.concat() });
        }
    }
}

/// Runs the grader on a mutant, or on the solution itself.
fn first_loss(
    program: &Path,
    project: &Path,
    options: &DeskOptions,
    seeds: &[u64],
    mutant: Option<usize>,
) -> Result<Option<Loss>> {
    let mut command = options.limits.command(program);
    command.arg("--first-loss").args(seeds.iter().map(u64::to_string)).current_dir(project).env_clear();
    let ended = limits::run(command.envs(mutant.map(|number| (MUTANT, number.to_string()))), "")?;
    if ended.status.success() {
        return Ok(None);
    }
    // The grader prints `script PART` or `seeds PART` before each check, and `why TEXT` after a failure.
    // Without that last line, it crashed or hit a limit.
    let mut lines = ended.stdout.lines().rev().filter_map(|line| line.split_once(' ')).peekable();
    let why = lines.next_if(|(word, _)| *word == "why");
    let why = why.map_or_else(|| options.limits.why(&ended), |(_, why)| why.to_owned());
    // A judge that ends before its first part has caught nothing.
    let (stage, part) = lines.next().ok_or_else(|| Error::at(program)(std::io::Error::other(why.clone())))?;
    Ok(Some(Loss { part: part.to_owned(), needs_seeds: stage == "seeds", why }))
}

/// Calls `work` with each number on several threads, and returns the results by number.
fn in_parallel<T: Send>(
    numbers: &[usize],
    jobs: Option<u16>,
    work: &(dyn Fn(usize) -> T + Sync),
) -> BTreeMap<usize, T> {
    let jobs = jobs.map_or_else(|| thread::available_parallelism().map_or(1, usize::from), usize::from);
    let share =
        |first| numbers.iter().skip(first).step_by(jobs).map(|it| (*it, work(*it))).collect::<Vec<_>>();
    thread::scope(|scope| {
        let threads: Vec<_> = (0..jobs).map(|first| scope.spawn(move || share(first))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("`work` does not panic")).collect()
    })
}

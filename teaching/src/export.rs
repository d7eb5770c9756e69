//! `synod lab export`: a template repository with the projects of some labs, for a class to clone.
//!
//! To *cut* a lab is to copy an algorithm's code (the *reference*) without the bodies of the functions that the student writes. The rest
//! is the *given* code, which may contain another lab's solution. In an *open* lab the student writes a whole node, in Python, Go or
//! Rust.
use std::{
    fs,
    path::{Path, PathBuf},
};

use clap::Args;
use synod_teaching_sources::is_vacant;

use crate::{
    Checkout, Error, Lab, Project, Result,
    checkout::Files,
    commands::word,
    hints::NO_HINTS,
    open_labs::{self, Language},
    project::write_all,
};

mod classroom;
mod weeks;

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// The labs, as `list` names them
    #[arg(value_name = "LAB", required = true)]
    labs: Vec<String>,
    /// A new or empty directory
    #[arg(long, short, value_name = "DIR")]
    out: PathBuf,
    /// Leave out the hints
    #[arg(long)]
    no_hints: bool,
    /// The language of the open labs [default: python]
    #[arg(long, value_name = "NAME")]
    language: Option<Language>,
    /// Where the workflow and the dev container get Synod's wheel for Linux; only open labs need it
    #[arg(long, value_name = "URL", value_parser = url)]
    wheel: Option<String>,
    /// Where Synod's book is published, for the chapters' links to the playground and to other pages
    #[arg(long, value_name = "URL", value_parser = url)]
    book: Option<String>,
}

fn url(url: &str) -> std::result::Result<String, &'static str> {
    let is_url = url.starts_with("https://") && !url.contains(char::is_whitespace);
    if is_url {
        Ok(url.to_owned())
    } else {
        Err("give an https:// address that a student's machine can reach")
    }
}

/// Writes the repository, and returns what to do next. After a refusal, nothing is written.
pub(crate) fn export(checkout: &Checkout, args: &ExportArgs) -> Result<String> {
    let out = &args.out;
    let shown = word(&args.out);
    if out.exists() && !is_vacant(out) {
        return Err(Error::Usage(format!(
            "{shown} exists already, and nothing in it was changed; give a new or empty folder"
        )));
    }
    let mut labs = args.labs.iter().map(|name| checkout.lab(name)).collect::<Result<Vec<Lab>>>()?;
    labs.sort_by_key(|lab| (lab.order, lab.name.clone()));
    labs.dedup_by_key(|lab| lab.name.clone());
    let language = args.language.unwrap_or(Language::Python);
    let has_open = labs.iter().any(|lab| lab.is_open);
    if !has_open && language != Language::Rust && args.language.is_some() {
        return Err(Error::Usage(
            "these labs are written in Rust; the labs named open-… take other languages".into(),
        ));
    }
    // Each lab that is cut from a crate gives away the others of that crate. This is checked first, because cutting takes time.
    let reveals = |lab: &Lab, other: &Lab| {
        let is_given =
            |file: &str| lab.crates.iter().any(|folder| file.starts_with(&format!("{folder}/src/")));
        other.name != lab.name && other.writes.iter().any(|write| is_given(&write.file))
    };
    let clashing =
        labs.iter().filter(|lab| labs.iter().any(|other| reveals(lab, other) || reveals(other, lab)));
    refuse(&clashing.map(|lab| lab.name.as_str()).collect::<Vec<_>>())?;
    let mut projects = Vec::new();
    for lab in labs.iter().filter(|lab| !lab.is_open) {
        let (files, library) = Project::cut(checkout, lab)?.files("exported", None, !args.no_hints)?;
        // The project's copy of Synod's library may also have a lab's solution, unless that lab has its bodies blanked there.
        let is_copied = |file: &str| library.as_ref().is_some_and(|library| library.has(file));
        for other in
            labs.iter().filter(|it| !it.blank_in_library && it.writes.iter().any(|it| is_copied(&it.file)))
        {
            refuse(&[&lab.name, &other.name])?;
        }
        projects.push((out.join(&lab.name), files, library));
    }
    let mut files = weeks::chapters(checkout, &labs, args.book.as_deref())?;
    files.insert("README.md".into(), readme(&labs, &files));
    files.extend(classroom::files(checkout, &labs, language, args.wheel.as_deref())?);
    write_all(out, files, None)?;
    for (folder, files, library) in projects {
        write_all(&folder, files, library)?;
    }
    for lab in &labs {
        if lab.is_open {
            open_labs::start(checkout, lab, language, &out.join(&lab.name))?;
        }
        if args.no_hints {
            without_hints(&out.join(&lab.name))?;
        }
    }
    let wheel = match has_open && args.wheel.is_none() {
        true => "The open labs need the program: put the address of Synod's wheel into requirements.txt.\n",
        false => "",
    };
    let book = if args.book.is_none() {
        "Without --book URL, the chapters only name the pages and runs that they link to.\n"
    } else {
        ""
    };
    let names: Vec<&str> = labs.iter().map(|lab| lab.name.as_str()).collect();
    Ok(format!(
        "{shown}: a template repository with {}.\n\nNext: commit the folder, push it, and make it the starter code of an assignment.\n\
         {wheel}{book}It has no solution, but Synod's own repository and its releases do. See docs/teaching.md.\n",
        names.join(", ")
    ))
}

/// Fails unless the list of labs that give away each other's solutions is empty.
fn refuse(labs: &[&str]) -> Result {
    if labs.is_empty() {
        return Ok(());
    }
    Err(Error::Usage(format!(
        "nothing was written, because the given code of one lab solves another. Export at most one of these into a repository: {}",
        labs.join(", ")
    )))
}

fn without_hints(project: &Path) -> Result {
    let path = project.join("README.md");
    let readme = fs::read_to_string(&path).map_err(Error::at(&path))?;
    let readme = readme.replace(" and `cargo lab hint DIR`", "");
    let lines =
        readme.split_inclusive('\n').filter(|line| !(line.starts_with("$ ") && line.contains("lab hint")));
    let files =
        [("README.md".into(), lines.collect()), (NO_HINTS.into(), "This course gives no hints.\n".into())];
    write_all(project, files.into(), None)
}

fn readme(labs: &[Lab], chapters: &Files) -> String {
    let row = |lab: &Lab| {
        let test = if lab.is_open { "synod lab status" } else { "cargo test" };
        format!("| [{0}]({0}/README.md) | {1} | {2} | `{test}` |\n", lab.name, lab.title, lab.takes)
    };
    let link = |(path, text): (&String, &String)| {
        format!("* [{}]({path})\n", text.lines().next().unwrap_or_default().trim_start_matches("# "))
    };
    let reading = if chapters.is_empty() {
        ""
    } else {
        "\n## Reading\n\nSome experiments in these chapters need the program `synod`. Its book says how to install it.\n\n"
    };
    let mut needs = String::new();
    if labs.iter().any(|lab| !lab.is_open) {
        needs += "A lab that `cargo test` tests needs only Rust: install it with `rustup`.\n";
    }
    if labs.iter().any(|lab| lab.is_open) {
        needs += "An open lab needs its language, and the program `synod`: run `pip install -r requirements.txt`.\n";
    }
    include_str!("../template/export.md")
        .replace("ROWS\n", &labs.iter().map(row).collect::<String>())
        .replace("NEEDS\n", &needs)
        + reading
        + &chapters.iter().filter(|(path, _)| path.ends_with(".md")).map(link).collect::<String>()
}

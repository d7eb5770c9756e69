//! A student's project: the given crates, the grader, and the file with the student's functions.
use std::{collections::BTreeSet, fs, path::Path};

use synod_teaching_sources::Library;

use crate::{
    Bodies, Checkout, Error, Lab, Result,
    checkout::Files,
    cut::Cut,
    giveaways::Giveaways,
    handout, hints,
    manifests::{CONFIG, Given, LIBRARY, Layout, Needs, digest, manifests, pinned_versions},
    mutate::{listed, mutants_of},
    open::opened,
    plant::plant,
    source::{self, as_body, edited, spliced},
    spec::Spec,
    whole_node::{self, WholeNode},
};

/// The one Rust file that a student writes and hands in.
pub(crate) const SOLUTION: &str = "src/solution.rs";

/// The file of a lab that has the reference's results in generated states.
pub(crate) const RECORDING: &str = "recorded.json";

/// A lab that was cut out of the reference.
#[derive(Clone, Debug)]
pub struct Project {
    pub lab: Lab,
    pub(crate) checkout: Checkout,
    given: Vec<Given>,
    cuts: Vec<Cut>,
    /// A lab with this has no cuts.
    whole_node: Option<WholeNode>,
    pub(crate) spec: Option<Spec>,
    /// The `use` lines of the student's file.
    imports: String,
    /// All Rust files but the student's.
    sources: Files,
}

impl Project {
    /// Cuts a lab.
    ///
    /// # Errors
    /// Something that the lab names is not in the reference any more. The error has its name.
    pub fn cut(checkout: &Checkout, lab: &Lab) -> Result<Project> {
        let given = Given::all(checkout, lab)?;
        let Some(first) = given.first() else {
            return Err(lab.wrong("there is nothing to cut: name `crates`, or add reference/lib.rs"));
        };
        let mut reference = Files::new();
        for it in &given {
            reference.extend(checkout.sources(&it.sources)?);
        }
        // Some labs get bugs built into the given code, which the grader turns on at run time.
        if let Some(bugs) = &lab.plant {
            plant(&mut reference, bugs, &checkout.read(&bugs.file)?).map_err(|why| lab.wrong(why))?;
        }
        let (cuts, imports) = cut(lab, &given, &mut reference)?;
        Giveaways::read(checkout)?.blank(&mut reference)?;
        let mut sources = judge(checkout, lab)?;
        for it in &given {
            for (file, text) in &reference {
                let Some(path) = file.strip_prefix(&format!("{}/", it.sources)) else { continue };
                // Private items become public, because the student's functions are in another crate.
                let mut text = opened(text, &lab.types).map_err(|why| lab.wrong(format!("{file}: {why}")))?;
                if path == "lib.rs" && it.name == first.name {
                    text += "\n/// The `println!` of `src/solution.rs`.\npub use ::synod_teaching_pointer::print;\n";
                }
                sources.insert(format!("{}/src/{path}", it.folder), text);
            }
        }
        let whole_node = lab.whole_node.then(|| WholeNode::read(checkout, lab)).transpose()?;
        let exports = if lab.whole_node {
            whole_node::exports(&first.library())
        } else {
            let pointers: String = cuts.iter().map(|cut| format!("    {},\n", cut.pointer())).collect();
            include_str!("../template/pointers.rs.in")
                .replace("IMPORTS", &imports)
                .replace("POINTERS", &pointers)
        };
        let library = include_str!("../template/lib.rs.in")
            .replace("LIBRARY", &first.library())
            .replace("EXPORTS\n", &exports);
        sources.insert("src/lib.rs".into(), library);
        sources.insert("tests/lab.rs".into(), test(lab));
        sources.insert("given/rules.rs".into(), include_str!("rules.rs").into());
        Ok(Project {
            lab: lab.clone(),
            checkout: checkout.clone(),
            given,
            cuts,
            whole_node,
            spec: lab.spec.as_ref().map(|task| Spec::read(checkout, lab, task)).transpose()?,
            imports,
            sources,
        })
    }

    /// Returns the text of the student's file.
    ///
    /// # Errors
    /// The text that a mistake replaces does not occur exactly once in the reference's bodies.
    pub fn solution(&self, bodies: Bodies<'_>) -> Result<String> {
        if let Some(node) = &self.whole_node {
            return node.written(bodies).map_err(|why| self.lab.wrong(why));
        }
        let bodies = match (bodies, &self.lab.spec, &self.spec) {
            (Bodies::Todo, Some(task), _) => Bodies::Mistaken(&task.bug),
            (Bodies::Mistaken(mistake), _, Some(spec)) if spec.is_edited_by(mistake) => Bodies::Reference,
            _ => bodies,
        };
        if let Bodies::Mistaken(mistake) = bodies {
            let all: String = self.cuts.iter().map(|cut| cut.body.as_str()).collect();
            let wrong = |why| {
                self.lab.wrong(format!("the mistake {:?} edits the cut bodies, and {why}", mistake.name))
            };
            edited(&all, &mistake.replace, &mistake.by).map_err(wrong)?;
        }
        let mut text =
            format!("//! {}\n//!\n//! README.md says what to do.\n{}", self.lab.title, self.imports);
        for cut in &self.cuts {
            text += &format!("\n{}", cut.written(bodies).map_err(|why| self.lab.wrong(why))?);
        }
        Ok(text)
    }

    /// Returns whether a file is as the student got it.
    pub(crate) fn is_starter(&self, text: &str) -> bool {
        let starters = [self.solution(Bodies::Todo).ok(), self.module(Bodies::Todo)];
        starters.iter().flatten().any(|starter| starter.trim() == text.trim())
    }

    /// Returns the text of the student's TLA+ module, if the lab has one.
    #[doc(hidden)]
    pub fn module(&self, bodies: Bodies<'_>) -> Option<String> {
        self.spec.as_ref().map(|spec| spec.written(bodies))
    }

    /// Checks, without a build, that each entry of the lab's `equivalent.toml` names a mutant of our
    /// solution.
    ///
    /// # Errors
    /// The file cannot be read, or has a stale entry.
    pub fn check_equivalents(&self) -> Result {
        if self.lab.whole_node {
            return Ok(());
        }
        let mutants = mutants_of(self)?;
        let listed = listed(self)?;
        match listed.iter().find(|name| mutants.iter().all(|mutant| mutant.name != **name)) {
            Some((function, change)) => Err(Error::Usage(format!(
                "teaching/courses/{}/equivalent.toml: `{function}` has no mutant {change:?} any more: run `cargo lab mutate`",
                self.lab.name
            ))),
            None => Ok(()),
        }
    }

    /// Returns how many lines of code our solution has.
    ///
    /// # Errors
    /// A body cannot be parsed.
    pub fn lines(&self) -> Result<usize> {
        if let Some(node) = &self.whole_node {
            return Ok(node.lines());
        }
        if let Some(spec) = &self.spec {
            return Ok(spec.lines());
        }
        self.cuts.iter().map(|cut| cut.lines().map_err(|why| self.lab.wrong(why))).sum()
    }

    /// Returns the name and the reference's body of each function that was cut out.
    pub(crate) fn bodies(&self) -> impl Iterator<Item = (&str, &str)> {
        self.cuts.iter().map(|cut| (cut.write.name(), cut.body.as_str()))
    }

    /// Returns all Rust files but the student's, by their paths in the project.
    pub fn sources(&self) -> &Files {
        &self.sources
    }

    /// Writes the project as a student gets it. Unchanged files are left alone, so that Cargo does not build
    /// them again.
    ///
    /// # Errors
    /// A file cannot be read or written.
    pub fn write(&self, folder: &Path) -> Result {
        self.write_with(folder, None)
    }

    /// Writes the project for a grader.
    pub(crate) fn write_for_grading(&self, folder: &Path) -> Result {
        self.for_grading().write(folder)
    }

    /// Leaves out the program of a whole node, so that a grader shares the build of the library among all
    /// labs.
    pub(crate) fn for_grading(&self) -> Project {
        Project { whole_node: self.whole_node.as_ref().map(WholeNode::without_program), ..self.clone() }
    }

    /// With the URL of a repository, the project depends on that, and gets no copy of the library.
    pub(crate) fn write_with(&self, folder: &Path, git: Option<&str>) -> Result {
        fs::create_dir_all(folder).map_err(Error::at(folder))?;
        let folder = dunce::canonicalize(folder).map_err(Error::at(folder))?;
        // A project may be moved away, and another one be started in the same folder.
        let (mut files, needs) = self.files(&format!("{folder:?}"), Layout::Alone { git }, true)?;
        let library = git.is_none().then(|| needs.library(&self.checkout)).transpose()?;
        let why = "# Profiles count only at the root of a workspace, so this package is one, wherever its folder lies.";
        *files.entry("Cargo.toml".into()).or_default() +=
            &format!("\n{why}\n{}", needs.workspace(library.as_ref()));
        *files.entry(".cargo/config.toml".into()).or_default() += &format!("\n{CONFIG}");
        files.extend(pinned_versions(&self.checkout)?);
        write_all(&folder, files, library)
    }

    /// Returns the files of the project, without its workspace. Projects share builds only if their `origin`
    /// is the same.
    pub(crate) fn files(&self, origin: &str, layout: Layout<'_>, has_hints: bool) -> Result<(Files, Needs)> {
        let identity = digest(&format!("{origin} {has_hints} {:?} {:?}", self.lab.parts, self.sources));
        let program = self.whole_node.as_ref().and_then(|node| node.program.clone());
        let (mut files, needs) =
            manifests(&self.checkout, &self.lab, &self.given, identity, layout, program.is_some())?;
        files.extend(program.map(|text| (format!("{}/src/main.rs", whole_node::PROGRAM), text)));
        files.extend(hints::program(&self.lab, &self.sources, has_hints));
        files.extend(self.sources.clone());
        let handout = self.checkout.read(&format!("teaching/courses/{}/handout.md", self.lab.name))?;
        files.insert("README.md".into(), handout::readme(&self.lab, &handout, self.lines()?));
        files.insert(SOLUTION.into(), self.solution(Bodies::Todo)?);
        files.extend(self.spec.iter().flat_map(Spec::files));
        files.insert(".gitignore".into(), "/target\n/synod-failures\n".into());
        Ok((files, needs))
    }
}

/// Writes the files of a project that are missing or differ.
pub(crate) fn write_all(folder: &Path, files: Files, library: Option<Library>) -> Result {
    for (path, text) in files {
        let path = folder.join(path);
        if !fs::read_to_string(&path).is_ok_and(|present| present == text) {
            let written =
                fs::create_dir_all(path.parent().unwrap_or(folder)).and_then(|()| fs::write(&path, text));
            written.map_err(Error::at(&path))?;
        }
    }
    Ok(library.map_or(Ok(()), |library| library.write(&folder.join(LIBRARY)))?)
}

/// Changes the reference as the lab says, and cuts the student's functions out. Returns them, and the imports
/// that they need.
fn cut(lab: &Lab, given: &[Given], reference: &mut Files) -> Result<(Vec<Cut>, String)> {
    let mut change =
        |file: &str, how: &mut dyn FnMut(&mut String, &Given) -> std::result::Result<(), String>| {
            let owner = given.iter().find(|it| file.starts_with(&format!("{}/", it.sources)));
            let (Some(text), Some(owner)) = (reference.get_mut(file), owner) else {
                return Err(
                    lab.wrong(format!("{file} is not a source file of `crates` or of the lab's reference/"))
                );
            };
            how(text, owner).map_err(|why| lab.wrong(format!("{file}: {why}")))
        };
    for edit in &lab.edits {
        change(&edit.file, &mut |text, _| edited(text, &edit.replace, &edit.by).map(|new| *text = new))?;
    }
    for replace in &lab.replaces {
        change(&replace.file, &mut |text, _| {
            let function = source::find(text, &replace.function, replace.of.as_deref())?;
            // The doc comment describes the body that is gone.
            let body = (function.body, as_body(&replace.by, function.indent));
            let line_end =
                if function.doc.is_empty() { format!("\n{}", function.indent) } else { String::new() };
            let doc =
                (function.doc, format!("// This is simpler in the lab than in the reference.{line_end}"));
            *text = spliced(text, vec![doc, body]);
            Ok(())
        })?;
    }
    let mut cuts = Vec::new();
    let mut imports: BTreeSet<String> = lab.imports.iter().cloned().collect();
    for write in &lab.writes {
        change(&write.file, &mut |text, owner| {
            cuts.push(Cut::out_of(text, write, cuts.len(), &owner.library(), &lab.types)?);
            let module = write.file[owner.sources.len()..].trim_end_matches(".rs");
            let module = module.trim_end_matches("/lib").trim_end_matches("/mod").replace('/', "::");
            imports.insert(format!("{}{module}::*", owner.library()));
            Ok(())
        })?;
    }
    Ok((cuts, imports.iter().map(|path| format!("use {path};\n")).collect()))
}

/// Returns the sources of the grader: the Rust files in the lab's folder, and those that it borrows.
fn judge(checkout: &Checkout, lab: &Lab) -> Result<Files> {
    let folder = format!("teaching/courses/{}", lab.name);
    let mut own = checkout.sources(&folder)?;
    for other in ["reference", whole_node::FOLDER] {
        own.retain(|path, _| !path.starts_with(&format!("{folder}/{other}/")));
    }
    let root = own
        .remove(&format!("{folder}/judge.rs"))
        .ok_or_else(|| lab.wrong("there is no judge.rs beside it"))?;
    if let Some(part) = lab.parts.iter().find(|part| source::find(&root, &part.name, None).is_err()) {
        source::parse(&root).map_err(|why| lab.wrong(format!("judge.rs: {why}")))?;
        return Err(
            lab.wrong(format!("judge.rs needs one function `{}`, for the part of that name", part.name))
        );
    }
    let mut files = Files::from([("given/judge/src/lib.rs".to_owned(), root)]);
    files.extend(
        own.into_iter().map(|(path, text)| (format!("given/judge/src{}", &path[folder.len()..]), text)),
    );
    if let Ok(recording) = checkout.read(&format!("{folder}/{RECORDING}")) {
        files.insert(format!("given/judge/src/{RECORDING}"), recording);
    }
    if lab.whole_node {
        for (path, text) in checkout.sources(whole_node::SHARED)? {
            files.insert(format!("given/judge/src/shared{}", &path[whole_node::SHARED.len()..]), text);
        }
    }
    for path in &lab.borrows {
        let text = checkout.read(path).map_err(|error| lab.wrong(format!("`borrows`: {error}")))?;
        files.insert(format!("given/judge/src/{}", path.rsplit('/').next().unwrap_or(path)), text);
    }
    Ok(files)
}

fn test(lab: &Lab) -> String {
    let parts = lab.parts.iter().map(|part @ crate::Part { name, points, needs, .. }| {
        let judge = format!("|trial| judge::{name}(trial).map_err(|it| it.before({:?}))", part.requirement());
        format!("    Part {{ name: {name:?}, points: {points}, needs: &{needs:?}, judge: {judge} }},\n")
    });
    format!(
        "//! The parts of the lab. `given/judge/src/lib.rs` has a function for each. The grader uses its own copies of both files.
use synod_teaching_judge::Part;

#[path = \"../given/rules.rs\"]
mod rules;

const PARTS: &[Part] = &[
{}];

fn main() -> std::process::ExitCode {{
    // The grader applies the rules before it builds a solution. A student gets the same verdict here.
    let is_grader = std::env::args().nth(1).is_some_and(|word| word == \"--grade\" || word == \"--first-loss\");
    if !is_grader && let Err(why) = rules::admitted(include_str!(\"../{SOLUTION}\")) {{
        println!(\"{{why}}\\n\\n0 of {points} points\");
        return std::process::ExitCode::FAILURE;
    }}
    synod_teaching_judge::main({functions}, PARTS)
}}
",
        parts.collect::<String>(),
        points = lab.points(),
        functions = if lab.whole_node { whole_node::FUNCTIONS } else { "yours::FUNCTIONS" },
    )
}

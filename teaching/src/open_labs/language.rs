//! The empty node, the library and the build of each language of an open lab.
use std::{
    ffi::OsString,
    path::{Path, PathBuf},
    process::Command,
};

use clap::ValueEnum;
use serde_json::Value;

use super::{FOLDER, Sources};
use crate::{
    Checkout, Error, Lab, Result,
    grader::{BUILD_LIMITS, SECRET, cargo},
    kills::{Kills, build_was_killed, was_killed},
    limits,
};

/// A language in which an open lab can be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Language {
    Python,
    Go,
    Rust,
}

/// The error is what the compiler said.
type Built<T> = Result<std::result::Result<T, String>>;

impl Language {
    pub(super) const ALL: [Language; 3] = [Language::Python, Language::Go, Language::Rust];

    pub(super) fn main_file(self) -> &'static str {
        match self {
            Language::Python => "node.py",
            Language::Go => "main.go",
            Language::Rust => "src/main.rs",
        }
    }

    /// Returns the program that builds a node.
    fn tool(self) -> OsString {
        match self {
            Language::Python if cfg!(windows) => "python".into(),
            Language::Python => "python3".into(),
            Language::Go => "go".into(),
            Language::Rust => cargo(),
        }
    }

    /// Fails if that program cannot be started.
    pub(super) fn check_tool(self) -> Result {
        let argument = if self == Language::Go { "version" } else { "--version" };
        Command::new(self.tool()).arg(argument).output().map(drop).map_err(Error::starting(self.tool()))
    }

    fn folder(self, within: &str) -> String {
        format!("{FOLDER}/{within}/{}", format!("{self:?}").to_lowercase())
    }

    /// Returns a node that only answers `init`, with its library.
    pub(super) fn empty(self, checkout: &Checkout) -> Result<Sources> {
        // Manifests end in `.in` here, because Cargo and Go would take the folders for packages otherwise.
        let own = read(checkout, &self.folder("empty"))?.0.into_iter();
        let mut sources =
            Sources(own.map(|(path, bytes)| (path.trim_end_matches(".in").into(), bytes)).collect());
        let (library, name) = match self {
            Language::Python => ("core/lab/maelstrom/python/synod_node", "synod_node"),
            Language::Go => ("core/lab/maelstrom/go", "synod"),
            Language::Rust => return Ok(sources),
        };
        let is_needed = |(path, _): &(String, Vec<u8>)| !path.contains('/') && !path.ends_with("_test.go");
        let library = read(checkout, library)?.0.into_iter().filter(is_needed);
        sources.0.extend(library.map(|(path, bytes)| (format!("{name}/{path}"), bytes)));
        Ok(sources)
    }

    /// Returns the lab's own solution in this language, if it has one.
    pub(super) fn solution(self, checkout: &Checkout, lab: &Lab) -> Result<Option<Sources>> {
        let folder = self.folder(&lab.name);
        if !checkout.root().join(&folder).is_dir() {
            return Ok(None);
        }
        let mut sources = read(checkout, &folder)?;
        for path in &lab.borrows {
            sources.0.insert(path.rsplit('/').next().unwrap_or(path).into(), checkout.read(path)?.into());
        }
        Ok(Some(sources))
    }

    /// Builds the node in `folder`, with `target` for the output, and returns the command that starts it.
    /// Only a trusted build may download anything.
    pub(super) fn build(
        self,
        folder: &Path,
        target: &Path,
        is_trusted: bool,
        kills: &Kills,
    ) -> Built<Vec<OsString>> {
        let command = |program: OsString| {
            let mut command = if is_trusted { Command::new(program) } else { BUILD_LIMITS.command(program) };
            command.current_dir(folder).env_remove(SECRET);
            command
        };
        let (mut build, program) = match self {
            Language::Rust => {
                let mut build = command(self.tool());
                build.arg("build").args((!is_trusted).then_some("--offline"));
                return Ok(cargo_build(&mut build, target, kills)?.map(|program| vec![program.into()]));
            }
            Language::Python => (command(self.tool()), vec![self.tool(), folder.join("node.py").into()]),
            Language::Go => (command(self.tool()), vec![target.join("node.exe").into()]),
        };
        if self == Language::Go {
            build
                .args(["build", "-buildvcs=false", "-o"])
                .arg(&program[0])
                .env("GOPROXY", "off")
                .env("GOTOOLCHAIN", "local");
        } else {
            build.args(["-m", "compileall", "-q", "."]);
        }
        let ended = limits::run(&mut build, "")?;
        kills.note(was_killed(ended.status));
        Ok(if ended.status.success() { Ok(program) } else { Err(ended.stdout + &ended.stderr) })
    }
}

fn read(checkout: &Checkout, folder: &str) -> Result<Sources> {
    let path = checkout.root().join(folder);
    Sources::read(&path).map_err(|why| Error::at(&path)(std::io::Error::other(why)))
}

/// Runs a `cargo build`, and returns the executable of `src/main.rs`.
pub(super) fn cargo_build(build: &mut Command, target: &Path, kills: &Kills) -> Built<PathBuf> {
    build.args(["--quiet", "--color=never", "--message-format", "json", "--target-dir"]).arg(target);
    let ended = limits::run(build.env("CARGO_BUILD_BUILD_DIR", target).env_remove(SECRET), "")?;
    kills.note(build_was_killed(&ended));
    let messages = ended.json_lines();
    // A package may have further programs in `src/bin`, and Cargo reports them in any order.
    let is_main = |message: &&Value| {
        message["target"]["src_path"].as_str().is_some_and(|path| Path::new(path).ends_with("src/main.rs"))
    };
    let program =
        messages.iter().filter(is_main).find_map(|message| message["executable"].as_str().map(PathBuf::from));
    let diagnostics: String = messages.iter().filter_map(|it| it["message"]["rendered"].as_str()).collect();
    Ok(program.filter(|_| ended.status.success()).ok_or(diagnostics + &ended.stderr))
}

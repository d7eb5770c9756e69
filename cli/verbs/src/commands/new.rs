//! `synod new`: writes a small project that runs, with an algorithm or a library to replace.
use std::{
    fs,
    hash::{BuildHasher, RandomState},
    io,
    path::{Path, PathBuf},
};

use anyhow::anyhow;
use clap::{Args, builder::NonEmptyStringValueParser};
use synod_lab_core::commands::shell_quote;
use synod_teaching_sources::{git_url, is_vacant, workspace_note};

use crate::{
    exit::{self, Exit},
    failure::Failure,
};

mod dependency;
use dependency::Dependency;

const EXAMPLES: &str = "\
The project depends on this program's Git revision if a public https repository is known to have it. \
Otherwise it gets a copy of the library.

Examples:
  # Create a primary-backup register, with its tests
  synod new my-register

  # Create an adapter that tests an existing library
  synod new my-tests --library

  # Copy the library from this checkout of Synod
  synod new my-register --path ../synod

  # Depend on a Git repository, and copy nothing
  synod new my-register --git https://…";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct NewArgs {
    /// A new or empty directory; its name becomes the name of the crate and of the algorithm
    #[arg(value_name = "NAME")]
    pub folder: PathBuf,

    /// Write an adapter for an existing library, and no algorithm
    #[arg(long)]
    pub library: bool,

    /// In a copy, include Synod's own algorithms and their specs, for the feature `synod/algorithms`
    #[arg(long, conflicts_with = "git")]
    pub algorithms: bool,

    /// Copy the library, even if a public repository has it
    #[arg(long, conflicts_with = "git")]
    pub copy: bool,

    /// Copy the library from this checkout of Synod [default: the sources that this program was installed
    /// with, or built from]
    #[arg(long, value_name = "DIR", conflicts_with = "git")]
    pub path: Option<PathBuf>,

    /// Depend on Synod in this Git repository, and copy nothing
    #[arg(long, value_name = "URL", value_parser = git_url)]
    pub git: Option<String>,

    /// With --git: pin this commit or tag of that repository [default: the installed commit or the clone's
    /// HEAD, if the repository is known to have it]
    #[arg(long, value_name = "REV", requires = "git", conflicts_with_all = ["algorithms", "copy", "path"])]
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    pub rev: Option<String>,
}

/// The project that `synod new register` writes. The tests of the crate `synod` compile and run these very
/// files.
const FILES: &Files = &[
    ("Cargo.toml", include_str!("../../template/manifest.toml")),
    (".cargo/config.toml", include_str!("../../template/config.toml")),
    (".gitignore", include_str!("../../template/gitignore")),
    ("src/lib.rs", include_str!("../../template/src/lib.rs")),
    ("src/main.rs", include_str!("../../template/src/main.rs")),
    ("tests/faults.rs", include_str!("../../template/tests/faults.rs")),
    ("src/spec.rs", include_str!("../../template/src/spec.rs")),
    ("tests/spec.rs", include_str!("../../template/tests/spec.rs")),
    ("spec/Register.tla", include_str!("../../template/spec/Register.tla")),
    ("spec/Register.cfg", include_str!("../../template/spec/Register.cfg")),
    ("spec/RegisterTrace.tla", include_str!("../../template/spec/RegisterTrace.tla")),
    ("spec/RegisterTrace.follow.cfg", include_str!("../../template/spec/RegisterTrace.follow.cfg")),
];

/// The project that `synod new register --library` writes. The tests of `core/lab/library` compile and run its
/// adapter.
const LIBRARY_FILES: &Files = &[
    ("Cargo.toml", include_str!("../../template-library/manifest.toml")),
    (".cargo/config.toml", include_str!("../../template/config.toml")),
    (".gitignore", include_str!("../../template/gitignore")),
    ("src/lib.rs", include_str!("../../template-library/src/lib.rs")),
    ("src/main.rs", include_str!("../../template-library/src/main.rs")),
    ("tests/faults.rs", include_str!("../../template-library/tests/faults.rs")),
];

/// Paths and texts.
type Files = [(&'static str, &'static str)];

/// How the templates keep the copy of the library out of their workspaces.
const EXCLUDE: &str = "exclude = [\"synod\"]\n";

/// The folder of that copy.
const COPY: &str = "synod";

/// Writes the project, and says what to type next.
///
/// # Errors
/// The name cannot be that of a crate, the folder exists, the library was not found, or the project cannot be
/// written.
pub(crate) fn new(args: &NewArgs) -> Result<Exit, Failure> {
    let folder = &args.folder;
    // `.` has no name of its own.
    let whole = match folder.file_name() {
        Some(_) => folder.clone(),
        None => folder.canonicalize().unwrap_or_else(|_| folder.clone()),
    };
    let name = whole.file_name().unwrap_or_default().to_string_lossy();
    if !is_crate_name(&name) {
        let why = if RESERVED_NAMES.split(' ').any(|word| word == name) {
            "is a reserved name"
        } else {
            "is not a valid crate name"
        };
        let better = whole.with_file_name(crate_name(&name));
        return Err(Failure::usage(anyhow!(
            "{name:?} {why}; try: synod new {}",
            shell_quote(&better.display().to_string())
        )));
    }

    let dependency = Dependency::choose(args)?;
    let files = if args.library { LIBRARY_FILES } else { FILES };
    write(files, folder, &name, &dependency).map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => Failure::usage(anyhow!(
            "{} exists already, and nothing in it was changed; give a new or empty folder",
            folder.display()
        )),
        _ => Failure::environment(anyhow!("{} cannot be written: {error}", folder.display())),
    })?;

    if let Some(note) = workspace_note(folder) {
        println!("{note}");
    }
    println!("{}", dependency.note);
    if args.library {
        println!(
            "\
{0}: an adapter in src/lib.rs, with a small library to replace by yours, and its test in tests/faults.rs

Next:  cd {0}
       cargo test
       cargo add YOUR-LIBRARY                                         Synod's docs/your-library.md goes on from here

The first build takes some minutes; later projects share it.",
            shell_quote(&folder.display().to_string())
        );
        return Ok(Exit::Holds);
    }
    println!(
        "\
{0}: a register with a primary and backups in src/lib.rs, and its tests in tests/faults.rs

Next:  cd {0}
       cargo test
       cargo test --features spec                                     against the TLA+ spec in spec/
       cargo test --features stateright                               under stateright's search
       cargo run --features program -- run {name}
       cargo run --features program -- check {name}
       cargo run --features program,synod/nodes -- cluster {name}     as real processes

The first build takes some minutes, and so does the first with each feature; later projects share them.
`synod spec spec/Register.tla` checks the spec alone at once.",
        shell_quote(&folder.display().to_string())
    );
    Ok(Exit::Holds)
}

/// Writes all files or none. The folder must not exist, or be empty.
fn write(files: &Files, folder: &Path, name: &str, dependency: &Dependency) -> io::Result<()> {
    if let Some(parent) = folder.parent() {
        fs::create_dir_all(parent)?;
    }
    let is_new = match fs::create_dir(folder) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists || !is_vacant(folder) => {
            return Err(error);
        }
        made => made.is_ok(),
    };

    let write = || {
        for (file, text) in files {
            let path = folder.join(file);
            fs::create_dir_all(path.parent().unwrap_or(folder))?;
            fs::write(path, instantiate(text, name, dependency))?;
        }
        if let Some(copy) = &dependency.copy {
            copy.write(&folder.join(COPY)).map_err(io::Error::other)?;
        }
        Ok(())
    };

    write().inspect_err(|_| {
        // Errors here are ignored, because the first one is reported.
        if is_new {
            let _ = fs::remove_dir_all(folder);
            return;
        }
        let _ = fs::remove_dir_all(folder.join(COPY));
        for (file, _) in files {
            let _ = fs::remove_file(folder.join(file));
        }
        for made in [".cargo", "spec", "src", "tests"] {
            let _ = fs::remove_dir(folder.join(made));
        }
    })
}

/// Returns a file of the template with the names of this project.
fn instantiate(text: &str, name: &str, dependency: &Dependency) -> String {
    let drawn = 1_000 + RandomState::new().hash_one(name) % 2_000_000_000;
    let lines = text.lines().map(|line| if line.starts_with("synod = ") { &dependency.line } else { line });
    let text: String = lines.flat_map(|line| [line, "\n"]).collect();
    text.replace("name = \"register\"", &format!("name = \"{name}\""))
        .replace("codegen-units = DRAWN", &format!("codegen-units = {drawn}"))
        .replace("package.register]", &format!("package.{name}]"))
        .replace(EXCLUDE, if dependency.copy.is_some() { EXCLUDE } else { "" })
        .replace("-- run register`", &format!("-- run {name}`"))
        .replace("register::", &format!("{}::", name.replace('-', "_")))
}

/// Words that Cargo refuses as names, or that the project needs for something else.
const RESERVED_NAMES: &str = "abstract alloc as async await become box break build const continue core crate deps do dyn else enum \
                     examples extern false final fn for gen if impl in incremental let loop macro match mod move mut \
                     override priv proc-macro proc_macro pub ref return self serde static std struct super synod test \
                     trait true try type typeof unsafe use virtual while";

fn is_crate_name(name: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '_';
    name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(is_plain)
        && !RESERVED_NAMES.split(' ').any(|word| word == name)
}

/// Suggests a valid name that is as much like this one as possible.
fn crate_name(name: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '_' { c.to_ascii_lowercase() } else { '-' };
    let words: String = name.chars().map(plain).collect();
    let words = words.trim_matches(|c| c == '-' || c == '_');
    match words {
        "" => "my-algorithm".to_owned(),
        _ if is_crate_name(words) => words.to_owned(),
        _ => format!("my-{words}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_is_none_gets_one_that_is() {
        for (name, better) in [
            ("My Register", "my-register"),
            ("2pc", "my-2pc"),
            ("match", "my-match"),
            ("synod", "my-synod"),
            ("_x", "x"),
            ("a/b:c", "a-b-c"),
            ("Bücher", "b-cher"),
            ("…", "my-algorithm"),
        ] {
            assert!(!is_crate_name(name), "{name}");
            assert_eq!(crate_name(name), better);
            assert!(is_crate_name(better), "{better}");
        }
        for name in ["register", "my-register", "raft_2"] {
            assert!(is_crate_name(name), "{name}");
            assert_eq!(crate_name(name), name);
        }
    }
}

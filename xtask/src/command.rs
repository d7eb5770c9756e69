//! Running other programs, from the root of the repository.
use std::{
    env, fmt,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
    sync::LazyLock,
};

use anyhow::{Context, Result, ensure};

/// A program that this machine does not have, and where it comes from.
#[derive(Debug)]
pub struct Missing(pub &'static str);

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "missing on this machine: {}", self.0)
    }
}

impl std::error::Error for Missing {}

/// A mistake in the command line.
#[derive(Debug)]
pub struct Usage(pub String);

impl fmt::Display for Usage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Usage {}

pub fn cargo(line: &str) -> Command {
    // The very cargo that runs this program is used, so that rustup does not choose a toolchain again.
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(line.split(' ')).current_dir(root());
    // Cargo has set these for this program. The build script of `ring` watches them, so all crates above it
    // would compile again.
    for (name, _) in env::vars_os() {
        if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    command
}

/// Prepares `cargo run OPTIONS --` in the user's folder, so that relative paths among the arguments keep
/// their meaning.
pub fn cargo_run(options: &str) -> Command {
    let mut command = cargo(&format!("run {options} --manifest-path"));
    command.arg(root().join("Cargo.toml")).arg("--").current_dir(".");
    command
}

/// Lets the command take the place of this program, so that it gets the signals and gives the exit code.
pub fn hand_over(command: &mut Command) -> Result<ExitCode> {
    #[cfg(unix)]
    let status = Err::<std::process::ExitStatus, _>(std::os::unix::process::CommandExt::exec(command));
    #[cfg(not(unix))]
    let status = command.status();
    let code = status.with_context(|| format!("cannot start {command:?}"))?.code();
    Ok(ExitCode::from(code.and_then(|code| u8::try_from(code).ok()).unwrap_or(1)))
}

/// Prints the error, and chooses the exit code for its kind.
pub fn exit(result: Result<ExitCode>) -> ExitCode {
    result.unwrap_or_else(|error| {
        eprintln!("{error:#}");
        ExitCode::from(match error {
            _ if error.is::<Usage>() => 2,
            _ if error.is::<Missing>() => 10,
            _ => 1,
        })
    })
}

/// Runs the program as users install it.
pub fn optimised(line: &str) -> Command {
    cargo(&format!("run --quiet --locked --release --package synod-cli -- {line}"))
}

/// Has rustfmt go through the Rust files of the course labs, which belong to no package.
pub fn rustfmt_of_labs() -> Result<Command> {
    let mut command = Command::new("rustfmt");
    let mut folders =
        ["courses", "open", "whole-node"].map(|name| root().join("teaching").join(name)).to_vec();
    let mut files = Vec::new();
    while let Some(folder) = folders.pop() {
        for entry in folder.read_dir().with_context(|| format!("cannot list {}", folder.display()))? {
            let path = entry?.path();
            match path.extension() {
                Some(ending) if ending == "rs" => files.push(path),
                _ if path.is_dir() => folders.push(path),
                _ => {}
            }
        }
    }
    command.args(["--edition", "2024"]).args(files).current_dir(root());
    Ok(command)
}

/// Shows what the program prints, and fails if the program does.
pub fn run_checked(command: &mut Command) -> Result<()> {
    let status = command.status().with_context(|| format!("cannot start {command:?}"))?;
    ensure!(status.success(), "{command:?} ended with {status}");
    Ok(())
}

pub fn root() -> &'static Path {
    // Cargo does not build again after a checkout is moved or copied, so the folder that it names now comes
    // first.
    static HERE: LazyLock<PathBuf> = LazyLock::new(|| {
        let is_ours = env::var_os("CARGO_PKG_NAME").is_some_and(|name| name == env!("CARGO_PKG_NAME"));
        env::var_os("CARGO_MANIFEST_DIR")
            .filter(|_| is_ours)
            .unwrap_or(env!("CARGO_MANIFEST_DIR").into())
            .into()
    });
    HERE.parent().unwrap_or(&HERE)
}

/// Returns the target folder, which also contains this program.
pub fn target() -> Result<PathBuf> {
    let executable = env::current_exe().context("cannot find this program's executable")?;
    let target = executable.ancestors().nth(2).context("this program is not in a target folder")?;
    Ok(target.to_owned())
}

/// Returns a program that plain `cargo test` builds: `synod`, `tlc`, `synod-mutants`. With `--package` or
/// `--features`, Cargo would choose other features for the libraries, and compile most of them again.
pub fn built_for_tests(program: &str) -> Result<PathBuf> {
    run_checked(&mut cargo("test --locked --quiet --no-run"))?;
    Ok(target()?.join("debug").join(program))
}

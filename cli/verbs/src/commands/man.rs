//! `synod completions` and `synod man`. Both are generated from the same definitions as `--help`.
use std::{
    env,
    fs::File,
    io::{BufWriter, Write as _},
    path::{Path, PathBuf},
};

use clap::{Args, Command, CommandFactory};
use clap_complete::{Shell, generate};
use clap_mangen::Man;

use crate::{args::Cli, exit::Exit, failure::Failure, files::Folder};

const SHELL_EXAMPLES: &str = "\
Examples:
  # Install the script for bash
  synod completions bash > ~/.local/share/bash-completion/completions/synod

  # Install it for zsh, with ~/.zfunc in $fpath
  synod completions zsh > ~/.zfunc/_synod

  # Install it for fish
  synod completions fish > ~/.config/fish/completions/synod.fish";

#[derive(Debug, Args)]
#[command(after_help = SHELL_EXAMPLES)]
pub(crate) struct CompletionsArgs {
    /// The shell
    pub shell: Shell,
}

const MAN_EXAMPLES: &str = "\
Examples:
  # Read the main page
  synod man | man -l -

  # Read the page of one command
  synod man run | man -l -

  # Install all pages, for `man synod` and `man synod-run`
  synod man --out ~/.local/share/man/man1";

#[derive(Debug, Args)]
#[command(after_help = MAN_EXAMPLES)]
pub(crate) struct ManArgs {
    /// The command whose page to print [default: the main page]
    #[arg(value_name = "COMMAND")]
    pub verb: Option<String>,

    /// Write all pages into this directory
    #[arg(long, value_name = "DIR", conflicts_with = "verb")]
    pub out: Option<PathBuf>,
}

/// Prints a script that completes words in this shell.
pub(crate) fn completions(args: &CompletionsArgs) -> Result<Exit, Failure> {
    let mut script = Vec::new();
    generate(args.shell, &mut cli(), name(), &mut script);
    print(script)
}

/// Prints a page, or writes all of them.
pub(crate) fn man(args: &ManArgs) -> Result<Exit, Failure> {
    let cli = cli();
    if let Some(out) = &args.out {
        let mut folder = Folder::open(out).map_err(Failure::environment)?;
        for page in pages(&cli).map(page) {
            let text = render(&page)?;
            let write = |mut file: BufWriter<File>| Ok(file.write_all(&text)?);
            folder.write(&page.get_filename(), write).map_err(Failure::environment)?;
        }
        for file in folder.finish().map_err(Failure::environment)? {
            println!("{}", file.display());
        }
        return Ok(Exit::Holds);
    }
    let Some(verb) = &args.verb else { return print(render(&page(&cli))?) };
    let Some(command) = pages(&cli).find(|command| command.get_name() == verb) else {
        let names: Vec<_> = pages(&cli).skip(1).map(Command::get_name).collect();
        let why = format!("there is no command {verb}; there are: {}", names.join(", "));
        return Err(Failure::usage(anyhow::anyhow!(why)));
    };
    print(render(&page(command))?)
}

/// Returns this program's name, which is not `synod` in a user's project.
fn name() -> String {
    let path = env::args().next();
    let name = path.as_deref().and_then(|path| Path::new(path).file_stem()?.to_str());
    name.unwrap_or("synod").to_owned()
}

fn cli() -> Command {
    // clap takes only names that are never freed. Leaking this one does no harm, because a process makes it
    // once.
    let name: &'static str = name().leak();
    let mut cli = Cli::command().name(name);
    // Without this, the subcommands do not know their full names, such as `synod run` and `synod-run`.
    cli.build();
    cli
}

/// Returns the program first, and then its subcommands.
fn pages(cli: &Command) -> impl Iterator<Item = &Command> {
    let verbs = cli.get_subcommands().filter(|verb| verb.get_name() != "help");
    std::iter::once(cli).chain(verbs)
}

fn page(command: &Command) -> Man {
    let source = format!("{} {}", name(), env!("CARGO_PKG_VERSION"));
    Man::new(command.clone()).source(source).manual("Synod")
}

fn render(page: &Man) -> Result<Vec<u8>, Failure> {
    let mut text = Vec::new();
    page.render(&mut text).map_err(Failure::internal)?;
    Ok(text)
}

fn print(text: Vec<u8>) -> Result<Exit, Failure> {
    print!("{}", String::from_utf8(text).map_err(Failure::internal)?);
    Ok(Exit::Holds)
}

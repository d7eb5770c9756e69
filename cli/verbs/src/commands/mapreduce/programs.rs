//! The options of `synod mapreduce streaming`, and the job that they describe.
use std::path::Path;

use clap::Args;
use synod_mapreduce_files::{Error, Options, Streaming};

use super::{
    paths::{inputs, local},
    properties::{class_name, expand, set, variables},
};
use crate::args::integer_in;

#[derive(Debug, Args)]
#[command(next_help_heading = "Options of `streaming` (Hadoop Streaming's spellings work too)")]
pub(crate) struct ProgramArgs {
    /// The mapper: reads input lines and prints `key TAB value` lines. The command runs without a shell
    #[arg(long, value_name = "CMD", required_if_eq("job", "streaming"), allow_hyphen_values = true)]
    pub mapper: Option<String>,

    /// The reducer: reads those lines, sorted by key, and prints the output
    #[arg(long, value_name = "CMD", allow_hyphen_values = true)]
    pub reducer: Option<String>,

    /// The combiner: aggregates a mapper's output before it is stored. Often the same as the reducer
    #[arg(long, value_name = "CMD", allow_hyphen_values = true)]
    pub combiner: Option<String>,

    /// Files to put in the programs' working directory. `PATH#NAME` renames one
    #[arg(long, value_name = "PATH,…", value_delimiter = ',')]
    pub files: Vec<String>,

    /// Set an environment variable for the programs
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair, allow_hyphen_values = true)]
    pub env: Vec<(String, String)>,

    /// Set a Hadoop job property, such as stream.num.map.output.key.fields=2 (docs/mapreduce.md)
    #[arg(short = 'D', value_name = "NAME=VALUE", value_parser = pair)]
    pub property: Vec<(String, String)>,

    /// Fail a program that neither reads nor prints for this long; 0 disables the limit [default: 600]
    #[arg(long, value_name = "SECONDS")]
    pub timeout: Option<u64>,

    /// Maximum number of attempts for a task whose program fails [default: 1]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=100), allow_negative_numbers = true)]
    pub tries: Option<u32>,

    // The options that exist only in Hadoop's spelling start here.
    #[arg(long, hide = true, num_args = 1..)]
    pub input: Vec<String>,
    #[arg(long, hide = true, num_args = 1..)]
    pub file: Vec<String>,
    #[arg(long, hide = true)]
    pub partitioner: Option<String>,
    #[arg(long, hide = true)]
    pub inputformat: Option<String>,
    #[arg(long, hide = true)]
    pub outputformat: Option<String>,
    /// Whether the options had Hadoop's spelling. If so, Hadoop's defaults apply.
    #[arg(long, hide = true)]
    pub as_hadoop: bool,
}

fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("write NAME=VALUE")?;
    if name.trim().is_empty() {
        Err("the name is missing".into())
    } else {
        Ok((name.trim().into(), value.into()))
    }
}

impl ProgramArgs {
    /// Returns the options that were given.
    pub(super) fn given(&self) -> impl Iterator<Item = &'static str> {
        let given = [
            (self.mapper.is_some(), "--mapper"),
            (self.reducer.is_some(), "--reducer"),
            (self.combiner.is_some(), "--combiner"),
            (!self.files.is_empty(), "--files"),
            (!self.file.is_empty(), "--file"),
            (!self.env.is_empty(), "--env"),
            (!self.property.is_empty(), "-D"),
            (self.timeout.is_some(), "--timeout"),
            (self.tries.is_some(), "--tries"),
            (!self.input.is_empty(), "--input"),
            (self.partitioner.is_some(), "--partitioner"),
            (self.inputformat.is_some(), "--inputformat"),
            (self.outputformat.is_some(), "--outputformat"),
        ];
        given.into_iter().filter(|(is_given, _)| *is_given).map(|(_, option)| option)
    }

    /// Returns the job, with its inputs and the number of its reduce tasks in `options`.
    pub(super) fn job(&self, options: &mut Options) -> Result<Streaming, Error> {
        let usage = |text: &str| Err(Error::Usage(text.into()));
        let mut job = Streaming::new(&self.command("mapper", self.mapper.as_deref().unwrap_or_default())?)?;
        job.marks_success = true;
        if self.as_hadoop {
            // This is Hadoop's default number of attempts.
            job.tries = 4;
            job.splits.cuts_packed = false;
        }
        self.format(&mut job)?;

        let properties = expand(&self.property)?;
        let reducers = set(&mut job, &properties, self.partitioner.as_deref())?;
        options.reducers = options.reducers.or(reducers);
        options.inputs.extend(inputs(&self.input)?);
        options.out = local(&options.out.to_string_lossy())?.into();

        // The empty arms set no reducer program: either there are no reduce tasks, or they pass their lines
        // through, which is Hadoop's default.
        match self.reducer.as_deref() {
            Some("NONE") => options.reducers = Some(0),
            _ if options.reducers == Some(0) => {}
            None if self.as_hadoop => {}
            None => {
                return usage(
                    "--reducer is missing; with `--reducers 0`, the output is what the mapper prints",
                );
            }
            Some(class) if class_name(class) == "IdentityReducer" => {}
            Some(reducer) => job = job.reducer(&self.command("reducer", reducer)?)?,
        }
        if let Some(combiner) = &self.combiner {
            job = job.combiner(&self.command("combiner", combiner)?)?;
        }

        job.timeout = self.timeout.unwrap_or(job.timeout);
        job.tries = self.tries.unwrap_or(job.tries);
        job.environment = properties.iter().flat_map(variables).chain(self.env.iter().cloned()).collect();
        for file in self.files.iter().chain(&self.file) {
            let (path, name) =
                file.split_once('#').map_or((&file[..], None), |(path, name)| (path, Some(name)));
            let path = Path::new(local(path)?);
            let name =
                name.map(str::to_owned).or_else(|| Some(path.file_name()?.to_string_lossy().into_owned()));
            job.files.push((name.unwrap_or_default(), path.into()));
        }
        Ok(job)
    }

    /// Applies Hadoop's `-inputformat` and `-outputformat` to the job.
    fn format(&self, job: &mut Streaming) -> Result<(), Error> {
        let format = self.inputformat.as_deref().map_or("TextInputFormat", class_name);
        // Any other format passes the offset of each line as well, unless a property says otherwise.
        job.gives_places = format != "TextInputFormat";
        match format {
            "TextInputFormat" => {}
            "CombineTextInputFormat" => job.splits.joins_files = true,
            "NLineInputFormat" => job.splits.lines = Some(1),
            other => {
                return Err(Error::Usage(format!(
                    "-inputformat {other} is not supported; TextInputFormat, CombineTextInputFormat and NLineInputFormat are"
                )));
            }
        }
        match self.outputformat.as_deref().map(class_name) {
            None | Some("TextOutputFormat") => Ok(()),
            Some(other) => {
                Err(Error::Usage(format!("-outputformat {other} is not supported; TextOutputFormat is")))
            }
        }
    }

    /// Returns a command as it can be started here. Hadoop looks for a program in its folder first, and here
    /// one has to write `./` for that.
    fn command(&self, what: &str, command: &str) -> Result<String, Error> {
        let program = command.split(' ').next().unwrap_or_default();
        let is_file = Path::new(program).is_file();
        if self.as_hadoop && command.eq_ignore_ascii_case("aggregate") {
            return Err(Error::Usage(format!(
                "-{what} aggregate is not supported, because it is a Java class; a program that adds up is \
                 `awk -F '\\t' '{{ n[$1] += $2 }} END {{ for (key in n) print key \"\\t\" n[key] }}'`"
            )));
        }
        if !is_file && class_name(program) == "IdentityMapper" {
            return Err(Error::Usage(format!(
                "-{what} {program} is not supported: `-{what} cat` passes the lines through, but without the \
                 byte offset that this class makes their key"
            )));
        }
        if !is_file && program.starts_with("org.apache.") {
            return Err(Error::Usage(format!(
                "-{what} {program} is not supported, because no Java classes run here; to pass lines through, use `cat`"
            )));
        }
        let is_shipped = !self.files.is_empty() || !self.file.is_empty();
        let is_here = self.as_hadoop && !is_shipped && is_file && !program.contains('/');
        Ok(if is_here { format!("./{command}") } else { command.to_owned() })
    }
}

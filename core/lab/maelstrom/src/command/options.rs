//! The options of `synod maelstrom test`, and their limits.
use std::{
    env,
    ffi::{OsStr, OsString},
    ops::RangeInclusive,
    path::{self, Path, PathBuf},
    time::Duration,
};

use clap::Args;

use crate::{
    Latency, Mode, Nemesis, Services, Test, Timing, Topology,
    workloads::{ModelBounds, Name, Options},
};

const MAX_NODES: usize = 200;
const MAX_CLIENTS: usize = 5000;
const MAX_REQUESTS: f64 = 1e6;
/// Each read of a set returns all values, so the history grows with the square of this.
const MAX_REQUESTS_OF_SETS: f64 = 50_000.0;

const AFTER_HELP: &str = "\
Examples:
  # Test one node for ten seconds
  synod maelstrom test -w echo --bin ./echo.py --node-count 1 --time-limit 10

  # Test five nodes under partitions
  synod maelstrom test -w broadcast --bin ./node --node-count 5 \\
    --time-limit 20 --rate 10 --nemesis partition

  # Run 20 tests of a program that takes arguments
  synod maelstrom test -w lin-kv --bin java --concurrency 2n \\
    --nemesis kill,loss --test-count 20 -- -jar raft.jar

docs/any-language.md describes the protocol, the workloads and the files.

The exit codes are Maelstrom's: 0 valid, 1 invalid, 2 unknown, 254 usage error, 255 a node or the machine \
failed.";

/// The program, and the cluster that it runs in.
#[derive(Debug, Args)]
pub(super) struct ProgramArgs {
    /// The requests that clients make, and what is checked
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv")]
    workload: Name,

    /// The program that each node runs
    #[arg(long, value_name = "FILE")]
    bin: PathBuf,

    /// Arguments for the program; put `--` before them if one begins with a dash
    #[arg(value_name = "ARGUMENT")]
    arguments: Vec<OsString>,

    /// The number of nodes, named n0, n1, …; overrides their names [default: five, named n1 to n5]
    #[arg(long, value_name = "N")]
    pub(super) node_count: Option<usize>,

    /// The names of the nodes
    #[arg(long, short = 'n', visible_alias = "node", value_name = "LIST", value_delimiter = ',')]
    pub(super) nodes: Vec<String>,

    /// The neighbours that the broadcast workload suggests
    #[arg(long, value_name = "SHAPE", default_value = "grid")]
    topology: Topology,

    /// The consistency models that transactions must satisfy
    #[arg(long, value_name = "LIST", default_value = "strict-serializable", value_delimiter = ',')]
    consistency_models: Vec<ModelBounds>,

    /// The number of keys that are in use at a time [default: 10; for lin-kv, one for every 2n clients]
    #[arg(long, value_name = "N")]
    key_count: Option<usize>,

    /// The maximum number of operations in a transaction
    #[arg(long, value_name = "N", default_value_t = 4)]
    max_txn_length: usize,

    /// The number of writes after which a key of a transaction, or a log, is replaced by a new one
    #[arg(long, value_name = "N", default_value_t = 16)]
    max_writes_per_key: u64,

    /// Count warnings about the form of replies as violations
    #[arg(long)]
    strict: bool,

    /// The real time that a node may spend on one input, in virtual time
    #[arg(long, value_name = "SECONDS", default_value_t = 10.0)]
    step_timeout: f64,
}

/// The options of `synod maelstrom test`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP, args_override_self = true, allow_negative_numbers = true)]
pub(super) struct TestArgs {
    #[command(flatten)]
    program: ProgramArgs,

    /// A file with the name of a node on each line
    #[arg(long, value_name = "FILE")]
    nodes_file: Option<PathBuf>,

    /// How long clients make requests
    #[arg(long, value_name = "SECONDS", default_value_t = 60.0)]
    time_limit: f64,

    /// The requests per second, over all clients
    #[arg(long, value_name = "N", default_value_t = 5.0)]
    rate: f64,

    /// The number of clients; `2n` means two for each node
    #[arg(long, value_name = "N", default_value = "1n")]
    concurrency: String,

    /// The mean latency between nodes
    #[arg(long, value_name = "MILLISECONDS", default_value_t = 0.0)]
    latency: f64,

    /// The distribution of the latency
    #[arg(long, value_name = "NAME", default_value = "constant")]
    latency_dist: Latency,

    /// The classes of faults to inject [default: none]
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    nemesis: Vec<Nemesis>,

    /// The mean length of a fault, and of the time between two faults of a class
    #[arg(long, value_name = "SECONDS", default_value_t = 10.0)]
    nemesis_interval: f64,

    /// The fraction of requests that must be served: `total`, or a number from 0 to 1
    #[arg(long, value_name = "FRACTION", value_parser = availability)]
    availability: Option<f64>,

    /// The seed of the first test
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(super) seed: u64,

    /// Where start times, clock offsets and jitter come from [default: seeded, or as the replayed plan says]
    #[arg(long, value_name = "NAME")]
    pub(super) timing: Option<Timing>,

    /// Run this many tests with consecutive seeds, and stop at the first failure
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(super) test_count: u64,

    /// How the programs run [default: stepped if the program asks for it, else virtual where that works, else
    /// real]
    #[arg(long, value_name = "MODE")]
    mode: Option<Mode>,

    /// Stop shrinking a failure after this much real time
    #[arg(long, value_name = "SECONDS", default_value_t = 20.0)]
    shrink_seconds: f64,

    /// Play the requests and faults of this plan.json instead of drawing them
    #[arg(long, value_name = "FILE")]
    pub(super) replay: Option<PathBuf>,

    /// Directory for the history, logs, timeline and spans [default: synod-out/maelstrom-WORKLOAD-seed-N]
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,

    /// Print each node's stderr after the run
    #[arg(long)]
    pub(super) log_stderr: bool,

    /// Print each message as it is sent
    #[arg(long)]
    log_net_send: bool,

    /// Print each message as it is received
    #[arg(long)]
    log_net_recv: bool,

    /// Print the result of each test as one line of JSON
    #[arg(long)]
    pub(super) json: bool,

    /// Has no effect, nor have Jepsen's options for SSH; --json prints the result as JSON
    #[arg(long, aliases = ["no-ssh", "strict-host-key-checking", "leave-db-running"])]
    logging_json: bool,

    /// Has no effect
    #[arg(long, aliases = ["password", "ssh-private-key"], hide = true)]
    username: Option<String>,
}

fn check_range(option: &str, value: f64, range: RangeInclusive<f64>) -> Result<f64, String> {
    let min = *range.start();
    let max = *range.end();
    range
        .contains(&value)
        .then_some(value)
        .ok_or_else(|| format!("--{option} {value}: give a number from {min} to {max}"))
}

fn seconds(option: &str, value: f64, min: f64) -> Result<Duration, String> {
    check_range(option, value, min..=86_400.0).map(Duration::from_secs_f64)
}

fn availability(text: &str) -> Result<f64, String> {
    let fraction = if text == "total" { Some(1.0) } else { text.parse().ok() };
    fraction
        .filter(|it| (0.0..=1.0).contains(it))
        .ok_or_else(|| "give `total`, or a number from 0 to 1".into())
}

/// Makes the paths among the program's arguments absolute, because nodes start in an empty folder.
fn with_absolute_paths(arguments: &[OsString]) -> Vec<OsString> {
    let mut changed = Vec::new();
    let mut is_class_path = false;
    for argument in arguments {
        let absolute = if is_class_path {
            env::join_paths(env::split_paths(argument).flat_map(path::absolute)).ok()
        } else if let Some((option, value)) = argument.to_str().and_then(|it| it.split_once('=')) {
            absolute_path(value.as_ref()).map(|path| format!("{option}={}", path.display()).into())
        } else {
            absolute_path(argument)
        };
        changed.push(absolute.unwrap_or_else(|| argument.clone()));
        is_class_path = matches!(argument.to_str(), Some("-cp" | "-classpath" | "--class-path"));
    }
    changed
}

/// Returns the absolute path of an existing file or folder. A bare word such as `raft` or `data` is not taken
/// for the folder of that name, because it is more often a mode, or where the node will put its files.
fn absolute_path(word: &OsStr) -> Option<OsString> {
    let path = Path::new(word);
    let is_bare = path.file_name() == Some(word);
    let is_path = if is_bare { path.is_file() } else { path.exists() };
    if is_path { path::absolute(path).ok().map(Into::into) } else { None }
}

impl ProgramArgs {
    /// Returns a test of this program and cluster, with defaults for all else. `nodes_file` is the content of
    /// `--nodes-file`, which is empty without that option.
    pub(super) fn test(&self, nodes_file: &str) -> Result<Test, String> {
        let names = nodes_file.split_whitespace().chain(self.nodes.iter().map(|name| name.trim()));
        let names: Vec<String> = names.filter(|_| self.node_count.is_none()).map(str::to_owned).collect();
        let count = self.node_count.unwrap_or(if names.is_empty() { 5 } else { names.len() });
        check_range("node-count", count as f64, 1.0..=MAX_NODES as f64)?;
        check_range("key-count", self.key_count.unwrap_or(1) as f64, 1.0..=1e5)?;
        check_range("max-txn-length", self.max_txn_length as f64, 1.0..=100.0)?;
        check_range("max-writes-per-key", self.max_writes_per_key as f64, 1.0..=1e5)?;
        let options = Options {
            key_count: self.key_count,
            max_writes_per_key: self.max_writes_per_key,
            max_txn_length: self.max_txn_length,
            models: self.consistency_models.clone(),
        };
        let workload = self.workload.with(options);
        // A bare name is a file in this folder if there is one, as for Maelstrom, and is looked up in PATH
        // otherwise.
        let program =
            path::absolute(&self.bin).ok().filter(|path| path.is_file()).unwrap_or_else(|| self.bin.clone());
        let command = [program.into()].into_iter().chain(with_absolute_paths(&self.arguments)).collect();
        let mut test = Test::new(command, workload, count);
        if !names.is_empty() {
            Self::check_names(&names)?;
            test.nodes = names;
        } else if self.node_count.is_none() {
            test.nodes = (1..=count).map(|node| format!("n{node}")).collect();
        }
        test.topology = self.topology;
        test.is_strict = self.strict;
        test.step_timeout = seconds("step-timeout", self.step_timeout, 0.01)?;
        Ok(test)
    }

    fn check_names(names: &[String]) -> Result<(), String> {
        for (index, name) in names.iter().enumerate() {
            let is_plain = name.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
            let is_taken =
                name == "synod" || Services::NAMES.contains(&&**name) || names[..index].contains(name);
            if name.parse::<u64>().is_ok() && names.len() == 1 {
                return Err(format!("--nodes takes names; for {name} nodes, use --node-count {name}"));
            } else if name.is_empty() || !is_plain || is_taken || name.starts_with('c') {
                return Err(format!(
                    "--nodes: `{name}` cannot name a node; use distinct names of letters and digits, and leave `c` to clients"
                ));
            }
        }
        Ok(())
    }
}

impl TestArgs {
    pub(super) fn test(&self) -> Result<Test, String> {
        let names =
            self.nodes_file.as_ref().map_or(Ok(String::new()), |path| {
                match synod_cli_encoding::read(path) {
                    Ok(names) if !names.trim().is_empty() => Ok(names),
                    read => {
                        let why = read.map_or_else(|error| error.to_string(), |_| "it is empty".into());
                        Err(format!(
                            "--nodes-file {}: {why}; give a file with a name on each line",
                            path.display()
                        ))
                    }
                }
            })?;
        let mut test = self.program.test(&names)?;
        test.timing = self.timing.unwrap_or(Timing::Seeded);
        test.waits_for_init = true;
        let (count, each) =
            self.concurrency.strip_suffix('n').map_or((&*self.concurrency, 1), |it| (it, test.nodes.len()));
        let clients = count.parse::<usize>().ok().and_then(|count| count.checked_mul(each));
        test.clients = clients.filter(|it| (1..=MAX_CLIENTS).contains(it)).ok_or_else(|| {
            format!(
                "--concurrency {}: give 1 to {MAX_CLIENTS} clients, as a number or like `2n`",
                self.concurrency
            )
        })?;
        test.time_limit = seconds("time-limit", self.time_limit, 0.001)?;
        test.rate = if self.rate == 0.0 { 0.0 } else { check_range("rate", self.rate, 0.001..=20_000.0)? };
        let is_set = matches!(self.program.workload, Name::Broadcast | Name::GSet);
        let max = if is_set { MAX_REQUESTS_OF_SETS } else { MAX_REQUESTS };
        if self.rate * self.time_limit > max {
            return Err(format!(
                "a test of this workload makes at most {max} requests; lower --rate or --time-limit"
            ));
        }
        test.latency =
            Duration::from_secs_f64(check_range("latency", self.latency, 0.0..=60_000.0)? / 1000.0);
        test.nemesis_interval = seconds("nemesis-interval", self.nemesis_interval, 0.1)?;
        test.shrink_for = seconds("shrink-seconds", self.shrink_seconds, 0.0)?;
        check_range("test-count", self.test_count as f64, 1.0..=1e6)?;
        for class in &self.nemesis {
            if !test.nemeses.contains(class) {
                test.nemeses.push(*class);
            }
        }
        test.latency_distribution = self.latency_dist;
        test.availability = self.availability;
        test.mode = self.mode;
        test.logs_network = (self.log_net_send, self.log_net_recv);
        Ok(test)
    }
}

//! `synod cluster`: real nodes on this machine, and a live table of them.
//!
//! The settings in `LAYOUT`, and those that the algorithm declares fixed, cannot change once the folder has
//! data.
use std::{
    fs,
    io::{ErrorKind, IsTerminal, Write, stdout},
    net::TcpListener,
    path::{Path, PathBuf},
    sync::atomic::Ordering::Relaxed,
    thread,
    time::{Duration, Instant},
};

use anyhow::anyhow;
use clap::Args;
use synod_cli_shell::terminal::Escaping;
use synod_lab_core::{
    Entry,
    commands::{program, shell_quote},
    styles::{BAD, BOLD, DIM, GOOD},
};
use synod_protocol::NodeId;
use synod_runtime::{Client, Config, LAYOUT, Local, proto::StatusResponse};

use super::{
    CONFIG, FOLDER, TelemetryArgs,
    admin::{number, role},
    duration, files,
    folder::{self, ClusterShape},
    settings,
};
use crate::{
    args,
    commands::interruptible,
    exit::{self, Exit},
    failure::Failure,
};

#[cfg(unix)]
mod links;
#[cfg(not(unix))]
mod no_links;
use links::{Change, Links};
#[cfg(not(unix))]
use no_links as links;

const EXAMPLES: &str = "\
Examples:
  # Start five nodes, for `synod kv put colour blue` in another terminal
  synod cluster raft --nodes 5

  # Show every message in Jaeger (docs/jaeger.md)
  synod cluster raft --otlp http://127.0.0.1:4317

  # Write run/trace.jsonl at Ctrl-C, for `synod trace` and `synod conform`
  synod cluster raft --record run

  # Start a cluster whose links can be cut from another terminal
  synod cluster raft --nodes 5 --cuttable

  # Partition n1 and n2 from the others
  synod cluster cut 1,2

  # Let n4 hear nothing from n3, while n3 still hears n4
  synod cluster cut 3 4 --one-way

  # Make all links work again
  synod cluster heal

Kill a node with `kill -9 PID` (on Windows, `taskkill /F /PID PID`), and watch the others. It restarts \
after a few seconds.

The directory keeps the config and each node's data and log, and a second start continues from it. --port, \
--set and --tls then change the config permanently.";

const KILL: &str = if cfg!(windows) { "taskkill /F /PID" } else { "kill -9" };

const DEFAULT_PORT: u16 = 7001;
/// The offset from a node's port to that of its `/metrics`.
const METRICS: u16 = 100;

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
#[command(
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true,
    disable_help_subcommand = true
)]
pub(crate) struct ClusterArgs {
    #[command(subcommand)]
    change: Option<Change>,

    /// The algorithm to run
    #[arg(value_parser = args::algorithm(), required = true)]
    algorithm: Option<&'static Entry>,

    #[command(flatten)]
    shape: ClusterShape,

    /// The cluster's directory
    #[arg(long, value_name = "DIR", default_value = FOLDER)]
    dir: PathBuf,

    /// The port of n1. The other nodes take the next ports, and each serves metrics at its port + 100
    /// [default: 7001]
    #[arg(long, value_name = "PORT", value_parser = args::integer_in::<u16>(1..=65_000))]
    port: Option<u16>,

    #[command(flatten)]
    telemetry: TelemetryArgs,

    /// Put a proxy on each link between two nodes, so that `synod cluster cut` can cut it (Unix only)
    #[arg(long)]
    cuttable: bool,

    /// Restart a node this long after it exits
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = duration)]
    restart_after: Duration,

    /// Move this node's lost or damaged data aside, and let the node rejoin. Intact data is kept
    #[arg(long, value_name = "NODE", value_parser = super::node_id)]
    replace_disk_of: Option<u32>,

    /// Stop after this time [default: at Ctrl-C]
    #[arg(long = "for", value_name = "TIME", value_parser = duration)]
    lasts: Option<Duration>,
}

pub(super) fn cluster(args: &ClusterArgs) -> Result<Exit, Failure> {
    let Some(entry) = args.algorithm else {
        return args.change.as_ref().map_or(Ok(Exit::Usage), links::ask);
    };

    // Every check comes before the first write, so that a start that is refused changes no file.
    let Plan { config, edited } = plan(entry, args)?;
    refuse_if_ports_are_used(&config)?;
    let mut launch = folder::launch(entry, &args.dir, &args.telemetry)?;
    if let Some(id) = args.replace_disk_of.map(NodeId) {
        config
            .member(id)
            .ok_or_else(|| Failure::usage(anyhow!("--replace-disk-of: the cluster has no {id}")))?;
        launch.replaced_disk = Some((id, synod_runtime::next_disk(&config, id)));
    }

    let interrupted = interruptible("cluster");
    let path = args.dir.join(CONFIG);
    let old_text = if edited.is_some() { fs::read(&path).ok() } else { None };
    let start = || -> Result<_, Failure> {
        let config = edited.map_or(Ok(config), |edited| folder::write(entry, &edited, &args.dir))?;
        let links = args.cuttable.then(|| Links::start(&args.dir, &mut launch)).transpose()?;
        Ok((Local::start(launch, &config)?, links, config))
    };
    // Only the nodes can refuse some configs. The one that has worked with their data then comes back.
    let (mut local, mut links, config) = start().inspect_err(|_| {
        if let Some(text) = old_text {
            let _ = fs::write(&path, text);
        }
    })?;

    let client = Client::new(&config)?;
    introduce(entry, args, &config);
    let mut status_table = StatusTable::new(&config);
    let mut down_since: Vec<(NodeId, Instant)> = Vec::new();
    while !interrupted.load(Relaxed) && args.lasts.is_none_or(|lasts| status_table.began.elapsed() < lasts) {
        for (id, status) in local.ended() {
            let why = status.code().filter(|code| *code != 0).map(|_| format!(": {}", local.last_error(id)));
            status_table.add_event(format!("{id} exited ({status}){}", why.unwrap_or_default()));
            // A node that exited with a usage error is not restarted, because it would fail the same way.
            if status.code() != Some(Exit::Usage as i32) {
                down_since.push((id, Instant::now()));
            }
        }
        for (id, _) in down_since.extract_if(.., |(_, since)| since.elapsed() >= args.restart_after) {
            local.restart(id)?;
            status_table.add_event(format!("{id} restarted as pid {}", local.pid(id).unwrap_or_default()));
        }
        while let Some(news) = links.as_mut().and_then(Links::take_change) {
            status_table.add_event(news);
        }
        status_table.show(&config, &local, &client);
        thread::sleep(Duration::from_millis(200));
    }

    drop(local);
    println!("All nodes have stopped. Their data stays in {}.", args.dir.display());
    args.telemetry.record.as_deref().map_or(Ok(Exit::Holds), files::merge_folder)
}

/// Refuses a start whose nodes would fail, because a running node has one of their folders.
fn refuse_if_running(config: &Config, dir: &Path) -> Result<(), Failure> {
    let is_locked = |data: &Path| {
        let lock = fs::File::open(data.join("lock"));
        lock.is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(fs::TryLockError::WouldBlock)))
    };
    if let Some(node) = config.nodes.iter().find(|node| is_locked(&node.data)) {
        return Err(Failure::environment(anyhow!(
            "a cluster seems to run already in {}, because the data folder of {} is in use; stop it, or start another with --dir and --port",
            dir.display(),
            node.id
        )));
    }
    Ok(())
}

fn refuse_if_ports_are_used(config: &Config) -> Result<(), Failure> {
    let addresses =
        config.nodes.iter().flat_map(|node| [Some(&node.listen), node.metrics.as_ref()]).flatten();
    let is_in_use =
        |address: &&str| TcpListener::bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrInUse);
    let in_use: Vec<&str> = addresses.map(String::as_str).filter(is_in_use).collect();
    if !in_use.is_empty() {
        return Err(Failure::environment(anyhow!(
            "these addresses are in use: {}; stop the cluster or program that has them, or choose others with --port",
            in_use.join(", ")
        )));
    }
    Ok(())
}

/// The config of a start.
struct Plan {
    /// The config as the nodes will read it.
    config: Config,
    /// The config to write, with paths relative to the folder, unless the file stays as it is.
    edited: Option<Config>,
}

/// Takes the config that the folder has, unless an option changes it. This writes nothing.
fn plan(entry: &Entry, ClusterArgs { shape, dir, port, .. }: &ClusterArgs) -> Result<Plan, Failure> {
    let writing = |config| Ok(Plan { config: folder::placed(&config, dir), edited: Some(config) });
    let path = dir.join(CONFIG);
    let old = path.exists().then(|| Config::read(&path)).transpose().map_err(Failure::usage)?;
    let nodes = old.as_ref().map_or(shape.count(entry), |old| old.nodes.len() as u32);
    let Some(old) = old else {
        return writing(new_config(entry, shape, nodes, port.unwrap_or(DEFAULT_PORT)));
    };

    // Advice about the folder's data must not concern a cluster that runs.
    refuse_if_running(&old, dir)?;
    let algorithm = old.algorithm.as_deref().unwrap_or(entry.name());
    if algorithm != entry.name() || shape.nodes.is_some_and(|wanted| wanted != nodes) {
        let dir = dir.display();
        return Err(Failure::usage(anyhow!(
            "{dir} has a cluster of {nodes} nodes of {algorithm}, with its data; remove the folder, or name another with --dir"
        )));
    }
    // No option changes the config. `--tls` would do so only if the cluster had no certificates yet.
    if port.is_none() && shape.set.is_empty() && shape.tls <= old.certs.is_some() {
        return settings(entry, &old, &path.display().to_string())
            .map(|_| Plan { config: old, edited: None });
    }

    let before = settings(entry, &old, &path.display().to_string()).ok();
    let old_port = old.nodes[0].address.rsplit(':').next().and_then(|port| port.parse::<u16>().ok());
    // Ports count from that of n1, even if n1 has left the cluster.
    let old_port = old_port.and_then(|port| port.checked_sub(old.nodes[0].id.0 as u16 - 1));
    let mut config = new_config(entry, shape, old.last_id(), port.or(old_port).unwrap_or(DEFAULT_PORT));
    config.nodes.retain(|node| old.member(node.id).is_some());
    let own = |path: &PathBuf| path.strip_prefix(dir).unwrap_or(path).to_owned();
    config.name = old.name;
    config.store_limit = old.store_limit;
    config.certs = old.certs.as_ref().map(own).or(config.certs);
    for (node, old) in config.nodes.iter_mut().zip(&old.nodes) {
        node.data = own(&old.data);
    }
    config
        .settings
        .extend(old.settings.into_iter().filter(|(name, _)| shape.set.iter().all(|(new, _)| new != name)));

    // The nodes would refuse such a change too, but only after the config that fits their data had been
    // overwritten.
    if let (Some(before), Ok(after)) = (before, settings(entry, &folder::placed(&config, dir), "--set"))
        && let Some(name) = LAYOUT
            .into_iter()
            .chain((entry.real.unbooted)(&after, None).settings().fixed())
            .find(|name| before[name] != after[name])
    {
        return Err(Failure::usage(anyhow!(
            "{} has data for {name} = {}, which cannot change; remove the folder, or name another with --dir",
            dir.display(),
            before[name]
        )));
    }
    writing(config)
}

fn new_config(entry: &Entry, shape: &ClusterShape, nodes: u32, port: u16) -> Config {
    let mut config = shape.config(entry, nodes, port);
    for (node, port) in config.nodes.iter_mut().zip(port.saturating_add(METRICS)..) {
        node.metrics = Some(format!("127.0.0.1:{port}"));
    }
    config
}

fn introduce(entry: &Entry, args: &ClusterArgs, config: &Config) {
    let name = entry.name();
    let folder = args.dir.display().to_string();
    let option = if folder == FOLDER { String::new() } else { format!(" --config {}", shell_quote(&folder)) };
    // Only a key-value store parses `x=1` as a put. For any other algorithm, the example is a request of its
    // workload.
    let call = if (entry.real.typed)("x=1").is_ok_and(|json| json.starts_with("{\"put\"")) {
        "kv put colour blue".to_owned()
    } else {
        format!("call {}", shell_quote(&(entry.real.request)(0, synod_protocol::ClientId(1), 1)))
    };

    println!("{BOLD}{name}: {} real nodes{BOLD:#}, with their data and logs in {folder}", config.nodes.len());
    println!(
        "{DIM}In another terminal: `{} {call}{option}`, or `{KILL}` a pid. Ctrl-C stops all.{DIM:#}",
        program()
    );
    if args.cuttable {
        let program = program();
        let option = option.replacen("--config", "--dir", 1);
        println!(
            "{DIM}`{program} cluster cut 1{option}` cuts n1 off, and `{program} cluster heal{option}` heals all links.{DIM:#}"
        );
    }
    if args.telemetry.otlp.is_some() {
        let services = match std::env::var("OTEL_SERVICE_NAME") {
            Ok(service) if !service.trim().is_empty() => format!("`{service}` has all traces"),
            _ if entry.subject.mixing.has_leader => {
                format!("`{name}` has the changes of leader, and `clients` the calls")
            }
            _ => "`clients` has the calls".to_owned(),
        };
        println!("{DIM}In Jaeger, the service {services}.{DIM:#}");
    }
    println!();
}

/// The status table of the nodes. A terminal redraws it below the event lines. Elsewhere it is printed once,
/// before the events.
struct StatusTable {
    began: Instant,
    /// The event lines that are not printed yet.
    news: Vec<String>,
    /// How many lines of the table are on the screen.
    drawn: usize,
    /// The id and term of the leader that was announced last.
    leader: Option<(u32, Option<u64>)>,
    /// For each node: an earlier status with its time, and the calls and messages a second since the one
    /// before that.
    rates: Vec<Option<(Instant, StatusResponse, [f64; 2])>>,
}

impl StatusTable {
    fn new(config: &Config) -> StatusTable {
        StatusTable {
            began: Instant::now(),
            news: Vec::new(),
            drawn: 0,
            leader: None,
            rates: vec![None; config.last_id() as usize],
        }
    }

    fn add_event(&mut self, news: String) {
        self.news.push(format!("{:>8.1}s  {news}\n", self.began.elapsed().as_secs_f64()));
    }

    fn show(&mut self, config: &Config, local: &Local, client: &Client) {
        let statuses = client.statuses();
        let leader =
            statuses.iter().flatten().filter(|it| it.leads).map(|it| (it.id, it.term)).max_by_key(|it| it.1);
        if let Some((id, term)) = leader
            && leader != self.leader
            && statuses.iter().flatten().any(|it| it.term.is_some())
        {
            let pid = local.pid(NodeId(id)).unwrap_or_default();
            self.add_event(format!("n{id} leads term {}; its pid is {pid}", number(term)));
            self.leader = leader;
        }

        let mut table = format!(
            "{DIM}node      pid   port  role           term   commit  records calls/s messages/s{DIM:#}\n"
        );
        for (node, status) in config.nodes.iter().zip(statuses) {
            let pid = number(local.pid(node.id).map(u64::from));
            let port = node.address.rsplit(':').next().unwrap_or_default();
            table += &format!("{:<4} {pid:>8}  {port:>5}  ", node.id.to_string());
            table += &match status {
                Ok(status) => {
                    let style = if status.leads { GOOD } else { Default::default() };
                    let declared = client.describe(node.id).and_then(|description| description.role);
                    let role = declared.unwrap_or_else(|| role(&status));
                    let term = number(status.term);
                    let commit = number(status.commit_index);
                    let records = status.records;
                    let [calls, messages] = self.rate(node.id, status);
                    format!(
                        "{style}{role:<13}{style:#} {term:>5} {commit:>8} {records:>8} {calls:>7.0} {messages:>10.0}\n"
                    )
                }
                Err(_) if local.pid(node.id).is_some() => format!("{BAD}does not answer{BAD:#}\n"),
                Err(_) => format!("{BAD}down{BAD:#}\n"),
            };
        }

        let news: String = self.news.drain(..).collect();
        // The nodes keep running if stdout is closed.
        let print = |text: &str| drop(Escaping(anstream::stdout()).write_all(text.as_bytes()));
        let control = |codes: &str| drop(write!(stdout(), "{codes}").and_then(|()| stdout().flush()));
        if stdout().is_terminal() {
            // The cursor goes up over the old table, and all below it is erased. Rows must not wrap, or their
            // number would be wrong.
            control(&if self.drawn > 0 { format!("\x1b[{}F\x1b[J", self.drawn) } else { String::new() });
            print(&news);
            control("\x1b[?7l");
            print(&table);
            control("\x1b[?7h");
        } else {
            print(&if self.drawn == 0 { table + &news } else { news });
        }
        self.drawn = 1 + config.nodes.len();
    }

    /// Returns a node's calls and messages per second, updated at most once a second. A restart resets its
    /// counters, and so the rates.
    fn rate(&mut self, id: NodeId, now: StatusResponse) -> [f64; 2] {
        let known = &mut self.rates[id.0 as usize - 1];
        let rates = match known.as_ref().filter(|(_, before, _)| before.boots == now.boots) {
            Some((at, _, rates)) if at.elapsed() < Duration::from_secs(1) => return *rates,
            Some((at, before, _)) => {
                let counts = |it: &StatusResponse| [it.calls_answered as f64, it.messages_received as f64];
                [0, 1].map(|which| (counts(&now)[which] - counts(before)[which]) / at.elapsed().as_secs_f64())
            }
            None => [0.0; 2],
        };
        known.insert((Instant::now(), now, rates)).2
    }
}

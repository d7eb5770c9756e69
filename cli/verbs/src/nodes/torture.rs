//! `synod torture`: injects faults into real processes, and checks the clients' history.
use std::{
    collections::BTreeSet,
    fs,
    io::{self, BufWriter, Write},
    ops::Range,
    path::{Path, PathBuf},
    sync::atomic::Ordering::Relaxed,
    time::Duration,
};

use anyhow::anyhow;
use clap::Args;
use serde_json::json;
use synod_lab_core::{
    Entry,
    promise::{History, Judged},
    real,
    styles::{BAD, BOLD, GOOD, UNSURE},
};
use synod_runtime::{
    Config, Launch, free_ports,
    torture::{self, Call, Convergence, Fault, Plan, Proxies, Report},
};

use super::{
    CONFIG, ConfigArg, TelemetryArgs, duration, files,
    folder::{self, ClusterShape},
    join, settings,
    twin::Twin,
};
use crate::{
    args,
    commands::{grouped, interruptible},
    exit::{self, Exit},
    failure::Failure,
};

mod timeouts;

const EXAMPLES: &str = "\
Examples:
  # Test five processes under the default faults
  synod torture raft --for 60s

  # Inject only crashes, and record every step
  synod torture raft --for 10s --faults crash --record run

  # Also inject operator errors
  synod torture chain --faults all,mistakes

  # Inject hung and full disks and the like, and listen only on these ports
  synod torture raft --faults machine --ports 20000-20099

  # Run only the clients, against a new cluster with your own nemesis
  synod torture raft --config cluster.toml

Faults: crash is SIGKILL with the loss of all unsynced writes, and pause is SIGSTOP. Proxies between the \
nodes inject partition, one-way, delay and loss.

The `mistakes` are operator errors, which must be refused or do no harm:
  lost-folder    a node starts without its data
  lost-disk      the same, and the node is given --replaced-disk
  old-copy       a node starts with an old copy of its data
  replaced-disk  a node with intact data is given --replaced-disk
  old-disk       a node's disk is replaced, and the old one boots again beside
                 the new one
  added-nodes    a majority of new nodes is added to the config file
  other-cluster  a client calls with the config of another cluster

The faults of a `machine` hit one node, which must notice them or go on (docs/cluster.md):
  hung-disk      its fsync hangs
  full-disk      its fsync finds the disk full
  full-stderr    its log is not read
  few-files      it gets more connections than it may open files
  wrong-clock    its clock is a day ahead

The `changes` are an operator's daily work, and overlap with the first six faults:
  members        a voter or the server of a chain is removed and added again;
                 Raft also makes learners
  settings       some nodes restart with other timeouts, except those that
                 --set names

Ctrl-C ends the faults early, and the history is still checked.";

/// The checker's step limit for each call. It gets a million steps on top.
const STEPS_PER_CALL: u64 = 1_000;
/// This file marks a folder as one that a later torture may replace.
const MARK: &str = "made-by-torture";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct TortureArgs {
    /// The algorithm to test
    #[arg(value_parser = args::algorithm())]
    algorithm: &'static Entry,

    /// How long to inject faults
    #[arg(long = "for", value_name = "TIME", default_value = "60s", value_parser = duration)]
    lasts: Duration,

    #[command(flatten)]
    shape: ClusterShape,

    /// Faults to inject, separated by commas: crash, pause, partition, one-way, delay, loss, lost-folder,
    /// old-copy, replaced-disk, lost-disk, added-nodes, other-cluster, old-disk, hung-disk, full-disk,
    /// full-stderr, few-files, wrong-clock, members, settings. Or all (the first six), mistakes (the next
    /// seven), machine (the next five), changes (the last two), or none [default: those of `all` that the
    /// algorithm tolerates, and for raft the changes]
    #[arg(long, value_name = "LIST", value_parser = faults)]
    faults: Option<Faults>,

    /// Byzantine faults: with 1, run a second process with the identity and the keys of a node
    /// (docs/scenarios.md)
    #[arg(long, value_name = "N", value_parser = args::integer_in::<u32>(0..=1), conflicts_with_all = ["config", "record"])]
    twins: Option<u32>,

    /// Number of concurrent clients
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = args::integer_in::<u32>(1..=256))]
    clients: u32,

    /// Maximum calls per second, over all clients
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = args::integer_in::<u32>(1..=1_000_000))]
    rate: u32,

    /// The seed decides the requests and the order of the faults, but not their timing
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,

    /// Directory for the nodes' data and logs, and for the history [default:
    /// synod-out/ALGORITHM-torture-SEED]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,

    /// Listen only on these ports of loopback; N nodes and their proxies need N² + N + 4 [default: free ones]
    #[arg(long, value_name = "FIRST-LAST", value_parser = ports, conflicts_with = "config")]
    ports: Option<Range<u16>>,

    /// Use the running cluster of this config; start no node and inject no fault
    #[arg(long, value_name = "FILE", conflicts_with_all = ["nodes", "set", "tls", "faults", "otlp", "record"])]
    config: Option<PathBuf>,

    #[command(flatten)]
    telemetry: TelemetryArgs,

    /// Print the result as JSON
    #[arg(long, conflicts_with = "record")]
    json: bool,
}

fn ports(text: &str) -> Result<Range<u16>, String> {
    let (first, last) = text.split_once('-').or(text.split_once("..")).unwrap_or_default();
    let range = first
        .trim()
        .parse()
        .ok()
        .zip(last.trim().parse::<u16>().ok())
        .map(|(first, last)| first..last.saturating_add(1));
    range
        .filter(|it| it.start > 0 && !it.is_empty())
        .ok_or_else(|| "write the first and the last port: 20000-20099".into())
}

#[derive(Clone, Debug)]
struct Faults(Vec<Fault>);

fn faults(list: &str) -> Result<Faults, String> {
    let all =
        || Fault::ALL.iter().chain(Fault::ALL_MISTAKES).chain(Fault::MACHINE).chain(Fault::CHANGES).copied();
    let known = || {
        format!(
            "there are {}; or write all, mistakes, machine, changes or none",
            all().map(Fault::name).collect::<Vec<_>>().join(", ")
        )
    };
    let named = |name: &str| match name.trim() {
        "all" => Ok(Fault::ALL.into()),
        "mistakes" => Ok(Fault::ALL_MISTAKES.into()),
        "machine" => Ok(Fault::MACHINE.into()),
        "changes" => Ok(Fault::CHANGES.into()),
        name => all().find(|fault| fault.name() == name).map(|fault| vec![fault]).ok_or_else(known),
    };
    match list {
        "none" => Ok(Faults(Vec::new())),
        _ => list.split(',').map(named).collect::<Result<Vec<_>, _>>().map(|lists| Faults(lists.concat())),
    }
}

pub(super) fn torture(args: &TortureArgs) -> Result<Exit, Failure> {
    let &TortureArgs { algorithm: entry, lasts, clients, rate, seed, json, .. } = args;
    let out = args.out.clone().unwrap_or_else(|| format!("synod-out/{}-torture-{seed}", entry.name()).into());
    if args.twins == Some(1) && args.faults.iter().flat_map(|it| &it.0).any(|it| !Fault::ALL.contains(it)) {
        return Err(Failure::usage(anyhow!(
            "--twins: operator mistakes, changes and the faults of a machine need one data folder for each node; leave them out"
        )));
    }

    let mut ports = args.ports.clone();
    // With `--config`, the cluster runs already, so this process launches nothing.
    let (config, own, twin) = prepare(args, &out, &mut ports)?;
    let mut process =
        twin.as_ref().zip(own.as_ref()).map(|(twin, own)| twin.start(&own.0, &out)).transpose()?;

    let is_tolerated =
        |fault: &Fault| own.is_some() && entry.subject.faults.iter().any(|it| it.to_string() == fault.name());
    let settings = timeouts::scaled(entry, &config);
    let declared = super::declared(entry);
    let is_chain = declared.fixed().any(|name| ["least", "chain.least"].contains(&name));
    let changes_members = declared.replicates_members() || declared.reconfigures() || is_chain;
    let obstacle = |fault: &Fault| match fault {
        Fault::Members if !changes_members => Some("it takes its nodes from the config file"),
        Fault::Settings if settings.is_empty() => Some("it has no timeout that may change"),
        _ => None,
    };
    let has_changes = own.is_some() && twin.is_none() && join::is_possible(entry);
    let changes = Fault::CHANGES.iter().copied().filter(|fault| has_changes && obstacle(fault).is_none());
    let defaults = Fault::ALL.into_iter().filter(is_tolerated).chain(changes);
    let faults = args.faults.clone().map_or_else(|| defaults.collect(), |it| it.0);
    if let Some((fault, why)) = faults.iter().find_map(|fault| Some((fault.name(), obstacle(fault)?))) {
        return Err(Failure::usage(anyhow!(
            "--faults: leave out `{fault}` for {}, because {why}",
            entry.name()
        )));
    }

    let nodes = config.nodes.len();
    let interrupted = interruptible("torture");
    if !json {
        let names: Vec<_> = faults.iter().map(|fault| fault.name()).collect();
        let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        let time = humantime::format_duration(lasts);
        println!(
            "{BOLD}{}: {nodes} processes, {clients} clients, {time}{BOLD:#}; faults: {names}\n",
            entry.name()
        );
        if let Some(twin) = &twin {
            println!("{}\n", twin.sentence());
        }
    }

    let request = entry.real.request;
    let ends_session = entry.real.ends_session;
    let record = args.telemetry.record.clone();
    let plan = Plan {
        config,
        own,
        faults: faults.clone(),
        duration: lasts,
        clients,
        rate,
        seed,
        record,
        request,
        ends_session,
        interrupted: interrupted.clone(),
        spare_ports: ports,
        settings,
        declared,
    };
    let mut report = torture::run(plan, &mut |at, answered, what| {
        if !json {
            println!("{:>8.1}s  {:>9} answered  {what}", at.as_secs_f64(), grouped(answered));
        }
    })?;
    if let Some(mut twin) = process.take() {
        for (id, _) in twin.ended() {
            report.missing.push(format!("the twin of {id} has ended: {}", twin.last_error(id)));
        }
    }

    let call = |Call { client, number, request, called, returned }| real::Call {
        client,
        number,
        request,
        called,
        returned,
    };
    let calls: Vec<_> = std::mem::take(&mut report.calls).into_iter().map(call).collect();
    let history = (entry.real.history)(&calls).map_err(|why| Failure::internal(anyhow!("{why}")))?;
    let path = out.join("history.jsonl");
    let written = synod_runtime::driver::private_file()
        .create(true)
        .truncate(true)
        .open(&path)
        .map(BufWriter::new)
        .and_then(|mut file| history.write(&mut file).and_then(|()| file.flush()));
    written.map_err(unwritable(&path))?;

    eprintln!("checking {} calls …", grouped(calls.len() as u64));
    let promise = history.judge(1_000_000 + STEPS_PER_CALL * calls.len() as u64);
    let mut verdicts = verdicts(&report, nodes, ((entry.real.promise)(), promise));
    verdicts.extend(report.convergence.as_ref().map(|convergence| convergence_verdict(convergence, nodes)));
    let answered = calls.iter().filter(|call| call.returned.is_some()).count() as u64;
    print(&report, &faults, &verdicts, (answered, calls.len() as u64 - answered), &out, json);
    if !json {
        // Only the algorithm's own checker understands a history of its own.
        let reader = if matches!(history, History::Own(..)) { "" } else { ", for `synod lin`" };
        println!("{} has the history{reader}", out.display());
    }
    if let Some(folder) = &args.telemetry.record {
        files::merge_folder(folder)?;
    }

    Ok(if verdicts.iter().any(|(_, verdict)| matches!(verdict, Judged::Broken(_))) {
        Exit::Violated
    } else if interrupted.load(Relaxed) {
        Exit::Interrupted
    } else if verdicts.iter().any(|(_, verdict)| matches!(verdict, Judged::Undecided(_))) {
        Exit::Inconclusive
    } else {
        Exit::Holds
    })
}

fn unwritable(path: &Path) -> impl Fn(io::Error) -> Failure {
    move |error| Failure::environment(anyhow!("{}: {error}", path.display()))
}

/// The config; how to start the nodes, with their proxies, unless the cluster runs already; and the twin.
type Prepared = (Config, Option<(Launch, Proxies)>, Option<Twin>);

/// Takes the ports of the nodes, the twin and the proxies from the front of `ports`.
fn prepare(args: &TortureArgs, out: &Path, ports: &mut Option<Range<u16>>) -> Result<Prepared, Failure> {
    let entry = args.algorithm;
    if let Some(path) = &args.config {
        let config = ConfigArg { config: Some(path.clone()) }.read()?;
        settings(entry, &config, &path.display().to_string())?;
        fs::create_dir_all(out).map_err(unwritable(out))?;
        return Ok((config, None, None));
    }

    let has_files = |folder: &Path| fs::read_dir(folder).is_ok_and(|mut files| files.next().is_some());
    if out.join(MARK).exists() && out.join(CONFIG).exists() {
        fs::remove_dir_all(out).map_err(unwritable(out))?;
    }
    if let Some(used) =
        [Some(out), args.telemetry.record.as_deref()].into_iter().flatten().find(|it| has_files(it))
    {
        return Err(Failure::usage(anyhow!(
            "{} has files in it; name an empty or a new folder",
            used.display()
        )));
    }

    let nodes = args.shape.count(entry);
    let needed = nodes * nodes + nodes + 4;
    // Reserve a port for each node, and two for a twin.
    let own = nodes as u16 + 2;
    let port = match ports {
        Some(ports) if ports.len() < needed as usize => {
            return Err(Failure::usage(anyhow!(
                "--ports: {nodes} nodes need {needed} ports, and the range has {}",
                ports.len()
            )));
        }
        Some(ports) => std::mem::replace(ports, ports.start + own..ports.end).start,
        None => free_ports(own).ok_or_else(|| Failure::environment(anyhow!("loopback has no free ports")))?,
    };

    let mut config = args.shape.config(entry, nodes, port);
    let mut proxies = match ports {
        Some(ports) => Proxies::bind_to(&mut config, ports)?,
        None => Proxies::bind(&mut config)?,
    };
    let twin = (args.twins == Some(1))
        .then(|| Twin::plan(entry, &mut config, &mut proxies, port + nodes as u16))
        .transpose()?;

    let config = folder::write(entry, &config, out)?;
    fs::write(out.join(MARK), "").map_err(unwritable(out))?;
    let mut launch = folder::launch(entry, out, &args.telemetry)?;
    launch.arguments.push("--tortured".into());
    Ok((config, Some((launch, proxies)), twin))
}

type Verdict = (&'static str, Judged);

fn verdicts(report: &Report, nodes: usize, promise: Verdict) -> Vec<Verdict> {
    let back = if report.missing.is_empty() {
        Judged::Kept(format!("all {nodes} are back, and none exited unexpectedly"))
    } else {
        Judged::Broken(report.missing.join("; "))
    };
    let serves = match report.serves_after {
        Some(after) => {
            Judged::Kept(format!("every client was answered {:.2} s after the faults", after.as_secs_f64()))
        }
        None => Judged::Broken("a client got no answer after the faults".into()),
    };

    let durable =
        report.witness.as_ref().map(|witness| match (&witness.lost[..], grouped(witness.acknowledged)) {
            ([], puts) if witness.unread > 0 => {
                Judged::Undecided(format!("{} of {puts} puts could not be read back", witness.unread))
            }
            ([], puts) => Judged::Kept(format!("all {puts} acknowledged puts to unique keys were read back")),
            (lost @ [first, ..], puts) => Judged::Broken(format!(
                "{} of {puts} acknowledged puts are lost, first that of key {first}",
                lost.len()
            )),
        });

    [("nodes", back), ("liveness", serves)]
        .into_iter()
        .chain(durable.map(|it| ("durability", it)))
        .chain([promise])
        .collect()
}

fn convergence_verdict(convergence: &Convergence, nodes: usize) -> Verdict {
    let judged = match convergence {
        Convergence::Equal => {
            Judged::Kept(format!("all {nodes} replicas have the same updates and the same value"))
        }
        Convergence::Diverged(groups) => {
            Judged::Broken(format!("the replicas still differ after the faults: {}", groups.join(" | ")))
        }
        Convergence::Unread(node) => Judged::Undecided(format!("{node} could not be read")),
    };
    ("convergence", judged)
}

fn print(
    report: &Report,
    planned: &[Fault],
    verdicts: &[Verdict],
    (answered, unknown): (u64, u64),
    out: &Path,
    as_json: bool,
) {
    let parts = |verdict: &Judged| match verdict.clone() {
        Judged::Kept(how) => (Some(true), how),
        Judged::Broken(how) => (Some(false), how),
        Judged::Undecided(how) => (None, how),
    };
    let Report { faults, kills, torn, highest_term, .. } = report;
    let never: BTreeSet<_> =
        planned.iter().filter(|fault| !faults.contains_key(fault)).map(|fault| fault.name()).collect();

    if as_json {
        let verdict = |(name, verdict): &Verdict| {
            (name.to_string(), json!({ "holds": parts(verdict).0, "how": parts(verdict).1 }))
        };
        let verdicts: serde_json::Map<_, _> = verdicts.iter().map(verdict).collect();
        let faults: serde_json::Map<_, _> =
            faults.iter().map(|(fault, count)| (fault.name().into(), json!(count))).collect();
        let document = json!({
            "answered": answered, "unknown": unknown, "faults": faults, "killed": kills, "torn": torn, "term": highest_term,
            "never_happened": never, "verdicts": verdicts, "folder": out.display().to_string(),
        });
        return println!("{document:#}");
    }

    let term = highest_term.map_or(String::new(), |term| format!("; the last term is {term}"));
    println!("\n{} calls were answered, and {} got no response{term}", grouped(answered), grouped(unknown));
    if !faults.is_empty() {
        let faults: Vec<_> =
            faults.iter().map(|(fault, count)| format!("{count} × {}", fault.name())).collect();
        println!("{}; {kills} processes were killed, and {torn} left a torn record", faults.join(", "));
    }
    if !never.is_empty() {
        println!("never happened, and so not tested: {}", Vec::from_iter(never).join(", "));
    }

    for (name, verdict) in verdicts {
        let (holds, how) = parts(verdict);
        let (style, sign) = holds.map_or((UNSURE, '?'), |holds| if holds { (GOOD, '✓') } else { (BAD, '✗') });
        println!("{style}{sign} {name:<16}{style:#} {how}");
    }
}

//! `synod check`: every behaviour of a small cluster within a budget of faults.
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use indicatif::ProgressBar;
use synod_lab_core::{
    Check, Entry,
    explore::{CheckReport, Listed, Options, Recovery},
    memory::MemoryLimit,
    styles::count,
};
use synod_model_check::{Budget, Counts, Engine, Limits};

use super::{grouped, interruptible, progress_bar, ticking};
use crate::{args::CheckArgs, exit::Exit, failure::Failure, files::Folder};

mod report;
use report::Report;

/// One more node would mean 40,320 renamings of each state, during which a search cannot be stopped.
const MAX_SYMMETRIC_NODES: u32 = 7;

pub(crate) fn check(args: CheckArgs) -> Result<Exit, Failure> {
    let usage = |what: String| Failure::usage(anyhow::anyhow!(what));
    let entry = args.algorithm;
    let name = args.algorithm.name();
    let Some(check) = entry.check else {
        return Err(usage(format!("{name} has no scopes to explore yet")));
    };
    if args.scopes {
        for Listed { name, about, budget, .. } in (check.scopes)() {
            println!("{name:<14} {about}; {budget}");
        }
        return Ok(Exit::Holds);
    }

    let strategy = args.engine.as_deref().unwrap_or("bfs");
    if args.symmetry && strategy != "dfs" {
        return Err(usage(format!(
            "--symmetry is for --engine dfs, and not for {strategy}; bfs uses symmetry by itself where it holds"
        )));
    }
    if args.symmetry && args.nodes.is_some_and(|nodes| nodes > MAX_SYMMETRIC_NODES) {
        return Err(usage(format!(
            "--symmetry tries every permutation of the nodes in each state, and takes at most {MAX_SYMMETRIC_NODES}: lower --nodes, or leave it out"
        )));
    }
    let engine = match strategy {
        "dfs" => Engine::Dfs { symmetry: args.symmetry },
        "simulation" => Engine::Simulation { seed: args.seed },
        _ => Engine::Bfs,
    };
    if args.show.is_some() && strategy != "bfs" {
        return Err(usage(format!(
            "--show: only --engine bfs records the path to an event, and {strategy} does not"
        )));
    }

    let recovery = if args.non_blocking {
        Some(Recovery::NonBlocking)
    } else {
        args.can_recover.then_some(Recovery::Healed)
    };
    // Only the exhaustive search records the path that `--show` needs.
    let has_default_search = args.engine.is_none() && args.show.is_none();
    let is_endless = matches!(engine, Engine::Simulation { .. }) && args.max_states.is_none();
    // The settings of Byzantine nodes (`liars.*`) are passed as further parts of the budget.
    let seed = args.liars.mutations.map(|_| ("liars.seed".to_owned(), args.seed.to_string()));
    let liars = args.liars.knobs().chain(seed).map(|(name, value)| format!("{name}={value}"));
    let options = Options {
        scope: args.scope,
        nodes: args.nodes,
        budget: args.budget.into_iter().chain(liars).reduce(|budget, part| budget + "," + &part),
        engine,
        threads: args.threads.into(),
        limits: Limits {
            states: args.max_states,
            depth: args.max_depth,
            // Random walks never end by themselves.
            time: args.timeout.or(is_endless.then_some(Duration::from_secs(10))),
        },
        show: args.show,
        is_unreduced: args.unreduced,
        has_default_search,
        looks_further: args.look_further,
        recovery,
    };
    warn_of_unused_requests(&(check.scopes)(), &options);

    let memory = MemoryLimit::new(args.memory);
    if let Some(address) = args.explore {
        return serve(name, &check, &options, address, &memory).map(|()| Exit::Holds);
    }

    let out = args.out.unwrap_or_else(|| format!("synod-out/check-{name}").into());
    args.film.check()?;
    let report = explore(entry, &check, &options, &memory, &out)?;
    let found = report.exploration.found.as_ref().map(|found| &found.counterexample);
    args.film.write(&entry.subject, found.or(report.exploration.shown.as_ref()))?;

    if args.json {
        println!("{:#}", report.json(&entry.subject));
    } else {
        print!("{}", report.text(&entry.subject));
    }
    eprintln!("{}", report.pace());
    Ok(report.exit())
}

/// Warns if the budget allows more calls than the scope's clients have, because the excess has no effect.
fn warn_of_unused_requests(scopes: &[Listed], options: &Options) {
    let name = options.scope.as_deref().or(scopes.first().map(|scope| scope.name));
    let Some(scope) = scopes.iter().find(|scope| Some(scope.name) == name) else { return };
    let Some(text) = &options.budget else { return };
    let Ok(Budget { requests, retries, .. }) = Budget::default().with(text) else { return };
    if usize::from(requests) <= scope.calls && (retries == 0 || scope.clients > 0) {
        return;
    }
    let calls = match scope.calls {
        0 => "no calls".to_owned(),
        calls => format!("only {}", count(calls as u64, "call")),
    };
    let other = scopes.iter().find(|other| other.calls > scope.calls);
    let other = other.map(|Listed { name, calls, .. }| format!("; in --scope {name}, they have {calls}"));
    eprintln!(
        "warning: --budget {text}: clients have {calls} to make in the scope {}{}",
        scope.name,
        other.unwrap_or_default()
    );
}

/// Returns the scope to explore after this one: the next that shows more. After one without calls, that is
/// one with calls.
fn next<'a>(scopes: &'a [Listed], explored: &str) -> Option<&'a Listed> {
    let mut later = scopes.iter().skip_while(|scope| scope.name != explored);
    let has_calls = later.next()?.calls > 0;
    later.clone().find(|scope| has_calls || scope.calls > 0).or_else(|| later.next())
}

fn explore(
    entry: &Entry,
    check: &Check,
    options: &Options,
    memory: &MemoryLimit,
    out: &Path,
) -> Result<Report, Failure> {
    let folder = Folder::open(out).map_err(Failure::environment)?;
    let interrupted = interruptible("check");

    let began = Instant::now();
    let bar = progress();
    let should_continue = |counts: Counts| {
        let [states, steps] = [counts.unique, counts.generated].map(grouped);
        bar.set_message(format!(
            "{states} states to depth {}, {steps} steps searched or sampled",
            counts.depth
        ));
        !interrupted.load(Ordering::Relaxed) && memory.has_room()
    };
    let exploration = (check.explore)(options, &should_continue);
    bar.finish_and_clear();
    let exploration = exploration.map_err(Failure::usage)?;

    let files = write(entry, &exploration, folder).map_err(Failure::environment)?;
    Ok(Report {
        algorithm: entry.name(),
        next: next(&(check.scopes)(), exploration.scope).cloned(),
        exploration,
        engine: options.engine,
        show: options.show.clone(),
        files,
        memory_limit: memory.reached(),
        elapsed: began.elapsed(),
        was_interrupted: interrupted.load(Ordering::Relaxed),
    })
}

/// Writes a replay file and an HTML timeline for each path that the search returned, and lists the files.
fn write(entry: &Entry, exploration: &CheckReport, folder: Folder) -> anyhow::Result<Vec<PathBuf>> {
    let found = exploration.found.as_ref().map(|found| &found.counterexample);
    let found = found.map(|found| (&*found.violation.property, found));
    // The path to an event is stored as a counterexample too, whose `story` describes the event. That text
    // names its files.
    let shown = exploration.shown.as_ref().map(|shown| (shown.violation.message(), shown));
    if found.is_none() && shown.is_none() {
        return Ok(Vec::new());
    }
    let mut files = Vec::new();
    for (name, counterexample) in found.into_iter().chain(shown) {
        let name = name.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "-");
        let name = format!("{}-{}-{name}", entry.name(), exploration.scope);
        files.push((format!("{name}.replay.jsonl"), counterexample.recording(&entry.subject)));
        files.push((format!("{name}.html"), counterexample.film(&entry.subject)));
    }
    folder.finish_with(&files)
}

/// Serves stateright's Explorer until the user presses Ctrl-C.
#[cfg(feature = "stateright")]
fn serve(
    _: &str,
    check: &Check,
    options: &Options,
    address: SocketAddr,
    memory: &MemoryLimit,
) -> Result<(), Failure> {
    let cannot_listen = |error| Failure::environment(anyhow::anyhow!("--explore {address}: {error}"));
    let listener = std::net::TcpListener::bind(address).map_err(cannot_listen)?;
    let address = listener.local_addr().map_err(cannot_listen)?;
    let ready =
        |model: &str| eprintln!("{model}: states and actions at http://{address}/ until you press Ctrl-C");
    (check.serve)(options, listener, &ready, &|_| memory.has_room()).map_err(Failure::usage)
}

#[cfg(not(feature = "stateright"))]
fn serve(name: &str, _: &Check, _: &Options, _: SocketAddr, _: &MemoryLimit) -> Result<(), Failure> {
    Err(Failure::usage(anyhow::anyhow!(
        "--explore: this program was built without stateright; use `cargo run -- check {name} --explore` in a checkout"
    )))
}

pub(super) fn progress() -> ProgressBar {
    ticking(progress_bar(None, "{spinner} {elapsed_precise} {msg}"))
}

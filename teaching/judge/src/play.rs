//! `cargo lab play`: opens the debugger on a cluster that runs the student's functions.
use anstream::{eprintln, println};
use synod_cli_debugger::{Session, steps};
use synod_cli_debugger_server::Server;

use crate::{Part, Story, harness::check_with_timeout, trial::last_subject};

const USAGE: &str = "usage: cargo lab play [PART] [--step N] [--nodes N] [--port PORT]";

#[derive(Default)]
struct Options<'a> {
    part: Option<&'a str>,
    step: Option<u64>,
    nodes: Option<u32>,
    port: u16,
}

/// Serves the counterexample of the first part that fails, or else a new cluster, until the process ends.
pub(crate) fn play(parts: &[Part], words: &[&str]) -> Result<(), String> {
    if words.iter().any(|word| ["-h", "--help"].contains(word)) {
        println!(
            "{USAGE}\n\nOpens the debugger at the first failure, or at step N of its timeline. --nodes starts a new cluster."
        );
        return Ok(());
    }
    let options = parse(words).ok_or(USAGE)?;
    if options.step.is_some() && options.nodes.is_some() {
        return Err("--step continues a failure, and --nodes starts a new cluster; give one of them".into());
    }
    let chosen: Vec<&Part> =
        parts.iter().filter(|part| part.name.contains(options.part.unwrap_or(""))).collect();
    if chosen.is_empty() {
        let names: Vec<&str> = parts.iter().map(|part| part.name).collect();
        return Err(format!("this lab has no such part; its parts are {}", names.join(", ")));
    }
    let failed = chosen.iter().find_map(|part| Some((part.name, check_with_timeout(part).err()?)));
    let mut session = match failed {
        Some((name, Story { run: Some(run), text, .. })) if options.nodes.is_none() => {
            let (subject, run) = *run;
            // A run that depends on timing opens just before its last step, unless `--step` names another.
            let last = run.needs_timing().then(|| steps::length(subject, &run)).transpose()?;
            let (run, warning) = match options.step.or(last.map(|length| length.saturating_sub(1))) {
                Some(step) => steps::until(subject, &run, step).map_err(|why| format!("--step: {why}"))?,
                None => (run, String::new()),
            };
            if !warning.is_empty() {
                eprintln!("warning: {warning}");
            }
            let mut session = Session::open(subject, run);
            session.told = format!("{name} fails: {}", text.lines().next().unwrap_or_default());
            session
        }
        _ if options.step.is_some() => {
            return Err("--step: no part fails in a cluster, so there is no run to continue".into());
        }
        failed => {
            // A part that tests plain functions names no cluster, but another part may.
            let of_others = || parts.iter().find_map(|part| (check_with_timeout(part), last_subject()).1);
            let subject = last_subject().or_else(of_others);
            let subject = subject.ok_or("this lab tests plain functions, so it has no cluster to debug")?;
            let nodes = options.nodes.unwrap_or(subject.min_nodes.max(3));
            let mut session = Session::new(subject, nodes, 1, &[])?;
            let why = match failed {
                Some((name, feedback)) if feedback.run.is_none() => {
                    format!("{name} fails outside of a cluster; `cargo test` shows the failure. ")
                }
                Some(_) => String::new(),
                None => "No part that was tested fails. ".into(),
            };
            session.told = format!("{why}This is a new cluster, which runs your code.");
            session
        }
    };
    session.offers_test = false;
    let port = options.port;
    let server = Server::listen(port)
        .map_err(|error| format!("cannot listen on port {port}: {error}; give another --port"))?;
    println!("{}\n\nOpen {} in a browser. Ctrl-C ends the debugger.", session.told, server.url());
    server.serve(session);
    Ok(())
}

fn parse<'a>(words: &[&'a str]) -> Option<Options<'a>> {
    let mut options = Options::default();
    let mut words = words.iter().flat_map(|word| word.splitn(2, '='));
    while let Some(word) = words.next() {
        match word {
            "--step" => options.step = Some(words.next()?.parse().ok()?),
            "--nodes" => options.nodes = Some(words.next()?.parse().ok()?),
            "--port" => options.port = words.next()?.parse().ok()?,
            _ if word.starts_with('-') || options.part.is_some() => return None,
            _ => options.part = Some(word),
        }
    }
    Some(options)
}

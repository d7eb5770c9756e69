//! Validates a recorded run, and reports where it departs from the spec.
//!
//! The trace is converted to spec actions, each a JSON event with the number of its step, and
//! `follow` replays them in the TLA+ spec. The converter marks an event with `beyond` if the run
//! had a fault outside the algorithm's assumptions, which makes a rejection inconclusive.
use std::{
    fs::File,
    io::{BufRead, BufReader, ErrorKind, Read},
    path::Path,
};

use anyhow::anyhow;
use clap::{Arg, Command, builder::TypedValueParser};
use serde_json::Value as Json;
use synod_cli_encoding::Reader;
use synod_protocol::verdicts::Verdict;
use synod_tla::{Followed, SpecDir, export_for_tlc, follow};

use synod_lab_core::{Entry, Spec, conform::recorded::Recorded};

use super::ConformArgs;
use crate::{
    args::algorithm_if,
    commands::{algorithm_in, progress_bar, ticking, whole_run::WholeRun},
    exit::Exit,
    failure::Failure,
    memory::Watch,
    spec::complain,
};

const WITH_SPEC: &str = "to validate logs against your own spec: synod conform --spec My.tla run.jsonl";

/// Reads the operands `[ALGORITHM] TRACE`.
fn algorithm_and_trace(args: &ConformArgs) -> Result<(Option<&'static Entry>, &Path), Failure> {
    let (name, trace) = match &args.operands[..] {
        [trace] => return Ok((None, trace)),
        [name, trace] if name.extension().is_none() => (name, trace),
        _ => return Err(Failure::usage(anyhow!("without --spec, `conform` takes one trace\n  {WITH_SPEC}"))),
    };

    let operand = Arg::new("ALGORITHM").num_args(1);
    match algorithm_if(|entry| entry.spec.is_some()).parse_ref(
        &Command::new("conform"),
        Some(&operand),
        name.as_os_str(),
    ) {
        Ok(entry) => Ok((Some(entry), trace)),
        Err(error) => {
            Err(Failure::usage(anyhow!("{}", error.to_string().trim_start_matches("error: ").trim_end())))
        }
    }
}

pub(crate) fn conform(args: &ConformArgs) -> Result<Exit, Failure> {
    if let Some(spec) = args.operands.iter().find(|path| path.extension().is_some_and(|it| it == "tla")) {
        return Err(Failure::usage(anyhow!("{} is a spec, not a log\n  {WITH_SPEC}", spec.display())));
    }
    let _watch = Watch::with_option(args.memory);
    if let Some(spec) = &args.spec {
        return Ok(super::log::conform(args, spec));
    }

    let (algorithm, trace) = algorithm_and_trace(args)?;
    let algorithm = match algorithm.map_or_else(|| algorithm_in(trace), Ok) {
        Ok(algorithm) => algorithm,
        Err(_) if lacks_header(trace) => {
            let file = trace.display();
            return Err(Failure::usage(anyhow!(
                "{file} is not a trace from `synod run` or `synod merge`\n  {WITH_SPEC}"
            )));
        }
        Err(failure) => return Err(failure),
    };
    let Some(Spec { name: spec, read }) = algorithm.spec else {
        return Err(Failure::usage(anyhow!(
            "{} has no TLA+ spec to validate traces against",
            algorithm.name()
        )));
    };

    let name = trace.display();
    let file = File::open(trace).map_err(|error| {
        Failure::environment(anyhow!(
            "{name}: cannot be opened ({error}); give the trace.jsonl that a run wrote"
        ))
    })?;
    let mut text = Reader::new(BufReader::new(file));
    let mut recorded = read(&mut text, args.steps).map_err(|error| {
        // The reader repeats its error, which tells invalid bytes from any other failure.
        let is_invalid = text.fill_buf().is_err_and(|why| why.kind() == ErrorKind::InvalidData);
        let error = anyhow!("{name}: {error}");
        if is_invalid { Failure::usage(error) } else { Failure::environment(error) }
    })?;

    // If the gaps cannot be filled, the steps before the first one may still be rejected.
    let mut unchecked = None;
    if let Some(gap) = recorded.left_out_from
        && args.steps.is_none_or(|steps| steps > gap)
    {
        match WholeRun::of(trace) {
            Ok(run) => {
                eprintln!("note: {name} leaves steps out, so its run is simulated again");
                let whole = run.read(|whole| read(whole, args.steps)).map_err(Failure::environment)?;
                recorded = whole.map_err(|error| Failure::environment(anyhow!("{name}: {error}")))?;
            }
            Err(why) => {
                unchecked = Some(format!(
                    "not checked: the run follows {spec}.tla before step {gap}, where the trace leaves steps out, and {why}"
                ));
            }
        }
    }
    let Recorded { nodes, constants, actions, .. } = recorded;
    let (numbers, events): (Vec<u64>, Vec<Json>) = actions.into_iter().unzip();

    let template = "{spinner} {elapsed_precise} {pos} of {len} actions validated";
    let bar = ticking(progress_bar(Some(events.len() as u64), template));
    let mut on_progress = |matched: usize| bar.set_position(matched as u64);
    let validation = args.specs.as_deref().map_or_else(SpecDir::unpack, SpecDir::open).and_then(|specs| {
        if let Some(folder) = &args.export {
            export_for_tlc(&specs, spec, &constants, &events, folder)?;
            bar.suspend(|| {
                println!("for TLC, in {}: java -cp tla2tools.jar tlc2.TLC -deadlock Run", folder.display());
            });
        }
        follow(&specs, spec, &constants, &events, &mut on_progress)
    });
    bar.finish_and_clear();

    let verdict = match validation {
        Ok(Followed::Accepted { .. }) if events.is_empty() && unchecked.is_none() => {
            Verdict::NotChecked(format!("nothing to validate: the trace has no action of {spec}.tla"))
        }
        Ok(Followed::Accepted { .. }) => Verdict::holds_unless_unchecked(unchecked),
        Ok(Followed::Rejected(rejected)) => {
            let matched = rejected.matched;
            let step = numbers[matched];
            let why = &rejected.why;
            if let Some(fault) = events[matched]["beyond"].as_str() {
                Verdict::NotChecked(format!(
                    "beyond what {} promises: {fault}\n  the run follows {spec}.tla until step {step}, where {why}",
                    algorithm.name()
                ))
            } else {
                let details: String = rejected.details.iter().flat_map(|line| ["\n", line]).collect();
                Verdict::Violated(format!("REJECTED at step {step}, after {matched} actions: {why}{details}"))
            }
        }
        Err(error) => return Ok(complain(&error)),
    };

    match &verdict {
        Verdict::Violated(text) | Verdict::NotChecked(text) => println!("{text}"),
        _ => println!("accepted: {} actions of {nodes} nodes are a behaviour of {spec}.tla", events.len()),
    }
    Ok(Exit::from(&verdict))
}

/// Returns whether a file begins with anything but JSON with the `schema` of Synod's headers.
fn lacks_header(path: &Path) -> bool {
    /// A log may be one large array, which is not worth reading for a hint.
    const MAX_BYTES: u64 = 1 << 20;
    // A pipe can be read only once.
    path.is_file()
        && File::open(path).is_ok_and(|file| {
            let mut values =
                serde_json::Deserializer::from_reader(Reader::new(BufReader::new(file.take(MAX_BYTES))))
                    .into_iter::<Json>();
            !matches!(values.next(), Some(Ok(first)) if first.get("schema").is_some())
        })
}

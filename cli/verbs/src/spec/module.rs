//! `synod spec My.tla`: checks a module of the user's, which has no expected result.
//!
//! A violation's `story` is its counterexample. `Partial` has
//! the verdicts that are known after a search has hit a limit. A report's `refusal` is why the built-in engine left the model to TLC.
use std::{path::Path, time::Instant};

use anstream::{print, println};
use anyhow::anyhow;
use serde_json::{Value as Json, json};
use synod_tla::{Module, Partial, Report, TlaError, Verdict, Violation};

use super::{
    SpecArgs, actions,
    check::{complain, exit, format_counterexample, options},
    film::TimelineWriter,
    verdicts,
};
use crate::{exit::Exit, failure::Failure};

pub(super) fn check(args: &SpecArgs, file: &Path) -> Result<Exit, Failure> {
    if args.specs.is_some() || args.cfg.len() > 1 {
        return Err(Failure::usage(anyhow!("a .tla file is checked with one cfg, and without --specs")));
    }
    let timeline = TimelineWriter::new(args)?;
    let began = Instant::now();
    let module = match Module::find(file, args.cfg.first().map(String::as_str)) {
        Ok(module) => module,
        Err(error) => return Ok(without_verdict(args, &error, &Partial::default())),
    };
    let report = match module.check_with(&options(args)) {
        Ok(report) => report,
        Err(error) => return Ok(without_verdict(args, &error, &module.known_after(&error))),
    };
    let verdict = if report.outcome.verdict == Verdict::Holds { Exit::Holds } else { Exit::Violated };
    let name = module.cfg.display().to_string();
    if args.json {
        println!("{:#}", document(&name, &report, verdict));
    } else {
        print(&name, &report, began.elapsed().as_secs_f32());
    }
    timeline.write_own(&name, &report).map(|()| verdict)
}

pub(super) fn without_verdict(args: &SpecArgs, error: &TlaError, known: &Partial) -> Exit {
    if args.json {
        let exit = exit(error) as u8;
        let is_refused = matches!(error, TlaError::Refused { .. });
        let verdicts = verdicts::json(&known.verdicts);
        println!(
            "{:#}",
            json!({
                "exit": exit,
                "error": error.to_string(),
                "refused": is_refused,
                "properties": verdicts,
                "warnings": known.warnings,
                "notes": known.notes,
            })
        );
    } else if complain(error) == Exit::Inconclusive {
        verdicts::print_partial(known);
    }
    exit(error)
}

fn print(name: &str, report: &Report, seconds: f32) {
    verdicts::print_remarks(report);
    let outcome = &report.outcome;
    let by = format!("({}, {seconds:.1} s)", report.engine);
    let Verdict::Violated(violation) = &outcome.verdict else {
        let deadlocks = if report.checks_deadlock { "no deadlock" } else { "deadlocks were not checked" };
        if outcome.distinct == 0 {
            println!("{name}  no state was checked, and no assumption is false  {by}");
        } else {
            println!("{name}  holds: {outcome}; {deadlocks}  {by}");
        }
        verdicts::print_with_actions(report);
        return;
    };
    println!("{name}  VIOLATED: {violation}  {by}");
    print!("{}", format_counterexample(violation, &actions::as_reported(report)));
    match report.repeats_from {
        Some(from) if from >= violation.story.len() => println!("  and then nothing happens, for ever"),
        Some(from) => println!("  repeats forever from state {from}"),
        None if violation.property.as_deref() == Some(Violation::DEADLOCK) => {
            println!(
                "  deadlock: no action is enabled. Look for a wrong guard or a missing prime. If the spec may end, write CHECK_DEADLOCK FALSE into its cfg"
            );
        }
        None => {}
    }
    verdicts::print_with_actions(report);
}

fn document(name: &str, report: &Report, exit: Exit) -> Json {
    let violation = match &report.outcome.verdict {
        Verdict::Holds => None,
        Verdict::Violated(violation) => Some(violation),
    };
    json!({
        "cfg": name,
        "engine": report.engine.name(),
        "exit": exit as u8,
        "holds": violation.is_none(),
        "violated": violation.and_then(|it| it.property.as_deref()),
        "counterexample": report.counterexample_json(),
        "repeats_from": report.repeats_from,
        "distinct": report.outcome.distinct,
        "depth": report.outcome.depth,
        "checks_deadlock": report.checks_deadlock,
        "left_to_tlc": report.refusal.as_ref().map(ToString::to_string),
        "warnings": report.warnings,
        "properties": verdicts::json(&report.verdicts),
        "never_fired": report.never_fired,
        "notes": report.notes,
        "printed": report.printed,
    })
}

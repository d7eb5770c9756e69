//! `synod spec My.tla`: checks a module of the user's, which has no expected result.
use std::{path::Path, time::Instant};

use anyhow::anyhow;
use serde_json::{Value as Json, json};
use synod_tla::{ActionCall, Limit, Module, Partial, Report, TlaError, Verdict, Violation};

use super::{
    SpecArgs, actions,
    check::{exit, explain, format_counterexample, options},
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
    let report = match module.check_or_explain(&options(args)) {
        Ok(report) => report,
        Err(no_verdict) => {
            let exit = without_verdict(args, &no_verdict.error, &no_verdict.known);
            if matches!(no_verdict.error, TlaError::LimitReached { limit: Limit::Memory, .. }) && !args.json {
                eprintln!("note: --simulate looks for a violation in random walks, which need little memory");
            }
            return Ok(exit);
        }
    };

    let name = module.cfg.display().to_string();
    if args.json {
        println!("{:#}", document(&name, &report));
    } else {
        print(&name, &report, began.elapsed().as_secs_f32());
    }
    timeline.write_own(&name, &report).map(|()| exit_of(&report))
}

fn exit_of(report: &Report) -> Exit {
    match report.outcome.verdict {
        Verdict::Holds => Exit::Holds,
        Verdict::Violated(_) => Exit::Violated,
    }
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
                "expression": known.expression,
                "values": known.values.iter().cloned().collect::<Json>(),
                "path": known.path.to_json(),
                "printed": known.printed,
            })
        );
    } else {
        explain(error, known);
    }
    exit(error)
}

pub(super) fn print(name: &str, report: &Report, seconds: f32) {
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
    print!("{}", format_counterexample(&violation.story, &actions::as_reported(report), report.repeats_from));
    if violation.property.as_deref() == Some(Violation::DEADLOCK) {
        println!(
            "  deadlock: no action is enabled. Look for a wrong guard or a missing prime. If the spec may end, write CHECK_DEADLOCK FALSE into its cfg"
        );
    }
    verdicts::print_with_actions(report);
}

pub(super) fn document(name: &str, report: &Report) -> Json {
    let violation = match &report.outcome.verdict {
        Verdict::Holds => None,
        Verdict::Violated(violation) => Some(violation),
    };
    json!({
        "cfg": name,
        "engine": report.engine.name(),
        "exit": exit_of(report) as u8,
        "holds": violation.is_none(),
        "violated": violation.and_then(|it| it.property.as_deref()),
        "counterexample": report.counterexample_json(),
        "repeats_from": report.repeats_from,
        "closing_step": report.closing_step.as_ref().map(ActionCall::to_json),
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

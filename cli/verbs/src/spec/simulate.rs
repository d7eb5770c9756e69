//! `synod spec My.tla --simulate`: looks for a violation in random walks through a model.
use std::{path::Path, time::Instant};

use anyhow::anyhow;
use serde_json::json;
use synod_tla::{Module, Partial, Simulation, SpecTest};

use super::{
    SpecArgs,
    check::options,
    film::TimelineWriter,
    module::{document, print, without_verdict},
    verdicts,
};
use crate::{exit::Exit, failure::Failure};

pub(super) fn run(args: &SpecArgs, file: Option<&Path>) -> Result<Exit, Failure> {
    let (Some(file), 0..=1) = (file, args.cfg.len()) else {
        return Err(Failure::usage(anyhow!(
            "--simulate takes a .tla file with one cfg: synod spec My.tla --simulate"
        )));
    };
    let timeline = TimelineWriter::new(args)?;
    let cfg = match Module::find(file, args.cfg.first().map(String::as_str)) {
        Ok(module) => module.cfg.display().to_string(),
        Err(error) => return Ok(without_verdict(args, &error, &Partial::default())),
    };

    let began = Instant::now();
    let simulation = match walks(args, file).cfg(&cfg).simulate() {
        Ok(simulation) => simulation,
        Err(no_verdict) => return Ok(without_verdict(args, &no_verdict.error, &no_verdict.known)),
    };

    if args.json {
        print_json(args, &cfg, &simulation);
    } else {
        print_text(args, &cfg, &simulation, began.elapsed().as_secs_f32());
    }
    match &simulation.violation {
        Some(report) => timeline.write_own(&cfg, report).map(|()| Exit::Violated),
        None => Ok(Exit::Inconclusive),
    }
}

/// Returns the walks that the command line asks for.
pub(super) fn walks(args: &SpecArgs, file: &Path) -> SpecTest {
    SpecTest::new(file).options(options(args)).seed(args.seed).max_steps(args.max_steps).depth(args.depth)
}

fn print_text(args: &SpecArgs, cfg: &str, simulation: &Simulation, seconds: f32) {
    let Simulation { walks, steps, .. } = simulation;
    if let Some(report) = &simulation.violation {
        print(cfg, report, seconds);
        println!(
            "  found in random walk {walks} of --seed {}; a shorter counterexample may exist",
            args.seed
        );
        return;
    }

    verdicts::print_output(&simulation.printed);
    verdicts::print_notes(&[], &simulation.warnings);
    println!(
        "{cfg}  inconclusive: no violation in {walks} random walks with {steps} steps in all  (seed {}, {seconds:.1} s)",
        args.seed
    );
    verdicts::print(&simulation.verdicts);
    println!("  a larger --max-steps or --depth goes further, and another --seed takes other walks");
}

fn print_json(args: &SpecArgs, cfg: &str, simulation: &Simulation) {
    let mut result = match &simulation.violation {
        Some(report) => document(cfg, report),
        None => json!({
            "cfg": cfg,
            "exit": Exit::Inconclusive as u8,
            "violated": null,
            "properties": verdicts::json(&simulation.verdicts),
            "warnings": simulation.warnings,
            "printed": simulation.printed,
        }),
    };
    result["distinct"] = json!(null);
    result["simulation"] = json!({ "seed": args.seed, "walks": simulation.walks, "steps": simulation.steps });
    println!("{result:#}");
}

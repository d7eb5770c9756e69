//! `synod spec My.tla --traces FOLDER`: writes paths through a model as ITF files, for tests in any language.
use std::path::Path;

use anyhow::anyhow;
use serde_json::json;
use synod_tla::{Coverage, Limit, Module, Partial, TestError, TlaError};

use super::{SpecArgs, check::options, module::without_verdict, simulate::walks};
use crate::{exit::Exit, failure::Failure};

pub(super) fn write(args: &SpecArgs, file: Option<&Path>, folder: &Path) -> Result<Exit, Failure> {
    let (Some(file), 0 | 1) = (file, args.cfg.len()) else {
        return Err(Failure::usage(anyhow!(
            "--traces takes a .tla file with one cfg: synod spec My.tla --traces FOLDER"
        )));
    };
    if folder.exists() && !folder.is_dir() {
        return Err(Failure::usage(anyhow!("--traces {}: this is a file; name a folder", folder.display())));
    }

    let coverage = match paths(args, file, folder) {
        Ok(coverage) => coverage,
        // The usual remedy is TLC, which writes no traces.
        Err(TestError::Spec(error @ TlaError::LimitReached { limit: Limit::Memory, .. })) if !args.json => {
            eprintln!("error: {error}\n  try a larger --memory, smaller constants, or a smaller --max-steps");
            return Ok(Exit::Inconclusive);
        }
        Err(TestError::Spec(error)) => return Ok(without_verdict(args, &error, &Partial::default())),
        Err(other) => return Err(Failure::usage(anyhow!("{other}"))),
    };

    let exit = if args.counterexample { Exit::Violated } else { Exit::Holds };
    if args.json {
        let document = json!({
            "exit": exit as u8,
            "folder": folder.to_string_lossy(),
            "traces": coverage.paths,
            "steps": coverage.steps,
            "transitions": coverage.transitions,
            "all_counted": coverage.is_counted,
            "taken": coverage.taken,
            "not_taken": coverage.not_taken,
            "never_taken": coverage.never_taken,
            "complete": coverage.is_complete(),
            "sampled_by": coverage.sampled_by,
        });
        println!("{document:#}");
    } else if args.counterexample {
        println!("wrote {}: the counterexample", folder.display());
    } else {
        println!("wrote {}: {coverage}", folder.display());
        if !coverage.is_complete() {
            println!("a larger --max-steps takes more transitions, and another --seed takes others");
        }
        println!("no property was checked; the same command without --traces checks them");
    }
    Ok(exit)
}

fn paths(args: &SpecArgs, file: &Path, folder: &Path) -> Result<Coverage, TestError> {
    let options = options(args);
    let cfg = args.cfg.first().map(String::as_str);
    let mut test = walks(args, file).actions(&args.action);
    if let Some(cfg) = cfg {
        test = test.cfg(cfg);
    }
    if args.counterexample {
        test = test.replay(&Module::find(file, cfg)?.check_with(&options)?);
    }
    test.write_traces(folder)
}

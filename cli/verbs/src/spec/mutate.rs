//! `synod spec --mutate`: checks the mutants, one on each thread, and reports them in the order of the text.
//!
//! A mutant is a TLA+ spec with one small wrong edit. It is caught if a property breaks, or if a witness
//! model (`wit_*`) no longer reaches its state. A survivor is harmless if `*.harmless.toml` gives a reason
//! for it, and an entry there is stale if its mutant is caught or gone.
use std::{
    collections::BTreeMap,
    ops::ControlFlow,
    path::Path,
    sync::atomic::AtomicBool,
    time::{Duration, Instant},
};

use serde_json::json;
use synod_lab_core::sweep::hunt::run_in_parallel;
use synod_tla::{Fate, Model, Module, Mutation, Partial, SpecDir, TlaError};

use super::{
    SpecArgs,
    check::{jobs, options},
    module::without_verdict,
};
use crate::exit::Exit;

const COLUMNS: [&str; 6] = ["tried", "caught", "harmless", "survived", "error", "limit"];
const TIME_FOR_A_MUTANT: Duration = Duration::from_secs(30);
const BETWEEN_PROGRESS: Duration = Duration::from_secs(10);

pub(super) fn of_module(args: &SpecArgs, file: &Path) -> Exit {
    let cfgs = args.cfg.iter().map(|cfg| Some(&**cfg)).chain(args.cfg.is_empty().then_some(None));
    let models: Result<_, _> = cfgs.map(|cfg| Module::find(file, cfg)).collect();
    let exit = models.and_then(|models| run(args, &[models], true));
    exit.unwrap_or_else(|error| without_verdict(args, &error, &Partial::default()))
}

pub(super) fn of_spec_dir(args: &SpecArgs, specs: &SpecDir, models: &[&Model]) -> Exit {
    let used: Vec<_> = models.iter().filter(|it| it.breaks.is_none() || it.cfg.contains(".wit_")).collect();
    let folders = used.chunk_by(|one, other| one.algorithm() == other.algorithm());
    let folders: Vec<_> = folders.map(|models| models.iter().map(|it| specs.module(it)).collect()).collect();
    run(args, &folders, false).unwrap_or_else(|error| without_verdict(args, &error, &Partial::default()))
}

/// Mutates the specs of each group of models, and prints the results. `deadlocks` says whether deadlocks are
/// checked by default.
fn run(args: &SpecArgs, folders: &[Vec<Module>], deadlocks: bool) -> Result<Exit, TlaError> {
    let mut table = BTreeMap::<_, BTreeMap<_, usize>>::new();
    let mut documents = vec![];
    let mut stale = vec![];
    let mut unmatched = args.only.clone();
    let jobs = jobs(args);
    let mut last_report = Instant::now();
    for models in folders {
        let mutation = Mutation::of(models, deadlocks, &options(args))?;
        let is_wanted = |file: &str, name: &str| {
            args.only.is_empty() || args.only.iter().any(|it| format!("{file}: {name}").contains(it))
        };
        let mutants: Vec<_> = mutation.mutants.iter().filter(|it| is_wanted(&it.file, &it.name)).collect();
        unmatched.retain(|text| !mutants.iter().any(|it| format!("{}: {}", it.file, it.name).contains(text)));
        // Each mutant that is not caught removes its entry. The entries that remain are stale.
        let mut unused = mutation.harmless.clone();
        unused.retain(|(file, name), _| is_wanted(file, name));

        let check =
            |index: u64| mutation.check(mutants[index as usize], args.timeout.unwrap_or(TIME_FOR_A_MUTANT));
        run_in_parallel(
            0..mutants.len() as u64,
            jobs,
            &AtomicBool::new(false),
            &check,
            &mut |index, fate| {
                let it = mutants[index as usize];
                if last_report.elapsed() > BETWEEN_PROGRESS {
                    eprintln!(
                        "progress: {} of {} mutants, at {}:{}",
                        index + 1,
                        mutants.len(),
                        it.file,
                        it.line
                    );
                    last_report = Instant::now();
                }

                let is_caught = matches!(fate, Some(Fate::Caught(_)));
                let why = if is_caught { None } else { unused.remove(&(it.file.clone(), it.name.clone())) };
                let (result, detail) = match (fate, why) {
                    (Some(Fate::Caught(detail)), _) => ("caught", detail),
                    (Some(_), Some(why)) => ("harmless", why),
                    (Some(Fate::Survived(detail)), _) => ("survived", detail),
                    (Some(Fate::Error(detail)), _) => ("error", detail),
                    (Some(Fate::Limit(detail)), _) => ("limit", detail),
                    _ => return ControlFlow::Continue(()),
                };

                let row = table.entry(it.file.to_string()).or_default();
                for column in ["tried", result] {
                    *row.entry(column).or_default() += 1;
                }
                if !args.json && !is_caught && result != "harmless" {
                    println!("{}:{}  {result}: {detail}\n  {}", it.file, it.line, it.name);
                }
                documents.push(json!({
                "file": &*it.file, "line": it.line, "definition": it.definition, "before": it.before, "after": it.after,
                "name": it.name, "result": result, "detail": detail,
            }));
                ControlFlow::Continue(())
            },
        );
        stale.extend(
            unused.into_keys().map(|(file, name)| (Path::new(&*file).with_extension("harmless.toml"), name)),
        );
    }

    if table.is_empty() || !unmatched.is_empty() {
        let why = "there is no mutant to try: it takes a model that must hold, and an action with a guard or an assignment that each --only admits";
        return Err(TlaError::BadModule {
            path: args.algorithm.as_deref().unwrap_or("tla").into(),
            why: why.into(),
        });
    }

    let has = |column| table.values().any(|row| row.contains_key(column));
    let open = if has("error") || has("limit") { Exit::Inconclusive } else { Exit::Holds };
    let exit = if has("survived") || !stale.is_empty() { Exit::Violated } else { open };
    let rows =
        table.iter().map(|(file, row)| (file, COLUMNS.map(|it| (it, row.get(it).copied().unwrap_or(0)))));
    if args.json {
        let specs: BTreeMap<_, _> = rows.map(|(file, row)| (file, BTreeMap::from(row))).collect();
        let stale: Vec<_> = stale
            .iter()
            .map(|(file, name)| json!({ "file": file.to_string_lossy(), "name": name }))
            .collect();
        println!("{:#}", json!({ "exit": exit as u8, "specs": specs, "mutants": documents, "stale": stale }));
        return Ok(exit);
    }

    for (file, name) in &stale {
        println!(
            "{}  stale: this mutant is caught, or does not exist; remove the entry\n  {name}",
            file.display()
        );
    }
    let width = table.keys().map(String::len).max().unwrap_or_default();
    println!("{:width$}{}", "spec", COLUMNS.map(|it| format!("{it:>10}")).concat());
    for (file, row) in rows {
        println!("{file:width$}{}", row.map(|(_, it)| format!("{it:>10}")).concat());
    }
    if let Some((file, _)) = table.iter().find(|(_, row)| row.contains_key("survived")) {
        eprintln!(
            "note: for each survivor, add a property or a model, or give a reason in {} (docs/specs.md)",
            Path::new(file).with_extension("harmless.toml").display()
        );
    }
    Ok(exit)
}

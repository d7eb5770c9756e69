//! The checker's half of `scripts/bench-porcupine`.
//!
//! `generate FOLDER [HISTORIES]` writes the histories of all cases and a list of them, `cases.json`; recorded
//! logs are taken from HISTORIES and written as JSON lines. `check MODEL FILE SECONDS [INITIAL]` checks one
//! and prints one JSON object, with the processor time of a check: reading is not timed.
use std::{
    env, fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};
use synod_bench_linearizability::{Case, with_wrong_answer};
use synod_linearizability::{Format, History, Options, ReadOptions, Verdict, check};

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match words[..] {
        ["generate", folder] => generate(Path::new(folder), None),
        ["generate", folder, histories] => generate(Path::new(folder), Some(Path::new(histories))),
        ["check", model, file, seconds] => check_file(model, file, seconds, None),
        ["check", model, file, seconds, initial] => check_file(model, file, seconds, Some(initial)),
        _ => bail!("generate FOLDER [HISTORIES], or check MODEL FILE SECONDS [INITIAL]"),
    }
}

fn generate(folder: &Path, histories: Option<&Path>) -> Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("making {}", folder.display()))?;
    let mut cases = Vec::new();
    for (number, case) in Case::all().iter().enumerate() {
        let good = case.history();
        let bad = with_wrong_answer(&good).with_context(|| case.name())?;
        for (kind, history) in [Some(("good", good)), bad.map(|bad| ("bad", bad))].into_iter().flatten() {
            let file = folder.join(format!("case-{number}-{kind}.jsonl"));
            write(&history, &file)?;
            cases.push(json!({
                "name": case.name(), "kind": kind, "model": case.data_type.name(), "file": file,
                "operations": case.operations,
            }));
        }
    }
    if let Some(histories) = histories {
        recorded(histories, folder, &mut cases)?;
    }
    let list = folder.join("cases.json");
    fs::write(&list, serde_json::to_string_pretty(&cases)?)
        .with_context(|| format!("writing {}", list.display()))
}

/// Adds the recorded histories: in their own formats for Synod, and as JSON lines for Porcupine.
fn recorded(histories: &Path, folder: &Path, cases: &mut Vec<Value>) -> Result<()> {
    for (sub, group, model, format, initial) in [
        ("jepsen-etcd", "etcd logs", "cas-register", Format::Etcd, None),
        ("kv", "append log", "kv", Format::PorcupineKv, Some("")),
    ] {
        let sub = histories.join(sub);
        let entries = fs::read_dir(&sub).with_context(|| format!("reading {}", sub.display()))?;
        let mut files: Vec<PathBuf> = entries.map(|entry| Ok(entry?.path())).collect::<Result<_>>()?;
        files.sort();
        for file in files {
            let text = fs::read_to_string(&file).with_context(|| format!("reading {}", file.display()))?;
            let history = History::read(&text, &ReadOptions::default().format(format))
                .with_context(|| format!("reading {}", file.display()))?;
            let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            let theirs = folder.join(format!("{name}.jsonl"));
            write(&history, &theirs)?;
            cases.push(json!({
                "name": name, "group": group, "model": model, "file": theirs, "initial": initial,
                "operations": history.len(),
            }));
        }
    }
    Ok(())
}

fn write(history: &History, file: &Path) -> Result<()> {
    let out = fs::File::create(file).with_context(|| format!("writing {}", file.display()))?;
    history.write_jsonl(std::io::BufWriter::new(out)).with_context(|| format!("writing {}", file.display()))
}

fn check_file(model: &str, file: &str, seconds: &str, initial: Option<&str>) -> Result<()> {
    let text = fs::read_to_string(file).with_context(|| format!("reading {file}"))?;
    let mut reading = ReadOptions::default().format(Format::Jsonl).data_type(model.parse()?);
    if let Some(initial) = initial {
        reading = reading.initial(initial);
    }
    let history = History::read(&text, &reading).with_context(|| format!("reading {file}"))?;
    drop(text);
    let limit: u64 = seconds.parse()?;
    let options = Options::default().timeout(Duration::from_secs(limit)).explain(false);
    let began = Cpu::now()?;
    let mut verdict = check(&history, &options);
    let (mut nanos, mut checks) = (began.elapsed()?, 1);
    // The first one warms up, unless it takes long.
    if nanos < 100_000_000 {
        let again = Cpu::now()?;
        checks = 0;
        while checks == 0 || nanos < 200_000_000 {
            // Reading the clock takes as long as a short check.
            for _ in 0..8 {
                verdict = check(&history, &options);
                checks += 1;
            }
            nanos = again.elapsed()?;
        }
    }
    let word = match verdict {
        Verdict::Linearizable { .. } => "ok",
        Verdict::NotLinearizable(_) => "illegal",
        _ => "unknown",
    };
    println!("{}", json!({ "operations": history.len(), "verdict": word, "nanos": nanos / checks }));
    Ok(())
}

/// The processor time that this process has used.
struct Cpu {
    /// CPU time of the first thread, in nanoseconds.
    first: u64,
    /// CPU time of all threads, which the kernel counts in steps of ten milliseconds.
    all: u64,
}

impl Cpu {
    fn now() -> Result<Cpu> {
        let number =
            |text: Option<&str>| text.and_then(|text| text.parse().ok()).context("a number in /proc");
        let first = fs::read_to_string("/proc/self/schedstat")?;
        let all = fs::read_to_string("/proc/self/stat")?;
        // The name of the program may have blanks; user and system time are the 12th and 13th field behind
        // it.
        let mut times = all.rsplit(')').next().unwrap_or_default().split_whitespace().skip(11);
        let ticks: u64 = number(times.next())? + number(times.next())?;
        Ok(Cpu { first: number(first.split_whitespace().next())?, all: ticks * 10_000_000 })
    }

    fn elapsed(&self) -> Result<u64> {
        let now = Cpu::now()?;
        let (first, all) = (now.first - self.first, now.all - self.all);
        // With one thread the two differ by a step at most.
        Ok(if all > first + 20_000_000 { all } else { first })
    }
}

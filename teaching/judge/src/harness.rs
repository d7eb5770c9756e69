//! The program that `cargo test` runs in a student's project, and that the grader runs for each part.
use std::{
    collections::BTreeMap,
    env, fs, io,
    path::Path,
    process::{self, Command, ExitCode},
    sync::{
        PoisonError,
        atomic::Ordering,
        mpsc::{self, RecvTimeoutError},
    },
    thread,
    time::Duration,
};

use anstream::{eprintln, print, println};
use cpu_time::ProcessTime;
use synod_lab::styles::{BAD, DIM, GOOD};
use synod_teaching_pointer::{Functions, install, plant};

use crate::{
    Story, Trial, Verdict,
    feedback::caught,
    play::play,
    recorded::RECORDING,
    trial::{ASKED_FOR_SEEDS, HAS_FAILED},
};

/// A part of a lab, as `lab.toml` describes it.
#[derive(Clone, Copy, Debug)]
pub struct Part {
    pub name: &'static str,
    pub points: u32,
    /// The earlier parts that must hold for this one to be checked.
    pub needs: &'static [&'static str],
    pub judge: fn(&Trial) -> Verdict,
}

/// The folder for the timeline of a failure, next to `Cargo.toml`.
const FAILURES: &str = "synod-failures";

/// Checks the parts with the student's functions.
///
/// | arguments | what it does |
/// |---|---|
/// | none | checks the parts in order, and prints the feedback for the first that fails |
/// | `WORD` | the same for the parts that have this word in their names |
/// | `--status WORD…` | checks all parts, or those with one of these words in their names, without feedback |
/// | `--holds PART` | checks one part, and answers by its exit code. `--status` starts this for each part |
/// | `--play …` | opens the debugger, for `cargo lab play` |
/// | `--record` | prints the text of `recorded.json`, for `cargo lab record` |
/// | `--grade PART` | reads `FIRST_SEED JOBS SECONDS` from stdin, and prints verdicts as lines of JSON, of which the last counts |
/// | `--first-loss FIRST_SEED…` | checks all parts without seeds and then with these, up to the first that fails, for `cargo lab mutate` |
pub fn main(functions: Functions, parts: &[Part]) -> ExitCode {
    // The given code calls the student's functions through this table of pointers.
    install(functions);
    let words: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let holds = match words[..] {
        ["--grade", name] => grade(parts.iter().find(|part| part.name == name)).is_some(),
        ["--first-loss", ref first_seeds @ ..] => first_loss(parts, first_seeds),
        ["--status", ref words @ ..] => status(parts, words),
        ["--holds", name] => parts.iter().any(|part| part.name == name && holds_here(part)),
        ["--play", ref words @ ..] => play(parts, words).map_err(|why| eprintln!("error: {why}")).is_ok(),
        ["--record"] => record(parts).map_err(|feedback| eprintln!("{}", feedback.text)).is_ok(),
        // Editors pass flags that are meant for Rust's own test harness.
        _ => test(parts, words.iter().find(|word| !word.starts_with('-')).unwrap_or(&"")),
    };
    if holds { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn test(parts: &[Part], word: &str) -> bool {
    let chosen: Vec<&Part> = parts.iter().filter(|part| part.name.contains(word)).collect();
    if chosen.is_empty() {
        let names: Vec<&str> = parts.iter().map(|part| part.name).collect();
        println!("no part has {word:?} in its name; the parts are {}", names.join(", "));
        return false;
    }
    println!();
    for (part, done) in chosen.iter().zip(1..) {
        let report = |feedback: &Story| {
            let violation = feedback.text.lines().next().unwrap_or_default();
            println!("  {DIM}{violation}\n  Looking for a short run that shows this…{DIM:#}");
        };
        let verdict = check_in_time(part, &Trial { report, ..Trial::new(0, None) }, TIME_LIMIT);
        println!("{}", row(part, Some(verdict.is_ok())));
        if let Err(feedback) = verdict {
            print_feedback(part, &feedback);
            if done < chosen.len() {
                println!(
                    "  {DIM}{} more after this part; `cargo lab status` checks all parts and shows your \
                     points{DIM:#}",
                    chosen.len() - done
                );
            }
            println!();
            return false;
        }
        // `cargo lab hint` must not go on helping with a part that holds.
        let last = Path::new(FAILURES).join("last");
        if fs::read_to_string(&last).is_ok_and(|failed| failed == part.name) {
            let _ = fs::remove_file(last);
        }
    }

    let points: u32 = chosen.iter().map(|part| part.points).sum();
    let scope = if chosen.len() < parts.len() { " in these parts" } else { "" };
    println!("\n{points} of {points} points{scope}\n");
    true
}

fn print_feedback(part: &Part, feedback: &Story) {
    println!("\n{}\n", feedback.text);
    let folder = Path::new(FAILURES);
    // `cargo lab hint` reads which part failed last.
    let kept = fs::create_dir_all(folder).and_then(|()| fs::write(folder.join("last"), part.name));
    if let Ok(Some(film)) = caught(|| feedback.film()) {
        let path = folder.join(format!("{}.html", part.name));
        // `synod play` has only the reference's code, so the timeline offers the project's own debugger.
        let command = format!("{}{} ", synod_cli_debugger::LAB_PLAY_COMMAND, part.name);
        let film = film.replace("`synod play ${word} ", &command);
        match kept.and_then(|()| fs::write(&path, film)) {
            Ok(()) => println!("  timeline: {OPEN} {}", path.display()),
            Err(error) => println!("  the timeline was not written: {}: {error}", path.display()),
        }
    }
    if feedback.run.is_some() {
        println!("  debug: cargo lab play {}", part.name);
    }
    println!("  again: cargo test {}", part.name);
    if !Path::new(".no-hints").exists() {
        println!("  hint:  cargo lab hint {}", part.name);
    }
}

/// The command that shows a page in a browser.
const OPEN: &str = match (cfg!(target_os = "macos"), cfg!(windows)) {
    (true, _) => "open",
    (_, true) => "start",
    _ => "xdg-open",
};

fn status(parts: &[Part], words: &[&str]) -> bool {
    let is_chosen = |part: &&Part| words.is_empty() || words.iter().any(|word| part.name.contains(word));
    let parts: Vec<&Part> = parts.iter().filter(is_chosen).collect();
    let mut lost = Vec::new();
    let mut points = 0;
    for part in &parts {
        let is_checked = !part.needs.iter().any(|name| lost.contains(name));
        let holds = match is_checked.then(|| holds_in_a_process(part)).transpose() {
            Ok(holds) => holds,
            Err(why) => {
                println!("{why}");
                process::exit(10);
            }
        };
        println!("{}", row(part, holds));
        if holds == Some(true) {
            points += part.points;
        } else {
            lost.push(part.name);
        }
    }
    println!("\n{points} of {} points", parts.iter().map(|part| part.points).sum::<u32>());
    lost.is_empty()
}

/// Checks a part in a process of its own, as the grader does, so that a stack overflow costs only that part.
///
/// # Errors
/// The process cannot be started, or was killed. Both are faults of the machine, for which `synod` has the
/// exit code 10.
fn holds_in_a_process(part: &Part) -> Result<bool, String> {
    let ended =
        env::current_exe().and_then(|program| Command::new(program).args(["--holds", part.name]).output());
    let ended = ended.map_err(|error| format!("the grader cannot start itself: {error}"))?;
    #[cfg(unix)]
    if std::os::unix::process::ExitStatusExt::signal(&ended.status) == Some(9) {
        let name = part.name;
        return Err(format!(
            "{name} was not checked, because its process was killed. Is there enough memory?"
        ));
    }

    // Only the time limit prints something.
    print!("{}", String::from_utf8_lossy(&ended.stdout));
    Ok(ended.status.success())
}

/// No feedback is shown, so no counterexample is shrunk.
fn holds_here(part: &Part) -> bool {
    check_in_time(part, &Trial { shrinks: false, ..Trial::new(0, None) }, TIME_LIMIT).is_ok()
}

/// `holds` is `None` for a part that was not checked.
fn row(Part { name, points, .. }: &Part, holds: Option<bool>) -> String {
    match holds {
        Some(true) => format!("{GOOD}✓{GOOD:#} {name:<44} {points:>3} of {points}"),
        Some(false) => format!("{BAD}✗ {name:<44}{BAD:#}   0 of {points}"),
        None => format!("{DIM}· {name:<44}   0 of {points}: it needs an earlier part{DIM:#}"),
    }
}

/// The seeds come through stdin, so that no list of processes shows them.
fn grade(part: Option<&Part>) -> Option<()> {
    let line = io::stdin().lines().next()?.ok()?;
    let [first_seed, jobs, seconds] = line.split(' ').collect::<Vec<_>>()[..] else { return None };
    let report = |Story { text, steps, .. }: &Story| {
        println!("{}", serde_json::json!({ "text": text, "steps": steps }));
    };
    let trial = Trial { report, ..Trial::new(first_seed.parse().ok()?, jobs.parse().ok()) };

    // On Unix the grader limits the time of this process itself.
    let limit = if cfg!(unix) { Duration::MAX } else { Duration::from_secs(seconds.parse().ok()?) };
    match check_in_time(part?, &trial, limit) {
        Ok(()) => println!("null"),
        Err(feedback) => report(&feedback),
    }
    Some(())
}

/// Finds the first part that a mutated solution fails. Prints `script PART` or `seeds PART` before each
/// attempt, so that the last line names that part even if the process is killed. A failure with feedback adds
/// `why` and the first line of that feedback.
fn first_loss(parts: &[Part], first_seeds: &[&str]) -> bool {
    let holds = |part: &Part, first_seed: Option<u64>| {
        println!("{} {}", if first_seed.is_some() { "seeds" } else { "script" }, part.name);
        let verdict = check_part(part, &Trial { first_seed, shrinks: false, ..Trial::new(0, Some(1)) });
        verdict
            .map_err(|feedback| println!("why {}", feedback.text.lines().next().unwrap_or_default()))
            .is_ok()
    };
    let mut seeded = Vec::new();
    for part in parts {
        if !holds(part, None) {
            return false;
        }
        // Only the parts that asked for seeds can give another verdict with them.
        seeded.extend(ASKED_FOR_SEEDS.swap(false, Ordering::Relaxed).then_some(part));
    }
    let mut first_seeds = first_seeds.iter().filter_map(|seed| seed.parse().ok());
    first_seeds.all(|seed| seeded.iter().all(|part| holds(part, Some(seed))))
}

fn record(parts: &[Part]) -> Verdict {
    let recording = || RECORDING.lock().unwrap_or_else(PoisonError::into_inner);
    *recording() = Some(BTreeMap::new());
    let trial = Trial { first_seed: None, shrinks: false, ..Trial::new(0, None) };
    parts.iter().try_for_each(|part| check_part(part, &trial))?;
    println!("{}", serde_json::to_string_pretty(&*recording()).map_err(|error| error.to_string())?);
    Ok(())
}

fn check_part(part: &Part, trial: &Trial) -> Verdict {
    // Some parts turn on a bug in the given code, and leave it on so that the timeline of a failure can
    // replay the run. So each part begins by turning it off.
    plant(None);
    caught(|| (part.judge)(trial))?
}

/// A function that never returns cannot be counted or stopped, so the process ends after this much processor
/// time in one part. The grader's default is the same.
const TIME_LIMIT: Duration = Duration::from_secs(60);

/// Checks a part with the public seeds, and ends the process if that does not end.
pub(crate) fn check_with_timeout(part: &Part) -> Verdict {
    check_in_time(part, &Trial::new(0, None), TIME_LIMIT)
}

fn check_in_time(part: &Part, trial: &Trial, limit: Duration) -> Verdict {
    let name = part.name;
    let give_up = move || {
        let why = if HAS_FAILED.load(Ordering::Relaxed) {
            "It fails, and no short run was found that shows why"
        } else {
            "Does one of your functions loop for ever?"
        };
        println!("{BAD}✗ {name}{BAD:#} did not end within {} s of processor time. {why}", limit.as_secs());
        process::exit(1);
    };

    HAS_FAILED.store(false, Ordering::Relaxed);
    within_processor_time(limit, give_up, || check_part(part, trial))
}

/// Runs `work`, and calls `give_up` on another thread if the process spends `limit` meanwhile. A busy machine
/// takes none of that time.
fn within_processor_time<T>(limit: Duration, give_up: impl FnOnce() + Send, work: impl FnOnce() -> T) -> T {
    const POLL_INTERVAL: Duration = Duration::from_millis(100);
    let began = ProcessTime::now();
    let (is_working, ended) = mpsc::channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            while ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if began.elapsed() > limit {
                    return give_up();
                }
            }
        });
        let _is_working = is_working;
        work()
    })
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use super::*;

    #[test]
    fn work_that_spins_is_given_up_and_work_that_waits_is_not() {
        let limit = Duration::from_millis(200);
        let is_given_up = AtomicBool::new(false);
        let give_up = || is_given_up.store(true, Ordering::Relaxed);

        within_processor_time(limit, give_up, || thread::park_timeout(2 * limit));
        assert!(!is_given_up.load(Ordering::Relaxed));

        let began = ProcessTime::now();
        let spin = || {
            while !is_given_up.load(Ordering::Relaxed) && began.elapsed() < 100 * limit {
                std::hint::spin_loop();
            }
        };
        within_processor_time(limit, give_up, spin);
        assert!(is_given_up.load(Ordering::Relaxed));
    }
}

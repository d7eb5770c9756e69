//! Test helpers that launch a program under ptrace, advance its virtual time, and collect what it prints.
use std::{env, fs, path::PathBuf, time::Duration};

use synod_lab_programs::{Launch, Program, Stopped, traced};

/// Returns the settings that launch a shell script. `"$ME" --play NAME` in the script runs the same program
/// as `role(NAME)`.
pub(crate) fn script(text: &str) -> Launch {
    Launch {
        command: ["sh", "-c", text].map(Into::into).into(),
        folder: None,
        environment: vec![("ME".into(), env::current_exe().unwrap().to_str().unwrap().into())],
        seed: 1,
        stderr: None,
        records: Vec::new(),
        step_timeout: Duration::from_secs(300),
    }
}

/// Returns the settings that launch one of the small test programs that are built into this executable.
pub(crate) fn role(name: &str) -> Launch {
    Launch { command: vec![env::current_exe().unwrap().into(), "--play".into(), name.into()], ..script("") }
}

/// Returns a path at which no file exists.
pub(crate) fn unused_path(name: &str) -> PathBuf {
    let path =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("traced-{}-{name}", std::process::id()));
    let _ = fs::remove_file(&path);
    path
}

pub(crate) struct TracedRun {
    program: Box<dyn Program>,
    now: Duration,
    next_timer_at: Option<Duration>,
    /// The lines so far, each with the time of its step.
    pub(crate) printed: Vec<(Duration, String)>,
}

impl TracedRun {
    pub(crate) fn new(launch: &Launch) -> TracedRun {
        let program = traced::start(launch).unwrap();
        TracedRun { program, now: Duration::ZERO, next_timer_at: Some(Duration::ZERO), printed: Vec::new() }
    }

    /// Writes the line, if any, to the program's stdin, and runs the program until it is idle.
    pub(crate) fn step(&mut self, line: Option<&str>) -> Result<(), Stopped> {
        let output = self.program.step(self.now, line)?;
        self.printed.extend(output.lines.into_iter().map(|line| (self.now, line)));
        self.next_timer_at = output.wake;
        Ok(())
    }

    /// Fires the program's timers up to a time.
    pub(crate) fn advance_to(&mut self, millis: u64) -> Result<(), Stopped> {
        let end = Duration::from_millis(millis);
        for _ in 0..10_000 {
            let Some(wake) = self.next_timer_at.filter(|&wake| wake <= end) else {
                self.now = end;
                return Ok(());
            };
            assert!(wake >= self.now, "a timer is in the past");
            self.now = wake;
            self.step(None)?;
        }
        panic!("time hardly advances");
    }

    /// Lists the lines as "MILLISECOND TEXT".
    pub(crate) fn timeline(&self) -> Vec<String> {
        self.printed.iter().map(|(at, line)| format!("{} {line}", at.as_millis())).collect()
    }
}

/// Runs a program without input to its end. Returns its timeline, and the reason for the end as the last
/// line.
pub(crate) fn run_to_end(launch: &Launch) -> Vec<String> {
    let mut run = TracedRun::new(launch);
    let end = run.advance_to(100_000_000).map_or_else(|stopped| stopped.to_string(), |()| "is idle".into());
    [run.timeline(), vec![end]].concat()
}

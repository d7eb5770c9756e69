//! Drives one traced program for a test.
//!
//! A traced program runs under ptrace in virtual time. A role is one of the small programs that are built into this test executable. A
//! step runs the program until it is idle, and `wake` is the time of its next timer.
use std::{env, fs, path::PathBuf, time::Duration};

use synod_lab_programs::{Launch, Program, Stopped, traced};

/// The script finds this executable in `$ME`, and plays a role by `"$ME" --play ROLE`.
pub(crate) fn script(text: &str) -> Launch {
    Launch {
        command: ["sh", "-c", text].map(Into::into).into(),
        environment: vec![("ME".into(), env::current_exe().unwrap().to_str().unwrap().into())],
        seed: 1,
        stderr: None,
        records: Vec::new(),
        step_timeout: Duration::from_secs(300),
    }
}

pub(crate) fn role(name: &str) -> Launch {
    Launch { command: vec![env::current_exe().unwrap().into(), "--play".into(), name.into()], ..script("") }
}

/// Returns a path at which no file is.
pub(crate) fn unused_path(name: &str) -> PathBuf {
    let path =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("traced-{}-{name}", std::process::id()));
    let _ = fs::remove_file(&path);
    path
}

pub(crate) struct TracedRun {
    program: Box<dyn Program>,
    now: Duration,
    wake: Option<Duration>,
    /// The lines so far, each with the time of its step.
    pub(crate) printed: Vec<(Duration, String)>,
}

impl TracedRun {
    pub(crate) fn new(launch: &Launch) -> TracedRun {
        let program = traced::start(launch).unwrap();
        TracedRun { program, now: Duration::ZERO, wake: Some(Duration::ZERO), printed: Vec::new() }
    }

    pub(crate) fn step(&mut self, line: Option<&str>) -> Result<(), Stopped> {
        let output = self.program.step(self.now, line)?;
        self.printed.extend(output.lines.into_iter().map(|line| (self.now, line)));
        self.wake = output.wake;
        Ok(())
    }

    /// Fires the program's timers up to a time.
    pub(crate) fn advance_to(&mut self, millis: u64) -> Result<(), Stopped> {
        let end = Duration::from_millis(millis);
        for _ in 0..10_000 {
            let Some(wake) = self.wake.filter(|&wake| wake <= end) else {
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

/// Runs a program without input to its end. Returns its timeline, and the reason for the end as the last line.
pub(crate) fn run_to_end(launch: &Launch) -> Vec<String> {
    let mut run = TracedRun::new(launch);
    let end = run.advance_to(100_000_000).map_or_else(|stopped| stopped.to_string(), |()| "is idle".into());
    [run.timeline(), vec![end]].concat()
}

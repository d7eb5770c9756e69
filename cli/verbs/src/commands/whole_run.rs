//! Restores the steps that the trace of a long run leaves out, by simulating the run of its header again.
use std::{
    io::{self, BufRead, BufReader, BufWriter, Read},
    path::Path,
    thread,
};

use anyhow::{Context, anyhow, bail, ensure};
use serde_json::Value as Json;
use synod_lab_core::{Counterexample, Subject, counterexample::Schedule};
use synod_simulator::Config;
use synod_telemetry::trace_file::{Reader, TraceFileError};

use super::open;
use crate::algorithms;

/// A simulated run that has each step of a trace file under the same number.
pub(crate) struct WholeRun {
    subject: &'static Subject,
    run: Counterexample,
    /// The length of its trace up to the end of the file's. A violation may have ended the recording there.
    bytes: u64,
}

impl WholeRun {
    /// # Errors
    /// This program cannot repeat the run. The error says why, and what to do.
    pub(crate) fn of(path: &Path) -> Result<WholeRun, String> {
        WholeRun::compared_with(path).map_err(|why| {
            format!("they cannot be simulated again, because {why}; record the run again with --whole")
        })
    }

    fn compared_with(path: &Path) -> anyhow::Result<WholeRun> {
        ensure!(path.is_file(), "a pipe can be read only once");
        let file = Reader::new(open(path).map_err(|failure| failure.error)?)?;
        let header = file.header().clone();
        let subject = &algorithms::find(&header.algorithm).context("its algorithm is unknown")?.subject;
        let config: Config = serde_json::from_value(header.config).context("its header has no simulation")?;

        // The reader of replay files checks the settings, and restores what JSON cannot store.
        let nodes = config.nodes;
        let schedule = Schedule::Timed(Box::new(config));
        let run = Counterexample::without_violation("a simulated run", nodes, header.node_config, schedule);
        let run = Counterexample::read(subject, &mut run.text(subject).as_bytes(), false)?;

        let unlimited = WholeRun { subject, run, bytes: u64::MAX };
        let bytes = unlimited.read(|simulated| compare(file, simulated))??;
        Ok(WholeRun { bytes, ..unlimited })
    }

    /// Streams the trace that `--whole` would have written.
    ///
    /// # Errors
    /// The system has no pipe or thread to spare.
    pub(crate) fn read<T>(&self, consume: impl FnOnce(&mut dyn BufRead) -> T) -> io::Result<T> {
        let (reader, writer) = io::pipe()?;
        thread::scope(|scope| {
            // The simulation ends when the reader is dropped.
            let simulate =
                || (self.subject.play)(&self.run, &Default::default(), &mut BufWriter::new(writer));
            thread::Builder::new().spawn_scoped(scope, simulate)?;
            Ok(consume(&mut BufReader::new(reader.take(self.bytes))))
        })
    }
}

/// Checks that the simulated trace has each step of the file. Returns its length up to the end of the file.
fn compare(file: Reader<impl BufRead>, simulated: &mut dyn BufRead) -> anyhow::Result<u64> {
    let mut bytes = simulated.skip_until(b'\n')? as u64;
    let mut next_line = |line: &mut Vec<u8>| {
        line.clear();
        bytes += simulated.read_until(b'\n', line)? as u64;
        ensure!(!line.is_empty(), "this program's run ends before the trace does");
        Ok(())
    };

    let mut line = Vec::new();
    let mut steps = file.values();
    while let Some(step) = steps.next() {
        if let Err(TraceFileError::LeftOut { steps: count, .. }) = step {
            for _ in 0..count {
                next_line(&mut line)?;
            }
            steps.pass_gap();
            continue;
        }

        let step = step.map_err(|error| anyhow!("the trace is damaged ({error})"))?;
        next_line(&mut line)?;
        let ours = serde_json::from_slice(&line)?;
        if without_fault_event(step) != without_fault_event(ours) {
            bail!("line {} differs from this program's run", steps.line());
        }
    }
    Ok(bytes)
}

/// Older traces lack this key.
fn without_fault_event(mut step: Json) -> Json {
    if let Some(fields) = step.as_object_mut() {
        fields.remove("fault_event");
    }
    step
}

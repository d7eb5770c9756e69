//! Records in a replay file which code made the run, and what each step did. A program can then refuse the
//! run of other code, and name the first step at which its own replay differs.
//!
//! Both stand in the file's last line, under `recording`. Earlier versions ignore that key.
//!
//! The algorithm under test replays the run, and writes its trace with one line for each step.
//! The recording keeps one byte of the running hash after each line: `"a1f03c"` against a replay's `"a1f0d7"`
//! shows that the third step differs.
use std::{
    fmt::{self, Write as _},
    hash::Hasher,
    io::{self, Write},
};

use fnv::FnvHasher;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use synod_telemetry::trace_file::without_fault_event;

use super::{Counterexample, Schedule};
use crate::subject::Subject;

/// A recording has at most this many steps of a timed run, because each takes two bytes and the time to write
/// it as JSON.
const MAX_STEPS: usize = 20_000;

/// The name for the code of this repository's algorithms.
const BUILT_IN_CODE: &str = "synod";

/// Identifies the code that wrote a replay file, and the steps that this code took.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recording {
    /// The crates that define the algorithm.
    code: String,
    /// Two hexadecimal digits for each step, from a hash of the trace up to that step.
    steps: String,
    /// The whole hash after the last of these steps.
    digest: String,
    /// The simulator's hash of the entire run, if `steps` has reached its limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    whole: Option<String>,
}

/// The first step at which a replay differs from its recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Difference {
    /// The number of the step, as the timeline shows it.
    pub step: u64,
    /// Whether the difference may also lie later, beyond the steps that were recorded one by one.
    pub or_later: bool,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "this program's code diverges from the recorded code at step {} of the timeline{}",
            self.step,
            if self.or_later { " or later" } else { "" }
        )
    }
}

impl Recording {
    fn of(subject: &Subject, run: &Counterexample) -> Recording {
        // A run is either a timed simulation or a list of actions. A list is recorded in full, because it has
        // no trace hash from the simulator to cover the steps beyond a limit.
        let limit = if run.needs_timing() { MAX_STEPS } else { usize::MAX };
        let TraceHasher { steps, hash, steps_left, .. } = TraceHasher::of(subject, run, limit);

        // If no steps are left, the limit may have cut the trace short, so a second run supplies the hash of
        // all steps.
        let node_settings = &run.node;
        let whole = match (run.schedule(), steps_left) {
            (Schedule::Timed(config), 0) => (subject.simulate)(config, node_settings)
                .ok()
                .map(|outcome| format!("{:016x}", outcome.trace_hash)),
            _ => None,
        };
        Recording {
            code: defining_crates((subject.type_path)()),
            steps,
            digest: format!("{hash:016x}"),
            whole,
        }
    }

    /// Finds the recording in the text of a replay file. Files of versions up to 0.1.0 have none.
    pub fn read(text: &str) -> Option<Recording> {
        let mut end: Json = serde_json::from_str(text.trim_end().lines().last()?).ok()?;
        serde_json::from_value(end.get_mut("end")?.get_mut("recording")?.take()).ok()
    }

    /// Checks that the recorded algorithm comes from the same crates as this one, and does not only share its
    /// name.
    ///
    /// # Errors
    /// Fails if the crates differ. The error names both.
    pub fn check_code(&self, subject: &Subject) -> Result<(), String> {
        let name = subject.name;
        let current = defining_crates((subject.type_path)());
        let whose = |code: &str| {
            if code == BUILT_IN_CODE { "Synod's own".to_owned() } else { format!("the crate `{code}`'s") }
        };
        if self.code == current {
            return Ok(());
        }
        Err(format!(
            "this is a run of {} {name}, and this program has {} {name}",
            whose(&self.code),
            whose(&current)
        ))
    }

    /// Plays the run with this program's code, and returns where that first differs from the recording.
    pub fn difference(&self, subject: &Subject, run: &Counterexample) -> Option<Difference> {
        let replayed = Recording::of(subject, run);
        let old = self.steps.as_bytes().chunks(2);
        let new = replayed.steps.as_bytes().chunks(2);
        let common_steps = old.len().min(new.len());
        let have_same_length = old.len() == new.len();
        // If only the digests differ, the two digits of the last step are equal by chance.
        let fallback_step = if have_same_length { common_steps.saturating_sub(1) } else { common_steps };
        let step = old.zip(new).position(|(old, new)| old != new).unwrap_or(fallback_step);

        if self.digest != replayed.digest {
            Some(Difference { step: step as u64, or_later: false })
        } else if self.whole != replayed.whole {
            Some(Difference { step: common_steps as u64, or_later: true })
        } else {
            None
        }
    }
}

/// Names the crates in the path of a type. Synod's own crates share one name, so that types can move between
/// them.
fn defining_crates(path: &str) -> String {
    // A generic type such as `a::B<c::D>` contains several paths. Each begins with the name of a crate.
    let paths = path.split(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
    let mut crates: Vec<&str> = paths.filter_map(|path| Some(path.split_once("::")?.0)).collect();
    let is_ours = |name: &str| name.starts_with("synod_") && !name.starts_with("synod_teaching");
    crates.retain(|name| !is_ours(name) && !["core", "alloc", "std"].contains(name));
    crates.dedup();
    if crates.is_empty() { BUILT_IN_CODE.to_owned() } else { crates.join(", ") }
}

impl Counterexample {
    /// Returns the [text](Counterexample::text) of the replay file with a [`Recording`], for which it plays
    /// the run once.
    pub fn recording(&self, subject: &Subject) -> String {
        let text = self.text(subject);
        let recording = serde_json::to_string(&Recording::of(subject, self)).unwrap_or_default();
        // The last line is `{"end":{…}}`, and the recording is spliced into the inner object.
        match text.strip_suffix("}}\n") {
            Some(open) => format!("{open},\"recording\":{recording}}}}}\n"),
            None => text,
        }
    }
}

/// Hashes a trace as it is written, and refuses more than its limit of steps, which ends the run.
#[derive(PartialEq, Eq)]
pub(crate) struct TraceHasher {
    steps: String,
    hash: u64,
    /// The header has the settings and the version, and is not hashed.
    is_in_header: bool,
    steps_left: usize,
}

impl TraceHasher {
    pub(crate) fn of(subject: &Subject, run: &Counterexample, steps: usize) -> TraceHasher {
        let hash = FnvHasher::default().finish();
        let mut trace_hasher =
            TraceHasher { steps: String::new(), hash, is_in_header: true, steps_left: steps };
        subject.write_trace(run, &mut trace_hasher);
        trace_hasher
    }
}

impl Write for TraceHasher {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            if self.steps_left == 0 {
                return Err(io::ErrorKind::StorageFull.into());
            }
            let ends_line = part.ends_with(b"\n");
            if self.is_in_header {
                self.is_in_header = !ends_line;
                continue;
            }

            let mut hasher = FnvHasher::with_key(self.hash);
            // Stored recordings were hashed without the structured fault event of a line, so that part is
            // left out.
            hasher.write(without_fault_event(part).as_ref().map_or(part, String::as_bytes));
            self.hash = hasher.finish();
            if ends_line {
                // The high bits of this hash depend on all bytes, and the low ones only on the low bits.
                let _ = write!(self.steps, "{:02x}", self.hash >> 56);
                self.steps_left -= 1;
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::defining_crates;

    #[test]
    fn code_is_named_by_the_crates_that_are_not_ours() {
        assert_eq!(
            defining_crates("synod_a_lab::a::Commit<synod_a::b::Two, alloc::string::String>"),
            "synod"
        );
        assert_eq!(defining_crates("synod_a_lab::a::Commit<mine::Four>"), "mine");
        assert_eq!(defining_crates("synod_teaching_judge::Lab<lab::Paxos>"), "synod_teaching_judge, lab");
    }
}

//! The grader of the open labs. `synod lab` starts it in a process of its own for each part.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! The grader reads a line with the first seed from stdin, so that no submission sees a secret seed. For a
//! student, a second line names a folder: then a failure is shrunk, and its files are kept there. The grader
//! prints the feedback as a JSON string, or null if the part holds. A remark that costs no points is a line
//! on stderr: `note: ` and a JSON string. The line `killed` there says that the machine has killed a node.
#![doc(hidden)]

// These modules have the parts of each lab.
mod broadcast;
mod raft;
mod shards;

// These modules run a plan of requests and faults.
mod store;
mod repeats;
mod trial;
mod endless;
mod diagram;
mod rules;
mod kills;

// These modules play fault schedules.
mod schedules;
mod player;
mod cluster;
mod late_timers;
mod lives;

use std::{ffi::OsString, io, process, thread, time::Duration};

use trial::Trial;

/// A node that sleeps in its handlers uses no processor time, so only this limit on real time ends its part.
const MAX_MINUTES: u64 = 30;

/// Checks the part that the arguments name: `LAB PART PROGRAM [ARGUMENT…]`. The caller then ends its process.
///
/// # Errors
/// The arguments name no part, or no program.
pub fn judge(words: Vec<OsString>) -> Result<(), String> {
    let mut words = words.into_iter();
    let [lab, part] = [(); 2].map(|()| words.next().unwrap_or_default().to_string_lossy().into_owned());
    let mut lines = io::stdin().lines().map_while(Result::ok);
    let first_seed = lines.next().and_then(|line| line.parse().ok()).unwrap_or(0);
    let folder = lines.next().map(Into::into);
    let trial = Trial {
        part: part.clone(),
        command: words.collect(),
        first_seed,
        folder,
        has_shown_exchange: false.into(),
    };
    let parts = match &*lab {
        "open-broadcast" => broadcast::PARTS,
        "open-raft" => raft::PARTS,
        "open-shards" => shards::PARTS,
        _ => &[],
    };
    let Some((_, judge)) = parts.iter().find(|(name, _)| *name == part && !trial.command.is_empty()) else {
        return Err(format!("the grader has no part {part:?} of {lab:?}, or was given no program"));
    };
    thread::spawn(|| {
        thread::sleep(Duration::from_secs(60 * MAX_MINUTES));
        println!("\"it did not end within {MAX_MINUTES} minutes of real time: does a handler sleep?\"");
        // The nodes end with this process.
        process::exit(0)
    });
    println!("{}", serde_json::Value::from(judge(&trial).err()));
    Ok(())
}

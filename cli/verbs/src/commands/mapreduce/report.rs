//! Prints the progress and the result of a job.
use std::{io::Write as _, path::Path};

use serde_json::json;
use synod_lab_core::styles;
use synod_mapreduce_files::{Progress, Report, part_of, scratch_of};

use super::super::grouped;

/// Redraws the progress line.
pub(super) fn show(Progress { phase, completed, of }: Progress) {
    std::eprint!("\r\x1b[K{phase}: {completed} of {of} tasks");
    let _ = std::io::stderr().flush();
}

/// Warns if a finished job could not delete its temporary files, which may be as large as its input.
pub(super) fn warn_of_temporary_files(out: &Path) {
    let scratch = scratch_of(out);
    if scratch.exists() {
        let scratch = scratch.display();
        eprintln!("warning: the output is complete, but {scratch} could not be deleted; you may delete it");
    }
}

/// Prints the summary of a finished job, with the paths of its first three output files (parts). Runs are the
/// sorted intermediate files.
pub(super) fn print(job: &str, out: &Path, extension: &str, reduces: usize, report: &Report) {
    let Report { maps, finished, attempts, lost_workers, input_bytes, took } = report;
    let count = |name: &str, of: &str| amount(finished.counters.get(name).copied().unwrap_or_default(), of);
    let sizes: Vec<u64> = finished.outputs.iter().map(|part| part.bytes).collect();
    let total = sizes.iter().sum::<u64>();
    let largest = sizes.iter().max().copied().unwrap_or_default();

    println!("{job} of {} in {:.2} s", amount(*input_bytes, "byte"), took.as_secs_f64());
    println!();
    println!(
        "tasks     {}, {}; {}, {} lost",
        styles::count((*maps).into(), "map"),
        styles::count(reduces as u64, "reduce"),
        styles::count(*attempts, "attempt"),
        styles::count(*lost_workers, "worker")
    );

    println!("input     {}", count("lines", "line"));
    let left_out = [("hidden_files", "hidden file"), ("duplicate_links", "duplicate link")];
    for (name, what) in left_out {
        if let Some(number) = finished.counters.get(name) {
            println!("left out  {}", styles::count(*number, what));
        }
    }

    if finished.counters.contains_key("run_bytes") {
        println!("runs      {}, sorted in {}", count("run_bytes", "byte"), count("spills", "piece"));
    }
    let keys = if finished.counters.contains_key("keys") {
        format!("{}, ", count("keys", "key"))
    } else {
        String::new()
    };
    println!("output    {keys}{}; the largest part has {}", amount(total, "byte"), grouped(largest));

    // A user-defined counter has a comma in its name: `reporter:counter:GROUP,NAME,AMOUNT`.
    for (name, number) in finished.counters.iter().filter(|(name, _)| name.contains(',')) {
        println!("counted   {}: {}", name.replacen(',', ", ", 1), grouped(*number));
    }

    println!();
    for part in 0..sizes.len().min(3) as u32 {
        println!("{}{extension}", part_of(out, part).display());
    }
}

/// Formats a number with its unit: "1 line", "12,345 lines".
fn amount(number: u64, of: &str) -> String {
    format!("{} {of}{}", grouped(number), if number == 1 { "" } else { "s" })
}

pub(super) fn as_json(reduces: usize, report: &Report) -> serde_json::Value {
    let Report { maps, finished, attempts, lost_workers, input_bytes, took } = report;
    json!({
        "maps": maps,
        "reduces": reduces,
        "attempts": attempts,
        "lost_workers": lost_workers,
        "input_bytes": input_bytes,
        "seconds": took.as_secs_f64(),
        "counters": finished.counters,
        "parts": finished.outputs,
    })
}

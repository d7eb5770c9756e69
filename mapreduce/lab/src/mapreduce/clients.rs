//! The workload: small text jobs. Each result must equal that of a sequential run in its output, its counters
//! and its skipped records.
use serde_json::{Value as Json, json};
use synod_mapreduce::{
    Job, Response, sequential,
    text::{CRASHES_MAP, CRASHES_REDUCE, Program, TextJob},
};
use synod_simulator::{ClientCall, Draws};

use super::MapReduceNode;
use crate::promise::{Judged, Promise};

pub(super) type Output = <TextJob as Job>::Output;

/// Draws a job with one to five splits of a few lines, and one to three partitions. One line in 32 has a word
/// that crashes a function.
pub(super) fn request(draws: &mut Draws) -> TextJob {
    let program = draws.pick(&[Program::WordCount, Program::InvertedIndex]).copied();
    let splits =
        (0..1 + draws.below(5)).map(|_| (0..draws.below(4)).map(|_| line(draws)).collect()).collect();
    let partitions = 1 + draws.below(3) as u32;
    TextJob { program: program.unwrap_or(Program::WordCount), splits, partitions }
}

fn line(draws: &mut Draws) -> String {
    const WORDS: [&str; 8] = ["to", "be", "or", "not", "that", "is", "the", "question"];
    let mut words: Vec<&str> = (0..draws.below(6)).filter_map(|_| draws.pick(&WORDS).copied()).collect();
    if draws.below(32) == 0 {
        words.extend(draws.pick(&[CRASHES_MAP, CRASHES_REDUCE]));
    }
    words.join(" ")
}

/// Returns the guarantee to clients that the simulator checks against a run's history of calls.
pub(super) fn promise() -> Promise<MapReduceNode> {
    Promise::own("results", "Results Are Those of a Sequential Run", check_results, line_of)
}

fn check_results(calls: &[&ClientCall<MapReduceNode>]) -> Judged {
    let mut finished = 0;
    for call in calls {
        let Some((_, Response::Finished(result))) = &call.returned else { continue };
        let expected = sequential(&call.request);
        if **result != expected {
            let asked = describe(&call.request);
            return Judged::Broken(format!(
                "{} asked to {asked}, and got {}, but a sequential run gives {}",
                call.client,
                json!(**result),
                json!(expected)
            ));
        }
        finished += 1;
    }
    Judged::Kept(format!("{finished} jobs gave the same result as a sequential run"))
}

/// Converts a call to a line of the history file.
fn line_of(call: &ClientCall<MapReduceNode>) -> Json {
    json!({ "client": call.client, "call": call.called, "job": call.request, "returned": call.returned })
}

/// Formats a job as `count words: 3 splits, 2 partitions`.
pub(super) fn describe(job: &TextJob) -> String {
    let does = match job.program {
        Program::WordCount => "count",
        Program::InvertedIndex => "find",
    };
    format!("{does} words: {} splits, {} partitions", job.maps(), job.reduces())
}

/// Formats a response as `12 words`.
pub(super) fn said(response: &Response<Output>) -> String {
    match response {
        Response::Finished(finished) => {
            format!("{} words", finished.outputs.iter().map(Vec::len).sum::<usize>())
        }
        Response::TooManyTasks { most } => format!("a job may have at most {most} tasks"),
    }
}

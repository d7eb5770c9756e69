//! MapReduce in dialogues: its commands, and the descriptions of its steps.
//!
//! In a script, `work` completes a worker's task, `beat` delivers its heartbeat, and `expire` ends its lease.
use synod_mapreduce::{Config, MapReduceEvent, Message, Phase, Record, Response, Timer, text::TextJob};
use synod_protocol::{
    Input,
    by_hand::dialogue::{self, Words, node},
};

use crate::cluster::{Cluster, Output, Server, Wire, config, count};

pub(crate) struct Stage(Cluster);

impl dialogue::Stage for Stage {
    /// `cluster 3`: this many workers, and the coordinator before them.
    fn open(words: &[&str]) -> Option<Stage> {
        let ["cluster", workers] = words else { return None };
        let workers = workers.parse().expect("a number of workers");
        Some(Stage(Cluster::with(Config { backup_after: Some(2), ..config(workers) })))
    }

    fn act(&mut self, words: &[&str]) -> String {
        let cluster = &mut self.0;
        match words {
            ["work", ids @ ..] => ids.iter().for_each(|id| cluster.work(node(id))),
            ["beat", ids @ ..] => cluster.beat(&ids.iter().map(|id| node(id)).collect::<Vec<_>>()),
            ["expire", id] => cluster.expire(node(id)),
            ["finish"] => drop(cluster.finish()),
            ["tasks"] => return tasks(cluster),
            _ => assert!(dialogue::act::<Vocabulary, _>(cluster, words), "no such command: {words:?}"),
        }
        dialogue::tell::<Vocabulary, _>(cluster)
    }
}

/// `job 1: 2 of 3 maps, 0 of 1 reduces; n2 has map 1`
fn tasks(cluster: &Cluster) -> String {
    let ledger = cluster.node(1).coordinator().expect("node 1 coordinates").ledger();
    let job = |(id, job): (synod_mapreduce::JobId, &synod_mapreduce::OpenJob<TextJob>)| {
        let (maps, of_maps) = job.progress(Phase::Map);
        let (reduces, of_reduces) = job.progress(Phase::Reduce);
        let busy = ledger.in_progress().filter(|(_, it)| it.task.job == id);
        let busy: String =
            busy.map(|(_, it)| format!("; {} has {} {}", it.worker, it.task.phase, it.task.number)).collect();
        format!("{id}: {maps} of {of_maps} maps, {reduces} of {of_reduces} reduces{busy}\n")
    };
    let jobs: String = ledger.jobs().map(job).collect();
    if jobs.is_empty() { "no job is open\n".to_owned() } else { jobs }
}

struct Vocabulary;

impl Words for Vocabulary {
    type Node = Server;

    /// `count 2 to be / or not | to be`: into this many partitions, with a bar between splits and a slash
    /// between lines.
    fn request(words: &[&str]) -> TextJob {
        let ["count", partitions, text @ ..] = words else { panic!("no such request: {words:?}") };
        count(partitions.parse().expect("a number of partitions"), &text.join(" "))
    }

    fn format_request(job: &TextJob) -> String {
        let splits: Vec<String> = job.splits.iter().map(|lines| lines.join(" / ")).collect();
        format!("count {} {}", job.partitions, splits.join(" | "))
    }

    fn format_response(response: &Response<Output>) -> String {
        let Response::Finished(finished) = response else { return format!("{response:?}") };
        let lines = finished.outputs.iter().map(|output| {
            output.iter().map(|(key, value)| format!("{key} {value}")).collect::<Vec<_>>().join(", ")
        });
        let skipped = finished
            .skipped
            .iter()
            .map(|(phase, task, record)| format!("; record {} of {phase} {task} was skipped", record.0));
        lines.collect::<Vec<_>>().join(" | ") + &skipped.collect::<String>()
    }

    fn format_message(message: &Wire) -> String {
        message.to_string()
    }

    /// A dialogue leaves records out, because the events tell the same.
    fn disk(_: &Record<TextJob>) -> Option<String> {
        None
    }

    fn fields(event: &MapReduceEvent) -> String {
        if let MapReduceEvent::Assigned { task, worker, .. } = event {
            return format!(": {worker} gets {task}");
        }
        event.caption().map_or(String::new(), |caption| format!(": {caption}"))
    }

    fn is_routine(input: &Input<Server>) -> bool {
        let is_quiet = |message: &Wire| {
            matches!(message, Message::Read { .. } | Message::Heartbeat { .. } | Message::Release { .. })
        };
        match input {
            Input::Message(_, message) => is_quiet(message),
            Input::Timer(timer) => *timer == Timer::Heartbeat,
            Input::Request(..) => false,
        }
    }
}

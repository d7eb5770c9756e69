//! The chain's commands in a dialogue, and the format of its transcript.
//!
//! A dialogue is a golden file in `tests/dialogues`: commands that drive a scripted cluster, each followed by
//! its expected output.
use serde::Serialize;
use synod_chain_replication::{Body, ChainEvent, Config, Configuration, Reads, Record, Timer};
use synod_kv::{Command, Output, Store, Value, operation};
use synod_linearizability::{History, Options, Verdict, check};
use synod_protocol::{
    Answer, Caller, Input, Message, Time,
    by_hand::dialogue::{self, Words, node},
};

use super::cluster::{Cluster, Server, Wire, config, get};

/// A dialogue's cluster, and its clients' history.
pub(crate) struct Stage {
    pub(crate) cluster: Cluster,
    calls: Vec<Call>,
    /// The number of commands so far, which serves as the history's clock.
    moment: u64,
}

struct Call {
    caller: Caller,
    command: Command,
    /// The times of the call and of its first response.
    called: u64,
    answered: Option<(u64, Output)>,
}

impl Call {
    fn is(&self, caller: &Caller) -> bool {
        (self.caller.client, self.caller.number) == (caller.client, caller.number)
    }
}

impl Stage {
    /// What clients were told since the last command.
    fn take_answers(&mut self) -> Vec<(Caller, Answer<Output>)> {
        let answers = std::mem::take(&mut self.cluster.answers);
        for (caller, answer) in &answers {
            let call = self.calls.iter_mut().find(|call| call.is(caller) && call.answered.is_none());
            if let (Some(call), Answer::Done(output)) = (call, answer) {
                call.answered = Some((self.moment, output.clone()));
            }
        }
        answers
    }

    /// Checks whether the clients' history is linearizable.
    fn check_history(&self) -> String {
        let operations = self.calls.iter().map(|Call { caller, command, called, answered }| {
            // Times are scaled, so that a response falls after its own command and before the next.
            let returned = answered.as_ref().map(|(at, output)| (Time(10 * at + 5), output));
            operation(caller.client, command, Time(10 * called), returned)
        });
        let history = History::new(operations).expect("clients call one after the other");
        match check(&history, &Options::default()) {
            Verdict::Linearizable { .. } => "linearizable\n".to_owned(),
            Verdict::NotLinearizable { .. } => "NOT linearizable\n".to_owned(),
            other => panic!("no verdict: {other:?}"),
        }
    }
}

impl dialogue::Stage for Stage {
    /// `cluster 3`, `craq 3` or `eventual 3`: this many servers, and the master behind them.
    fn open(words: &[&str]) -> Option<Stage> {
        let [kind @ ("cluster" | "craq" | "eventual"), servers] = words else { return None };
        let reads = match *kind {
            "craq" => Reads::Apportioned,
            "eventual" => Reads::Eventual,
            _ => Reads::Tail,
        };
        let servers = servers.parse().expect("a number of servers");
        let cluster = Cluster::with(Config { reads, ..config(servers) });
        Some(Stage { cluster, calls: Vec::new(), moment: 0 })
    }

    fn act(&mut self, words: &[&str]) -> String {
        self.moment += 1;
        let mut text = String::new();
        match words {
            ["call", via, call, command @ ..] => {
                let (client, number) = dialogue::caller(call);
                let command = parse_command(command);
                let caller = self.cluster.call(node(via), client, number, command.clone());
                // What is tried again is the same call.
                if !self.calls.iter().any(|call| call.is(&caller)) {
                    self.calls.push(Call { caller, command, called: self.moment, answered: None });
                }
            }
            // The master receives these servers' heartbeats, and runs its failure detector.
            ["hear", ids @ ..] => self.cluster.detect(&ids.iter().map(|id| node(id)).collect::<Vec<_>>()),
            ["chain"] => text = chain(&self.cluster),
            ["judge"] => text = self.check_history(),
            _ => {
                let cluster = &mut *self.cluster;
                assert!(dialogue::act::<ChainFormat, _>(cluster, words), "no such command: {words:?}");
            }
        }

        text.extend(self.cluster.told.drain(..).map(|step| dialogue::tell_step::<ChainFormat>(&step)));
        text.extend(self.take_answers().into_iter().map(|(caller, answer)| {
            let Caller { client, number, .. } = caller;
            format!("        → {client}#{number}: {}\n", dialogue::said::<ChainFormat>(&answer))
        }));
        text
    }
}

/// Formats the transcript.
struct ChainFormat;

impl Words for ChainFormat {
    type Node = Server;

    fn request(words: &[&str]) -> Command {
        parse_command(words)
    }

    fn format_request(command: &Command) -> String {
        command.to_string()
    }

    fn format_response(output: &Output) -> String {
        compact(output)
    }

    fn format_message(message: &Wire) -> String {
        let text = match &message.body {
            Body::Update { first, entries } => {
                let commands: Vec<String> = entries.iter().map(|entry| entry.command.to_string()).collect();
                if commands.is_empty() {
                    "how far?".into()
                } else {
                    format!("{first}: {}", commands.join(", "))
                }
            }
            Body::Ack { acked, has } => format!("the tail has {acked}, I have {has}"),
            Body::State { index, entries, .. } => format!("after {index}, and {} more", entries.len()),
            Body::Piece(piece) => format!("piece {}", piece.number),
            Body::Received { pieces, .. } => format!("{pieces} pieces"),
            Body::Version { acked, .. } => format!("{acked}"),
            Body::Call { caller, command } => format!("{}#{}: {}", caller.client, caller.number, **command),
            Body::Configured(configuration) | Body::Welcome { configuration, .. } => {
                format_configuration(configuration)
            }
            Body::VersionQuery { .. }
            | Body::Unnamed { .. }
            | Body::Named { .. }
            | Body::Hello { .. }
            | Body::Heartbeat { .. }
            | Body::Confirm { .. } => String::new(),
            Body::Confirmed { .. } | Body::Joined => String::new(),
        };
        format!("{} (epoch {}) {text}", message.kind(), message.epoch).trim_end().to_owned()
    }

    fn disk(record: &Record<Store>) -> Option<String> {
        Some(match record {
            Record::Updated { entries } => format!("{} more", entries.len()),
            Record::Committed { index } => format!("clean up to {index}"),
            Record::Restored { .. } => "the state, in place of all it had".into(),
            Record::Piece(_) => "a piece of the state".into(),
            Record::HandedOver => "handed over".into(),
            Record::Configured(configuration) => format_configuration(configuration),
            Record::Booted { .. } | Record::Named { .. } | Record::Decided(_) => return None,
        })
    }

    /// ` epoch=3 index=1`
    fn fields(event: &ChainEvent) -> String {
        let value = serde_json::to_value(event).expect("events are plain data");
        let fields = value.as_object().and_then(|variant| variant.values().next()?.as_object());
        let shown = fields.into_iter().flatten().filter(|(name, _)| *name != "caller");
        shown.map(|(name, value)| format!(" {name}={value}")).collect()
    }

    /// Heartbeats are left out of dialogues.
    fn is_routine(input: &Input<Server>) -> bool {
        match input {
            Input::Timer(timer) => *timer == Timer::Heartbeat,
            Input::Message(_, message) => message.kind() == "Heartbeat",
            Input::Request(..) => false,
        }
    }
}

fn format_configuration(Configuration { epoch, chain, joining, .. }: &Configuration) -> String {
    let chain: Vec<String> = chain.iter().map(ToString::to_string).collect();
    let joining = joining.map_or(String::new(), |server| format!(", {server} joins"));
    format!("epoch {epoch} is {}{joining}", chain.join(" → "))
}

fn parse_command(words: &[&str]) -> Command {
    let number = |word: &str| word.parse::<u64>().expect("a number");
    match words {
        ["put", key, value] => Command::Put { key: number(key), value: Value::Number(number(value) as i64) },
        ["get", key] => get(number(key)),
        ["append", key, text] => Command::Append { key: number(key), text: (*text).into() },
        other => panic!("no such request: {other:?}"),
    }
}

/// `n1  head of epoch 1: 2 of 3 clean`: how many updates it has, and how many it knows to be answered.
fn chain(cluster: &Cluster) -> String {
    let mut text = String::new();
    for id in cluster.ids().filter(|id| *id != cluster.master()) {
        if !cluster.is_up(id) {
            text += &format!("n{id}  down\n");
            continue;
        }
        let node = cluster.node(id);
        let role = compact(&node.role());
        let epoch = node.epoch();
        text += &format!("n{id}  {role:<8} of epoch {epoch}: {} of {} clean\n", node.acked(), node.last());
    }
    text + &format_configuration(&cluster.node(cluster.master()).persistent().configurations.current) + "\n"
}

pub(crate) fn compact(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("it is plain data").replace('"', "")
}

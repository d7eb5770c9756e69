//! Golden tests for algorithms, whose transcripts read like the examples of a lecture.
//!
//! A file of a crate's `tests/dialogues` is a list of commands (lines with `>`), each followed by what the
//! nodes did. [`dialogues!`](crate::dialogues) makes a test of each: it plays the commands and compares the
//! whole text. With `UPDATE_DIALOGUES` in the environment it rewrites the file: read the diff before you
//! commit it.
use alloc::{format, string::String, vec::Vec};

use super::{Cluster, Done};
use crate::{Answer, Effect, Event, Input, Message, Node, NodeId, Observer};

/// The interpreter of a dialogue's commands.
pub trait Stage: Sized {
    /// Creates a stage for a command such as `> cluster 3`. Returns `None` for any other command.
    fn open(words: &[&str]) -> Option<Self>;

    /// Runs a command, and returns its transcript as whole lines.
    fn act(&mut self, words: &[&str]) -> String;
}

/// Runs a script, and returns the final stage and the transcript. The transcript repeats comments and
/// commands, and adds each command's output. The prefix `quietly` suppresses that output.
///
/// # Panics
/// If a command comes before the one that opens the stage.
pub fn play<S: Stage>(script: &str) -> (S, String) {
    const NO_STAGE: &str = "a dialogue begins with `> cluster N`";

    let mut stage: Option<S> = None;
    let mut text = String::new();
    for line in script.lines() {
        if line.starts_with('#') {
            text += &format!("{line}\n");
        } else if let Some(command) = line.strip_prefix("> ") {
            text += &format!("\n> {command}\n");
            let words: Vec<&str> = command.split_whitespace().collect();
            match (&*words, S::open(&words)) {
                (_, Some(new)) => stage = Some(new),
                (["quietly", words @ ..], _) => drop(stage.as_mut().expect(NO_STAGE).act(words)),
                (words, _) => text += &stage.as_mut().expect(NO_STAGE).act(words),
            }
        }
    }
    (stage.expect(NO_STAGE), text)
}

/// Defines a test for each file of `tests/dialogues` with its [`Stage`], and a test that every file is
/// listed.
#[macro_export]
macro_rules! dialogues {
    ($($name:ident: $stage:ty),* $(,)?) => {
        fn dialogues() -> ::std::path::PathBuf {
            ::std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/dialogues")
        }

        fn check_dialogue(name: &str, play: fn(&str) -> ::std::string::String) {
            let path = dialogues().join(::std::format!("{name}.txt"));
            let written = ::std::fs::read_to_string(&path).expect("cannot read the dialogue");
            let played = play(&written);
            if ::std::env::var_os("UPDATE_DIALOGUES").is_some() {
                ::std::fs::write(&path, &played).expect("cannot write the dialogue");
            } else {
                let otherwise = "differs from its file (UPDATE_DIALOGUES=1 rewrites the file)";
                assert!(written == played, "{name} {otherwise}:\n{played}");
            }
        }

        $(#[test] fn $name() {
            check_dialogue(stringify!($name), |script| $crate::by_hand::dialogue::play::<$stage>(script).1);
        })*

        /// Each file is played by a test, and each test has its file.
        #[test]
        fn none_is_forgotten() {
            let mut files: ::std::vec::Vec<_> = ::std::fs::read_dir(dialogues())
                .expect("cannot open tests/dialogues")
                .map(|entry| entry.expect("cannot list tests/dialogues").path())
                .filter(|path| path.extension().is_some_and(|ending| ending == "txt"))
                .map(|path| path.file_stem().expect("it has a name").to_string_lossy().into_owned())
                .collect();
            files.sort();
            assert_eq!(files, [$(stringify!($name)),*]);
        }
    };
}

/// How the requests, messages, records and events of an algorithm are written in a dialogue.
pub trait Words {
    /// The node whose dialogues are written.
    type Node: Node;

    /// Parses a request, such as `put 0 5`.
    fn request(words: &[&str]) -> <Self::Node as Node>::Request;

    /// Formats a request. The default uses `Debug`.
    fn format_request(request: &<Self::Node as Node>::Request) -> String {
        format!("{request:?}")
    }

    /// Formats a response. The default uses `Debug`.
    fn format_response(response: &<Self::Node as Node>::Response) -> String {
        format!("{response:?}")
    }

    /// Formats a message. The default uses `Debug`.
    fn format_message(message: &<Self::Node as Node>::Message) -> String {
        format!("{message:?}")
    }

    /// Formats a record, or returns `None` to omit it.
    fn disk(record: &<Self::Node as Node>::Record) -> Option<String>;

    /// Formats the fields that follow an event's name, such as ` term=3 candidate=1`.
    fn fields(event: &<Self::Node as Node>::Event) -> String;

    /// Returns whether the dialogue leaves out steps with this input.
    fn is_routine(_: &Input<Self::Node>) -> bool {
        false
    }
}

/// Runs a command that all scripted clusters support. Returns `false` for any other command.
///
/// # Panics
/// Panics if the command is malformed or impossible, as [`Cluster`] does.
pub fn act<W: Words, O: Observer<W::Node> + Default>(
    cluster: &mut Cluster<W::Node, O>,
    words: &[&str],
) -> bool {
    match words {
        ["fire", id, timer] => {
            let armed = cluster.armed.get(&NodeId(node(id))).into_iter().flatten();
            let timer = armed.copied().find(|armed| format!("{armed:?}") == *timer);
            cluster.fire(node(id), timer.expect("no such timer is armed"));
        }
        ["call", via, call, request @ ..] => {
            let (client, number) = caller(call);
            cluster.call(node(via), client, number, W::request(request));
        }

        ["deliver"] => drop(cluster.deliver()),
        ["deliver", "but", kinds @ ..] => {
            cluster.deliver_if(|envelope| !kinds.contains(&envelope.message.kind()));
        }
        ["deliver", from, to] => drop(cluster.deliver_link(node(from), node(to))),
        ["deliver", from, to, kind] => {
            let link = (NodeId(node(from)), NodeId(node(to)));
            cluster.deliver_if(|envelope| {
                (envelope.from, envelope.to) == link && envelope.message.kind() == *kind
            });
        }

        ["lose"] => cluster.drop_if(|_| true),
        ["lose", "to", id] => cluster.drop_if(|envelope| envelope.to.0 == node(id)),
        ["lose", from, to] => {
            cluster.drop_if(|envelope| (envelope.from.0, envelope.to.0) == (node(from), node(to)))
        }

        ["crash", ids @ ..] => {
            for id in ids {
                cluster.crash(node(id));
            }
        }
        ["restart", ids @ ..] => {
            for id in ids {
                cluster.restart(node(id));
            }
        }
        ["isolate", ids @ ..] => {
            for id in ids {
                cluster.isolate(node(id));
            }
        }
        ["heal"] => cluster.heal(),
        ["slow", "disk", id] => cluster.slow_disk(node(id)),
        ["sync", id] => cluster.sync(node(id)),
        _ => return false,
    }
    true
}

/// Parses a node name, such as `n1`.
///
/// # Panics
/// Panics if the name is malformed.
pub fn node(name: &str) -> u32 {
    name.trim_start_matches('n').parse().expect("expected a node, such as n1")
}

/// Parses a call, such as `c1#2` for call 2 of client 1.
///
/// # Panics
/// Panics if the text is malformed.
pub fn caller(call: &str) -> (u32, u64) {
    let (client, number) = call.trim_start_matches('c').split_once('#').expect("expected a call like c1#2");
    (client.parse().expect("a client"), number.parse().expect("a number"))
}

/// Returns the transcript of the steps since the last call.
pub fn tell<W: Words, O>(cluster: &mut Cluster<W::Node, O>) -> String {
    let mut text: String = cluster.told.drain(..).map(|step| tell_step::<W>(&step)).collect();
    for (caller, answer) in cluster.answers.drain(..) {
        text += &format!("{} → {}: {}\n", caller.via, caller.client, said::<W>(&answer));
    }
    text
}

/// Formats one step of a node. Sends and replies appear only when they arrive.
pub fn tell_step<W: Words>(step: &Done<W::Node>) -> String {
    let node = step.node;
    let mut text = match &step.input {
        Some(input) if W::is_routine(input) => return String::new(),
        None => format!("{node} boots\n"),
        Some(Input::Timer(timer)) => format!("{node}: {timer:?} fires\n"),
        Some(Input::Request(caller, request)) => {
            format!("{}#{} → {node}: {}\n", caller.client, caller.number, W::format_request(request))
        }
        Some(Input::Message(from, message)) => format!("{from} → {node}: {}\n", W::format_message(message)),
    };

    for effect in &step.effects {
        let line = match effect {
            Effect::Event(event) => Some(format!("{}{}", event.name(), W::fields(event))),
            Effect::Persist(record) => W::disk(record).map(|record| format!("disk: {record}")),
            Effect::Send(..) | Effect::Reply(..) | Effect::SetTimer(..) | Effect::CancelTimer(..) => None,
        };
        if let Some(line) = line {
            text += &format!("        {line}\n");
        }
    }
    text
}

/// Formats a response to a client.
pub fn said<W: Words>(answer: &Answer<<W::Node as Node>::Response>) -> String {
    match answer {
        Answer::Done(response) => W::format_response(response),
        Answer::Elsewhere(Some(other)) => format!("ask {other}"),
        Answer::Elsewhere(None) => "ask another node".into(),
    }
}

//! Golden tests that contrast the text CRDTs RGA and Fugue. A dialogue is a file in `tests/dialogues` with
//! commands and their expected transcript.
//!
//! `UPDATE_DIALOGUES=1 cargo test -p synod-crdt` regenerates the files: read the difference before you commit
//! it.
use std::{marker::PhantomData, sync::Arc};

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use synod_crdt::{
    CausalMessage, CrdtError, FugueRule, Lattice, ProcessId, RgaRule, Rule, Sequence,
    replica::{
        Config, CrdtEvent, CrdtMessage, Document, Record, Replica, Replication, Request, Response, Watch,
    },
};
use synod_protocol::{
    Input, NodeId,
    by_hand::{
        Cluster,
        dialogue::{self, Words, node},
    },
    dialogues,
};

dialogues! {
    d01_rga_interleaves: Stage<RgaRule>,
    d02_fugue_keeps_together: Stage<FugueRule>,
}

/// A text, one letter at a time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
struct Text<R: Rule>(Sequence<char, R>);

impl<R: Rule> Lattice for Text<R> {
    fn join(&mut self, other: &Self) {
        self.0.join(&other.0);
    }

    fn latest_by(&self, replica: ProcessId) -> u64 {
        self.0.latest_by(replica)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Type {
    letter: char,
    index: usize,
}

impl<R: Letters> Document for Text<R> {
    type Change = Type;
    type Reading = String;

    fn carry_out(&mut self, replica: ProcessId, change: &Type) -> Result<Self, CrdtError> {
        self.0.insert(replica, change.index, change.letter).map(Text)
    }

    fn read(&self) -> String {
        self.0.iter().collect()
    }
}

/// The rules that a replicated text can have.
trait Letters: Rule + std::hash::Hash + Send + Sync + 'static {}
impl Letters for RgaRule {}
impl Letters for FugueRule {}

struct Stage<R: Letters> {
    cluster: Cluster<Replica<Text<R>>, Watch>,
    /// How much was typed so far.
    letters: u64,
}

impl<R: Letters> dialogue::Stage for Stage<R> {
    /// `cluster 2`
    fn open(words: &[&str]) -> Option<Self> {
        let ["cluster", nodes] = words else { return None };
        let nodes = nodes.parse().expect("a number of nodes");
        let config = Config { replication: Replication::Op, ..Config::new((1..=nodes).map(NodeId)) };
        Some(Stage { cluster: Cluster::with(config, nodes, |_| Ok(())), letters: 0 })
    }

    fn act(&mut self, words: &[&str]) -> String {
        match words {
            // `type n1 k l i m`: one letter after the other, each before the one that was typed last.
            ["type", id, letters @ ..] => {
                for letter in letters {
                    self.letters += 1;
                    let change = Type { letter: letter.parse().expect("a letter"), index: 0 };
                    self.cluster.call(node(id), node(id), self.letters, Request::Change(change));
                }
                self.cluster.answers.clear();
            }
            ["read"] => {
                let text = |id| format!("n{id}: {}\n", self.cluster.node(id).known().document.read());
                return self.cluster.ids().map(text).collect();
            }
            _ => {
                assert!(dialogue::act::<Typing<R>, _>(&mut self.cluster, words), "no such command: {words:?}")
            }
        }
        dialogue::tell::<Typing<R>, _>(&mut self.cluster)
    }
}

struct Typing<R>(PhantomData<R>);

impl<R: Letters> Words for Typing<R> {
    type Node = Replica<Text<R>>;

    fn request(words: &[&str]) -> Request<Type> {
        panic!("people type: {words:?}")
    }

    fn format_request(request: &Request<Type>) -> String {
        match request {
            Request::Change(Type { letter, index }) => format!("types {letter} at {index}"),
            Request::Read => "reads".to_owned(),
        }
    }

    fn format_response(response: &Response<String>) -> String {
        format!("{response:?}")
    }

    /// Each letter with its name, and the name of its parent.
    fn format_message(message: &CrdtMessage<Text<R>>) -> String {
        let CrdtMessage::Updates(updates) = message else { return format!("{message:?}") };
        let name = |id: &Json| format!("{}@n{}", id["time"], id["process"]);
        let letter = |(id, element): &(Json, Json)| {
            let letter = element["value"].as_str().unwrap_or("(deleted)");
            let position = match (&element["place"]["parent"], element["place"]["side"] == "Left") {
                (Json::Null, _) => "at the beginning".to_owned(),
                (parent, true) => format!("left of {}", name(parent)),
                (parent, false) => format!("right of {}", name(parent)),
            };
            format!("{letter} is {}, {position}", name(id))
        };
        let written = |update: &CausalMessage<Arc<Text<R>>>| {
            let written = serde_json::to_value(&update.body).expect("it can be written");
            let elements: Vec<(Json, Json)> = serde_json::from_value(written).expect("names and elements");
            elements.iter().map(letter).collect::<Vec<_>>().join("; ")
        };
        updates.iter().map(written).collect::<Vec<_>>().join("; ")
    }

    /// A dialogue leaves records out, because the events tell the same.
    fn disk(_: &Record<Text<R>>) -> Option<String> {
        None
    }

    fn fields(_: &CrdtEvent) -> String {
        String::new()
    }

    /// The transcript omits the `Has` acknowledgements.
    fn is_routine(input: &Input<Self::Node>) -> bool {
        matches!(input, Input::Message(_, CrdtMessage::Has(_)))
    }
}

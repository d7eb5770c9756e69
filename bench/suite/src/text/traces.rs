//! Recorded edits, which are not in this repository, and generated ones.
use std::{
    env,
    fs::File,
    io::BufReader,
    path::{Path, PathBuf},
    process,
};

use flate2::read::GzDecoder;
use serde::Deserialize;

use super::Replica;

/// The recorded traces, each with its number of edits.
pub const SEQUENTIAL: [(&str, usize); 2] = [("automerge-paper", 259_778), ("sveltecomponent", 19_749)];
pub const CONCURRENT: (&str, usize) = ("friendsforever", 26_078);

const REMEDY: &str = "copy automerge-paper.json.gz, sveltecomponent.json.gz and the concurrent friendsforever.json.gz \
    from github.com/josephg/editing-traces into one folder, and set SYNOD_TRACES to it";

/// Returns the folder of the recorded traces, or says how to get them. Ends the process if the folder lacks
/// one.
pub fn folder() -> Option<PathBuf> {
    let Some(folder) = env::var_os("SYNOD_TRACES").filter(|folder| !folder.is_empty()) else {
        eprintln!("skipping the text benchmarks on recorded edits: {REMEDY}");
        return None;
    };
    // Cargo starts a benchmark in the folder of its package, but the user gives a path from the top of the
    // repository.
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2)?.join(folder);
    for (name, _) in SEQUENTIAL.into_iter().chain([CONCURRENT]) {
        open(&folder, name);
    }
    Some(folder)
}

fn open(folder: &Path, name: &str) -> File {
    File::open(folder.join(format!("{name}.json.gz"))).unwrap_or_else(|error| refuse(folder, name, error))
}

fn refuse(folder: &Path, name: &str, why: impl std::fmt::Display) -> ! {
    eprintln!("error: cannot use {name}.json.gz in {}: {why}\nhelp: {REMEDY}", folder.display());
    process::exit(2)
}

/// An index, how many characters are deleted there, and what is inserted.
#[derive(Clone, Debug, Deserialize)]
pub struct Edit(pub usize, pub usize, pub String);

#[derive(Debug, Deserialize)]
pub struct Trace {
    #[serde(rename = "endContent")]
    pub end: String,
    txns: Vec<Transaction>,
}

#[derive(Debug, Default, Deserialize)]
struct Transaction {
    patches: Vec<Edit>,
    /// The author of the edit. Only traces with several authors have this field and the next.
    #[serde(default)]
    agent: usize,
    /// The indexes of the transactions that this one causally follows.
    #[serde(default)]
    parents: Vec<usize>,
}

impl Trace {
    /// Ends the process if the file is not a trace with this many edits.
    pub fn read(folder: &Path, name: &str, edits: usize) -> Trace {
        let json = BufReader::new(GzDecoder::new(open(folder, name)));
        let trace: Trace = serde_json::from_reader(json).unwrap_or_else(|error| refuse(folder, name, error));
        match trace.edits().count() {
            count if count == edits => trace,
            count => refuse(folder, name, format!("it has {count} edits instead of {edits}")),
        }
    }

    /// A plain string gives the final text of these ASCII edits.
    fn of(edits: impl Iterator<Item = Edit>) -> Trace {
        let patches: Vec<Edit> = edits.collect();
        let mut end = String::new();
        for Edit(at, deleted, inserted) in &patches {
            end.replace_range(*at..at + deleted, inserted);
        }
        Trace { end, txns: vec![Transaction { patches, ..Transaction::default() }] }
    }

    pub fn edits(&self) -> impl Iterator<Item = &Edit> {
        self.txns.iter().flat_map(|transaction| &transaction.patches)
    }

    /// Replays the two authors, who receive each other's edits as they did in the recording. Returns their
    /// messages in causal order.
    pub fn messages<R: Replica>(&self) -> Vec<Vec<u8>> {
        let mut authors = [R::new(1), R::new(2)];
        let mut messages: Vec<Vec<u8>> = Vec::new();
        // How far each has heard of the other. An author's later transactions follow all earlier ones.
        let mut heard = [0, 0];
        for transaction in &self.txns {
            let me = transaction.agent;
            for parent in transaction.parents.iter().filter(|parent| self.txns[**parent].agent != me) {
                let news = (heard[me]..=*parent).filter(|by| self.txns[*by].agent != me);
                news.for_each(|by| authors[me].hear(&messages[by]));
                heard[me] = heard[me].max(parent + 1);
            }
            let [edit] = &transaction.patches[..] else {
                panic!("the recorded texts have one edit at a time")
            };
            messages.push(authors[me].edit_and_tell(edit));
        }
        messages
    }
}

pub fn letter(at: usize, n: usize) -> Edit {
    Edit(at, 0, char::from(b'a' + (n % 26) as u8).into())
}

/// The number of single-letter edits in each worst case.
pub const LETTERS: usize = 100_000;

type Generate = fn() -> Trace;

/// These edits are hard for a text that stores neighbouring characters as one run. At random positions no two
/// letters form a run, so each is an item of its own in the order, in the tree and in the history.
pub const WORST_CASES: [(&str, Generate); 3] = [
    ("prepend", || Trace::of((0..LETTERS).map(|n| letter(0, n)))),
    ("backspace", || {
        let deletions = (1..=LETTERS).rev().map(|at| Edit(at, 1, String::new()));
        Trace::of([Edit(0, 0, "x".repeat(LETTERS + 1))].into_iter().chain(deletions))
    }),
    // Squares modulo a prime are scattered well enough.
    ("random-positions", || Trace::of((0..LETTERS).map(|n| letter(n * n % 1_000_003 % (n + 1), n)))),
];

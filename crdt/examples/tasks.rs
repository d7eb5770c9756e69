//! Shares a task list between two devices that edit it offline, and restores one of them from a backup:
//! `cargo run -p synod-crdt --example tasks`.
//!
//! A copy of this program also needs `serde` with its feature `derive`, and `serde_json`.
use std::error::Error;

use serde::{Deserialize, Serialize};
use synod_crdt::{Causal, Dot, DotCounter, DotSequence, Lattice, ObservedRemoveMap, ProcessId, dot_store};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// A real program draws a random id at each start, so that it may start from any backup. These were drawn
/// once, so that every run is the same.
const IDS: [u64; 3] = [0x8c1f_52d7_03ab_94e6, 0x27e9_b640_7d15_c83a, 0xd453_0f8e_a9c2_617b];

/// A real program gives each new task a random key, or two devices would edit the same task.
const MILK: u32 = 7;

fn main() -> Result<()> {
    let mut anna = Device::start(IDS[0], None)?;
    let mut ben = Device::start(IDS[1], None)?;
    anna.type_at(MILK, 0, "Buy milk")?;
    let backup = serde_json::to_string(&anna.tasks)?;
    anna.vote(MILK)?;
    ben.pull(&anna)?;

    // The backup lacks Anna's first vote. Under her new id, the second one cannot be mistaken for it.
    anna = Device::start(IDS[2], Some(&backup))?;
    anna.vote(MILK)?;

    // Both edit the text while they are offline, and neither waits for the other.
    anna.type_at(MILK, 4, "oat ")?;
    ben.type_at(MILK, 8, " today")?;
    println!("offline, Anna has {:?}, and Ben has {:?}", anna.read(MILK), ben.read(MILK));

    anna.pull(&ben)?;
    ben.pull(&anna)?;
    println!("online again, both have {:?}", anna.read(MILK));
    assert_eq!(anna.read(MILK), Some(("Buy oat milk today".into(), 2)));
    assert_eq!(anna.tasks, ben.tasks);
    Ok(())
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Task {
    text: DotSequence<char>,
    votes: DotCounter,
}

// This implements `DotStore` and `Default`, so that a task can be the value of a map.
dot_store!(Task { text, votes });

struct Device {
    id: ProcessId,
    tasks: Causal<ObservedRemoveMap<u32, Task>>,
}

impl Device {
    fn start(id: u64, saved: Option<&str>) -> Result<Device> {
        let tasks = match saved {
            Some(json) => serde_json::from_str(json)?,
            None => Causal::default(),
        };
        Ok(Device { id: ProcessId(id), tasks })
    }

    fn type_at(&mut self, key: u32, index: usize, text: &str) -> Result<()> {
        self.edit(key, |task, dot| {
            task.text.insert_all(index, text.chars(), dot).in_field(|task: &mut Task| &mut task.text)
        })
    }

    fn vote(&mut self, key: u32) -> Result<()> {
        self.edit(key, |task, dot| task.votes.add(1, dot).in_field(|task: &mut Task| &mut task.votes))
    }

    /// Applies a change to one task. The delta is not kept, because `pull` finds what a peer lacks.
    fn edit(&mut self, key: u32, change: impl FnOnce(&Task, Dot) -> Causal<Task>) -> Result<()> {
        self.tasks.update(self.id, |tasks, dot| tasks.update(key, |task| change(task, dot)))?;
        Ok(())
    }

    /// Fetches what this device lacks. The two strings would cross the network.
    fn pull(&mut self, peer: &Device) -> Result<()> {
        let question = serde_json::to_string(&self.tasks.document_version())?;
        let answer = serde_json::to_string(&peer.tasks.delta_since(&serde_json::from_str(&question)?))?;
        self.tasks.receive(self.id, &serde_json::from_str(&answer)?)?;
        Ok(())
    }

    /// Returns the text and the votes of a task.
    fn read(&self, key: u32) -> Option<(String, i128)> {
        let task = self.tasks.read().get(&key)?;
        Some((task.text.iter().collect(), task.votes.value()))
    }
}

#[test]
fn no_edit_is_lost() -> Result<()> {
    main()
}

//! A shared board, which shows how an application combines the types: a composite state is joined field by
//! field.
//!
//! The delta of a change is itself a small `Board`.
use alloc::{string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_vector_clock::ProcessId;

use crate::{
    AddWinsSet, Causal, CrdtError, Document, Fugue, Lattice, MovableTree, Move, MultiValueRegister,
    ObservedRemoveMap, PnCounter, lattice,
};

/// Votes, topics with their tags, a title, a text, and folders.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub struct Board {
    votes: PnCounter,
    topics: Causal<ObservedRemoveMap<u8, AddWinsSet<u8>>>,
    title: Causal<MultiValueRegister<u32>>,
    text: Fugue<char>,
    folders: MovableTree<u8, ()>,
}
lattice!(saved Board { votes, topics, title, text, folders });

/// A user's edit of the board.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// Adds this amount, which may be negative, to the counter of votes.
    Vote(i8),
    /// Adds a tag to a topic, and creates the topic if needed.
    Tag {
        /// The key in the map of topics.
        topic: u8,
        /// The element of that topic's set.
        tag: u8,
    },
    /// Removes a tag from a topic. A concurrent `Tag` wins.
    Untag {
        /// The key in the map of topics.
        topic: u8,
        /// The element of that topic's set.
        tag: u8,
    },
    /// Removes a topic with the tags that this replica has seen.
    RemoveTopic(u8),
    /// Sets the title. Concurrent titles are all kept.
    Name(u32),
    /// Inserts the letter `at` / 256 of the way through the text.
    Type {
        /// The position, in 256ths of the text's length.
        at: u8,
        /// The character to insert.
        letter: char,
    },
    /// Deletes the letter `at` / 256 of the way through the text. Does nothing if the text is empty.
    Delete {
        /// The position, in 256ths of the text's length.
        at: u8,
    },
    /// Puts a folder into another. A move that would make a cycle has no effect.
    Move {
        /// The folder that moves, with all that it contains.
        folder: u8,
        /// Its new parent.
        into: u8,
    },
}

/// The visible content of the board.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Seen {
    /// The sum of all votes, up and down.
    pub votes: i64,
    /// Each topic with its tags, both in ascending order.
    pub topics: Vec<(u8, Vec<u8>)>,
    /// There is more than one title if several people set it at the same time.
    pub titles: Vec<u32>,
    /// The letters that were typed and not deleted.
    pub text: String,
    /// Each folder with the folder that contains it.
    pub folders: Vec<(u8, u8)>,
}

impl Board {
    /// Returns the current titles.
    pub fn titles(&self) -> impl Iterator<Item = &u32> {
        self.title.read().values()
    }

    /// Returns the topics with their tags.
    pub fn topics(&self) -> &Causal<ObservedRemoveMap<u8, AddWinsSet<u8>>> {
        &self.topics
    }

    /// Returns whether the topic exists and carries this tag.
    pub fn has_tag(&self, topic: u8, tag: u8) -> bool {
        self.topics.read().get(&topic).is_some_and(|tags| tags.contains(&tag))
    }

    /// Returns whether joining `one` gives the same board as joining `other`. The text and the folders grow
    /// with each change, so it copies only the parts that the two mention.
    pub fn joins_alike(&self, one: &Board, other: &Board) -> bool {
        let joined = |mut board: Board, part: &Board| {
            board.join(part);
            board
        };
        let both = joined(one.clone(), other);

        // Two joins that agree on this part of the board agree on all of it.
        let part = Board {
            votes: self.votes.clone(),
            topics: self.topics.clone(),
            title: self.title.clone(),
            text: self.text.shared_with(&both.text),
            folders: self.folders.shared_with(&both.folders),
        };
        joined(part.clone(), one) == joined(part, other)
    }
}

impl Document for Board {
    type Change = Change;
    type Reading = Seen;

    fn carry_out(&mut self, replica: ProcessId, change: &Change) -> Result<Self, CrdtError> {
        let delta = self.prepare(replica, change)?;
        self.join(&delta);
        Ok(delta)
    }

    fn prepare(&self, replica: ProcessId, change: &Change) -> Result<Self, CrdtError> {
        let mut delta = Board::default();
        let index_at = |share: u8, len: usize| usize::from(share) * len / 256;

        match *change {
            Change::Vote(by) => delta.votes = self.votes.clone().add(replica, by.into())?,
            Change::Tag { topic, tag } => {
                delta.topics = self
                    .topics
                    .prepare(replica, |topics, dot| topics.update(topic, |tags| tags.add(tag, dot)))?;
            }
            Change::Untag { topic, tag } => {
                delta.topics = self
                    .topics
                    .prepare(replica, |topics, _| topics.update(topic, |tags| tags.remove(&tag)))?;
            }
            Change::RemoveTopic(topic) => {
                delta.topics = self.topics.prepare(replica, |topics, _| topics.remove(&topic))?;
            }
            Change::Name(title) => {
                delta.title = self.title.prepare(replica, |register, dot| register.write(title, dot))?;
            }
            Change::Type { at, letter } => {
                let index = index_at(at, self.text.len() + 1);
                delta.text = self.text.insertion(replica, index, [letter])?;
            }
            Change::Delete { at } if !self.text.is_empty() => {
                delta.text = self.text.deletion(index_at(at, self.text.len()))?;
            }
            Change::Delete { .. } => {}
            Change::Move { folder, into } => {
                delta.folders =
                    self.folders.moving(replica, Move { child: folder, parent: into, label: () })?;
            }
        }
        Ok(delta)
    }

    /// Copies the counter whole, because recorded runs contain the hashes of such messages. It has at most
    /// two numbers for each replica.
    fn news_in(&self, other: &Self) -> Self {
        Board { votes: other.votes.clone(), ..self.new_part_of(other) }
    }

    fn read(&self) -> Seen {
        let topics = self.topics.read().iter().map(|(topic, tags)| (*topic, tags.iter().copied().collect()));
        Seen {
            votes: i64::try_from(self.votes.value()).unwrap_or(i64::MAX),
            topics: topics.collect(),
            titles: self.titles().copied().collect(),
            text: self.text.iter().collect(),
            folders: self.folders.iter().map(|(folder, into, ())| (*folder, *into)).collect(),
        }
    }
}

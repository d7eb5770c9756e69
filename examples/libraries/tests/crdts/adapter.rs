//! Runs data types of the crate crdts in Synod's simulator, by their operations.
//!
//! crdts asks only that the operations of each actor are applied in their order. A replica sends a peer all
//! that it lacks, sorted by actor. With the setting `causal`, it keeps the order in which it applied them
//! itself, so that each follows all that its actor had seen.
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};

use crdts::{CmRDT, MVReg, Map, Orswot};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod::library::{Boot, DataType, Disk, Io, Library};

pub type Set = Orswot<u64, u64>;
pub type MapOfRegisters = Map<u8, MVReg<u64, u64>, u64>;
pub type MapOfSets = Map<u8, Set, u64>;

/// How many operations of each actor a replica has applied.
type Version = BTreeMap<u64, u64>;

#[derive(Serialize, Deserialize)]
pub enum Wire {
    Has(Version),
    Operations(Vec<Operation>),
}

/// An encoded operation, with its number among those of its actor.
#[derive(Clone, Serialize, Deserialize)]
pub struct Operation {
    pub actor: u64,
    pub number: u64,
    bytes: Vec<u8>,
}

pub struct Replica<T> {
    data: T,
    actor: u64,
    history: Vec<Operation>,
    version: Version,
    disk: Disk,
    peers: Vec<u64>,
    is_causal: bool,
}

pub fn boot<T: Editable>(boot: &Boot) -> Replica<T> {
    let mut replica = Replica {
        data: T::default(),
        // Each incarnation of a node (`life`) is an actor of its own, so no dot is used twice.
        actor: boot.life * boot.nodes + boot.id,
        history: Vec::new(),
        version: Version::new(),
        disk: boot.disk.clone(),
        peers: boot.peers(),
        is_causal: boot.is_on("causal"),
    };
    boot.disk.records().iter().for_each(|record| replica.apply(postcard::from_bytes(record).unwrap()));
    replica
}

impl<T: Editable> Replica<T> {
    fn apply(&mut self, operation: Operation) {
        let applied = self.version.entry(operation.actor).or_default();
        *applied += 1;
        assert_eq!(*applied, operation.number, "the adapter keeps the order of each actor");
        self.data.apply(postcard::from_bytes(&operation.bytes).unwrap());
        self.history.push(operation);
    }

    fn store_and_apply(&mut self, operation: Operation) {
        self.disk.write(postcard::to_vec(&operation).unwrap());
        self.disk.sync();
        self.apply(operation);
    }
}

fn lacks(version: &Version, operation: &Operation) -> bool {
    version.get(&operation.actor).is_none_or(|applied| *applied < operation.number)
}

impl<T: Editable> Library for Replica<T> {
    fn receive(&mut self, from: u64, message: &[u8], io: &mut Io) {
        match postcard::from_bytes(message).unwrap() {
            Wire::Has(version) => {
                let mut missing: Vec<_> =
                    self.history.iter().filter(|it| lacks(&version, it)).cloned().collect();
                if !self.is_causal {
                    missing.sort_by_key(|it| it.actor);
                }
                if !missing.is_empty() {
                    io.send(from, "Operations", postcard::to_vec(&Wire::Operations(missing)).unwrap());
                }
            }
            Wire::Operations(operations) => {
                for operation in operations {
                    if lacks(&self.version, &operation) {
                        self.store_and_apply(operation);
                    }
                }
            }
        }
    }

    /// Asks a random peer for what this replica lacks.
    fn tick(&mut self, io: &mut Io) {
        let peer = self.peers[io.random() as usize % self.peers.len()];
        io.send(peer, "Has", postcard::to_vec(&Wire::Has(self.version.clone())).unwrap());
    }
}

impl<T: Editable> DataType for Replica<T> {
    fn edit(&mut self, draw: u64, _: &mut Io) {
        let bytes = postcard::to_vec(&self.data.edit(self.actor, draw)).unwrap();
        let number = self.version.get(&self.actor).unwrap_or(&0) + 1;
        self.store_and_apply(Operation { actor: self.actor, number, bytes });
    }

    fn value(&self) -> String {
        format!("{:?}", self.data.sorted())
    }

    fn version(&self) -> Version {
        self.version.clone()
    }
}

/// This trait holds the parts of the adapter that differ between the data types.
pub trait Editable: CmRDT<Op: Serialize + DeserializeOwned> + Default + Send + 'static {
    /// Makes an operation that changes the value, from the random number `draw`.
    fn edit(&self, actor: u64, draw: u64) -> Self::Op;

    fn sorted(&self) -> impl Debug;
}

impl Editable for Set {
    /// Adds or removes one of four members.
    fn edit(&self, actor: u64, draw: u64) -> Self::Op {
        match self.contains(&(draw % 4)) {
            member if member.val => self.rm(draw % 4, member.derive_rm_ctx()),
            member => self.add(draw % 4, member.derive_add_ctx(actor)),
        }
    }

    fn sorted(&self) -> impl Debug {
        BTreeSet::from_iter(self.read().val)
    }
}

impl Editable for MapOfRegisters {
    /// Removes one of two keys, or writes to it.
    fn edit(&self, actor: u64, draw: u64) -> Self::Op {
        let key = (draw % 2) as u8;
        match self.get(&key) {
            entry if entry.val.is_some() && draw.is_multiple_of(3) => self.rm(key, entry.derive_rm_ctx()),
            entry => self.update(key, entry.derive_add_ctx(actor), |register, ctx| register.write(draw, ctx)),
        }
    }

    fn sorted(&self) -> impl Debug {
        BTreeMap::from_iter(
            self.iter().map(|entry| (*entry.val.0, BTreeSet::from_iter(entry.val.1.read().val))),
        )
    }
}

impl Editable for MapOfSets {
    /// Removes one of two keys, or adds or removes one of four members of its set.
    fn edit(&self, actor: u64, draw: u64) -> Self::Op {
        let (key, member) = ((draw % 2) as u8, draw / 2 % 4);
        match self.get(&key) {
            entry if entry.val.is_some() && draw.is_multiple_of(3) => self.rm(key, entry.derive_rm_ctx()),
            entry => self.update(key, entry.derive_add_ctx(actor), |set, ctx| match set.contains(&member) {
                found if found.val => set.rm(member, found.derive_rm_ctx()),
                _ => set.add(member, ctx),
            }),
        }
    }

    fn sorted(&self) -> impl Debug {
        BTreeMap::from_iter(self.iter().map(|entry| (*entry.val.0, entry.val.1.sorted())))
    }
}

//! The items that an algorithm and its tests need. `synod::prelude` documents them.
pub use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

pub use synod_linearizability::{Op, Output};
pub use synod_model_check::{Budget, Opening, Scope};
pub use synod_protocol::{
    Algorithm, Caller, ClientId, Data, DiskId, Durable, Effect, Effects, Event, Input, Message, Never, Node,
    NodeId, Nodes, Note, Observer, Place, Replicated, Stable, StateMachine, Step, StepKind, Violation,
    majority, note,
};
pub use synod_protocol_derive::{Event, Message, data};
pub use synod_simulator::{Draws, Fault, Tolerance};

pub use crate::{
    Invariants, Promise, Simulated, invariant,
    testing::{ModelCheck, Sweep},
};

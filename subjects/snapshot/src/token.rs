//! One token that goes from process to process (Chandy and Lamport's Example 2.1).
//!
//! States that are recorded at the wrong moments show two tokens, or none.
use alloc::{format, string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::{Application, Cut, Sends, bank::neighbour};

/// Whether a process holds the token. A message is the token, with the number of times that it is still to be
/// passed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Token {
    /// This is false at every process while the token is in a channel.
    pub is_here: bool,
}

/// Asks the holder to pass the token to a neighbour, counted as in [`Pay`](crate::Pay). It then makes this
/// many further `hops` by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pass {
    /// An index into the process's outgoing channels, modulo their number.
    pub neighbour: u32,
    /// Each further hop goes to the receiver's first neighbour. With 0, the receiver keeps the token.
    pub hops: u8,
}

impl Application for Token {
    type Settings = ();
    type Request = Pass;
    type Message = u8;

    fn start((): &(), is_first: bool) -> Token {
        Token { is_here: is_first }
    }

    fn on_request(&mut self, pass: &Pass, neighbours: &[NodeId]) -> Result<Sends<u8>, String> {
        let to = neighbour(neighbours, pass.neighbour)?;
        if !self.is_here {
            return Err("the token is not here".into());
        }
        self.is_here = false;
        Ok([(to, pass.hops)].into())
    }

    fn on_message(&mut self, hops: &u8, neighbours: &[NodeId]) -> Sends<u8> {
        let onward = neighbours.first().copied().zip(hops.checked_sub(1));
        self.is_here |= onward.is_none();
        Vec::from_iter(onward)
    }

    fn check((): &(), states: &[&Token], in_flight: &[&u8]) -> Result<(), String> {
        match (states.iter().filter(|state| state.is_here).count(), in_flight.len()) {
            (1, 0) | (0, 1) => Ok(()),
            (held, moving) => {
                Err(format!("{held} tokens are held and {moving} in flight, but there must be exactly one"))
            }
        }
    }
}

impl Cut<Token> {
    /// Returns whether the token has made all its hops. Until a client asks again this is a stable property,
    /// so one snapshot decides it.
    pub fn has_terminated(&self) -> bool {
        self.in_flight().is_empty()
    }
}

//! Checks rule 6: the requests that clients may send, and the responses that they may get.
//!
//! That rule of the `Node` contract lets a client retry a call at any node, with the same call number. A
//! redirect (`Answer::Elsewhere`) leaves the call open.
use alloc::{collections::BTreeMap, format};

use super::{Checked, breach, rule};
use crate::{Answer, Caller, ClientId, Node};

/// The newest call of each client.
#[derive(Debug)]
pub(super) struct Calls<N: Node>(BTreeMap<ClientId, Call<N>>);

#[derive(Debug)]
struct Call<N: Node> {
    number: u64,
    request: N::Request,
    /// Whether the call has neither returned nor been abandoned.
    open: bool,
}

impl<N: Node> Default for Calls<N> {
    fn default() -> Self {
        Calls(BTreeMap::new())
    }
}

impl<N: Node> Calls<N> {
    /// Checks that a client has one call open, numbers its calls 1, 2, 3, …, and retries with an identical
    /// request.
    pub(super) fn called(&mut self, caller: Caller, request: &N::Request) -> Checked {
        let Caller { client, number, via: _ } = caller;
        let newest = self.0.get(&client);

        // A call with the newest number is a retry.
        if let Some(call) = newest.filter(|call| call.number == number) {
            if call.request != *request {
                return breach(
                    rule::CALLS,
                    format!("{client} retried call {number} with a different request"),
                );
            }
            return self.open(caller).map(drop);
        }

        let expected = newest.map_or(1, |call| call.number + 1);
        if number != expected {
            return breach(rule::CALLS, format!("{client} made call {number}, expected call {expected}"));
        }
        if newest.is_some_and(|call| call.open) {
            return breach(rule::CALLS, format!("{client} made call {number} before its last one was over"));
        }

        self.0.insert(client, Call { number, request: request.clone(), open: true });
        Ok(())
    }

    pub(super) fn returned(&mut self, caller: Caller, answer: &Answer<N::Response>) -> Checked {
        let call = self.open(caller)?;
        call.open = matches!(answer, Answer::Elsewhere(_));
        Ok(())
    }

    pub(super) fn gave_up(&mut self, caller: Caller) -> Checked {
        self.open(caller)?.open = false;
        Ok(())
    }

    fn open(&mut self, caller: Caller) -> Checked<&mut Call<N>> {
        let Caller { client, number, via: _ } = caller;
        match self.0.get_mut(&client) {
            Some(call) if call.open && call.number == number => Ok(call),
            _ => breach(rule::CALLS, format!("call {number} of {client} is not open")),
        }
    }
}

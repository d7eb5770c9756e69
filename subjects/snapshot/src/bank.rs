//! A bank with an account at each process. Money moves, and its total is conserved.
use alloc::{format, string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::{Application, Sends};

/// One account. A message is an amount of money, and the setting is each account's balance at the start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Bank {
    /// The money that is here now. A payment leaves it when it is sent.
    pub balance: u64,
}

/// A payment to a neighbour. Neighbours are counted from 0, modulo their number, so that a client need not
/// know how many there are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pay {
    /// An index into the process's outgoing channels, modulo their number.
    pub neighbour: u32,
    /// The payment is refused if this exceeds the balance.
    pub amount: u64,
}

impl Application for Bank {
    type Settings = u32;
    type Request = Pay;
    type Message = u64;

    fn start(balance: &u32, _: bool) -> Bank {
        Bank { balance: u64::from(*balance) }
    }

    fn on_request(&mut self, pay: &Pay, neighbours: &[NodeId]) -> Result<Sends<u64>, String> {
        let to = neighbour(neighbours, pay.neighbour)?;
        let rest = self.balance.checked_sub(pay.amount);
        self.balance = rest.ok_or_else(|| format!("the account has only {}", self.balance))?;
        Ok([(to, pay.amount)].into())
    }

    fn on_message(&mut self, amount: &u64, _: &[NodeId]) -> Sends<u64> {
        self.balance = self.balance.saturating_add(*amount);
        Vec::new()
    }

    fn check(balance: &u32, accounts: &[&Bank], in_flight: &[&u64]) -> Result<(), String> {
        let held: u128 = accounts.iter().map(|account| u128::from(account.balance)).sum();
        let moving: u128 = in_flight.iter().map(|amount| u128::from(**amount)).sum();
        let total = u128::from(*balance) * accounts.len() as u128;
        if held + moving == total {
            return Ok(());
        }
        Err(format!(
            "{held} in accounts and {moving} in flight make {}, but the total must be {total}",
            held + moving
        ))
    }
}

pub(crate) fn neighbour(neighbours: &[NodeId], index: u32) -> Result<NodeId, String> {
    let index = (index as usize).checked_rem(neighbours.len()).ok_or("this process has no neighbour")?;
    Ok(neighbours[index])
}

//! The bank and the token as one application, between which a setting chooses.
//!
//! In the bank, processes pay each other, and the total is conserved. In the other application, they pass a
//! single token around. Each global snapshot is checked against these invariants.
use std::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;
use synod_snapshot::{Application, Bank, Pass, Pay, Sends, Token};

/// The balance of each account at the start.
const BALANCE: u32 = 100;

/// Which application the processes run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    Bank,
    Token,
}

/// The state of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Example {
    Bank(Bank),
    Token(Token),
}

/// A message: an amount of money, or the token with the hops that it has left.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cargo {
    Money(u64),
    Token(u8),
}

impl Application for Example {
    type Settings = Kind;
    /// The holder of the token passes it on instead of paying, for up to three more hops.
    type Request = Pay;
    type Message = Cargo;

    fn start(kind: &Kind, is_first: bool) -> Example {
        match kind {
            Kind::Bank => Example::Bank(Bank::start(&BALANCE, is_first)),
            Kind::Token => Example::Token(Token::start(&(), is_first)),
        }
    }

    fn on_request(&mut self, pay: &Pay, neighbours: &[NodeId]) -> Result<Sends<Cargo>, String> {
        let pass = Pass { neighbour: pay.neighbour, hops: (pay.amount % 4) as u8 };
        Ok(match self {
            Example::Bank(bank) => wrapped(bank.on_request(pay, neighbours)?, Cargo::Money),
            Example::Token(token) => wrapped(token.on_request(&pass, neighbours)?, Cargo::Token),
        })
    }

    fn on_message(&mut self, cargo: &Cargo, neighbours: &[NodeId]) -> Sends<Cargo> {
        match (self, cargo) {
            (Example::Bank(bank), Cargo::Money(amount)) => {
                wrapped(bank.on_message(amount, neighbours), Cargo::Money)
            }
            (Example::Token(token), Cargo::Token(hops)) => {
                wrapped(token.on_message(hops, neighbours), Cargo::Token)
            }
            _ => Vec::new(),
        }
    }

    fn check(kind: &Kind, states: &[&Example], in_flight: &[&Cargo]) -> Result<(), String> {
        let mut accounts = vec![];
        let mut holders = vec![];
        let mut amounts = vec![];
        let mut tokens = vec![];
        for state in states {
            match state {
                Example::Bank(bank) => accounts.push(bank),
                Example::Token(token) => holders.push(token),
            }
        }
        for cargo in in_flight {
            match cargo {
                Cargo::Money(amount) => amounts.push(amount),
                Cargo::Token(hops) => tokens.push(hops),
            }
        }
        match kind {
            Kind::Bank => Bank::check(&BALANCE, &accounts, &amounts),
            Kind::Token => Token::check(&(), &holders, &tokens),
        }
    }
}

fn wrapped<M>(sends: Sends<M>, wrap: fn(M) -> Cargo) -> Sends<Cargo> {
    sends.into_iter().map(|(to, message)| (to, wrap(message))).collect()
}

impl Example {
    /// Returns the process's share of what is conserved. The token is worth 1.
    pub(crate) fn worth(&self) -> u64 {
        match self {
            Example::Bank(bank) => bank.balance,
            Example::Token(token) => token.is_here.into(),
        }
    }
}

impl Cargo {
    /// Returns the message's share of what is conserved.
    pub(crate) fn worth(&self) -> u64 {
        match self {
            Cargo::Money(amount) => *amount,
            Cargo::Token(_) => 1,
        }
    }
}

impl fmt::Display for Example {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Example::Bank(bank) => write!(f, "${}", bank.balance),
            Example::Token(token) => f.write_str(if token.is_here { "the token" } else { "no token" }),
        }
    }
}

impl fmt::Display for Cargo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cargo::Money(amount) => write!(f, "${amount}"),
            Cargo::Token(_) => f.write_str("the token"),
        }
    }
}

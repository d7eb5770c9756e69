//! A bank, and all that Synod needs to replicate it.
use synod::{machine::Workload, prelude::*};

#[data(Default)]
pub struct Bank {
    balances: BTreeMap<u32, u64>,
}

#[data]
pub enum Command {
    Deposit { account: u32, amount: u64 },
    Transfer { from: u32, to: u32, amount: u64 },
    Balance(u32),
}

#[data]
pub enum Receipt {
    Balance(u64),
    Refused,
}

impl Bank {
    fn balance(&self, account: u32) -> u64 {
        self.balances.get(&account).copied().unwrap_or(0)
    }

    fn deposit(&mut self, account: u32, amount: u64) -> Receipt {
        let Some(balance) = self.balance(account).checked_add(amount) else { return Receipt::Refused };
        self.balances.insert(account, balance);
        Receipt::Balance(balance)
    }
}

impl StateMachine for Bank {
    type Command = Command;
    type Output = Receipt;
    type Snapshot = Bank;

    fn apply(&mut self, command: &Command) -> Receipt {
        match *command {
            Command::Deposit { account, amount } => self.deposit(account, amount),
            Command::Transfer { from, to, amount } => {
                if self.balance(from) < amount || self.deposit(to, amount) == Receipt::Refused {
                    return Receipt::Refused;
                }
                self.balances.insert(from, self.balance(from) - amount);
                Receipt::Balance(self.balance(from))
            }
            Command::Balance(_) => self.query(command),
        }
    }

    fn is_read_only(command: &Command) -> bool {
        matches!(command, Command::Balance(_))
    }

    fn query(&self, command: &Command) -> Receipt {
        match *command {
            Command::Balance(account) => Receipt::Balance(self.balance(account)),
            _ => Receipt::Refused,
        }
    }

    fn snapshot(&self) -> Bank {
        self.clone()
    }

    fn restore(snapshot: &Bank) -> Bank {
        snapshot.clone()
    }
}

impl Workload for Bank {
    const NAME: &'static str = "bank";

    fn draw(draws: &mut Draws) -> Command {
        let (account, other) = (draws.below(3) as u32, draws.below(3) as u32);
        let amount = 1 + draws.below(50);
        match draws.below(3) {
            0 => Command::Deposit { account, amount },
            1 => Command::Transfer { from: account, to: other, amount },
            _ => Command::Balance(account),
        }
    }
}

pub type Cluster = synod::machine::Raft<Bank>;

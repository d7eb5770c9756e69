//! The state machine of both engines. It does little, so that the time is Raft's.
use serde::{Deserialize, Serialize};
use synod_protocol::StateMachine;

/// The payload: 16 bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Put(pub [u8; 16]);

impl Put {
    pub fn nth(nth: u64) -> Put {
        Put(u128::from(nth).to_le_bytes())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Table {
    /// How many puts were applied.
    pub version: u64,
    rows: [[u8; 16]; 32],
}

impl Table {
    pub fn put(&mut self, Put(row): Put) -> u64 {
        self.rows[usize::from(row[0]) % self.rows.len()] = row;
        self.version += 1;
        self.version
    }
}

impl StateMachine for Table {
    type Command = Put;
    type Output = u64;
    type Snapshot = Table;

    fn apply(&mut self, put: &Put) -> u64 {
        self.put(*put)
    }

    fn is_read_only(_: &Put) -> bool {
        false
    }

    fn query(&self, _: &Put) -> u64 {
        self.version
    }

    fn snapshot(&self) -> Table {
        self.clone()
    }

    fn restore(snapshot: &Table) -> Table {
        snapshot.clone()
    }
}

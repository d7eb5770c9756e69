//! The data of one shard: a key–value store that stays small enough to move in one message.
use serde::{Deserialize, Serialize};
use synod_kv::{Command, Op, Output, Refusal, Snapshot, Store};
use synod_protocol::StateMachine;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Data(pub Store);

impl Data {
    /// A shard of this many [bytes](Store::bytes) takes no further write but a delete.
    pub const MAX_BYTES: u64 = 4 << 20;
}

impl StateMachine for Data {
    type Command = Command;
    type Output = Output;
    type Snapshot = Snapshot;

    fn apply(&mut self, command: &Command) -> Output {
        let deletes = match command {
            Command::Named { op, .. } => **op == Op::Delete,
            _ => matches!(command, Command::Delete { .. }),
        };
        if self.0.bytes() >= Data::MAX_BYTES && !deletes && !Store::is_read_only(command) {
            return Output::Refused(Refusal::StoreFull { limit: Data::MAX_BYTES });
        }
        self.0.apply(command)
    }

    fn is_read_only(command: &Command) -> bool {
        Store::is_read_only(command)
    }

    fn query(&self, command: &Command) -> Output {
        self.0.query(command)
    }

    fn snapshot(&self) -> Snapshot {
        self.0.snapshot()
    }

    fn restore(snapshot: &Snapshot) -> Data {
        Data(Store::restore(snapshot))
    }
}

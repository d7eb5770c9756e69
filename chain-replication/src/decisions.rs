//! The master's decisions as a state machine, which a group of nodes can replicate to act as one master.
use serde::{Deserialize, Serialize};
use synod_protocol::StateMachine;

use crate::{Change, Configuration, Configurations, event::ChainEvent};

/// A command of that state machine. Each returns the latest configuration after it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Ask {
    /// Makes this change, if it still applies to the latest configuration.
    Decide(Change),
    /// Reads the configuration, and changes nothing.
    Latest,
}

impl StateMachine for Configurations {
    type Command = Ask;
    type Output = Configuration;
    type Snapshot = Configurations;

    fn apply(&mut self, ask: &Ask) -> Configuration {
        if let Ask::Decide(change) = ask {
            self.decide(change);
        }
        self.current.clone()
    }

    fn is_read_only(ask: &Ask) -> bool {
        *ask == Ask::Latest
    }

    fn query(&self, _: &Ask) -> Configuration {
        self.current.clone()
    }

    fn snapshot(&self) -> Configurations {
        self.clone()
    }

    fn restore(snapshot: &Configurations) -> Configurations {
        snapshot.clone()
    }
}

impl Change {
    /// Emits the event that describes the result of this change.
    ///
    /// Spec: ChainReplication!Exclude, ChainReplication!Admit
    /// Spec: ChainReplication!Promote, ChainReplication!Name
    pub fn announce(&self, next: &Configuration, note: impl FnOnce(ChainEvent)) {
        let Configuration { epoch, chain, joining, serves } = next.clone();
        match self {
            Change::Promote { .. } => note(ChainEvent::Promoted { epoch, chain }),
            Change::Admit { server, .. } => note(ChainEvent::Admitted { epoch, server: *server }),
            Change::Name { server, of, .. } => {
                note(ChainEvent::Named { epoch, server: *server, was_known: of.is_some() });
            }
            Change::Exclude { .. } | Change::Begin { .. } | Change::SkipTo(_) => {
                note(ChainEvent::Excluded { epoch, chain, joining, serves });
            }
        }
    }
}

//! Checks the rules of a user's application, [`Workload::INVARIANTS`], and lists them among the algorithm's
//! properties.
use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
};

use synod_protocol::{NodeId, Nodes, Observer, Place, Step, Violation, host::HostedReplica};

use super::{Workload, checks};

const MAX_INVARIANTS: usize = 64;

/// The names of the properties of an algorithm, of every state machine, and of one application. They are
/// joined at compile time.
#[derive(Debug)]
pub struct PropertyNames {
    names: [&'static str; 2 * MAX_INVARIANTS],
    length: usize,
}

impl PropertyNames {
    /// # Panics
    /// The application has too many invariants. That is an error at compile time.
    pub const fn of<M: Workload>(algorithm: &[&'static str]) -> PropertyNames {
        assert!(
            M::INVARIANTS.len() <= MAX_INVARIANTS,
            "a workload may have 64 invariants; join some with `&&`"
        );
        let empty = PropertyNames { names: [""; _], length: 0 };
        let mut all = empty.with(algorithm).with(&checks::PROPERTIES);

        let mut invariants = M::INVARIANTS;
        while let [(name, _), rest @ ..] = invariants {
            all = all.with(&[*name]);
            invariants = rest;
        }
        all
    }

    const fn with(mut self, names: &[&'static str]) -> PropertyNames {
        let (_, free) = self.names.split_at_mut(self.length);
        free.split_at_mut(names.len()).0.copy_from_slice(names);
        self.length += names.len();
        self
    }

    /// Returns the names in the order in which reports list them.
    pub const fn as_slice(&self) -> &[&'static str] {
        self.names.split_at(self.length).0
    }
}

/// Tests each new state of a replica.
#[derive(Clone, Debug, Default)]
pub struct ApplicationInvariants {
    /// The position of the log at which each node was last checked.
    checked: BTreeMap<NodeId, u64>,
}

impl<N: HostedReplica<Machine: Workload>> Observer<N> for ApplicationInvariants {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        let invariants = N::Machine::INVARIANTS;
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(node) = nodes.get(id) else { return Ok(()) };
        // A replica whose state is still arriving in chunks has no log position, and its partial state need
        // not satisfy the invariants.
        let Some(position) = node.progress().position else { return Ok(()) };
        if invariants.is_empty() || self.checked.insert(id, position) == Some(position) {
            return Ok(());
        }

        for (name, holds) in invariants {
            let failure = match catch_unwind(AssertUnwindSafe(|| holds(node.machine()))) {
                Ok(true) => continue,
                Ok(false) => "is false",
                Err(_) => "panics",
            };
            let state = checks::quoted(node.machine());
            return Err(Violation::new(
                name,
                format!("the invariant {failure} for the state of {id}: {state}"),
            ));
        }
        Ok(())
    }
}

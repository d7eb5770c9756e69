//! The checks that look into the adapters: a test's own invariants, and the voters that a node names.
use std::{
    any::{Any, TypeId, type_name},
    sync::Arc,
};

use synod_lab_core::protocol::{Nodes, Observer, Step, StepKind, Violation};
use synod_protocol_harness::panics::catch_node_panic;

use crate::{Cluster, Library, disk::lock, node::Hosted};

/// An invariant over the adapters of the nodes that are up, without their type.
pub(crate) trait Check: Send + Sync {
    fn check(&mut self, nodes: &[(u64, &dyn Any)]) -> Result<(), String>;
    fn copy(&self) -> Box<dyn Check>;
}

impl<F: FnMut(&[(u64, &dyn Any)]) -> Result<(), String> + Clone + Send + Sync + 'static> Check for F {
    fn check(&mut self, nodes: &[(u64, &dyn Any)]) -> Result<(), String> {
        self(nodes)
    }

    fn copy(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Check> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

/// The invariants of a test, by their names. Each run has a clone.
#[derive(Clone, Default)]
pub(crate) struct UserInvariants(Vec<(&'static str, Box<dyn Check>)>);

impl Observer<Hosted> for UserInvariants {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Result<(), Violation> {
        if self.0.is_empty() || !matches!(step.what, StepKind::Handled { .. } | StepKind::Booted { .. }) {
            return Ok(());
        }
        let running: Vec<_> =
            nodes.iter().filter_map(|(id, it)| Some((id, lock(it.running.as_ref()?)))).collect();
        let adapters: Vec<_> = running.iter().map(|(id, it)| (id.0.into(), it.adapter.as_any())).collect();
        for (name, check) in &mut self.0 {
            match catch_node_panic(|| check.check(&adapters)) {
                Ok(result) => result.map_err(|message| Violation::new(name, message))?,
                Err(panic) => return Err(Violation::new(name, panic.message).raised_at(panic.location)),
            }
        }
        Ok(())
    }
}

/// These methods give the checks a look at the adapter `L`.
impl Cluster {
    /// Adds an invariant over the nodes that are up, each with its number. It is checked after each step of
    /// any node, and is violated if it returns an error or panics.
    ///
    /// Each run gets a clone of the closure, so a `move` closure can remember earlier steps. It sees the
    /// nodes' memory, of which a crash takes back what was not yet synced.
    ///
    /// # Panics
    /// Panics if `L` is not the type that the cluster boots.
    #[track_caller]
    pub fn invariant<L: Library>(
        mut self,
        name: &'static str,
        mut check: impl FnMut(&[(u64, &L)]) -> Result<(), String> + Clone + Send + Sync + 'static,
    ) -> Cluster {
        self.assert_adapter_type::<L>();
        let erased = move |nodes: &[(u64, &dyn Any)]| {
            check(&nodes.iter().filter_map(|(id, it)| Some((*id, it.downcast_ref()?))).collect::<Vec<_>>())
        };
        self.invariants.0.push((name, Box::new(erased)));
        self.properties = [self.properties, &[name]].concat().leak();
        self
    }

    /// Names the voters that a node knows of, for a library that has learners or changes its members. During
    /// joint consensus, return either of the two sets.
    ///
    /// A majority of a leader's voters must then confirm its reads. Any node may become a voter, so no fault
    /// ends a node permanently, and liveness is checked with all nodes healed, within 60 s.
    ///
    /// # Panics
    /// Panics if `L` is not the type that the cluster boots.
    #[track_caller]
    pub fn voters<L: Library>(mut self, voters: impl Fn(&L) -> Vec<u64> + Send + Sync + 'static) -> Cluster {
        self.assert_adapter_type::<L>();
        self.voters = Some(Arc::new(move |it: &dyn Any| it.downcast_ref().map(&voters).unwrap_or_default()));
        self
    }

    #[track_caller]
    fn assert_adapter_type<L: Any>(&self) {
        let (id, name) = self.adapter;
        assert!(
            id == TypeId::of::<L>(),
            "the closure takes a {}, and the cluster boots a {name}",
            type_name::<L>()
        );
    }
}

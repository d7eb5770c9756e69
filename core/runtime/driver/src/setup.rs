//! Prepares a real node for its boot. A [`Setup`] becomes a `Replaying` node, which rebuilds the durable
//! state from the log, and which the server sees as the type-erased [`Unbooted`].
use std::{marker::PhantomData, sync::Arc, time::Duration};

use synod_protocol::{
    Durable, Keys, Node, Time,
    deployment::{Deployment, Settings},
    host::{Host, MachineFunctions},
};
use synod_runtime_log::{Replay, codec};

use crate::{
    Boot, Machine, Parts, Tracer, Unbooted, Wire,
    driver::Driver,
    encoding::{Compact, Encoding, Named},
    hosted::TypedNode,
    snapshot_worker::parts,
};

/// Everything that a real node needs to know about its algorithm.
pub struct Setup<N: Node> {
    /// The settings that [`Node::boot`] gets.
    pub config: N::Config,
    /// Says whether the node leads, for displays and metrics.
    pub leads: fn(&N) -> bool,
    /// Without a tracer, the node makes no spans, and passes no trace context on.
    pub tracer: Option<Box<dyn Tracer<N>>>,
}

impl<N: Node> Setup<N> {
    /// Hides the node's types, and keeps what its algorithm declares for real nodes.
    pub fn deployed(self, deployment: Deployment<N>) -> Box<dyn Unbooted> {
        Box::new(self.replaying::<Named>(deployment))
    }

    /// Works like [`deployed`](Setup::deployed), for a [built-in](synod_protocol::Algorithm::IS_BUILT_IN)
    /// algorithm.
    #[doc(hidden)]
    pub fn deployed_compactly(self, deployment: Deployment<N>) -> Box<dyn Unbooted> {
        Box::new(self.replaying::<Compact>(deployment))
    }

    pub(crate) fn replaying<E: Encoding>(self, deployment: Deployment<N>) -> Replaying<N, E> {
        Replaying {
            setup: self,
            deployment,
            durable: N::Durable::default(),
            clock_at_boot: Time::ZERO,
            keys: None,
            disk_nonce: 0,
            host: None,
            has_read_compact: false,
            encoding: PhantomData,
        }
    }
}

/// A node whose durable state is being rebuilt from its snapshot and its records.
pub(crate) struct Replaying<N: Node, E> {
    pub(crate) setup: Setup<N>,
    /// The algorithm's declarations for real nodes, such as which settings must never change.
    pub(crate) deployment: Deployment<N>,
    pub(crate) durable: N::Durable,
    /// The reading of the node's clock at its boot.
    pub(crate) clock_at_boot: Time,
    /// The signing keys, for an algorithm whose nodes sign statements.
    pub(crate) keys: Option<Arc<dyn Keys>>,
    /// A number that tells this disk from other disks of the same node, or 0 if it has none.
    pub(crate) disk_nonce: u32,
    pub(crate) host: Option<Arc<dyn Host>>,
    /// Whether the snapshot or some record was stored without names.
    has_read_compact: bool,
    encoding: PhantomData<E>,
}

impl<N: Node, E: Encoding> Replay for Replaying<N, E> {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        self.has_read_compact |= codec::is_compact(content);
        E::read(content).map(|durable| self.durable = durable)
    }

    fn record(&mut self, content: &[u8]) -> Result<(), String> {
        self.has_read_compact |= codec::is_compact(content);
        E::read(content).map(|record| {
            // The log may hold a shortened form of the record, which the state so far completes.
            let record = N::expanded(&self.durable, record);
            self.durable.apply(&record);
        })
    }

    /// Runs the algorithm's own check of the replayed state. Only the `Named` encoding has this check.
    fn verify(&mut self) -> Result<(), String> {
        match N::default_deployment().check_durable {
            Some(check) if E::HAS_NAMES => check(&self.durable),
            _ => Ok(()),
        }
    }
}

impl<N: Node, E: Encoding> Unbooted for Replaying<N, E> {
    fn has_names(&self) -> bool {
        E::HAS_NAMES
    }

    /// Returns the state as a snapshot in the `Named` encoding, if the node uses that encoding and its log
    /// still has `Compact` data. The snapshot comes in encoded `Parts`: a first state, and any records that
    /// rebuild the rest.
    fn converted(&self) -> Option<Parts> {
        (E::HAS_NAMES && self.has_read_compact).then(|| parts::<_, E>(&self.durable))
    }

    fn shares_sessions(&self) -> bool {
        N::SHARES_SESSIONS
    }

    fn has_tracer(&self) -> bool {
        self.setup.tracer.is_some()
    }

    fn set_keys(&mut self, keys: Arc<dyn Keys>) {
        self.keys = Some(keys);
    }

    fn machine_functions(&self) -> Option<MachineFunctions> {
        if E::HAS_NAMES { Some(self.deployment.replica.as_ref()?.machine) } else { None }
    }

    fn set_host(&mut self, host: Arc<dyn Host>) {
        self.host = Some(host);
    }

    fn set_disk_nonce(&mut self, nonce: u32) {
        self.disk_nonce = nonce;
    }

    fn set_wall_clock(&mut self, at_boot: Time) {
        // Only an algorithm that assumes bounded clock error needs the wall clock. Other clocks start at
        // zero.
        self.clock_at_boot = N::clock_bound(&self.setup.config).map_or(Time::ZERO, |_| at_boot);
        if let Some(tracer) = &mut self.setup.tracer {
            tracer.set_wall_clock(at_boot);
        }
    }

    /// Returns which of its settings the algorithm declares as fixed, and which as free to change.
    fn settings(&self) -> Settings {
        self.deployment.settings
    }

    fn clock_bound(&self) -> Option<Duration> {
        N::clock_bound(&self.setup.config)
    }

    fn needs_connections(&self) -> bool {
        // An algorithm asks for TCP-like links by defining a message that announces a new connection.
        N::reconnected(&self.setup.config).is_some()
    }

    /// Starts the node from the replayed state, and returns the running node. `wire` is the transport for its
    /// messages and responses.
    fn boot(self: Box<Self>, boot: Boot, wire: &mut dyn Wire) -> Box<dyn Machine> {
        let clock_at_boot = self.clock_at_boot;
        // The untyped `Driver` calls back to build the typed node. That `FnMut` needs an `Option` to move the
        // state out.
        let mut replaying = Some(*self);
        Driver::boot(boot, clock_at_boot, wire, &mut |booting, steps| {
            Box::new(TypedNode::boot(replaying.take().expect("a node boots once"), booting, steps))
        })
    }
}

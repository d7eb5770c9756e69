//! The earlier names of methods and constants. Those of types and functions are aliases in their own modules.
use std::collections::BTreeSet;

use synod_protocol::{ClientId, Input, Node, NodeId, Observer, Time};

use crate::untimed::{Action, Address, RandomChoices, UntimedCluster};
use crate::{Config, Counts, Fault, KnobError, Simulation, Workload};

impl Config {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `nodes_and_twins`")]
    pub fn places(&self) -> u32 {
        self.nodes_and_twins()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `reached_step_limit`")]
    pub fn has_stopped(&self, counts: &Counts, end: Time) -> bool {
        self.reached_step_limit(counts, end)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `uses_fault`")]
    pub fn does(&self, fault: Fault) -> bool {
        self.uses_fault(fault)
    }

    /// # Errors
    /// As [`Config::set_knob`].
    #[doc(hidden)]
    #[deprecated(note = "renamed to `set_knob`")]
    pub fn turn(&mut self, name: &str, value: &str) -> Result<(), KnobError> {
        self.set_knob(name, value)
    }
}

impl Fault {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `DEFAULT`")]
    pub const ALL: [Fault; 23] = Fault::DEFAULT;

    #[doc(hidden)]
    #[deprecated(note = "renamed to `WITH_WIPE`")]
    pub const EVERY: [Fault; 24] = Fault::WITH_WIPE;
}

impl<N: Node, W: Workload<N>, O: Observer<N>> Simulation<N, W, O> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `fault_targets`")]
    #[must_use]
    pub fn favourite(self, is_fault_target: fn(&N) -> bool) -> Self {
        self.fault_targets(is_fault_target)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `has_rejoined`")]
    #[must_use]
    pub fn whole(self, has_rejoined: fn(&N) -> bool) -> Self {
        self.has_rejoined(has_rejoined)
    }
}

impl Address {
    #[must_use]
    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_content`")]
    pub fn saying<N: Node>(self, input: &Input<N>) -> Address {
        self.with_content(input)
    }
}

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_random_choices`")]
    pub fn with_chance(nodes: u32, config: N::Config, observer: O, random_choices: RandomChoices) -> Self {
        Self::with_random_choices(nodes, config, observer, random_choices)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `enabled_actions`")]
    pub fn possible(&self) -> Vec<Action<N>> {
        self.enabled_actions()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `input_in_flight`")]
    pub fn on_its_way(&self, address: &Address) -> Option<&Input<N>> {
        self.input_in_flight(address)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `auto_step`")]
    pub fn go_on(&mut self, cut_off: &BTreeSet<NodeId>, max_actions: usize) -> Vec<Action<N>> {
        self.auto_step(cut_off, max_actions)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `node_of_open_call`")]
    pub fn asked_last(&self, name: ClientId) -> Option<NodeId> {
        self.node_of_open_call(name)
    }
}

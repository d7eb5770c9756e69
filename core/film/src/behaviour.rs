//! The timeline of a behaviour of a specification: states of the whole system, and the actions between them.
//! There is no network and no clock.
//!
//! Each node has a lane, and the last lane is for the shared variables. An action becomes one `Kind::Action`
//! step, followed by a `Kind::Changed` step for each other lane whose state it changed.
//!
//! A set of nodes, such as `voted`, is a flag in each lane if only actions that name a node add or remove it,
//! and its name does not begin like that of a shared variable (`tmPrepared` beside `tmState`). An action is
//! in the lane of its first argument that changes. The page writes sets and sequences alike, as lists.
use serde_json::{Value, value::to_raw_value};
use synod_telemetry::trace_file::Header;

use crate::{
    Film, Verdict,
    interpreter::Role,
    names,
    recording::{Delivery, Kind, Packet, Recording, Step},
    teaching::Teaching,
};

/// Steps are this far apart, in nanoseconds, so that there is room for their names. The page shows no times.
const STEP_INTERVAL_NS: u64 = 100_000_000;

/// The name of the lane for state that belongs to no node.
const SHARED: &str = "shared";

/// An action, and the state that it leads to.
#[derive(Clone, Debug)]
pub struct Act {
    /// The action's name with its arguments: `BecomeLeader(s2)`.
    pub name: String,
    /// The index of the node that acts; `None`: no node does, or it is not known which.
    pub node: Option<usize>,
    /// The message that it handled.
    pub handled: Option<Handled>,
    /// The variables of each node, followed by those that belong to no node.
    pub states: Vec<Value>,
}

/// A message that an earlier action sent and this one handles.
#[derive(Clone, Debug)]
pub struct Handled {
    /// The index of the action that sent the message.
    pub sent: usize,
    pub message: Value,
}

impl Film {
    /// Builds the timeline of a behaviour. The first act leads to the initial state, and `model` is the
    /// page's title.
    pub fn of_behaviour(model: &str, nodes: &[String], acts: &[Act]) -> Film {
        let shared = nodes.len() as u32;
        let header = Header::new(model, 0, shared + 1, Value::Null);
        let mut recording = Recording::new(shared + 1);
        recording.lanes = nodes.iter().cloned().chain([SHARED.to_owned()]).collect();
        recording.is_timeless = true;
        recording.is_of_spec = true;
        let mut lanes_and_steps = Vec::new();
        for (number, act) in (1..).zip(acts) {
            let lane = act.node.map_or(shared, |node| node as u32);
            let step_index = recording.steps.len() as u32;
            lanes_and_steps.push((lane, step_index));
            let packet = act.handled.as_ref().and_then(|handled| {
                let (from, sent) = *lanes_and_steps.get(handled.sent)?;
                (from != lane).then(|| recording.handled(from, sent, lane, step_index, &handled.message))
            });
            let name = recording.names.intern(&act.name).into();
            // `number` counts from 1, so the previous act is at `number - 2`.
            let before = &acts[(number as usize).saturating_sub(2)].states;
            let has_changed = |index: usize| number == 1 || before[index] != act.states[index];
            let at = number * STEP_INTERVAL_NS;
            // The lane of the acting node comes first. The page shows the changes of other lanes as part of
            // the same action.
            let others = (0..=shared).filter(|other| *other != lane && has_changed(*other as usize));
            for (index, of) in [lane].into_iter().chain(others).enumerate() {
                let kind = if index == 0 { Kind::Action } else { Kind::Changed };
                let view = Some(recording.spec_view(&act.states[of as usize]));
                let step = Step { view, ..Step::new(number, at, kind, Some(of)) };
                recording.steps.push(if index == 0 { Step { packet, detail: name, ..step } } else { step });
            }
        }
        Film { header, recording, verdict: Verdict::default(), teaching: Teaching::default() }
    }
}

impl Recording {
    /// Adds a packet from lane `from` at step `sent` to lane `to` at step `end`, and returns its index.
    fn handled(&mut self, from: u32, sent: u32, to: u32, end: u32, message: &Value) -> u32 {
        let value = Some(self.values.intern(&message.to_string()));
        let packet = Packet {
            to: Some(to),
            value,
            end: Some(end),
            delivery: Delivery::Arrived,
            ..Packet::new(Some(from), Some(sent))
        };
        let name = self.name_of(packet);
        self.packets.push(Packet { name, cause: Some(sent), ..packet });
        self.packets.len() as u32 - 1
    }

    /// Stores a lane's state with the role that its variables suggest, and returns its index in `views`.
    fn spec_view(&mut self, state: &Value) -> u32 {
        let (role, epoch) = names::role_and_epoch_of_spec(state);
        // The role is given even if its name is empty. Otherwise `view` would look for one in the state, and
        // the shared state has none.
        let name = role.unwrap_or_default();
        let role = Role { rank: names::rank(&name), name, of: epoch };
        self.view(&to_raw_value(state).expect("a value is JSON"), Some(role))
    }
}

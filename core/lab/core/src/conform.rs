//! Trace validation: maps the steps of a recorded run to the actions of a TLA+ spec.
//!
//! A trace spec is a TLA+ module that accepts, or follows, a list of actions if the spec allows them in that
//! order. A run's actions are `(step number, action)` pairs. A node's view is the part of its state that
//! traces record, and its records are its writes to disk. An early send is a message that leaves before those
//! writes are synced.
//!
//! `synod conform` exits with 0 for an accepted run, and with 1 for a rejected one. The code is 3 if the
//! trace has no action, has gaps that cannot be filled, or needs too much memory. It is 2 if the file is no
//! trace or its algorithm has no spec, and 10 if it is unreadable or has unsupported settings.
//!
//! Gaps cannot be filled if the file was edited, or other code recorded it. The steps before the first gap
//! can then be rejected, but the run cannot be accepted. A trace does not mark its end, so one that was cut
//! between two lines passes as a shorter run.
use std::{collections::BTreeSet, time::Duration};

use serde_json::{Value as Json, json};
use synod_protocol::{Answer, Caller, ConfigOf, Effect, Event, Input, Node, NodeId};

use crate::simulated::Simulated;

pub mod actions;
pub mod drawn;
pub mod recorded;
pub mod audit;
pub use audit::{Context, Judge};
pub mod executed;
mod synchrony;

/// An algorithm whose runs are validated against a TLA+ spec.
///
/// Two methods are required: `actions` translates a step into the spec's actions, and `post_state` gives the
/// node's state after that step.
///
/// The trace spec has the list of actions in its constant `Trace`, and its position in the variable `l`. Each
/// of its steps takes the record `Trace[l]`. Two optional definitions keep its state small:
///
/// - `OnlyReceived == TRUE` says that actions read `msgs` only for the field `m` of their record, so other
///   messages may be dropped.
/// - `Tidy` is an action that drops what no later record depends on.
///
/// If a definition scans a whole log, `follow.cfg` can replace it with a faster equivalent, as it does with
/// `LastChangeIn` for Raft.
///
/// A rejection prints the variables of the failing conjunct first. Of a large function, it shows the entries
/// whose keys are in the event.
pub trait Conforms: Simulated {
    /// The path of the spec below `tla/` or in the user's project, such as `raft/Raft`. Then
    /// `raft/RaftTrace.tla` with `raft/RaftTrace.follow.cfg` validates a trace, and
    /// `raft/models/MCRaft.….cfg` are the spec's models.
    const SPEC: &'static str;

    /// Whether the spec has a `Crash` action. Otherwise a crash shows only as the `Restart` that follows it.
    const TELLS_CRASHES: bool = false;

    /// Whether the spec models unsynced records, as it must if early sends reveal them. Then the action
    /// `Sync` reports how many more `records` are durable, and actions whose records a crash lost stay in the
    /// run.
    ///
    /// Such a spec undoes the unsynced records at a crash, and can reject an ordinary message that arrives
    /// before its sync. For any other spec, the validator omits actions by these rules:
    ///
    /// 1. An action owns the first record from its effect on, in the same step, unless an output or another
    ///    action comes first. If a crash loses that record, the action is omitted.
    /// 2. A spec may cover only a part of the state, so a record needs no action. If a crash loses such a
    ///    record, the actions before it stay. The node's later actions are omitted, except those that wrote
    ///    nothing and led to an early send.
    /// 3. After the first omitted action, an action stays only if its index is that of an early send that
    ///    left the node. It then has `after_lost_record` and no `post`, and the `Restart` before it stays
    ///    too.
    ///
    /// For example, a follower grants a vote, writes it, and crashes before the sync. The vote never left the
    /// node, so rule 1 omits its action, and the spec sees only a `Restart`.
    ///
    /// The spec judges an early send without the omitted actions. So a heartbeat passes, and an
    /// acknowledgement fails if the spec requires its record. A correct early send is rejected too if the
    /// spec needs an omitted action to allow it; set this constant then.
    const TELLS_SYNCS: bool = false;

    /// The constant of the trace spec that holds the set of Byzantine nodes, if it has one. The spec follows
    /// only correct nodes, and [`actions`](Self::actions) gets each sender as the node that it claims to be,
    /// even if it is a second copy of that node.
    const LIARS: Option<&'static str> = None;

    /// Returns the module that defines this action, for a spec that has several.
    fn module_of(action: &str) -> &'static str {
        let _ = action;
        Self::SPEC.rsplit('/').next().unwrap_or(Self::SPEC)
    }

    /// Returns why the trace spec cannot follow the runs of a cluster with this configuration; `None` if it
    /// can.
    ///
    /// By default, it can follow only clusters with the default configuration.
    fn unsupported_reason(config: &ConfigOf<Self>, nodes: u32) -> Option<&'static str> {
        (*config != Self::config(nodes)).then_some("its nodes do not have the default configuration")
    }

    /// Returns why the trace spec cannot follow a run in which a client makes this request; `None` if it can.
    fn unsupported_request_reason(request: &<Self::Node as Node>::Request) -> Option<&'static str> {
        let _ = request;
        None
    }

    /// Returns the constants of the trace spec for this cluster. Arrays stand for sets. The constant `Trace`
    /// is added later.
    fn constants(config: &ConfigOf<Self>, nodes: u32) -> Vec<(&'static str, Json)> {
        let _ = config;
        vec![("Server", json!(names(nodes)))]
    }

    /// Returns the constants of a trace spec that also depend on the run, such as on the keys that it uses.
    fn constants_of_run(
        config: &ConfigOf<Self>,
        nodes: u32,
        actions: &[(u64, Json)],
    ) -> Vec<(&'static str, Json)> {
        let _ = actions;
        Self::constants(config, nodes)
    }

    /// Returns the spec actions of a step in the order of its effects, each with the index of the effect that
    /// reports it.
    ///
    /// An action is an object with the spec action's name in `action`, and its arguments. The optional `m` is
    /// the handled message, as it appears in the spec's `msgs`. The caller adds `node` and `post`, and
    /// reports a boot as `Restart` before these actions. Arrays become sequences, objects become records,
    /// and `{"$set": […]}` becomes a set. TLA+ has no null.
    ///
    /// A step that changes `post` without an action is reported as `Look`. A lost disk is reported as `Wipe`,
    /// with `node` and without `post`, while the node is down. The trace spec must then reset the node's
    /// durable variables.
    ///
    /// An action owns the first record from its index on, unless an output or another action comes first. A
    /// crash that loses this record undoes the action. Other records need no action, so a spec may cover only
    /// a part of the state.
    fn actions(step: &NodeStep<'_, Self::Node>) -> Vec<(usize, Json)>;

    /// Returns the state of a node after a step: an object whose fields the trace spec compares with its own.
    /// Null if there is nothing to compare, because the spec covers less than the view shows.
    fn post_state(view: &<Self::Node as Node>::View) -> Json {
        let _ = view;
        // A default of `Null` would let every run pass without a comparison.
        panic!("{} must implement `Conforms::post_state`", Self::NAME)
    }

    /// Returns the fields of [`post_state`](Self::post_state) that follow from a node's records. After each
    /// step they are compared with the view, and so with the spec. By default there are none.
    fn on_disk(disk: &<Self::Node as Node>::Durable) -> Json {
        let _ = disk;
        Json::Null
    }

    /// Returns a checker for the contents of records and replies, which the spec does not model. By default
    /// they are not checked.
    fn judge() -> Option<Box<dyn Judge<Self::Node>>> {
        None
    }

    /// Returns the maximum message delay, if the algorithm needs a synchronous network. If the spec rejects a
    /// step after a message was lost or took longer, the rejection does not count against the code.
    fn synchrony(config: &ConfigOf<Self>) -> Option<Duration> {
        let _ = config;
        None
    }

    /// Puts the actions of a run into the order that the spec expects, if that is not the order in which they
    /// happened.
    fn postprocess(actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        actions
    }
}

/// The input and the effects of one step of a node.
#[derive(Debug)]
pub struct NodeStep<'a, N: Node> {
    /// The node that took the step.
    pub node: NodeId,
    /// The input that the node handled, or `None` for a boot.
    pub input: Option<&'a Input<N>>,
    /// The effects of the step, in order.
    pub effects: &'a [Effect<N>],
    /// The node's view before this step; `None` if the node booted, or if [`Conforms::post_state`] has
    /// nothing to compare.
    pub before: Option<&'a N::View>,
}

impl<'a, N: Node> NodeStep<'a, N> {
    /// Returns the events that start an action, each with its index among the effects and the action's name.
    pub fn events(&self) -> impl Iterator<Item = (usize, &'static str, &'a N::Event)> + use<'a, N> {
        self.effects.iter().enumerate().filter_map(|(at, effect)| match effect {
            Effect::Event(event) => Some((at, event.action()?, event)),
            _ => None,
        })
    }

    /// Returns the responses to clients that belong to the action of the event at index `at`.
    pub fn results(&self, at: usize) -> impl Iterator<Item = (Caller, &'a N::Response)> + use<'a, N> {
        let is_in_same_action =
            |effect: &&Effect<N>| !matches!(effect, Effect::Event(event) if event.action().is_some());
        self.effects.iter().skip(at + 1).take_while(is_in_same_action).filter_map(|effect| match effect {
            Effect::Reply(caller, Answer::Done(response)) => Some((*caller, response)),
            _ => None,
        })
    }
}

/// Lists the ids of the reads that an action answers in its field `answered`, if there are any. The trace
/// spec then checks that the node is allowed to answer each of them.
pub fn add_answered_reads(action: &mut Json, ids: impl Iterator<Item = Json>) {
    let ids: Vec<Json> = ids.collect();
    if !ids.is_empty() {
        action["answered"] = json!({ "$set": ids });
    }
}

/// Marks the first `ClientRequest` of each call as `first`, which spares the trace spec a search of the whole
/// log.
pub fn with_first_calls(mut actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
    let mut calls = BTreeSet::new();
    for (_, action) in &mut actions {
        if action["action"] == "ClientRequest" && calls.insert(action["call"].to_string()) {
            action["first"] = json!(true);
        }
    }
    actions
}

/// Returns an id for a read, made of its call and the node that its client contacted.
pub fn read_id(Caller { client, number, via }: Caller) -> String {
    format!("{client}#{number}@{via}")
}

/// Returns whether `ids` is exactly n1, n2, … for a cluster of this size.
pub fn are_all_nodes(ids: &[NodeId], nodes: u32) -> bool {
    ids.iter().copied().eq((1..=nodes).map(NodeId))
}

/// Returns the names that traces and specs use for the nodes of a cluster.
pub fn names(nodes: u32) -> Vec<String> {
    (1..=nodes).map(|node| NodeId(node).to_string()).collect()
}

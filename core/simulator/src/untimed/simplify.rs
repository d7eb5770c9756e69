//! The passes of the shrinker that make a failing list of actions easy to read: a smaller cluster, fewer
//! clients, lower ids, and messages that arrive soon after they were sent.
//!
//! Each pass proposes candidate lists for a cluster of `nodes` nodes. `keep_if_failing` executes a candidate,
//! skips the actions that cannot happen, and replaces `actions` if the same violation occurs.
//! `keep_if_failing_unskipped` also requires that no action was skipped.
use std::collections::BTreeMap;

use synod_protocol::{ClientId, NodeId, Place};

use super::interning::InternedAction;
use super::shrinker::Shrinker;
use super::{Action, Address};

/// Lets all requests arrive at once, so that they need no delivery of their own.
pub(super) fn merge_all_request_deliveries(
    shrinker: &mut Shrinker<'_>,
    nodes: u32,
    actions: &mut Vec<InternedAction>,
) {
    let mut at_once = actions.clone();
    at_once.retain(|action| match action {
        Action::Deliver(address) => address.kind != Address::REQUEST,
        _ => true,
    });
    for action in &mut at_once {
        set_arrives_at_once(action);
    }
    shrinker.keep_if_failing(nodes, actions, at_once);
}

/// Makes the action that sends a client's request also deliver it.
fn set_arrives_at_once(action: &mut InternedAction) {
    if let Action::Request { arrives, .. } | Action::Retry { arrives, .. } = action {
        *arrives = true;
    }
}

/// Merges each request and its separate delivery into one action. That action is tried at the position of the
/// delivery first, and then at that of the send.
pub(super) fn merge_each_request_delivery(
    shrinker: &mut Shrinker<'_>,
    nodes: u32,
    actions: &mut Vec<InternedAction>,
) {
    let mut send_index = 0;
    while send_index < actions.len() && !shrinker.is_budget_spent() {
        if let Some(arrival) = delivery_index(actions, send_index) {
            let mut call = actions[send_index].clone();
            set_arrives_at_once(&mut call);
            for (index, removed) in [(arrival, send_index), (send_index, arrival)] {
                let mut candidate = actions.clone();
                candidate[index] = call.clone();
                candidate.remove(removed);
                if shrinker.keep_if_failing_unskipped(nodes, actions, candidate) {
                    break;
                }
            }
        }
        send_index += 1;
    }
}

/// Returns the index of the action that delivers the request which this one sends.
fn delivery_index(actions: &[InternedAction], send_index: usize) -> Option<usize> {
    let (Action::Request { client, via, arrives: false, .. } | Action::Retry { client, via, arrives: false }) =
        &actions[send_index]
    else {
        return None;
    };
    let link = (Place::Client(*client), Place::Node(*via));
    let is_arrival = |action: &InternedAction| match action {
        Action::Deliver(address) => (address.from, address.to) == link && address.kind == Address::REQUEST,
        _ => false,
    };
    actions[send_index..].iter().position(is_arrival).map(|offset| send_index + offset)
}

/// Replaces a crash and its restart by another enabled action. Often the crash only clears volatile state
/// that a message or a timer would clear as well.
pub(super) fn replace_crashes(shrinker: &mut Shrinker<'_>, nodes: u32, actions: &mut Vec<InternedAction>) {
    if actions.len() > MAX_LENGTH_TO_REPLACE_CRASHES {
        return;
    }
    let mut at = 0;
    while at < actions.len() && !shrinker.is_budget_spent() {
        if !replace_crash(shrinker, nodes, actions, at) {
            at += 1;
        }
    }
}

/// Longer lists have too many positions and enabled actions to try.
const MAX_LENGTH_TO_REPLACE_CRASHES: usize = 100;

/// Tries to replace the crash at `at` and its restart by one other action. Returns whether the list still
/// fails, and was changed.
fn replace_crash(
    shrinker: &mut Shrinker<'_>,
    nodes: u32,
    actions: &mut Vec<InternedAction>,
    at: usize,
) -> bool {
    let Action::Crash { node, .. } = actions[at] else { return false };
    let is_restart =
        |action: &InternedAction| matches!(action, Action::Boot { node: other } if *other == node);
    let Some(boot) = actions[at..].iter().position(is_restart).map(|offset| at + offset) else {
        return false;
    };

    let mut without_crash = actions.clone();
    without_crash.remove(boot);
    without_crash.remove(at);
    // Try each enabled action in the place of the crash, and then in that of the boot, which has moved up by
    // one.
    for index in [at, boot - 1] {
        for replacement in shrinker.runner.enabled_after(nodes, &without_crash[..index]) {
            let mut candidate = without_crash.clone();
            candidate.insert(index, replacement);
            if shrinker.keep_if_failing(nodes, actions, candidate) {
                return true;
            }
        }
    }
    false
}

/// Replaces a request and its retry by one request, to the node that the retry went to.
pub(super) fn merge_retries(shrinker: &mut Shrinker<'_>, nodes: u32, actions: &mut Vec<InternedAction>) {
    let mut at = 0;
    while let Some(action) = actions.get(at) {
        at += 1;
        let Action::Retry { client: retrying_client, via, .. } = *action else { continue };
        let first = actions[..at].iter().rposition(
            |action| matches!(action, Action::Request { client, .. } if *client == retrying_client),
        );
        let Some(first) = first else { continue };

        let mut candidate = actions.clone();
        let mut request = candidate.remove(first);
        if let Action::Request { via: asked, arrives, .. } = &mut request {
            *asked = via;
            *arrives = true;
        }
        // The retry was at `at - 1`, and the removal has moved it forward by one.
        candidate[at - 2] = request;
        if shrinker.keep_if_failing(nodes, actions, candidate) {
            at = 0;
        }
    }
}

/// Finds the smallest subset of the cluster in which the list still fails.
pub(super) fn smaller_cluster(
    shrinker: &mut Shrinker<'_>,
    nodes: &mut u32,
    actions: &mut Vec<InternedAction>,
) {
    let mut subsets = NodeSet::smaller_than(*nodes);
    subsets.retain(|subset| subset.size() >= shrinker.runner.min_nodes());
    subsets.sort_by_key(|subset| subset.size());

    for subset in subsets {
        let size = subset.size();
        // The id of an old disk stays in every subset, and so still follows the last node.
        let subset = old_disk_id(*nodes, actions).map_or(subset, |id| subset.with(id));
        let actions_of_subset = actions.iter().filter(|action| action.nodes().all(|id| subset.contains(id)));
        let candidate: Vec<_> = actions_of_subset
            .map(|action| action.renamed(|id| NodeId(subset.rank(id)), |client| client))
            .collect();

        if candidate.is_empty() {
            continue;
        }
        if shrinker.keep_if_failing(size, actions, candidate.clone())
            || try_moving_one_action_earlier(shrinker, size, actions, &candidate)
        {
            *nodes = size;
            return;
        }
    }
}

/// A set of the nodes n1 to n32, with one bit for each.
#[derive(Clone, Copy)]
struct NodeSet(u32);

impl NodeSet {
    /// Returns all proper subsets of a small cluster. A large one has too many, so there each set leaves out
    /// one node.
    fn smaller_than(nodes: u32) -> Vec<NodeSet> {
        const SMALL_CLUSTER: u32 = 9;
        let bits = (1..=nodes.min(u32::BITS)).map(|id| NodeSet::bit(NodeId(id)));
        let all: u32 = bits.clone().sum();
        if nodes <= SMALL_CLUSTER {
            (1..all).map(NodeSet).collect()
        } else {
            bits.map(|left_out| NodeSet(all & !left_out)).collect()
        }
    }

    fn bit(id: NodeId) -> u32 {
        1 << (id.0 - 1)
    }

    fn size(self) -> u32 {
        self.0.count_ones()
    }

    fn contains(self, id: NodeId) -> bool {
        id.0 <= u32::BITS && self.0 & NodeSet::bit(id) != 0
    }

    fn with(self, id: NodeId) -> NodeSet {
        if id.0 <= u32::BITS { NodeSet(self.0 | NodeSet::bit(id)) } else { self }
    }

    /// Returns the position of a member in the set, counted from 1.
    fn rank(self, member: NodeId) -> u32 {
        let lower_ids = NodeSet::bit(member) - 1;
        (self.0 & lower_ids).count_ones() + 1
    }
}

/// Returns the id after the last node's, if the list replaces a disk. A run may boot the old disk again under
/// that id, as an extra node beside its replacement.
fn old_disk_id(nodes: u32, actions: &[InternedAction]) -> Option<NodeId> {
    actions.iter().any(|action| matches!(action, Action::Wipe { .. })).then_some(NodeId(nodes + 1))
}

/// Tries the list with one action moved earlier. A smaller cluster reaches a quorum sooner, so a message that
/// arrived in time in the larger one may now arrive too late.
fn try_moving_one_action_earlier(
    shrinker: &mut Shrinker<'_>,
    nodes: u32,
    actions: &mut Vec<InternedAction>,
    list: &[InternedAction],
) -> bool {
    if list.len() > MAX_LENGTH_TO_MOVE_ACTIONS {
        return false;
    }
    for from in 1..list.len() {
        for to in 0..from {
            let mut candidate = list.to_vec();
            candidate[to..=from].rotate_right(1);
            if shrinker.keep_if_failing(nodes, actions, candidate) {
                return true;
            }
        }
    }
    false
}

/// Longer lists have too many such moves.
const MAX_LENGTH_TO_MOVE_ACTIONS: usize = 40;

/// Tries simpler forms of each action.
pub(super) fn simplify_actions(shrinker: &mut Shrinker<'_>, nodes: u32, actions: &mut Vec<InternedAction>) {
    for index in 0..actions.len() {
        for simpler in simpler_forms(actions, index) {
            let Some(action) = actions.get(index) else { return };
            if simpler == *action {
                continue;
            }
            let mut candidate = actions.clone();
            candidate[index] = simpler;
            shrinker.keep_if_failing_unskipped(nodes, actions, candidate);
        }
    }
}

fn simpler_forms(actions: &[InternedAction], index: usize) -> Vec<InternedAction> {
    let first_client = actions.iter().find_map(Action::client).unwrap_or(ClientId(1));
    let mut forms = Vec::new();
    match &actions[index] {
        Action::Deliver(address) => {
            // `older: 0` selects the newest packet of its kind, and `again: false` leaves no duplicate in
            // flight. Each form that still fails replaces the one before, so the simplest comes last.
            forms.push(Action::Deliver(Address { older: 0, ..address.clone() }));
            forms.push(Action::Deliver(Address { again: false, ..address.clone() }));
            forms.push(Action::Deliver(Address { older: 0, again: false, ..address.clone() }));
        }
        Action::Crash { node, lose } => {
            forms.extend((0..(*lose).min(4)).map(|lose| Action::Crash { node: *node, lose }));
        }
        Action::Request { via, request, .. } => {
            // The request stays as it is, because a reader tells writes apart by their values.
            forms.push(Action::Request { client: first_client, via: *via, request: *request, arrives: true });
        }
        _ => {}
    }
    forms
}

/// Moves each delivery as close to its send as possible while the list still fails.
pub(super) fn deliver_early(shrinker: &mut Shrinker<'_>, nodes: u32, actions: &mut Vec<InternedAction>) {
    if actions.len() > MAX_LENGTH_TO_DELIVER_EARLY {
        return;
    }
    for from in 1..actions.len() {
        if !matches!(actions[from], Action::Deliver(_)) {
            continue;
        }
        for to in 0..from {
            let mut candidate = actions.clone();
            candidate[to..=from].rotate_right(1);
            if shrinker.keep_if_failing_unskipped(nodes, actions, candidate) {
                break;
            }
        }
    }
}

/// Longer lists are too long to read anyway.
const MAX_LENGTH_TO_DELIVER_EARLY: usize = 64;

/// Renames nodes and clients, so that those which come first are n1 and c1.
pub(super) fn renumber(shrinker: &mut Shrinker<'_>, nodes: u32, actions: &mut Vec<InternedAction>) {
    let mut node_names: BTreeMap<NodeId, NodeId> = BTreeMap::new();
    let mut client_names: BTreeMap<ClientId, ClientId> = BTreeMap::new();
    let old_disk = old_disk_id(nodes, actions);
    for action in actions.iter() {
        for id in action.nodes().filter(|id| Some(*id) != old_disk) {
            let next = NodeId(node_names.len() as u32 + 1);
            node_names.entry(id).or_insert(next);
        }
        if let Some(client) = action.client() {
            let next = ClientId(client_names.len() as u32 + 1);
            client_names.entry(client).or_insert(next);
        }
    }

    for id in (1..=nodes).map(NodeId) {
        let next = NodeId(node_names.len() as u32 + 1);
        node_names.entry(id).or_insert(next);
    }

    let node = |id: NodeId| node_names.get(&id).copied().unwrap_or(id);
    let client = |id: ClientId| client_names.get(&id).copied().unwrap_or(id);
    let candidate: Vec<_> = actions.iter().map(|action| action.renamed(node, client)).collect();
    if candidate != *actions {
        shrinker.keep_if_failing_unskipped(nodes, actions, candidate);
    }
}

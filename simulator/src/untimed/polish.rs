//! Makes a short list easy to read: a smaller cluster, fewer clients, lower names, and messages that arrive soon after they were
//! sent.
//!
//! These are passes of the shrinker for failing lists of actions. `search.adopt` runs a candidate on a cluster of `nodes` nodes, and
//! keeps it if it ends in the same violation. `adopt_whole` also requires that no action is skipped. An `Address` names a packet in
//! flight by its link, its kind, and either its content's digest or its age: how many such packets are newer.
use std::cell::RefCell;
use std::collections::BTreeMap;

use synod_protocol::{ClientId, Node, NodeId, Place};

use super::search::Search;
use super::symbols::SymbolicAction;
use super::{Action, Address, Chance, World};
use crate::DynObserver;

/// Lets all requests arrive at once, so that they need no delivery of their own.
pub(super) fn arrive_at_once(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    let mut at_once = actions.clone();
    at_once.retain(|action| match action {
        Action::Deliver(address) => address.kind != Address::REQUEST,
        _ => true,
    });
    at_once.iter_mut().for_each(arrive);
    search.adopt(nodes, actions, at_once);
}

fn arrive(action: &mut SymbolicAction) {
    if let Action::Request { arrives, .. } | Action::Retry { arrives, .. } = action {
        *arrives = true;
    }
}

/// Lets each request arrive at once that has a delivery of its own: when it is delivered, or else when it is sent.
pub(super) fn arrive_each(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    let mut sent = 0;
    while sent < actions.len() && !search.is_over() {
        if let Some(arrival) = arrival(actions, sent) {
            let mut call = actions[sent].clone();
            arrive(&mut call);
            for (index, gone) in [(arrival, sent), (sent, arrival)] {
                let mut candidate = actions.clone();
                candidate[index] = call.clone();
                candidate.remove(gone);
                if search.adopt_whole(nodes, actions, candidate) {
                    break;
                }
            }
        }
        sent += 1;
    }
}

/// Returns the index of the action that delivers the request which this one sends.
fn arrival(actions: &[SymbolicAction], sent: usize) -> Option<usize> {
    let (Action::Request { client, via, arrives: false, .. } | Action::Retry { client, via, arrives: false }) =
        &actions[sent]
    else {
        return None;
    };
    let link = (Place::Client(*client), Place::Node(*via));
    let is_arrival = |action: &SymbolicAction| match action {
        Action::Deliver(address) => (address.from, address.to) == link && address.kind == Address::REQUEST,
        _ => false,
    };
    actions[sent..].iter().position(is_arrival).map(|offset| sent + offset)
}

/// Replaces a crash and its restart by another enabled action. Often the crash only makes a node forget what a message or a timer would end
/// as well.
pub(super) fn without_crashes(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    if actions.len() > WITHOUT_CRASHES_UP_TO {
        return;
    }
    let mut at = 0;
    while at < actions.len() && !search.is_over() {
        if !replace_crash(search, nodes, actions, at) {
            at += 1;
        }
    }
}

/// Longer lists have too many positions and enabled actions to try.
const WITHOUT_CRASHES_UP_TO: usize = 100;

fn replace_crash(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>, at: usize) -> bool {
    let Action::Crash { node, .. } = actions[at] else { return false };
    let is_back = |action: &SymbolicAction| matches!(action, Action::Boot { node: other } if *other == node);
    let Some(boot) = actions[at..].iter().position(is_back).map(|offset| at + offset) else { return false };
    let mut without = actions.clone();
    without.remove(boot);
    without.remove(at);
    for index in [at, boot - 1] {
        for instead in search.runner.possible(nodes, &without[..index]) {
            let mut candidate = without.clone();
            candidate.insert(index, instead);
            if search.adopt(nodes, actions, candidate) {
                return true;
            }
        }
    }
    false
}

/// Makes a call that is tried at several nodes only at the last one.
pub(super) fn ask_once(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    let mut at = 0;
    while let Some(action) = actions.get(at) {
        at += 1;
        let Action::Retry { client: retries, via, .. } = *action else { continue };
        let first = actions[..at]
            .iter()
            .rposition(|action| matches!(action, Action::Request { client, .. } if *client == retries));
        let Some(first) = first else { continue };
        let mut candidate = actions.clone();
        let mut request = candidate.remove(first);
        if let Action::Request { via: asked, arrives, .. } = &mut request {
            *asked = via;
            *arrives = true;
        }
        // The retry was at `at - 1`, and the removal has moved it forward by one.
        candidate[at - 2] = request;
        if search.adopt(nodes, actions, candidate) {
            at = 0;
        }
    }
}

/// Replaces addresses by content with addresses by age, which can be written to a file.
pub fn named_by_age<N: Node>(nodes: u32, config: N::Config, actions: &mut [Action<N>]) {
    let nobody = RefCell::new(());
    World::<N, DynObserver<'_, N>>::with_chance(nodes, config, &nobody, Chance::of(&*actions))
        .name_by_age(actions);
}

impl<N: Node> World<N, DynObserver<'_, N>> {
    /// Carries the actions out, and renames their addresses as [`named_by_age`] does.
    pub fn name_by_age(mut self, actions: &mut [Action<N>]) {
        for action in actions {
            let meant = action.clone();
            if let Action::Deliver(address) | Action::Drop(address) = action {
                address.older = self.age(address).unwrap_or(0);
                address.digest = None;
            }
            self.act(&meant);
        }
    }
}

/// Finds the smallest part of the cluster in which the list still fails.
pub(super) fn smaller_cluster(search: &mut Search<'_>, nodes: &mut u32, actions: &mut Vec<SymbolicAction>) {
    // A part is a subset of the nodes, as a bit mask. A big cluster has too many, so there one node at a time is left out.
    let is_small = *nodes <= 9;
    let mut parts: Vec<u32> = (1..(1u32 << (*nodes).min(31)) - 1)
        .take_while(|_| is_small)
        .filter(|part| part.count_ones() < *nodes)
        .collect();
    if !is_small {
        let all = u32::MAX.checked_shr(32 - (*nodes).min(32)).unwrap_or(u32::MAX);
        parts.extend((0..(*nodes).min(32)).map(|left_out| all & !(1 << left_out)));
    }
    parts.retain(|part| part.count_ones() >= search.runner.least_nodes());
    parts.sort_by_key(|part| part.count_ones());
    for part in parts {
        let size = part.count_ones();
        // The place of an old disk stays in every part, and so still follows the last node.
        let part = part | old_disk_place(*nodes, actions).and_then(|_| 1u32.checked_shl(*nodes)).unwrap_or(0);
        let is_in = |id: NodeId| part & (1 << (id.0 - 1)) != 0;
        // A node's new id is its rank within the part.
        let name =
            |id: NodeId| NodeId((part & ((1u32 << (id.0 - 1)) | ((1u32 << (id.0 - 1)) - 1))).count_ones());
        let within = actions.iter().filter(|action| action.nodes().all(is_in));
        let candidate: Vec<_> = within.map(|action| action.renamed(name, |client| client)).collect();
        if candidate.is_empty() {
            continue;
        }
        if search.adopt(size, actions, candidate.clone()) || one_moved(search, size, actions, &candidate) {
            *nodes = size;
            return;
        }
    }
}

/// Returns the place at which an old disk may boot, if the list replaces a disk.
fn old_disk_place(nodes: u32, actions: &[SymbolicAction]) -> Option<NodeId> {
    actions.iter().any(|action| matches!(action, Action::Wipe { .. })).then_some(NodeId(nodes + 1))
}

/// Tries the list with one action moved forward. With fewer nodes a quorum is reached sooner, so that a message may come too
/// late that came in time before.
fn one_moved(
    search: &mut Search<'_>,
    nodes: u32,
    actions: &mut Vec<SymbolicAction>,
    list: &[SymbolicAction],
) -> bool {
    if list.len() > MOVED_UP_TO {
        return false;
    }
    for from in 1..list.len() {
        for to in 0..from {
            let mut candidate = list.to_vec();
            candidate[to..=from].rotate_right(1);
            if search.adopt(nodes, actions, candidate) {
                return true;
            }
        }
    }
    false
}

/// Longer lists have too many such moves.
const MOVED_UP_TO: usize = 40;

/// Tries simpler forms of each action.
pub(super) fn simplify_actions(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    for index in 0..actions.len() {
        for plain in simpler_forms(actions, index) {
            let Some(action) = actions.get(index) else { return };
            if plain == *action {
                continue;
            }
            let mut candidate = actions.clone();
            candidate[index] = plain;
            search.adopt_whole(nodes, actions, candidate);
        }
    }
}

fn simpler_forms(actions: &[SymbolicAction], index: usize) -> Vec<SymbolicAction> {
    let first_client = actions.iter().find_map(Action::client).unwrap_or(ClientId(1));
    let mut forms = Vec::new();
    match &actions[index] {
        Action::Deliver(address) => {
            // Each form that still fails replaces the one before, so the simplest comes last.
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
pub(super) fn deliver_early(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    if actions.len() > DELIVERED_EARLY_UP_TO {
        return;
    }
    for from in 1..actions.len() {
        if !matches!(actions[from], Action::Deliver(_)) {
            continue;
        }
        for to in 0..from {
            let mut candidate = actions.clone();
            candidate[to..=from].rotate_right(1);
            if search.adopt_whole(nodes, actions, candidate) {
                break;
            }
        }
    }
}

/// Longer lists are too long to read anyway.
const DELIVERED_EARLY_UP_TO: usize = 64;

/// Renames nodes and clients, so that those which come first are n1 and c1.
pub(super) fn renumber(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    let mut node_names: BTreeMap<NodeId, NodeId> = BTreeMap::new();
    let mut client_names: BTreeMap<ClientId, ClientId> = BTreeMap::new();
    let old_disk = old_disk_place(nodes, actions);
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
        search.adopt_whole(nodes, actions, candidate);
    }
}

//! The search's input: each client's operations with their objects, and the known facts.
//!
//! The search looks for a sequentially consistent order. Only registers have facts, which constrain that
//! order and rank the operations.
use super::{
    super::{
        facts::{Facts, Source},
        order::{Time, in_session_order},
        saturate::Constraints,
    },
    CustomOp,
};
use crate::{History, Op, Output, hash::FastMap, objects, sort};

pub(super) const NONE: u32 = u32::MAX;

pub(super) struct Layout<'a> {
    pub(super) clients: Vec<Vec<Call>>,
    pub(super) objects: Vec<Classes>,
    pub(super) constraints: Option<Constraints<'a>>,
    /// For each object, the number of its key in the facts.
    pub(super) keys: Vec<u32>,
}

/// The requests and responses of an object's operations.
pub(super) type Classes = Vec<(Op, Option<Output>)>;

/// One operation.
#[derive(Clone, Copy)]
pub(super) struct Call {
    pub(super) number: u32,
    pub(super) object: u32,
    /// The number of its class among those of the object.
    pub(super) class: u32,
    /// Its number among the events of the facts, or `NONE`.
    pub(super) event: u32,
    /// Whether it is unanswered and need not have taken effect.
    pub(super) is_optional: bool,
    /// The enabled operation with the lowest hint is tried first.
    pub(super) hint: i64,
    /// The operation waits for all that returned before `call`. If real time does not count, `call` is 0 and
    /// `returned` is `u64::MAX`.
    pub(super) call: u64,
    pub(super) returned: u64,
}

/// A connected component: clients and objects that share no operation with those of another part.
pub(super) struct Part {
    pub(super) clients: Vec<u32>,
    pub(super) objects: Vec<u32>,
}

impl<'a> Layout<'a> {
    /// `near` is an order of operations that the search tries first, or empty.
    pub(super) fn new(
        history: &History,
        constraints: Option<Constraints<'a>>,
        time: Time,
        near: &[usize],
    ) -> Self {
        // Number the objects, and the classes within each.
        let mut objects_and_classes = vec![(NONE, NONE); history.len()];
        let mut objects = Vec::new();
        for object in objects::split(history) {
            let task = object.task(history);
            for (interval, &number) in task.intervals.iter().zip(&object.operations) {
                objects_and_classes[number as usize] = (objects.len() as u32, interval.class);
            }
            objects.push(task.classes);
        }

        let mut events = vec![NONE; history.len()];
        if let Some(Constraints { facts, .. }) = constraints {
            for (index, event) in (0..).zip(&facts.events) {
                events[event.number as usize] = index;
            }
        }

        let hints = places_in(near);
        let all_is_known = constraints.is_some_and(|constraints| constraints.facts.unclear.is_none());
        let mut keys = vec![NONE; objects.len()];
        let mut clients = vec![Vec::new(); history.clients()];
        for number in in_session_order(history) {
            let packed = &history.packed()[number as usize];
            let (object, class) = objects_and_classes[number as usize];
            let event = events[number as usize];
            let is_optional = packed.is_open() && event == NONE;
            if object == NONE || is_optional && all_is_known {
                // Skip unanswered reads, and unanswered writes that no operation saw: they need not have
                // taken effect.
                continue;
            }

            let mut hint = i64::try_from(packed.returned).unwrap_or(i64::MAX);
            if let Some(Constraints { facts, saturated }) = constraints
                && event != NONE
            {
                keys[object as usize] = facts.get(event).key;
                hint = saturated.ranks[event as usize];
            }
            if !near.is_empty() {
                hint = hints.get(&(number as usize)).copied().unwrap_or(i64::MAX);
            }

            let (call, returned) = match time {
                Time::Ignored => (0, u64::MAX),
                Time::Kept => (packed.call, packed.returned),
            };
            let call = Call { number, object, class, event, is_optional, hint, call, returned };
            clients[packed.client as usize].push(call);
        }
        Layout { clients, objects, constraints, keys }
    }

    /// Returns the layout of the operations of a custom model, for which there are no facts.
    pub(super) fn of(operations: &[CustomOp], near: &[usize], objects: usize) -> Layout<'static> {
        let hints = places_in(near);
        let mut in_turn = operations.to_vec();
        sort::by_key(&mut in_turn, |operation| operation.span.turn(operation.number as usize));

        let mut indices = FastMap::<u64, usize>::default();
        let mut clients: Vec<Vec<Call>> = Vec::new();
        for CustomOp { number, span, object, class } in in_turn {
            let index = *indices.entry(span.client).or_insert(clients.len());
            if index == clients.len() {
                clients.push(Vec::new());
            }
            clients[index].push(Call {
                number,
                object,
                class,
                event: NONE,
                is_optional: span.returned == u64::MAX,
                hint: hints.get(&(number as usize)).copied().unwrap_or(i64::MAX),
                call: span.call,
                returned: span.returned,
            });
        }
        let keys = vec![NONE; objects];
        let objects = vec![Classes::new(); objects];
        Layout { clients, objects, constraints: None, keys }
    }

    /// Returns the parts that have no client and no object in common, in the order of their first clients.
    pub(super) fn parts(&self) -> Vec<Part> {
        // A client joins all objects that it uses.
        let mut leader = (0..self.objects.len() as u32).collect::<Vec<_>>();
        for calls in &self.clients {
            for pair in calls.windows(2) {
                let one = find(&mut leader, pair[0].object);
                let other = find(&mut leader, pair[1].object);
                leader[one as usize] = other;
            }
        }

        let mut indices = FastMap::<u32, usize>::default();
        let mut parts = Vec::new();
        for (client, calls) in (0..).zip(&self.clients) {
            let Some(first) = calls.first() else { continue };
            let index = *indices.entry(find(&mut leader, first.object)).or_insert_with(|| {
                parts.push(Part { clients: Vec::new(), objects: Vec::new() });
                parts.len() - 1
            });
            parts[index].clients.push(client);
        }

        for object in 0..self.objects.len() as u32 {
            if let Some(&index) = indices.get(&find(&mut leader, object)) {
                parts[index].objects.push(object);
            }
        }
        parts
    }

    /// Returns the node that an event reads: a write, or the initial value of its key, whose number follows
    /// those of all events.
    pub(super) fn source(facts: &Facts, event: u32) -> Option<u32> {
        let event = facts.get(event);
        match event.source? {
            Source::Event(write) => Some(write),
            Source::Initial => Some(facts.len() + event.key),
            Source::Nobody => None,
        }
    }
}

/// Returns where each operation stands in an order.
fn places_in(order: &[usize]) -> FastMap<usize, i64> {
    order.iter().copied().zip(0..).collect()
}

/// Returns the root of a node in a union-find forest, with path halving.
fn find(leader: &mut [u32], mut node: u32) -> u32 {
    while leader[node as usize] != node {
        leader[node as usize] = leader[leader[node as usize] as usize];
        node = leader[node as usize];
    }
    node
}

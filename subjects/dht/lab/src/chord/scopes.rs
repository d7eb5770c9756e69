//! The model checker's scopes for Chord, and the invariants that it checks at each step.
//!
//! The ring's invariants assume that the members of the base never fail.
use synod_dht::{
    ChordEvent, Config, Request, Timer, point_of,
    watch::{self, ONE_RING, ORDERED_LISTS, PRINCIPALS, SINGLE_HOLDER},
};
use synod_model_check::{Budget, Moment, Opening, Scope, Search, Seen, Watch};
use synod_protocol::{Algorithm as _, NodeId, Violation};

use super::{Chord, ChordNode};
use crate::explore::Explored;

/// The key of the scopes' clients.
const X: u64 = 0;

/// The order on the circle is n1, n4, n5, n2, n3, and the key x lies right before n3.
fn scope(name: &'static str, about: &'static str, nodes: u32, budget: Budget) -> Scope<ChordNode> {
    // These are the positions of n1, n2 and so on, on a scale that puts x at 45.
    let places = [10, 40, 50, 20, 30].into_iter().chain((60..).step_by(10)).take(nodes as usize);
    let ids = places.map(|place: u64| point_of(X).wrapping_add(place).wrapping_sub(45)).collect();
    Scope::new(name, about, nodes, Config { ids, ..Chord::config(nodes) }, budget)
}

impl Explored for Chord {
    type Memory = Memory;

    const CRASHES_SPARED_NODES: bool = true;

    fn scopes() -> Vec<Scope<ChordNode>> {
        let no_budget = Budget::default();
        let about =
            "n4 has joined and n5 wants to, in a synchronous network; one node crashes, and may come back";
        let failure = Scope {
            opening: vec![Opening::Fire(NodeId(4), Timer::Round), Opening::Settle],
            fires: |timer| *timer != Timer::FixFinger,
            due: Some(|_, _| 0),
            ..scope("failure", about, 5, Budget { timers: 3, crashes: 1, ..no_budget })
        };
        let about =
            "two nodes join between the same neighbours, and messages take any time; no node is suspected";
        let joins = Scope {
            fires: |timer| *timer == Timer::Round,
            ..scope("joins", about, 5, Budget { timers: 2, ..no_budget })
        };
        let put = |value| Request::Put { key: X, value };
        // n1 stores the first put. Then n3 joins between n2 and n1, and notifies n1, which begins to hand x
        // over.
        let mut opening = vec![Opening::Call(0, NodeId(2)), Opening::Deliver("Yours", NodeId(1))];
        opening.extend([
            Opening::Fire(NodeId(3), Timer::Round),
            Opening::Deliver("Find", NodeId(2)),
            Opening::Deliver("State", NodeId(3)),
            Opening::Deliver("AskState", NodeId(1)),
            Opening::Deliver("State", NodeId(3)),
            Opening::Deliver("Notify", NodeId(1)),
            // n1 has asked its old predecessor to stabilize at once, which is how n2 learns of n3.
            Opening::Deliver("Hurry", NodeId(2)),
            Opening::Deliver("AskState", NodeId(1)),
            Opening::Deliver("State", NodeId(2)),
            Opening::Deliver("AskState", NodeId(3)),
        ]);
        let about = "x moves to n3, which has just joined, while a put is tried again and another client puts and gets";
        let handover = Scope {
            opening,
            scripts: vec![vec![put(1)], vec![put(2), Request::Get { key: X }]],
            fires: |_| false,
            ..scope("handover", about, 3, Budget { requests: 2, retries: 1, ..no_budget })
        };
        vec![failure, joins, handover]
    }
}

const APPENDAGE: &str = "a member is outside the ring";
const ADOPTED: &str = "a member adopts a closer successor";
const DROPPED: &str = "a member drops a dead successor";
const MOVED: &str = "a key moves with its value";
const REPEATED: &str = "a put arrives again";

/// The model checker crashes members of the base too. From then on, only the store's guarantees hold.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    /// This exceeds the size of the base once one of its members has restarted.
    boots_of_base: u32,
}

impl Watch<ChordNode> for Memory {
    const ALWAYS: &'static [&'static str] = &[PRINCIPALS, ORDERED_LISTS, ONE_RING, SINGLE_HOLDER];
    const SOMETIMES: &'static [&'static str] = &[APPENDAGE, ADOPTED, DROPPED, MOVED, REPEATED];

    fn watch(&mut self, moment: &Moment<'_, ChordNode>, seen: &mut Seen) -> Result<(), Violation> {
        let node = moment.after;
        let config = moment.after.config();
        // A step without an input is a boot.
        self.boots_of_base += u32::from(moment.input.is_none() && config.is_base(moment.node));
        for event in moment.events() {
            match event {
                ChordEvent::Adopted { .. } => seen.see(ADOPTED),
                ChordEvent::Dropped { .. } => seen.see(DROPPED),
                ChordEvent::Took { keys: 1.., .. } => seen.see(MOVED),
                ChordEvent::Repeated { .. } => seen.see(REPEATED),
                _ => {}
            }
        }
        let up: Vec<_> = moment.others().map(|(_, node)| node).chain([node]).collect();
        watch::single_holder(node, &mut up.iter().copied())?;
        let base_up = up.iter().filter(|node| config.is_base(node.id())).count();
        // The ring's invariants apply only while all members of the base are up, and none has restarted.
        if self.boots_of_base != config.base || base_up != config.base as usize {
            return Ok(());
        }
        watch::one_ring(&up)?;
        // Every member has pointers, but `rings` lists only those on a cycle. Any other member points into
        // the ring from outside.
        if watch::rings(&up).concat().len() < up.iter().filter(|node| node.pointers().is_some()).count() {
            seen.see(APPENDAGE);
        }
        watch::list_is_sound(node)
    }

    fn not_checked(property: &str, search: &Search<'_>) -> Option<&'static str> {
        let reason =
            "paths on which a member of the base crashes are left out; nothing is violated on the others";
        (property != SINGLE_HOLDER && Self::ALWAYS.contains(&property) && search.budget.crashes > 0)
            .then_some(reason)
    }
}

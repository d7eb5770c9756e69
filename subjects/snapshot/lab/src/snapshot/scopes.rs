//! The model checker's scopes for snapshots.
use synod_model_check::{Budget, Moment, Opening, Scope, Search, Seen, Watch};
use synod_protocol::{Algorithm as _, NodeId, Violation};
use synod_snapshot::{Channels, Config, Marks, Pay, Request};

use super::{Event, Example, Kind, Snapshot, SnapshotNode};
use crate::explore::Explored;

impl Explored for Snapshot {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<SnapshotNode>> {
        let send = |amount| Request::Application(Pay { neighbour: 0, amount });
        let requests = |requests| Budget { requests, ..Budget::default() };
        let markers = Snapshot::config(2);
        let unordered = |marks| Config { marks, ordered: false, ..markers.clone() };
        let scope = |name, about, config: Config<Kind>, budget| Scope {
            scripts: vec![vec![Request::Snapshot], vec![send(10), send(5)]],
            ..Scope::new(name, about, config.members.len() as u32, config, budget)
        };
        let ring = Config { channels: Channels::Ring, application: Kind::Token, ..Snapshot::config(3) };
        vec![
            scope(
                "markers",
                "two accounts, two payments and a snapshot, on ordered channels",
                markers.clone(),
                requests(3),
            ),
            scope(
                "colours",
                "the same with colours, on channels without order",
                unordered(Marks::Colours),
                requests(3),
            ),
            scope(
                "overtaken",
                "markers on channels without order, which must fail",
                unordered(Marks::Markers),
                requests(3),
            ),
            Scope {
                scripts: vec![vec![Request::Snapshot], vec![Request::Snapshot]],
                ..scope(
                    "twice",
                    "two clients ask for a snapshot, of one process or of both",
                    markers.clone(),
                    requests(2),
                )
            },
            Scope {
                opening: vec![Opening::Call(1, NodeId(1))],
                scripts: vec![vec![Request::Snapshot], vec![send(1)]],
                ..scope(
                    "token",
                    "the token makes two hops in a ring of three, and any process begins a snapshot",
                    ring,
                    requests(1),
                )
            },
            Scope {
                opening: vec![Opening::Call(0, NodeId(1)), Opening::Call(1, NodeId(2))],
                ..scope(
                    "crash",
                    "n1 has begun a snapshot, n2 has paid, and one of them crashes",
                    markers.clone(),
                    Budget { crashes: 1, ..requests(0) },
                )
            },
        ]
    }
}

const COMPLETE: &str = "a snapshot is complete";
const IN_FLIGHT: &str = "a snapshot has a message in flight";

/// The invariant monitor. It is part of each explored state, because it remembers the messages that a
/// snapshot may find in flight.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory(synod_snapshot::Watch<Example>);

impl Watch<SnapshotNode> for Memory {
    const ALWAYS: &'static [&'static str] = synod_snapshot::Watch::<Example>::PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[COMPLETE, IN_FLIGHT];

    fn watch(&mut self, moment: &Moment<'_, SnapshotNode>, seen: &mut Seen) -> Result<(), Violation> {
        for event in moment.events() {
            if let Event::Complete { cut } = event {
                seen.see(COMPLETE);
                if !cut.in_flight().is_empty() {
                    seen.see(IN_FLIGHT);
                }
            }
        }
        // A step without an input is a boot.
        self.0.step(moment.after, moment.input.is_none(), moment.effects)
    }

    /// All properties but the first, exactly-once delivery, need a complete snapshot.
    fn not_checked(property: &str, search: &Search<'_>) -> Option<&'static str> {
        (Self::ALWAYS[1..].contains(&property) && !search.reached(COMPLETE))
            .then_some("no snapshot is ever complete")
    }
}

//! The model checker's scopes.
//!
//! A saga is written as its steps. Its pivot is the step before the semicolon, or else the last. Each key
//! starts with a stock of 10, so `take y 11` is refused.
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{NodeId, Violation};
use synod_transactions::saga::{Config, Marks, SagaEvent, Server, Style, invariants};

use super::{Saga, clients::parse_request};
use crate::explore::Explored;

impl Explored for Saga {
    type Memory = Checked;

    fn scopes() -> Vec<Scope<Server>> {
        let defaults = Config::new(2);
        let none = Budget::default();
        let choreographed = Config { style: Style::Choreographed, ..defaults };
        vec![
            scope(
                "small",
                "a saga with steps before and after its pivot; two timers fire, and a node crashes",
                defaults,
                Budget { timers: 2, crashes: 1, ..none },
                &["append x 1, take y 1; append x 2, give x 1"],
            ),
            scope(
                "refused",
                "the pivot is refused while another saga appends; a message comes twice",
                defaults,
                Budget { duplicates: 1, ..none },
                &["append x 1, take y 11", "append x 2, read y"],
            ),
            scope(
                "choreographed",
                "a choreography whose pivot is refused; a timer fires, and a node crashes",
                choreographed,
                Budget { timers: 1, crashes: 1, ..none },
                &["append x 1, take y 11"],
            ),
            scope(
                "marks",
                "two sagas pass two keys in opposite orders, under marks; a timer fires",
                Config { marks: Marks::All, ..defaults },
                Budget { timers: 1, ..none },
                &["append x 1, read y", "append y 2, read x"],
            ),
            scope(
                "stuck",
                "a saga takes the stock that a compensation needs",
                defaults,
                Budget { timers: 1, ..none },
                &["give x 1, take y 11", "take x 11"],
            ),
        ]
    }
}

/// Each client has called at its home when the search begins.
fn scope(
    name: &'static str,
    about: &'static str,
    config: Config,
    budget: Budget,
    sagas: &[&str],
) -> Scope<Server> {
    // Script `i` belongs to client `i + 1`, whose home is the owner of the key with that number.
    let call = |script: u8| Opening::Call(script, config.owner(u64::from(script) + 1));
    Scope {
        scripts: sagas
            .iter()
            .map(|text| vec![parse_request(text).expect("a scope's saga is well written")])
            .collect(),
        opening: (0..sagas.len() as u8).map(call).collect(),
        ..Scope::new(name, about, config.nodes, config, budget)
    }
}

const COMPLETED: &str = "a saga is completed";
const UNDONE: &str = "a step is compensated";
const BARRED: &str = "a compensation comes before its step";
const STUCK: &str = "a compensation fails";

/// The invariants need no memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Checked;

impl Watch<Server> for Checked {
    const ALWAYS: &'static [&'static str] = invariants::PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[COMPLETED, UNDONE, BARRED, STUCK];

    fn watch(&mut self, moment: &Moment<'_, Server>, seen: &mut Seen) -> Result<(), Violation> {
        for event in moment.events() {
            match event {
                SagaEvent::Undid { done: compensated, .. } => {
                    seen.see(if compensated.is_some() { UNDONE } else { BARRED })
                }
                SagaEvent::Stuck { .. } => seen.see(STUCK),
                // The flag says that the saga has ended as completed, rather than as compensated.
                _ if matches!(event.ending(), Some((_, true))) => seen.see(COMPLETED),
                _ => {}
            }
        }
        let all = || moment.others().chain([(moment.node, moment.after)]);
        let up = |id: NodeId| all().find(|(other, _)| *other == id).map(|(_, server)| server);
        invariants::check(moment.after, moment.effects, &up)
    }
}

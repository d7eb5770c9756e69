//! The model checker's scopes for epidemic replication. The checker tries every choice of a partner and every
//! toss of the coin.
use synod_gossip::rumour::{Config, Exchange, Request, RumourEvent, Timer, invariants};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{NodeId, Violation};

use super::{Rumour, RumourNode};
use crate::explore::Explored;

impl Explored for Rumour {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<RumourNode>> {
        let budget = Budget { timers: 3, requests: 1, ..Budget::default() };
        let push = Config { k: 1, ..Config::new(3) };
        let both = Config { exchange: Exchange::PushPull, coin: true, ..Config::new(2) };
        let cycles: fn(&Timer) -> bool = |timer| *timer == Timer::Cycle;
        vec![
            Scope {
                fires: cycles,
                ..deletion("push", "a deletion races the rumour of its item among three sites", push, budget)
            },
            Scope {
                fires: cycles,
                ..deletion("push-pull", "two sites push and pull, and lose interest by a coin", both, budget)
            },
            deletion(
                "crash",
                "two sites with rumours and anti-entropy; a crash loses rumours and unsynced writes",
                Config::new(2),
                Budget { crashes: 1, timers: 2, ..budget },
            ),
        ]
    }
}

/// n1 has written an item. A second client may delete it at any site.
fn deletion(name: &'static str, about: &'static str, config: Config, budget: Budget) -> Scope<RumourNode> {
    Scope {
        opening: vec![Opening::Call(0, NodeId(1))],
        scripts: vec![vec![Request::Write { key: 0, value: 1 }], vec![Request::Delete { key: 0 }]],
        ..Scope::new(name, about, config.sites, config, budget)
    }
}

const ALL: &str = "all sites hold the death certificate";
const LOST_INTEREST: &str = "a site loses interest";
const REPAIRED: &str = "anti-entropy brings an update";

/// The invariants compare a site before and after a step, so they remember nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory;

impl Watch<RumourNode> for Memory {
    const ALWAYS: &'static [&'static str] = invariants::ALL;
    const SOMETIMES: &'static [&'static str] = &[ALL, LOST_INTEREST, REPAIRED];

    fn watch(&mut self, moment: &Moment<'_, RumourNode>, seen: &mut Seen) -> Result<(), Violation> {
        let (Some(input), Some(before)) = (moment.input, moment.before) else { return Ok(()) };
        for event in moment.events() {
            match event {
                RumourEvent::LostInterest { .. } => seen.see(LOST_INTEREST),
                RumourEvent::Repaired { .. } => seen.see(REPAIRED),
                _ => {}
            }
        }
        let is_deleted = |site: &RumourNode| site.database().get(0).is_some_and(|item| item.value.is_none());
        let others = moment.others().filter(|(_, site)| is_deleted(site)).count() as u32;
        if is_deleted(moment.after) && others + 1 == before.config().sites {
            seen.see(ALL);
        }
        let site = (moment.node, before.database(), moment.after.database());
        invariants::check_step(site, input, moment.effects, &mut moment.others())
    }
}

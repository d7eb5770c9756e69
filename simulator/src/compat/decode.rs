//! Parses the simulator's settings that are stored as text in [`Config::load`], such as `client.rate`, into
//! the typed [`ExtraSettings`].
//!
//! A new field in `Config` would break its users, so newer settings share `load`, a map from names to texts,
//! with the workload's parameters. `extra` parses them all, and the other public methods parse one each.
use std::collections::BTreeMap;

use synod_protocol::{ClientId, NodeId, Time, fault::FaultKind};

use super::{kinds_without_variant, settings::parse_call};
use crate::config::names::{
    self, CALL, KEEPS_ID, MAX_OUTAGE, MAX_STEPS, OVERTIME, PROMISE, RATE, SEARCH_MEMORY, SEARCH_STEPS,
    STABLE_LEADER, THRESHOLD,
};
use crate::config::{A_YEAR, parse_duration, parse_share};
use crate::rate::Rate;
use crate::scenario::Target;
use crate::slow_links::LinkSpeed;
use crate::{Config, ExtraSettings, LivenessPromise, Moment, ScriptedCall, Strikes};

impl Config {
    /// Decodes the settings that have no field. A malformed one counts as not set, and [`Config::check`]
    /// reports it.
    #[doc(hidden)]
    pub fn extra(&self) -> ExtraSettings {
        let text = |name: &str| self.load.get(name).map(String::as_str);
        ExtraSettings {
            max_steps: text(MAX_STEPS).and_then(|steps| steps.parse().ok()),
            // This setting overrides which calls the algorithm must answer after the faults.
            liveness_promise: text(PROMISE).and_then(LivenessPromise::parse),
            // A cluster that has missed the liveness deadline may make no progress for this long.
            overtime: text(OVERTIME).and_then(parse_duration),
            // These two requirements limit the time in which no call succeeds, and forbid a change of leader.
            max_outage: text(MAX_OUTAGE).and_then(parse_duration),
            stable_leader: text(STABLE_LEADER) == Some("true"),
            clients_keep_ids: self.clients_keep_ids(),
            rate: text(RATE).and_then(Rate::parse),
            scripted_calls: self.scripted_calls(),
            schedules: self.schedules(),
            targets: self.action_targets(),
            thresholds: self.thresholds(),
            // These settings let nodes restart with different configurations.
            mixed: self.mixed(),
            search_steps: self.search_steps(),
            search_memory_mib: self.search_memory(),
            old_disk_share: text(names::OLD_DISK_SHARE).and_then(parse_share),
            large_values_share: text(names::LARGE_VALUES_SHARE).and_then(parse_share),
            value_bytes: self.value_bytes(),
            slow_links: text(names::SLOW_LINKS).and_then(LinkSpeed::parse),
        }
    }

    /// Returns whether a client that gives a call up goes on under its id, with the next number
    /// (`client.keeps_id`).
    pub fn clients_keep_ids(&self) -> bool {
        self.load.get(KEEPS_ID).is_some_and(|value| value == "true")
    }

    /// Returns whether calls arrive at the rate of the setting `client.rate`, independently of earlier calls.
    /// The safety phase then lasts for its whole time, and `clients`, `operations` and `client.think` apply
    /// only after it.
    pub fn is_open_loop(&self) -> bool {
        self.rate().is_some()
    }

    /// Returns the setting `client.rate` as it was written, if the load is an open loop.
    pub fn rate(&self) -> Option<&str> {
        self.load.get(RATE).map(String::as_str)
    }

    /// Returns the setting `client.value_bytes`: the size of the value that each call should write. The
    /// simulator only stores it for the caller, which builds the workload.
    pub fn value_bytes(&self) -> Option<usize> {
        self.load.get(names::VALUE_BYTES)?.parse().ok()
    }

    /// Returns the calls of the settings `client.call.N`. Each is made by a client of its own, at a given
    /// time and via a given node.
    pub fn scripted_calls(&self) -> Vec<ScriptedCall> {
        let calls = self.settings_with_prefix(CALL).filter_map(|(_, text)| parse_call(text));
        let to_call = |((at, via, request), nth): ((Moment, NodeId, &str), u32)| ScriptedCall {
            client: ClientId(self.clients.saturating_add(nth)),
            // A fault phase of more than a year is invalid, and a share of it could overflow before the check
            // says so.
            at: Time::ZERO.after(at.of(self.fault_phase().min(A_YEAR))),
            via,
            request: request.to_owned(),
        };
        calls.zip(1..).map(to_call).collect()
    }

    /// Returns how often and for how long each kind of fault is injected. The schedule is in
    /// `nemesis.strikes` if the enum `Fault` has a variant for the kind, and otherwise in `load`.
    fn schedules(&self) -> BTreeMap<FaultKind, Strikes> {
        let in_field = self.nemesis.strikes.iter().map(|(fault, schedule)| (fault.kind(), schedule.clone()));
        let in_text = |kind| Some((kind, Strikes::parse(self.load.get(&names::schedule(kind))?)?));
        in_field.chain(kinds_without_variant().filter_map(in_text)).collect()
    }

    /// Returns the victims, such as `follower`, that settings give to the scenario's faults, by the numbers
    /// of the rule and of its action.
    fn action_targets(&self) -> BTreeMap<(usize, usize), Target> {
        let mut targets = BTreeMap::new();
        for (rule, number) in self.scenario.iter().flat_map(|scenario| &scenario.rules).zip(1..) {
            let alternative_actions = &rule.pick;
            for action in 1..=alternative_actions.len() {
                if let Some(target) = self.target_text(number, action).and_then(Target::parse) {
                    targets.insert((number, action), target);
                }
            }
        }
        targets
    }

    /// Returns the text of the target that replaces an action's own victims (`who`). Rules and their actions
    /// count from 1.
    #[doc(hidden)]
    pub fn target_text(&self, rule: usize, action: usize) -> Option<&str> {
        self.load.get(&names::target(rule, action)).map(String::as_str)
    }

    /// Returns the values of the settings `threshold.NAME`, which override an algorithm's size thresholds so
    /// that short runs reach them.
    pub fn thresholds(&self) -> Vec<(String, usize)> {
        self.settings_with_prefix(THRESHOLD)
            .filter_map(|(name, size)| Some((name.to_owned(), size.parse().ok()?)))
            .collect()
    }

    /// Returns the value of `search.steps`, if it is set: the budget of each seed's guided search.
    #[doc(hidden)]
    pub fn search_steps(&self) -> Option<u64> {
        self.load.get(SEARCH_STEPS)?.parse().ok()
    }

    /// Returns the value of `search.memory` in MiB, if it is set.
    #[doc(hidden)]
    pub fn search_memory(&self) -> Option<u64> {
        self.load.get(SEARCH_MEMORY)?.parse().ok()
    }

    /// The setting for the share of a sweep's seeds that add a run in which a replaced disk boots again.
    #[doc(hidden)]
    pub const OLD_DISK_SHARE: &str = names::OLD_DISK_SHARE;

    pub(super) fn settings_with_prefix(&self, prefix: &'static str) -> impl Iterator<Item = (&str, &str)> {
        self.load.iter().filter_map(move |(name, value)| Some((name.strip_prefix(prefix)?, &**value)))
    }
}

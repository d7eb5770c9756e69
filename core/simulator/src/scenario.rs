//! Scenarios: a small language for scripting fault injection.
//!
//! A scenario is a list of rules. Each rule waits for its moment, picks one of its actions, carries it out,
//! and waits again. Scenarios are written in Rust, or read from TOML ([`Scenario::read`]):
//!
//! ```
//! use std::time::Duration;
//! use synod_simulator::{Action, Config, Fault, Moment, Scenario, Shape, Who};
//!
//! let s = Duration::from_secs;
//! let scenario = Scenario::new("leader hunt")
//!     .every(s(2)..s(10), [
//!         Action::new(Fault::Partition, s(1)..s(5)).shape(Shape::Ring),
//!         Action::new(Fault::Pause, s(1)..s(3)).who(Who::Favourite),
//!     ])
//!     .when("leader_has_uncommitted_entries", s(5)..s(8), [
//!         Action::new(Fault::Crash, s(1)..s(2)).who(Who::It),
//!     ])
//!     .heal_at(Moment::Share(0.8));
//! let config = Config::new(7).with_scenario(scenario.clone());
//! # let text = r#"
//! name = "leader hunt"
//! heal_at = "80%"
//!
//! [[rule]]
//! every = "2s..10s"
//! pick = [
//!     { do = "partition", shape = "ring", lasts = "1s..5s" },
//!     { do = "pause", who = "favourite", lasts = "1s..3s" },
//! ]
//!
//! [[rule]]
//! when = "leader_has_uncommitted_entries"
//! pause = "5s..8s"
//! pick = [{ do = "crash", who = "it", lasts = "1s..2s" }]
//! # "#;
//! # let predicates = &["leader_has_uncommitted_entries"];
//! # let vocabulary = synod_simulator::Vocabulary { predicates, kinds: &[] };
//! # assert_eq!(Scenario::read(text, vocabulary), Ok(scenario));
//! ```
//!
//! Rules apply during the safety phase, the part of a run in which faults are injected.
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, Nodes};

use crate::config::{Override, format_time, parse_duration};
use crate::{Config, ConfigError, Fault, Shape};

mod target;
pub use target::Target;

mod read;
pub use read::{ScenarioError, Vocabulary};

/// A plan of faults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Scenario {
    /// The title in reports. It has no effect on the run.
    pub name: String,
    /// Classes of faults that are on beside the rules, as by [`Config::with_faults`].
    pub faults: Vec<Fault>,
    /// Settings that the scenario sets, in this order ([`Config::set_knob`]). The simulator ignores those
    /// that begin with `node.`: the lab applies them to the settings of the nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub knobs: Vec<Override>,
    /// The rules run independently of each other. Errors count them from 1, and there may be up to 65,535.
    pub rules: Vec<Rule>,
    /// When all faults end, and all nodes boot that can.
    pub heal_at: Option<Moment>,
}

/// A trigger and its possible actions. A rule has at most one fault in progress.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rule {
    /// The trigger.
    pub when: When,
    /// The actions to pick from. Each is equally likely.
    pub pick: Vec<Action>,
}

/// The trigger of a [`Rule`]. A pause must be at least a microsecond.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum When {
    /// Repeatedly. The range is the time from the end of one action to the next.
    Every(Range<Duration>),
    /// Once, at this moment.
    At(Moment),
    /// As soon as the predicate holds. After the end of the action, the rule pauses, and waits for it again.
    Holds {
        /// A name among the run's [`Predicates`]. It is checked after every event.
        predicate: String,
        /// The time from the end of the action until the predicate is checked again.
        pause: Range<Duration>,
    },
}

/// A moment of the safety phase.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Moment {
    /// After this virtual time from the start of the run.
    After(Duration),
    /// After this share of the time: 0.8 is 80 %.
    Share(f64),
}

/// A fault that a [`Rule`] may inject.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Action {
    /// A fault that can be scheduled ([`Fault::striking`]), such as a crash. Continuous faults, such as loss,
    /// cannot.
    pub does: Fault,
    /// The victims. They are chosen anew each time.
    pub who: Who,
    /// The range from which the length of the fault is drawn. For a crash, that is how long the node stays
    /// down.
    pub lasts: Range<Duration>,
    /// The shape of a partition, flapping or not. `None`: any.
    pub shape: Option<Shape>,
    /// The kind of message that a filter loses. `None`: any.
    pub kind: Option<String>,
}

/// The target of an action. For a partition, this is the small side. Several nodes are a side of their own,
/// unless the action has a shape other than halves.
///
/// For a follower, a set of nodes or one link, give the scenario the setting `target.RULE.ACTION`, with both
/// counted from 1: `.knob("target.1.1", "follower")`, `"n1 n3"` or `"leader -> n2"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Who {
    /// One random node.
    Any,
    /// The leader, if the algorithm has one. While there is none, nothing happens.
    Favourite,
    /// The node for which the predicate holds.
    It,
    /// As many random nodes as leave a majority of the possible victims alone.
    Minority,
    /// A random bare majority of the possible victims.
    Majority,
    /// All possible victims. A [spared](crate::Tolerance::spared) node is one only for faults of links.
    All,
    /// This node, which must be in the cluster.
    Node(NodeId),
}

/// The prefix of the algorithm's own settings.
const NODE_PREFIX: &str = "node.";

impl Scenario {
    /// Creates a scenario without rules, faults or settings.
    pub fn new(name: impl Into<String>) -> Scenario {
        Scenario {
            name: name.into(),
            faults: Vec::new(),
            knobs: Vec::new(),
            rules: Vec::new(),
            heal_at: None,
        }
    }

    /// Enables these classes of random faults beside the rules.
    #[must_use]
    pub fn faults(mut self, faults: &[Fault]) -> Scenario {
        self.faults.extend(faults);
        self
    }

    /// Overrides a setting of the configuration. An unknown name is reported before the run begins.
    #[must_use]
    pub fn knob(mut self, name: impl Into<String>, value: impl Into<String>) -> Scenario {
        self.knobs.push((name.into(), value.into()));
        self
    }

    /// Adds a rule that injects one of the actions again and again, with a drawn pause before each.
    #[must_use]
    pub fn every(self, pause: Range<Duration>, pick: impl IntoIterator<Item = Action>) -> Scenario {
        self.rule(When::Every(pause), pick)
    }

    /// Adds a rule that injects one of the actions once. The moment must be before the end of the faults.
    #[must_use]
    pub fn at(self, moment: Moment, pick: impl IntoIterator<Item = Action>) -> Scenario {
        self.rule(When::At(moment), pick)
    }

    /// Adds a rule that injects one of the actions whenever the [predicate](Predicates) holds, with a drawn
    /// pause after each.
    #[must_use]
    pub fn when(
        self,
        predicate: impl Into<String>,
        pause: Range<Duration>,
        pick: impl IntoIterator<Item = Action>,
    ) -> Scenario {
        self.rule(When::Holds { predicate: predicate.into(), pause }, pick)
    }

    /// Ends all faults at this moment, which must be before the end of the safety phase.
    #[must_use]
    pub fn heal_at(mut self, moment: Moment) -> Scenario {
        self.heal_at = Some(moment);
        self
    }

    fn rule(mut self, when: When, pick: impl IntoIterator<Item = Action>) -> Scenario {
        self.rules.push(Rule { when, pick: pick.into_iter().collect() });
        self
    }

    /// Returns whether a rule uses this class of faults.
    pub(crate) fn uses_fault(&self, fault: Fault) -> bool {
        self.rules.iter().flat_map(|rule| &rule.pick).any(|action| action.does == fault)
    }

    /// # Errors
    /// Fails if an action has no possible target, if a rule could fire endlessly at one instant, or if a run
    /// never reaches a moment.
    pub(crate) fn check(&self, config: &Config) -> Result<(), ConfigError> {
        for (name, value) in self.knobs.iter().filter(|(name, _)| !name.starts_with(NODE_PREFIX)) {
            Config::new(0).set_knob(name, value)?;
        }
        self.check_moments(config.fault_phase())?;

        for (rule, number) in self.rules.iter().zip(1..) {
            rule.check_victims(number, config)?;
            rule.check_actions_and_pause()?;
        }
        Ok(())
    }

    /// Checks that no fault is scheduled after the safety phase or after the scenario's heal.
    fn check_moments(&self, end: Duration) -> Result<(), ConfigError> {
        let healed = self.heal_at.map(|moment| moment.of(end));
        if let Some(at) = healed.filter(|at| *at >= end) {
            return Err(ConfigError::HealsTooLate { at, end });
        }

        for (rule, number) in self.rules.iter().zip(1..) {
            let When::At(moment) = rule.when else { continue };
            let at = moment.of(end);
            if at >= end {
                return Err(ConfigError::StrikesTooLate { rule: number, at, end });
            }
            if let Some(healed) = healed.filter(|healed| at >= *healed) {
                return Err(ConfigError::StrikesAfterHeal { rule: number, at, healed });
            }
        }
        Ok(())
    }
}

impl Rule {
    /// Checks that the victims of each action exist and may be hit. `number` counts the rules from 1.
    fn check_victims(&self, number: usize, config: &Config) -> Result<(), ConfigError> {
        let mut named = Vec::new();
        for (action, nth) in self.pick.iter().zip(1..) {
            named.push((action, action.who));
            // The setting `target.RULE.ACTION` may replace the action's `who`.
            let Some(target) = config.nemesis.targets.get(&(number, nth)) else { continue };
            // A target conflicts with an action that cannot apply to it, as a link does with a crash.
            if let Some(why) = target.conflict(action) {
                return Err(ConfigError::WrongTarget { rule: number, target: target.clone(), why });
            }
            // Nodes that the target gives by number, such as `n3`, are checked like a `who`. Roles such
            // as `leader` are not.
            named.extend(target.numbered_nodes().map(|id| (action, Who::Node(id))));
        }

        // A rule may also target a twin, which is the second copy of a Byzantine node.
        let nodes = config.nodes_and_twins();
        for (action, who) in named {
            match who {
                Who::Node(NodeId(node)) if !(1..=nodes).contains(&node) => {
                    return Err(ConfigError::NoNode { rule: number, node, nodes });
                }
                // The algorithm assumes that a spared node never fails, although its links may.
                Who::Node(id) if !action.does.is_of_links() && config.tolerance.spared.contains(&id) => {
                    return Err(ConfigError::NeverFails { rule: number, fault: action.does, node: id });
                }
                // The victim is the node that satisfies the predicate, so the rule needs one.
                Who::It if !matches!(self.when, When::Holds { .. }) => {
                    return Err(ConfigError::Nobody { rule: number });
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn check_actions_and_pause(&self) -> Result<(), ConfigError> {
        // A rule can inject only the faults that strike at a moment, and no continuous one such as loss.
        for action in &self.pick {
            if !Fault::striking().any(|fault| fault == action.does) {
                return Err(ConfigError::NoStrike { fault: action.does });
            }
        }
        if self.pick.is_empty() {
            return Err(ConfigError::Zero { knob: "the number of actions of a rule" });
        }

        if let When::Every(pause) | When::Holds { pause, .. } = &self.when
            && pause.start < Duration::from_micros(1)
        {
            return Err(ConfigError::TooShort { knob: "the pause of a rule" });
        }
        Ok(())
    }
}

impl Moment {
    /// Reads `80%`, or a time.
    pub(crate) fn parse(text: &str) -> Option<Moment> {
        let Some(share) = text.strip_suffix('%') else { return parse_duration(text).map(Moment::After) };
        let share = share.trim().parse().ok().filter(|share| (0.0..=100.0).contains(share));
        share.map(|share: f64| Moment::Share(share / 100.0))
    }

    /// Returns the time from the start of a safety phase of this length.
    pub(crate) fn of(self, fault_phase: Duration) -> Duration {
        match self {
            Moment::After(time) => time,
            Moment::Share(share) if share > 0.0 => fault_phase.mul_f64(share.min(1.0)),
            // NaN counts as 0.
            Moment::Share(_) => Duration::ZERO,
        }
    }
}

/// Formats the moment as a scenario spells it.
impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Moment::After(time) => f.write_str(&format_time(*time)),
            // Rounding undoes the error of the division by 100, so that the text gives the same share again.
            Moment::Share(share) => write!(f, "{}%", (share * 1e12).round() / 1e10),
        }
    }
}

impl Action {
    /// Creates an action on any node, or a partition of any shape.
    pub fn new(does: Fault, lasts: Range<Duration>) -> Action {
        Action { does, who: Who::Any, lasts, shape: None, kind: None }
    }

    /// Aims the action at these nodes instead of at a random one.
    #[must_use]
    pub fn who(self, who: Who) -> Action {
        Action { who, ..self }
    }

    /// Fixes the shape of a partition, flapping or not.
    #[must_use]
    pub fn shape(self, shape: Shape) -> Action {
        Action { shape: Some(shape), ..self }
    }

    /// Names the [kind of message](synod_protocol::Message::kind) that a filter loses.
    #[must_use]
    pub fn kind(self, kind: impl Into<String>) -> Action {
        Action { kind: Some(kind.into()), ..self }
    }
}

/// Formats the action, such as `partition ring of the leader for 1s..5s`.
impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(None))
    }
}

impl Action {
    /// Describes the action, with `target` in place of its `who` if a setting replaces that.
    pub(crate) fn describe(&self, target: Option<&Target>) -> String {
        let Action { does, who, lasts, shape, kind } = self;
        let detail = shape.map(Shape::name).or(kind.as_deref());
        let who = match who {
            Who::Any => "any node",
            Who::Favourite => "the leader",
            Who::It => "the matching node",
            Who::Minority => "a minority",
            Who::Majority => "a majority",
            Who::All => "all nodes",
            Who::Node(id) => &id.to_string(),
        };

        let who = target.map_or_else(|| who.to_owned(), Target::to_string);
        match detail {
            Some(detail) => format!("{does} {detail} of {who} for {lasts:?}"),
            None => format!("{does} of {who} for {lasts:?}"),
        }
    }
}

impl Config {
    /// Adds a scenario. Its classes are switched on beside those that are on, and its settings are set.
    #[must_use]
    pub fn with_scenario(self, scenario: Scenario) -> Config {
        let mut config = self.with_faults(&scenario.faults);
        for (name, value) in &scenario.knobs {
            // `Config::check` reports settings that do not exist.
            let _ = config.set_knob(name, value);
        }
        Config { scenario: Some(scenario), ..config }
    }
}

type Predicate<N> = Arc<dyn Fn(Nodes<'_, N>) -> Option<NodeId> + Send + Sync>;

/// The predicates that scenarios may wait for, by name. A predicate returns the node for which it holds.
pub struct Predicates<N>(Vec<(&'static str, Predicate<N>)>);

impl<N> Default for Predicates<N> {
    fn default() -> Self {
        Predicates(Vec::new())
    }
}

impl<N> Clone for Predicates<N> {
    fn clone(&self) -> Self {
        Predicates(self.0.clone())
    }
}

impl<N> fmt::Debug for Predicates<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

impl<N> Predicates<N> {
    /// Adds a predicate. It runs after every event while a rule waits for it, so it should be cheap.
    #[must_use]
    pub fn with(
        mut self,
        name: &'static str,
        holds: impl Fn(Nodes<'_, N>) -> Option<NodeId> + Send + Sync + 'static,
    ) -> Self {
        self.0.push((name, Arc::new(holds)));
        self
    }

    /// Returns the names in the order in which they were added, as a [`Vocabulary`] needs them.
    pub fn names(&self) -> Vec<&'static str> {
        self.0.iter().map(|(name, _)| *name).collect()
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Predicate<N>> {
        self.0.iter().find(|(known, _)| *known == name).map(|(_, predicate)| predicate)
    }
}

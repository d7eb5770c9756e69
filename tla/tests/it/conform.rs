//! The shared tests of trace validation: an algorithm's runs are behaviours of its spec, and corrupted copies are not.
//!
//! `SYNOD_SEEDS=1000 cargo test --release -p synod-tla-tests …_conform -- --include-ignored` validates that many runs.
//!
//! A simulated run is converted to events, one for each action of the spec, and `follow` validates them. `beyond` marks a fault outside
//! the algorithm's assumptions. `Original` is an accepted trace, against which copies are checked quickly.
use std::{cell::RefCell, collections::BTreeMap, env, time::Duration};

use serde_json::{Value as Json, json};
use synod_lab::{
    RunDefaults,
    conform::{Conforms, actions::Actions},
    simulation,
};
use synod_protocol::{Node, Step};
use synod_simulator::Fault;
use synod_tla::{Followed, Original, SpecDir, follow};

/// The runs to record.
pub(crate) struct Runs {
    /// The number of seeds, unless `SYNOD_SEEDS` is set.
    pub(crate) seeds: u64,
    /// The cluster sizes, which the seeds use in turn.
    pub(crate) nodes: &'static [u32],
    pub(crate) operations: u64,
    pub(crate) faults: &'static [Fault],
    /// The number of actions to validate in each run.
    pub(crate) actions: usize,
}

/// The configuration of the runs.
pub(crate) struct Setting<C> {
    /// The longer the run, the more faults hit a call.
    pub(crate) time: Duration,
    /// Returns the node configuration for a cluster size.
    pub(crate) config: C,
    /// Overridden settings, such as `load.churn`.
    pub(crate) set: &'static [(&'static str, &'static str)],
}

impl Runs {
    /// Returns the default setting with this node configuration.
    pub(crate) fn with<C>(&self, config: C) -> Setting<C> {
        Setting { time: Duration::from_millis(10 * self.operations), config, set: &[] }
    }
}

/// The corruptions for an algorithm's runs.
pub(crate) struct Corruptions {
    /// The actions that later ones depend on.
    pub(crate) needed: &'static [&'static str],
    /// The type of a message, and the action that sends it. A type that is sent again and again, with the same
    /// contents, is not among them.
    pub(crate) sent_by: &'static [(&'static str, &'static str)],
    /// Corruptions specific to the algorithm, such as an entry committed early or an extra vote.
    pub(crate) others: &'static [(&'static str, Corruption)],
}

/// Imitates a bug in the recording or in the recorded code, at or after an index.
pub(crate) type Corruption = fn(Vec<Json>, usize) -> Option<Vec<Json>>;

/// Validates runs, and requires each of these actions at least five times: a run in which little happens is accepted by any spec.
pub(crate) fn are_behaviours<A: Conforms>(runs: &Runs, required_actions: &[&str]) {
    are_behaviours_under::<A>(runs, &runs.with(A::config), required_actions);
}

/// Does the same with a custom node configuration.
pub(crate) fn are_behaviours_with<A: Conforms>(
    runs: &Runs,
    config: impl Fn(u32) -> <A::Node as Node>::Config,
    required_actions: &[&str],
) {
    are_behaviours_under::<A>(runs, &runs.with(config), required_actions);
}

/// Does the same for runs of a given length.
pub(crate) fn are_behaviours_in<A: Conforms>(
    runs: &Runs,
    time: Duration,
    config: impl Fn(u32) -> <A::Node as Node>::Config,
    required_actions: &[&str],
) {
    let setting = Setting { time, ..runs.with(config) };
    are_behaviours_under::<A>(runs, &setting, required_actions);
}

/// Does the same with a full `Setting`. A required item is an action, or a non-empty list in an action: `Choose.reconfigured`.
pub(crate) fn are_behaviours_under<A: Conforms>(
    runs: &Runs,
    setting: &Setting<impl Fn(u32) -> <A::Node as Node>::Config>,
    required_actions: &[&str],
) {
    let seeds =
        env::var("SYNOD_SEEDS").map_or(runs.seeds, |seeds| seeds.parse().expect("SYNOD_SEEDS is a number"));
    let specs = SpecDir::unpack().expect("a temporary folder");
    let mut seen = BTreeMap::<String, u64>::new();
    for seed in 0..seeds {
        let (constants, events) = run_with::<A>(runs, setting, seed);
        accepted::<A>(&specs, &format!("seed {seed}"), &constants, &events);
        let is_tolerated = runs.faults.iter().all(|fault| A::FAULTS.contains(fault));
        for event in events {
            assert!(
                !is_tolerated || event["beyond"].is_null(),
                "seed {seed} has only faults that are borne: {event}"
            );
            let action = event["action"].as_str().unwrap_or_default();
            for (field, value) in event.as_object().into_iter().flatten() {
                if *value == true || value.as_array().is_some_and(|list| !list.is_empty()) {
                    *seen.entry(format!("{action}.{field}")).or_default() += 1;
                }
            }
            *seen.entry(action.to_owned()).or_default() += 1;
        }
    }
    eprintln!("{}: {seeds} runs accepted: {seen:?}", A::NAME);
    for action in required_actions {
        assert!(seen.get(*action).is_some_and(|times| *times >= 5), "{action} was hardly seen: {seen:?}");
    }
}

/// Asserts that the spec accepts the events, and returns the number of states that this took.
pub(crate) fn accepted<A: Conforms>(
    specs: &SpecDir,
    name: &str,
    constants: &[(&str, Json)],
    events: &[Json],
) -> u64 {
    match follow(specs, A::SPEC, constants, events).expect("a verdict") {
        Followed::Accepted { states } => states,
        Followed::Rejected(rejected) => {
            let matched = rejected.matched;
            let why = &rejected.why;
            let conjunct = &rejected.conjunct;
            panic!("{name}, action {matched}: {why}; {conjunct:?}\n{}", events[matched])
        }
    }
}

/// Validates one run, which must take one state per action plus the initial one. Returns the number of actions.
pub(crate) fn validate_without_branching<A: Conforms>(runs: &Runs, seed: u64) -> u64 {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let (constants, events) = run_with::<A>(runs, &runs.with(A::config), seed);
    let followed = follow(&specs, A::SPEC, &constants, &events).expect("a verdict");
    let count = events.len() as u64;
    assert_eq!(followed, Followed::Accepted { states: count + 1 }, "{} seed {seed}", A::NAME);
    count
}

/// Corrupts runs at regular intervals, and requires that 95 % of the copies are rejected.
pub(crate) fn copies_are_rejected<A: Conforms>(runs: &Runs, corruptions: &Corruptions) {
    copies_are_rejected_under::<A>(runs, &runs.with(A::config), corruptions);
}

/// The number of copies for each corruption, which is enough to show whether it is rejected. Using every position would take minutes.
const COPIES: usize = 40;

/// Does the same with a full `Setting`.
pub(crate) fn copies_are_rejected_under<A: Conforms>(
    runs: &Runs,
    setting: &Setting<impl Fn(u32) -> <A::Node as Node>::Config>,
    corruptions: &Corruptions,
) {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let mut tally = BTreeMap::<&str, (u32, u32)>::new();
    let mut survivors = String::new();
    for seed in 0..runs.seeds {
        let (constants, events) = run_with::<A>(runs, setting, seed);
        let original = Original::follow(&specs, A::SPEC, &constants, &events).expect("a verdict");
        let original = original.unwrap_or_else(|| panic!("seed {seed} is rejected as it is"));
        // Start at a different index in each run, and cover all of it.
        let indices = 20 + 7 * seed as usize..events.len().saturating_sub(20);
        let apart = (indices.len() * runs.seeds as usize / COPIES).max(29);
        for index in indices.step_by(apart) {
            for (name, copy) in corruptions.copies(&events, index) {
                let (rejected, of) = tally.entry(name).or_default();
                *of += 1;
                if original.accepts_copy(&copy).expect("a verdict") {
                    survivors += &format!("  {name}, seed {seed}: {}\n", first_difference(&events, &copy));
                } else {
                    *rejected += 1;
                }
            }
        }
    }
    let (killed, all) = tally.values().fold((0, 0), |sum, (killed, of)| (sum.0 + killed, sum.1 + of));
    let text = format!("{}: {tally:?} rejected of all; survivors:\n{survivors}", A::NAME);
    eprintln!("{text}{killed} of {all} rejected, {} %", 100 * killed / all.max(1));
    for (name, (_, of)) in tally {
        assert!(of >= 10, "{name}: only {of} copies");
    }
    assert!(100 * killed >= 95 * all, "{text}");
}

pub(crate) type Constants = Vec<(&'static str, Json)>;

/// Records a run, and returns the part to validate.
pub(crate) fn run_with<A: Conforms>(
    runs: &Runs,
    setting: &Setting<impl Fn(u32) -> <A::Node as Node>::Config>,
    seed: u64,
) -> (Constants, Vec<Json>) {
    let nodes = runs.nodes[seed as usize % runs.nodes.len()];
    let sim_time = setting.time.max(Duration::from_secs(3));
    let size = RunDefaults { nodes, clients: 3, operations: runs.operations, sim_time, scenario: None };
    let mut harness = synod_lab_checks::config::<A>(seed, &size, runs.faults);
    for (name, value) in setting.set {
        harness.set_knob(name, value).expect("there is such a knob");
    }
    harness.tolerance = A::tolerance_under(&harness.load, nodes);
    let config = (setting.config)(nodes);
    let constants = A::constants(&config, nodes);
    let observers = RefCell::new((Actions::<A>::of(&config), A::invariants()));
    let outcome = simulation::<A>(&harness, config, &observers).expect("the knobs make sense").run();
    assert_eq!(outcome.violation, None, "{} seed {seed}", A::NAME);
    let events = observers.into_inner().0.finish().into_iter().map(|(_, event)| event).take(runs.actions);
    (constants, events.collect())
}

/// Converts the steps of a scripted test run to events.
pub(crate) fn actions_of<A: Conforms>(steps: &[Step<'_, A::Node>]) -> Vec<Json> {
    let mut actions = Actions::<A>::default();
    steps.iter().for_each(|step| actions.add(step));
    actions.finish().into_iter().map(|(_, event)| event).collect()
}

impl Corruptions {
    fn copies(&self, events: &[Json], index: usize) -> Vec<(&'static str, Vec<Json>)> {
        let mut copies = vec![
            ("dropped", self.dropped(events.to_vec(), index)),
            ("swapped", self.swapped(events.to_vec(), index)),
            ("changed", changed(events.to_vec(), index)),
        ];
        copies.extend(self.others.iter().map(|(name, corrupt)| (*name, corrupt(events.to_vec(), index))));
        copies.into_iter().filter_map(|(name, copy)| Some((name, copy?))).collect()
    }

    /// Drops an action that a later one depends on.
    fn dropped(&self, mut events: Vec<Json>, index: usize) -> Option<Vec<Json>> {
        let index = next(&events, index, |event| is(event, self.needed))?;
        events.remove(index);
        Some(events)
    }

    /// A message is received before it is sent.
    fn swapped(&self, events: Vec<Json>, index: usize) -> Option<Vec<Json>> {
        // If a trace is grouped by call, a message belongs to one call.
        let begins = |index: usize| (0..index).rfind(|before| is(&events[*before], &["Call"])).unwrap_or(0);
        let is_first = |index: usize| {
            let m = &events[index]["m"];
            !m.is_null() && !events[begins(index)..index].iter().any(|before| before["m"] == *m)
        };
        let late = (index..events.len()).find(|index| is_first(*index))?;
        // The sender's last action of that kind sent the message, or an earlier one did.
        let m = &events[late]["m"];
        let by = self.sent_by.iter().find(|(sent, _)| m["type"] == *sent)?.1;
        // The specs of atomic commit call a participant `rm`, for resource manager.
        let from = ["from", "rm"].iter().find_map(|field| m.get(field));
        let is_sender = |event: &Json| from.is_none_or(|from| event["node"] == *from);
        let sent = (begins(late)..late)
            .rev()
            .find(|index| is_sender(&events[*index]) && is(&events[*index], &[by]))?;
        Some(moved(events, late, sent))
    }
}

/// Changes a field of an observed state.
fn changed(mut events: Vec<Json>, index: usize) -> Option<Vec<Json>> {
    let index = next(&events, index, |event| event["post"].is_object())?;
    let post = events[index]["post"].as_object_mut()?;
    let which = index % post.len();
    let (_, field) = post.iter_mut().nth(which)?;
    *field = match field {
        Json::Number(number) => json!(number.as_i64()? + 1),
        Json::Bool(truth) => json!(!*truth),
        Json::Object(fields) => {
            fields.insert("nobody".to_owned(), json!(1));
            return Some(events);
        }
        _ => json!("somebody else"),
    };
    Some(events)
}

pub(crate) fn is(event: &Json, actions: &[&str]) -> bool {
    event["action"].as_str().is_some_and(|action| actions.contains(&action))
}

/// Increments `field` in the next of these actions, and sets `observed` in the state after it to match.
pub(crate) fn increment_field(
    mut events: Vec<Json>,
    index: usize,
    actions: &[&str],
    [field, observed]: [&str; 2],
) -> Option<Vec<Json>> {
    let index = next(&events, index, |event| is(event, actions))?;
    let event = &mut events[index];
    event[field] = json!(event[field].as_u64().unwrap_or_default() + 1);
    if event["post"].is_object() {
        event["post"][observed] = event[field].clone();
    }
    Some(events)
}

/// Moves an event to an earlier place.
pub(crate) fn moved(mut events: Vec<Json>, from: usize, to: usize) -> Vec<Json> {
    let event = events.remove(from);
    events.insert(to, event);
    events
}

/// Repeats the next action of this name.
pub(crate) fn twice(mut events: Vec<Json>, index: usize, action: &str) -> Option<Vec<Json>> {
    let index = next(&events, index, |event| is(event, &[action]))?;
    events.insert(index, events[index].clone());
    Some(events)
}

/// Returns the index of the first matching event, starting at `from`.
pub(crate) fn next(events: &[Json], from: usize, holds: impl Fn(&Json) -> bool) -> Option<usize> {
    (from..events.len()).find(|index| holds(&events[*index]))
}

fn first_difference(events: &[Json], copy: &[Json]) -> String {
    let index = events.iter().zip(copy).position(|(event, copy)| event != copy).unwrap_or(copy.len());
    let event = |events: &[Json]| events.get(index).map_or("the end".to_owned(), Json::to_string);
    format!("action {index} was {} and is {}", event(events), event(copy))
}

//! Helpers for trace validation: an algorithm's TLA+ spec must accept the traces of its simulated runs, and
//! reject corrupted traces.
//!
//! A trace is a list of JSON events. Each has the spec's `action` and its `node`, and may have the message
//! `m` that it handles, the node's state `post` after it, and the mark `beyond` for a fault outside the
//! algorithm's assumptions. `Conforms` gives an algorithm's spec and events. `follow` validates a trace, and
//! `Original` keeps an accepted one, so that edited copies are checked quickly.
//!
//! `SYNOD_SEEDS=1000 cargo test --release -p synod-tla-tests …_conform -- --include-ignored` validates that
//! many runs.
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
    pub(crate) cluster_sizes: &'static [u32],
    /// The number of client operations in each run.
    pub(crate) operations: u64,
    pub(crate) faults: &'static [Fault],
    /// Each trace is cut off after this many events.
    pub(crate) max_events: usize,
}

/// The configuration of the runs.
pub(crate) struct RunSetup<C> {
    /// The longer the run, the more faults hit a call.
    pub(crate) time: Duration,
    /// Returns the node configuration for a cluster size.
    pub(crate) config: C,
    /// Overridden settings, such as `load.churn`.
    pub(crate) overrides: &'static [(&'static str, &'static str)],
}

impl Runs {
    /// Returns the default setup with this node configuration.
    pub(crate) fn setup_with<C>(&self, config: C) -> RunSetup<C> {
        RunSetup { time: Duration::from_millis(10 * self.operations), config, overrides: &[] }
    }
}

/// The corruptions for an algorithm's runs.
pub(crate) struct Corruptions {
    /// Later events depend on these actions, so a trace that lacks one must be rejected.
    pub(crate) actions_to_drop: &'static [&'static str],
    /// Each pair is a message type and the action that sends it; a receipt is moved before that action. Types
    /// that are resent with the same contents are left out.
    pub(crate) message_sending_actions: &'static [(&'static str, &'static str)],
    /// Corruptions specific to the algorithm, each with its name, such as an entry committed early or an
    /// extra vote.
    pub(crate) custom: &'static [(&'static str, Corruption)],
}

/// Imitates a bug in the recording or in the recorded code, at or after an index. Returns `None` if no event
/// there is suitable.
pub(crate) type Corruption = fn(Vec<Json>, usize) -> Option<Vec<Json>>;

/// Validates runs, and requires each of these actions at least five times: a run in which little happens is
/// accepted by any spec.
pub(crate) fn assert_runs_conform<A: Conforms>(runs: &Runs, required_actions: &[&str]) {
    assert_runs_conform_with_setup::<A>(runs, &runs.setup_with(A::config), required_actions);
}

/// Does the same with a custom node configuration.
pub(crate) fn assert_runs_conform_with_config<A: Conforms>(
    runs: &Runs,
    config: impl Fn(u32) -> <A::Node as Node>::Config,
    required_actions: &[&str],
) {
    assert_runs_conform_with_setup::<A>(runs, &runs.setup_with(config), required_actions);
}

/// Does the same for runs of a given length.
pub(crate) fn assert_runs_conform_for_duration<A: Conforms>(
    runs: &Runs,
    time: Duration,
    config: impl Fn(u32) -> <A::Node as Node>::Config,
    required_actions: &[&str],
) {
    let setup = RunSetup { time, ..runs.setup_with(config) };
    assert_runs_conform_with_setup::<A>(runs, &setup, required_actions);
}

/// Does the same with a full `RunSetup`. A required item is an action, or a non-empty list in an action:
/// `Choose.reconfigured`.
pub(crate) fn assert_runs_conform_with_setup<A: Conforms>(
    runs: &Runs,
    setup: &RunSetup<impl Fn(u32) -> <A::Node as Node>::Config>,
    required_actions: &[&str],
) {
    let seeds =
        env::var("SYNOD_SEEDS").map_or(runs.seeds, |seeds| seeds.parse().expect("SYNOD_SEEDS is a number"));
    let specs = SpecDir::unpack().expect("a temporary folder");
    let mut seen = BTreeMap::<String, u64>::new();
    for seed in 0..seeds {
        let (constants, events) = record_trace::<A>(runs, setup, seed);
        assert_trace_accepted::<A>(&specs, &format!("seed {seed}"), &constants, &events);
        let is_tolerated = runs.faults.iter().all(|fault| A::FAULTS.contains(fault));
        for event in events {
            assert!(
                !is_tolerated || event["beyond"].is_null(),
                "seed {seed} has only faults that are tolerated: {event}"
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
pub(crate) fn assert_trace_accepted<A: Conforms>(
    specs: &SpecDir,
    name: &str,
    constants: &[(&str, Json)],
    events: &[Json],
) -> u64 {
    match follow(specs, A::SPEC, constants, events, &mut |_| ()).expect("a verdict") {
        Followed::Accepted { states } => states,
        Followed::Rejected(rejected) => {
            let matched = rejected.matched;
            let why = &rejected.why;
            let conjunct = &rejected.conjunct;
            panic!("{name}, action {matched}: {why}; {conjunct:?}\n{}", events[matched])
        }
    }
}

/// Validates one run, which must take one state per action plus the initial one. Returns the number of
/// actions.
pub(crate) fn validate_without_branching<A: Conforms>(runs: &Runs, seed: u64) -> u64 {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let (constants, events) = record_trace::<A>(runs, &runs.setup_with(A::config), seed);
    let followed = follow(&specs, A::SPEC, &constants, &events, &mut |_| ()).expect("a verdict");
    let count = events.len() as u64;
    assert_eq!(followed, Followed::Accepted { states: count + 1 }, "{} seed {seed}", A::NAME);
    count
}

/// Corrupts runs at regular intervals, and requires that 95 % of the corrupted traces are rejected.
pub(crate) fn assert_corruptions_rejected<A: Conforms>(runs: &Runs, corruptions: &Corruptions) {
    assert_corruptions_rejected_with_setup::<A>(runs, &runs.setup_with(A::config), corruptions);
}

/// The number of corrupted traces for each corruption, which is enough to show whether it is rejected. Using
/// every position would take minutes.
const TRACES_PER_CORRUPTION: usize = 40;

/// Does the same with a full `RunSetup`.
pub(crate) fn assert_corruptions_rejected_with_setup<A: Conforms>(
    runs: &Runs,
    setup: &RunSetup<impl Fn(u32) -> <A::Node as Node>::Config>,
    corruptions: &Corruptions,
) {
    let specs = SpecDir::unpack().expect("a temporary folder");
    // The tally has the numbers of rejected and of tried traces for each corruption. Survivors are the traces
    // that the spec accepts.
    let mut tally = BTreeMap::<&str, (u32, u32)>::new();
    let mut survivors = String::new();
    for seed in 0..runs.seeds {
        let (constants, events) = record_trace::<A>(runs, setup, seed);
        let original = Original::follow(&specs, A::SPEC, &constants, &events).expect("a verdict");
        let original = original.unwrap_or_else(|| panic!("seed {seed} is rejected as it is"));
        // Start at a different index in each run, and cover all of it.
        let indices = 20 + 7 * seed as usize..events.len().saturating_sub(20);
        let stride = (indices.len() * runs.seeds as usize / TRACES_PER_CORRUPTION).max(29);
        for index in indices.step_by(stride) {
            for (name, copy) in corruptions.corrupted_traces(&events, index) {
                let (rejected, tried) = tally.entry(name).or_default();
                *tried += 1;
                if original.accepts_copy(&copy).expect("a verdict") {
                    survivors += &format!("  {name}, seed {seed}: {}\n", first_difference(&events, &copy));
                } else {
                    *rejected += 1;
                }
            }
        }
    }
    let (rejected, all) =
        tally.values().fold((0, 0), |sum, (rejected, tried)| (sum.0 + rejected, sum.1 + tried));
    let text = format!("{}: {tally:?} rejected of all; survivors:\n{survivors}", A::NAME);
    eprintln!("{text}{rejected} of {all} rejected, {} %", 100 * rejected / all.max(1));
    for (name, (_, tried)) in tally {
        assert!(tried >= 10, "{name}: only {tried} corrupted traces");
    }
    assert!(100 * rejected >= 95 * all, "{text}");
}

/// The values of a spec's `CONSTANTS`, by name.
pub(crate) type Constants = Vec<(&'static str, Json)>;

/// Records a run, and returns the part to validate.
pub(crate) fn record_trace<A: Conforms>(
    runs: &Runs,
    setup: &RunSetup<impl Fn(u32) -> <A::Node as Node>::Config>,
    seed: u64,
) -> (Constants, Vec<Json>) {
    let nodes = runs.cluster_sizes[seed as usize % runs.cluster_sizes.len()];
    let sim_time = setup.time.max(Duration::from_secs(3));
    let size = RunDefaults { nodes, clients: 3, operations: runs.operations, sim_time, scenario: None };
    let mut sim_config = synod_lab_checks::config::<A>(seed, &size, runs.faults);
    for (name, value) in setup.overrides {
        sim_config.set_knob(name, value).expect("there is such a knob");
    }
    // The node failures that the algorithm tolerates may depend on the workload's parameters.
    sim_config.tolerance = A::tolerance_under(&sim_config.load, nodes);
    let config = (setup.config)(nodes);
    let constants = A::constants(&config, nodes);
    // The observer `Actions` converts the run's steps to the events of the spec.
    let observers = RefCell::new((Actions::<A>::of(&config), A::invariants()));
    let outcome = simulation::<A>(&sim_config, config, &observers).expect("the knobs make sense").run();
    assert_eq!(outcome.violation, None, "{} seed {seed}", A::NAME);
    let (actions, _invariants) = observers.into_inner();
    let events = actions.finish().into_iter().map(|(_, event)| event).take(runs.max_events);
    (constants, events.collect())
}

/// Converts the steps of a scripted test run to events.
pub(crate) fn to_spec_events<A: Conforms>(steps: &[Step<'_, A::Node>]) -> Vec<Json> {
    let mut actions = Actions::<A>::default();
    steps.iter().for_each(|step| actions.add(step));
    actions.finish().into_iter().map(|(_, event)| event).collect()
}

impl Corruptions {
    fn corrupted_traces(&self, events: &[Json], index: usize) -> Vec<(&'static str, Vec<Json>)> {
        let mut copies = vec![
            ("dropped", self.drop_action(events.to_vec(), index)),
            ("swapped", self.receive_before_send(events.to_vec(), index)),
            ("changed", change_recorded_state(events.to_vec(), index)),
        ];
        copies.extend(self.custom.iter().map(|(name, corrupt)| (*name, corrupt(events.to_vec(), index))));
        copies.into_iter().filter_map(|(name, copy)| Some((name, copy?))).collect()
    }

    /// Drops an action that a later one depends on.
    fn drop_action(&self, mut events: Vec<Json>, index: usize) -> Option<Vec<Json>> {
        let index = find_event_from(&events, index, |event| has_action(event, self.actions_to_drop))?;
        events.remove(index);
        Some(events)
    }

    /// A message is received before it is sent.
    fn receive_before_send(&self, events: Vec<Json>, index: usize) -> Option<Vec<Json>> {
        // If a trace is grouped by call, a message belongs to one call.
        let call_start =
            |index: usize| (0..index).rfind(|before| has_action(&events[*before], &["Call"])).unwrap_or(0);
        let is_first_receipt = |index: usize| {
            let m = &events[index]["m"];
            !m.is_null() && !events[call_start(index)..index].iter().any(|before| before["m"] == *m)
        };
        let receipt = (index..events.len()).find(|index| is_first_receipt(*index))?;
        // The sender's last action of that kind sent the message, or an earlier one did.
        let m = &events[receipt]["m"];
        let &(_, sending_action) =
            self.message_sending_actions.iter().find(|(sent, _)| m["type"] == *sent)?;
        // The specs of atomic commit call a participant `rm`, for resource manager.
        let from = ["from", "rm"].iter().find_map(|field| m.get(field));
        let is_sender = |event: &Json| from.is_none_or(|from| event["node"] == *from);
        let sent = (call_start(receipt)..receipt)
            .rev()
            .find(|index| is_sender(&events[*index]) && has_action(&events[*index], &[sending_action]))?;
        Some(move_event(events, receipt, sent))
    }
}

/// Changes a field of an observed state.
fn change_recorded_state(mut events: Vec<Json>, index: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, index, |event| event["post"].is_object())?;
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

pub(crate) fn has_action(event: &Json, actions: &[&str]) -> bool {
    event["action"].as_str().is_some_and(|action| actions.contains(&action))
}

/// Increments `field` in the next of these actions, and sets `state_field` in the state after it to match.
pub(crate) fn increment_field(
    mut events: Vec<Json>,
    index: usize,
    actions: &[&str],
    [field, state_field]: [&str; 2],
) -> Option<Vec<Json>> {
    let index = find_event_from(&events, index, |event| has_action(event, actions))?;
    let event = &mut events[index];
    event[field] = json!(event[field].as_u64().unwrap_or_default() + 1);
    if event["post"].is_object() {
        event["post"][state_field] = event[field].clone();
    }
    Some(events)
}

/// Moves an event to an earlier place.
pub(crate) fn move_event(mut events: Vec<Json>, from: usize, to: usize) -> Vec<Json> {
    let event = events.remove(from);
    events.insert(to, event);
    events
}

/// Repeats the next action of this name.
pub(crate) fn duplicate_next_action(mut events: Vec<Json>, index: usize, action: &str) -> Option<Vec<Json>> {
    let index = find_event_from(&events, index, |event| has_action(event, &[action]))?;
    events.insert(index, events[index].clone());
    Some(events)
}

/// Returns the index of the first matching event, starting at `from`.
pub(crate) fn find_event_from(
    events: &[Json],
    from: usize,
    predicate: impl Fn(&Json) -> bool,
) -> Option<usize> {
    (from..events.len()).find(|index| predicate(&events[*index]))
}

fn first_difference(events: &[Json], copy: &[Json]) -> String {
    let index = events.iter().zip(copy).position(|(event, copy)| event != copy).unwrap_or(copy.len());
    let event = |events: &[Json]| events.get(index).map_or("the end".to_owned(), Json::to_string);
    format!("action {index} was {} and is {}", event(events), event(copy))
}

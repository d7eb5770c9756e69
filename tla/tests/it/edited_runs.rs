//! Recorded runs of each algorithm conform, and none does after it is edited as an implementation with a bug
//! would have written it.
//!
//! The edits change steps, and not the actions derived from them. `made_consistent` then repairs the
//! simulator's own steps, such as the sync of a removed record, so that a run is rejected for the planted bug
//! and not for such a leftover.
use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use serde_json::{Value as Json, json};
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_lab::{
    RunDefaults,
    atomic_commit::Commit,
    broadcast::Broadcast,
    chain::{Chain, Craq},
    conform::{Conforms, actions::Actions},
    crdt::Crdt,
    mapreduce::MapReduce,
    multi_paxos::MultiPaxos,
    paxos::Paxos,
    raft::{FullRaft, Raft},
    simulation,
};
use synod_protocol::{Algorithm, Node, Nodes, Observer, Step, Violation};
use synod_simulator::{Fault, from_json};
use synod_tla::{Followed, Original, SpecDir, follow};

use crate::conform::{RunSetup, Runs, assert_runs_conform_with_setup};

/// For each algorithm: the edits that find something to change in its run, beyond [`COMMON_EDITS`].
macro_rules! algorithms {
    ($($name:ident: $algorithm:ty, $nodes:expr, $edits:expr;)*) => {$(
        mod $name {
            use super::*;

            #[test]
            #[ignore = "slow"]
            fn no_edited_run_conforms() {
                edits_are_rejected::<$algorithm>($nodes, &$edits.concat());
            }

            #[test]
            #[ignore = "slow"]
            fn fifty_short_runs_conform() {
                short_runs_conform::<$algorithm>(&[$nodes]);
            }
        }
    )*};
}

algorithms! {
    figure_2: Raft, 3, [EARLY_ANSWER_EDITS, KV_EDITS, RAFT_EDITS, LEADER_READ_EDITS];
    raft: FullRaft, 3, [EARLY_ANSWER_EDITS, KV_EDITS, RAFT_EDITS, LEADER_READ_EDITS];
    multi_paxos: MultiPaxos, 3, [EARLY_ANSWER_EDITS, KV_EDITS, LEADER_READ_EDITS];
    chain: Chain, 4, [EARLY_ANSWER_EDITS, KV_EDITS, LEADER_READ_EDITS];
    craq: Craq, 4, [EARLY_ANSWER_EDITS, KV_EDITS];
    paxos: Paxos, 3, [EARLY_ANSWER_EDITS, VALUE_EDITS];
    two_phase: Commit<TwoPhase>, 3, [EARLY_ANSWER_EDITS, VALUE_EDITS, COMMIT_EDITS];
    three_phase: Commit<ThreePhase>, 3, [EARLY_ANSWER_EDITS, VALUE_EDITS, COMMIT_EDITS];
    paxos_commit: Commit<PaxosCommit>, 3, [EARLY_ANSWER_EDITS, VALUE_EDITS, COMMIT_EDITS];
    broadcast: Broadcast, 3, [VALUE_EDITS];
    crdt: Crdt, 3, [CRDT_EDITS];
    mapreduce: MapReduce, 3, [EARLY_ANSWER_EDITS];
}

/// A name, and what changes the steps of a run.
type Edit = (&'static str, fn(&mut [Json]));

const COMMON_EDITS: &[Edit] = &[
    ("every answer has other contents", |run| {
        each_result(run, &mut |result| increment_fields(result, &|_| true))
    }),
    (NO_ANSWERS, |run| remove_effects(run, |_, effect| reply_result(effect).is_some())),
    ("nothing is written for a message", |run| {
        remove_effects(run, |input, effect| has_key(input, "Message") && has_key(effect, "Persist"))
    }),
    ("records come after messages", |run| move_effects_last(run, |effect| has_key(effect, "Persist"))),
    ("nothing is sent", |run| remove_effects(run, |_, effect| has_key(effect, "Send"))),
    // The edit changes all numbers of a message except the field `disk`, which identifies a server's disk.
    ("what is sent differs from what arrives", |run| {
        each_effect(run, &mut |_, effect| {
            effect
                .pointer_mut("/Send/1")
                .into_iter()
                .for_each(|message| increment_fields(message, &|name| name != "disk"));
        });
    }),
];

/// Only this edit keeps the responses that clients received.
const NO_ANSWERS: &str = "no node gives the answers that clients get";

/// The edits for algorithms that respond in a later step than the request's.
const EARLY_ANSWER_EDITS: &[Edit] =
    &[("every call is answered when it is asked", |run| answer_at_once(run, ""))];

const VALUE_EDITS: &[Edit] = &[
    ("a message arrives with other values", |run| {
        let messages = run.iter_mut().filter_map(|step| step.pointer_mut("/what/handled/input/Message/1"));
        messages.for_each(change_client_values);
    }),
    ("a node stores other values than it was sent", |run| {
        each_effect(run, &mut |input, effect| {
            if has_key(input, "Message") && has_key(effect, "Persist") {
                change_client_values(effect);
            }
        });
    }),
    ("all nodes pass on and store other values than were asked for", |run| {
        let messages = run.iter_mut().filter_map(|step| step.pointer_mut("/what/handled/input/Message/1"));
        messages.for_each(change_client_values);
        each_effect(run, &mut |_, effect| {
            if has_key(effect, "Send") || has_key(effect, "Persist") {
                change_client_values(effect);
            }
        });
    }),
];

/// The edits for key–value stores. A leader emits the event `StartedRound` when it begins to confirm its
/// leadership for reads, and `AnsweredReads` when it answers them.
const KV_EDITS: &[Edit] = &[
    VALUE_EDITS[0],
    VALUE_EDITS[1],
    VALUE_EDITS[2],
    ("reads are answered when they are asked", |run| answer_at_once(run, "\"get\"")),
    ("writes are answered when they are appended", |run| answer_at_once(run, "\"put\"")),
    ("reads are answered at once, with their event", reads_and_events_at_once),
    ("reads are answered at once, without events", |run| {
        answer_at_once(run, "\"get\"");
        remove_effects(run, |_, effect| {
            mentions(effect, "AnsweredReads") || mentions(effect, "StartedRound")
        });
    }),
    ("reads return another value", |run| {
        each_result(run, &mut |result| value_read(result).into_iter().for_each(|it| *it = json!(424_242)));
    }),
    ("updates are taken that were never sent", |run| {
        remove_effects(run, |_, effect| has_key(effect, "Send") && mentions(effect, "\"put\""));
    }),
];

/// For algorithms in which only one server answers reads.
const LEADER_READ_EDITS: &[Edit] = &[("the other servers answer reads", |run| {
    let mut results =
        run.iter_mut().filter_map(effects).flatten().filter_map(|effect| reply_result(effect).cloned());
    let mut empty_read =
        results.find(|result| value_read(&mut result.clone()).is_some()).expect("a read is answered");
    value_read(&mut empty_read).into_iter().for_each(|value| *value = Json::Null);
    each_effect(run, &mut |input, effect| {
        // A `Call` message forwards a client's request to another server.
        let redirects_or_forwards =
            mentions(effect, "Elsewhere") || effect.pointer("/Send/1/body/Call").is_some();
        if redirects_or_forwards && mentions(&input["Request"], "\"get\"") {
            *effect = json!({ "Reply": [input["Request"][0], { "Done": empty_read }] });
        }
    });
})];

const RAFT_EDITS: &[Edit] = &[
    ("a vote is not written", |run| {
        remove_effects(run, |input, effect| {
            mentions(input, "RequestVote") && effect["Persist"]["Vote"]["voted_for"].is_number()
        });
    }),
    ("a vote is written after its reply", |run| {
        move_effects_last(run, |effect| has_key(&effect["Persist"], "Vote"))
    }),
    ("entries are acknowledged and not written", |run| {
        remove_effects(run, |input, effect| {
            mentions(input, "AppendEntries") && has_key(&effect["Persist"], "Append")
        });
    }),
    ("a vote is counted that was never sent", |run| {
        remove_effects(run, |_, effect| mentions(effect, "RequestVoteReply"))
    }),
    ("an acknowledgement is counted that was never sent", |run| {
        remove_effects(run, |_, effect| mentions(effect, "AppendEntriesReply"));
    }),
    ("a leader commits one entry too many", |run| {
        let commits =
            |step: &&mut Json| mentions(step, "CommitAdvanced") && mentions(step, "\"role\":\"leader\"");
        run.iter_mut()
            .find(commits)
            .into_iter()
            .for_each(|step| increment_fields(step, &|name| name.ends_with("index")));
    }),
];

const COMMIT_EDITS: &[Edit] = &[
    ("a client is told \"aborted\" of what is committed", |run| {
        each_result(run, &mut |result| *result = json!({ "aborted": { "why": "not_unanimous" } }));
    }),
    ("a participant carries out a decision and does not write it", |run| {
        remove_effects(run, |_, effect| {
            // A participant writes the record `Closed` when it applies a decision.
            has_key(effect, "Persist") && effect.to_string().to_lowercase().contains("closed")
        });
    }),
];

/// The CRDT nodes replicate a document with tags, text and folders. The spec models only the tags, so this
/// edits the other two.
const CRDT_EDITS: &[Edit] = &[("a replica does not store the letters and moves that it is sent", |run| {
    each_effect(run, &mut |input, effect| {
        if has_key(input, "Message")
            && let Some(document) = effect.pointer_mut("/Persist/Joined/document")
        {
            document["text"] = json!([]);
            document["folders"] = json!([]);
        }
    });
})];

/// Records the steps of a run, as a trace file has them.
struct Recorder(Vec<Json>);

impl<N: Node> Observer<N> for Recorder {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        self.0.push(serde_json::to_value(step).expect("a step is JSON"));
        Ok(())
    }
}

/// Nodes crash often, so that short runs have crashes too.
const FREQUENT_CRASHES: &[(&str, &str)] = &[("nemesis.crash", "every 50ms..400ms for 20ms..100ms")];

/// Validates the first `max_events` events of each run. `losing_disks` adapts the nodes' settings to lost
/// disks, and the runs must take the spec's action `Restart`.
fn short_runs_conform<A: Conforms>(cluster_sizes: &'static [u32]) {
    let runs = Runs { seeds: 50, cluster_sizes, operations: 12, faults: A::FAULTS, max_events: 150 };
    let config = |nodes| A::losing_disks(A::config(nodes));
    let required_actions = ["Restart"];
    assert_runs_conform_with_setup::<A>(
        &runs,
        &RunSetup { overrides: FREQUENT_CRASHES, ..runs.setup_with(config) },
        &required_actions,
    );
}

fn record_steps<A: Conforms>(nodes: u32, faults: &[Fault]) -> Vec<Json> {
    let size =
        RunDefaults { nodes, clients: 3, operations: 24, sim_time: Duration::from_secs(2), scenario: None };
    let seed = 3;
    let mut simulator_config = synod_lab_checks::config::<A>(seed, &size, faults);
    let recorder = RefCell::new(Recorder(Vec::new()));
    for (name, value) in FREQUENT_CRASHES.iter().filter(|_| !faults.is_empty()) {
        simulator_config.set_knob(name, value).expect("there is such a knob");
    }
    simulation::<A>(&simulator_config, A::config(nodes), &recorder).expect("the knobs make sense").run();
    recorder.into_inner().0
}

fn events_of<A: Conforms>(nodes: u32, run: &[Json]) -> Vec<Json> {
    let mut actions = Actions::<A>::of(&A::config(nodes));
    run.iter().for_each(|step| actions.add(&from_json(step).expect("an edited step is a step")));
    actions.finish().into_iter().map(|(_, event)| event).collect()
}

fn edits_are_rejected<A: Conforms>(nodes: u32, edits: &[Edit]) {
    let constants = A::constants(&A::config(nodes), nodes);
    let run = record_steps::<A>(nodes, &[]);
    assert_edits_rejected(A::SPEC, &constants, &run, edits, &|run| events_of::<A>(nodes, run));
}

/// A process that is killed records no crash, and a real network reports nothing about its packets.
#[test]
#[ignore = "slow"]
fn a_run_conforms_with_nothing_but_its_boots_inputs_and_syncs() {
    let mut run = record_steps::<FullRaft>(3, &[Fault::Crash]);
    assert!(run.iter().filter(|step| has_key(&step["what"], "crashed")).count() >= 3, "its nodes crash");
    run.retain(|step| ["booted", "handled", "synced"].iter().any(|kind| has_key(&step["what"], kind)));
    let specs = SpecDir::unpack().expect("a temporary folder");
    let constants = FullRaft::constants(&FullRaft::config(3), 3);
    let followed = follow(&specs, FullRaft::SPEC, &constants, &events_of::<FullRaft>(3, &run), &mut |_| ());
    assert!(matches!(followed, Ok(Followed::Accepted { .. })), "{followed:?}");
}

fn assert_edits_rejected(
    spec: &str,
    constants: &[(&str, Json)],
    run: &[Json],
    edits: &[Edit],
    events_of: &dyn Fn(&[Json]) -> Vec<Json>,
) {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let events = events_of(&made_consistent(run.to_vec()));
    // The unedited trace is validated once, so that the validation of each copy can start at its first
    // difference.
    let original = Original::follow(&specs, spec, constants, &events).expect("a verdict");
    let original = original.expect("the run conforms as it is");
    let mut unnoticed = Vec::new();
    for (name, edit) in COMMON_EDITS.iter().chain(edits) {
        let mut copy = run.to_vec();
        edit(&mut copy);
        if copy == run {
            unnoticed.push(format!("{name}: there is nothing to edit"));
            continue;
        }
        let events = events_of(&if *name == NO_ANSWERS { copy } else { made_consistent(copy) });
        if original.accepts_copy(&events).expect("a verdict") {
            unnoticed.push(format!("{name}: accepted"));
        } else if events.iter().any(|event| has_key(event, "beyond")) {
            // The key `beyond` marks the events after a fault that the algorithm does not tolerate, where a
            // rejection shows no bug.
            unnoticed.push(format!("{name}: taken for a fault of the network"));
        }
    }
    assert!(unnoticed.is_empty(), "{spec}: {unnoticed:#?}");
}

/// Removes the clients' responses, and caps each sync at what its node wrote.
fn made_consistent(mut run: Vec<Json>) -> Vec<Json> {
    run.retain(|step| !has_key(&step["what"], "returned"));
    let mut written = BTreeMap::<String, u64>::new();
    for step in &mut run {
        let written = written.entry(step["place"].to_string()).or_default();
        *written += effects(step)
            .map_or(0, |all| all.iter().filter(|effect| has_key(effect, "Persist")).count() as u64);
        if let Some(synced) = step.pointer_mut("/what/synced/records") {
            *synced = json!(synced.as_u64().min(Some(*written)));
        }
    }
    run
}

fn has_key(value: &Json, variant: &str) -> bool {
    value.get(variant).is_some()
}

fn mentions(value: &Json, text: &str) -> bool {
    value.to_string().contains(text)
}

fn input(step: &Json) -> Json {
    step["what"]["handled"]["input"].clone()
}

fn effects(step: &mut Json) -> Option<&mut Vec<Json>> {
    step["what"].as_object_mut()?.values_mut().next()?.get_mut("effects")?.as_array_mut()
}

fn reply_result(effect: &Json) -> Option<&Json> {
    effect.pointer("/Reply/1/Done")
}

/// Returns the value in the result of a read. Multi-Paxos wraps its results.
fn value_read(result: &mut Json) -> Option<&mut Json> {
    result.pointer_mut(if has_key(result, "Output") { "/Output/value" } else { "/value" })
}

/// `change` is given the input of a step, and each of its effects.
fn each_effect(run: &mut [Json], change: &mut dyn FnMut(&Json, &mut Json)) {
    for step in run {
        let input = input(step);
        effects(step).into_iter().flatten().for_each(|effect| change(&input, effect));
    }
}

fn each_result(run: &mut [Json], change: &mut dyn FnMut(&mut Json)) {
    each_effect(run, &mut |_, effect| effect.pointer_mut("/Reply/1/Done").into_iter().for_each(&mut *change));
}

fn remove_effects(run: &mut [Json], selects: fn(&Json, &Json) -> bool) {
    for step in run {
        let input = input(step);
        effects(step).into_iter().for_each(|all| all.retain(|effect| !selects(&input, effect)));
    }
}

/// Moves the selected effects to the end of their steps.
fn move_effects_last(run: &mut [Json], selects: fn(&Json) -> bool) {
    run.iter_mut().filter_map(effects).for_each(|all| all.sort_by_key(selects));
}

/// Increments the numbers in the matching fields, at any depth.
fn increment_fields(value: &mut Json, selects: &dyn Fn(&str) -> bool) {
    fn walk(value: &mut Json, name: &str, selects: &dyn Fn(&str) -> bool) {
        match value {
            Json::Number(number) if selects(name) => {
                *value = json!(number.as_u64().unwrap_or(0).wrapping_add(1))
            }
            Json::Array(items) => items.iter_mut().for_each(|item| walk(item, name, selects)),
            Json::Object(fields) => fields.iter_mut().for_each(|(name, field)| walk(field, name, selects)),
            _ => {}
        }
    }
    walk(value, "", selects);
}

/// Changes what clients asked to have stored, proposed or broadcast.
fn change_client_values(value: &mut Json) {
    increment_fields(value, &|name| ["value", "body", "nth"].contains(&name));
}

/// Moves each reply into the step that received its request, if the request's JSON contains this text. An
/// empty text selects all.
fn answer_at_once(run: &mut [Json], request_text: &str) {
    let mut asked = BTreeMap::new();
    for at in 0..run.len() {
        // A request is the pair `[caller, request]`, and a reply is `[caller, answer]`.
        let request = &input(&run[at])["Request"];
        if !request.is_null() && mentions(&request[1], request_text) {
            asked.insert(request[0].to_string(), at);
        }
        let asked_at =
            |effect: &Json| reply_result(effect).and(asked.get(&effect["Reply"][0].to_string()).copied());
        let is_late = |effect: &mut Json| asked_at(effect).is_some_and(|asked| asked < at);
        let late: Vec<Json> =
            effects(&mut run[at]).map_or(Vec::new(), |all| all.extract_if(.., is_late).collect());
        for reply in late {
            let asked = asked_at(&reply).expect("it was asked");
            effects(&mut run[asked]).expect("a request is handled").push(reply);
        }
    }
}

/// Each read that is answered at once gets a copy of the first event that answers reads.
fn reads_and_events_at_once(run: &mut [Json]) {
    let mut all = run.iter_mut().filter_map(effects).flatten();
    let event = all.find(|effect| mentions(effect, "AnsweredReads")).expect("a read is answered").clone();
    remove_effects(run, |_, effect| mentions(effect, "AnsweredReads"));
    answer_at_once(run, "\"get\"");
    for all in run.iter_mut().filter_map(effects) {
        if let Some(reply) =
            all.iter().position(|effect| reply_result(effect).is_some_and(|it| mentions(it, "\"value\"")))
        {
            all.insert(reply, event.clone());
        }
    }
}

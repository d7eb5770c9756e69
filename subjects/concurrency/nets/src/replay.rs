//! Token replay: fires the events of a recorded run of two-phase commit on a net, with one marking for each
//! transaction.
//!
//! A node notes an event before its record is durable, and sends nothing until it is. A crash that loses the
//! record therefore undoes the step and all later steps of that node, and the replay leaves their events out.
use std::{collections::HashMap, io::BufRead};

use serde_json::Value;

use crate::{GoesOn, Net, ReadError, models::two_phase_commit};

/// These events change nothing in a transaction.
const IGNORED: [&str; 3] = ["IgnoredStale", "IgnoredNonsense", "SawCallAgain"];
const MAX_PARTICIPANTS: usize = 100;

/// The result of [`replay`]. The whole run fits only if both `misfit` and `unread_from` are `None`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Replay {
    /// The transactions that were begun, each on a marking of its own.
    pub transactions: u64,
    /// The transitions that were fired, in all transactions together.
    pub firings: u64,
    /// The events that a crash undid.
    pub undone: u64,
    /// The first event that the net does not allow.
    pub misfit: Option<Misfit>,
    /// The line at which the reading ended early: the trace leaves steps out there, or the caller stopped the
    /// work.
    pub unread_from: Option<usize>,
}

/// An event whose transition is not enabled.
#[derive(Clone, Debug, PartialEq)]
pub struct Misfit {
    /// The event's line in the trace file, from 1.
    pub line: usize,
    /// The name that `synod run` prints, such as `c3.14`.
    pub transaction: String,
    /// The nodes of participants 1, 2 and so on.
    pub participants: Vec<u64>,
    /// The name of the transition that the event stands for.
    pub transition: String,
    /// The input places that lack a token. There is none if the net has no such transition.
    pub lacks: Vec<String>,
    /// The net for this transaction's number of participants.
    pub net: Net,
    /// The tokens in that net before the event.
    pub marking: Vec<u64>,
}

/// Replays a `trace.jsonl` of `synod run 2pc` on [`two_phase_commit`].
///
/// # Errors
/// The trace cannot be read, is of another algorithm, lacks lines, has an unknown event, or has no
/// transaction.
pub fn replay(trace: &mut dyn BufRead, should_continue: GoesOn<'_>) -> Result<Replay, ReadError> {
    let mut replay = Replay::default();
    let events = read(trace, &mut replay, should_continue)?;
    // `nets[n]` is the net for a transaction with `n` participants.
    let mut nets: Vec<Net> = Vec::new();
    let mut cases: HashMap<&str, Case<'_>> = HashMap::new();
    // The transactions on which a restart of their coordinator may still have an effect.
    let mut open: Vec<(u64, &str)> = Vec::new();

    for event in &events {
        if event.is_undone {
            replay.undone += 1;
            continue;
        }

        if event.name == "Restarted" {
            open.retain(|(coordinator, name)| {
                if *coordinator != event.node {
                    return true;
                }
                let Some(case) = cases.get_mut(name) else { return true };
                let net = &nets[case.participants.len()];
                for transition in net.transitions.iter().filter(|it| label(&it.name) == "Restarted") {
                    replay.firings += u64::from(transition.fire(&mut case.marking));
                }
                net.places
                    .iter()
                    .zip(&case.marking)
                    .any(|(place, tokens)| place.name == "committing" && *tokens > 0)
            });
            continue;
        }

        while nets.len() <= event.participants.len() {
            nets.push(two_phase_commit(nets.len()));
        }
        let case = cases.entry(&event.transaction).or_insert_with(|| {
            open.push((event.node, &event.transaction));
            replay.transactions += 1;
            Case {
                participants: &event.participants,
                marking: nets[event.participants.len()].initial_marking(),
            }
        });

        let net = &nets[case.participants.len()];
        let name =
            match event.participant.map(|node| (node, case.participants.iter().position(|it| *it == node))) {
                Some((_, Some(index))) => format!("{}_{}", event.name, index + 1),
                Some((node, None)) => format!("{}_n{node}", event.name),
                None => event.name.clone(),
            };

        let candidates = || net.transitions.iter().filter(|transition| label(&transition.name) == name);
        if !candidates().any(|transition| transition.fire(&mut case.marking)) {
            let inputs = candidates().take(1).flat_map(|transition| &transition.inputs);
            let empty = inputs.filter(|arc| case.marking[arc.place] == 0);
            replay.misfit = Some(Misfit {
                line: event.line,
                transaction: event.transaction.clone(),
                participants: case.participants.to_vec(),
                lacks: empty.map(|arc| net.places[arc.place].name.clone()).collect(),
                transition: name,
                net: net.clone(),
                marking: case.marking.clone(),
            });
            break;
        }
        replay.firings += 1;
    }

    if replay.transactions == 0 && replay.unread_from.is_none() {
        return Err(ReadError { line: 1, message: "the run has no transaction to replay".into() });
    }
    Ok(replay)
}

/// A transaction on its net.
struct Case<'a> {
    participants: &'a [u64],
    marking: Vec<u64>,
}

/// Returns the event that a transition stands for: its name up to the slash that distinguishes variants.
fn label(transition: &str) -> &str {
    transition.split('/').next().unwrap_or(transition)
}

#[derive(Default)]
struct Event {
    line: usize,
    node: u64,
    /// The name of the transition, without the participant.
    name: String,
    transaction: String,
    /// The node of the participant that the transition is about.
    participant: Option<u64>,
    /// For `Began`, the nodes that are asked to prepare.
    participants: Vec<u64>,
    /// How many records the node has written at the end of the step.
    records: u64,
    is_undone: bool,
}

fn read(
    trace: &mut dyn BufRead,
    replay: &mut Replay,
    should_continue: GoesOn<'_>,
) -> Result<Vec<Event>, ReadError> {
    let mut events: Vec<Event> = Vec::new();
    // An entry is (node, records written, index of the first event of the node's current incarnation).
    let mut nodes: Vec<(u64, u64, usize)> = Vec::new();
    let mut expected = 0;
    for (line, text) in (1..).zip(trace.lines()) {
        let error = |message: String| ReadError { line, message };
        let text = text.map_err(|why| error(format!("it cannot be read: {why}")))?;
        let text = text.trim();
        if text.is_empty() && line > 1 {
            continue;
        }

        let step: Value = serde_json::from_str(text).unwrap_or_default();
        if line == 1 {
            check_header(&step).map_err(error)?;
            continue;
        }

        if step.get("left_out").is_some() || !should_continue(0, 2 * size_of_val(&*events)) {
            replay.unread_from = Some(line);
            break;
        }

        let no_step = || error("this is not a step of a trace; record the run again".into());
        let number = step["number"].as_u64().ok_or_else(no_step)?;
        if number != expected {
            return Err(error(format!(
                "step {number} stands where step {expected} was expected: lines are missing or were moved"
            )));
        }
        expected += 1;

        let (kind, what) = variant(&step["what"]).ok_or_else(no_step)?;
        if !["booted", "handled", "crashed"].contains(&kind) {
            continue;
        }

        let node = step["place"]["node"].as_u64().ok_or_else(no_step)?;
        let known = nodes.iter().position(|it| it.0 == node).unwrap_or_else(|| {
            nodes.push((node, 0, 0));
            nodes.len() - 1
        });
        let (_, records, incarnation) = &mut nodes[known];
        if kind != "handled" {
            *records = what["records"].as_u64().ok_or_else(no_step)?;
        }

        if kind == "crashed" {
            for event in events[*incarnation..].iter_mut().filter(|event| event.node == node) {
                event.is_undone = event.records > *records && event.name != "Restarted";
            }
            *incarnation = events.len();
            continue;
        }

        let effects = what["effects"].as_array().ok_or_else(no_step)?;
        *records =
            records.saturating_add(effects.iter().filter(|it| it.get("Persist").is_some()).count() as u64);
        for noted in effects.iter().filter_map(|effect| effect.get("Event")) {
            let (name, fields) = variant(noted).ok_or_else(no_step)?;
            if !IGNORED.contains(&name) {
                let unknown = || error(format!("this is not an event of two-phase commit: {noted}"));
                let event = event(node, name, fields, effects).ok_or_else(unknown)?;
                events.push(Event { line, node, records: *records, ..event });
            }
        }
    }

    Ok(events)
}

fn check_header(header: &Value) -> Result<(), String> {
    match (header["schema"].as_str(), header["algorithm"].as_str()) {
        (Some("synod.trace/1"), Some("2pc")) => Ok(()),
        (Some("synod.trace/1"), Some(other)) => {
            Err(format!("this is a run of {other}; the net models only 2pc"))
        }
        _ => Err("this is not a trace; `synod run 2pc --whole` writes one as trace.jsonl".into()),
    }
}

/// Reads the JSON of a Rust enum: the name of a variant, with its fields if it has any.
fn variant(value: &Value) -> Option<(&str, &Value)> {
    let with_fields = || value.as_object()?.iter().next().map(|(name, fields)| (&**name, fields));
    value.as_str().map(|name| (name, &Value::Null)).or_else(with_fields)
}

fn event(node: u64, name: &str, fields: &Value, effects: &[Value]) -> Option<Event> {
    let mut event = Event { name: name.to_owned(), ..Event::default() };
    match name {
        "Restarted" => return Some(event),
        "Began" => {
            let prepares = effects
                .iter()
                .map(|effect| &effect["Send"])
                .filter(|send| send[1]["body"].get("prepare").is_some());
            event.participants = prepares.map(|send| send[0].as_u64()).collect::<Option<_>>()?;
            let count = event.participants.len();
            if fields["participants"].as_u64()? != count as u64 || count > MAX_PARTICIPANTS {
                return None;
            }
        }
        "Prepared" | "Refused" | "InDoubt" | "Learned" => event.participant = Some(node),
        "GotVote" | "GotAck" => event.participant = Some(fields["from"].as_u64()?),
        "Decided" | "Told" | "Forgot" | "SentAgain" | "Presumed" => {}
        _ => return None,
    }

    match name {
        "GotVote" => event.name += if fields["yes"].as_bool()? { "_yes" } else { "_no" },
        "Decided" | "Told" | "Learned" => event.name += &format!("_{}", fields["decision"].as_str()?),
        _ => {}
    }

    let [client, number, run] = ["client", "number", "run"].map(|field| fields["txn"][field].as_u64());
    event.transaction = match run? {
        1 => format!("c{}.{}", client?, number?),
        run => format!("c{}.{}/{run}", client?, number?),
    };
    Some(event)
}

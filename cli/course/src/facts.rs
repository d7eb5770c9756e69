//! Plays commands in a debugger session, and reads from it what a student would see.
use std::collections::BTreeMap;

use serde_json::Value as Json;
use synod_cli_debugger::Session;

/// The places of the parts in a timeline's data, and of the kinds of steps. `core/film/src/document.rs` writes
/// them.
const VALUES: usize = 2;
const STEPS: usize = 4;
const PACKETS: usize = 5;
const SLOTS: usize = 6;
const CHANGES: usize = 7;
const CAPTIONS: usize = 8;
const REPLIES: usize = 10;
const BOOTED: u64 = 1;
const CRASHED: u64 = 7;
const ENDED: u64 = 8;
const RETURNED: u64 = 11;

/// The facts that a run shows at one moment. The maps are by the names of the nodes.
#[derive(Debug, Default)]
pub(crate) struct Facts {
    pub now: u64,
    /// The captions as a student sees them, and in the short form that a lesson may quote instead.
    pub captions: Vec<String>,
    pub short_captions: Vec<String>,
    /// The responses that have reached clients, such as `c1: ok`.
    pub replies: Vec<String>,
    pub waiting: Vec<String>,
    /// A role is followed by its term or transaction, as in `leader (term 2)`.
    pub roles: BTreeMap<String, String>,
    pub data: BTreeMap<String, String>,
    /// The messages in flight and the timers, as commands name them, each with the time at which it is due.
    pub flights: Vec<String>,
    pub timers: Vec<String>,
    /// The property, and what is wrong.
    pub violation: Option<(String, String)>,
    pub held: Vec<String>,
    /// Says why nothing more can happen.
    pub ended: Option<String>,
}

/// Executes commands up to the first that fails.
pub(crate) fn execute(session: &mut Session, commands: &[String]) -> Result<(), String> {
    for command in commands {
        let answer = session.order(command);
        if answer.status != 200 {
            return Err(format!("`{command}`: {}", String::from_utf8_lossy(&answer.body)));
        }
        // The debugger ignores a time that is over, but in a lesson it is a mistake.
        if let Some(Ok(time)) = command.strip_prefix("until ").map(str::parse::<u64>)
            && let Ok(page) = serde_json::from_slice::<Json>(&answer.body)
            && let Some(now) = page["state"]["now"].as_u64().filter(|now| *now > time)
        {
            return Err(format!(
                "`{command}`: the clock is at {now} already; write microseconds since the start"
            ));
        }
    }
    Ok(())
}

impl Facts {
    pub(crate) fn of(session: &mut Session) -> Result<Facts, String> {
        let unreadable = "the steps of this algorithm cannot be written as JSON";
        let page: Json = serde_json::from_slice(&session.get("state").body).map_err(|_| unreadable)?;
        // The page gets only the latest steps.
        let film = session.film().ok_or(unreadable)?.latest(usize::MAX);
        Ok(Facts::read(&page["state"], &serde_json::from_slice(&film).map_err(|_| unreadable)?))
    }

    fn read(state: &Json, film: &Json) -> Facts {
        let violation = &state["violation"];
        let flight = |it: &Json| format!("{} at {}", text(&it["key"]), it["due"]);
        let timer = |it: &Json| format!("n{} {} at {}", it["node"], text(&it["name"]), it["due"]);
        let captions = list(&film[CAPTIONS]);
        let shown = |caption: &Json| text(caption.get(2).unwrap_or(&caption[1]));
        Facts {
            now: state["now"].as_u64().unwrap_or_default(),
            captions: captions.iter().map(shown).collect(),
            short_captions: captions.iter().map(|caption| text(&caption[1])).collect(),
            replies: list(&film[STEPS]).iter().filter_map(|step| reply(film, step)).collect(),
            waiting: list(&state["waiting"]).iter().map(|client| format!("c{client}")).collect(),
            roles: list(&state["roles"]).iter().enumerate().map(|(lane, it)| role(film, lane, it)).collect(),
            data: list(&film[CHANGES]).iter().map(|change| data(film, change)).collect(),
            flights: list(&state["flights"]).iter().map(flight).collect(),
            timers: list(&state["timers"]).iter().map(timer).collect(),
            violation: violation
                .is_object()
                .then(|| (text(&violation["property"]), text(&violation["story"]))),
            held: list(&state["held"]).iter().map(text).collect(),
            ended: state["ended"].as_str().map(str::to_owned),
        }
    }
}

fn role(film: &Json, lane: usize, role: &Json) -> (String, String) {
    let kinds = list(&film[STEPS]).iter().filter(|step| step[2] == lane).filter_map(|step| step[0].as_u64());
    let power = kinds.rev().find(|kind| [BOOTED, CRASHED, ENDED].contains(kind));
    let shown = match (role["name"].as_str(), role["of"].as_str()) {
        (Some(name), Some(of)) => format!("{name} ({of})"),
        (Some(name), None) => name.to_owned(),
        (None, _) if power == Some(BOOTED) => "up".to_owned(),
        (None, _) => "down".to_owned(),
    };
    (format!("n{}", lane + 1), shown)
}

/// Describes a step in which a client gets a response. A redirect is none.
fn reply(film: &Json, step: &Json) -> Option<String> {
    if step[0] != RETURNED {
        return None;
    }
    let packet = at(&film[PACKETS], &step[3]);
    let value = Some(at(&film[VALUES], &packet[2])).filter(|value| value.get("Elsewhere").is_none())?;
    let label = list(&film[REPLIES]).iter().find(|label| label[0] == packet[2]);
    let client = text(at(&film[0]["lanes"], &step[2]));
    let plain = value.get("Done").unwrap_or(value);
    Some(format!("{client}: {}", text(label.map_or(plain, |label| &label[1]))))
}

/// Describes the rows of a node, such as its log, after a change.
fn data(film: &Json, change: &Json) -> (String, String) {
    let cell = |slot: &Json| {
        let cell = &at(&film[SLOTS], slot)[0];
        match (cell[3].as_str(), cell[0].as_str()) {
            (Some(name), Some(text)) if !name.is_empty() => format!("{name} {text}"),
            (_, text) => text.unwrap_or("-").to_owned(),
        }
    };
    let row = |row: &Json| {
        format!("{} [{}]", text(&row[0]), list(&row[2]).iter().map(cell).collect::<Vec<_>>().join(", "))
    };
    let rows: Vec<String> = list(&change[2]).iter().map(row).collect();
    (text(at(&film[0]["lanes"], &change[1])), rows.join("; "))
}

pub(crate) fn list(value: &Json) -> &[Json] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn at<'a>(values: &'a Json, index: &Json) -> &'a Json {
    index.as_u64().map_or(&Json::Null, |index| &values[index as usize])
}

fn text(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

//! The random trees of a sweep, and the requests of clients: random ones, or those of `load.script`.
use std::time::Duration;

use synod_concurrency::{Command, Config, Process, Request, Restart, Strategy};
use synod_protocol::NodeId;
use synod_simulator::{Draws, KnobError};

use crate::load::{Load, WorkloadParams};

/// Random requests name one of this many places, unless `load.places` says otherwise.
pub(super) const PLACES: u32 = 7;

pub(super) const STRATEGIES: [Strategy; 3] = [Strategy::OneForOne, Strategy::OneForAll, Strategy::RestForOne];

const COMMANDS: [(Command, &str); 4] = [
    (Command::Crash, "crash"),
    (Command::Finish, "finish"),
    (Command::Start, "start"),
    (Command::Whereis, "whereis"),
];

pub(super) fn tree(nodes: u32, draws: &mut Draws) -> Config {
    let mut pick = |among: usize| draws.below(among as u64) as usize;
    // Only the first half of the places can be parents, so that most children have siblings.
    let parents: Vec<u32> = (2..=nodes).map(|id| 1 + pick((id - 1).min(nodes / 2) as usize) as u32).collect();
    let mut config = Config::with_parents(&parents);
    for spec in config.tree.values_mut() {
        spec.strategy = STRATEGIES[pick(3)];
        spec.restart =
            [Restart::Permanent, Restart::Permanent, Restart::Transient, Restart::Temporary][pick(4)];
        spec.shutdown = [None, Some(0), Some(20), Some(500)][pick(4)].map(Duration::from_millis);
        spec.cleanup = Duration::from_millis([0, 0, 5, 200][pick(4)]);
        spec.intensity = [0, 1, 2, 5, 10][pick(5)];
        spec.period = Duration::from_millis([100, 1_000, 5_000][pick(3)]);
    }
    config
}

/// The root crashes too, so some requests start it again.
pub(super) fn request(places: u32, draws: &mut Draws) -> Request {
    let place = Some(NodeId(1 + draws.below(places.into()) as u32));
    match draws.below(4) {
        0 => Request { command: Command::Start, place: Some(NodeId(1)) },
        1 => Request { command: Command::Finish, place },
        _ => Request { command: Command::Crash, place },
    }
}

/// With a script, each client makes its requests in order, and afterwards only asks `whereis`.
pub(super) fn load(words: &WorkloadParams) -> Result<Load<Process>, KnobError> {
    let mut places = PLACES;
    let mut script = None;
    for (name, value) in words {
        let wrong =
            |expected| KnobError::Value { name: format!("load.{name}"), value: value.clone(), due: expected };
        match name.as_str() {
            "places" => {
                places = value.parse().ok().filter(|it| *it > 0).ok_or_else(|| wrong("a number above 0"))?
            }
            "script" => {
                let requests: Option<Vec<Request>> = value.split(',').map(read).collect();
                script =
                    Some(requests.ok_or_else(|| wrong("requests such as: crash n4, finish n5, start n1"))?);
            }
            _ => return Err(KnobError::Load { name: name.clone(), known: "places and script" }),
        }
    }
    Ok(Load::new(move |_, nth, draws| match &script {
        Some(script) => script
            .get(nth as usize - 1)
            .copied()
            .unwrap_or(Request { command: Command::Whereis, place: None }),
        None => request(places, draws),
    }))
}

/// Reads `crash n4`, or `crash` for the place that gets the request.
pub(super) fn read(text: &str) -> Option<Request> {
    let (word, place) = match text.trim().split_once(' ') {
        Some((word, place)) => (word, Some(NodeId(place.trim().strip_prefix('n')?.parse().ok()?))),
        None => (text.trim(), None),
    };
    COMMANDS.iter().find(|(_, name)| *name == word).map(|&(command, _)| Request { command, place })
}

/// Formats a request so that `read` parses it.
pub(super) fn written(request: &Request) -> String {
    let word = COMMANDS.iter().find(|(command, _)| *command == request.command).map_or("", |(_, name)| name);
    request.place.map_or(word.to_owned(), |place| format!("{word} {place}"))
}

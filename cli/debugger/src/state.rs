//! Answers the page's requests for a session's state, its timeline and its exports.
use serde_json::{Value as Json, json};
use synod_film::Film;
use synod_lab_core::stage::{in_words, settings};
use synod_protocol::Place;

use crate::{
    Answer, Session,
    clock::Packet,
    command::packet_name,
    run::{NO_HISTORY, Run},
    session::is_waiting,
};

/// The picture of the running cluster is drawn from this many steps.
const LATEST_STEPS: usize = 3_000;

const TEXT: &str = "text/plain; charset=utf-8";
const HTML: &str = "text/html; charset=utf-8";

impl Session {
    pub fn get(&mut self, path: &str) -> Answer {
        let subject = self.run.subject;
        match path {
            "state" => self.state(),
            "film" => {
                let mut page = Vec::new();
                match self.film().map(|film| film.write(&mut page)) {
                    Some(Ok(_)) => Answer::of(HTML, page),
                    _ => unreadable(),
                }
            }
            "replay.jsonl" => {
                Answer::of("application/jsonl; charset=utf-8", self.played().recording(subject))
            }
            "test.rs" => Answer::of(TEXT, self.played().rust_test(subject, None)),
            _ => Answer::refused(404, "there is no such page"),
        }
    }

    pub fn film(&mut self) -> Option<Film> {
        let faults = self.hidden_faults();
        let Run { subject, film_builder, cluster, cut_off, dropped_at_cuts, .. } = &mut self.run;
        let film = film_builder.so_far()?.with_verdicts(&cluster.verdicts());
        let film = film.dropping_at_cuts(dropped_at_cuts).with_faults(faults).tolerating(subject.faults);
        let film = cluster.shown_violation().into_iter().fold(film, Film::violated);
        Some(cut_off.iter().fold(film, |film, (after, nodes)| film.cut_off_after(*after, nodes)))
    }

    /// Returns all that the page draws, as JSON. `held` lists the properties that hold, `missing` the
    /// messages that never arrived before a violation, and `told` is a message about the last command. The
    /// time that the nodes read is `now + skipped`.
    pub(crate) fn state(&mut self) -> Answer {
        let Some(film) = self.film() else { return unreadable() };
        let Run { subject, cluster, clock, actions, .. } = &self.run;
        let verdicts = cluster.verdicts();
        let timers = clock.timers.values().map(
            |it| json!({ "node": it.timer.node, "name": it.timer.name, "since": it.since, "due": it.due }),
        );
        let waiting = self.run.clients.keys().filter(|client| cluster.asked_last(**client).is_some());

        let state = json!({
            "algorithm": subject.name,
            "nodes": self.run.nodes,
            "seed": clock.seed,
            "settings": settings::changed(subject, &self.opened),
            "commands": self.history(),
            "command_step": self.done.iter().rfind(|done| !is_waiting(&done.command)).map(|done| done.steps),
            "actions": actions.len(),
            "last_action": actions.last().map(|line| in_words(subject, line)),
            "roles": film.roles(),
            "now": clock.now,
            "skipped": clock.skipped,
            "next": clock.next().map(|(due, _)| due),
            "flights": clock.in_flight().map(flight).collect::<Vec<_>>(),
            "timers": timers.collect::<Vec<_>>(),
            "cuts": self.run.cuts,
            "waiting": waiting.collect::<Vec<_>>(),
            "has_clients": clock.next_call.is_some(),
            "violation": cluster.shown_violation().filter(|it| it.property != NO_HISTORY),
            "ended": self.run.has_ended(),
            "missing": self.missing(),
            "held": verdicts.holding(),
            "not_checked": verdicts.not_checked(),
            "beyond": self.beyond_the_model(&film),
            "partition": self.partition_in_force(),
            "differs": self.differs,
            "told": self.told,
            "can_undo": self.can_undo(),
            "examples": self.run.examples(),
        });

        let parts =
            [b"{\"state\":", state.to_string().as_bytes(), b",\"film\":", &film.latest(LATEST_STEPS), b"}"]
                .concat();
        Answer::of("application/json", parts)
    }

    /// Names the faults of this session that the algorithm does not claim to tolerate. A violation after them
    /// need not be a bug.
    fn beyond_the_model(&self, film: &Film) -> Vec<String> {
        let Run { subject, crashed, .. } = &self.run;
        // These are the nodes that the algorithm assumes never to crash, such as the master of a chain.
        let spared = (subject.fault_tolerance)(&Default::default(), self.opened.nodes).spared;
        let nodes = crashed.intersection(&spared).map(|node| format!("a crash of {node}"));
        film.beyond().iter().cloned().chain(nodes).collect()
    }
}

/// Describes a packet in flight for the page. The id 0 stands for any client, and `look` selects how the
/// packet is drawn.
fn flight(Packet { address, content, since, due }: &Packet) -> Json {
    let id = |place| if let Place::Node(id) = place { id.0 } else { 0 };
    let from = id(address.from);
    let to = id(address.to);
    let kind = if from == 0 || to == 0 { &*content.text } else { &*address.kind };
    let (name, look) = content.look.as_ref().map_or((kind, 0), |(name, look)| (name, *look as u8));
    json!({
        "key": packet_name(address), "from": from, "to": to, "name": name, "look": look, "value": content.value,
        "text": format!("{} → {}: {}", address.from.name(), address.to.name(), content.text), "since": since, "due": due,
    })
}

fn unreadable() -> Answer {
    Answer::refused(500, "the steps of this algorithm cannot be written as JSON")
}

//! Checks when a server resets its election timer (Figure 2 of the Raft paper, the rules for followers), in
//! runs whose timers are on time.
//!
//! The grader does not know which timer that is, and a server may count ticks or read the clock instead. So
//! it looks for the harm. A missing reset makes a server depose a leader that it has just heard or voted for.
//! A reset too many lets a useless message prevent an election.
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use raft_project::{RoleName, Term, View, prelude::Time};
use synod_lab::{
    Effect, Effects, Input, Message, NodeId, Nodes, Observer, PacketId, Place, Step, StepKind, Violation,
};
use synod_teaching_judge::{TriedStep, with_tried_steps};

use crate::shared::{
    checks::{Checked, caught},
    erased::{Packet, Timer},
    hosted::Hosted,
    tried,
};

pub(crate) const ELECTION_TIMER: &str = "Rules for the Election Timer";

/// No election timeout is this short, because a round trip alone may take as long.
const JUST_NOW: Duration = Duration::from_millis(10);
/// A copy of a server gets a duplicate at this interval, and has this long to stand. The parts allow 3 s for
/// a whole election.
const REPEAT_EVERY: Duration = Duration::from_millis(40);
const REPEAT_FOR: Duration = Duration::from_secs(10);

#[derive(Default)]
struct Timers {
    servers: BTreeMap<NodeId, Watched>,
    /// The origins of the messages of each step, and of each packet in flight. Scripted runs duplicate none.
    steps: BTreeMap<u64, Origin>,
    packets: BTreeMap<PacketId, Origin>,
    /// Each term that has had a leader, with that leader.
    leaders: BTreeSet<(Term, NodeId)>,
    /// The feedback on a server that stood too soon. It applies only if this term has this leader, which may
    /// be elected a moment later.
    deposed: BTreeMap<(Term, NodeId), String>,
}

/// The state in which a server has sent a message, which is all that the grader knows of its meaning.
#[derive(Clone, Copy, PartialEq)]
enum Origin {
    /// The server stands in this term.
    Candidacy(Term),
    /// The server leads this term, and one of its timers has fired.
    Heartbeat(Term),
}

#[derive(Default)]
struct Watched {
    view: View,
    deadlines: Deadlines,
    /// The latest reason in its current term to reset the election timer.
    reset: Option<Reset>,
    /// The latest request for its vote, with the term and the candidate.
    request: Option<(Term, NodeId, Packet)>,
}

struct Reset {
    at: Duration,
    /// The candidate or the leader.
    by: NodeId,
    /// The words before that server's name in the feedback.
    reason: &'static str,
}

pub(crate) fn observer() -> Box<dyn Observer<Hosted>> {
    Box::new(Timers::default())
}

impl Observer<Hosted> for Timers {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        if let StepKind::Sent { packet, cause, .. } = &step.what {
            self.packets.extend(self.steps.get(cause).map(|origin| (*packet, *origin)));
        }
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        let now = Duration::from_nanos(step.at.0);
        let watched = self.servers.entry(id).or_default();
        let StepKind::Handled { input, packet, effects, .. } = &step.what else {
            watched.deadlines.update(now, None, step.what.effects());
            return Ok(());
        };
        watched.deadlines.update(now, Some(input), effects);
        let before = std::mem::replace(&mut watched.view, server.view);
        let term = server.view.current_term;
        let is_timer = matches!(**input, Input::Timer(_));
        let ended_reset = watched.reset.take_if(|_| term > before.current_term);
        if server.is_leader() {
            self.leaders.insert((term, id));
            self.steps.extend(is_timer.then_some((step.number, Origin::Heartbeat(term))));
        } else if server.view.role == RoleName::Candidate && term > before.current_term {
            self.steps.insert(step.number, Origin::Candidacy(term));
            // A server that stands because of a message has asked for pre-votes, and a majority has agreed.
            if let Some(Reset { at, by, reason }) =
                ended_reset.filter(|it| is_timer && now < it.at + JUST_NOW)
            {
                let message = format!(
                    "{id} starts an election for term {term} only {:.1?} after it {reason} {by}, the leader of term {}. \
                     It should have reset its election timer then",
                    now - at,
                    before.current_term
                );
                self.deposed.insert((before.current_term, by), message);
            }
        } else if let Input::Message(from, message) = &**input
            && let Some(origin) = packet.and_then(|packet| self.packets.remove(&packet))
            && *from != id
        {
            if let Some(what) = watched.receive(now, &before, *from, origin)
                && watched.is_held_back(server, now, *from, message)
            {
                return Err(held_back(id, server, now, (*from, message), what));
            }
            // These runs delay no request until its term is over, so the copy gets one that the server has
            // had before.
            if let Some((_, from, request)) = watched.request.take_if(|(asked_in, ..)| *asked_in < term)
                && watched.is_held_back(server, now, from, &request)
            {
                return Err(held_back(
                    id,
                    server,
                    now,
                    (from, &request),
                    "a candidate of a term that is now over",
                ));
            }
            if let Origin::Candidacy(asked_in) = origin {
                watched.request = Some((asked_in, *from, message.clone()));
            }
        }
        let harm = self.deposed.iter().find(|(leader, _)| self.leaders.contains(leader));
        harm.map_or(Ok(()), |(_, message)| Err(Violation::new(ELECTION_TIMER, message)))
    }
}

/// Returns the feedback on a message that resets the timer, and must not. `what` describes its sender.
fn held_back(id: NodeId, server: &Hosted, now: Duration, sent: (NodeId, &Packet), what: &str) -> Violation {
    let (from, packet) = sent;
    let message = format!(
        "{id} resets its election timer when it gets a message ({}) from {from}, {what}. That message must not \
         reset the timer, because its duplicates keep {id} from the election that it starts without them",
        packet.kind()
    );

    let mut copy = server.clone();
    let duplicate = Input::Message(from, packet.clone());
    let mut rows = Vec::new();
    for nth in 1..=2 {
        let arrival = Time((now + nth * REPEAT_EVERY).as_nanos() as u64);
        rows.push(tried::row(id, &mut copy, arrival, &duplicate));
    }
    rows.push(TriedStep::remark(&format!(
        "a duplicate arrives every {REPEAT_EVERY:?} for {REPEAT_FOR:?}, and {id} starts no election"
    )));
    with_tried_steps(Violation::new(ELECTION_TIMER, message), rows)
}

impl Watched {
    /// Notes a message that must reset the election timer. Of one that must not, it returns a description of
    /// the sender.
    fn receive(&mut self, at: Duration, before: &View, by: NodeId, origin: Origin) -> Option<&'static str> {
        let View { current_term, voted_for, role, .. } = self.view;
        let is_new_vote = (current_term, voted_for) != (before.current_term, before.voted_for);
        let reason = match origin {
            Origin::Heartbeat(term) if term < current_term => return Some("the leader of an earlier term"),
            Origin::Candidacy(_) if voted_for != Some(by) => {
                return Some("a candidate that does not get its vote");
            }
            Origin::Heartbeat(term) if term == current_term && role == RoleName::Follower => {
                "got a heartbeat of"
            }
            Origin::Candidacy(_) if is_new_vote => "voted for",
            _ => return None,
        };
        self.reset = Some(Reset { at, by, reason });
        None
    }

    /// Returns whether duplicates of a message keep a copy of the server from an election that it would begin
    /// without them.
    fn is_held_back(&self, server: &Hosted, now: Duration, from: NodeId, message: &Packet) -> bool {
        let acts = |duplicate| caught(|| self.copy_acts(server.clone(), now, from, duplicate));
        acts(Some(message)) == Ok(false) && acts(None) == Ok(true)
    }

    /// Runs the timers of a copy. Returns whether it changes its term or its vote, or sends to a third
    /// server, as it does for a pre-vote.
    fn copy_acts(
        &self,
        mut copy: Hosted,
        mut now: Duration,
        from: NodeId,
        duplicate: Option<&Packet>,
    ) -> bool {
        let mut deadlines = self.deadlines.clone();
        let mut next_duplicate = now + REPEAT_EVERY;
        let end = now + REPEAT_FOR;
        while now < end {
            let timer = deadlines.earliest().filter(|(due, _)| duplicate.is_none() || *due <= next_duplicate);
            let input = if let Some((due, timer)) = timer {
                now = now.max(due);
                Input::Timer(timer)
            } else if let Some(message) = duplicate {
                now = next_duplicate;
                next_duplicate += REPEAT_EVERY;
                Input::Message(from, message.clone())
            } else {
                break;
            };
            let mut out = Effects::default();
            out.seed_choices(now.as_nanos() as u64);
            out.step(Time(now.as_nanos() as u64), &mut copy, &input);
            deadlines.update(now, Some(&input), out.as_slice());
            let asks =
                out.as_slice().iter().any(|effect| matches!(effect, Effect::Send(to, _) if *to != from));
            if asks
                || (copy.view.current_term, copy.view.voted_for)
                    != (self.view.current_term, self.view.voted_for)
            {
                return true;
            }
        }
        false
    }
}

/// The earliest time at which each timer of a server may fire.
#[derive(Clone, Default)]
struct Deadlines(BTreeMap<Timer, Duration>);

impl Deadlines {
    fn update(&mut self, now: Duration, input: Option<&Input<Hosted>>, effects: &[Effect<Hosted>]) {
        if let Some(Input::Timer(fired)) = input {
            self.0.remove(fired);
        }
        for effect in effects {
            match effect {
                // A copy's time must advance, even if it sets a timer without a delay.
                Effect::SetTimer(timer, after) => {
                    self.0.insert(*timer, now + after.start.max(Duration::from_millis(1)))
                }
                Effect::CancelTimer(timer) => self.0.remove(timer),
                _ => None,
            };
        }
    }

    fn earliest(&self) -> Option<(Duration, Timer)> {
        self.0.iter().map(|(timer, due)| (*due, *timer)).min()
    }
}

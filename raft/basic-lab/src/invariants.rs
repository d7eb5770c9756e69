//! Checks the five properties of Figure 3, and that committed entries stay on a majority. Sweeps and the
//! model checker share this code.
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014).
use synod::{
    Sometimes, Tally,
    explore::{Moment, Seen, Watch},
    prelude::*,
};
use synod_kv::Command;

use crate::{
    KvServer,
    raft::{Action, Entry, Index, Record, Rpc, Term},
    rules::{self, RULES},
};

const ELECTION_SAFETY: &str = "Election Safety";
const APPEND_ONLY: &str = "Leader Append-Only";
const LOG_MATCHING: &str = "Log Matching";
const COMPLETENESS: &str = "Leader Completeness";
const MACHINE_SAFETY: &str = "State Machine Safety";
const DURABILITY: &str = "Committed Is Durable";

type Verdict = Result<(), Violation>;
/// A live server, with its id.
type Running<'a> = (NodeId, &'a KvServer);

/// The history of a run. The properties cover all past leaders and commits, which no server remembers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct History {
    /// The leader of each term, with the length of its log.
    leaders: BTreeMap<Term, (NodeId, Index)>,
    /// Each committed entry, with the earliest term in which a server committed it.
    committed: Vec<(Entry<Command>, Term)>,
}

impl History {
    /// Checks one step. It reads only the entries that the step touched, so that long runs stay fast.
    fn check(
        &mut self,
        me: Running<'_>,
        booted: bool,
        effects: &[Effect<KvServer>],
        all: &[Running<'_>],
    ) -> Verdict {
        let (_, server) = me;

        // Only the entries after the prefix that the step has left untouched need a check.
        let mut unchanged = if booted { 0 } else { server.disk.log.len() };
        for effect in effects {
            match effect {
                Effect::Persist(Record::Append { after, .. }) => unchanged = unchanged.min(*after),
                Effect::Event(Action::Commit { after, .. }) => self.check_applied(me, *after)?,
                _ => {}
            }
        }

        if server.is_leader() {
            self.check_leader(me, unchanged)?;
        }
        for other in all {
            check_logs_match(me, *other, unchanged)?;
            self.check_complete(*other)?;
        }

        self.check_durable(server.peers().count() + 1, all)
    }

    fn check_leader(&mut self, (id, server): Running<'_>, unchanged: Index) -> Verdict {
        let term = server.disk.current_term;
        match self.leaders.insert(term, (id, server.disk.log.len())) {
            Some((other, _)) if other != id => Err(Violation::new(
                ELECTION_SAFETY,
                format!("{other} and {id} were both elected in term {term}"),
            )),
            Some((_, length)) if unchanged < length => Err(Violation::new(
                APPEND_ONLY,
                format!("{id} removed entry {length} while it led term {term}"),
            )),
            _ => Ok(()),
        }
    }

    /// Checks State Machine Safety for the entries that the server has just committed, which follow the index
    /// `after`.
    fn check_applied(&mut self, (id, server): Running<'_>, after: Index) -> Verdict {
        for index in after.min(self.committed.len()) + 1..=server.commit_index {
            let entry = &server.disk.log[index - 1];
            let term = server.disk.current_term;
            match self.committed.get_mut(index - 1) {
                None => self.committed.push((entry.clone(), term)),
                Some((known, since)) if known == entry => *since = term.min(*since),
                Some(_) => {
                    let message = format!(
                        "{id} applied an entry at index {index}, where a different one was applied before"
                    );
                    return Err(Violation::new(MACHINE_SAFETY, message));
                }
            }
        }
        Ok(())
    }

    /// By Log Matching, a log that has one committed entry also has those before it.
    fn has(&self, server: &KvServer, index: Index) -> bool {
        index == 0 || server.disk.log.get(index - 1) == Some(&self.committed[index - 1].0)
    }

    /// Checks Leader Completeness: a leader has every entry that was committed in its term or an earlier one.
    fn check_complete(&self, (id, server): Running<'_>) -> Verdict {
        let term = server.disk.current_term;
        let index = self.committed.partition_point(|(_, since)| *since <= term);
        if !server.is_leader() || self.has(server, index) {
            return Ok(());
        }

        let since = self.committed[index - 1].1;
        let message =
            format!("{id} leads term {term} without entry {index}, which was committed in term {since}");
        Err(Violation::new(COMPLETENESS, message))
    }

    /// Checks that a majority stores the last committed entry. A server that is down counts as having it, and
    /// is checked when it restarts.
    fn check_durable(&self, servers: usize, all: &[Running<'_>]) -> Verdict {
        let index = self.committed.len();
        let lacking = all.iter().filter(|(_, server)| !self.has(server, index)).count();
        if servers - lacking >= majority(servers) {
            return Ok(());
        }
        let message = format!(
            "entry {index} is committed, but {lacking} of {servers} servers lack it; a majority must store it"
        );
        Err(Violation::new(DURABILITY, message))
    }
}

/// Checks the induction step of Log Matching: entries with equal index and term are equal, and follow equal
/// terms.
fn check_logs_match((id, one): Running<'_>, (other_id, other): Running<'_>, unchanged: Index) -> Verdict {
    for (before, (a, b)) in one.disk.log.iter().zip(&other.disk.log).enumerate().skip(unchanged) {
        if a.term == b.term && (a != b || one.disk.term_at(before) != other.disk.term_at(before)) {
            let index = before + 1;
            let term = a.term;
            let message = format!(
                "{id} and {other_id} both have term {term} at index {index}, but their logs differ up to there"
            );
            return Err(Violation::new(LOG_MATCHING, message));
        }
    }
    Ok(())
}

impl Observer<KvServer> for History {
    fn observe(&mut self, step: &Step<'_, KvServer>, nodes: Nodes<'_, KvServer>) -> Verdict {
        let Some(me) = stepped(step, nodes) else { return Ok(()) };
        let booted = matches!(step.what, StepKind::Booted { .. });
        self.check(me, booted, step.what.effects(), &Vec::from_iter(nodes.iter()))
    }
}

/// Returns the server whose code ran in this step, if any did.
fn stepped<'a>(step: &Step<'_, KvServer>, nodes: Nodes<'a, KvServer>) -> Option<Running<'a>> {
    match (step.place, &step.what) {
        (Place::Node(id), StepKind::Booted { .. } | StepKind::Handled { .. }) => Some((id, nodes.get(id)?)),
        _ => None,
    }
}

impl Watch<KvServer> for History {
    const ALWAYS: &'static [&'static str] =
        &[ELECTION_SAFETY, APPEND_ONLY, LOG_MATCHING, COMPLETENESS, MACHINE_SAFETY, DURABILITY, RULES];
    const SOMETIMES: &'static [&'static str] = &[ELECTED, VOTE_REFUSED, MISMATCH, COMMITTED, OLD_COMMITTED];

    fn watch(&mut self, moment: &Moment<'_, KvServer>, seen: &mut Seen) -> Verdict {
        for goal in moment.effects.iter().filter_map(|effect| goal(moment.after, effect)) {
            seen.see(goal);
        }

        let me = (moment.node, moment.after);
        self.check(me, moment.input.is_none(), moment.effects, &Vec::from_iter(moment.others().chain([me])))?;

        let Some((input, before)) = moment.input.zip(moment.before) else { return Ok(()) };
        rules::check(moment.node, input, moment.effects, &before.view(), &moment.after.view())
    }
}

const ELECTED: &str = "leader_elected";
const VOTE_REFUSED: &str = "vote_refused";
const MISMATCH: &str = "log_mismatch";
const COMMITTED: &str = "entry_committed";
const OLD_COMMITTED: &str = "earlier_term_committed";

/// Returns the coverage goal that an effect reaches. A test that reaches none of them proves little.
fn goal(server: &KvServer, effect: &Effect<KvServer>) -> Option<&'static str> {
    match effect {
        Effect::Event(Action::BecomeLeader { .. }) => Some(ELECTED),
        Effect::Event(Action::HandleRequestVote { vote_granted: false, .. }) => Some(VOTE_REFUSED),
        // A rejection with index 0 reports a stale term, and any other a log mismatch.
        Effect::Send(_, Rpc::AppendEntriesReply { success: false, index: 1.., .. }) => Some(MISMATCH),
        Effect::Event(Action::Commit { after, .. }) if server.is_leader() => {
            let is_old = server.disk.term_at(after + 1) < Some(server.disk.current_term);
            Some(if is_old { OLD_COMMITTED } else { COMMITTED })
        }
        _ => None,
    }
}

pub(crate) struct Goals;

impl Sometimes<KvServer> for Goals {
    fn names(&self) -> &'static [&'static str] {
        History::SOMETIMES
    }

    fn watch(&mut self, step: &Step<'_, KvServer>, nodes: Nodes<'_, KvServer>, tally: &mut Tally) {
        let Some((_, server)) = stepped(step, nodes) else { return };
        for goal in step.what.effects().iter().filter_map(|effect| goal(server, effect)) {
            tally.reach(goal);
        }
    }
}

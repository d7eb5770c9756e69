//! Checks Figure 3 over a whole run, including what the current states cannot show.
use alloc::{collections::BTreeMap, format, sync::Arc, vec::Vec};

use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, StateMachine, Step, StepKind, Violation};

use crate::{
    AsServer, Entry, Index, LastLog, Members, RaftEvent, Record, Server, SnapshotHead, Term,
    invariants::{self, Checked, name},
};

/// Checks the five properties after each step, and keeps the history that they need: "at most one leader *can
/// be elected*", "no other server will *ever* apply".
///
/// An entry counts as committed as the paper defines it: when a quorum stores it in its own term (§5.3,
/// §5.4.2), even if no server ever learns that.
///
/// The check of a step is incremental. A full check of the current states runs every 1,024 steps, and less
/// often as the logs grow, so that it does not dominate a long run.
#[derive(Clone, Debug)]
pub struct Watch<S: StateMachine> {
    /// The leader of each term, and where its log ended when it was elected.
    leaders: BTreeMap<Term, (NodeId, LastLog)>,
    /// The leaders that were elected as the only voter.
    unopposed: BTreeMap<Term, NodeId>,
    /// Every entry that ever was in a log at this position, one per term, and the term before it.
    created: Vec<Vec<(Entry<S::Command>, Term)>>,
    /// For each term and server, the last entry of that term that the server stored while it was in that
    /// term, and the members as of that entry. A crash that loses the entry removes it here.
    stored: BTreeMap<Term, BTreeMap<NodeId, (Index, Arc<Members>)>>,
    /// The entries known to be committed, with the term in which that was first known.
    committed: Vec<(Entry<S::Command>, Term)>,
    /// The last observed state of each process since its boot, by its place. Only an old disk's place differs
    /// from its id.
    seen: BTreeMap<NodeId, Seen>,
    steps: u64,
    /// The step of the next full check.
    next_moment: u64,
}

/// The minimum number of node steps between two full checks.
const MOMENT_EVERY: u64 = 1024;

/// A restarted server applies its log from the beginning. This many of the newest entries are compared with
/// those applied before. The next full check covers the others.
const APPLIED_AGAIN: usize = 1024;

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    leads: Option<Term>,
    last_index: Index,
    commit_index: Index,
}

/// A derive would require `S: Default`.
impl<S: StateMachine> Default for Watch<S> {
    fn default() -> Self {
        Watch {
            leaders: BTreeMap::new(),
            unopposed: BTreeMap::new(),
            created: Vec::new(),
            stored: BTreeMap::new(),
            committed: Vec::new(),
            seen: BTreeMap::new(),
            steps: 0,
            next_moment: MOMENT_EVERY,
        }
    }
}

impl<S: StateMachine, N: AsServer<S>> Observer<N> for Watch<S> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Checked {
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(node) = nodes.get(id).map(N::server) else { return Ok(()) };
        match &step.what {
            StepKind::Booted { .. } => self.booted(id, node)?,
            StepKind::Handled { effects, .. } => self.handled(id, node, effects)?,
            _ => return Ok(()),
        }

        self.steps += 1;
        if self.steps >= self.next_moment {
            self.next_moment = self.steps + MOMENT_EVERY.max(node.log().last_index().0 - node.log().base().0);
            invariants::check(nodes)?;
        }
        Ok(())
    }

    fn handles_old_disks(&self) -> bool {
        true
    }
}

impl<S: StateMachine> Watch<S> {
    /// A sole voter is elected before its term is durable, and a sole server even commits before the fsync,
    /// since no other node can see it yet. At boot, this drops from the history any such election or commit
    /// that the crash has lost.
    fn booted(&mut self, place: NodeId, node: &Server<S>) -> Checked {
        let term = node.current_term();
        let last_index = node.log().last_index();
        self.seen.insert(place, Seen { leads: None, last_index, commit_index: node.commit_index() });

        // An old disk says nothing about what its replacement has lost.
        if place != node.id() {
            return Ok(());
        }

        // These are the terms that this server won as the only voter, and that are no longer on its disk.
        let lost: Vec<Term> = self
            .unopposed
            .extract_if(.., |led, by| *led > term && *by == node.id())
            .map(|(led, _)| led)
            .collect();
        // A server that is rejoining has lost its whole disk. Its terms may have been durable and seen by
        // others, so they still count.
        if !lost.is_empty() && node.has_joined() {
            self.leaders.retain(|led, _| !lost.contains(led));
            for entries in &mut self.created {
                entries.retain(|(entry, _)| !lost.contains(&entry.term));
            }
        }

        let last = node.log().last();
        // Entries beyond the end of the recovered log were lost, and no longer count towards a quorum.
        for (&term, servers) in self.stored.range_mut(last.last_log_term..) {
            servers.retain(|id, (index, _)| *id != node.id() || entry_at(term, *index) <= last);
        }

        if node.is_only_server() {
            self.committed.truncate(last_index.0 as usize);
            self.matching(node, node.log().base())?;
        }
        Ok(())
    }

    fn handled(&mut self, place: NodeId, node: &Server<S>, effects: &[Effect<impl AsServer<S>>]) -> Checked {
        let leads = node.is_leader().then_some(node.current_term());
        let now = Seen { leads, last_index: node.log().last_index(), commit_index: node.commit_index() };
        let before = core::mem::replace(self.seen.entry(place).or_default(), now);

        let mut last_index = before.last_index;
        for effect in effects {
            match effect {
                Effect::Persist(Record::Snapshot { snapshot, .. }) => self.compacted(node, &snapshot.head)?,
                Effect::Persist(Record::Pieces { pieces, .. }) => {
                    if let Some(piece) = pieces.first() {
                        self.compacted(node, &piece.head)?;
                    }
                    can_be_rebuilt(node)?;
                }
                Effect::Event(RaftEvent::SnapshotFailed { index }) => {
                    let message = format!(
                        "the state of {} after entry {index} does not read back from a snapshot as it was, so its log would grow for ever: \
                         check `snapshot` and `restore`, and look for serde attributes such as `skip`",
                        node.id()
                    );
                    return Err(Violation::new(name::STATE_MACHINE_SAFETY, message));
                }
                Effect::Event(event) => invariants::check_event(node.id(), event)?,
                _ => {}
            }

            let Effect::Persist(Record::Append { after, entries }) = effect else { continue };
            if before.leads.is_some() && before.leads == leads && *after != last_index {
                let message = format!(
                    "{} overwrote entry {} while it led term {}",
                    node.id(),
                    after.next(),
                    node.current_term()
                );
                return Err(Violation::new(name::LEADER_APPEND_ONLY, message));
            }

            last_index = after.plus(entries.len());
            self.matching(node, *after)?;
            // An old disk may be fenced, so its copy need not count towards a quorum.
            if place == node.id() {
                self.stores(node)?;
            }
        }

        if let Some(term) = leads
            && before.leads != leads
        {
            // The same step appends the leader's first entry, and may append C_new after it.
            let ended_at = effects.iter().find_map(|effect| match effect {
                Effect::Event(RaftEvent::BecameLeader { last_index, .. }) => Some(*last_index),
                _ => None,
            });
            self.elected(node, term, ended_at.unwrap_or(now.last_index.previous()))?;
        }
        self.applied(node, before.commit_index)
    }

    /// Checks State Machine Safety: a snapshot ends in a committed entry. By Log Matching it covers only such
    /// entries, so other checks skip them.
    fn compacted(&self, node: &Server<S>, snapshot: &SnapshotHead) -> Checked {
        let index = snapshot.last.last_log_index;
        let term = snapshot.last.last_log_term;
        if self.committed.get(index.previous().0 as usize).is_some_and(|(entry, _)| entry.term == term) {
            return Ok(());
        }
        let message = format!(
            "{} has a snapshot up to entry {index} of term {term}, which is not committed",
            node.id()
        );
        Err(Violation::new(name::STATE_MACHINE_SAFETY, message))
    }

    /// Checks Election Safety and Leader Completeness: the term had no leader before, and the new one has all
    /// earlier commits.
    fn elected(&mut self, leader: &Server<S>, term: Term, last_index: Index) -> Checked {
        let id = leader.id();
        let last = leader.log().up_to(last_index);
        if let Some((first, _)) = self.leaders.insert(term, (id, last)) {
            let message = if first == id {
                format!("{id} was elected twice in term {term}")
            } else {
                format!("{first} and {id} were both elected in term {term}")
            };
            return Err(Violation::new(name::ELECTION_SAFETY, message));
        }

        if leader.is_only_voter() {
            self.unopposed.insert(term, id);
        }

        self.has_what_is_known(leader, term)?;
        for (&of, _) in self.stored.range(last.last_log_term.min(term)..term) {
            self.has_what_is_stored(term, (id, last), of)?;
        }
        Ok(())
    }

    /// Checks Leader Completeness for the entries that some server has known to be committed.
    fn has_what_is_known(&self, leader: &Server<S>, term: Term) -> Checked {
        let has = |index, entry| index <= leader.log().base() || leader.log().get(index) == Some(entry);
        // By Log Matching, a leader that has the last of these entries has them all.
        let last = self.committed.iter().rposition(|(_, committed_in)| *committed_in < term);
        if last.is_none_or(|last| has(Index(last as u64 + 1), &self.committed[last].0)) {
            return Ok(());
        }

        for ((entry, committed_in), position) in self.committed.iter().zip(1..) {
            if *committed_in < term && !has(Index(position), entry) {
                let message = format!(
                    "{} was elected in term {term} without entry {position}, committed in term {committed_in}",
                    leader.id()
                );
                return Err(Violation::new(name::LEADER_COMPLETENESS, message));
            }
        }
        Ok(())
    }

    /// Records that the server has appended entries of its current term. They may have reached a quorum only
    /// now, after a leader of a later term was elected, so those leaders are checked again.
    fn stores(&mut self, node: &Server<S>) -> Checked {
        let LastLog { last_log_term: of, last_log_index } = node.log().last();
        if of != node.current_term() {
            return Ok(());
        }

        self.stored.entry(of).or_default().insert(node.id(), (last_log_index, node.members.clone()));
        for (&term, &leader) in self.leaders.range(of..).filter(|(term, _)| **term > of) {
            self.has_what_is_stored(term, leader, of)?;
        }
        Ok(())
    }

    /// Checks Leader Completeness for the entries of the term `of` that a quorum stores. A log that ends
    /// before such an entry lacks it. A log that ends in a later term has it from the leader of that term,
    /// which is checked too.
    fn has_what_is_stored(&self, term: Term, (leader, last): (NodeId, LastLog), of: Term) -> Checked {
        let servers = &self.stored[&of];
        for (index, members) in servers.values().filter(|(index, _)| entry_at(of, *index) > last) {
            if members.is_quorum(|id| servers.get(&id).is_some_and(|(stored, _)| stored >= index)) {
                let message = format!(
                    "{leader} was elected in term {term} without entry {index}, which a quorum stored in term {of}"
                );
                return Err(Violation::new(name::LEADER_COMPLETENESS, message));
            }
        }
        Ok(())
    }

    /// Checks Leader Completeness for an entry that this server commits only after a later leader's election.
    fn later_leaders_have(&self, entry: LastLog, node: &Server<S>) -> Checked {
        let of = node.current_term();
        for (&term, &(leader, last)) in self.leaders.range(of..) {
            if term > of && last < entry {
                let index = entry.last_log_index;
                let message = format!(
                    "{leader} was elected in term {term} without entry {index}, committed in term {of}"
                );
                return Err(Violation::new(name::LEADER_COMPLETENESS, message));
            }
        }
        Ok(())
    }

    /// Checks Log Matching by induction: all entries with one index and term are equal, and follow entries of
    /// the same term.
    fn matching(&mut self, node: &Server<S>, after: Index) -> Checked {
        let new = node.log().slice(after, node.log().last_index());
        for (entry, position) in new.iter().zip(after.0 as usize..) {
            let Some(term_before) = node.log().term(Index(position as u64)) else { continue };

            if self.created.len() <= position {
                self.created.resize_with(position + 1, Vec::new);
            }
            let candidates = &mut self.created[position];
            match candidates.iter().find(|(known, _)| known.term == entry.term) {
                None => candidates.push((entry.clone(), term_before)),
                Some((known, known_before)) if known == entry && *known_before == term_before => {}
                Some((known, known_before)) => {
                    let entry = entry.label();
                    let known = known.label();
                    let message = format!(
                        "at index {}, {} has {entry} after term {term_before}; another log had {known} after term {known_before}",
                        position + 1,
                        node.id()
                    );
                    return Err(Violation::new(name::LOG_MATCHING, message));
                }
            }
        }
        Ok(())
    }

    /// Checks State Machine Safety: the newly applied entries equal those that any server applied at these
    /// indexes.
    fn applied(&mut self, node: &Server<S>, before: Index) -> Checked {
        let known = self.committed.len().min(node.commit_index().0 as usize);
        // After a restart, only the newest `APPLIED_AGAIN` of the known entries are compared again.
        let before =
            if before == Index::ZERO { Index(known.saturating_sub(APPLIED_AGAIN) as u64) } else { before };
        let before = before.max(node.log().base());

        let newly_applied = node.log().slice(before, node.commit_index());
        for (entry, position) in newly_applied.iter().zip(before.0 as usize..) {
            match self.committed.get(position) {
                None => {
                    self.later_leaders_have(entry_at(entry.term, Index(position as u64 + 1)), node)?;
                    self.committed.push((entry.clone(), node.current_term()));
                }
                Some((known, _)) if known == entry => {}
                Some((known, _)) => {
                    let entry = entry.label();
                    let known = known.label();
                    let message = format!(
                        "at index {}, {} applied {entry} where {known} had been applied",
                        position + 1,
                        node.id()
                    );
                    return Err(Violation::new(name::STATE_MACHINE_SAFETY, message));
                }
            }
        }
        Ok(())
    }
}

/// Checks that a server's pieces rebuild its state (State Machine Safety). The server itself skips this
/// check, which takes time in proportion to the state.
fn can_be_rebuilt<S: StateMachine>(node: &Server<S>) -> Checked {
    let mut rebuilt = S::default();
    let mut previous = None;
    // The iterator restarts after each command, as it may between two pieces.
    while let Some(command) = node.state_machine().commands_after(previous.clone().as_ref()).next() {
        if previous.as_ref() == Some(&command) {
            break;
        }
        rebuilt.rebuild(&command);
        previous = Some(command);
    }

    if rebuilt == *node.state_machine() {
        return Ok(());
    }
    let message =
        format!("the commands of `commands_after` do not rebuild the state machine of {}", node.id());
    Err(Violation::new(name::STATE_MACHINE_SAFETY, message))
}

fn entry_at(last_log_term: Term, last_log_index: Index) -> LastLog {
    LastLog { last_log_term, last_log_index }
}

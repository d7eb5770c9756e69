//! The invariants, for the simulator and the model checker. They are about groups, and a group's state is
//! that of its server that has applied most.
use std::collections::BTreeMap;

use synod_model_check::{self as model_check, Moment, Seen};
use synod_protocol::{Effect, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_raft::{Index, invariants};
use synod_transactions::sharded::{GroupId, Machine, ShardEvent};

use super::{Event, ShardedNode};

const ONE_OWNER: &str = "One Group Serves a Shard";
const NOT_LOST: &str = "No Shard Is Lost";
const AS_CONFIGURED: &str = "Shards Are Where Configured";

/// Remembers the latest state of each group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Watch {
    groups: BTreeMap<GroupId, Latest>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Latest {
    index: Index,
    /// The shards that are served and those that are frozen, as bits. `None`: the group's state is not known
    /// at this index.
    holdings: Option<(u64, u64)>,
    /// The configured group of each shard. It is set only for group 0, and only while no change is in
    /// progress.
    owners: Vec<GroupId>,
}

impl Watch {
    pub(super) const PROPERTIES: &[&str] = &[ONE_OWNER, NOT_LOST, AS_CONFIGURED];

    fn on_step(&mut self, node: &ShardedNode, has_booted: bool) -> Result<(), Violation> {
        let raft = node.raft();
        let latest = self.groups.entry(node.group()).or_default();
        // A group of one applies entries before they are durable. A crash may undo them, but then no other
        // node has seen them.
        if has_booted && raft.members().voters().len() == 1 && raft.log().last_index() <= latest.index {
            *latest = Latest { index: raft.log().last_index(), ..Latest::default() };
        }
        // The node's state counts if it has applied more, or as much while the group's state is unknown.
        let is_newer = (raft.last_applied(), true) > (latest.index, latest.holdings.is_some());
        let owners = match node.machine() {
            _ if !is_newer => return Ok(()),
            Machine::Blank => return Ok(()),
            Machine::Configurations(all) if all.next.is_none() => all.current.owners.clone(),
            _ => Vec::new(),
        };
        let new = Latest { index: raft.last_applied(), holdings: Some(node.holdings()), owners };
        let is_same = (latest.holdings, &latest.owners) == (new.holdings, &new.owners);
        *latest = new;
        if is_same { Ok(()) } else { (0..node.config.shards).try_for_each(|shard| self.check(node, shard)) }
    }

    fn check(&self, node: &ShardedNode, shard: u32) -> Result<(), Violation> {
        let known = || self.groups.iter().filter_map(|(group, latest)| Some((*group, latest.holdings?)));
        let has = |bits: u64| bits >> shard & 1 == 1;
        let servers: Vec<GroupId> =
            known().filter(|(_, (serving, _))| has(*serving)).map(|(group, _)| group).collect();
        if let [one, other, ..] = servers[..] {
            return Err(Violation::new(ONE_OWNER, format!("{one} and {other} both serve s{shard}")));
        }
        // The other checks need the states of all groups. `groups()` does not count group 0.
        if known().count() <= node.config.groups() as usize {
            return Ok(());
        }
        if servers.is_empty() && !known().any(|(_, (_, frozen))| has(frozen)) {
            return Err(Violation::new(NOT_LOST, format!("no group holds s{shard}")));
        }
        match self.groups[&GroupId::CONTROLLERS].owners.get(shard as usize) {
            Some(owner) if !servers.contains(owner) => {
                let message =
                    format!("no change is in progress, but {owner} does not serve its shard s{shard}");
                Err(Violation::new(AS_CONFIGURED, message))
            }
            _ => Ok(()),
        }
    }
}

impl Observer<ShardedNode> for Watch {
    fn observe(
        &mut self,
        step: &Step<'_, ShardedNode>,
        nodes: Nodes<'_, ShardedNode>,
    ) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        for effect in step.what.effects() {
            if let Effect::Event(Event::Raft(_, event)) = effect {
                invariants::check_event(id, event)?;
            }
        }

        nodes.get(id).map_or(Ok(()), |node| self.on_step(node, matches!(step.what, StepKind::Booted { .. })))
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        let (group, _) = self.groups.iter().find(|(_, latest)| latest.holdings.is_none())?;
        [NOT_LOST, AS_CONFIGURED]
            .contains(&property)
            .then(|| format!("no server of {group} showed the group's state"))
    }

    fn handles_old_disks(&self) -> bool {
        true
    }
}

const FINISHED: &str = "a change is finished";
const RECOGNISED: &str = "a call is recognised";
const REPORTED_AGAIN: &str = "an order comes again";
const IGNORED: &str = "an old order is ignored";

impl model_check::Watch<ShardedNode> for Watch {
    const ALWAYS: &'static [&'static str] = Watch::PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[FINISHED, RECOGNISED, REPORTED_AGAIN, IGNORED];

    fn watch(&mut self, moment: &Moment<'_, ShardedNode>, seen: &mut Seen) -> Result<(), Violation> {
        for event in moment.events() {
            let Event::Applied { event, .. } = event else { continue };
            match event {
                ShardEvent::Finished { .. } => seen.see(FINISHED),
                ShardEvent::Recognised { .. } => seen.see(RECOGNISED),
                ShardEvent::ReportedAgain { .. } => seen.see(REPORTED_AGAIN),
                ShardEvent::IgnoredOldOrder { .. } => seen.see(IGNORED),
                _ => {}
            }
        }
        self.on_step(moment.after, moment.input.is_none())
    }
}

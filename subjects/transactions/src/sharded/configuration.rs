//! Which group serves which shard, and how joins, leaves and moves change that.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::{cmp::Reverse, fmt};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, StateMachine};

use super::{Outcome, Response, ShardEvent};

/// Shards are numbered from 0.
pub type ShardId = u32;

/// A set of shards fits into one word.
pub const MAX_SHARDS: u32 = 64;

/// A group of servers. The groups that hold shards are numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct GroupId(pub u32);

impl GroupId {
    /// The group that stores the configurations.
    pub const CONTROLLERS: GroupId = GroupId(0);
}

/// An assignment of all shards to groups.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Configuration {
    /// The first configuration has the number 0, and each change adds one.
    pub number: u64,
    /// The groups that have joined and not left.
    pub groups: BTreeSet<GroupId>,
    /// The group of each shard.
    pub owners: Vec<GroupId>,
}

/// A request for another configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// The group takes its share of the shards.
    Join(GroupId),
    /// The group gives all its shards to the others.
    Leave(GroupId),
    /// One shard goes to another group, and the others are not rebalanced.
    Move {
        /// An index into [`Configuration::owners`].
        shard: ShardId,
        /// A group that has joined, and does not have the shard yet.
        to: GroupId,
    },
}

/// Why a request has changed nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Denial {
    /// The group's number is 0, or above the number of groups that could hold shards.
    NoSuchGroup,
    /// A move names a shard beyond the end of [`Configuration::owners`].
    NoSuchShard,
    /// A join names a group that is in the current configuration.
    AlreadyJoined,
    /// A leave or a move names a group that is not in the current configuration.
    NotJoined,
    /// After this leave, no group would be left to hold the shards.
    LastGroup,
    /// A move names the shard's present owner.
    AlreadyThere,
    /// An earlier change is not finished. A new call may succeed later.
    ChangeUnderWay,
    /// The command is about many keys, so no group can answer it.
    SpansShards,
}

/// A shard that two configurations give to different groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Move {
    /// An index into [`Configuration::owners`].
    pub shard: ShardId,
    /// The owner in the earlier configuration.
    pub from: GroupId,
    /// The owner in the later configuration.
    pub to: GroupId,
}

/// Returns the shard of a key, unless there are no shards.
pub(super) fn shard_of(key: u64, shards: usize) -> Option<ShardId> {
    key.checked_rem(shards as u64).map(|shard| shard as ShardId)
}

impl Configuration {
    /// Deals the shards out to the groups from 1 to `joined`, of which there is at least one.
    pub fn first(shards: u32, joined: u32) -> Configuration {
        let groups = (1..=joined.max(1)).map(GroupId);
        let owners = groups.clone().cycle().take(shards as usize).collect();
        Configuration { number: 0, groups: groups.collect(), owners }
    }

    /// Returns the group that is assigned the key's shard, or `None` if there are no shards.
    pub fn owner_of(&self, key: u64) -> Option<GroupId> {
        shard_of(key, self.owners.len()).map(|shard| self.owners[shard as usize])
    }

    /// Returns the next configuration in a cluster with this many groups.
    ///
    /// # Errors
    /// Fails if the change is not valid in this configuration.
    pub fn after(&self, change: Change, groups: u32) -> Result<Configuration, Denial> {
        let (Change::Join(group) | Change::Leave(group) | Change::Move { to: group, .. }) = change;
        if !(1..=groups).contains(&group.0) {
            return Err(Denial::NoSuchGroup);
        }

        let mut next = Configuration { number: self.number.saturating_add(1), ..self.clone() };
        match (change, self.groups.contains(&group)) {
            (Change::Join(_), true) => return Err(Denial::AlreadyJoined),
            (Change::Join(_), false) => {
                next.groups.insert(group);
                next.balance();
            }
            (_, false) => return Err(Denial::NotJoined),
            (Change::Leave(_), true) if self.groups.len() == 1 => return Err(Denial::LastGroup),
            (Change::Leave(_), true) => {
                next.groups.remove(&group);
                next.balance();
            }
            (Change::Move { shard, to }, true) => match next.owners.get_mut(shard as usize) {
                None => return Err(Denial::NoSuchShard),
                Some(owner) if *owner == to => return Err(Denial::AlreadyThere),
                Some(owner) => *owner = to,
            },
        }
        Ok(next)
    }

    /// Gives all groups equally many shards, give or take one, with the fewest moves. The groups that have
    /// most get the larger shares.
    fn balance(&mut self) {
        let mut groups: Vec<GroupId> = self.groups.iter().copied().collect();
        groups.sort_by_key(|group| Reverse(self.owners.iter().filter(|owner| *owner == group).count()));
        let mut shares: Vec<GroupId> = groups.into_iter().cycle().take(self.owners.len()).collect();
        let mut homeless = Vec::new();
        for owner in &mut self.owners {
            match shares.iter().position(|group| group == owner) {
                Some(share) => _ = shares.remove(share),
                None => homeless.push(owner),
            }
        }
        for (owner, group) in homeless.into_iter().zip(shares) {
            *owner = group;
        }
    }

    /// Lists the shards that must move on the way to `next`.
    pub fn moves_to<'a>(&'a self, next: &'a Configuration) -> impl Iterator<Item = Move> + 'a {
        let all = (0..).zip(&self.owners).zip(&next.owners);
        all.map(|((shard, &from), &to)| Move { shard, from, to }).filter(|it| it.from != it.to)
    }
}

/// The state of group 0. One change is under way at a time, so a controller that reads this state knows all
/// that is left to do.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Configurations {
    /// How many groups could hold shards.
    groups: u32,
    /// The latest configuration whose moves are all finished.
    pub current: Configuration,
    /// The configuration to which shards are moving.
    pub next: Option<Configuration>,
    /// The latest change of each client: the number of its call, and the result.
    sessions: BTreeMap<ClientId, (u64, Result<u64, Denial>)>,
}

impl Configurations {
    /// Starts at `first`, with no change under way. The groups 1 to `groups` may join.
    pub fn new(first: Configuration, groups: u32) -> Configurations {
        Configurations { groups, current: first, next: None, sessions: BTreeMap::new() }
    }

    /// Decides on a change once, however often its call is tried.
    pub(super) fn change<S: StateMachine>(&mut self, caller: Caller, change: Change) -> Outcome<S> {
        let (outcome, result) = match self.sessions.get(&caller.client) {
            Some(&(number, _)) if number > caller.number => return Outcome::default(),
            Some(&(number, result)) if number == caller.number => (Outcome::default(), result),
            _ => self.propose(change),
        };
        self.sessions.insert(caller.client, (caller.number, result));
        outcome.answer(caller, result.map_or_else(Response::Denied, |number| Response::Accepted { number }))
    }

    /// Spec: Sharded!Propose
    fn propose<S: StateMachine>(&mut self, change: Change) -> (Outcome<S>, Result<u64, Denial>) {
        let next = match self.next {
            Some(_) => Err(Denial::ChangeUnderWay),
            None => self.current.after(change, self.groups),
        };
        match next {
            Ok(next) => {
                let number = next.number;
                let owners = next.owners.clone();
                self.next = Some(next);
                (Outcome::note(ShardEvent::Proposed { number, change, owners }), Ok(number))
            }
            Err(why) => (Outcome::note(ShardEvent::Denied { change, why }), Err(why)),
        }
    }

    /// Makes the next configuration the current one. The number keeps a late controller from finishing a
    /// later change.
    ///
    /// Spec: Sharded!Finish
    pub(super) fn finish<S: StateMachine>(&mut self, number: u64) -> Outcome<S> {
        let Some(next) = self.next.take_if(|next| next.number == number) else { return Outcome::default() };
        self.current = next;
        Outcome::note(ShardEvent::Finished { number })
    }
}

impl fmt::Display for GroupId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "g{}", self.0)
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Change::Join(group) => write!(f, "join {group}"),
            Change::Leave(group) => write!(f, "leave {group}"),
            Change::Move { shard, to } => write!(f, "move s{shard} {to}"),
        }
    }
}

impl fmt::Display for Denial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Denial::NoSuchGroup => "the cluster has no such group",
            Denial::NoSuchShard => "the store has no such shard",
            Denial::AlreadyJoined => "the group has joined already",
            Denial::NotJoined => "the group has not joined",
            Denial::LastGroup => "the last group cannot leave",
            Denial::AlreadyThere => "the group has the shard already",
            Denial::ChangeUnderWay => "another change is under way",
            Denial::SpansShards => "the command is about more than one shard",
        })
    }
}

//! The moves of a scripted fault schedule, for a store with an elected leader whose messages the judge does not know.
//!
//! No timer fires and no message arrives unless a move says so. A move only delays timers, delays, loses or duplicates messages, restarts
//! nodes and makes requests, and only the clients' history decides the verdict. So a wrong guess about the program can hide a bug, but it
//! cannot make a correct program show one.
//!
//! A `Held` is a message that the simulated network holds until a move delivers or loses it.
use std::{collections::BTreeSet, mem, time::Duration};

use serde_json::{Value, json};
use synod_lab_maelstrom::{Call, Held, Outcome, Scripted};

/// A message takes a little less than this.
const HOP: Duration = Duration::from_millis(6);
/// A client waits this long.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(1);
/// A node that is silent for this long has no election timeout that a schedule could use.
const LONGEST_SILENCE: Duration = Duration::from_secs(5);
/// After the last fault, a majority has this many seconds to serve a read. That is enough to send a backlog entry by entry.
pub(crate) const RECOVERY_SECONDS: usize = 60;
/// A candidate may be several terms behind its voters, and a voter need not tell it so.
const CAMPAIGNS: usize = 5;
/// The values start here, so that the text of a value shows which messages carry its write.
const FIRST_VALUE: u64 = 777_000;

/// The judge learns these facts about a program from a run without faults.
#[derive(Default)]
pub(crate) struct Profile {
    /// The type of the message with which a node begins an election.
    campaign_kind: String,
    /// The types of the messages that a settled leader sends.
    leader_kinds: BTreeSet<String>,
    /// The round trips before the real vote, of which a pre-vote has one.
    pre_votes: usize,
    election_timeout: Duration,
}

pub(crate) struct Cluster<'a, 'b> {
    run: &'a mut Scripted<'b>,
    profile: &'a Profile,
    pub(crate) size: usize,
    /// The messages that are due. The next election or `connect` loses those that it does not deliver.
    due: Vec<Held>,
    /// The sender, the receiver and the type of each message so far.
    seen: Vec<(usize, usize, String)>,
    /// The body with which each node began its latest election.
    asked: Vec<String>,
    /// `connect` keeps a copy of each message that it delivers to this node.
    copies: Option<(usize, Vec<Held>)>,
    /// `connect` loses the messages that carry this value.
    pub(crate) withheld: Option<u64>,
    /// The node that was last seen to lead.
    leader: usize,
    writes: u64,
    /// The keys that `read` asks for.
    keys: BTreeSet<u64>,
}

fn kind(held: &Held) -> String {
    serde_json::from_str::<Value>(&held.body).unwrap_or_default()["type"].to_string()
}

fn names(nodes: &[usize]) -> String {
    nodes.iter().map(|node| format!("n{node}")).collect::<Vec<_>>().join(", ")
}

/// These moves handle time and messages.
impl<'a, 'b> Cluster<'a, 'b> {
    pub(crate) fn new(run: &'a mut Scripted<'b>, profile: &'a Profile, size: usize) -> Self {
        // A run without any note would count as free of faults, and then a second reply to a request would be an error.
        run.note(format!(
            "{size} nodes start. A message is lost and a timer is late, unless a line below needs it"
        ));
        drop(run.pass(HOP, &[]));
        let due = Vec::new();
        let seen = Vec::new();
        let asked = vec![String::new(); size];
        let keys = BTreeSet::new();
        Cluster {
            run,
            profile,
            size,
            due,
            seen,
            asked,
            copies: None,
            withheld: None,
            leader: 0,
            writes: 0,
            keys,
        }
    }

    pub(crate) fn others(&self, node: usize) -> Vec<usize> {
        (0..self.size).filter(|other| *other != node).collect()
    }

    pub(crate) fn note(&mut self, what: &str) {
        self.run.note(what.into());
    }

    /// Advances virtual time, and collects the messages that become due. Only the timers of the `awake` nodes fire.
    pub(crate) fn pass(&mut self, time: Duration, awake: &[usize]) {
        let due = self.run.pass(time, awake);
        self.seen.extend(due.iter().map(|held| (held.from, held.to, kind(held))));
        self.due.extend(due);
    }

    /// Runs the timers of a node until such a message of it is due.
    fn wait_for(&mut self, node: usize, limit: Duration, is_it: &dyn Fn(&Held) -> bool) -> Option<&Held> {
        let until = self.run.now() + limit;
        let is_it = |held: &Held| held.from == node && is_it(held);
        while !self.due.iter().any(is_it) && self.run.now() < until {
            self.pass(HOP, &[node]);
        }
        self.due.iter().find(|held| is_it(held))
    }

    /// Takes the messages that are due on these links, so that the schedule can deliver them later.
    pub(crate) fn take(&mut self, from: &[usize], to: &[usize]) -> Vec<Held> {
        self.due.extract_if(.., |held| from.contains(&held.from) && to.contains(&held.to)).collect()
    }

    pub(crate) fn copy(&mut self, messages: &[Held]) -> Vec<Held> {
        messages.iter().map(|held| self.run.duplicate(held)).collect()
    }

    pub(crate) fn deliver(&mut self, messages: Vec<Held>) {
        messages.into_iter().for_each(|held| self.run.deliver(held));
        self.pass(HOP, &[]);
    }

    /// Delivers what is due on these links, and nothing that follows from it.
    pub(crate) fn relay(&mut self, from: &[usize], to: &[usize]) {
        let messages = self.take(from, to);
        self.deliver(messages);
    }

    fn lose_all(&mut self) {
        mem::take(&mut self.due).into_iter().for_each(|held| self.run.lose(held));
    }

    /// Lets a node and its peers talk until the time is over, or until `is_done`.
    fn talk(&mut self, node: usize, peers: &[usize], time: Duration, is_done: &dyn Fn(&Self) -> bool) {
        let until = self.run.now() + time;
        let mut was_quiet = false;
        while self.run.now() < until && !is_done(self) {
            for held in mem::take(&mut self.due) {
                let is_linked = |one, other| one == node && peers.contains(other);
                let is_withheld = self.withheld.is_some_and(|value| held.body.contains(&value.to_string()));
                if is_withheld || !is_linked(held.from, &held.to) && !is_linked(held.to, &held.from) {
                    self.run.lose(held);
                    continue;
                }
                if let Some((_, copies)) = self.copies.as_mut().filter(|(to, _)| *to == held.to) {
                    copies.push(self.run.duplicate(&held));
                }
                self.run.deliver(held);
            }
            // The node's timers run only after a hop without messages, because an overdue timer can make a leader resign.
            self.pass(HOP, &[node][..usize::from(was_quiet)]);
            was_quiet = self.due.is_empty();
        }
    }

    /// Lets a leader and its peers talk for a few heartbeats, and for a round trip more for each entry of a backlog.
    pub(crate) fn connect(&mut self, node: usize, peers: &[usize], backlog: u32) {
        let but = self.withheld.map(|value| format!(", except for those with the value {value}"));
        self.note(&format!("n{node} exchanges messages with {}{}", names(peers), but.unwrap_or_default()));
        self.talk(node, peers, self.profile.election_timeout + (10 + 2 * backlog) * HOP, &|_| false);
    }

    /// Returns a copy of each message that a node gets during these moves.
    pub(crate) fn copies_for(&mut self, node: usize, moves: impl FnOnce(&mut Self)) -> Vec<Held> {
        self.note(&format!("the network keeps copies of the next messages to n{node}"));
        self.copies = Some((node, Vec::new()));
        moves(self);
        self.copies.take().unwrap_or_default().1
    }

    pub(crate) fn restart(&mut self, node: usize) {
        self.note(&format!("n{node} crashes, and starts again with its records"));
        self.run.restart(node);
        self.pass(HOP, &[]);
    }
}

/// These moves handle elections. They return `None` if the node does not lead afterwards.
impl Cluster<'_, '_> {
    /// Watches an election and two writes without faults. Returns `None` unless the types of the messages tell who leads.
    pub(crate) fn learn(&mut self) -> Option<Profile> {
        let peers = self.others(0);
        let campaign_kind = kind(self.wait_for(0, LONGEST_SILENCE, &|_| true)?);
        let election_timeout = self.run.now();
        self.talk(0, &peers, election_timeout + 20 * HOP, &|_| false);
        let settled = self.seen.len();
        self.commit(0, &peers)?;
        self.talk(0, &peers, election_timeout, &|_| false);
        let leader_kinds: BTreeSet<String> =
            self.seen[settled..].iter().filter(|(from, ..)| *from == 0).map(|it| it.2.clone()).collect();
        let election =
            self.seen.iter().take_while(|(from, _, kind)| *from != 0 || !leader_kinds.contains(kind));
        // n1 answers once for each round before n0 acts as the leader. All rounds but the last are pre-votes.
        let pre_votes = election.filter(|(from, to, _)| (*from, *to) == (1, 0)).count().checked_sub(1)?;
        Some(Profile { campaign_kind, leader_kinds, pre_votes, election_timeout })
    }

    /// Runs the timers of a node until it begins an election. A node that still leads is restarted first.
    fn time_out(&mut self, node: usize) {
        let profile = self.profile;
        let before = self.asked[node].clone();
        // A candidate may send a request again in the same term, whereas two pre-votes can be equal.
        let is_new = |held: &Held| {
            kind(held) == profile.campaign_kind && (profile.pre_votes > 0 || *held.body != before)
        };
        let is_leading = |held: &Held| profile.leader_kinds.contains(&kind(held));
        self.lose_all();
        if self
            .wait_for(node, LONGEST_SILENCE, &|held| is_new(held) || is_leading(held))
            .is_some_and(is_leading)
        {
            self.lose_all();
            self.restart(node);
        }
        let asked = self.wait_for(node, LONGEST_SILENCE, &is_new).map(|held| held.body.to_string());
        self.asked[node] = asked.unwrap_or_default();
    }

    /// Lets voters forget their leader. With a pre-vote they may refuse until they time out, and a timeout changes no term.
    pub(crate) fn forget_leader(&mut self, voters: &[usize]) {
        voters.iter().filter(|_| self.profile.pre_votes > 0).for_each(|voter| self.time_out(*voter));
    }

    /// Takes a node through its timeout and its pre-vote, and returns its requests for the real votes.
    fn campaign(&mut self, node: usize, voters: &[usize]) -> Vec<Held> {
        self.forget_leader(voters);
        self.time_out(node);
        for _ in 0..self.profile.pre_votes {
            self.relay(&[node], voters);
            self.relay(voters, &[node]);
        }
        self.take(&[node], voters)
    }

    /// Makes a node a candidate, and returns its requests to these voters without delivering them.
    pub(crate) fn stand(&mut self, node: usize, voters: &[usize]) -> Vec<Held> {
        let requests = self.campaign(node, voters);
        self.note(&format!("n{node} stands for election, and its requests to {} are delayed", names(voters)));
        requests
    }

    /// Delivers the requests of a candidate, and returns the replies without delivering them.
    pub(crate) fn ask(&mut self, candidate: usize, requests: Vec<Held>) -> Vec<Held> {
        let voters: Vec<usize> = requests.iter().map(|held| held.to).collect();
        self.lose_all();
        self.deliver(requests);
        self.take(&voters, &[candidate])
    }

    /// Delivers replies to a candidate, and waits for a sign that it leads.
    pub(crate) fn count(&mut self, node: usize, replies: Vec<Held>) -> Option<()> {
        self.deliver(replies);
        // A new leader may be silent until its first heartbeat, which comes well before the next election.
        let profile = self.profile;
        self.wait_for(node, profile.election_timeout * 2 / 5, &|held| {
            profile.leader_kinds.contains(&kind(held))
        })?;
        self.leader = node;
        self.note(&format!("n{node} acts as the leader"));
        Some(())
    }

    /// Delivers the delayed requests of a candidate, and the replies.
    pub(crate) fn win(&mut self, node: usize, requests: Vec<Held>) -> Option<()> {
        self.note(&format!("the delayed requests of n{node} arrive, and so do the replies"));
        let replies = self.ask(node, requests);
        self.count(node, replies)
    }

    /// Has a node stand for election until it leads. None of its messages as the leader is delivered yet.
    pub(crate) fn elect(&mut self, node: usize, voters: &[usize]) -> Option<()> {
        self.note(&format!("n{node} is to time out, and to ask {} for votes", names(voters)));
        (0..CAMPAIGNS).find_map(|_| {
            let requests = self.campaign(node, voters);
            let replies = self.ask(node, requests);
            self.count(node, replies)
        })
    }
}

/// These moves handle requests.
impl Cluster<'_, '_> {
    /// Sends a write of a new value to a node, and returns the key and the value. A new key is a multiple of 3, so that it belongs to the
    /// first group in the lab `open-shards`.
    fn send_write(&mut self, node: usize, key: Option<u64>) -> (u64, u64) {
        self.writes += 1;
        let key = key.unwrap_or(3 * self.writes);
        let value = FIRST_VALUE + self.writes;
        self.run.request(node, json!({"type": "write", "key": key, "value": value}));
        (key, value)
    }

    /// Asks a node to write some new keys, and waits until it tries to pass the last value on. Returns that value.
    pub(crate) fn propose(&mut self, node: usize, count: u32) -> u64 {
        let writes: Vec<(u64, u64)> = (0..count).map(|_| self.send_write(node, None)).collect();
        let keys = writes.iter().map(|(key, _)| *key);
        let (key, value) = writes[writes.len() - 1];
        self.keys.extend(keys.take(3));
        self.note(&match count {
            1 => format!("a client asks n{node} to write {value} to key {key}"),
            _ => format!("clients ask n{node} for {count} writes, from key {} to key {key}", writes[0].0),
        });
        self.pass(HOP, &[]);
        self.wait_for(node, self.profile.election_timeout * 2 / 5, &|held| {
            held.body.contains(&value.to_string())
        });
        value
    }

    /// Writes a key through a node, while the leader talks to these peers. Stops at the reply, so that followers do not learn of the
    /// commit. Returns the key and the value if the write is acknowledged.
    pub(crate) fn write(
        &mut self,
        node: usize,
        key: Option<u64>,
        leader: usize,
        peers: &[usize],
    ) -> Option<(u64, u64)> {
        let call = self.run.calls().len();
        let (key, value) = self.send_write(node, key);
        self.keys.insert(key);
        self.note(&format!(
            "a client asks n{node} to write {value} to key {key}, and n{leader} reaches {}",
            names(peers)
        ));
        self.await_replies(call, leader, peers);
        (self.run.calls().get(call)?.outcome == Outcome::Ok)
            .then(|| self.note("that write is acknowledged"))?;
        Some((key, value))
    }

    /// Writes a new key at the leader.
    pub(crate) fn commit(&mut self, node: usize, peers: &[usize]) -> Option<(u64, u64)> {
        self.write(node, None, node, peers)
    }

    /// Asks a node for the written keys, and delivers no message. Returns the index of the first call.
    pub(crate) fn read(&mut self, node: usize) -> usize {
        let first = self.run.calls().len();
        self.note(&format!("clients read from n{node}"));
        self.keys.iter().for_each(|key| self.run.request(node, json!({"type": "read", "key": key})));
        self.pass(HOP, &[]);
        first
    }

    fn await_replies(&mut self, first: usize, node: usize, peers: &[usize]) {
        self.talk(node, peers, TIMEOUT, &|it| {
            it.run.calls()[first..].iter().all(|call| call.reply.is_some())
        });
    }

    pub(crate) fn is_acknowledged(&self, value: u64) -> bool {
        self.run.calls().iter().any(|call| call.is_ok("write") && call.request["value"] == value)
    }

    fn has_served(&self, first: usize) -> bool {
        self.run.calls()[first..].iter().any(Call::is_served)
    }

    /// Lets the latest leader reach all nodes, and reads from it. Returns whether it serves a read.
    pub(crate) fn read_at_leader(&mut self) -> bool {
        let node = self.leader;
        let peers = self.others(self.leader);
        self.withheld = None;
        self.connect(node, &peers, 0);
        let first = self.read(node);
        self.await_replies(first, node, &peers);
        self.has_served(first)
    }

    /// Ends all faults among these nodes, and returns whether one of them serves a read in time.
    fn recovers(&mut self, nodes: &[usize]) -> bool {
        let first = self.run.calls().len();
        self.note(&format!("{} run without faults, and each is asked for a read every second", names(nodes)));
        (0..RECOVERY_SECONDS).any(|_| {
            nodes.iter().for_each(|node| self.run.request(*node, json!({"type": "read", "key": 3})));
            (0..TIMEOUT.as_millis().div_ceil(HOP.as_millis())).any(|_| {
                let due = self.take(nodes, nodes);
                self.lose_all();
                due.into_iter().for_each(|held| self.run.deliver(held));
                self.pass(HOP, nodes);
                self.has_served(first)
            })
        })
    }

    /// Reads from each node as the leader, because a node that has applied a wrong entry shows it only when it answers.
    ///
    /// Such a node may also refuse the right entry for ever, and then it cannot lead. So this returns `false` if a majority is stuck.
    pub(crate) fn read_everywhere(&mut self) -> bool {
        if !self.read_at_leader() && !self.recovers(&Vec::from_iter(0..self.size)) {
            return false;
        }
        self.others(self.leader).into_iter().all(|node| {
            let voters: Vec<usize> = self.others(node).into_iter().filter(|it| *it != self.leader).collect();
            let majority = [&[node, self.leader], &voters[..self.size / 2 - 1]].concat();
            self.elect(node, &voters).is_some() && self.read_at_leader() || self.recovers(&majority)
        })
    }
}

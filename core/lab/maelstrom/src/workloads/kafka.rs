//! Maelstrom's `kafka` workload: clients append to logs, poll them from an offset, and commit what they have
//! read.
//!
//! `assign` and `drain` are instructions to the client, which `Consumer` turns into real requests. To drain
//! is to poll logs to their ends and list their commits, after all faults are healed. The engine calls
//! `follow_up` after each reply, and `retry` periodically after the final polls.
//!
//! Offsets may have gaps, and a poll may stop early. Offsets and messages must match one to one. A poll must
//! not skip, go back, or return a message that was refused or never sent. A client's sends must get rising
//! offsets, and the final polls must have every acknowledged message. A list of committed offsets may be
//! stale until the final reads, but never ahead of the commits.
mod check;

use std::collections::{BTreeSet, HashMap, HashSet};

use serde_json::{Map, Value, json};

use super::{Options, Requests, Session, Workload, integer, keys::Keys};
use crate::{Call, Findings, Outcome, Test};

/// One of the final polls names at most this many logs.
const LOGS_PER_POLL: usize = 16;
/// A node may answer from an old state, so a final poll or list that lacks something acknowledged is repeated
/// at once up to this many times.
const RETRIES: usize = 50;

pub(super) struct Kafka(pub(super) Options);

impl Workload for Kafka {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn properties(&self) -> Vec<String> {
        vec!["Logs Keep Their Messages in Order".into()]
    }

    fn requests(&self, _: &Test) -> Requests {
        let Kafka(options) = self;
        let mut keys = Keys::new(options.key_count.unwrap_or(10), options.max_writes_per_key);
        Box::new(move |random| {
            // Of eight requests, four are sends, three are polls, and one assigns other logs.
            let choice = random.below(8);
            let mut chosen_keys = Vec::new();
            if choice < 4 {
                // The messages of each log are 1, 2, 3, …
                let (key, message) = keys.draw_and_count(random);
                return json!({"type": "send", "key": key.to_string(), "msg": message});
            }
            for _ in 0..=random.below(4) {
                let key = keys.draw(random).to_string();
                if !chosen_keys.contains(&key) {
                    chosen_keys.push(key);
                }
            }
            json!({"type": if choice < 7 { "poll" } else { "assign" }, "keys": chosen_keys})
        })
    }

    fn session(&self) -> Box<dyn Session> {
        Box::new(Consumer::default())
    }

    fn has_final_reads(&self) -> bool {
        true
    }

    /// The clients share out all logs, and read them from the start to the highest acknowledged offset, or
    /// further.
    fn final_read(&self, client: usize, clients: usize, calls: &[Call]) -> Option<Value> {
        let mut seen = HashSet::new();
        let all_keys =
            calls.iter().filter_map(|call| call.request["key"].as_str()).filter(|key| seen.insert(*key));
        let keys: Vec<&str> = all_keys.skip(client).step_by(clients).collect();
        let mut ends: HashMap<&str, Option<i64>> = keys.iter().map(|key| (*key, None)).collect();
        for send in calls.iter().filter(|call| call.is_ok("send")) {
            if let Some(end) = send.request["key"].as_str().and_then(|key| ends.get_mut(key)) {
                *end = integer(&send.body()["offset"]).max(*end);
            }
        }
        let mut commits = Map::new();
        for (key, (_, least)) in check::lasting_commits(calls) {
            if ends.contains_key(key) {
                commits.insert(key.into(), least.into());
            }
        }
        let ends: Map<String, Value> = ends.into_iter().map(|(key, end)| (key.into(), end.into())).collect();
        (!keys.is_empty()).then(|| json!({"type": "drain", "keys": keys, "ends": ends, "commits": commits}))
    }

    fn reply_fields(&self, kind: &str) -> Option<&'static [&'static str]> {
        Some(match kind {
            "send" => &["offset"],
            "poll" => &["msgs"],
            "list_committed_offsets" => &["offsets"],
            _ => &[],
        })
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        check::check(calls, findings);
    }
}

/// A client that remembers how far it has read each of its logs.
#[derive(Default)]
struct Consumer {
    /// The next offset of each log that the client is assigned to.
    offsets: Map<String, Value>,
    /// The logs that the final polls have yet to read, and how many more polls may be spent on that.
    draining: Option<(Vec<String>, usize)>,
    /// The highest acknowledged offset of each log, kept until a final poll has read that offset.
    unread_ends: Map<String, Value>,
    /// The least offset that each log must list as committed, kept until a final list has done so.
    unlisted_commits: Map<String, Value>,
    /// How many immediate retries are left for the current batch of logs.
    retries_left: usize,
    retries_per_batch: usize,
}

impl Consumer {
    /// Makes these logs the ones that the client polls.
    /// As Maelstrom's client does, this one keeps its own offsets, and reads other logs from 0 whatever is
    /// committed.
    fn assign(&mut self, keys: &[String]) {
        self.offsets.retain(|key, _| keys.contains(key));
        for key in keys {
            self.offsets.entry(key).or_insert(0.into());
        }
    }

    fn poll(&self) -> Value {
        json!({"type": "poll", "offsets": self.offsets})
    }

    fn drain(&mut self, keys: Vec<String>, retries_per_batch: usize) -> Option<Value> {
        // The bound ends the test if a node makes up new messages for ever.
        let max_polls = 2000 + 20 * keys.len();
        self.draining = Some((keys, max_polls));
        self.retries_per_batch = retries_per_batch;
        self.drain_next()
    }

    /// Returns the first poll of the next batch of logs, or `None` if no log is left.
    fn drain_next(&mut self) -> Option<Value> {
        let (unread_keys, _) = self.draining.as_mut().filter(|(unread_keys, _)| !unread_keys.is_empty())?;
        let keys = unread_keys.split_off(unread_keys.len().saturating_sub(LOGS_PER_POLL));
        self.offsets.clear();
        self.retries_left = self.retries_per_batch;
        self.assign(&keys);
        Some(self.poll())
    }

    /// Returns a request for the commits that the current batch of logs has yet to show, or else goes on to
    /// the next batch.
    fn list_commits(&mut self) -> Option<Value> {
        let keys: Vec<&String> =
            self.offsets.keys().filter(|key| self.unlisted_commits.contains_key(*key)).collect();
        if keys.is_empty() {
            return self.drain_next();
        }
        Some(json!({"type": "list_committed_offsets", "keys": keys}))
    }

    fn follow_final_list(&mut self, call: &Call) -> Option<Value> {
        if call.outcome == Outcome::Ok {
            let body = call.body();
            self.unlisted_commits.retain(|key, least| {
                !self.offsets.contains_key(key) || integer(&body["offsets"][key]).or(Some(0)) < least.as_i64()
            });
        }
        if self.retries_left == 0 {
            return self.drain_next();
        }
        self.retries_left -= 1;
        self.list_commits()
    }
}

impl Session for Consumer {
    fn request(&mut self, operation: &Value) -> Value {
        let keys = operation["keys"].as_array().into_iter().flatten();
        let keys: Vec<String> = keys.filter_map(Value::as_str).map(str::to_owned).collect();
        match operation["type"].as_str() {
            Some("assign") => {
                self.assign(&keys);
                json!({"type": "list_committed_offsets", "keys": keys})
            }
            Some("poll") => {
                if self.offsets.is_empty() {
                    self.assign(&keys);
                }
                self.poll()
            }
            Some("drain") => {
                self.unread_ends = operation["ends"].as_object().cloned().unwrap_or_default();
                self.unread_ends.retain(|_, end| !end.is_null());
                self.unlisted_commits = operation["commits"].as_object().cloned().unwrap_or_default();
                self.drain(keys, RETRIES).unwrap_or_else(|| self.poll())
            }
            _ => operation.clone(),
        }
    }

    /// Drains the logs whose ends or commits are still unread. It needs no immediate retries, because the
    /// engine calls it again.
    fn retry(&mut self) -> Option<Value> {
        let retries_per_batch = 0;
        let keys: BTreeSet<&String> = self.unread_ends.keys().chain(self.unlisted_commits.keys()).collect();
        self.drain(keys.into_iter().cloned().collect(), retries_per_batch)
    }

    /// Advances the offsets past what a poll returned. A normal poll is followed by a commit. A final poll is
    /// followed by another, until the current batch of logs yields nothing new, and then by a list.
    fn follow_up(&mut self, call: &Call) -> Option<Value> {
        if call.is_final && call.kind() == "list_committed_offsets" {
            return self.follow_final_list(call);
        }
        if call.kind() != "poll" {
            return None;
        }
        let body = if call.is_ok("poll") { call.body() } else { Value::Null };
        let mut last_read_offsets = Map::new();
        for (key, next) in &mut self.offsets {
            let pairs = body["msgs"][key].as_array().into_iter().flatten();
            let last = pairs.filter_map(|pair| integer(&pair[0])).max();
            if let Some(last) = last.filter(|last| Some(*last) >= next.as_i64()) {
                *next = last.saturating_add(1).into();
                last_read_offsets.insert(key.clone(), last.into());
            }
            if self.unread_ends.get(key).is_some_and(|end| next.as_i64() > end.as_i64()) {
                self.unread_ends.remove(key);
            }
        }
        match &mut self.draining {
            None => (!last_read_offsets.is_empty())
                .then(|| json!({"type": "commit_offsets", "offsets": last_read_offsets})),
            Some((_, polls_left)) => {
                *polls_left = polls_left.checked_sub(1)?;
                if last_read_offsets.is_empty() {
                    let is_behind = self.offsets.iter().any(|(key, _)| self.unread_ends.contains_key(key));
                    if !is_behind || self.retries_left == 0 {
                        return self.list_commits();
                    }
                    self.retries_left -= 1;
                }
                Some(self.poll())
            }
        }
    }
}

//! The follower's side of discovery, synchronisation and broadcast. A session delivers its messages in order
//! and without gaps.
use synod::prelude::*;

use super::server::{Out, Server, arm};
use super::types::{Body, Msg, Record, Report, Role, Timer};

impl Server {
    pub(super) fn follow(&mut self, leader: NodeId, out: &mut Out) {
        self.role = Role::Following(leader);
        self.session += 1;
        self.dismiss_learners(out);
        out.send(leader, self.in_session(Body::FollowerInfo { accepted_epoch: self.state.accepted_epoch }));
        out.cancel_timer(Timer::Tick);
        arm(Timer::Timeout, out);
    }

    pub(super) fn on_leader_message(&mut self, leader: NodeId, body: &Body, out: &mut Out) {
        match body {
            Body::NewEpoch { epoch } => self.on_new_epoch(leader, *epoch, out),
            Body::Trunc { last } => self.pending.push(Record::Truncate(*last)),
            Body::Diff { txns } => self.pending.push(Record::Append(txns.clone())),
            Body::Snap { txns } => {
                let snapshot = Record::Snapshot(txns.clone());
                if self.bug("snapshot-only-in-memory") {
                    self.apply(&snapshot);
                }
                self.pending.push(snapshot);
            }
            Body::NewLeader => self.on_new_leader(leader, out),
            Body::UpToDate { commit } => {
                out.note(Report::Follows { leader, epoch: self.state.current_epoch });
                self.deliver(*commit, out);
            }
            Body::Propose { txn } => {
                self.write(Record::Append(vec![txn.clone()]), out);
                out.send(leader, self.in_session(Body::Ack { zxid: txn.zxid }));
            }
            Body::Commit { zxid } => self.deliver(*zxid, out),
            Body::Ping => out.send(leader, self.in_session(Body::Pong)),
            Body::Close => return self.look(out),
            _ => return,
        }
        arm(Timer::Timeout, out);
    }

    fn on_new_epoch(&mut self, leader: NodeId, epoch: u64, out: &mut Out) {
        assert!(epoch >= self.state.accepted_epoch, "a leader respects the promise in FollowerInfo");
        let is_first = epoch > self.state.accepted_epoch;
        if is_first {
            self.write(Record::AcceptedEpoch(epoch), out);
        }
        out.send(leader, self.in_session(Body::AckEpoch { rank: self.rank(), is_first }));
    }

    /// Stores the history and then the epoch, so that no crash leaves a rank that claims more than the log
    /// has.
    fn on_new_leader(&mut self, leader: NodeId, out: &mut Out) {
        let mut records = std::mem::take(&mut self.pending);
        let at = if self.bug("epoch-before-history") { 0 } else { records.len() };
        records.insert(at, Record::CurrentEpoch(self.state.accepted_epoch));
        for record in records {
            self.write(record, out);
        }
        let ack = self.in_session(Body::AckLeader { last: self.state.last() });
        if self.bug("ack-before-history") {
            out.send_early(leader, ack);
        } else {
            out.send(leader, ack);
        }
    }

    fn in_session(&self, body: Body) -> Msg {
        Msg { session: self.session, body }
    }
}

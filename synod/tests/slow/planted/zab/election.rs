//! Leader election. It only has to make progress likely, because discovery stops a leader that is unfit.
use synod::prelude::*;

use super::server::{Out, Server, arm};
use super::types::{Body, Msg, Rank, Report, Role, Timer};

impl Server {
    /// Gives up the present role, and starts an election.
    pub(super) fn look(&mut self, out: &mut Out) {
        if self.role == Role::Leading && self.bug("retained-database") {
            self.state.log.truncate(self.delivered);
        }
        out.note(Report::Looks);
        self.role = Role::Looking;
        self.ranks.clear();
        self.pending.clear();
        self.waiting.clear();
        self.dismiss_learners(out);
        out.cancel_timer(Timer::Timeout);
        self.announce(out);
    }

    pub(super) fn on_notification(&mut self, from: NodeId, rank: Rank, out: &mut Out) {
        // A server that is looking has left its session.
        self.learners.remove(&from);
        match self.role {
            Role::Following(leader) if leader == from => {
                self.look(out);
                self.ranks.insert(from, rank);
            }
            Role::Following(_) => {}
            // The sender may have ignored this server's announcement, because it was not looking yet.
            Role::Looking => {
                if self.ranks.insert(from, rank).is_none() {
                    self.notify(from, out);
                }
            }
            _ => out.send(from, Msg { session: 0, body: Body::Leading }),
        }
    }

    /// Picks the best server of a quorum. Deciding on a tick gives slower servers the time to be heard.
    pub(super) fn decide(&mut self, out: &mut Out) {
        if !self.is_quorum_with(self.ranks.len()) {
            return self.announce(out);
        }
        match self.ranks.iter().map(|(id, rank)| (*rank, *id)).max() {
            Some(best) if best > (self.rank(), self.id) => self.follow(best.1, out),
            _ => self.lead(out),
        }
    }

    pub(super) fn rank(&self) -> Rank {
        let epoch = if self.bug("rank-without-epoch") { 0 } else { self.state.current_epoch };
        Rank { epoch, last: self.state.last() }
    }

    fn announce(&self, out: &mut Out) {
        for to in (1..=self.config.nodes).map(NodeId).filter(|to| *to != self.id) {
            self.notify(to, out);
        }
        arm(Timer::Tick, out);
    }

    fn notify(&self, to: NodeId, out: &mut Out) {
        out.send(to, Msg { session: 0, body: Body::Notification { rank: self.rank() } });
    }
}

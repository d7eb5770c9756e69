//! Describes a server to real nodes, and to tests and clients that know only its state machine.
use alloc::{vec, vec::Vec};

use synod_protocol::{
    Caller, Effects, Node, Replicated, StateMachine,
    deployment::{Deployment, Report},
    host::{CallId, HostedReplica, OUTPUT_LIFETIME, Progress},
    replica::Replica,
};

use super::{Config, MultiPaxos, Request, Response, node::Role};
use crate::QuorumSizes;

/// A ballot is reported as the term `round * TERMS_PER_ROUND + proposer`, because two leaders may share a
/// round. The id of a real node is below this number.
const TERMS_PER_ROUND: u64 = 1_000;

impl<S: StateMachine> Replica for MultiPaxos<S> {
    type Machine = S;

    fn machine(&self) -> &S {
        self.state_machine()
    }

    fn request_for(command: S::Command) -> Request<S::Command> {
        Request::Command(command)
    }

    fn command_in(request: &Request<S::Command>) -> Option<&S::Command> {
        if let Request::Command(command) = request { Some(command) } else { None }
    }

    fn response_for(output: S::Output) -> Response<S::Output> {
        Response::Output(output)
    }

    fn output_in(response: &Response<S::Output>) -> Option<&S::Output> {
        if let Response::Output(output) = response { Some(output) } else { None }
    }
}

impl<S: StateMachine> HostedReplica for MultiPaxos<S> {
    fn progress(&self) -> Progress {
        let ballot = self.promised();
        let term = ballot.round.saturating_mul(TERMS_PER_ROUND).saturating_add(ballot.proposer.0.into());
        // A new leader may lack chosen writes in its state until it has executed the slots that it recovered
        // in phase 1. Until then it reports no leader.
        let is_catching_up =
            matches!(&self.role, Role::Leader(leadership) if self.executed < leadership.recovered);
        let has_leader = !is_catching_up && self.leader() == Some(ballot.proposer);
        Progress {
            holds_state: true,
            position: Some(self.executed.0),
            leader: has_leader.then_some((ballot.proposer, term)),
            output_lifetime: Some(OUTPUT_LIFETIME),
        }
    }

    fn replicated(&self) -> &Replicated<S> {
        &self.replicated
    }

    fn ask_read_index(&mut self, caller: Caller, placeholder: &S::Command, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &mut self.role else { return out.redirect(caller, self.leader()) };
        leadership.reads.ask(caller, placeholder.clone(), leadership.round);
        self.answer_reads(out);
    }

    fn expire_outputs(&mut self, calls: &[CallId]) {
        self.replicated.expire_outputs(calls);
    }
}

pub(super) fn deployment<S: StateMachine>() -> Deployment<MultiPaxos<S>> {
    let free = "spares election_timeout heartbeat_interval max_slots_per_message max_runs_in_flight snapshot_every \
                kept_behind_snapshot lease";
    let mut deployment = Deployment::new()
        .fixed("members quorums window")
        .free(free)
        .alternatives(without_a_spare)
        .reconfigures();
    deployment.report = Some(|server: &MultiPaxos<S>, _| server.status_report());
    deployment.leads = Some(MultiPaxos::is_leader);
    deployment.is_for_operators = |request| matches!(request, Request::Reconfigure(_));
    deployment.request_compaction = Some(MultiPaxos::request_snapshot);
    deployment
}

/// Returns the config without its last spare. A new spare is added to one server's config at a time, so some
/// servers lack it for a while.
fn without_a_spare(config: &Config) -> Vec<Config> {
    let mut shorter = config.clone();
    if shorter.spares.pop().is_some() { vec![shorter] } else { Vec::new() }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Describes the server's log and its cluster.
    #[doc(hidden)]
    pub fn status_report(&self) -> Report {
        let view = self.view();
        let latest = self.schedule.latest();
        let voters = latest.members();
        let mut report = Report::new().term(view.promised.round).voters(voters);
        report.snapshot_index = Some(view.snapshot.0);

        let voted = self.persistent.votes.range(self.executed.next()..).map(|(_, vote)| vote.value.weight());
        report = match &self.role {
            Role::Leader(leadership) => report.unapplied(voted.chain(leadership.queued_weights())),
            _ => report.unapplied(voted),
        };

        let slot_of_change = latest.from.minus(self.config.window);
        report.committed_voters = Some((slot_of_change.0..=self.executed.0, voters.into()));
        report.voters_epoch = Some(latest.epoch);
        report.has_flexible_quorums = latest.quorums() != QuorumSizes::majorities(voters.len());

        let lacks_a_voter = voters.iter().any(|voter| !self.servers.contains(voter));
        report
            .unready_if(
                lacks_a_voter,
                "its config lacks a voter; restart it with all nodes in its config, the new ones as `spares`",
            )
            .follows(view.leader, self.executed.0, view.last_voted.0)
    }
}

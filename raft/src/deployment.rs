//! Describes a server to real nodes, and to tests and clients that know only its state machine.
use alloc::{format, string::String};

use synod_protocol::{
    Caller, Effects, Node, Replicated, StateMachine,
    deployment::{Deployment, Need, Report},
    host::{CallId, HostedReplica, Progress},
    replica::Replica,
};

use crate::{Persistent, Request, Response, Server, pieces};

impl<S: StateMachine> Replica for Server<S> {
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

impl<S: StateMachine> HostedReplica for Server<S> {
    fn progress(&self) -> Progress {
        let term = self.current_term();
        // A new leader may lack committed writes in its state until it has applied an entry of its own term.
        // Until then it reports no leader.
        let is_catching_up = self.is_leader() && self.log().term(self.last_applied) != Some(term);
        let leader = if is_catching_up { None } else { self.leader() };
        Progress {
            holds_state: true,
            position: Some(self.last_applied.0),
            leader: leader.map(|leader| (leader, term.0)),
            output_lifetime: self.settings.session_timeout,
        }
    }

    fn replicated(&self) -> &Replicated<S> {
        &self.replicated
    }

    fn ask_read_index(&mut self, caller: Caller, placeholder: &S::Command, out: &mut Effects<Self>) {
        if self.is_leader() {
            self.on_read(caller, placeholder, out);
        } else {
            out.redirect(caller, self.leader());
        }
    }

    fn expire_outputs(&mut self, calls: &[CallId]) {
        self.replicated.expire_outputs(calls);
    }
}

pub(crate) fn deployment<S: StateMachine>() -> Deployment<Server<S>> {
    let free_settings = "spares election_timeout heartbeat_interval catch_up_timeout send_early follower_reads lease_drift_ppm \
                session_timeout snapshot_after_bytes snapshot_piece_bytes max_appends_in_flight max_backoffs \
                max_bytes_in_flight max_bytes_per_message max_entries_per_append max_entries_per_apply max_uncommitted_bytes \
                max_uncommitted_entries";

    let mut deployment = Deployment::new().fixed("members cluster").free(free_settings).replicates_members();
    deployment.report = Some(|server: &Server<S>, _| server.status_report());
    deployment.leads = Some(Server::is_leader);
    deployment.check_durable = Some(check_snapshots::<S>);
    deployment.is_for_operators = |request| Server::<S>::command_in(request).is_none();

    // The log holds the command without its request, whose JSON is ambiguous for some commands.
    deployment.check_request =
        Some(|request| Server::<S>::command_in(request).map_or(Ok(()), synod_protocol_codec::check_json));
    deployment
}

/// Records hold a snapshot's state and sessions as text, so reading the log does not show whether those fit
/// the program's types.
pub(crate) fn check_snapshots<S: StateMachine>(durable: &Persistent<S::Command>) -> Result<(), String> {
    let in_context = |why: String| format!("Raft's snapshot: {why}");
    let log = &durable.log;
    let whole = log.snapshot().filter(|snapshot| !snapshot.is_in_pieces());
    if let Some(snapshot) = whole {
        snapshot.decode::<S>().map_err(in_context)?;
    }

    for piece in log.pieces().into_iter().flat_map(|pieces| pieces.iter()).chain(log.arriving()) {
        pieces::check_sessions::<S>(piece).map_err(in_context)?;
    }
    Ok(())
}

impl<S: StateMachine> Server<S> {
    /// Describes the server's term and log, also for one inside another algorithm.
    #[doc(hidden)]
    pub fn log_report(&self) -> Report {
        let view = self.view();
        let mut report = Report::new().term(view.current_term.0);
        report.snapshot_index = view.snapshot_index.map(|index| index.0);
        report.follows(view.leader, view.commit_index.0, view.last_log_index.0)
    }

    /// Describes the server's log and its cluster.
    #[doc(hidden)]
    pub fn status_report(&self) -> Report {
        let mut report = self.log_report().voters(self.members().voters());
        report.learners = self.members().learners().into();
        let unapplied = self.log().slice(self.last_applied, self.log().last_index());
        report = report.unapplied(unapplied.iter().map(crate::Entry::weight));

        let pending = self.pending_members();
        report.pending = pending.map(|members| (members.voters().into(), members.learners().into()));
        report.addresses = pending
            .into_iter()
            .chain([self.members()])
            .flat_map(|members| members.addresses())
            .cloned()
            .collect();

        let commit = self.commit_index();
        let since = self.log().last_change().min(commit);
        report.committed_voters = Some((since.0..=commit.0, self.members_at(commit).voters().into()));

        report.admitted_disks = self.members_at(self.commit_index()).disks().into();
        report.latest_disks = self.members().disks().into();
        if !report.admitted_disks.is_empty() {
            let disks = report.admitted_disks.clone();
            report = report.list("disks", disks.iter().map(|(node, disk)| format!("{node}:{}", disk.number)));
        }

        if self.is_replaced() {
            report
                .needs
                .insert(0, Need::Unmet("its log names another disk in its place, so it does not count"));
        }
        if let Some(length) = self.longer_promise()
            && report.leader.is_none()
        {
            let why = "it knows no leader, and does not vote until a lease of its earlier settings has ended";
            report.needs.insert(0, Need::Unmet(why));
            report.details.push(("earlier_lease", format!("{length:?} from its start")));
        }
        report
    }
}

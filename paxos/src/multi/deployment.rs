//! Describes a server to real nodes, and to tests and clients that know only its state machine.
use synod_protocol::{
    Node, StateMachine,
    deployment::{Deployment, Report},
    replica::Replica,
};

use super::{MultiPaxos, Request, Response};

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

    fn output_in(response: &Response<S::Output>) -> Option<&S::Output> {
        if let Response::Output(output) = response { Some(output) } else { None }
    }
}

pub(super) fn deployment<S: StateMachine>() -> Deployment<MultiPaxos<S>> {
    let free = "spares election_timeout heartbeat_interval max_slots_per_message max_runs_in_flight snapshot_every \
                kept_behind_snapshot lease";
    let mut deployment = Deployment::new().fixed("members quorums window").free(free);
    deployment.report = Some(|server: &MultiPaxos<S>, _| server.status_report());
    deployment.leads = Some(MultiPaxos::is_leader);
    deployment
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Describes the server's log and its cluster.
    #[doc(hidden)]
    pub fn status_report(&self) -> Report {
        let view = self.view();
        let mut report = Report::new().term(view.promised.round).voters(self.schedule().latest().members());
        report.snapshot_index = Some(view.snapshot.0);
        report.follows(view.leader, view.chosen.0, view.last_voted.0)
    }
}

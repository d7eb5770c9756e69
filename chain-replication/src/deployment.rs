//! Describes a node to real nodes, and to tests and clients that know only its state machine.
use synod_protocol::{
    NodeId, StateMachine,
    deployment::{Deployment, Need, Report},
    replica::Replica,
};

use crate::{Chain, Config, RoleName};

impl<S: StateMachine> Replica for Chain<S> {
    type Machine = S;

    fn machine(&self) -> &S {
        self.state_machine()
    }

    fn request_for(command: S::Command) -> S::Command {
        command
    }

    fn command_in(request: &S::Command) -> Option<&S::Command> {
        Some(request)
    }

    fn output_in(response: &S::Output) -> Option<&S::Output> {
        Some(response)
    }
}

pub(crate) fn deployment<S: StateMachine>() -> Deployment<Chain<S>> {
    let free =
        "reads least heartbeat_interval detection_interval resend_interval max_entries_per_update rejoins";
    let deployment = Deployment::<Chain<S>>::new().fixed("servers master").free(free);
    deployment.report(|node, config| node.status_report(config, &[config.master]))
}

impl<S: StateMachine> Chain<S> {
    /// Describes a server or a master.
    #[doc(hidden)]
    pub fn status_report(&self, config: &Config, masters: &[NodeId]) -> Report {
        let is_in_chain = !matches!(self.role(), RoleName::Joining | RoleName::Outside);
        let last = self.last().0;
        let mut report = Report::new().term(self.epoch().0);
        let masters = masters.into();
        let servers = config.servers.clone();
        report.needs.push(Need::Chain { masters, servers, least: config.least, is_in_chain, last });
        report.snapshot_index = Some(last);
        report.list("chain", &self.configuration().chain)
    }
}

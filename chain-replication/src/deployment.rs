//! Connects a chain node to the runtime of real nodes, and to tests and clients that know only its state
//! machine.
use alloc::{vec, vec::Vec};
use core::{
    hash::{Hash, Hasher},
    mem,
};

use synod_protocol::{
    Caller, Effects, NodeId, Replicated, Stable, StateMachine,
    deployment::{Deployment, Need, Report},
    host::{CallId, HostedReplica, OUTPUT_LIFETIME, Progress},
    replica::Replica,
};

use crate::{Chain, Config, Configuration, Configurations, Entry, Index, Persistent, Reads, RoleName};

/// A fact that only the status shows. No handler reads it, so nodes that differ only in it are equal, and the
/// model checker visits them once.
#[derive(Clone, Copy, Debug, Eq)]
pub(crate) struct ForStatus(pub(crate) bool);

impl PartialEq for ForStatus {
    fn eq(&self, _: &ForStatus) -> bool {
        true
    }
}

impl Hash for ForStatus {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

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

    fn response_for(output: S::Output) -> S::Output {
        output
    }

    fn output_in(response: &S::Output) -> Option<&S::Output> {
        Some(response)
    }
}

impl<S: StateMachine> HostedReplica for Chain<S> {
    fn progress(&self) -> Progress {
        // A server that receives a state in pieces is at index 0 until it has the last one.
        let is_whole = self.acked() > Index::ZERO || self.configuration.is_member(self.id);
        let head = if self.is_epoch_confirmed.0 { self.configuration.serving_head() } else { None };
        Progress {
            holds_state: self.is_server(),
            position: is_whole.then_some(self.acked().0),
            leader: head.map(|head| (head, self.epoch().0)),
            output_lifetime: Some(OUTPUT_LIFETIME),
        }
    }

    fn replicated(&self) -> &Replicated<S> {
        &self.persistent.replicated
    }

    fn ask_read_index(&mut self, caller: Caller, placeholder: &S::Command, out: &mut Effects<Self>) {
        if self.confirms_reads().is_some() {
            self.on_read(caller, placeholder, out);
        } else {
            out.redirect(caller, None);
        }
    }

    fn expire_outputs(&mut self, calls: &[CallId]) {
        // This needs no record, because it is harmless if an expired output reappears after a crash.
        let mut durable =
            mem::replace(&mut self.persistent, Stable::recovered(Persistent::default())).into_durable();
        Self::expire_stored_outputs(&mut durable, calls);
        self.persistent = Stable::recovered(durable);
    }

    fn expire_stored_outputs(durable: &mut Persistent<S>, calls: &[CallId]) {
        durable.replicated.expire_outputs(calls);
    }
}

pub(crate) fn deployment<S: StateMachine>() -> Deployment<Chain<S>> {
    let free = "reads heartbeat_interval detection_interval resend_interval max_entries_per_update rejoins";
    let deployment = Deployment::<Chain<S>>::new()
        .fixed("servers master least")
        .free(free)
        .alternatives(Config::alternatives)
        .leads(Chain::leads);
    deployment.report(|node, config| node.status_report(config, &[config.master]))
}

impl Config {
    /// Returns the configs that switch between chain replication and CRAQ, and that turn `rejoins` on or off.
    #[doc(hidden)]
    pub fn alternatives(&self) -> Vec<Config> {
        let reads = if self.reads == Reads::Tail { Reads::Apportioned } else { Reads::Tail };
        let mut configs =
            vec![Config { reads, ..self.clone() }, Config { rejoins: !self.rejoins, ..self.clone() }];
        configs.retain(|config| config.validate().is_ok());
        configs
    }
}

impl<S: StateMachine> Chain<S> {
    /// Returns whether this server is the head of a chain that serves. After a restart that is not known
    /// until the master has answered, because the epoch on the disk may be long over.
    #[doc(hidden)]
    pub fn leads(&self) -> bool {
        self.is_epoch_confirmed.0 && self.configuration.serving_head() == Some(self.id)
    }

    /// Describes a server or a master.
    #[doc(hidden)]
    pub fn status_report(&self, config: &Config, masters: &[NodeId]) -> Report {
        let is_in_chain = !matches!(self.role(), RoleName::Joining | RoleName::Outside);
        let last = self.last().0;
        let mut report = Report::new().term(self.epoch().0).unapplied(self.sent().map(Entry::weight));
        report.head = self.configuration.serving_head();
        let masters = masters.into();
        let servers = config.servers.clone();
        report.needs.push(Need::Chain { masters, servers, least: config.least, is_in_chain, last });
        report.needs.push(Need::Neighbours(self.needed_neighbours()));
        report.needs.push(self.configuration.ends_needed());
        report.snapshot_index = Some(last);
        report.awaits_admission = self.is_nobody();

        if !self.is_server() {
            report = report.role("master");
        } else if is_in_chain && !self.is_epoch_confirmed.0 {
            // A server that has restarted knows only the place that it had.
            report = report.role("unconfirmed");
            report.needs.push(Need::Unmet("it has not heard from the master since its start"));
        } else if self.is_master() {
            report = report.detail("master", self.id);
        }

        let report = self.persistent.configurations.note_other_least(config, report);
        report.list("chain", &self.configuration().chain)
    }

    /// Lists the servers without which this one cannot commit. A joining server is among them only after the
    /// handover.
    fn needed_neighbours(&self) -> Vec<NodeId> {
        if !self.configuration.is_member(self.id) {
            return Vec::new();
        }
        let is_needed = |server: &NodeId| self.configuration.is_member(*server) || self.has_handed_over();
        let successor = self.successor().filter(is_needed);
        self.configuration.predecessor(self.id).into_iter().chain(successor).collect()
    }
}

impl Configuration {
    /// Any node takes calls, and passes them on to the head or the tail. So it has to reach both.
    #[doc(hidden)]
    pub fn ends_needed(&self) -> Need {
        let among: Vec<NodeId> = self.head().into_iter().chain(self.tail()).collect();
        Need::Peers { count: among.len(), among, called: "ends of the chain" }
    }
}

impl Configurations {
    /// Adds the master's `least` to its status if the config has another. An earlier release let that setting
    /// change without an effect.
    #[doc(hidden)]
    pub fn note_other_least(&self, config: &Config, report: Report) -> Report {
        if self.current.epoch.0 == 0 || self.least == config.least {
            return report;
        }
        report.detail(
            "least",
            format_args!("is {}, and not the config's {}; see docs/upgrading.md", self.least, config.least),
        )
    }
}

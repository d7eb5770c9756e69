//! The nemesis of the torture test: it chooses, injects and heals faults.
//!
//! The nodes are child processes, and each link between two of them runs through a proxy whose `LinkState`
//! can cut, delay or reset it.
use std::{collections::BTreeSet, sync::atomic::Ordering::Relaxed, time::Duration};

use rand::{
    RngExt, SeedableRng,
    rngs::Xoshiro256PlusPlus,
    seq::{IteratorRandom, SliceRandom},
};
use synod_protocol::{
    NodeId,
    fault::{FaultEvent, FaultKind, InjectedFault, Partition},
};
use synod_runtime_driver::record_fault;
use tokio::time::{Instant, sleep};

use super::{
    Plan, Report,
    changes::{MemberChanges, latest_chain, move_to_the_tail, write_settings},
    mistakes::FaultInjector,
    proxy::Links,
    wait_until,
};
use crate::{Error, Launch, Local, client::Connections};

/// A kind of fault, of mistake or of change that a test injects into real processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Fault {
    /// SIGKILL, which also loses what the node has not synced.
    Crash,
    /// SIGSTOP, and later SIGCONT.
    Pause,
    /// The bytes between some nodes and the others are held back. Clients still reach every node.
    Partition,
    /// A partition that holds back the messages of only one direction.
    OneWay,
    /// The bytes between some nodes and the others are 20 to 400 ms late.
    Delay,
    /// The connections of some nodes are closed again and again, with the messages in them.
    Loss,
    /// The data folder is taken from a running node, which must end. Started with an empty one, it must be
    /// refused.
    LostFolder,
    /// A node is started with a copy of its data folder from one boot ago, and must be refused.
    OldCopy,
    /// A node with a sound data folder is started with `--replaced-disk`, and must keep the folder.
    ReplacedDisk,
    /// A node's data folder is deleted, and the node is started with `--replaced-disk`. It must rejoin, or
    /// refuse the option.
    LostDisk,
    /// New nodes are started with a config that has further `[[node]]` entries, and must take no part.
    AddedNodes,
    /// A client whose config names another cluster makes a call, and must be refused.
    OtherCluster,
    /// A node's fsync hangs. The node must become unready, and must still end on SIGTERM.
    HungDisk,
    /// A node's disk is full. The node must exit and say so, and must not call that damage.
    FullDisk,
    /// A node is started with a stderr that blocks, and must keep running.
    FullStderr,
    /// A node may open few files, and gets more connections than that. It must go on.
    FewFiles,
    /// A node is started with a clock that is a day ahead. An algorithm with a bound on clocks must keep it
    /// from serving.
    WrongClock,
    /// A voter or the server of a chain is removed and added again. Raft also makes voters learners.
    Members,
    /// Some nodes restart with other values of the settings that may change.
    Settings,
    /// A node's disk is replaced, and the old one boots again beside the new one. It must count for nothing,
    /// and must stop.
    OldDisk,
}

impl Fault {
    /// The faults of machines and networks.
    pub const ALL: [Fault; 6] =
        [Fault::Crash, Fault::Pause, Fault::Partition, Fault::OneWay, Fault::Delay, Fault::Loss];

    /// The mistakes of an operator. Each is injected alone.
    pub const ALL_MISTAKES: &[Fault] = &[
        Fault::LostFolder,
        Fault::OldCopy,
        Fault::ReplacedDisk,
        Fault::LostDisk,
        Fault::AddedNodes,
        Fault::OtherCluster,
        Fault::OldDisk,
    ];

    /// The faults of one node's machine. Each is injected alone.
    pub const MACHINE: &[Fault] =
        &[Fault::HungDisk, Fault::FullDisk, Fault::FullStderr, Fault::FewFiles, Fault::WrongClock];

    /// An operator's legitimate changes. They overlap with the faults of [`Fault::ALL`].
    pub const CHANGES: &[Fault] = &[Fault::Members, Fault::Settings];

    /// Returns the fault's name on the command line. The simulator has the same names for [`Fault::ALL`].
    pub fn name(self) -> &'static str {
        [
            "crash",
            "pause",
            "partition",
            "one-way",
            "delay",
            "loss",
            "lost-folder",
            "old-copy",
            "replaced-disk",
            "lost-disk",
            "added-nodes",
            "other-cluster",
            "hung-disk",
            "full-disk",
            "full-stderr",
            "few-files",
            "wrong-clock",
            "members",
            "settings",
            "old-disk",
        ][self as usize]
    }
}

pub(super) struct Nemesis<'a> {
    plan: &'a Plan,
    /// The command that starts a node.
    launch: Launch,
    /// The nodes' processes on this machine.
    processes: Local,
    links: Links,
    /// A client's connections to the nodes, for status queries and an operator's calls.
    connections: &'a Connections,
    /// The state of `Fault::Members`. `begin` requests a change of one node's role, `finish` awaits and
    /// checks its outcome, and `restore` makes all nodes voters again.
    member_changes: MemberChanges<'a>,
    rng: Xoshiro256PlusPlus,
    /// The faults that remain in this round. Each is injected once before any repeats.
    remaining_faults: Vec<Fault>,
    /// The boots that cut off a torn record, by node and number.
    torn_boots: BTreeSet<(u32, u64)>,
}

fn names(nodes: &[NodeId]) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ")
}

impl<'a> Nemesis<'a> {
    pub(super) fn new(
        plan: &'a Plan,
        launch: Launch,
        processes: Local,
        links: Links,
        connections: &'a Connections,
    ) -> Self {
        let rng = Xoshiro256PlusPlus::seed_from_u64(plan.seed);
        Nemesis {
            plan,
            launch,
            processes,
            links,
            connections,
            member_changes: MemberChanges::new(&plan.config, connections),
            rng,
            remaining_faults: Vec::new(),
            torn_boots: BTreeSet::new(),
        }
    }

    /// Injects one or two faults at a time, and leaves the cluster healed and all nodes started.
    pub(super) async fn inject_until(
        &mut self,
        deadline: Instant,
        report: &mut Report,
        log: &mut dyn FnMut(&str),
    ) -> Result<(), Error> {
        let plan = self.plan;
        let is_over = || Instant::now() >= deadline || plan.interrupted.load(Relaxed);
        let wait = |time| wait_until(deadline.min(Instant::now() + time), &plan.interrupted);

        loop {
            wait(Duration::from_millis(self.rng.random_range(700..2_000))).await;
            let leader = self.observe(report).await;
            if is_over() || !report.missing.is_empty() {
                break;
            }

            let mut loss_victims = Vec::new();
            let mut has_injected = false;
            for _ in 0..1 + u64::from(self.rng.random_ratio(1, 3)) {
                let Some(mut fault) = self.draw_fault() else { break };
                // A change is hardest under a fault, so one follows at once.
                if Fault::CHANGES.contains(&fault) {
                    self.change(fault, leader, report, log).await?;
                    let faults = plan.faults.iter().filter(|it| Fault::ALL.contains(it));
                    let Some(next) = faults.choose(&mut self.rng) else { break };
                    fault = *next;
                }
                // Mistakes and machine faults are injected alone, so one that is drawn second is put back.
                if !Fault::ALL.contains(&fault) {
                    if has_injected {
                        self.remaining_faults.push(fault);
                    } else {
                        self.inject_alone(fault, leader, report, log).await?;
                    }
                    break;
                }

                let victims = self.victims(fault, leader);
                if !self.can_hit(fault, &victims) {
                    continue;
                }
                *report.faults.entry(fault).or_default() += 1;
                let (injected, text) = self.inject(fault, &victims, report);
                self.announce(&FaultEvent::Began(injected), &text, log);
                if fault == Fault::Loss {
                    loss_victims.extend(victims);
                }
                has_injected = true;
            }

            // The faults last for 0.3 to 2.2 s. Meanwhile, the connections of the victims of `Loss` are reset
            // every 100 ms.
            for _ in 0..self.rng.random_range(3..23_u32) {
                self.links.change(
                    |from, to| loss_victims.contains(&from) || loss_victims.contains(&to),
                    |state| state.resets += 1,
                );
                wait(Duration::from_millis(100)).await;
            }

            if has_injected {
                self.heal(report)?;
                self.announce(&FaultEvent::AllEnded, "healed", log);
            }
            match self.member_changes.finish().await {
                Ok(Some(outcome)) => log(&outcome),
                Ok(None) => {}
                Err(failure) => report.missing.push(failure),
            }
        }

        if report.missing.is_empty() {
            report.missing.extend(self.member_changes.restore().await.err());
        }
        if self.member_changes.acknowledged > 0 {
            report.faults.insert(Fault::Members, self.member_changes.acknowledged);
        }

        // At the end all nodes are killed at once, so that only their disks can have kept anything.
        if plan.faults.contains(&Fault::Crash) {
            let (_, text) = self.inject(Fault::Crash, &self.all_nodes(), report);
            log(&text);
        }
        self.heal(report)
    }

    /// Begins a change of members, or restarts some nodes with the next settings.
    async fn change(
        &mut self,
        fault: Fault,
        leader: Option<NodeId>,
        report: &mut Report,
        log: &mut dyn FnMut(&str),
    ) -> Result<(), Error> {
        let victims = self.victims(fault, leader);
        let count = report.faults.get(&fault).copied().unwrap_or(0);
        let description = if fault == Fault::Members {
            self.change_members(victims[0], report, log).await?
        } else if let Some(settings) = self.plan.settings.iter().cycle().nth(count as usize) {
            write_settings(&self.launch, &self.plan.config, settings)?;
            self.inject(Fault::Crash, &victims, report);
            for id in &victims {
                self.processes.restart(*id)?;
            }
            let values = Vec::from_iter(settings.iter().map(|(name, value)| format!("{name}={value}")));
            Some(format!("{} restarted with {}", names(&victims), values.join(" ")))
        } else {
            None
        };

        if let Some(description) = description {
            report.faults.insert(fault, count + 1);
            log(&description);
        }

        // The random pause lets the next fault hit any phase of the change.
        sleep(Duration::from_millis(self.rng.random_range(0..50))).await;
        Ok(())
    }

    /// Describes a change of members that has happened. One that is only requested counts when it is
    /// acknowledged.
    async fn change_members(
        &mut self,
        victim: NodeId,
        report: &mut Report,
        log: &mut dyn FnMut(&str),
    ) -> Result<Option<String>, Error> {
        let Some(chain) = latest_chain(self.connections).await else {
            let demotes = self.rng.random_ratio(1, 3) && !self.plan.declared.reconfigures();
            if let Some(request) = self.member_changes.begin(victim, demotes).await {
                log(&request);
            }
            return Ok(None);
        };

        self.report_unexpected_exits(report);
        let running = chain.into_iter().filter(|server| self.processes.pid(*server).is_some());
        let Some(server) = running.choose(&mut self.rng) else { return Ok(None) };
        report.kills += 1;
        let is_removed = move_to_the_tail(server, &mut self.processes, self.connections).await?;
        Ok(is_removed.then(|| format!("{server} was removed from the chain, and joins again")))
    }

    /// Injects an operator's mistake or a machine fault, at the leader two times out of three, and starts the
    /// node again.
    async fn inject_alone(
        &mut self,
        fault: Fault,
        leader: Option<NodeId>,
        report: &mut Report,
        log: &mut dyn FnMut(&str),
    ) -> Result<(), Error> {
        // These faults may destroy a disk, so all nodes are first made voters again.
        report.missing.extend(self.member_changes.restore().await.err());

        let config = &self.plan.config;
        let connections = self.connections;
        let any = NodeId(self.rng.random_range(1..=config.nodes.len() as u32));
        let id = match leader {
            Some(leader) if self.rng.random_ratio(2, 3) => leader,
            _ => any,
        };
        let mut injector = FaultInjector {
            config,
            launch: &self.launch,
            local: &mut self.processes,
            connections,
            report,
            id,
            log,
        };

        let description = match fault {
            Fault::AddedNodes => injector.add_nodes(self.plan.spare_ports.clone()).await?,
            Fault::OldDisk => {
                // With `plan.record`, the nodes write their steps to a trace. A trace has one process for
                // each node, so no message of the old process may arrive then.
                let may_partition = self.plan.record.is_none();
                injector.boot_old_disk(&self.links, self.plan.spare_ports.clone(), may_partition).await?
            }
            _ if Fault::MACHINE.contains(&fault) => injector.break_machine(fault).await?,
            _ => injector.make_mistake(fault).await?,
        };

        if let Some(description) = description {
            *report.faults.entry(fault).or_default() += 1;
            log(&description);
        }
        self.heal(report)
    }

    /// Records the state of the nodes, and returns one that believes that it leads.
    pub(super) async fn observe(&mut self, report: &mut Report) -> Option<NodeId> {
        self.report_unexpected_exits(report);
        let statuses = self.connections.statuses().await;
        let up = || statuses.iter().flatten();
        self.torn_boots
            .extend(up().filter(|status| status.log_was_torn).map(|status| (status.id, status.boots)));
        report.torn = self.torn_boots.len() as u64;
        up().filter(|status| status.leads).max_by_key(|status| status.term).map(|status| NodeId(status.id))
    }

    fn report_unexpected_exits(&mut self, report: &mut Report) {
        for (id, status) in self.processes.ended() {
            report
                .missing
                .push(format!("{id} exited unexpectedly ({status}): {}", self.processes.last_error(id)));
        }
    }

    fn all_nodes(&self) -> Vec<NodeId> {
        self.plan.config.nodes.iter().map(|node| node.id).collect()
    }

    fn draw_fault(&mut self) -> Option<Fault> {
        if self.remaining_faults.is_empty() {
            self.remaining_faults.clone_from(&self.plan.faults);
            // Crashes test the most code, so they are injected twice as often.
            self.remaining_faults.extend(self.plan.faults.iter().filter(|fault| **fault == Fault::Crash));
        }
        let index = (!self.remaining_faults.is_empty())
            .then(|| self.rng.random_range(0..self.remaining_faults.len()))?;
        Some(self.remaining_faults.swap_remove(index))
    }

    /// Usually picks a minority, and the leader with it two times out of three. Some crashes take any number
    /// of nodes.
    fn victims(&mut self, fault: Fault, leader: Option<NodeId>) -> Vec<NodeId> {
        let mut nodes = self.all_nodes();
        nodes.shuffle(&mut self.rng);
        if self.rng.random_ratio(2, 3) {
            nodes.sort_by_key(|node| Some(*node) != leader);
        }
        let max = if fault == Fault::Crash && self.rng.random_ratio(1, 4) {
            nodes.len()
        } else {
            (nodes.len() - 1) / 2
        };
        nodes.truncate(self.rng.random_range(1..=max.max(1)));
        nodes.sort();
        nodes
    }

    /// Returns whether the fault would change anything: a victim must run, and for a fault of the network,
    /// another node too.
    fn can_hit(&self, fault: Fault, victims: &[NodeId]) -> bool {
        let runs = |node: &NodeId| self.processes.pid(*node).is_some();
        let has_other_side = self.all_nodes().iter().any(|node| runs(node) && !victims.contains(node));
        victims.iter().any(runs) && (has_other_side || [Fault::Crash, Fault::Pause].contains(&fault))
    }

    /// Injects a fault, and returns it with its line for the progress output.
    fn inject(&mut self, fault: Fault, victims: &[NodeId], report: &mut Report) -> (InjectedFault, String) {
        let others: Vec<_> = self.all_nodes().into_iter().filter(|node| !victims.contains(node)).collect();
        let crosses = |from, to| victims.contains(&from) != victims.contains(&to);
        let victim_names = names(victims);
        let other_names = names(&others);

        match fault {
            Fault::Crash => {
                self.report_unexpected_exits(report);
                report.kills += victims.iter().filter_map(|id| self.processes.pid(*id)).count() as u64;
                self.processes.kill(victims);
                (InjectedFault::new(FaultKind::Crash, victims), format!("{victim_names} killed"))
            }
            Fault::Pause => {
                for id in victims {
                    self.processes.pause(*id);
                }
                (InjectedFault::new(FaultKind::Pause, victims), format!("{victim_names} paused"))
            }
            Fault::Partition => {
                self.links.change(crosses, |state| state.is_cut = true);
                (
                    Partition::TwoWay { sides: [victims.to_vec(), others], bridge: None }.into(),
                    format!("cut {victim_names} | {other_names}"),
                )
            }
            Fault::OneWay => {
                let cuts_inbound = self.rng.random_ratio(1, 2);
                self.links.change(
                    |from, to| crosses(from, to) && victims.contains(&to) == cuts_inbound,
                    |state| state.is_cut = true,
                );
                let (from, to) =
                    if cuts_inbound { (others, victims.to_vec()) } else { (victims.to_vec(), others) };
                let text = format!("nothing from {} reaches {}", names(&from), names(&to));
                (Partition::OneWay { from, to }.into(), text)
            }
            Fault::Delay => {
                let delay = Duration::from_millis(self.rng.random_range(20..400));
                self.links.change(crosses, |state| state.delay = delay);
                (
                    InjectedFault::new(FaultKind::Delay, victims).with_amount_ms(delay.as_millis() as u64),
                    format!("messages to and from {victim_names} are {} ms late", delay.as_millis()),
                )
            }
            Fault::Loss => (
                InjectedFault::new(FaultKind::Disconnect, victims),
                format!("the connections of {victim_names} break again and again"),
            ),
            _ => unreachable!("mistakes are injected alone"),
        }
    }

    /// Heals all links, resumes the paused nodes, and starts those that are down.
    fn heal(&mut self, report: &mut Report) -> Result<(), Error> {
        self.links.heal();
        self.report_unexpected_exits(report);
        for id in self.all_nodes() {
            self.processes.resume(id);
            self.processes.restart(id)?;
        }
        Ok(())
    }

    /// Reports a fault. A recording shows crashes by itself, but other faults must be added to it.
    fn announce(&self, event: &FaultEvent, text: &str, log: &mut dyn FnMut(&str)) {
        log(text);
        if let Some(folder) = &self.plan.record
            && !event.is_crash()
        {
            let _ = record_fault(folder, text, event);
        }
    }
}

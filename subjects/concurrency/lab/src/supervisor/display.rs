//! Events, signals and processes, as summaries, diagrams and timelines show them.
use synod_concurrency::{ChildState, Packet, Phase, Process, ProcessEvent, Reason, Signal, Strategy, View};
use synod_protocol::{Message, Node, NodeId, Note, note};

use crate::film::{Rank, Role, Row};

pub(super) fn describe(event: &ProcessEvent) -> Note {
    match *event {
        ProcessEvent::Spawned { pid, .. } => note!("begins incarnation {}", pid.life).implied(),
        ProcessEvent::Ready { pid } => note!("runs as {pid}").major_if(pid.life > 1).answers("started"),
        ProcessEvent::Refused { orphan, .. } => {
            note!("cannot start: the ORPHAN {orphan} still runs").refuses("an orphan still runs").major()
        }
        ProcessEvent::Terminates { reason: Reason::Killed } => {
            note!("begins to stop").because("its supervisor was killed").detail()
        }
        ProcessEvent::Terminates { .. } => note!("begins to stop").detail(),
        ProcessEvent::Exited { reason } => note!("exits with {reason}").major().answers("exits"),
        ProcessEvent::Killed => note!("is KILLED").major().answers("killed"),
        ProcessEvent::Crashed { reason: Reason::Normal } => note!("finishes").major(),
        ProcessEvent::Crashed { .. } => note!("CRASHES").major(),
        ProcessEvent::Starts { child } => note!("starts {child}").detail(),
        ProcessEvent::StartFailed { child } => note!("fails to start {child}").major(),
        ProcessEvent::Stops { child } => note!("stops {child}").detail(),
        ProcessEvent::Kills { child } => note!("kills {child}").because("its time limit has passed").major(),
        ProcessEvent::ChildStarted { .. } | ProcessEvent::ChildStopped { .. } => Note::silent(),
        ProcessEvent::Restarts { child, strategy } => match strategy {
            Strategy::OneForOne => note!("RESTARTS {child}").major(),
            Strategy::OneForAll => note!("RESTARTS {child} and all its siblings").major(),
            Strategy::RestForOne => note!("RESTARTS {child} and its later siblings").major(),
        },
        ProcessEvent::GivesUp { child } => {
            note!("GIVES UP").because(format!("a restart of {child} would exceed its intensity")).major()
        }
        ProcessEvent::LetsGo { child } => note!("does not restart {child}").major(),
        ProcessEvent::Expired => note!("forgets a restart").because("its period has passed").detail(),
    }
}

pub(super) fn label(packet: &Packet) -> String {
    match packet.signal {
        Signal::Exit(_, reason) => format!("Exit {reason}"),
        _ => packet.kind().to_owned(),
    }
}

/// Returns the band that a timeline draws along the node. It changes its colour with each incarnation.
pub(super) fn role(_: NodeId, view: &View) -> Role {
    let role = match view.phase {
        Phase::Dead => return Role::new("no process", Rank::Waits),
        Phase::Starting => Role::new("starting", Rank::Tries),
        Phase::Stopping(_) => Role::new("stopping", Rank::Tries),
        Phase::Running if view.is_supervisor => Role::new("supervisor", Rank::Leads),
        Phase::Running => Role::new("worker", Rank::Plain),
    };
    role.of(format!("incarnation {}", view.life))
}

/// Returns the table that shows the node's state: its pid and, for a supervisor, its children and recent
/// restarts.
pub(super) fn rows(process: &Process) -> Vec<Row> {
    let list = |name, cells: Vec<String>| Row::list(name, cells);
    let mut rows = vec![list("pid", process.whereis().iter().map(ToString::to_string).collect())];
    if !process.children().is_empty() {
        let children = process.children().iter().filter_map(|child| match child.state {
            ChildState::Up(incarnation) => Some(format!("{}.{incarnation}", child.place)),
            ChildState::Restarting => Some(format!("{} failed", child.place)),
            ChildState::Down => None,
        });
        rows.push(list("children", children.collect()));
        rows.push(list("restarts", vec![process.view().restarts.to_string()]));
    }
    rows
}

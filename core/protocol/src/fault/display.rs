//! The wording of fault events in summaries, diagrams and timelines. No code reads it back, so it is free to
//! change.
use alloc::{
    string::{String, ToString},
    vec::Vec,
};
use core::fmt::{Display, Formatter, Result};

use super::{ByzantineFault, Fault, FaultEvent, InjectedFault, Partition, Phase};
use crate::{NodeId, stored};

impl Display for FaultEvent {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            FaultEvent::Began(fault) => write!(f, "{fault}"),
            FaultEvent::Ended(fault) => write!(f, "healed: {fault}"),
            FaultEvent::AllEnded => f.write_str("healed: everything"),
            FaultEvent::Phase(phase) => write!(f, "liveness phase: {phase}"),
            FaultEvent::Byzantine(fault) => write!(f, "{fault}"),
            FaultEvent::Other(text) => f.write_str(text),
        }
    }
}

impl Display for InjectedFault {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let nodes = names(&self.nodes, " ");
        match (self.kind, &self.partition) {
            (Fault::Flapping, Some(partition)) => write!(f, "flapping: {partition}"),
            (_, Some(partition)) => write!(f, "{partition}"),
            (kind, None) if self.nodes.is_empty() => write!(f, "{kind}"),
            (Fault::PowerFailure, _) => write!(f, "power failure {nodes}"),
            (Fault::OldDisk, _) => write!(f, "the old disk of {nodes} boots again"),
            (Fault::Disk, _) => write!(f, "slow disk {nodes}"),
            (Fault::FullDisk, _) => write!(f, "full disk {nodes}"),
            (Fault::FailedSync, _) => write!(f, "the next sync of {nodes} fails"),
            (Fault::BitRot, _) => write!(f, "bit rot {nodes}"),
            (Fault::LatentError, _) => write!(f, "latent sector error {nodes}"),
            (Fault::Misdirection, _) => write!(f, "misdirected write {nodes}"),
            (Fault::CrashLoop, _) => write!(f, "crash loop {nodes}"),
            (Fault::Pause, _) => write!(f, "paused {nodes}"),
            (Fault::SlowNode, _) => write!(f, "slow node {nodes}"),
            (Fault::ClockJump, _) => write!(f, "the clock of {nodes} jumps"),
            (Fault::ClockStrobe, _) => write!(f, "strobed clock {nodes}"),
            (Fault::Clog, _) => write!(f, "clogged {nodes}"),
            (Fault::Delay, _) => write!(f, "messages from and to {nodes} are delayed"),
            (Fault::Disconnect, _) => write!(f, "the connections of {nodes} break"),
            (Fault::Filter, _) => {
                let message = self.message_kind.as_deref().unwrap_or("message of some kind");
                write!(f, "no {message} from or to {nodes}")
            }
            (kind, _) => write!(f, "{kind} {nodes}"),
        }?;

        if let Some(amount) = self.amount_ms {
            write!(f, " by {amount} ms")?;
        }
        Ok(())
    }
}

impl Display for Partition {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Partition::TwoWay { sides: [one, other], bridge } => {
                write!(f, "cut {} | {}", names(one, " "), names(other, " "))?;
                if let Some(bridge) = bridge {
                    write!(f, ", bridged by {bridge}")?;
                }
                Ok(())
            }
            Partition::OneWay { from, to } => {
                write!(f, "one-way cut {} -> {}", names(from, " "), names(to, " "))
            }
            Partition::Ring(ring) => write!(f, "ring of majorities {}", names(ring, " - ")),
        }
    }
}

impl Display for Phase {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Phase::Liveness { healed, cut_off, byzantine_active } => {
                write!(f, "{} healed", names(healed, " "))?;
                if !cut_off.is_empty() {
                    write!(f, ", {} cut off", names(cut_off, " "))?;
                }
                if *byzantine_active {
                    f.write_str(", and the Byzantine nodes go on")?;
                }
                Ok(())
            }
            Phase::Convergence { healed } => write!(f, "{} healed too", names(healed, " ")),
        }
    }
}

impl Display for ByzantineFault {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        // The stored form reads well enough. To reword it, write the new text here, and leave the stored form
        // as it is.
        f.write_str(&stored::byzantine_text(self))
    }
}

impl Display for Fault {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.pad(self.name())
    }
}

/// Joins the names of nodes: `n1 n3`.
pub(crate) fn names(nodes: &[NodeId], separator: &str) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(separator)
}

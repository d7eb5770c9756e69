//! The text of a [`StepKind::Fault`](crate::StepKind::Fault). Traces without the key `fault_event` have
//! nothing else.
//!
//! A twin is a second copy of a Byzantine node with the same identity. After fault injection, the liveness
//! phase heals as many nodes as the algorithm needs, and the convergence phase heals the rest.
use alloc::{
    borrow::{Cow, ToOwned},
    format,
    string::String,
    vec::Vec,
};

use serde::{Deserialize, Deserializer};

use crate::{
    NodeId,
    fault::{ByzantineFault, Fault, FaultEvent, InjectedFault, Partition, Phase, names},
    liars::{Change, Mutation, Split},
};

const ENDED: &str = "healed: ";
const ALL_ENDED: &str = "healed: everything";
const PHASE: &str = "liveness phase: ";
const LIVENESS: &str = " healed";
const LIVENESS_WITH_BYZANTINE: &str = " healed, and the liars go on";
const CONVERGENCE: &str = " healed too";
const FLAPPING: &str = "flapping: ";
const TWO_WAY: &str = "cut ";
const BRIDGE: &str = ", bridged by ";
const ONE_WAY: &str = "one-way cut ";
const RING: &str = "ring of majorities ";

/// The text before and after the victims of a fault. A kind that is not listed is written by its name.
const AROUND_VICTIMS: [(Fault, &str, &str); 14] = [
    (Fault::PowerFailure, "power failure ", ""),
    (Fault::Disk, "slow disk ", ""),
    (Fault::FullDisk, "full disk ", ""),
    (Fault::FailedSync, "the next sync of ", " fails"),
    (Fault::BitRot, "bit rot ", ""),
    (Fault::LatentError, "latent sector error ", ""),
    (Fault::Misdirection, "misdirected write ", ""),
    (Fault::CrashLoop, "crash loop ", ""),
    (Fault::Pause, "paused ", ""),
    (Fault::SlowNode, "slow node ", ""),
    (Fault::ClockJump, "the clock of ", " jumps"),
    (Fault::ClockStrobe, "strobed clock ", ""),
    (Fault::Clog, "clogged ", ""),
    (Fault::Disconnect, "the connections of ", " break"),
];

/// Encodes an event as the text of its step.
pub fn fault_text(event: &FaultEvent) -> String {
    match event {
        FaultEvent::Began(fault) => injected_text(fault),
        FaultEvent::Ended(fault) => format!("{ENDED}{}", injected_text(fault)),
        FaultEvent::AllEnded => ALL_ENDED.to_owned(),
        FaultEvent::Phase(phase) => {
            let (healed, suffix) = match phase {
                Phase::Liveness { healed, byzantine_active: false, .. } => (healed, LIVENESS),
                Phase::Liveness { healed, .. } => (healed, LIVENESS_WITH_BYZANTINE),
                Phase::Convergence { healed } => (healed, CONVERGENCE),
            };
            format!("{PHASE}{}", names(healed, " ")).trim_end().to_owned() + suffix
        }
        FaultEvent::Byzantine(fault) => byzantine_text(fault),
        FaultEvent::Other(text) => text.clone(),
    }
}

fn injected_text(fault: &InjectedFault) -> String {
    if let Some(partition) = &fault.partition {
        let prefix = if fault.kind == Fault::Flapping { FLAPPING } else { "" };
        return format!("{prefix}{}", partition_text(partition));
    }

    let victims = names(&fault.nodes, " ");
    if let Some(message) = &fault.message_kind {
        return format!("no {message} from or to {victims}");
    }

    let amount = fault.amount_ms.map(|amount| format!(" by {amount} ms")).unwrap_or_default();
    match AROUND_VICTIMS.iter().find(|(kind, ..)| *kind == fault.kind) {
        Some((_, before, after)) => format!("{before}{victims}{after}{amount}"),
        None => format!("{} {victims}{amount}", fault.kind.name()),
    }
}

/// Encodes a partition as steps and replay files store it.
pub fn partition_text(partition: &Partition) -> String {
    match partition {
        Partition::TwoWay { sides: [one, other], bridge } => {
            let bridge = bridge.map(|bridge| format!("{BRIDGE}{bridge}")).unwrap_or_default();
            format!("{TWO_WAY}{} | {}{bridge}", names(one, " "), names(other, " "))
        }
        Partition::OneWay { from, to } => format!("{ONE_WAY}{} -> {}", names(from, " "), names(to, " ")),
        Partition::Ring(ring) => format!("{RING}{}", names(ring, " - ")),
    }
}

/// This text has no parser, because the header of a trace has the whole plan.
pub(crate) fn byzantine_text(fault: &ByzantineFault) -> String {
    let or_nobody = |nodes: &[NodeId]| if nodes.is_empty() { "nobody".to_owned() } else { names(nodes, " ") };
    match fault {
        ByzantineFault::Twin { twin, original } => format!("{twin} is a twin of {original}"),
        ByzantineFault::Split(Split { until, side }) => {
            let until = until.map(|until| format!(" until {until}")).unwrap_or_default();
            format!("twins talk to {}{until}, and their originals to the others", or_nobody(side))
        }
        ByzantineFault::Mutation(Mutation { liar, kind, to, one_in, change, .. }) => {
            let verb = match *change {
                Change::Silence => "withholds",
                Change::Increment => "adds 1 to a number in",
                Change::Decrement => "subtracts 1 from a number in",
                Change::Flip => "inverts a flag in",
                Change::Drop => "drops an element from",
                Change::Repeat => "repeats an element in",
                Change::COMPOSE => "puts messages that it composes from signed parts among",
                Change::Earlier { .. } => "copies a part of an earlier message into",
            };
            let share = if *one_in > 1 { format!("one in {one_in} of its") } else { "its".to_owned() };
            let kind = kind.as_ref().map(|kind| format!("{kind} ")).unwrap_or_default();
            format!("{liar} {verb} {share} {kind}messages to {}", or_nobody(to))
        }
    }
}

/// The facts about the cluster that the parser needs, and that the text omits. The default is an unknown
/// cluster.
#[derive(Clone, Copy, Debug, Default)]
pub struct Members<'a> {
    /// The number of nodes, including twins.
    pub count: u32,
    /// One bit for each Byzantine node. The lowest stands for n1.
    pub byzantine: u32,
    /// The names of the nodes. If this is empty, they are `n1`, `n2` and so on.
    pub names: &'a [String],
}

impl Members<'_> {
    pub(super) fn node(&self, name: &str) -> Option<NodeId> {
        if self.names.is_empty() {
            return name.strip_prefix('n')?.parse().ok().map(NodeId);
        }
        self.names.iter().position(|known| known == name).map(|index| NodeId(index as u32 + 1))
    }

    pub(super) fn nodes(&self, list: &str) -> Option<Vec<NodeId>> {
        list.split_whitespace().filter(|word| *word != "-").map(|name| self.node(name)).collect()
    }
}

/// Reads the fields of a fault's step. Its stored form has only the text.
pub(crate) fn read_fault_step<'de, 'a, D: Deserializer<'de>>(
    input: D,
) -> Result<(Cow<'a, str>, Cow<'a, FaultEvent>), D::Error> {
    #[derive(Deserialize)]
    struct Stored {
        what: String,
    }
    let Stored { what } = Stored::deserialize(input)?;
    let event = parse_fault(&what, Members::default());
    Ok((Cow::Owned(what), Cow::Owned(event)))
}

/// Decodes the text of a step. A text in no known form becomes [`FaultEvent::Other`].
pub fn parse_fault(text: &str, members: Members<'_>) -> FaultEvent {
    // `synod torture` ends its faults with the bare word.
    let event = if text == ALL_ENDED || text == "healed" {
        Some(FaultEvent::AllEnded)
    } else if let Some(phase) = text.strip_prefix(PHASE.trim_end()) {
        parse_phase(phase, members).map(FaultEvent::Phase)
    } else if let Some(fault) = text.strip_prefix(ENDED) {
        parse_injected(fault, members).map(FaultEvent::Ended)
    } else {
        parse_injected(text, members).map(FaultEvent::Began)
    };
    event.unwrap_or_else(|| FaultEvent::Other(text.to_owned()))
}

fn parse_phase(text: &str, members: Members<'_>) -> Option<Phase> {
    if let Some(healed) = text.strip_suffix(CONVERGENCE) {
        return members.nodes(healed).map(Phase::convergence);
    }

    let byzantine_active = text.ends_with(LIVENESS_WITH_BYZANTINE);
    let suffix = if byzantine_active { LIVENESS_WITH_BYZANTINE } else { LIVENESS };
    let healed = members.nodes(text.strip_suffix(suffix)?)?;

    // The text does not name the nodes that are cut off: they are all the others.
    let is_connected = |id: &NodeId| {
        healed.contains(id) || (byzantine_active && crate::observer::has_bit(members.byzantine, *id))
    };
    let cut_off = (1..=members.count).map(NodeId).filter(|id| !is_connected(id)).collect();
    Some(Phase::liveness(healed, cut_off, byzantine_active))
}

fn parse_injected(text: &str, members: Members<'_>) -> Option<InjectedFault> {
    if let Some(partition) = text.strip_prefix(FLAPPING) {
        return Some(InjectedFault::cutting(Fault::Flapping, parse_partition(partition, members)?));
    }
    if let Some(partition) = parse_partition(text, members) {
        return Some(partition.into());
    }

    if let Some((message, victims)) =
        text.strip_prefix("no ").and_then(|rest| rest.rsplit_once(" from or to "))
    {
        let filter = InjectedFault::new(Fault::Filter, &members.nodes(victims)?);
        return Some(InjectedFault { message_kind: Some(message.to_owned()), ..filter });
    }

    match text.strip_suffix(" ms").and_then(|rest| rest.rsplit_once(" by ")) {
        Some((fault, amount)) => Some(parse_victims(fault, members)?.with_amount_ms(amount.parse().ok()?)),
        None => parse_victims(text, members),
    }
}

fn parse_victims(text: &str, members: Members<'_>) -> Option<InjectedFault> {
    let listed = AROUND_VICTIMS
        .iter()
        .find_map(|(kind, before, after)| Some((*kind, text.strip_prefix(before)?.strip_suffix(after)?)));
    let (kind, victims) = listed.or_else(|| {
        let (name, victims) = text.split_once(' ')?;
        Some((Fault::named(name)?, victims))
    })?;
    Some(InjectedFault::new(kind, &members.nodes(victims)?))
}

/// Decodes what [`partition_text`] wrote.
pub fn parse_partition(text: &str, members: Members<'_>) -> Option<Partition> {
    if let Some(ring) = text.strip_prefix(RING) {
        return members.nodes(ring).map(Partition::Ring);
    }
    if let Some(groups) = text.strip_prefix(ONE_WAY) {
        let (from, to) = groups.split_once("->")?;
        return Some(Partition::OneWay { from: members.nodes(from)?, to: members.nodes(to)? });
    }

    let text = text.strip_prefix(TWO_WAY)?;
    let (sides, bridge) = match text.split_once(BRIDGE) {
        Some((sides, bridge)) => (sides, Some(members.node(bridge)?)),
        None => (text, None),
    };
    let (one, other) = sides.split_once('|')?;
    Some(Partition::TwoWay { sides: [members.nodes(one)?, members.nodes(other)?], bridge })
}

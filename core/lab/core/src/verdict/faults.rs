//! A fault or a node that the user asks for is a part of the question, so a test in which it never occurs is
//! inconclusive.
use synod_simulator::{Config, Counts, Fault, Override, Scenario};

/// Returns the faults that must occur: those of a user's list, and those that a setting such as
/// `nemesis.crash` schedules. `all` asks for a mix, and not for each class.
pub fn required(listed: &[Fault], scenario: Option<&Scenario>, set: &[Override]) -> Vec<Fault> {
    let is_mix = Fault::DEFAULT.iter().all(|fault| listed.contains(fault));
    let is_named = |fault: &Fault| !is_mix || !Fault::DEFAULT.contains(fault);
    let mut required: Vec<Fault> = listed.iter().copied().filter(is_named).collect();

    for fault in Fault::scheduled() {
        let mut settings = scenario.into_iter().flat_map(|scenario| &scenario.knobs).chain(set);
        match settings.rfind(|(name, _)| *name == format!("nemesis.{fault}")) {
            Some((_, schedule)) if schedule.trim() == "none" => required.retain(|other| *other != fault),
            Some(_) => required.push(fault),
            None => {}
        }
    }

    // Nothing counts the connections that break.
    required.retain(|fault| *fault != Fault::Disconnect);
    required
}

/// Returns whether an enabled fault occurred.
pub fn happened(fault: Fault, counts: &Counts) -> bool {
    let times = match fault {
        // These faults are always active.
        Fault::Delay | Fault::Clock | Fault::Bandwidth => return true,
        // A connection may break at any time, so this violates no assumption.
        Fault::Disconnect => return false,
        Fault::Loss => counts.lost,
        Fault::Duplication => counts.duplicated,
        Fault::Partition => counts.partitions,
        Fault::OneWay => counts.one_way_cuts,
        Fault::Crash | Fault::PowerFailure => counts.crashes,
        Fault::Disk => counts.slow_disks,
        Fault::Torn => counts.torn_records,
        Fault::FailedSync => counts.failed_syncs,
        Fault::FullDisk => counts.full_disks,
        Fault::BitRot => counts.flipped_bits,
        Fault::LatentError => counts.lost_sectors,
        Fault::Misdirection => counts.misdirected_writes,
        Fault::CrashLoop => counts.crash_loops,
        Fault::Pause => counts.pauses,
        Fault::SlowNode => counts.slow_nodes,
        Fault::ClockJump => counts.clock_jumps,
        Fault::ClockStrobe => counts.clock_strobes,
        Fault::Clog => counts.clogs,
        Fault::Filter => counts.filters,
        Fault::Flapping => counts.flappings,
        Fault::Wipe => counts.wipes,
        // Only asynchronous runs have the other classes, and those count nothing.
        _ => 0,
    };
    times > 0
}

/// Says that the workload names a node which the cluster lacks, because that part of it tests nothing.
pub fn unknown_node(config: &Config) -> Option<String> {
    // Only the algorithm can parse its workload parameters, so any word such as `n7` counts as the name of a
    // node.
    for (name, value) in &config.load {
        let words = value.split(|c: char| !c.is_alphanumeric());
        let mut named_nodes = words.filter_map(|word| word.strip_prefix('n')?.parse::<u64>().ok());
        let highest_node_id = config.nodes_and_twins();
        if let Some(node) = named_nodes.find(|node| !(1..=highest_node_id.into()).contains(node)) {
            return Some(format!(
                "load.{name} names n{node}, which the cluster lacks; correct it, or add nodes"
            ));
        }
    }
    None
}

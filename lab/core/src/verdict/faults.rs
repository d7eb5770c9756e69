//! A fault that the user asks for is a part of the question, so a test in which it never occurs is
//! inconclusive.
use synod_simulator::{Counts, Fault};

/// Returns the faults of a user's list that must occur. `all` asks for a mix, and not for each class.
pub fn required(listed: &[Fault]) -> Vec<Fault> {
    let is_mix = Fault::DEFAULT.iter().all(|fault| listed.contains(fault));
    let is_named = |fault: &Fault| !is_mix || !Fault::DEFAULT.contains(fault);
    // Nothing counts the connections that break.
    let is_counted = |fault: &Fault| *fault != Fault::Disconnect;
    listed.iter().copied().filter(is_named).filter(is_counted).collect()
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
        // Only untimed runs have the other classes, and those count nothing.
        _ => 0,
    };
    times > 0
}

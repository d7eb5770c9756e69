//! Classes of faults, which can be switched on and off one by one.
//!
//! A continuous class, such as loss, is a parameter of the links, disks or clocks. A scheduled (or striking)
//! class, such as crash, is injected at intervals, and `Strikes` is its schedule.
use std::{fmt, ops::Range, str::FromStr, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::fault::{FaultKind, Target, Timing};

use crate::{Config, Delay, Strikes, config::names, suggestion::did_you_mean};

/// A class of faults that the simulator injects. Each class controls its own settings of the simulator.
///
/// Programs match on this enum, so it gains no variants. Its variants mirror the first variants of
/// [`FaultKind`], in their order. Later kinds are enabled by the setting that [`Config::fault_setting`]
/// returns.
///
/// ```
/// # use synod_simulator::Fault;
/// assert_eq!(Fault::list("crash,one-way"), Ok(vec![Fault::Crash, Fault::OneWay]));
/// assert_eq!(Fault::FailedSync.name(), "failed-sync");
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// Links lose packets.
    Loss,
    /// Links deliver packets twice.
    Duplication,
    /// Some packets take long, so that later ones overtake them.
    Delay,
    /// The network is partitioned: into halves, into one node and the rest, into two groups that one node
    /// bridges, or into a ring in which each node sees another majority.
    Partition,
    /// Links fail in one direction: a node hears others and is not heard, or the other way round.
    OneWay,
    /// Nodes crash and restart: one, a minority, or all at once.
    Crash,
    /// Disks get slow, so that a crash finds many unsynced records.
    Disk,
    /// Clocks drift, and start with an offset.
    Clock,
    /// A crash leaves a torn write: part of a record, which is truncated at boot.
    Torn,
    /// An fsync fails, and the node stops permanently.
    FailedSync,
    /// A disk is full for a while. A node that writes a record crashes, and restarts when there is space.
    FullDisk,
    /// A bit on a disk flips. The node restarts, detects the damage, and stops permanently.
    BitRot,
    /// A disk sector becomes unreadable. The node stops permanently when it detects this.
    LatentError,
    /// A sector is written to the wrong address. The node stops permanently when it detects this.
    Misdirection,
    /// A node crashes, and again soon after each boot.
    CrashLoop,
    /// A node handles nothing for a while, and then everything that has arrived, as after a long garbage
    /// collection.
    Pause,
    /// Each step of a node takes time.
    SlowNode,
    /// A clock is set forward.
    ClockJump,
    /// A clock runs too fast and too slow in turn.
    ClockStrobe,
    /// Links have limited bandwidth.
    Bandwidth,
    /// The links of a node hold all messages, and deliver them later.
    Clog,
    /// One kind of message is lost on the links of a node.
    Filter,
    /// The network is partitioned and healed in quick succession.
    Flapping,
    /// A node crashes, and restarts with an empty disk. An algorithm survives this only if its nodes rejoin
    /// by themselves (see [`Fault::WITH_WIPE`]).
    Wipe,
    /// All connections of a node break at once. Only algorithms with [links like
    /// TCP](synod_protocol::Node::reconnected) have any.
    Disconnect,
}

impl Fault {
    /// The classes that every algorithm should survive.
    pub const DEFAULT: [Fault; 23] = [
        Fault::Loss,
        Fault::Duplication,
        Fault::Delay,
        Fault::Partition,
        Fault::OneWay,
        Fault::Crash,
        Fault::Disk,
        Fault::Clock,
        Fault::Torn,
        Fault::FailedSync,
        Fault::FullDisk,
        Fault::BitRot,
        Fault::LatentError,
        Fault::Misdirection,
        Fault::CrashLoop,
        Fault::Pause,
        Fault::SlowNode,
        Fault::ClockJump,
        Fault::ClockStrobe,
        Fault::Bandwidth,
        Fault::Clog,
        Fault::Filter,
        Fault::Flapping,
    ];

    /// [`Fault::DEFAULT`] and [`Fault::Wipe`], which only some algorithms survive.
    pub const WITH_WIPE: [Fault; 24] = {
        let mut every = [Fault::Wipe; 24];
        let mut at = 0;
        while at < Fault::DEFAULT.len() {
            every[at] = Fault::DEFAULT[at];
            at += 1;
        }
        every
    };

    /// [`Fault::DEFAULT`] and [`Fault::Disconnect`], for algorithms with links like TCP.
    pub const WITH_DISCONNECT: [Fault; 24] = {
        let mut with = Fault::WITH_WIPE;
        with[Fault::DEFAULT.len()] = Fault::Disconnect;
        with
    };

    /// Returns all classes that have a name.
    pub(crate) fn named() -> impl Iterator<Item = Fault> {
        Fault::WITH_WIPE.into_iter().chain([Fault::Disconnect])
    }

    /// The classes that are injected at intervals, like [`Fault::Disconnect`]. The others change how links,
    /// disks or clocks work all the time.
    pub const STRIKES: [Fault; 18] = [
        Fault::Partition,
        Fault::OneWay,
        Fault::Crash,
        Fault::Disk,
        Fault::FailedSync,
        Fault::FullDisk,
        Fault::BitRot,
        Fault::LatentError,
        Fault::Misdirection,
        Fault::CrashLoop,
        Fault::Pause,
        Fault::SlowNode,
        Fault::ClockJump,
        Fault::ClockStrobe,
        Fault::Clog,
        Fault::Filter,
        Fault::Flapping,
        Fault::Wipe,
    ];

    /// Returns [`Fault::STRIKES`] and [`Fault::Disconnect`], which affects only links like TCP.
    pub fn striking() -> impl Iterator<Item = Fault> {
        Fault::STRIKES.into_iter().chain([Fault::Disconnect])
    }

    /// The classes that stop nodes permanently. They hit at most a minority.
    pub const DAMAGE: [Fault; 4] =
        [Fault::FailedSync, Fault::BitRot, Fault::LatentError, Fault::Misdirection];

    /// Returns whether the class hits links, which may fail even if their nodes never do.
    pub(crate) fn is_of_links(self) -> bool {
        self.kind().target() == Target::Links
    }

    /// Returns the name that `--faults` accepts.
    pub fn name(self) -> &'static str {
        self.kind().name()
    }

    /// Parses `all`, `none`, or a comma-separated list of names.
    ///
    /// # Errors
    /// Returns the first unknown name.
    pub fn list(names: &str) -> Result<Vec<Fault>, UnknownFault> {
        match names.trim() {
            "all" => Ok(Fault::DEFAULT.to_vec()),
            "none" | "" => Ok(Vec::new()),
            names => names.split(',').map(|name| name.trim().parse()).collect(),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Fault {
    type Err = UnknownFault;
    fn from_str(name: &str) -> Result<Fault, UnknownFault> {
        let same = |fault: &Fault| fault.name().eq_ignore_ascii_case(name);
        Fault::named().find(same).ok_or_else(|| UnknownFault { name: name.to_owned() })
    }
}

/// The error for a name that no [`Fault`] has. Its message suggests similar names.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("there is no fault class \"{name}\"; {}", suggest(name))]
pub struct UnknownFault {
    name: String,
}

fn suggest(name: &str) -> String {
    if let Some((setting, value)) = FaultKind::named(name).and_then(Config::fault_setting) {
        return format!("enable it with the setting {setting} = \"{value}\"");
    }
    let names: Vec<_> = FaultKind::ALL.iter().map(|kind| kind.name()).collect();
    did_you_mean(name, &names).unwrap_or_else(|| format!("there are {}", names.join(", ")))
}

const MS: fn(u64) -> Duration = Duration::from_millis;

/// Switches for classes of faults.
impl Config {
    /// Enables these classes, at an intensity at which a correct algorithm still completes a few thousand
    /// operations a minute.
    #[must_use]
    pub fn with_faults(mut self, faults: &[Fault]) -> Config {
        for &fault in faults {
            self.set_intensity(fault, Some(0.5));
        }
        self
    }

    /// Switches these classes off.
    #[must_use]
    pub fn without_faults(mut self, faults: &[Fault]) -> Config {
        for &fault in faults {
            self.set_intensity(fault, None);
        }
        self
    }

    /// Returns the classes that are on.
    pub fn faults(&self) -> Vec<Fault> {
        let is_on = |fault: &Fault| match fault {
            Fault::Loss => self.network.loss > 0.0,
            Fault::Duplication => self.network.duplication > 0.0,
            Fault::Delay => !matches!(self.network.delay, Delay::Uniform(_)),
            Fault::Clock => self.clock.drift_ppm > 0 || !self.clock.offset.is_zero(),
            Fault::Torn => self.disk.torn > 0.0,
            Fault::Bandwidth => self.network.bandwidth.is_some(),
            strikes => self.nemesis.strikes.contains_key(strikes),
        };
        Fault::named().filter(is_on).collect()
    }

    /// Returns the kinds that are on, including those that [`Fault`] has no variant for.
    pub fn fault_kinds(&self) -> Vec<FaultKind> {
        // The newer kinds are scheduled in the extra settings, which have no field in `Config`.
        let newer = self.extra().schedules.into_keys().filter(|kind| Fault::of_kind(*kind).is_none());
        self.faults().into_iter().map(Fault::kind).chain(newer).collect()
    }

    /// Returns the name and value for [`set_knob`](Config::set_knob) that enable a kind which is not
    /// continuous.
    pub fn fault_setting(kind: FaultKind) -> Option<(String, String)> {
        // This fault, in which a replaced disk boots again, has no schedule. A share of a sweep's seeds adds
        // a run with it.
        if kind == FaultKind::OldDisk {
            return Some((names::OLD_DISK_SHARE.to_owned(), "100%".to_owned()));
        }

        let Strikes { pause, lasts } = default_schedule(kind, 0.5);
        let span =
            |range: Range<Duration>| format!("{}ms..{}ms", range.start.as_millis(), range.end.as_millis());
        let value = format!("every {} for {}", span(pause), span(lasts));
        (kind.timing() != Timing::Continuous).then(|| (names::schedule(kind), value))
    }

    /// Enables or disables a class. `intensity` is logarithmic, from 0 (the mildest) to 1 (the most intense
    /// that is useful).
    pub(crate) fn set_intensity(&mut self, fault: Fault, intensity: Option<f64>) {
        let level =
            |mildest: f64, hardest: f64| intensity.map_or(0.0, |x| log_interpolate(mildest, hardest, x));

        match fault {
            Fault::Loss => self.network.loss = level(0.002, 0.2),
            Fault::Duplication => self.network.duplication = level(0.002, 0.2),
            Fault::Delay => {
                let near = self.network.delay.fault_free_range();
                self.network.delay = match intensity {
                    None => Delay::Uniform(near),
                    Some(_) => Delay::Bimodal {
                        near,
                        far: MS(10)..MS(level(100.0, 1_000.0) as u64),
                        far_probability: level(0.01, 0.16),
                    },
                };
            }
            Fault::Clock => {
                self.clock.drift_ppm = level(1_000.0, 100_000.0) as u32;
                self.clock.offset = MS(level(100.0, 10_000.0) as u64);
            }
            Fault::Torn => self.disk.torn = level(0.2, 1.0),
            Fault::Bandwidth => {
                self.network.bandwidth = intensity.map(|_| level(1_000_000.0, 20_000.0) as u64);
            }
            scheduled => {
                match intensity {
                    Some(intensity) => {
                        self.nemesis.strikes.insert(scheduled, default_schedule(scheduled.kind(), intensity))
                    }
                    None => self.nemesis.strikes.remove(&scheduled),
                };
            }
        }
    }
}

/// Returns how long each fault of this kind `lasts`, and the `pause` from its end to the next one.
fn default_schedule(kind: FaultKind, intensity: f64) -> Strikes {
    use FaultKind::{Crash, Disconnect, Disk, OneWay, Partition, PowerFailure, Wipe};
    let scale = |mildest, hardest| MS(log_interpolate(mildest, hardest, intensity) as u64);
    let lasts = MS(500)..scale(1_000.0, 9_000.0);
    let pause = match kind {
        Partition | OneWay | Crash | PowerFailure | Disk | Disconnect => MS(2_000)..MS(10_000),
        // Damage is permanent and limited to a minority. If it all came early, the rest of the run would see
        // no new damage.
        _ if kind.timing() == Timing::Permanent => MS(5_000)..scale(200_000.0, 40_000.0),
        // A node takes a while to join again.
        Wipe => MS(2_000)..scale(60_000.0, 8_000.0),
        // There are many of these kinds, so that each is rare.
        _ => MS(5_000)..scale(120_000.0, 15_000.0),
    };
    Strikes { pause, lasts }
}

/// Computes `mildest · (hardest / mildest)^x` for x in 0..1, by square roots alone, so that all machines
/// agree on each bit.
pub(crate) fn log_interpolate(mildest: f64, hardest: f64, x: f64) -> f64 {
    let mut low = mildest;
    let mut high = hardest;
    let mut x = x;
    // Bisect the range on a logarithmic scale, with the geometric mean as its middle. Each round consumes one
    // binary digit of `x`.
    for _ in 0..24 {
        let middle = (low * high).sqrt();
        x *= 2.0;
        if x < 1.0 {
            high = middle;
        } else {
            low = middle;
            x -= 1.0;
        }
    }
    low
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_released_enum_and_its_lists_agree_with_the_table() {
        for fault in Fault::named() {
            let kind = fault.kind();
            assert_eq!(format!("{fault:?}"), format!("{kind:?}"));
            assert_eq!(Fault::of_kind(kind), Some(fault));
            assert_eq!(Fault::DAMAGE.contains(&fault), kind.timing() == Timing::Permanent);
        }
        assert!(Fault::striking().eq(FaultKind::scheduled().filter_map(Fault::of_kind)));
    }

    #[test]
    fn intensity_is_logarithmic() {
        for x in [0.0, 0.1, 0.25, 0.5, 0.9, 0.999] {
            let wanted = 0.002 * 100f64.powf(x);
            assert!((log_interpolate(0.002, 0.2, x) / wanted - 1.0).abs() < 1e-5, "{x}");
        }
    }
}

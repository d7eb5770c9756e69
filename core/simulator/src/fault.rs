//! Classes of faults, which can be switched on and off one by one.
//!
//! A continuous class, such as loss, is a parameter of the links, disks or clocks. A scheduled (or striking)
//! class, such as crash, is injected at intervals, and `Strikes` is its schedule.
use std::time::Duration;

use synod_protocol::fault::{Fault, Timing};

use crate::{Config, Delay, Strikes, suggestion::did_you_mean};

/// Parses `all`, `none`, or a comma-separated list of names.
///
/// ```
/// # use synod_simulator::{Fault, parse_faults};
/// assert_eq!(parse_faults("crash,one-way"), Ok(vec![Fault::Crash, Fault::OneWay]));
/// ```
///
/// # Errors
/// Names the first unknown class, and suggests a similar one.
pub fn parse_faults(list: &str) -> Result<Vec<Fault>, String> {
    match list.trim() {
        "all" => Ok(Fault::DEFAULT.to_vec()),
        "none" | "" => Ok(Vec::new()),
        names => names.split(',').map(str::trim).map(parse_fault).collect(),
    }
}

fn parse_fault(name: &str) -> Result<Fault, String> {
    if name == "all" || name == "none" {
        return Err(format!("`{name}` cannot be part of a list; give it alone"));
    }
    Fault::named(name).ok_or_else(|| {
        let names: Vec<_> = Fault::ALL.iter().map(|fault| fault.name()).collect();
        let advice = did_you_mean(name, &names).unwrap_or_else(|| format!("there are {}", names.join(", ")));
        format!("there is no fault class \"{name}\"; {advice}")
    })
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
        Fault::ALL.iter().copied().filter(is_on).collect()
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
            Fault::OldDisk => self.sweep.old_disk_share = intensity.map(|_| 1.0),
            scheduled => {
                match intensity {
                    Some(intensity) => {
                        self.nemesis.strikes.insert(scheduled, default_schedule(scheduled, intensity))
                    }
                    None => self.nemesis.strikes.remove(&scheduled),
                };
            }
        }
    }
}

/// Returns how long each fault of this kind `lasts`, and the `pause` from its end to the next one.
fn default_schedule(kind: Fault, intensity: f64) -> Strikes {
    use Fault::{Crash, Disconnect, Disk, OneWay, Partition, PowerFailure, Wipe};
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
    fn intensity_is_logarithmic() {
        for x in [0.0, 0.1, 0.25, 0.5, 0.9, 0.999] {
            let wanted = 0.002 * 100f64.powf(x);
            assert!((log_interpolate(0.002, 0.2, x) / wanted - 1.0).abs() < 1e-5, "{x}");
        }
    }
}

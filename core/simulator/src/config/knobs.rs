//! Sets the settings ("knobs") by name, and parses their values, for scenarios and the command line.
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use super::{Config, Delay, Priorities, Strikes};
use crate::Fault;
use crate::suggestion::suggestion;

/// The name of a setting and its new value: `network.loss` and `0.1`.
pub type Override = (String, String);

/// Why a setting could not be set.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KnobError {
    /// No setting has this name. The message suggests similar ones.
    #[error("there is no setting \"{name}\"; {}", suggestion(name, &known_names()))]
    Unknown {
        /// The name as it was given.
        name: String,
    },
    /// An unknown workload parameter.
    #[error("there is no load.{name}; this algorithm has {known}")]
    Load {
        /// The name without its prefix `load.`.
        name: String,
        /// The algorithm's parameters, as a list for people.
        known: &'static str,
    },
    /// The value is malformed.
    #[error("{name} cannot be \"{value}\"; write {due}")]
    Value {
        /// The full name of the setting, such as `network.loss`.
        name: String,
        /// The text that was refused.
        value: String,
        /// A description of the values that the setting accepts.
        due: &'static str,
    },
}

/// Lists the names that an error may suggest: the settings of a run, and those that only a sweep has.
fn known_names() -> Vec<String> {
    let of_sweeps = ["search.steps", "search.memory", "mixed.share", "old_disk.share", "large_values.share"];
    Config::knobs().into_iter().chain(of_sweeps.map(str::to_owned)).collect()
}

/// A field of the configuration. Its type says how a value is written.
enum Slot<'a> {
    U32(&'a mut u32),
    U64(&'a mut u64),
    Share(&'a mut f64),
    Flag(&'a mut bool),
    Time(&'a mut Duration),
    DurationRange(&'a mut Range<Duration>),
    Delay(&'a mut Delay),
    Bandwidth(&'a mut Option<u64>),
    NodeCount(&'a mut Option<u32>),
    NodeList(&'a mut Option<Vec<u32>>),
    Priorities(&'a mut Option<Priorities>),
    /// The schedule of this class of faults, among those of all classes.
    FaultSchedule(Fault, &'a mut BTreeMap<Fault, Strikes>),
    /// Any text. The code that builds the workload validates it.
    Load(&'a mut String),
}

/// An optional setting has no slot, because `Config::set_optional` sets it.
type Field = fn(&mut Config) -> Option<Slot<'_>>;

/// Maps the names of common settings to their fields. `Config::slot` handles the rest: `load.*`, `liars.*`
/// and the schedules of faults.
const KNOBS: [(&str, Field); 42] = [
    ("nodes", |config| Some(Slot::U32(&mut config.nodes))),
    ("clients", |config| Some(Slot::U32(&mut config.clients))),
    ("operations", |config| Some(Slot::U64(&mut config.operations))),
    ("safety", |config| Some(Slot::Time(&mut config.safety))),
    ("max_steps", |_| None),
    ("liveness.operations", |config| Some(Slot::U64(&mut config.liveness.operations))),
    ("liveness.within", |config| Some(Slot::Time(&mut config.liveness.within))),
    ("liveness.overtime", |_| None),
    ("liveness.promise", |_| None),
    ("require.max_outage", |_| None),
    ("require.stable_leader", |_| None),
    ("require.max_memory", |_| None),
    ("require.max_copies", |_| None),
    ("client.rate", |_| None),
    ("client.think", |config| Some(Slot::DurationRange(&mut config.client.think))),
    ("client.try_for", |config| Some(Slot::Time(&mut config.client.try_for))),
    ("client.back_off", |config| Some(Slot::DurationRange(&mut config.client.back_off))),
    ("client.give_up_after", |config| Some(Slot::Time(&mut config.client.give_up_after))),
    ("client.keeps_id", |_| None),
    ("client.value_bytes", |_| None),
    ("client.read_burst", |_| None),
    ("network.delay", |config| Some(Slot::Delay(&mut config.network.delay))),
    ("network.to_self", |config| Some(Slot::Time(&mut config.network.to_self))),
    ("network.loss", |config| Some(Slot::Share(&mut config.network.loss))),
    ("network.duplication", |config| Some(Slot::Share(&mut config.network.duplication))),
    ("network.bandwidth", |config| Some(Slot::Bandwidth(&mut config.network.bandwidth))),
    ("network.slow_links", |_| None),
    ("network.flap", |config| Some(Slot::DurationRange(&mut config.network.flap))),
    ("network.priorities", |config| Some(Slot::Priorities(&mut config.network.priorities))),
    ("disk.sync", |config| Some(Slot::DurationRange(&mut config.disk.sync))),
    ("disk.slow_sync", |config| Some(Slot::DurationRange(&mut config.disk.slow_sync))),
    ("disk.torn", |config| Some(Slot::Share(&mut config.disk.torn))),
    ("disk.checksums", |config| Some(Slot::Flag(&mut config.disk.checksums))),
    ("disk.damaged_at_most", |config| Some(Slot::NodeCount(&mut config.disk.damaged_at_most))),
    ("clock.drift_ppm", |config| Some(Slot::U32(&mut config.clock.drift_ppm))),
    ("clock.offset", |config| Some(Slot::Time(&mut config.clock.offset))),
    ("clock.jump", |config| Some(Slot::Time(&mut config.clock.jump))),
    ("clock.strobe", |config| Some(Slot::DurationRange(&mut config.clock.strobe))),
    ("process.slow_step", |config| Some(Slot::DurationRange(&mut config.process.slow_step))),
    ("process.loop_up", |config| Some(Slot::DurationRange(&mut config.process.loop_up))),
    ("process.loop_down", |config| Some(Slot::DurationRange(&mut config.process.loop_down))),
    ("nemesis.at_favourite", |config| Some(Slot::Share(&mut config.nemesis.at_favourite))),
];

impl Config {
    /// Returns the names of all settings that can be set one by one. A configuration prints with the same
    /// names.
    pub fn knobs() -> Vec<String> {
        let schedules = Fault::scheduled().map(|fault| format!("nemesis.{fault}"));
        KNOBS.iter().map(|(name, _)| (*name).to_owned()).chain(schedules).collect()
    }

    /// Sets a setting: `("network.loss", "0.1")`, `("client.think", "0ms..50ms")`,
    /// `("disk.checksums", "false")`.
    ///
    /// # Errors
    /// Fails if the setting is unknown or the value is malformed. [`Config::check`] validates the settings
    /// together.
    pub fn set_knob(&mut self, name: &str, value: &str) -> Result<(), KnobError> {
        let text = value.trim();
        let result = match self.slot(name) {
            Some(slot) => {
                let syntax = slot.syntax();
                slot.set(text).ok_or(syntax)
            }
            None => {
                self.set_optional(name, text).ok_or_else(|| KnobError::Unknown { name: name.to_owned() })?
            }
        };
        result.map_err(|due| KnobError::Value { name: name.to_owned(), value: value.to_owned(), due })
    }

    fn slot(&mut self, name: &str) -> Option<Slot<'_>> {
        if let Some(name) = name.strip_prefix("load.") {
            return Some(Slot::Load(self.load.entry(name.to_owned()).or_default()));
        }
        if let Some((_, field)) = KNOBS.iter().find(|(known, _)| *known == name) {
            return field(self);
        }

        Some(match name {
            // The `liars` settings configure the Byzantine nodes.
            "liars.twins" => Slot::NodeCount(&mut self.liars.twins),
            "liars.mutations" => Slot::NodeCount(&mut self.liars.mutations),
            "liars.first" => Slot::NodeCount(&mut self.liars.first),
            "liars.side" => Slot::NodeList(&mut self.liars.side),
            other if let Some(fault) = scheduled_class(other) => {
                Slot::FaultSchedule(fault, &mut self.nemesis.strikes)
            }
            _ => return None,
        })
    }
}

/// Returns the class that a name such as `nemesis.crash` schedules.
fn scheduled_class(name: &str) -> Option<Fault> {
    let class = name.strip_prefix("nemesis.")?;
    Fault::scheduled().find(|fault| fault.name() == class)
}

impl Strikes {
    pub(crate) const SYNTAX: &str = "none, or \"every 2s..10s for 500ms..3s\"";

    pub(crate) fn parse(text: &str) -> Option<Strikes> {
        let (pause, lasts) = text.strip_prefix("every ")?.split_once(" for ")?;
        Some(Strikes { pause: parse_duration_range(pause)?, lasts: parse_duration_range(lasts)? })
    }
}

impl Slot<'_> {
    /// Describes the syntax of a value of this type.
    fn syntax(&self) -> &'static str {
        match self {
            Slot::U32(_) | Slot::U64(_) => "a whole number",
            Slot::Share(_) => "a share: 0.1, or 10%",
            Slot::Flag(_) => "true or false",
            Slot::Time(_) => "a time: 500ms, 2s",
            Slot::DurationRange(_) => "a range of times: 2s..10s",
            Slot::Delay(_) => {
                "1ms..5ms, or \"exponential 1ms..2s mean 20ms\", or \"1ms..5ms but 10ms..300ms at 5%\""
            }
            Slot::Bandwidth(_) => "bytes per second, or unlimited",
            Slot::NodeCount(_) => "a number of nodes, or default",
            Slot::Priorities(_) => "none, or \"3 changes in 1000 every 50us..500us\"",
            Slot::NodeList(_) => "names of nodes: \"n3 n4\"",
            Slot::Load(_) => "a word",
            Slot::FaultSchedule(..) => Strikes::SYNTAX,
        }
    }

    fn set(self, text: &str) -> Option<()> {
        match self {
            Slot::U32(slot) => *slot = text.replace('_', "").parse().ok()?,
            Slot::U64(slot) => *slot = text.replace('_', "").parse().ok()?,
            Slot::Share(slot) => *slot = parse_share(text)?,
            Slot::Flag(slot) => *slot = text.parse().ok()?,
            Slot::Time(slot) => *slot = parse_duration(text)?,
            Slot::DurationRange(slot) => *slot = parse_duration_range(text)?,
            Slot::Delay(slot) => *slot = parse_delay(text)?,
            Slot::Bandwidth(slot) => {
                *slot = if text == "unlimited" { None } else { Some(text.replace('_', "").parse().ok()?) }
            }
            Slot::NodeCount(slot) => *slot = if text == "default" { None } else { Some(text.parse().ok()?) },
            Slot::Priorities(slot) => {
                *slot = if text == "none" { None } else { Some(parse_priorities(text)?) };
            }
            Slot::NodeList(slot) => *slot = Some(super::lying::node_numbers(text)?),
            Slot::Load(slot) => text.clone_into(slot),
            Slot::FaultSchedule(fault, schedules) => {
                if text == "none" {
                    schedules.remove(&fault);
                } else {
                    schedules.insert(fault, Strikes::parse(text)?);
                }
            }
        }
        Some(())
    }
}

fn parse_delay(text: &str) -> Option<Delay> {
    if let Some(text) = text.strip_prefix("exponential ") {
        let (bounds, mean) = text.split_once(" mean ")?;
        let Range { start, end } = parse_duration_range(bounds)?;
        return Some(Delay::Exponential { least: start, mean: parse_duration(mean)?, most: end });
    }

    let Some((near, far)) = text.split_once(" but ") else {
        return parse_duration_range(text).map(Delay::Uniform);
    };
    let (far, chance) = far.split_once(" at ")?;
    Some(Delay::Bimodal {
        near: parse_duration_range(near)?,
        far: parse_duration_range(far)?,
        far_probability: parse_share(chance)?,
    })
}

/// Parses the settings of PCT, which delivers messages by their links' priorities. With
/// `3 changes in 1000 every 50us..500us`, a link drops to the lowest priority at 3 of the first 1,000
/// deliveries, and deliveries are 50 to 500 µs apart.
fn parse_priorities(text: &str) -> Option<Priorities> {
    let (changes, rest) = text.split_once(" changes in ")?;
    let (among, slot) = rest.split_once(" every ")?;
    let change_points = changes.trim().parse().ok()?;
    Some(Priorities { change_points, among: among.trim().parse().ok()?, slot: parse_duration_range(slot)? })
}

/// Parses `0.1` or `10%`.
pub(crate) fn parse_share(text: &str) -> Option<f64> {
    let share = match text.strip_suffix('%') {
        Some(percent) => percent.trim().parse::<f64>().ok()? / 100.0,
        None => text.trim().parse().ok()?,
    };
    (0.0..=1.0).contains(&share).then_some(share)
}

/// Parses a range such as `2s..10s`, or a single duration.
pub(crate) fn parse_duration_range(text: &str) -> Option<Range<Duration>> {
    let (start, end) = text.split_once("..").unwrap_or((text, text));
    let start = parse_duration(start)?;
    let end = parse_duration(end)?;
    (start <= end).then_some(start..end)
}

/// Parses a number and its unit: us, ms, s or m.
pub(crate) fn parse_duration(text: &str) -> Option<Duration> {
    let text = text.trim();
    let unit = text.find(|c: char| !c.is_ascii_digit())?;
    let number: u64 = text[..unit].parse().ok()?;
    let micros = match text[unit..].trim() {
        "us" => 1,
        "ms" => 1_000,
        "s" => 1_000_000,
        "m" => 60_000_000,
        _ => return None,
    };
    number.checked_mul(micros).map(Duration::from_micros)
}

//! Stores the [`ExtraSettings`](crate::ExtraSettings) as texts in [`Config::load`], which otherwise holds the
//! workload's parameters.
//!
//! The released `Config` cannot gain fields, so a newer setting is an entry in that map, such as
//! `"liveness.overtime" => "200s"`. `FORMATS` lists these settings with their syntax.
use std::collections::BTreeMap;

use synod_protocol::NodeId;

use super::{kinds_without_variant, mixed};
use crate::config::names::{
    self, CALL, KEEPS_ID, MAX_OUTAGE, MAX_STEPS, MIXED_SHARE, MIXED_VALUE, NEMESIS, OLD_DISK_SHARE, OVERTIME,
    PROMISE, RATE, SEARCH_MEMORY, SEARCH_STEPS, STABLE_LEADER, TARGET, THRESHOLD,
};
use crate::config::{A_YEAR, parse_duration, parse_share};
use crate::rate::{self, Rate};
use crate::scenario::Target;
use crate::slow_links::LinkSpeed;
use crate::{Config, KnobError, LivenessPromise, Moment, Strikes};

impl Config {
    /// Returns the workload parameters in [`load`](Config::load). Its other entries are settings of the
    /// simulator.
    pub fn workload(&self) -> BTreeMap<String, String> {
        let mut parameters = self.load.clone();
        parameters.retain(|name, _| format_of(name).is_none());
        parameters
    }

    /// Lists the extra settings that are set, by name, with their values as they were written.
    pub(crate) fn written_extras(&self) -> impl Iterator<Item = (&str, &str)> {
        self.load
            .iter()
            .filter(|(name, _)| format_of(name).is_some())
            .map(|(name, value)| (&**name, &**value))
    }

    /// Returns an extra setting as it was written, or else the word that unsets it, such as `default`.
    pub(crate) fn written_extra(&self, name: &str) -> &str {
        self.load
            .get(name)
            .map(String::as_str)
            .or_else(|| Some(format_of(name)?.unset_word))
            .unwrap_or_default()
    }

    /// Returns a handle with which to set an extra setting, or `None` if none has this name.
    pub(crate) fn extra_slot(&mut self, name: &str) -> Option<ExtraSlot<'_>> {
        Some(ExtraSlot { format: format_of(name)?, name: name.to_owned(), load: &mut self.load })
    }

    /// Removes the schedule of every kind of fault. Those of the released enum `Fault` are in
    /// `nemesis.strikes`, and the others in `load`.
    pub(crate) fn clear_schedules(&mut self) {
        self.nemesis.strikes.clear();
        for newer_fault_kind in kinds_without_variant() {
            self.load.remove(&names::schedule(newer_fault_kind));
        }
    }

    /// Refuses a malformed extra setting. A replay file or a program may have stored any text.
    pub(crate) fn check_extra_syntax(&self) -> Result<(), KnobError> {
        for (name, value) in &self.load {
            if let Some(format) = format_of(name)
                && (format.validate)(value).is_none()
            {
                return Err(KnobError::Value {
                    name: name.clone(),
                    value: value.clone(),
                    due: format.syntax,
                });
            }
        }
        Ok(())
    }
}

/// A handle to the entry of one extra setting, which may be absent.
pub(crate) struct ExtraSlot<'a> {
    format: &'static SettingFormat,
    name: String,
    load: &'a mut BTreeMap<String, String>,
}

impl ExtraSlot<'_> {
    /// Describes the values that the setting accepts.
    pub(crate) fn syntax(&self) -> &'static str {
        self.format.syntax
    }

    /// Sets or unsets the setting. Returns `None` if the text is malformed.
    pub(crate) fn set(self, text: &str) -> Option<()> {
        if text == self.format.unset_word {
            self.load.remove(&self.name);
        } else {
            self.load.insert(self.name, (self.format.validate)(text)?);
        }
        Some(())
    }
}

/// The name and syntax of one stored setting.
struct SettingFormat {
    /// A name that ends with a dot stands for all names that begin with it.
    name: &'static str,
    /// This value removes the setting.
    unset_word: &'static str,
    /// The expected syntax, for error messages.
    syntax: &'static str,
    /// Returns the text to store, if the value is valid.
    validate: fn(&str) -> Option<String>,
}

const FORMATS: [SettingFormat; 19] = [
    // This setting gives the progress that the liveness check requires.
    SettingFormat {
        name: PROMISE,
        unset_word: "default",
        syntax: LivenessPromise::SYNTAX,
        validate: |text| LivenessPromise::parse(text).map(|_| text.to_owned()),
    },
    // This setting gives the extra time after a missed liveness deadline.
    SettingFormat {
        name: OVERTIME,
        unset_word: "default",
        syntax: "a time of at most a year, such as 200s, or default",
        validate: validate_duration,
    },
    // This setting limits the time in which no call succeeds.
    SettingFormat {
        name: MAX_OUTAGE,
        unset_word: "none",
        syntax: "a time of at most a year, such as 1500ms, or none",
        validate: validate_duration,
    },
    // This setting makes a change of leader a violation.
    SettingFormat {
        name: STABLE_LEADER,
        unset_word: "false",
        syntax: "true or false",
        validate: validate_flag,
    },
    // This setting gives the victims of one action of a scenario.
    SettingFormat {
        name: TARGET,
        unset_word: "none",
        syntax: Target::SYNTAX,
        validate: |text| Some(Target::parse(text)?.to_string()),
    },
    // This setting gives the schedule of one kind of fault.
    SettingFormat {
        name: NEMESIS,
        unset_word: "none",
        syntax: Strikes::SYNTAX,
        validate: |text| Strikes::parse(text).map(|_| text.to_owned()),
    },
    // This setting gives the rate of the clients' calls.
    SettingFormat {
        name: RATE,
        unset_word: "none",
        syntax: rate::SYNTAX,
        validate: |text| Rate::parse(text).map(|_| text.to_owned()),
    },
    SettingFormat {
        name: names::VALUE_BYTES,
        unset_word: "default",
        syntax: "a number of bytes from 1 to 16_000_000, or default",
        validate: |text| {
            validate_positive_number(text).filter(|bytes| bytes.parse().is_ok_and(is_value_size))
        },
    },
    SettingFormat {
        name: names::SLOW_LINKS,
        unset_word: "none",
        syntax: LinkSpeed::SYNTAX,
        validate: |text| LinkSpeed::parse(text).map(|_| text.to_owned()),
    },
    SettingFormat {
        name: MAX_STEPS,
        unset_word: "default",
        syntax: "a whole number",
        validate: validate_number,
    },
    // The next two settings limit the guided search.
    SettingFormat {
        name: SEARCH_STEPS,
        unset_word: "default",
        syntax: "a whole number of steps for each seed, such as 5_000_000, or default",
        validate: validate_number,
    },
    SettingFormat {
        name: SEARCH_MEMORY,
        unset_word: "default",
        syntax: "a whole number of MiB above 0, or default",
        validate: validate_positive_number,
    },
    // This setting lets a client keep its id after it gives up a call.
    SettingFormat { name: KEEPS_ID, unset_word: "false", syntax: "true or false", validate: validate_flag },
    // This setting gives one scripted call of a scenario.
    SettingFormat {
        name: CALL,
        unset_word: "none",
        syntax: "a time, a node and a request: \"2s n5 leave\"",
        validate: |text| parse_call(text).map(|_| text.to_owned()),
    },
    // This setting overrides a size at which a node takes another path, such as sending its state in pieces.
    SettingFormat {
        name: THRESHOLD,
        unset_word: "default",
        syntax: "a whole number above 0, or default",
        validate: validate_positive_number,
    },
    // In a mixed run, nodes restart with other settings (`MIXED_VALUE`). In a run with an old disk, a
    // replaced disk boots again.
    share_of_seeds(MIXED_SHARE),
    share_of_seeds(OLD_DISK_SHARE),
    share_of_seeds(names::LARGE_VALUES_SHARE),
    SettingFormat {
        name: MIXED_VALUE,
        unset_word: "",
        syntax: "a value of the node setting",
        validate: |text| Some(text.to_owned()),
    },
];

/// The setting that says, for one node, which of its boots use the old node settings and which the new ones.
const MIXED_BOOTS: SettingFormat = SettingFormat {
    name: mixed::BOOTS,
    unset_word: "old",
    syntax: "old or new for each boot of the node, such as \"old new\"",
    validate: |text| mixed::parse_boots(text).map(|_| text.to_owned()),
};

const fn share_of_seeds(name: &'static str) -> SettingFormat {
    SettingFormat {
        name,
        unset_word: "default",
        syntax: "a share of the seeds, such as 0, 0.5 or 100%, or default",
        validate: |text| parse_share(text).map(|_| text.to_owned()),
    }
}

/// Returns the format of the extra setting with this name, or `None` if there is no such setting.
fn format_of(name: &str) -> Option<&'static SettingFormat> {
    if mixed::node_of(name).is_some() {
        return Some(&MIXED_BOOTS);
    }

    // Only the kinds that `Fault` lacks are scheduled here. The others are in `Config::nemesis`.
    if let Some(kind_name) = name.strip_prefix(NEMESIS)
        && kinds_without_variant().all(|kind| kind.name() != kind_name)
    {
        return None;
    }

    FORMATS.iter().find(|format| {
        let is_prefix = format.name.ends_with('.');
        if is_prefix { name.starts_with(format.name) } else { name == format.name }
    })
}

fn validate_flag(text: &str) -> Option<String> {
    (text == "true").then(|| text.to_owned())
}

fn validate_duration(text: &str) -> Option<String> {
    (parse_duration(text)? <= A_YEAR).then(|| text.to_owned())
}

fn validate_number(text: &str) -> Option<String> {
    Some(text.replace('_', "").parse::<u64>().ok()?.to_string())
}

/// A run keeps every request in its history, so larger values would soon fill the memory.
fn is_value_size(bytes: u64) -> bool {
    bytes <= 16_000_000
}

fn validate_positive_number(text: &str) -> Option<String> {
    validate_number(text).filter(|number| number != "0")
}

/// Parses a scenario's scripted call, such as `2s n5 leave`, into its time, node and request.
pub(super) fn parse_call(text: &str) -> Option<(Moment, NodeId, &str)> {
    let (at, rest) = text.split_once(' ')?;
    let (node, request) = rest.trim_start().split_once(' ')?;
    let node = node.strip_prefix('n')?.parse().ok().filter(|node| *node > 0)?;
    Some((Moment::parse(at)?, NodeId(node), request.trim()))
}

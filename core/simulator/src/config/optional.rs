//! Reads and writes the optional settings by name. Each has a word, such as `default`, that unsets it, and is
//! listed only if it is set.
use std::{collections::BTreeMap, fmt::Display, str::FromStr, time::Duration};

use synod_protocol::NodeId;

use super::{A_YEAR, Config, ScriptedCall, parse_duration, parse_share};
use crate::{LinkSpeed, LivenessPromise, Moment, Rate, Target};

/// A run keeps every request in its history, so larger values would soon fill the memory.
const MAX_VALUE_BYTES: usize = 16_000_000;

const COUNT: &str = "a whole number above 0, or none";
const SHARE: &str = "a share of the seeds, such as 0, 0.5 or 100%, or default";

/// The error is the syntax that the setting expects.
type Parsed<T = ()> = Result<T, &'static str>;

impl Config {
    /// Sets or unsets an optional setting. Returns `None` if none has this name.
    pub(super) fn set_optional(&mut self, name: &str, text: &str) -> Option<Parsed> {
        let Config { liveness, client, network, require, mixed, sweep, .. } = self;
        let default = Value { text, unset: "default" };
        let none = Value { text, unset: "none" };

        Some(match name {
            "max_steps" => default.set(&mut self.max_steps, parse_number, "a whole number"),
            "liveness.promise" => {
                default.set(&mut liveness.promise, LivenessPromise::parse, LivenessPromise::SYNTAX)
            }
            "liveness.overtime" => {
                let syntax = "a time of at most a year, such as 200s, or default";
                default.set(&mut liveness.overtime, parse_time, syntax)
            }
            "require.max_outage" => {
                let syntax = "a time of at most a year, such as 1500ms, or none";
                none.set(&mut require.max_outage, parse_time, syntax)
            }
            "require.stable_leader" => set_flag(&mut require.stable_leader, text),
            "require.max_memory" => {
                none.set(&mut require.max_memory, parse_positive, "a number of bytes above 0, or none")
            }
            "require.max_copies" => none.set(&mut require.max_copies, parse_positive, COUNT),
            "client.read_burst" => none.set(&mut client.read_burst, parse_positive, COUNT),
            "client.keeps_id" => set_flag(&mut client.keeps_id, text),
            "client.rate" => none.set(&mut client.rate, Rate::parse, Rate::SYNTAX),
            "client.value_bytes" => {
                let parse = |text: &str| parse_positive(text).filter(|bytes| *bytes <= MAX_VALUE_BYTES);
                default.set(
                    &mut client.value_bytes,
                    parse,
                    "a number of bytes from 1 to 16_000_000, or default",
                )
            }
            "network.slow_links" => none.set(&mut network.slow_links, LinkSpeed::parse, LinkSpeed::SYNTAX),
            "search.steps" => {
                let syntax = "a whole number of steps for each seed, such as 5_000_000, or default";
                default.set(&mut sweep.search_steps, parse_number, syntax)
            }
            "search.memory" => {
                let syntax = "a whole number of MiB above 0, or default";
                default.set(&mut sweep.search_memory_mib, parse_positive, syntax)
            }
            "old_disk.share" => default.set(&mut sweep.old_disk_share, parse_share, SHARE),
            "large_values.share" => default.set(&mut sweep.large_values_share, parse_share, SHARE),
            "mixed.share" => default.set(&mut mixed.share, parse_share, SHARE),

            // The remaining names end with the key of an entry.
            _ if let Some(setting) = name.strip_prefix("mixed.node.") => {
                let value = Value { text, unset: "" };
                value.set_entry(&mut mixed.new_values, setting.to_owned(), |text| Some(text.to_owned()), "")
            }
            _ if let Some(node) = name.strip_prefix("mixed.").and_then(parse_node) => {
                let syntax = "old or new for each boot of the node, such as \"old new\"";
                Value { text, unset: "old" }.set_entry(&mut mixed.boots, node, parse_boots, syntax)
            }
            _ if let Some(call) = name.strip_prefix("client.call.") => {
                let syntax = "a time, a node and a request: \"2s n5 leave\"";
                none.set_entry(&mut client.calls, call.to_owned(), parse_call, syntax)
            }
            _ if let Some(threshold) = name.strip_prefix("threshold.") => {
                let syntax = "a whole number above 0, or default";
                default.set_entry(&mut self.thresholds, threshold.to_owned(), parse_positive, syntax)
            }
            _ => {
                let (rule, action) = name.strip_prefix("target.")?.split_once('.')?;
                let key = (rule.parse().ok()?, action.parse().ok()?);
                none.set_entry(&mut self.nemesis.targets, key, Target::parse, Target::SYNTAX)
            }
        })
    }

    /// Returns the optional settings that are set, as [`Config::set_knob`] reads them.
    pub(crate) fn optional_settings(&self) -> BTreeMap<String, String> {
        fn text(value: Option<impl Display>) -> Option<String> {
            value.map(|value| value.to_string())
        }
        let Config { liveness, client, network, require, mixed, sweep, .. } = self;

        let mut settings = BTreeMap::new();
        for (name, value) in [
            ("max_steps", text(self.max_steps)),
            ("liveness.promise", text(liveness.promise.map(LivenessPromise::name))),
            ("liveness.overtime", liveness.overtime.map(format_time)),
            ("require.max_outage", require.max_outage.map(format_time)),
            ("require.stable_leader", text(require.stable_leader.then_some(true))),
            ("require.max_memory", text(require.max_memory)),
            ("require.max_copies", text(require.max_copies)),
            ("client.read_burst", text(client.read_burst)),
            ("client.keeps_id", text(client.keeps_id.then_some(true))),
            ("client.rate", text(client.rate.as_ref())),
            ("client.value_bytes", text(client.value_bytes)),
            ("network.slow_links", text(network.slow_links)),
            ("search.steps", text(sweep.search_steps)),
            ("search.memory", text(sweep.search_memory_mib)),
            ("old_disk.share", text(sweep.old_disk_share)),
            ("large_values.share", text(sweep.large_values_share)),
            ("mixed.share", text(mixed.share)),
        ] {
            if let Some(value) = value {
                settings.insert(name.to_owned(), value);
            }
        }

        for (setting, value) in &mixed.new_values {
            settings.insert(format!("mixed.node.{setting}"), value.clone());
        }
        for (node, boots) in &mixed.boots {
            let words: Vec<_> = boots.iter().map(|is_new| if *is_new { "new" } else { "old" }).collect();
            settings.insert(format!("mixed.{node}"), words.join(" "));
        }
        for (name, ScriptedCall { at, via, request }) in &client.calls {
            settings.insert(format!("client.call.{name}"), format!("{at} {via} {request}"));
        }
        for (name, size) in &self.thresholds {
            settings.insert(format!("threshold.{name}"), size.to_string());
        }
        for ((rule, action), target) in &self.nemesis.targets {
            settings.insert(format!("target.{rule}.{action}"), target.to_string());
        }
        settings
    }

    /// Replaces the parameters of the workload. A name such as `client.keeps_id` sets that setting instead,
    /// because a drawn workload may need it. [`Config::check`] reports a malformed one.
    pub fn set_load(&mut self, mut parameters: BTreeMap<String, String>) {
        parameters.retain(|name, value| self.set_optional(name, value) != Some(Ok(())));
        self.load = parameters;
    }
}

/// The text that was given for a setting, and the word that would unset it.
#[derive(Clone, Copy)]
struct Value<'a> {
    text: &'a str,
    unset: &'static str,
}

impl Value<'_> {
    fn set<T>(self, field: &mut Option<T>, parse: fn(&str) -> Option<T>, syntax: &'static str) -> Parsed {
        *field = if self.text == self.unset { None } else { Some(parse(self.text).ok_or(syntax)?) };
        Ok(())
    }

    fn set_entry<K: Ord, T>(
        self,
        map: &mut BTreeMap<K, T>,
        key: K,
        parse: fn(&str) -> Option<T>,
        syntax: &'static str,
    ) -> Parsed {
        if self.text == self.unset {
            map.remove(&key);
        } else {
            map.insert(key, parse(self.text).ok_or(syntax)?);
        }
        Ok(())
    }
}

fn set_flag(flag: &mut bool, text: &str) -> Parsed {
    *flag = text.parse().map_err(|_| "true or false")?;
    Ok(())
}

fn parse_number<T: FromStr>(text: &str) -> Option<T> {
    text.replace('_', "").parse().ok()
}

pub(crate) fn parse_positive<T: FromStr + Default + PartialEq>(text: &str) -> Option<T> {
    parse_number(text).filter(|number| *number != T::default())
}

pub(crate) fn parse_time(text: &str) -> Option<Duration> {
    parse_duration(text).filter(|time| *time <= A_YEAR)
}

/// Formats a time as `parse_duration` reads it, in the largest unit that keeps it whole.
pub(crate) fn format_time(time: Duration) -> String {
    match time.as_micros() {
        micros if micros % 1_000_000 == 0 => format!("{}s", micros / 1_000_000),
        micros if micros % 1_000 == 0 => format!("{}ms", micros / 1_000),
        micros => format!("{micros}us"),
    }
}

fn parse_node(text: &str) -> Option<NodeId> {
    text.strip_prefix('n')?.parse().ok().filter(|number| *number > 0).map(NodeId)
}

/// Reads a list such as `old new`, in which `new` becomes `true`.
fn parse_boots(text: &str) -> Option<Vec<bool>> {
    let is_new = |word| matches!(word, "old" | "new").then_some(word == "new");
    text.split_whitespace().map(is_new).collect::<Option<Vec<_>>>().filter(|boots| !boots.is_empty())
}

/// Reads a scripted call, such as `2s n5 leave`.
fn parse_call(text: &str) -> Option<ScriptedCall> {
    let (at, rest) = text.split_once(' ')?;
    let (node, request) = rest.trim_start().split_once(' ')?;
    Some(ScriptedCall { at: Moment::parse(at)?, via: parse_node(node)?, request: request.trim().to_owned() })
}

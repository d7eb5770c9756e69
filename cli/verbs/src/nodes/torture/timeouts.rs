//! The values that the fault `settings` gives to restarting nodes.
use synod_lab_core::{Entry, node_knobs};
use synod_runtime::Config;

use crate::nodes::settings_from;

/// All times get the same factor, because they depend on each other. The last step is the dangerous one for a
/// lease.
const FACTORS: [u32; 3] = [2, 4, 1];

/// Returns lists of settings with multiples of each time that may change and that the config leaves open.
/// Without such a time, there are none.
pub(super) fn scaled(entry: &Entry, config: &Config) -> Vec<Vec<(String, String)>> {
    let applied = |changed: &[(String, String)]| {
        let config = Config { settings: [&config.settings, changed].concat(), ..config.clone() };
        settings_from(entry.real.node_for_tests, entry, &config, None, "").ok()
    };
    let Some(first) = applied(&[]) else { return Vec::new() };
    let declared = (entry.real.unbooted)(&first, None).settings();
    let listing = node_knobs::listed(&first);
    let free = listing
        .lines()
        .filter_map(|line| line.strip_prefix(node_knobs::PREFIX)?.split_once(" = "))
        .filter(|(name, _)| declared.may_change(name) == Some(true))
        .filter(|(name, _)| !entry.real.same_on_all_nodes.split_whitespace().any(|it| name.starts_with(it)))
        .filter(|(name, _)| config.settings.iter().all(|(pinned, _)| pinned != name));
    let with_factor = |factor| {
        Vec::from_iter(
            free.clone().filter_map(|(name, value)| Some((name.to_owned(), times(value, factor)?))),
        )
    };
    let lists: Vec<_> =
        FACTORS.into_iter().map(with_factor).filter(|it| !it.is_empty() && applied(it).is_some()).collect();
    if lists.len() > 1 { lists } else { Vec::new() }
}

/// Multiplies `50ms` or `150ms..300ms`. Returns `None` for any other value.
fn times(value: &str, factor: u32) -> Option<String> {
    let multiply = |text| {
        if text == "0" {
            return None;
        }
        let time = humantime::parse_duration(text).ok()?.checked_mul(factor)?;
        Some(humantime::format_duration(time).to_string().replace(' ', ""))
    };
    value.split("..").map(multiply).collect::<Option<Vec<_>>>().map(|ends| ends.join(".."))
}

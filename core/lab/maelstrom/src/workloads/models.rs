//! Maps the names that `--consistency-models` accepts to the isolation levels that Synod can check.
//!
//! Maelstrom takes these names from Elle, Jepsen's transaction checker, and those with `PL-` are Adya's.
//! Synod brackets each model that it does not implement between two that it does. For example, `read-atomic`
//! is violated if read committed is, and holds if snapshot isolation does.
use std::str::FromStr;

use synod_linearizability::transactions::Model;

/// Each row has Elle's names, a weaker model that they imply (or none), and a stronger model that implies
/// them. Without predicate reads, repeatable read equals serializable.
const BOUNDS_BY_NAME: [(&str, &str, &str); 9] = [
    ("PL-1", "read-uncommitted", "read-uncommitted"),
    ("PL-2", "read-committed", "read-committed"),
    ("PL-SI", "snapshot-isolation", "snapshot-isolation"),
    ("PL-2.99 PL-3 repeatable-read conflict-serializable", "serializable", "serializable"),
    ("PL-SS", "strict-serializable", "strict-serializable"),
    (WEAKER_THAN_SNAPSHOT_ISOLATION, "read-committed", "snapshot-isolation"),
    ("update-serializable PL-3U", "read-committed", "serializable"),
    ("view-serializable", "", "serializable"),
    (WEAKER_THAN_STRICT_SERIALIZABLE, "", "strict-serializable"),
];
const WEAKER_THAN_SNAPSHOT_ISOLATION: &str = "monotonic-atomic-view read-atomic ROLA causal-cerone prefix \
    parallel-snapshot-isolation cursor-stability PL-CS monotonic-view PL-2L monotonic-snapshot-read PL-MSR \
    consistent-view PL-2+ forward-consistent-view PL-FCV";
const WEAKER_THAN_STRICT_SERIALIZABLE: &str = "1SR session-serializable linearizable sequential causal PRAM writes-follow-reads \
    monotonic-reads monotonic-writes read-your-writes";

/// A model that is violated if `weaker` is, and holds if `stronger` does. Otherwise it is not checked.
#[derive(Clone, Debug)]
pub struct ModelBounds {
    pub(crate) name: String,
    pub(crate) weaker: Option<Model>,
    pub(crate) stronger: Model,
}

impl FromStr for ModelBounds {
    type Err = String;

    /// Parses a model's name, which may be Synod's or Elle's.
    fn from_str(name: &str) -> Result<ModelBounds, String> {
        let name = name.trim();
        // Elle also has names such as `strong-session-PL-2`, whose prefix carries over to both bounds.
        let (prefix, level) = name.split_at(name.find("PL-").unwrap_or(0));
        let row = BOUNDS_BY_NAME.iter().find(|(names, ..)| names.split(' ').any(|it| it == level));
        let (_, weaker, stronger) = row.copied().unwrap_or((level, level, level));
        let [weaker, stronger] = [weaker, stronger].map(|it| format!("{prefix}{it}").parse::<Model>().ok());
        let all = || Model::all().map(Model::name).collect::<Vec<_>>().join(", ");
        let stronger = stronger.ok_or_else(|| format!("choose from {}, or another model of Elle", all()))?;
        let name = if weaker == Some(stronger) { stronger.name() } else { name.into() };
        Ok(ModelBounds { name, weaker, stronger })
    }
}

//! Phrases of a node's log lines, errors and status that another process searches for, such as the torture
//! test. These texts have no fields, so the node and the reader share the constants.

/// In the line that a node logs once per boot, when it begins to serve.
pub(crate) const LISTENS_ON: &str = " listens on ";
/// In the warning of a node that cannot begin a new cluster without the other first members.
pub(crate) const WAITS_FOR_MEMBERS: &str = " waits for ";
/// Begins the error for two sources that disagree on the first members.
pub(crate) const MEMBERS_DIFFER: &str = "the first members differ";
/// In the line of a node with an empty folder that has found its cluster running without it.
pub(crate) const AWAITS_ADDITION: &str = " is not a first member, and takes part once it is added";
/// In the error of a process that runs on an old disk, after its node's disk was replaced.
pub(crate) const WAS_REPLACED: &str = " was replaced";
/// Begins a node's refusal of a client of another cluster. Nothing else identifies that refusal on the wire,
/// so the text must not change.
pub(crate) const OTHER_CLUSTER: &str = "this node is of another cluster";
/// Names the detail of a status that lists the peers at whose addresses another cluster answers.
pub const OTHER_CLUSTER_DETAIL: &str = "other_cluster_at";
/// Begins the reason why a node with a hung disk is not ready.
pub(crate) const DISK_HANGS: &str = "its disk hangs";
/// Names the detail of a status that lists the peers whose states differ from this node's.
pub const DIVERGED_DETAIL: &str = "diverged_from";

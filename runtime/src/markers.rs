//! The parts of a node's messages that another process looks for. A log and the text of a status have no typed fields, so the node and
//! the reader share these constants.

/// In the line that a node logs once per boot, when it begins to serve.
pub(crate) const LISTENS: &str = " listens on ";
/// In the warning of a node that cannot begin a new cluster without the other first members.
pub(crate) const WAITS_FOR_MEMBERS: &str = " waits for ";
/// Begins the error for two sources that disagree on the first members.
pub(crate) const MEMBERS_DIFFER: &str = "the first members differ";
/// Begins the reason why a node with a hung disk is not ready.
pub(crate) const DISK_HANGS: &str = "its disk hangs";

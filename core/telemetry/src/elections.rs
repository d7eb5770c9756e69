//! The trace of a change of leader, from the last contact with one leader to the first commit of the next.
//!
//! ```text
//! raft         term 04: n2 leads after n1
//!   raft-n1    last contact with n2
//!   raft-n1    fault: crashed
//!   raft-n2    election timeout
//!   raft-n2    term 4: won, 2 of 3 votes
//!     raft-n2  yes, its own (vote)
//!     raft-n1  lost: receiver down (vote)
//!     raft-n3  yes (vote)
//!   raft-n2    first commit
//! ```
//!
//! `requests`, `campaign`, `tenure` and `timers` serve both the simulator and real nodes, so that their
//! traces read alike. `history` collects them from all steps of a simulated run, with its `faults`, and
//! `changes` divides that history into traces. A real node sees only its own steps, and does both in
//! `real/elections.rs`.
//!
//! The last contact is the old leader's last message to the winner, or to the follower that completed its
//! majority. An election timeout begins at the timer's last restart. A campaign counts each yes that arrived
//! in time.
pub(crate) mod requests;
pub(crate) mod campaign;
pub(crate) mod tenure;
pub(crate) mod timers;

pub(crate) mod history;
pub(crate) mod faults;
pub(crate) mod changes;

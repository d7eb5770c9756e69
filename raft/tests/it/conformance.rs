//! The scenarios of the MIT 6.5840 labs and of DSLabs lab 3. The courses' own test programs are not run.
//!
//! The comment of each test names the course's tests that it stands for, and its limits. If the course has a
//! different limit, that is in parentheses. `cargo test -p synod-raft conformance -- --include-ignored` runs
//! two seeds of each timed scenario, and `RAFT_SEEDS=50` runs more.
//!
//! The servers are `Server<Store>` with `Settings::new`, and the snapshot tests lower `snapshot_after_bytes`.
//! Time is virtual, and an fsync takes 1 to 2 ms. `world.rs` describes the networks. Messages and snapshots
//! are measured as JSON, and logs by `Entry::weight`. Each timed scenario checks the invariants of Figure 3
//! after every step, checks the clients' history for linearizability, and allows 10 s for an agreement.
//!
//! These scenarios have no test here:
//!
//! | course test | reason |
//! |---|---|
//! | MIT Shutdown4A | a server has no thread that a call could block |
//! | MIT MemGet2, MemPut2, MemAppend2 | they limit the heap of a server without a log |
//! | DSLabs 1 throws | it tests their blocking client |
//! | DSLabs 20 basic search | `synod check raft` covers it in the scopes `boot` and `replication` |
//! | DSLabs 22 two clients search | the scopes `sessions` and `conflict` cover it |
//! | DSLabs 23 quorum search | the scope `figure-8` covers it, with 3 servers (5) |
//! | DSLabs 24 logs with holes | Raft's log has none; see `a_gap_is_refused` |
mod world;
mod clients;
mod steps;

mod agreement;
mod crashes;
mod store;
mod dslabs;
mod walks;

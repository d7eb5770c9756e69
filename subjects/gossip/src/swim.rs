//! SWIM (Das, Gupta & Motivala, *SWIM: Scalable Weakly-consistent Infection-style Process Group Membership
//! Protocol*, 2002). Every member keeps a list of the group. When faults end, each list has the live members
//! and no others.
//!
//! ```text
//!   n1             n2             n3
//!    ├── Ping ──✗   │              │     n1 probes one member in each period
//!    ├── PingReq ───┼─────────────▶│     without an Ack in time, it asks k others
//!    │              │◀──── Ping ───┤
//!    │              ├───── Ack ───▶│
//!    │◀─────────────┼───── Ack ────┤     without any Ack in the period, it suspects n2
//! ```
//!
//! 1. **Probes detect failures** (`probe.rs`, §3.1 and §4.3), at a cost per member that does not grow with
//!    the group.
//! 2. **A suspect has time to refute** (`suspicion.rs`, §4.2), by raising its incarnation. With Lifeguard
//!    (Dadgar, Phillips & Currey 2018), it has longer while only one member accuses it, because the accuser
//!    may be the slow one.
//! 3. **Updates travel on the probes** (`dissemination.rs`, §4.1), and the greater [`Status`] wins
//!    (`members.rs`).
//! 4. **Members join and leave** (`joining.rs`). They also keep calling the addresses that they do not list,
//!    which heals partitions.
//!
//! Lifeguard's local health multiplier and its nacks are left out.
//!
//! Deviations: a packet also carries the sender's status and any accusation against the receiver, because
//! gossip ends and may have missed somebody. A founding member cannot tell a restart from its first boot, so
//! it asks for no list. Instead, the acks of its first three pings name the founders that are gone, and any
//! ack corrects a suspicion of a removed member.
//!
//! After a restart, a late ack can delay a detection, and a member that was cut off can make a founder take
//! healthy ones for failed.
//!
//! A node that has left has an empty list. `synod call members` then asks another node, and exits with 1 if
//! there is none, or if `--node` names the one that has left.
//!
//! Section numbers in the source refer to the SWIM paper (Das et al. 2002).
mod config;
pub use config::Config;

mod members;
pub use members::{Members, Own, State, Status, Update};

mod message;
pub use message::{Body, Probe, Request, SwimEvent, SwimMessage, Timer, View};

mod probe;
mod suspicion;
mod dissemination;
mod joining;

mod node;
pub use node::Swim;

pub mod invariants;
mod display;

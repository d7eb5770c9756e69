//! Sagas (Garcia-Molina & Salem 1987): a long transaction as a sequence of local ones, each with a
//! compensation.
//!
//! A saga runs as T1 … Tn, or as T1 … Tj, Cj … C1. Each step commits at once at its participant, so no
//! participant holds a lock for the coordinator, and other sagas can see a step that is compensated later.
//!
//! ```text
//! Do(0) ─► Do(1) ─► Do(2), the pivot ─► Do(3) ─► Completed
//!   │        │        │ refused
//!   ▼        ▼        ▼
//! Compensated ◄─ Undo(0) ◄─ Undo(1)
//! ```
//!
//! [`Token::after`] is this diagram. The two [`Style`]s differ only in who applies it. Nothing is compensated
//! once the *pivot* has succeeded. A step may hold a *mark*, a semantic lock, on its key until its saga ends.
//!
//! | file | contents |
//! |---|---|
//! | `plan.rs` | steps, the pivot, and the order of tasks |
//! | `participant.rs` | steps and compensations that take effect once, and marks |
//! | `home.rs` | the saga log, and the answers to clients |
//! | `orchestration.rs` | the home sends each command, repeats it, and may time out |
//! | `choreography.rs` | each participant tells the next one, through an outbox |
//! | `record.rs` | the durable state |
//!
//! Section numbers in the source refer to Garcia-Molina and Salem (1987).
mod plan;
mod config;
mod message;
mod record;
mod participant;
mod home;
mod orchestration;
mod choreography;
mod node;
mod event;
pub mod invariants;

pub use config::{Config, Marks, Style};
pub use event::SagaEvent;
pub use message::{SagaMessage, Timer};
pub use node::{Server, View};
pub use plan::{Key, List, Outcome, Plan, Response, SagaId, Step, StepId, Task, Token};
pub use record::{Change, Disk, Progress, Record, State};

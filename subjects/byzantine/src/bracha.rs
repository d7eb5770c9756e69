//! Bracha's reliable broadcast (*Asynchronous Byzantine Agreement Protocols*, 1987), for n nodes of which f <
//! n / 3 may lie.
//!
//! | property | correct nodes |
//! |---|---|
//! | Validity | all deliver what a correct sender broadcasts |
//! | Integrity | deliver nothing else in the name of a correct sender |
//! | Agreement | never deliver different values for one broadcast, even if its sender lies |
//! | Totality | all deliver what one of them delivers |
//!
//! ```
//! use synod_byzantine::bracha::{Bracha, Config, Name, Watch};
//! use synod_protocol::{NodeId, by_hand::Cluster};
//!
//! let mut cluster: Cluster<Bracha<u64>, Watch<u64>> = Cluster::with(Config::new(4), 4, |_| Ok(()));
//! cluster.call(1, 1, 1, 42);
//! while cluster.deliver() > 0 {}
//! assert_eq!(cluster.node(3).log().delivered.get(Name { sender: NodeId(1), number: 1 }), Some(&42));
//! ```
//!
//! A broadcast has three rounds: `Send`, `Echo` and `Ready`. `rounds.rs` has their rules, which are the whole
//! algorithm of the paper. The paper assumes reliable links and no restarts, so `log.rs` keeps each vote on
//! disk, and `resend.rs` repeats lost messages. `watch.rs` states the properties as checks of a run.
//! `bracha.md` beside the crate's README lists what is left out.
mod config;
pub use config::Config;

mod message;
pub use message::{BrachaMessage, Name};

mod log;
pub use log::{Log, Record, Values};

mod rounds;
mod resend;

mod node;
pub use node::{Bracha, Timer, View};

mod event;
pub use event::{BrachaEvent, Flaw};

pub mod watch;
pub use watch::Watch;

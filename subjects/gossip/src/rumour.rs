//! Epidemic replication (Demers et al., *Epidemic Algorithms for Replicated Database Maintenance*, 1987).
//! Every site has the whole database and accepts writes. When writes stop, all sites come to hold the same
//! items.
//!
//! ```text
//!              hears the update              has told it k times in vain
//!  susceptible ────────────────▶ infective ─────────────────────────────▶ removed
//!       │                                                                    ▲
//!       └───────────────────────── anti-entropy ─────────────────────────────┘
//! ```
//!
//! 1. **The higher version wins** (`database.rs`). A deletion is an item too, a *death certificate*. Without
//!    it, an old copy would bring the item back (§2).
//! 2. **Rumour mongering is cheap and may fail** (`mongering.rs`, §1.4). In each cycle a site tells the
//!    updates that it still spreads, its *hot rumours*, to a random partner, or asks for the partner's. It
//!    loses interest in a rumour that others already know, so some sites never hear it.
//! 3. **Anti-entropy is expensive and reliable** (`anti_entropy.rs`, §1.3 and §1.5). Now and then a site
//!    compares its whole database with that of a random partner.
//!
//! Spatial distributions, connection limits and dormant death certificates are left out.
//!
//! The figures of the README match the paper's only if a useful cycle resets the counter, and if two sites
//! that tell a third in the same cycle both count as useful. To measure the other variants, add these
//! settings to the README's command:
//!
//! | settings | in the paper |
//! |---|---|
//! | `node.feedback=false`, `node.coin=true` | a residue of 20 % at k = 2, and 6.0 % at k = 3 (Table 2) |
//! | `node.exchange=pull` | a residue of 0.058 % at k = 2 (Table 3) |
//! | `node.k=1000`, so that no site loses interest | all sites know after log₂ n + ln n + O(1) ≈ 17 cycles |
//!
//! Section numbers in the source refer to Demers et al. (1987).
mod config;
pub use config::{Config, Exchange};

mod database;
pub use database::{Database, Item, Key, Update, Version};

mod message;
pub use message::{Request, RumourEvent, RumourMessage, Timer, View};

mod mongering;
mod anti_entropy;

mod node;
pub use node::Rumour;

pub mod invariants;
mod display;

//! Atomic registers (Attiya, Bar-Noy & Dolev 1995), with many writers (Lynch & Shvartsman 1997).
//!
//! Every server keeps a copy of each register, with a [`Tag`], and replaces it only by one with a greater
//! tag. The server that a client asks runs the call in two phases:
//!
//! ```text
//!          query a read quorum            store at a write quorum
//! write    find the greatest tag          the new value, under a greater tag
//! read     find the greatest tag          the value that has this tag           then answer
//! ```
//!
//! 1. A call is answered only when a write quorum has its tag or a greater one.
//! 2. Every read quorum intersects that write quorum, so a later call finds such a tag: a read returns
//!    nothing older, and a write goes after it.
//! 3. So the order of the tags, with each read after the write of its tag, agrees with real time.
//!
//! A read must store, too. It may have found a write that has reached one server only, and the next read may
//! miss that server.
//!
//! Deviation: in the papers the client runs the phases. Here a server does, and a client may try a call
//! again. A write that ran twice would get two tags, and readers could see a, b, a. So each client has one
//! server for its writes ([`Config::server_of`]), which persists the tag before it uses it.
mod config;
pub use config::Config;

mod message;
pub use message::{AbdMessage, Request, Tag, Tagged};

mod record;
pub use record::{Chosen, Disk, Record};

mod replica;

mod phases;
pub use phases::{Phase, Running};

mod node;
pub use node::{Abd, Timer};

mod event;
pub use event::{AbdEvent, View};

mod watch;
pub use watch::{Watch, one_value_per_tag, quorum_has_the_answer};

mod display;

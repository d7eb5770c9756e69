//! The scenarios of the MIT labs and of DSLabs, in virtual time. `conformance/README.md` says which test
//! stands for which of theirs.
mod world;
mod clients;
mod steps;

mod agreement;
mod crashes;
mod store;
mod dslabs;
mod walks;

//! Tests the bank, and other state machines of a user, in the simulator and on real nodes.
mod faults;
mod manual;
mod mistakes;

#[cfg(unix)]
mod cluster;
#[cfg(unix)]
mod embedded;
#[cfg(unix)]
mod operations;
#[cfg(unix)]
mod upgrades;
#[cfg(unix)]
mod released_folder;
#[cfg(unix)]
mod journal;
#[cfg(unix)]
mod handle;
#[cfg(unix)]
mod service;
#[cfg(unix)]
mod locks;
#[cfg(unix)]
mod traces;

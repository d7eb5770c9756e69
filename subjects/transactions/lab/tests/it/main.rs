//! The algorithms under the simulator and the model checker.
mod spanner;
mod sharded;
mod saga;

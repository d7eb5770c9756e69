//! Bracha's broadcast and PBFT in the simulator and the model checker.
mod bracha;
mod pbft;

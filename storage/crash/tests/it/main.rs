//! The tests of the simulated folder and of the tester.
mod folder;
mod verdicts;
mod planted;
mod node_log;

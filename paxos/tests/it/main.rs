//! Paxos beside its papers: a test per claim, dialogues, laws.
mod servers;

mod paper_single;
mod paper_multi;
mod paper_reconfiguration;
mod address_book;
mod paper_replicas;
mod lease_settings;
mod checkpoints;
mod chosen;
mod laws;
mod long_logs;
mod large_state;
mod slow_disks;
mod flow_control;
mod bad_input;
mod corrupted_messages;
mod far_slots;
mod stage;
mod dialogues;
mod display;

//! One binary: the papers' claims, dialogues that one would show in a lecture, and laws.
mod cluster;
mod cut_off;
mod laws;
mod backlog;
mod bad_input;
mod dialogues;
mod joins_under_load;
mod large_state;
mod flow_control;
mod rejoins;
mod watched;
mod script;
mod paper_craq;
mod paper_failures;
mod paper_updates;
mod display;

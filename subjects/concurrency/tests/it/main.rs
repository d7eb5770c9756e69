//! Supervision trees, driven by hand.
mod tree;
mod otp;
mod races;
mod bad_input;

//! One binary: links once, and runs what no single crate can test.

// The rules of the repository.
mod files;
mod checkout;
mod markdown;
mod architecture;
mod tidy;
mod public_api;
mod docs;
mod examples;
mod listed;

// The crate with which tests start processes.
#[cfg(unix)]
mod children;

// The documentation and the modules of the lab.
mod front_page;
mod layers;

// Handlers and the actions of the TLA+ specs name each other. Whether runs keep to the specs is tested in
// `tla/`.
mod spec_link;

// Algorithms with something wrong: the violations that are found, and the counterexamples made from them.
mod program;
mod stories;

//! The tests that compile the harnesses once more, for a user's resource.
mod own_resource;

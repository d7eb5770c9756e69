//! The drivers, tried on small programs.
#[cfg(unix)]
mod stepped;

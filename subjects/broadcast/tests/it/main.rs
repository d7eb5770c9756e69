//! All tests share one binary, so that it links once.
mod guarantees;
mod any_run;

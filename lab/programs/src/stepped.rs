//! Programs that say when a step is done.

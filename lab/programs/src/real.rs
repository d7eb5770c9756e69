//! Programs in real time.

//! Unchanged programs in virtual time.

//! The log on a disk in memory that fails at any operation, and on real files.
mod disk;
mod parts;
mod recovery;

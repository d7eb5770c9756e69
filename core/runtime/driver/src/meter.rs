//! Counts the bytes that a queue or a buffer holds, across threads.
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering::Relaxed},
};

/// The sum of its live charges. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Meter(Arc<AtomicUsize>);

/// Travels with the data that it counts, and ends when that is dropped.
#[derive(Debug)]
pub struct Charge(Meter, usize);

impl Meter {
    /// Returns the bytes that are held now.
    pub fn bytes(&self) -> usize {
        self.0.load(Relaxed)
    }

    /// Counts these bytes until the result is dropped.
    pub fn charge(&self, bytes: usize) -> Charge {
        self.0.fetch_add(bytes, Relaxed);
        Charge(self.clone(), bytes)
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        let Charge(meter, bytes) = self;
        meter.0.fetch_sub(*bytes, Relaxed);
    }
}

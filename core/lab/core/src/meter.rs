//! Lets an algorithm add its own metrics, such as hops per lookup, as columns to the table of
//! `synod measure`.
use std::time::Duration;

use synod_protocol::{Node, Observer, Time};

/// Watches one run, and reports numbers about it. `synod measure` averages them over its seeds.
pub trait Meter<N: Node>: Observer<N> {
    /// Reports the numbers of the run, which ended at `end`.
    fn report(&mut self, end: Time, readings: &mut Readings);
}

/// Named averages. Each name is a column of `synod measure`, in the order of first use.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Readings {
    /// The name, the numerator and the denominator of each column.
    columns: Vec<(&'static str, f64, f64)>,
}

impl Readings {
    /// Adds `amount` to the numerator of a column, and `per` to its denominator: hops per lookup, or messages
    /// per node.
    pub fn ratio(&mut self, name: &'static str, amount: f64, per: f64) {
        match self.columns.iter_mut().find(|(known, ..)| *known == name) {
            Some((_, numerator, denominator)) => {
                *numerator += amount;
                *denominator += per;
            }
            None => self.columns.push((name, amount, per)),
        }
    }

    /// Adds one sample to a column, which shows the mean of its samples.
    pub fn sample(&mut self, name: &'static str, value: f64) {
        self.ratio(name, value, 1.0);
    }

    /// Adds a duration as a sample, in milliseconds. End the name with `_ms`.
    pub fn time(&mut self, name: &'static str, time: Duration) {
        self.sample(name, time.as_nanos() as f64 / 1e6);
    }

    /// Adds the readings of another run.
    pub(crate) fn add(&mut self, other: &Readings) {
        for (name, amount, per) in &other.columns {
            self.ratio(name, *amount, *per);
        }
    }

    /// Returns the names of the columns, in the order of first use.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.columns.iter().map(|(name, ..)| *name)
    }

    /// Returns the average of a column; `None` if it has no samples.
    pub fn mean(&self, name: &str) -> Option<f64> {
        let (_, numerator, denominator) = self.columns.iter().find(|(known, ..)| *known == name)?;
        (*denominator > 0.0).then(|| numerator / denominator)
    }
}

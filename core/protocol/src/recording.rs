//! An observer that records every step.
use alloc::vec::Vec;

use crate::{Node, Nodes, Observer, Step, Violation};

/// Stores every step of a run, for printing or saving afterwards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recording<N: Node> {
    steps: Vec<Step<'static, N>>,
}

impl<N: Node> Default for Recording<N> {
    fn default() -> Self {
        Recording { steps: Vec::new() }
    }
}

impl<N: Node> Recording<N> {
    /// Returns the steps that were observed so far, in order.
    pub fn steps(&self) -> &[Step<'static, N>] {
        &self.steps
    }

    /// Ends the recording and returns its steps.
    pub fn into_steps(self) -> Vec<Step<'static, N>> {
        self.steps
    }
}

impl<N: Node> Observer<N> for Recording<N> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        self.steps.push(step.clone().into_owned());
        Ok(())
    }
}

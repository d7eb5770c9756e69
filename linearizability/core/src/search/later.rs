//! A search that is set up lazily, because the previous search decides most objects.
//!
//! Until its first run, it reports no steps, no memory and no result.
use crate::search::{Outcome, turns::AnySearch};

pub(crate) struct Later<'a> {
    begin: Option<Begin<'a>>,
    search: Option<Box<dyn AnySearch + 'a>>,
}

type Begin<'a> = Box<dyn FnOnce() -> Box<dyn AnySearch + 'a> + Send + 'a>;

impl<'a> Later<'a> {
    pub(crate) fn new(begin: impl FnOnce() -> Box<dyn AnySearch + 'a> + Send + 'a) -> Self {
        Later { begin: Some(Box::new(begin)), search: None }
    }
}

impl AnySearch for Later<'_> {
    fn run(&mut self, steps: u64) -> Outcome {
        let begin = || self.begin.take().expect("it waits until it begins")();
        self.search.get_or_insert_with(begin).run(steps)
    }

    fn order(&self) -> Vec<u32> {
        self.search.as_deref().map_or_else(Vec::new, AnySearch::order)
    }

    fn steps(&self) -> u64 {
        self.search.as_deref().map_or(0, AnySearch::steps)
    }

    fn stuck(&self) -> Option<u32> {
        self.search.as_deref()?.stuck()
    }

    fn core(&self) -> Option<Vec<u32>> {
        self.search.as_deref()?.core()
    }

    fn states_when_stuck(&self) -> Vec<String> {
        self.search.as_deref().map_or_else(Vec::new, AnySearch::states_when_stuck)
    }

    fn bytes(&self) -> usize {
        self.search.as_deref().map_or(0, AnySearch::bytes)
    }
}

//! Interns strings, so that a recording stores each name and value once.
use std::{collections::HashMap, sync::Arc};

/// A pool of interned strings.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pool {
    pub texts: Vec<Arc<str>>,
    indices: HashMap<Arc<str>, u32>,
}

impl Pool {
    /// Returns the index of the text in `texts`, and adds it there if it is new.
    pub(crate) fn intern(&mut self, text: &str) -> u32 {
        if let Some(index) = self.indices.get(text) {
            return *index;
        }
        let text = Arc::<str>::from(text);
        let index = self.texts.len() as u32;
        self.texts.push(text.clone());
        self.indices.insert(text, index);
        index
    }
}

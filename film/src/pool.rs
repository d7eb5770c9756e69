//! Interns strings, so that a recording stores each name and value once.
use std::{collections::HashMap, sync::Arc};

/// A pool of interned strings.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pool {
    pub texts: Vec<Arc<str>>,
    places: HashMap<Arc<str>, u32>,
}

impl Pool {
    /// Returns the index of the text in `texts`, and adds it there if it is new.
    pub(crate) fn place(&mut self, text: &str) -> u32 {
        if let Some(place) = self.places.get(text) {
            return *place;
        }
        let text = Arc::<str>::from(text);
        let place = self.texts.len() as u32;
        self.texts.push(text.clone());
        self.places.insert(text, place);
        place
    }
}

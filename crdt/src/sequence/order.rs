//! The elements of a sequence from left to right, so that an index is found without a walk through the whole tree.
use alloc::{collections::BTreeMap, vec::Vec};
use core::hash::{Hash, Hasher};

use super::{ElementId, Side};

/// A page with more elements is split.
const PAGE: usize = 64;

/// A paged list. A search for an index skips whole pages, and an insertion moves the elements of one.
#[derive(Clone, Debug, Default)]
pub(super) struct Order {
    pages: Vec<Page>,
    /// The numbers of the pages, from left to right.
    numbers: Vec<usize>,
    page_of: BTreeMap<ElementId, usize>,
}

#[derive(Clone, Debug, Default)]
struct Page {
    /// Each element, and whether it still has its value.
    elements: Vec<(ElementId, bool)>,
    /// The number of elements that are not tombstones.
    values: usize,
}

impl Order {
    /// Returns the number of elements, without tombstones.
    pub(super) fn len(&self) -> usize {
        self.pages.iter().map(|page| page.values).sum()
    }

    pub(super) fn contains(&self, id: ElementId) -> bool {
        self.page_of.contains_key(&id)
    }

    /// Returns all elements, each with a flag that is false for a tombstone.
    pub(super) fn iter(&self) -> impl Iterator<Item = (ElementId, bool)> {
        self.numbers.iter().flat_map(|number| &self.pages[*number].elements).copied()
    }

    /// Returns the element at `index` and all later ones, including tombstones.
    pub(super) fn starting_at(&self, mut index: usize) -> impl Iterator<Item = ElementId> {
        let mut pages = self.numbers.iter().map(|number| &self.pages[*number]).peekable();
        while let Some(page) = pages.next_if(|page| page.values <= index) {
            index -= page.values;
        }
        let is_before = move |(_, exists): &&(ElementId, bool)| {
            let is_it = *exists && index == 0;
            index = index.saturating_sub(usize::from(*exists));
            !is_it
        };
        pages.flat_map(|page| &page.elements).skip_while(is_before).map(|(id, _)| *id)
    }

    /// Inserts an element next to another one, or at the front.
    pub(super) fn insert(&mut self, beside: Option<(ElementId, Side)>, id: ElementId, exists: bool) {
        if self.pages.is_empty() {
            self.pages.push(Page::default());
            self.numbers.push(0);
        }
        let found = beside.and_then(|(other, side)| {
            let (number, at) = self.find(other)?;
            Some((number, at + usize::from(side == Side::Right)))
        });
        let (number, at) = found.unwrap_or((self.numbers[0], 0));
        let page = &mut self.pages[number];
        page.elements.insert(at, (id, exists));
        page.values += usize::from(exists);
        self.page_of.insert(id, number);
        if page.elements.len() > PAGE {
            self.split(number);
        }
    }

    pub(super) fn delete(&mut self, id: ElementId) {
        let Some((number, at)) = self.find(id) else { return };
        let page = &mut self.pages[number];
        page.values -= usize::from(page.elements[at].1);
        page.elements[at].1 = false;
    }

    /// Returns the number of the element's page, and its position in that page.
    fn find(&self, id: ElementId) -> Option<(usize, usize)> {
        let number = *self.page_of.get(&id)?;
        Some((number, self.pages[number].elements.iter().position(|(other, _)| *other == id)?))
    }

    fn split(&mut self, number: usize) {
        let new = self.pages.len();
        let elements = self.pages[number].elements.split_off(PAGE / 2);
        let values = elements.iter().filter(|(_, exists)| *exists).count();
        self.pages[number].values -= values;
        self.page_of.extend(elements.iter().map(|(id, _)| (*id, new)));
        self.pages.push(Page { elements, values });
        let index = self.numbers.iter().rposition(|other| *other == number).map_or(0, |index| index + 1);
        self.numbers.insert(index, new);
    }
}

/// The order is derived from the elements, so comparisons of sequences ignore it and its page boundaries.
impl PartialEq for Order {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Hash for Order {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

//! The elements of a sequence from left to right, in a B-tree. Finding an index or the end of a subtree takes
//! logarithmic time.
//!
//! *Subtree* and *depth* refer to the tree of elements that `sequence.rs` describes. The nodes of the B-tree
//! are called *pages*.
use alloc::{collections::BTreeMap, vec::Vec};
use core::iter;

use super::{ElementId, Side};

/// A page with more entries is split. Debug builds have small pages, so that short lists in tests have
/// several levels.
const PAGE: usize = if cfg!(debug_assertions) { 4 } else { 32 };

#[derive(Clone, Debug, Default)]
pub(super) struct Order {
    pages: Vec<Page>,
    root: usize,
    page_of: BTreeMap<ElementId, usize>,
}

#[derive(Clone, Debug, Default)]
struct Page {
    parent: Option<usize>,
    entries: Vec<Entry>,
}

/// An element, or a page with a summary of all elements below it.
#[derive(Clone, Copy, Debug)]
struct Entry {
    item: Item,
    /// The number of elements that are not tombstones.
    values: usize,
    /// The least depth of an element, for each side separately.
    depth: Depth,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Item {
    Element(ElementId),
    Page(usize),
}

/// The number of a page, and an index into its entries.
type Position = (usize, usize);

/// The numbers of left and of right children on the path from the root to an element.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Depth([u32; 2]);

impl Depth {
    pub(super) fn of_child(mut self, side: Side) -> Depth {
        self.0[side as usize] += 1;
        self
    }

    fn on(self, side: Side) -> u32 {
        self.0[side as usize]
    }

    fn min(self, other: Depth) -> Depth {
        Depth([self.0[0].min(other.0[0]), self.0[1].min(other.0[1])])
    }
}

impl Order {
    /// Returns the number of elements, without tombstones.
    pub(super) fn len(&self) -> usize {
        self.pages.get(self.root).map_or(0, |root| root.entries.iter().map(|entry| entry.values).sum())
    }

    /// Returns the depth of an element, or `None` if it is not in the order.
    pub(super) fn depth(&self, id: ElementId) -> Option<Depth> {
        let (page, at) = self.find(Item::Element(id))?;
        Some(self.pages[page].entries[at].depth)
    }

    /// Returns the elements that are not tombstones.
    pub(super) fn iter(&self) -> impl Iterator<Item = ElementId> {
        let next = |from| self.search(from, Side::Right, |entry| entry.values > 0);
        iter::successors(next(None), move |(position, _)| next(Some(*position))).map(|(_, id)| id)
    }

    /// Returns the element at an index that does not count tombstones.
    pub(super) fn get(&self, mut index: usize) -> Option<ElementId> {
        // Each entry that the search passes is subtracted, so the index stays relative to the next entry.
        let contains_index = |entry: &Entry| {
            if index < entry.values {
                return true;
            }
            index -= entry.values;
            false
        };
        self.search(None, Side::Right, contains_index).map(|(_, id)| id)
    }

    /// Returns the element or tombstone after this one. The first one comes after `None`.
    pub(super) fn after(&self, id: Option<ElementId>) -> Option<ElementId> {
        let from = id.and_then(|id| self.find(Item::Element(id)));
        self.search(from, Side::Right, |_| true).map(|(_, id)| id)
    }

    /// Returns the leftmost or rightmost element of the subtree of `id`.
    ///
    /// The descendants to the right of an element have more right children on their paths than it has. The
    /// first element past them has no more: it is an ancestor, or is reached by going only left from a
    /// sibling of the element or of an ancestor. The left side is symmetric.
    pub(super) fn outermost(&self, id: ElementId, side: Side) -> Option<ElementId> {
        // Find the first element outside the subtree, and step back by one.
        let depth = self.depth(id)?.on(side);
        let past = self.search(self.find(Item::Element(id)), side, |entry| entry.depth.on(side) <= depth);
        let back = if side == Side::Left { Side::Right } else { Side::Left };
        self.search(past.map(|(position, _)| position), back, |_| true).map(|(_, id)| id)
    }

    /// Inserts an element next to another one, or at the front.
    pub(super) fn insert(
        &mut self,
        beside: Option<(ElementId, Side)>,
        id: ElementId,
        depth: Depth,
        exists: bool,
    ) {
        if self.pages.is_empty() {
            self.pages.push(Page::default());
        }

        let found = beside.and_then(|(other, side)| {
            let (page, at) = self.find(Item::Element(other))?;
            Some((page, if side == Side::Right { at + 1 } else { at }))
        });
        // A split leaves the left half in place, so page 0 is always the leftmost.
        let (mut page, at) = found.unwrap_or((0, 0));

        // The summaries of the pages above must include the new element.
        let values = usize::from(exists);
        self.update_upwards(Item::Page(page), |entry| {
            entry.values += values;
            entry.depth = entry.depth.min(depth);
        });

        self.put((page, at), Entry { item: Item::Element(id), values, depth });
        while self.pages[page].entries.len() > PAGE {
            page = self.split(page);
        }
    }

    /// Turns an element that has a value into a tombstone.
    pub(super) fn delete(&mut self, id: ElementId) {
        self.update_upwards(Item::Element(id), |entry| entry.values -= 1);
    }

    /// Finds the nearest wanted element on one side of a position. Without a position, the search starts at
    /// the opposite end. `is_wanted` is also applied to the summary of each page, and a page whose summary
    /// fails is skipped whole.
    fn search(
        &self,
        from: Option<Position>,
        side: Side,
        mut is_wanted: impl FnMut(&Entry) -> bool,
    ) -> Option<(Position, ElementId)> {
        let (mut page, mut past) = from.map_or((self.root, None), |(page, at)| (page, Some(at)));
        loop {
            let entries = &self.pages.get(page)?.entries;
            let is_wanted = |at: &usize| is_wanted(&entries[*at]);
            let found = match side {
                Side::Left => (0..past.unwrap_or(entries.len())).rfind(is_wanted),
                Side::Right => (past.map_or(0, |at| at + 1)..entries.len()).find(is_wanted),
            };

            // The search descends into a wanted page, and goes on in the parent when a page is exhausted.
            (page, past) = match found.map(|at| (at, entries[at].item)) {
                Some((at, Item::Element(id))) => return Some(((page, at), id)),
                Some((_, Item::Page(below))) => (below, None),
                None => self.find(Item::Page(page)).map(|(parent, at)| (parent, Some(at)))?,
            };
        }
    }

    /// Returns the position of an item's entry. The root has none.
    fn find(&self, item: Item) -> Option<Position> {
        let page = match item {
            Item::Element(id) => *self.page_of.get(&id)?,
            Item::Page(page) => self.pages[page].parent?,
        };
        Some((page, self.pages[page].entries.iter().rposition(|entry| entry.item == item)?))
    }

    /// Changes the entry of an item, and those of all pages above it.
    fn update_upwards(&mut self, mut item: Item, change: impl Fn(&mut Entry)) {
        while let Some((page, at)) = self.find(item) {
            change(&mut self.pages[page].entries[at]);
            item = Item::Page(page);
        }
    }

    fn put(&mut self, (page, at): Position, entry: Entry) {
        self.pages[page].entries.insert(at, entry);
        match entry.item {
            Item::Element(id) => {
                self.page_of.insert(id, page);
            }
            Item::Page(below) => self.pages[below].parent = Some(page),
        }
    }

    /// Moves the right half of a page to a new one, and returns the parent of both.
    fn split(&mut self, left: usize) -> usize {
        let right = self.new_page();
        for (at, entry) in self.pages[left].entries.split_off(PAGE / 2).into_iter().enumerate() {
            self.put((right, at), entry);
        }
        self.pages[left].entries.shrink_to_fit();

        // The root has no parent, so its split adds a level.
        let (parent, at) = self.find(Item::Page(left)).unwrap_or_else(|| {
            self.root = self.new_page();
            self.put((self.root, 0), self.summary(left));
            (self.root, 0)
        });
        self.pages[parent].entries[at] = self.summary(left);
        self.put((parent, at + 1), self.summary(right));
        parent
    }

    fn new_page(&mut self) -> usize {
        self.pages.push(Page::default());
        self.pages.len() - 1
    }

    fn summary(&self, page: usize) -> Entry {
        let entries = &self.pages[page].entries;
        Entry {
            item: Item::Page(page),
            values: entries.iter().map(|entry| entry.values).sum(),
            depth: entries.iter().map(|entry| entry.depth).reduce(Depth::min).unwrap_or_default(),
        }
    }
}

/// The order is derived from the elements, so comparisons of sequences ignore it and its page boundaries.
impl PartialEq for Order {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

//! A sorted map whose copies share their pages.
use alloc::{sync::Arc, vec, vec::Vec};

/// A page splits at this many entries. A copy of the map costs a pointer for each page, and the first write
/// to a shared page copies it.
const MAX_ENTRIES: usize = 128;

/// Keys ascend within and across pages, and no page is empty.
#[derive(Clone)]
pub(crate) struct Paged<K, V> {
    pages: Vec<Arc<Vec<(K, V)>>>,
    len: usize,
}

impl<K, V> Default for Paged<K, V> {
    fn default() -> Self {
        Paged { pages: Vec::new(), len: 0 }
    }
}

impl<K: Ord + Clone, V: Clone> Paged<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &(K, V)> {
        self.pages.iter().flat_map(|page| page.iter())
    }

    /// Returns the entries after those for which `is_before` holds. It must hold for no key after one for
    /// which it fails.
    pub(crate) fn skipping(&self, is_before: impl Fn(&K) -> bool) -> impl Iterator<Item = &(K, V)> {
        let (page, at) = self.lower_bound(is_before);
        self.pages[page..].iter().flat_map(|page| page.iter()).skip(at)
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.find(key).ok().map(|(page, at)| &self.pages[page][at].1)
    }

    pub(crate) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.find(key).ok().map(|(page, at)| &mut Arc::make_mut(&mut self.pages[page])[at].1)
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        let (page, at) = match self.find(&key) {
            Ok((page, at)) => return Arc::make_mut(&mut self.pages[page])[at].1 = value,
            Err(gap) => gap,
        };
        self.len += 1;
        // Keys that arrive in order, as from a snapshot, leave full pages behind.
        if self.pages.is_empty() || at == MAX_ENTRIES {
            return self.pages.push(Arc::new(vec![(key, value)]));
        }
        let entries = Arc::make_mut(&mut self.pages[page]);
        if entries.len() < MAX_ENTRIES {
            return entries.insert(at, (key, value));
        }
        let mut upper = entries.split_off(MAX_ENTRIES / 2);
        match at.checked_sub(MAX_ENTRIES / 2) {
            Some(at) => upper.insert(at, (key, value)),
            None => entries.insert(at, (key, value)),
        }
        self.pages.insert(page + 1, Arc::new(upper));
    }

    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        let (page, at) = self.find(key).ok()?;
        let entries = Arc::make_mut(&mut self.pages[page]);
        let (_, value) = entries.remove(at);
        self.len -= 1;
        if entries.is_empty() {
            self.pages.remove(page);
        } else if entries.capacity() > 4 * entries.len() + 16 {
            entries.shrink_to_fit();
        }
        Some(value)
    }

    /// Returns the page and position at which the key is, or else belongs.
    fn find(&self, key: &K) -> Result<(usize, usize), (usize, usize)> {
        let (page, at) = self.lower_bound(|other| other < key);
        let found = self.pages.get(page).and_then(|page| page.get(at));
        if found.is_some_and(|(other, _)| other == key) { Ok((page, at)) } else { Err((page, at)) }
    }

    /// Returns the page and the position of the first key for which `is_before` fails. The position is past
    /// the end of its page only in the last page.
    fn lower_bound(&self, is_before: impl Fn(&K) -> bool) -> (usize, usize) {
        let Some((_, others)) = self.pages.split_last() else { return (0, 0) };
        let page = others.partition_point(|page| is_before(&page[page.len() - 1].0));
        (page, self.pages[page].partition_point(|(key, _)| is_before(key)))
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeMap;

    use synod_protocol::mix64;

    use super::*;

    #[test]
    fn a_paged_map_and_its_copies_are_sorted_maps() {
        let mut paged = Paged::default();
        let mut plain = BTreeMap::new();
        let mut copies = Vec::new();
        for step in 0..30_000 {
            // The map grows in order, then at random, and then loses most of its keys.
            let key = if step < 600 { 3 * step } else { mix64(step) % 3_000 };
            if step > 12_000 || (step > 600 && step % 4 == 0) {
                assert_eq!(paged.remove(&key), plain.remove(&key));
            } else {
                paged.insert(key, step);
                plain.insert(key, step);
            }
            assert_eq!(paged.get(&(key + 1)), plain.get(&(key + 1)));
            let next = paged.skipping(|other| *other <= key).next().map(|(key, _)| key);
            assert_eq!(next, plain.range(key + 1..).next().map(|(key, _)| key));
            if step % 1_000 == 0 {
                copies.push((paged.clone(), plain.clone()));
            }
        }
        for (paged, plain) in copies {
            assert_eq!(paged.len(), plain.len());
            assert!(paged.iter().copied().eq(plain));
        }
    }

    #[test]
    fn a_write_copies_one_page() {
        let mut paged = Paged::default();
        (0..100 * MAX_ENTRIES).for_each(|key| paged.insert(key, 0));
        let copy = paged.clone();
        paged.insert(777, 1);
        let shared = paged.pages.iter().zip(&copy.pages).filter(|(a, b)| Arc::ptr_eq(a, b));
        assert_eq!((paged.pages.len(), shared.count()), (100, 99));
    }
}

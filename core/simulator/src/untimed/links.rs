//! A map with a value for each link. Every delivery looks its link up several times, so the map remembers
//! where it last found each one.
use synod_protocol::Place;

use super::flights::Link;

#[derive(Clone)]
pub(super) struct Links<V> {
    /// The entries are sorted by link.
    entries: Vec<(Link, V)>,
    /// A hint is the likely index of a link's entry. Links may share a hint, and insertions move entries, so
    /// a lookup checks it.
    hints: [u16; 256],
}

impl<V> Default for Links<V> {
    fn default() -> Self {
        Links { entries: Vec::new(), hints: [0; 256] }
    }
}

impl<V: Default> Links<V> {
    pub(super) fn get(&self, link: Link) -> Option<&V> {
        self.search(link).ok().map(|index| &self.entries[index].1)
    }

    pub(super) fn get_mut(&mut self, link: Link) -> Option<&mut V> {
        self.search(link).ok().map(|index| &mut self.entries[index].1)
    }

    /// Returns the link's value, and inserts the default if it has none.
    pub(super) fn get_or_default(&mut self, link: Link) -> &mut V {
        let index = self.search(link).unwrap_or_else(|index| {
            self.entries.insert(index, (link, V::default()));
            index
        });
        self.hints[hint_of(link)] = index as u16;
        &mut self.entries[index].1
    }

    /// Iterates in ascending order of the links.
    pub(super) fn iter(&self) -> impl Iterator<Item = &(Link, V)> {
        self.entries.iter()
    }

    #[inline]
    fn search(&self, link: Link) -> Result<usize, usize> {
        let index = usize::from(self.hints[hint_of(link)]);
        if self.entries.get(index).is_some_and(|(other, _)| *other == link) {
            return Ok(index);
        }
        self.entries.binary_search_by_key(&link, |(other, _)| *other)
    }
}

/// Returns the slot of a link's hint. Nodes count up from 1 and clients count down from 15, so the links
/// among up to fifteen of them do not collide.
fn hint_of((from, to): Link) -> usize {
    let digit = |place| match place {
        Place::Node(id) => id.0 % 16,
        Place::Client(id) => id.0.wrapping_neg() % 16,
        Place::Network => 0,
    };
    (digit(from) * 16 + digit(to)) as usize
}

#[cfg(test)]
mod tests {
    use synod_protocol::NodeId;

    use super::*;

    #[test]
    fn shared_and_outdated_hints_do_not_mislead() {
        let link = |to| (Place::Node(NodeId(1)), Place::Node(NodeId(to)));
        let mut links = Links::default();
        for to in (1..40).rev() {
            assert_eq!(links.get(link(to)), None);
            *links.get_or_default(link(to)) = to;
        }
        assert!((1..40).all(|to| links.get(link(to)) == Some(&to)));
        assert!(links.iter().map(|(_, to)| *to).eq(1..40));
    }
}

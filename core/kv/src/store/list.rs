//! Listing: the stored names, merged with the digits of the keys that stand for themselves.
//!
//! A key below 2⁶³ has no stored name: it is listed as its decimal digits, of which it has up to 19.
use alloc::{
    string::{String, ToString},
    vec::Vec,
};

use super::Store;
use crate::{Key, Page, name::FIRST_HASH};

impl Store {
    /// Returns the names that begin with `prefix` and sort after `after`. Each source yields one name beyond
    /// the limit, to find out whether more follow.
    pub(super) fn list(&self, prefix: &str, after: Option<&str>, limit: u32) -> Page {
        let limit = if limit == 0 { Page::MAX_NAMES } else { Page::MAX_NAMES.min(limit as usize) };
        let is_before = |name: &str| name < prefix || after.is_some_and(|after| name <= after);

        // Numbers of equal length have the order of their texts, so each length is one sorted run.
        let mut numbers: Vec<String> = Vec::new();
        for digits in 1..=19 {
            let first = if digits == 1 { 0 } else { Key::pow(10, digits - 1) };
            let end = Key::pow(10, digits).min(FIRST_HASH);
            let run = self.map.skipping(|key| *key < first || (*key < end && is_before(&key.to_string())));
            let run = run.take_while(|(key, _)| *key < end).map(|(key, _)| key.to_string());
            numbers.extend(run.take_while(|name| name.starts_with(prefix)).take(limit + 1));
        }
        let names = self.names.skipping(|name| is_before(name)).map(|(name, ())| &**name);
        let names = names.take_while(|name| name.starts_with(prefix)).take(limit + 1);
        let mut all: Vec<&str> = names.chain(numbers.iter().map(String::as_str)).collect();
        all.sort();

        let mut page = Page { unnamed: (self.hashes - self.names.len()) as u64, ..Page::default() };
        let mut bytes = 0;
        for name in all {
            page.more = page.names.len() == limit || bytes >= Page::MAX_BYTES;
            if page.more {
                break;
            }
            bytes += name.len();
            page.names.push(name.into());
        }
        page
    }
}

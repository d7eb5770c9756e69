//! The order of strings, field names and model values in TLC, which decides what a `CHOOSE` picks.
//!
//! TLC numbers each word when it first reads it, whether as a name or as a string, and compares these numbers. It reads the values of the
//! cfg, then the root module, and then the modules that this needs.
use std::{collections::HashMap, sync::Arc};

use super::{
    Modules,
    scope::{STANDARD, is_standard},
    syntax::What,
    tokens::{RESERVED, Sort},
};

/// The words besides the reserved ones that TLC may number before it reads anything.
const BUILT_IN: &str = "TRUE FALSE BOOLEAN STRING Token foo Nat Int Naturals Integers Reals";

/// The other words of the standard modules, besides their operators and single letters. Their order depends on TLC's version.
const IN_STANDARD_MODULES: &str = "Test CS seq Op Perm out val B1 B2 BB RSB SB Sum DSum elt set Range Biggest Combine RemoveFromDom CopiesIn";

/// The place of each word in TLC's order, where that is certain.
#[derive(Clone, Default)]
pub(crate) struct Ranks(Arc<HashMap<String, Option<usize>>>);

impl Ranks {
    pub(super) fn of(modules: &Modules, root: &str, of_cfg: &[String]) -> Ranks {
        let early = RESERVED.split(' ').chain(BUILT_IN.split(' '));
        let mut ranks: HashMap<_, _> = early.map(|word| (word.to_owned(), None)).collect();
        let mut add = |word: &str, is_certain: bool| {
            // A string may equal a sign or a number, which the two parsers do not split alike, or a name of SANY's own.
            let is_word = word.starts_with(char::is_alphanumeric) && word.contains(char::is_alphabetic);
            if !ranks.contains_key(word) {
                let rank = (is_certain && is_word && !word.starts_with("N_")).then_some(ranks.len());
                ranks.insert(word.to_owned(), rank);
            }
        };
        of_cfg.iter().for_each(|word| add(word, true));
        let mut follows_standard = false;
        for name in reading_order(modules, root) {
            if is_of_tlc(modules, name) {
                follows_standard = true;
                continue;
            }
            for pair in
                modules[name].tokens.windows(2).filter(|pair| matches!(pair[1].sort, Sort::Name | Sort::Text))
            {
                let (before, word) = (&pair[0], &pair[1]);
                // SANY reads the step `<1>a` of a proof as one token.
                let may_be_step = before.text == ">" && before.bytes.end == word.bytes.start;
                add(&word.text, !(may_be_step || follows_standard && may_be_standard(&word.text)));
            }
        }
        Ranks(ranks.into())
    }

    /// A string that the spec computes has no rank, unless it is also written somewhere.
    pub(crate) fn get(&self, word: &str) -> Option<usize> {
        *self.0.get(word)?
    }
}

fn is_of_tlc(modules: &Modules, name: &str) -> bool {
    is_standard(name) || *modules[name].at.file == *"Bags"
}

fn may_be_standard(word: &str) -> bool {
    let operators = STANDARD.iter().flat_map(|(_, lists)| *lists).flat_map(|list| list.split([' ', '/']));
    word.len() == 1
        || word.contains("Bag")
        || is_standard(word)
        || operators.chain(IN_STANDARD_MODULES.split(' ')).any(|known| known == word)
}

/// SANY searches the modules that it has read depth first for one that is missing. It reads an instance only when no `EXTENDS` is open.
fn reading_order<'a>(modules: &'a Modules, root: &'a str) -> Vec<&'a str> {
    let imports = |name: &str, of_instances: bool| -> Vec<&'a str> {
        let units =
            modules.get(name).filter(|_| !is_of_tlc(modules, name)).into_iter().flat_map(|it| &it.units);
        let imported = units.filter_map(|unit| match &unit.what {
            What::Extends(other) if !of_instances => Some(&**other),
            What::Instance { module, .. } if of_instances => Some(&**module),
            _ => None,
        });
        imported.collect()
    };
    let mut read = vec![root];
    loop {
        let (mut visited, mut stack) = (Vec::new(), vec![root]);
        while let Some(name) = stack.pop() {
            if read.contains(&name) && !visited.contains(&name) {
                visited.push(name);
                stack.extend([imports(name, false), imports(name, true)].concat().into_iter().rev());
            }
        }
        let missing = |of_instances| {
            visited.iter().flat_map(|name| imports(name, of_instances)).find(|name| !read.contains(name))
        };
        match missing(false).or_else(|| missing(true)) {
            Some(next) => read.push(next),
            None => return read,
        }
    }
}

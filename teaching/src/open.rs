//! Opens a copy of a crate to the student's functions, which stand in another crate: everything becomes
//! public.
use std::{collections::BTreeMap, ops::Range};

use syn::{
    Block, ImplItem, Item, TypeParam, Visibility,
    spanned::Spanned,
    visit::{self, Visit},
};

use crate::source::{self, bytes, spliced};

/// Makes all items, fields and imports of a file public. So `use CRATE::MODULE::*` brings in the names that
/// the file's own code sees.
///
/// Type parameters that are among `types` get the bound `'static`, because a function pointer is found by its
/// `TypeId`.
pub(crate) fn opened(text: &str, types: &BTreeMap<String, String>) -> Result<String, String> {
    let mut opening = Opening { types, changes: Vec::new() };
    opening.visit_file(&source::parse(text)?);
    Ok(spliced(text, opening.changes).replace("#[non_exhaustive]\n", ""))
}

struct Opening<'a> {
    types: &'a BTreeMap<String, String>,
    changes: Vec<(Range<usize>, String)>,
}

impl Opening<'_> {
    /// `next` is what follows the visibility.
    fn publish(&mut self, visibility: &Visibility, next: &impl Spanned) {
        let start = bytes(next).start;
        match visibility {
            Visibility::Public(_) => {}
            Visibility::Restricted(_) => self.changes.push((bytes(visibility), "pub".into())),
            Visibility::Inherited => self.changes.push((start..start, "pub ".into())),
        }
    }
}

impl Visit<'_> for Opening<'_> {
    fn visit_item(&mut self, item: &Item) {
        match item {
            Item::Const(it) => self.publish(&it.vis, &it.const_token),
            Item::Enum(it) => self.publish(&it.vis, &it.enum_token),
            Item::Fn(it) => self.publish(&it.vis, &it.sig),
            Item::Mod(it) => self.publish(&it.vis, &it.mod_token),
            Item::Trait(it) => self.publish(&it.vis, &it.trait_token),
            Item::Type(it) => self.publish(&it.vis, &it.type_token),
            // An import that has a visibility may be that of a macro, which cannot be public.
            Item::Use(it) if matches!(it.vis, Visibility::Inherited) => self.publish(&it.vis, &it.use_token),
            Item::Struct(it) => {
                self.publish(&it.vis, &it.struct_token);
                for field in &it.fields {
                    match &field.ident {
                        Some(name) => self.publish(&field.vis, name),
                        None => self.publish(&field.vis, &field.ty),
                    }
                }
            }
            Item::Impl(block) if block.trait_.is_none() => {
                for item in &block.items {
                    match item {
                        ImplItem::Fn(it) => self.publish(&it.vis, &it.sig),
                        ImplItem::Const(it) => self.publish(&it.vis, &it.const_token),
                        _ => {}
                    }
                }
            }
            _ => {}
        }
        visit::visit_item(self, item);
    }

    fn visit_type_param(&mut self, parameter: &TypeParam) {
        if self.types.contains_key(&parameter.ident.to_string()) {
            let (end, bound) = match parameter.bounds.last() {
                Some(last) => (bytes(last).end, " + 'static"),
                None => (bytes(&parameter.ident).end, ": 'static"),
            };
            self.changes.push((end..end, bound.into()));
        }
    }

    /// Leaves the items inside function bodies private.
    fn visit_block(&mut self, _: &Block) {}
}

#[cfg(test)]
mod tests {
    #[test]
    fn everything_becomes_public_but_the_functions_of_traits() {
        let closed = "use a::B;\nstruct C<T, U>(T, pub(crate) U);\nimpl<T: Ord> D<T> { const fn e() { use f::G; } }\nimpl H for I { fn j() {} }";
        let open = "pub use a::B;\npub struct C<T: 'static, U>(pub T, pub U);\nimpl<T: Ord + 'static> D<T> { pub const fn e() { use f::G; } }\nimpl H for I { fn j() {} }";
        assert_eq!(super::opened(closed, &[("T".into(), "u8".into())].into()).unwrap(), open);
    }
}

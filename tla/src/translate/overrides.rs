//! Finds the symbols to which a cfg gives a value, as in `N = 3`, or another definition, as in
//! `Seq <- BoundedSeq`.
//!
//! The rules are TLC's. A plain entry replaces the name that the root module sees. If an `INSTANCE` provides
//! that name, the uses within the instantiated module stay. An entry with `[Module]` replaces the body of
//! that module's definition, and so every use of it.
use std::ptr;

use super::{
    Purpose, SpecError,
    config::{Config, Replacement, Setting},
    did_you_mean, library,
    lower::{Level, Lowering},
    scope::{Meaning, Scope, SymbolTable},
};

/// Each entry of the cfg with the symbol that it replaces. Those without a module come first, and so take
/// precedence.
pub(super) type Overrides<'a> = Vec<(usize, &'a Setting)>;

impl<'a> SymbolTable<'a> {
    /// Resolves the cfg's entries, which must give every constant a value.
    pub(super) fn overrides(
        &self,
        root: Scope,
        config: &'a Config,
        purpose: Purpose<'_>,
    ) -> Result<Overrides<'a>, SpecError> {
        // Trace validation supplies these constants itself.
        let supplied =
            if let Purpose::Trace { supplied_constants, .. } = purpose { supplied_constants } else { &[] };
        let has_value = |name: &str| {
            supplied.contains(&name)
                || config.constants.iter().any(|entry| entry.name == name && entry.module.is_none())
        };
        if let Some((at, name)) = self.constants.iter().find(|(_, name)| !has_value(name)) {
            for entry in config.constants.iter().filter(|entry| self.lookup(root, &entry.name).is_none()) {
                let hint = did_you_mean(&entry.name, [*name]);
                if !hint.is_empty() {
                    return Err(entry.at.invalid(format!("there is no constant `{}`{hint}", entry.name)));
                }
            }
            return Err(at.invalid(format!(
                "the constant {name} has no value; write `CONSTANT {name} = …` into the cfg"
            )));
        }

        let mut overrides = Vec::new();
        for entry in config.constants.iter().filter(|entry| !supplied.contains(&&*entry.name)) {
            let scope = self.scope_of(entry, root)?;
            let replacement = match &entry.replacement {
                Replacement::Value(_) if self.lookup(scope, &entry.name).is_none() => continue,
                Replacement::Value(_) => None,
                Replacement::Definition(other) if has_value(other) => {
                    return Err(entry.at.unsupported("a chain of replacements"));
                }
                Replacement::Definition(other) => Some((&**other, self.find(&entry.at, root, other)?)),
            };
            let symbol = self.find(&entry.at, scope, &entry.name)?;
            self.check_override(entry, symbol, replacement)?;
            overrides.push((symbol, entry));
        }
        overrides.sort_by_key(|(_, entry)| entry.module.is_some());
        Ok(overrides)
    }

    fn scope_of(&self, entry: &Setting, root: Scope) -> Result<Scope, SpecError> {
        let Some(module) = &entry.module else { return Ok(root) };
        self.module_scopes.get(&**module).copied().ok_or_else(|| {
            let hint = did_you_mean(module, self.module_scopes.keys().copied());
            entry.at.invalid(format!("the spec imports no module {module}{hint}"))
        })
    }

    /// Refuses what TLC rejects or treats in another way. `replacement` has the name and the symbol after a
    /// `<-`.
    fn check_override(
        &self,
        entry: &Setting,
        symbol: usize,
        replacement: Option<(&str, usize)>,
    ) -> Result<(), SpecError> {
        let Setting { at, name, module, .. } = entry;
        let replaced = &self.symbols[symbol];
        let is_replaceable = match replaced.meaning {
            Meaning::Constant(_) | Meaning::Refused(_) => module.is_none(),
            Meaning::Defined { .. } => {
                module.is_none() || replaced.copy_of.is_none() || !self.has_parameters(symbol)
            }
            Meaning::Standard(_) => true,
            _ => false,
        };
        let arities = replacement.map_or(&[][..], |(_, other)| &self.symbols[other].arities);
        if !is_replaceable || replaced.arities != arities {
            return Err(at.unsupported(format!("this replacement of {name}")));
        }
        if matches!(replaced.meaning, Meaning::Defined { .. })
            && replaced.module.is_some_and(library::has_own_structure)
        {
            return Err(at.unsupported(format!(
                "a replacement of {name}, on which other operators of the community modules may rest"
            )));
        }
        if ["TRUE", "FALSE", "BOOLEAN", "STRING"].contains(&&**name) {
            return Err(at.unsupported(format!("a replacement of {name}, which is part of the language")));
        }

        if let (Meaning::Constant(_), Some((other_name, other)), []) =
            (&replaced.meaning, replacement, arities)
            && self.symbols[other].level_info.level > Level::Constant
        {
            return Err(
                at.unsupported(format!("{other_name}, which is not constant, for the constant {name}"))
            );
        }
        Ok(())
    }
}

impl<'a> Lowering<'a> {
    /// Returns the cfg's replacement for this symbol.
    pub(super) fn cfg_override(&self, symbol: usize) -> Result<Option<&'a Replacement>, SpecError> {
        let used = &self.names.symbols[symbol];
        for &(other, entry) in &self.overrides {
            let replaced = &self.names.symbols[other];
            let has_same_body = match (&used.meaning, &replaced.meaning) {
                (Meaning::Standard(one), Meaning::Standard(other)) => one == other,
                (Meaning::Defined { definition: one, .. }, Meaning::Defined { definition: other, .. }) => {
                    ptr::eq(*one, *other)
                }
                _ => symbol == other,
            };
            let [used_via, replaced_via] =
                [used, replaced].map(|it| it.copy_of.map(|(unit, _)| ptr::from_ref(unit)));
            if !has_same_body || entry.module.is_none() && used_via != replaced_via {
                continue;
            }

            // TLC would apply the instance's substitutions to the replacement too.
            if matches!(entry.replacement, Replacement::Definition(_))
                && self.names.rebinds_root(used.instance)
            {
                return Err(self.at.unsupported(
                    "a definition that the cfg replaces, in an INSTANCE that substitutes for a name of the root module",
                ));
            }
            return Ok(Some(&entry.replacement));
        }
        Ok(None)
    }
}

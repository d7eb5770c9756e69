//! Resolves the statements of a module in order, and decides what a name means that gets into a scope twice.
use super::{
    Location, SpecError,
    instances::ModuleGroup,
    library,
    lower::Level,
    primitives::PRIMITIVES,
    scope::{Exports, Meaning, PREDEFINED, STANDARD, Scope, SymbolTable},
    syntax::{Module, Parameter, UnitKind},
};

impl<'a> SymbolTable<'a> {
    /// Resolves a module, and returns the scope at its end and its exports. The root module and each
    /// `INSTANCE` have their own `module_group`, which caches the exports of the modules that they extend.
    pub(super) fn resolve_module(
        &mut self,
        module: &'a Module,
        module_group: &mut ModuleGroup<'a>,
    ) -> Result<(Scope, Exports<'a>), SpecError> {
        let first_symbol = self.symbols.len();
        let instance = module_group.instance.map(|(instance_index, ..)| instance_index);
        let predefined = self.add_standard_operators(&[PREDEFINED]);
        for (_, symbol) in &predefined {
            self.symbols[*symbol].instance = instance;
        }
        let mut scope = self.import(&module.at, Scope::default(), &predefined)?;

        let mut exports = Vec::new();
        for unit in &module.units {
            let new_names = match &unit.what {
                UnitKind::Extends(name) => self.exports(&unit.at, name, module_group)?,
                UnitKind::Constant(Parameter { name, arity }) => {
                    self.declare(unit, name, *arity, module_group)?
                }
                UnitKind::Variable(name) => self.declare(unit, name, 0, module_group)?,
                UnitKind::Instance { .. } => self.define_instance(unit, scope)?,
                UnitKind::Recursive(_) => {
                    scope = self.define(unit, scope)?;
                    continue;
                }
                UnitKind::Definition(definition) | UnitKind::Proved(definition) => {
                    let outer = scope;
                    scope = self.define(unit, outer)?;
                    let symbol = self.find(&unit.at, scope, &definition.name)?;
                    if let Err(error) = self.check_definition(&unit.at, definition, outer, scope) {
                        if error.is_invalid && matches!(unit.what, UnitKind::Definition(_)) {
                            return Err(error);
                        }
                        self.symbols[symbol].meaning = Meaning::Refused(error);
                    }
                    self.replace_if_copied(module, symbol, module_group)?;
                    vec![(&*definition.name, symbol)]
                }
                // TLC does not check the assumptions of an instantiated module.
                UnitKind::Assumption(node) if instance.is_none() => {
                    let level_info = self.check_expression(node, scope)?;
                    self.require_level(&unit.at, &[level_info], Level::Constant)?;
                    self.assumptions.push((node, scope));
                    continue;
                }
                UnitKind::Assumption(node) | UnitKind::Theorem(node) => {
                    match self.check_expression(node, scope) {
                        Err(error) if error.is_invalid => return Err(error),
                        _ => continue,
                    }
                }
            };
            scope = self.import(&unit.at, scope, &new_names)?;
            if !unit.is_local {
                exports.extend(new_names);
            }
        }
        exports.retain(|(name, symbol)| {
            !self.is_from_library(*symbol) || self.lookup(scope, name) == Some(*symbol)
        });

        for unit in &module.units {
            if let UnitKind::Recursive(Parameter { name, .. }) = &unit.what
                && matches!(self.symbols[self.find(&unit.at, scope, name)?].meaning, Meaning::ForwardDeclared)
            {
                return Err(unit.at.invalid(format!("{name} is declared RECURSIVE, and never defined")));
            }
        }
        for symbol in &mut self.symbols[first_symbol..] {
            symbol.instance = symbol.instance.or(instance);
            symbol.module.get_or_insert(module);
        }
        self.module_scopes.insert(&module.name, scope);
        Ok((scope, exports))
    }

    pub(super) fn exports(
        &mut self,
        at: &Location,
        name: &'a str,
        module_group: &mut ModuleGroup<'a>,
    ) -> Result<Exports<'a>, SpecError> {
        if let Some((_, operators)) = STANDARD.iter().find(|(module, _)| *module == name) {
            let exports = self.add_standard_operators(operators);
            if !self.module_scopes.contains_key(name) {
                let scope = self.import(at, Scope::default(), &exports)?;
                self.module_scopes.insert(name, scope);
            }
            return Ok(exports);
        }
        if name == library::key("Primitives") {
            return Ok(self.add_standard_operators(&[PRIMITIVES]));
        }

        let found =
            self.modules.get_key_value(name).or_else(|| self.modules.get_key_value(&library::key(name)));
        let Some((key, module)) = found else {
            return Err(at.unsupported(format!("the module {name}, which is missing or cannot be read")));
        };
        // A module is resolved once in each group, so that two `EXTENDS` of it give the same symbols.
        if !module_group.read.contains_key(&**key) {
            if self.open_modules.contains(&name) {
                return Err(at.invalid(format!("the module {name} extends or instantiates itself")));
            }
            self.open_modules.push(name);
            let resolved = self.resolve_module(module, module_group);
            self.open_modules.pop();
            module_group.read.insert(key, resolved?.1);
        }
        Ok(module_group.read[&**key].clone())
    }

    fn add_standard_operators(&mut self, operators: &[&'static str]) -> Exports<'a> {
        let operators = operators.iter().flat_map(|list| list.split(' ')).filter_map(|it| it.split_once('/'));
        let arities = |digits: &str| digits.bytes().map(|digit| usize::from(digit - b'0')).collect();
        operators
            .map(|(name, digits)| (name, self.add_symbol(Meaning::Standard(name), arities(digits))))
            .collect()
    }

    /// Adds names to a scope.
    pub(super) fn import(
        &mut self,
        at: &Location,
        mut scope: Scope,
        names: &[(&'a str, usize)],
    ) -> Result<Scope, SpecError> {
        for &(name, symbol) in names {
            let is_new_meaning = match self.lookup(scope, name) {
                Some(old) => self.settle_clash(at, name, old, symbol)?,
                None => true,
            };
            if is_new_meaning {
                scope = self.link(scope, name, symbol);
            }
        }
        Ok(scope)
    }

    /// Returns whether the name changes its meaning from the symbol `old` to `new`.
    fn settle_clash(&mut self, at: &Location, name: &str, old: usize, new: usize) -> Result<bool, SpecError> {
        let is_standard = |symbol: usize| matches!(self.symbols[symbol].meaning, Meaning::Standard(_));
        if old == new || is_standard(old) && is_standard(new) || self.is_same_definition(old, new) {
            return Ok(false);
        }

        // The names that the community modules export differ by version, so they give way to a name of the
        // user's that TLC would reject, and to a file with the name of their module.
        let is_accepted_by_sany = self.home_of(old).is_some_and(|home| !self.modules.contains_key(home))
            && self.home_of(new).is_some()
            && self.symbols[old].arities.len() == self.symbols[new].arities.len();
        let gives_way = self.is_from_library(old) && !self.is_from_library(new) && !is_accepted_by_sany;
        let (kept, dropped) = if gives_way { (new, old) } else { (old, new) };

        // SANY only warns if a second definition comes from another module, and keeps the first.
        if let (Some(kept_home), Some(dropped_home)) = (self.home_of(kept), self.home_of(dropped))
            && self.symbols[old].arities.len() == self.symbols[new].arities.len()
        {
            if kept_home != dropped_home || !self.is_from_library(dropped) {
                self.symbols[kept].warning.get_or_insert(format!(
                    "{name} is defined in {kept_home} and in {dropped_home}; where both are imported, it is that of {kept_home}"
                ));
            }
            return Ok(gives_way);
        }

        if self.is_from_library(dropped) {
            Ok(gives_way)
        } else if self.symbols[new].module.is_some()
            && self.symbols[old].arities.len() == self.symbols[new].arities.len()
            || is_standard(new)
        {
            Err(at.unsupported(format!("a second meaning for the name {name}")))
        } else {
            Err(at.invalid(format!("`{name}` is already defined; give this one another name")))
        }
    }

    fn is_from_library(&self, symbol: usize) -> bool {
        self.symbols[symbol].module.is_some_and(|module| module.at.is_in_library())
    }

    /// Returns the name of the module that has this definition.
    fn home_of(&self, symbol: usize) -> Option<&'a str> {
        let Meaning::Defined { definition, .. } = self.symbols[symbol].meaning else { return None };
        let home = self.modules.values().find(|module| module.contains(&definition.body.at))?;
        Some(&home.name)
    }
}

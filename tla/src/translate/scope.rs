//! Builds the `SymbolTable` of parsed TLA+ modules, and resolves names by the rules of `EXTENDS`, `INSTANCE`, `LOCAL` and `LET`.
//!
//! Every definition is checked for unknown names, names that are declared twice, wrong numbers of arguments, and level errors. TLC
//! rejects these also where the model does not use the definition.
//! A level says whether an expression is constant, or depends on a state, a step or a behaviour.
use std::{collections::HashMap, iter};

use super::{
    Location, Modules, SpecError,
    instances::{Instance, ModuleGroup},
    levels::LevelInfo,
    lower::{Level, Term},
    syntax::{Definition, Form, Module, Node, Parameter, Unit, UnitKind},
};

/// The operators of the standard modules. Each digit after a slash is a parameter, and says how many arguments that one takes.
/// For example, `Nat/` has no parameter, and `SelectSeq/01` takes a value and an operator with one argument.
const NATURALS: &str = r"Nat/ +/00 -/00 */00 ^/00 </00 >/00 <=/00 >=/00 %/00 \div/00 ../00";
pub(super) const STANDARD: &[(&str, &[&str])] = &[
    ("Naturals", &[NATURALS]),
    ("Integers", &[NATURALS, "Int/ -./0"]),
    ("Sequences", &[r"Seq/0 Len/0 \o/00 Append/00 Head/0 Tail/0 SubSeq/000 SelectSeq/01"]),
    ("FiniteSets", &["IsFiniteSet/0 Cardinality/0"]),
    (
        "TLC",
        &[
            "Print/00 PrintT/0 Assert/00 JavaTime/ TLCGet/0 TLCSet/00 :>/00 @@/00",
            "Permutations/0 SortSeq/02 RandomElement/0 Any/ ToString/0 TLCEval/0",
        ],
    ),
];
const PREDEFINED: &str = "TRUE/ FALSE/ BOOLEAN/ STRING/";

pub(super) fn is_standard(module: &str) -> bool {
    STANDARD.iter().any(|(name, _)| *name == module)
}

/// The names that are visible at some place, as the index of the innermost `Link`. `None` is the empty scope.
#[derive(Clone, Copy, Default)]
pub(super) struct Scope(Option<usize>);

/// The thing that a name refers to.
#[derive(Clone)]
pub(super) enum Meaning<'a> {
    Variable(&'a str),
    Constant(&'a str),
    Substituted(Substitution<'a>),
    /// An operator of a standard module, or a predefined name such as `TRUE`.
    Standard(&'static str),
    Defined {
        definition: &'a Definition,
        scope: Scope,
        is_recursive: bool,
    },
    /// `RECURSIVE` has declared the name, and its definition is still to come.
    ForwardDeclared,
    /// An argument or a substitution. As in TLC, it is evaluated where it is used.
    Argument(&'a Node, Scope),
    /// A value that is computed once. If it may depend on the state, the flag says whether it was computed under a prime.
    Bound(Term, Option<bool>),
    /// A parameter or bound name of a definition that is only being checked.
    Formal,
    /// The `I` of `I == INSTANCE M`, with the definitions that `I!` selects from.
    Instance(Scope),
}

/// A variable of an instantiated module, and the symbol of what stands for it.
#[derive(Clone, Copy)]
pub(super) struct Substitution<'a> {
    pub(super) name: &'a str,
    pub(super) instance: usize,
    pub(super) value: usize,
}

pub(super) struct Symbol<'a> {
    pub(super) meaning: Meaning<'a>,
    /// The number of arguments that each parameter takes.
    pub(super) arities: Vec<usize>,
    /// The innermost `INSTANCE` that the name is declared in.
    pub(super) instance: Option<usize>,
    /// The level if all arguments are constants, and the parameters whose arguments can raise it.
    pub(super) level_info: LevelInfo,
    /// The symbols of the parameters of a definition.
    pub(super) parameters: Vec<usize>,
    /// The highest level that an argument for this parameter may have.
    pub(super) max_level: Level,
}

/// The names that a module gives to those that extend it, each with its symbol.
pub(super) type Exports<'a> = Vec<(&'a str, usize)>;

/// A link adds one name to the scope `outer`.
struct Link<'a> {
    name: &'a str,
    symbol: usize,
    outer: Scope,
}

/// The symbols of all modules. Other code refers to a symbol by its index in `symbols`.
pub(super) struct SymbolTable<'a> {
    pub(super) modules: &'a Modules,
    pub(super) instances: Vec<Instance>,
    /// All scopes, as linked lists that share their tails.
    links: Vec<Link<'a>>,
    /// The indices of the links with each name, in ascending order.
    links_of: HashMap<&'a str, Vec<usize>>,
    pub(super) symbols: Vec<Symbol<'a>>,
    pub(super) variables: Vec<&'a str>,
    pub(super) constants: Vec<(&'a Location, &'a str)>,
    pub(super) assumptions: Vec<(&'a Node, Scope)>,
}

impl<'a> SymbolTable<'a> {
    /// Returns the names of all modules, and the scope at the end of the root module.
    pub(super) fn of(modules: &'a Modules, root: &str) -> Result<(Self, Scope), SpecError> {
        let mut names = SymbolTable {
            modules,
            instances: Vec::new(),
            links: Vec::new(),
            links_of: HashMap::new(),
            symbols: Vec::new(),
            variables: Vec::new(),
            constants: Vec::new(),
            assumptions: Vec::new(),
        };
        let (scope, _) = names.resolve_module(&modules[root], &mut ModuleGroup::default())?;
        Ok((names, scope))
    }

    /// Resolves a module, and returns the scope at its end and its exports. The root module and each `INSTANCE` have their own
    /// `module_group`, which caches the exports of the modules that they extend.
    fn resolve_module(
        &mut self,
        module: &'a Module,
        module_group: &mut ModuleGroup<'a>,
    ) -> Result<(Scope, Exports<'a>), SpecError> {
        let first_symbol = self.symbols.len();
        let instance = module_group.instance.map(|(instance_index, ..)| instance_index);
        let predefined = self.add_standard_operators(&[PREDEFINED]);
        let mut scope = self.import(&module.at, Scope::default(), &predefined)?;
        let mut exports = Vec::new();
        // A unit is one top-level statement, such as a declaration or a definition.
        for unit in &module.units {
            let new_names = match &unit.what {
                UnitKind::Extends(name) => self.exports(name, module_group)?,
                // `declare` creates the symbol. Within an `INSTANCE`, the name stands for what `WITH` substitutes for it.
                UnitKind::Constant(Parameter { name, arity }) => {
                    self.declare(unit, name, *arity, module_group)?
                }
                UnitKind::Variable(name) => self.declare(unit, name, 0, module_group)?,
                UnitKind::Instance { name, module, with } => {
                    let instance_index = self.instances.len();
                    // This call appends to `self.instances`, and resolves the module under the substitutions `with`.
                    let instance_exports = self.instance(&unit.at, module, with, scope, instance)?;
                    self.instances[instance_index].name.clone_from(name);
                    match name {
                        None => instance_exports,
                        Some(name) => {
                            let instance_scope =
                                self.import(&unit.at, Scope::default(), &instance_exports)?;
                            vec![(&**name, self.add_symbol(Meaning::Instance(instance_scope), Vec::new()))]
                        }
                    }
                }
                UnitKind::Recursive(_) | UnitKind::Definition(_) => {
                    scope = self.define_and_check(unit, scope)?;
                    let UnitKind::Definition(Definition { name, .. }) = &unit.what else { continue };
                    vec![(&**name, self.find(&unit.at, scope, name)?)]
                }
                UnitKind::Assumption(node) | UnitKind::Theorem(node) => {
                    let level_info = self.check_expression(node, scope)?;
                    // TLC does not check the assumptions of an instantiated module.
                    if matches!(unit.what, UnitKind::Assumption(_)) && instance.is_none() {
                        // An assumption is rejected unless it is constant.
                        self.require_level(&unit.at, &[level_info], Level::Constant)?;
                        self.assumptions.push((node, scope));
                    }
                    continue;
                }
            };
            scope = self.import(&unit.at, scope, &new_names)?;
            if !unit.is_local {
                exports.extend(new_names);
            }
        }
        if self.symbols[first_symbol..]
            .iter()
            .any(|symbol| matches!(symbol.meaning, Meaning::ForwardDeclared))
        {
            return Err(module.at.invalid("an operator is declared RECURSIVE, and never defined"));
        }
        self.symbols[first_symbol..]
            .iter_mut()
            .for_each(|symbol| symbol.instance = symbol.instance.or(instance));
        Ok((scope, exports))
    }

    pub(super) fn exports(
        &mut self,
        name: &'a str,
        module_group: &mut ModuleGroup<'a>,
    ) -> Result<Exports<'a>, SpecError> {
        if let Some((_, operators)) = STANDARD.iter().find(|(module, _)| *module == name) {
            return Ok(self.add_standard_operators(operators));
        }
        // A module is resolved once in each group, so that two `EXTENDS` of it give the same symbols.
        if !module_group.read.contains_key(name) {
            let (_, exports) = self.resolve_module(&self.modules[name], module_group)?;
            module_group.read.insert(name, exports);
        }
        Ok(module_group.read[name].clone())
    }

    fn add_standard_operators(&mut self, operators: &[&'static str]) -> Exports<'a> {
        let operators = operators.iter().flat_map(|list| list.split(' ')).filter_map(|it| it.split_once('/'));
        let arities = |digits: &str| digits.bytes().map(|digit| usize::from(digit - b'0')).collect();
        operators
            .map(|(name, digits)| (name, self.add_symbol(Meaning::Standard(name), arities(digits))))
            .collect()
    }

    /// Adds names to a scope. A name may come again only with the same meaning.
    fn import(
        &mut self,
        at: &Location,
        mut scope: Scope,
        names: &[(&'a str, usize)],
    ) -> Result<Scope, SpecError> {
        for &(name, symbol) in names {
            match self
                .lookup(scope, name)
                .map(|old| (old, &self.symbols[old].meaning, &self.symbols[symbol].meaning))
            {
                None => scope = self.link(scope, name, symbol),
                Some((_, Meaning::Standard(_), Meaning::Standard(_))) => {}
                Some((old, ..)) if old == symbol => {}
                // A definition from a module without constants and variables means the same through every import.
                Some((old, ..)) if self.is_same_definition(old, symbol) => {}
                // TLC's parser, SANY, only warns of some names that come twice from other modules.
                Some((old, ..)) if [old, symbol].iter().any(|it| self.symbols[*it].instance.is_some()) => {
                    return Err(at.unsupported(format!("a second meaning for the name {name}")));
                }
                Some(_) => {
                    return Err(
                        at.invalid(format!("`{name}` is already defined; give this one another name"))
                    );
                }
            }
        }
        Ok(scope)
    }

    /// Adds a definition, or the forward declaration of a recursive one, to a scope.
    pub(super) fn define(&mut self, unit: &'a Unit, outer: Scope) -> Result<Scope, SpecError> {
        let (name, arities, definition) = match &unit.what {
            UnitKind::Recursive(Parameter { name, arity }) => (name, vec![0; *arity], None),
            UnitKind::Definition(it) => {
                (&it.name, it.parameters.iter().map(|it| it.arity).collect(), Some(it))
            }
            _ => return Ok(outer),
        };
        let is_forward_declared = |it: &usize| {
            matches!(self.symbols[*it].meaning, Meaning::ForwardDeclared)
                && self.symbols[*it].arities.len() == arities.len()
        };
        let forward_declared = self.lookup(outer, name).filter(is_forward_declared);
        let symbol =
            forward_declared.unwrap_or_else(|| self.add_symbol(Meaning::ForwardDeclared, Vec::new()));
        // `RECURSIVE` does not say which parameters are operators.
        self.symbols[symbol].arities = arities;
        let inner = self.import(&unit.at, outer, &[(name, symbol)])?;
        if let Some(definition) = definition {
            let is_recursive = forward_declared.is_some() || definition.is_recursive_function;
            let scope = if is_recursive { inner } else { outer };
            self.symbols[symbol].meaning = Meaning::Defined { definition, scope, is_recursive };
        }
        Ok(inner)
    }

    fn define_and_check(&mut self, unit: &'a Unit, outer: Scope) -> Result<Scope, SpecError> {
        let inner = self.define(unit, outer)?;
        if let UnitKind::Definition(Definition { name, parameters, body, is_recursive_function }) = &unit.what
        {
            let scope = if *is_recursive_function { inner } else { outer };
            let scope =
                self.with_formals(&unit.at, scope, parameters.iter().map(|it| (&*it.name, it.arity)))?;
            let formals = parameters.iter().filter_map(|it| self.lookup(scope, &it.name)).collect();
            let symbol = self.find(&unit.at, inner, name)?;
            let level_info = self.check_expression(body, scope)?;
            self.symbols[symbol].parameters = formals;
            self.symbols[symbol].level_info = level_info;
        }
        Ok(inner)
    }

    /// Checks the names in an expression, and returns its level. `require_level` returns the highest level among the parts, and fails if
    /// that exceeds the given maximum. With `Level::Action`, it thus rejects a temporal formula.
    fn check_expression(&mut self, node: &'a Node, scope: Scope) -> Result<LevelInfo, SpecError> {
        let mut levels = Vec::new();
        match &node.form {
            // The parser has skipped an `Unreadable` body as unsupported. That is an error only if the model uses the definition.
            Form::Number(_) | Form::Text(_) | Form::Unreadable(_) => Ok(LevelInfo::of(Level::Constant)),
            // Any use of a name is a `Call`, even without arguments.
            Form::Call(path, arguments) => {
                let symbol = self.resolve(&node.at, scope, path)?;
                let Symbol { arities, meaning, .. } = &self.symbols[symbol];
                if matches!(meaning, Meaning::Instance(_)) {
                    return Err(node.at.invalid(format!(
                        "`{0}` is an INSTANCE; write `{0}!` and one of its definitions",
                        path.join("!")
                    )));
                }
                if arities.len() != arguments.len() {
                    let name = path.join("!");
                    let takes = arities.len();
                    let has = arguments.len();
                    let plural = if takes == 1 { "" } else { "s" };
                    return Err(node
                        .at
                        .invalid(format!("`{name}` takes {takes} argument{plural}, but is given {has}")));
                }
                let arities = arities.clone();
                for (argument, arity) in iter::zip(arguments, arities) {
                    levels.push(self.check_argument(argument, arity, scope)?);
                }
                self.level_of_call(&node.at, symbol, &levels)
            }
            Form::Builtin(operator, operands) => {
                for operand in operands {
                    levels.push(self.check_expression(operand, scope)?);
                }
                self.level_of_builtin(&node.at, operator, operands, &levels)
            }
            Form::Record(_, fields) => {
                for (index, (name, value)) in fields.iter().enumerate() {
                    if fields[..index].iter().any(|(other, _)| other == name) {
                        return Err(node.at.invalid(format!("this record has the field {name} twice")));
                    }
                    levels.push(self.check_expression(value, scope)?);
                }
                self.require_level(&node.at, &levels, Level::Action)
            }
            Form::Binding(operator, binders, body) => {
                for set in binders.iter().flat_map(|it| &it.set) {
                    levels.push(self.check_expression(set, scope)?);
                }
                self.require_level(&node.at, &levels, Level::Action)?;
                let names = binders.iter().flat_map(|it| &it.names).map(|name| (&**name, 0));
                let inner = self.with_formals(&node.at, scope, names)?;
                levels.push(self.check_expression(body, inner)?);
                self.level_of_builtin(&node.at, operator, &[], &levels)
            }
            Form::Let(units, body) => {
                let inner = units.iter().try_fold(scope, |scope, unit| self.define_and_check(unit, scope))?;
                self.check_expression(body, inner)
            }
            Form::Lambda(..) => Err(node.at.unsupported("a LAMBDA where a value is needed")),
            Form::Except(function, updates) => {
                levels.push(self.check_expression(function, scope)?);
                let inner = self.bind(scope, "@", Meaning::Formal);
                for (path, value) in updates {
                    for key in path {
                        levels.push(self.check_expression(key, scope)?);
                    }
                    levels.push(self.check_expression(value, inner)?);
                }
                self.require_level(&node.at, &levels, Level::Action)
            }
        }
    }

    pub(super) fn check_argument(
        &mut self,
        node: &'a Node,
        arity: usize,
        scope: Scope,
    ) -> Result<LevelInfo, SpecError> {
        match &node.form {
            _ if arity == 0 => self.check_expression(node, scope),
            Form::Lambda(parameters, body) if parameters.len() == arity => {
                let inner = self.with_formals(&node.at, scope, parameters.iter().map(|it| (&*it.name, 0)))?;
                self.check_expression(body, inner)
            }
            Form::Call(path, arguments)
                if arguments.is_empty()
                    && self.symbols[self.resolve(&node.at, scope, path)?].arities == vec![0; arity] =>
            {
                let symbol = self.resolve(&node.at, scope, path)?;
                self.level_of_call(&node.at, symbol, &[])
            }
            _ => Err(node
                .at
                .unsupported(format!("an argument that is not an operator with {arity} parameters"))),
        }
    }

    /// Extends a scope with parameters or bound names, each given with its arity.
    fn with_formals(
        &mut self,
        at: &Location,
        scope: Scope,
        names: impl Iterator<Item = (&'a str, usize)>,
    ) -> Result<Scope, SpecError> {
        let names: Vec<_> =
            names.map(|(name, arity)| (name, self.add_symbol(Meaning::Formal, vec![0; arity]))).collect();
        for &(_, symbol) in &names {
            // A use of a parameter has the level of its argument, so the parameter lists itself among those that can raise its level.
            self.symbols[symbol].level_info.parameters.insert(symbol);
        }
        self.import(at, scope, &names)
    }

    /// Returns the symbol of a path such as `I!Op`.
    pub(super) fn resolve(
        &self,
        at: &Location,
        mut scope: Scope,
        path: &[String],
    ) -> Result<usize, SpecError> {
        for name in &path[..path.len() - 1] {
            let Meaning::Instance(inner) = self.symbols[self.find(at, scope, name)?].meaning else {
                return Err(at.unsupported(format!("`{name}!`, which selects a part of a definition")));
            };
            scope = inner;
        }
        self.find(at, scope, &path[path.len() - 1])
    }

    pub(super) fn find(&self, at: &Location, scope: Scope, name: &str) -> Result<usize, SpecError> {
        self.lookup(scope, name).ok_or_else(|| self.unknown_name_error(at, scope, name))
    }

    pub(super) fn lookup(&self, scope: Scope, name: &str) -> Option<usize> {
        // This finds the innermost link that is both in the scope's chain and among the links with this name. Outer links have lower
        // indices, so the search moves down both lists in turn until they have the same index.
        let links_with_name = self.links_of.get(name)?;
        let links = self.links.as_slice();
        let mut link = scope.0?;
        loop {
            let candidate = *links_with_name[..links_with_name.partition_point(|it| *it <= link)].last()?;
            while link > candidate {
                link = links[link].outer.0?;
            }
            if link == candidate {
                return Some(links[link].symbol);
            }
        }
    }

    /// Returns the names in a scope with their symbols, the innermost first.
    pub(super) fn visible(&self, scope: Scope) -> impl Iterator<Item = (&'a str, usize)> {
        let link = |scope: Scope| scope.0.map(|link| &self.links[link]);
        iter::successors(link(scope), move |it| link(it.outer)).map(|it| (it.name, it.symbol))
    }

    /// Returns the scope extended by a name for a new symbol.
    pub(super) fn bind(&mut self, scope: Scope, name: &'a str, meaning: Meaning<'a>) -> Scope {
        let symbol = self.add_symbol(meaning, Vec::new());
        self.link(scope, name, symbol)
    }

    /// Returns the scope extended by a name for an existing symbol.
    pub(super) fn link(&mut self, scope: Scope, name: &'a str, symbol: usize) -> Scope {
        self.links_of.entry(name).or_default().push(self.links.len());
        self.links.push(Link { name, symbol, outer: scope });
        Scope(Some(self.links.len() - 1))
    }

    pub(super) fn add_symbol(&mut self, meaning: Meaning<'a>, arities: Vec<usize>) -> usize {
        self.symbols.push(Symbol {
            meaning,
            arities,
            instance: None,
            level_info: LevelInfo::default(),
            parameters: Vec::new(),
            max_level: Level::Temporal,
        });
        self.symbols.len() - 1
    }
}

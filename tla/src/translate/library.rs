//! The built-in modules that are written in TLA+: `Bags`, the community modules, and those of the proof
//! system.
//!
//! Their texts are in `library/`. They give the results of TLC, which runs Java code for many of their
//! operators, and they rest on the module `Primitives`, which `primitives` translates. Their names are in
//! angle brackets, as in `<Folds>`, so a user's file never takes the place of one that they import.
//!
//! - The community modules are `SequencesExt`, `FiniteSetsExt`, `Functions`, `Folds`, `BagsExt`, `Bitwise`,
//!   `Graphs`, `UndirectedGraphs` and `Relation`, as of the commit `a8068a4`.
//! - `TLC` lacks `TLCSet`, `JavaTime` and `Any`. `TLCGet` takes only `"level"`, which is 1 in an initial
//!   state, and `ToString` only a number, a Boolean or a model value. `RandomElement` picks the same elements
//!   in each run, and other ones than TLC; in a simulation, those of actions follow the seed.
//! - `IOUtils`, `CSV`, `Json`, `SVG`, `GraphViz`, `Statistics`, `VectorClocks`, `TLCExt`, `Toolbox` and
//!   `Randomization` have only `AssertEq`, `TLCNoOp`, `TLCCache` and `RandomSubset`. Any other operator is
//!   refused when a call is reached.
//! - A file beside the spec comes before a built-in module of its name. But TLC's Java code can differ from a
//!   definition, so such operators are replaced in that file too, with a warning.
//! - A module may redefine a name from a built-in community module. If two imported modules define a name,
//!   the first counts, with a warning.
use super::{
    Location, Modules, SpecError, files,
    instances::ModuleGroup,
    scope::{self, Meaning, SymbolTable},
    syntax::{Definition, Form, Module, UnitKind},
    tokens::module_heads,
};

const FILES: [&str; 6] = [
    include_str!("library/sets.tla"),
    include_str!("library/sequences.tla"),
    include_str!("library/bags.tla"),
    include_str!("library/graphs.tla"),
    include_str!("library/proofs.tla"),
    TOOLS,
];
const TOOLS: &str = include_str!("library/tools.tla");

/// TLC's code for these operators has another result than their published definitions, or those cannot be
/// evaluated. The same is true of all operators that do I/O.
const REPLACED_IN_COPIES: &str = "FoldSet FoldFunction FoldFunctionOnSet FoldSeq FoldBag SetToSeq SetToSeqs SelectInSubSeq \
    SelectLastInSubSeq AllSubSeqs ReplaceAllSubSeqs SimplePath AreConnectedIn ConnectedComponents & | ^^ shiftR RandomSubset \
    RandomSetOfSubsets CausalOrder ChiSquare AssertError Trace CounterExample TLCModelValue TLCFP ToJson ToJsonArray ToJsonObject \
    SVGElemToString NodeOfRingNetwork NodesOfDirectedMultiGraph PointOnLine DotDiGraph";

/// Returns the modules that a spec can import.
pub(super) fn names<'a>() -> impl Iterator<Item = &'a str> {
    FILES.into_iter().flat_map(module_heads).map(|(name, _)| name).filter(|name| *name != "Reachability")
}

/// Returns the name under which `Modules` has a built-in module.
pub(super) fn key(name: &str) -> String {
    format!("<{name}>")
}

/// Returns a module that defines this operator.
pub(super) fn home_of(operator: &str) -> Option<&'static str> {
    FILES.into_iter().find_map(|text| {
        let offset = text.find(&format!("\n{operator}("))?;
        let (home, _) = module_heads(&text[..offset]).last()?;
        names().find(|name| *name == home)
    })
}

/// Returns whether this is the name of an operator that runs a command, or uses a file or the environment.
pub(crate) fn does_io(operator: &str) -> bool {
    TOOLS.contains(&format!("DoesIO(\"{operator}\")"))
}

/// Returns whether this is a built-in module whose operators call each other in another way than the
/// published ones do.
pub(super) fn has_own_structure(module: &Module) -> bool {
    module.at.is_in_library()
        && module.name != "Bags"
        && module_heads(TOOLS).all(|(name, _)| name != module.name)
}

impl Location {
    pub(super) fn is_in_library(&self) -> bool {
        self.file.starts_with('<')
    }
}

/// Adds a built-in module, and those that it imports.
pub(super) fn add(name: &str, modules: &mut Modules) -> Result<(), SpecError> {
    let find_in = |text| Some((text, module_heads(text).find(|(other, _)| *other == name)?.1));
    let Some((text, start)) = FILES.into_iter().find_map(find_in) else { return Ok(()) };
    if modules.contains_key(&key(name)) {
        return Ok(());
    }

    let mut module = files::parse(&key(name).into(), text, start)?;
    for unit in &mut module.units {
        if let UnitKind::Extends(imported) | UnitKind::Instance { module: imported, .. } = &mut unit.what
            && !scope::is_standard(imported)
        {
            add(imported, modules)?;
            *imported = key(imported);
        }
    }
    modules.insert(key(name), module.into());
    Ok(())
}

impl<'a> SymbolTable<'a> {
    /// Gives a definition in a copy of a community module the meaning that it has in TLC. A user's own module
    /// of that name keeps its own.
    pub(super) fn replace_if_copied(
        &mut self,
        module: &'a Module,
        symbol: usize,
        module_group: &mut ModuleGroup<'a>,
    ) -> Result<(), SpecError> {
        let Some((key, built_in)) = self.modules.get_key_value(&key(&module.name)) else { return Ok(()) };
        let Meaning::Defined { definition, .. } = self.symbols[symbol].meaning else { return Ok(()) };
        if module.at.is_in_library() || !counterpart(built_in, definition).is_some_and(is_replaced_in_copies)
        {
            return Ok(());
        }

        let name = &definition.name;
        let file = &module.at.file;
        if !is_copy(module, built_in) {
            self.symbols[symbol].warning = Some(format!(
                "{name} keeps its definition in {file}; TLC with the community modules would run other code for it"
            ));
            return Ok(());
        }

        let exports = self.exports(&module.at, key, module_group)?;
        let (_, replacement) =
            exports.into_iter().find(|(other, _)| other == name).expect("it has a counterpart");
        self.symbols[symbol].meaning = self.symbols[replacement].meaning.clone();
        self.symbols[symbol].warning = Some(format!(
            "{file} is taken for a copy of the community module, so the built-in {name} replaces its own, as in TLC; \
             delete the file, or rename the module to keep its definition"
        ));
        Ok(())
    }
}

fn is_replaced_in_copies(built_in: &Definition) -> bool {
    matches!(&built_in.body.form, Form::Call(path, _) if path[0] == "DoesIO")
        || REPLACED_IN_COPIES.split(' ').any(|name| name == built_in.name)
}

/// A copy declares nothing. It may be of another version, so a quarter of its definitions may be unknown.
fn is_copy(module: &Module, built_in: &Module) -> bool {
    let declares =
        module.units.iter().any(|unit| matches!(unit.what, UnitKind::Constant(_) | UnitKind::Variable(_)));
    let unknown = exported(module).filter(|definition| counterpart(built_in, definition).is_none()).count();
    !declares && 4 * unknown <= exported(module).count()
}

/// Returns the definition of a built-in module that has the same name and the same kinds of parameters.
fn counterpart<'m>(built_in: &'m Module, definition: &Definition) -> Option<&'m Definition> {
    let arities = |of: &Definition| of.parameters.iter().map(|parameter| parameter.arity).collect::<Vec<_>>();
    exported(built_in).find(|other| other.name == definition.name && arities(other) == arities(definition))
}

fn exported(module: &Module) -> impl Iterator<Item = &Definition> {
    module.units.iter().filter_map(|unit| match &unit.what {
        UnitKind::Definition(definition) if !unit.is_local => Some(definition),
        _ => None,
    })
}

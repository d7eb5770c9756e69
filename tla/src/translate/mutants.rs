//! Mutation testing of TLA+ specs: lists small edits of a module, and translates a model with one of them
//! applied.
//!
//! A mutant replaces some tokens. All other tokens keep their lines and columns, so the lists of `/\` and
//! `\/` keep their shape.
//!
//! The edits turn a guard into `TRUE`, flip a comparison, turn `\A` into `\E`, widen the set of an `\E`, and
//! drop an assignment. The module `values` adds those that alter an assigned value. Spans are ranges of token
//! indices.
//!
//! Only the steps and their fairness change, also in imported modules. Modules named `MC…` are taken for
//! bounds and left alone. A property that uses an action, as `[][Next]_vars` does, follows the mutant, so a
//! spec cannot catch its mutants by quoting itself.
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::Arc,
};

use super::{
    Modules, Purpose, SpecError, TranslatedModel,
    config::Config,
    model, read, read_module,
    syntax::{Form, Module, Node, Parser, UnitKind},
    tokens::{self, Token, TokenKind},
};

mod values;
use values::{AssignedValue, EnumValues, name_of};

/// A mutant replaces each of these comparison operators by its partner, in both directions.
const FLIPS: [(&str, &str); 4] = [("=", "#"), (r"\in", r"\notin"), ("<", ">"), ("<=", ">=")];

/// One small edit of a definition.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Mutant {
    /// The file of the module, which is not changed on disk.
    pub file: Arc<str>,
    /// The line at which the edit begins, from 1.
    pub line: usize,
    /// The name of the operator whose body is edited.
    pub definition: String,
    /// The original text, for display.
    pub before: String,
    /// The edited text, for display.
    pub after: String,
    /// `Definition: before --> after`, with a number if the module has several of these. It does not depend
    /// on lines or blanks.
    pub name: String,
    module: String,
    /// The edit replaces these tokens with the text `by`.
    replaced: Range<usize>,
    by: String,
}

/// The modules of one folder by their names, each parsed once. The methods take a model as a `crate::Module`,
/// which has the paths of its `.tla` and `.cfg` files. A plain `Module` is a syntax tree with its tokens.
#[derive(Clone, Default)]
pub(crate) struct ParsedModules(Modules);

impl ParsedModules {
    /// Adds the modules of a model.
    pub(crate) fn read(&mut self, model: &crate::Module) -> Result<(), SpecError> {
        read_module(&model.tla, &mut self.0).map(drop)
    }

    pub(crate) fn translate(&self, model: &crate::Module) -> Result<TranslatedModel, SpecError> {
        let root = model.tla.file_stem().unwrap_or_default();
        let (file, text) = read(&model.cfg)?;
        let root = &self.0[&*root.to_string_lossy()];
        model::translate(&self.0, root, &Config::parse(&file, &text)?, Purpose::Model)
    }

    /// Returns a copy of the modules with this mutant applied.
    pub(crate) fn with(&self, mutant: &Mutant) -> Result<ParsedModules, SpecError> {
        let mut tokens = self.0[&mutant.module].tokens.clone();
        let mut copy = self.clone();
        let Token { line, column, .. } = tokens[mutant.replaced.start];
        let mut new = tokens::of_cfg(&mutant.file, &mutant.by)?;
        // The lexer of cfgs takes any fragment of text, but appends an end token.
        new.pop();
        tokens.splice(mutant.replaced.clone(), new.into_iter().map(|it| Token { line, column, ..it }));
        copy.0.insert(mutant.module.clone(), Parser::new(&mutant.file, &tokens).module()?.into());
        Ok(copy)
    }

    /// Returns the files to mutate, each with its mutants in the order of the text. Modules named `MC…` only
    /// bound a spec for model checking, so they are skipped unless there are no others.
    pub(crate) fn mutants(&self) -> Result<BTreeMap<Arc<str>, Vec<Mutant>>, SpecError> {
        let mut actions = BTreeSet::new();
        let mut mutants_by_file = BTreeMap::new();
        let all_definitions =
            || self.0.values().flat_map(|module| definitions(module).map(move |it| (module, it)));
        // A definition that uses an action is one too, so this repeats until it finds no new one.
        while let Some((_, (name, _))) = all_definitions()
            .find(|(module, (name, body))| !actions.contains(name) && is_action(module, body, &actions))
        {
            actions.insert(name);
        }

        let specs = self.0.values().filter(|it| !it.at.is_in_library());
        let has_spec = specs.clone().any(|it| !it.name.starts_with("MC"));
        for module in specs.filter(|it| !(has_spec && it.name.starts_with("MC"))) {
            let (file, text) = read(module.at.file.as_ref().as_ref())?;
            let mut found = Vec::new();
            // These are the strings and constants that the module uses for each variable or field, such as
            // "leader" and "follower" for `role`. A mutant may assign one in place of another.
            let enum_values = &EnumValues::of(&self.0, &module.name);
            for (definition, body) in definitions(module) {
                let actions = actions.clone();
                MutantFinder { module, text: &text, definition, actions, enum_values, found: &mut found }
                    .visit_definition(definition, body);
            }
            found.sort_by_key(|mutant| mutant.line);
            mutants_by_file.entry(file).or_insert_with(Vec::new).extend(found);
        }
        Ok(mutants_by_file)
    }
}

fn definitions(module: &Module) -> impl Iterator<Item = (&str, &Node)> {
    module.units.iter().filter_map(|unit| match &unit.what {
        UnitKind::Definition(it) => Some((&*it.name, &it.body)),
        _ => None,
    })
}

/// Returns whether a formula may give a variable its next value, itself or by one of these definitions.
fn is_action(module: &Module, node: &Node, actions: &BTreeSet<&str>) -> bool {
    let tokens = &module.tokens;
    node.span.clone().any(|at| match tokens[at].kind {
        TokenKind::Name => actions.contains(&*tokens[at].text) && tokens[at - 1].text != ".",
        TokenKind::Sign if tokens[at].text == "'" => ["=", r"\in"].contains(&&*tokens[at + 1].text),
        kind => kind == TokenKind::Sign && tokens[at].text == "UNCHANGED",
    })
}

/// Walks the syntax tree of one definition, and adds its mutants to `found`. `actions` names the definitions
/// that assign variables.
struct MutantFinder<'a, 'b> {
    module: &'a Module,
    text: &'a str,
    definition: &'a str,
    actions: BTreeSet<&'a str>,
    enum_values: &'b EnumValues<'a>,
    found: &'b mut Vec<Mutant>,
}

impl<'a> MutantFinder<'a, '_> {
    fn visit_definition(&mut self, name: &'a str, body: &'a Node) {
        // A single token, or a set or tuple of single tokens, is treated as a constant. The value of any
        // other definition that is not an action is mutated like an assigned value, because an action may
        // assign it.
        let is_constant = body.span.len() <= 1
            || matches!(&body.form, Form::Builtin("{" | "<<", all) if all.iter().all(|it| it.span.len() == 1));
        if !is_constant && !is_action(self.module, body, &self.actions) {
            let value = body;
            let assigned_to = name;
            let quoted_in_mutant_name = body;
            self.mutate_value(AssignedValue::new(value, assigned_to, quoted_in_mutant_name));
        }
        self.visit(body);
    }

    /// Adds the mutants of a node and of its descendants.
    fn visit(&mut self, node: &'a Node) {
        match &node.form {
            // An operator that is passed as a bare symbol, as in `Fold(+, S)`, is parsed as a lambda whose
            // body has no tokens to edit.
            Form::Lambda(_, body) if body.span.is_empty() => return,
            Form::Builtin(r"/\", conjuncts) => {
                for conjunct in conjuncts {
                    // A conjunct that assigns nothing is a guard. A nested list has its own guards replaced
                    // one by one.
                    let is_list = matches!(conjunct.form, Form::Builtin(r"/\", _));
                    if !is_list && !is_action(self.module, conjunct, &self.actions) {
                        self.add_mutant(&conjunct.span, conjunct.span.clone(), "TRUE");
                    }
                    self.visit(conjunct);
                }
                return;
            }
            Form::Builtin(operator, operands) => {
                self.mutate_comparison_or_assignment(node, operator, operands)
            }
            Form::Call(path, _) if self.actions.contains(&*path[0]) => {
                // The arguments of an action may be assigned within it, but the variable that gets them is
                // unknown here.
                let unknown_variable = "";
                self.mutate_value(AssignedValue::new(node, unknown_variable, node))
            }
            Form::Call(path, operands) => self.mutate_comparison_or_assignment(node, &path[0], operands),
            Form::Binding(operator, binders, body) => {
                if *operator == r"\A" && !is_action(self.module, body, &self.actions) {
                    self.add_mutant(&node.span, node.span.start..node.span.start + 1, r"\E");
                }
                if *operator == r"\E" {
                    for set in binders.iter().filter_map(|it| it.set.as_ref()) {
                        self.widen(set);
                    }
                }
            }
            Form::Let(units, _) => {
                for unit in units {
                    let UnitKind::Definition(it) = &unit.what else { continue };
                    if is_action(self.module, &it.body, &self.actions) {
                        self.actions.insert(&it.name);
                    }
                    self.visit_definition(&it.name, &it.body);
                }
            }
            _ => {}
        }

        for part in node.parts() {
            self.visit(part);
        }
    }

    /// Flips a comparison. An assignment `x' = e` or `x' \in e` is instead replaced by `UNCHANGED x`, and has
    /// its `e` mutated.
    fn mutate_comparison_or_assignment(&mut self, node: &Node, operator: &str, operands: &'a [Node]) {
        let flip = FLIPS.iter().flat_map(|&(a, b)| [(a, b), (b, a)]).find(|(from, _)| *from == operator);
        if let (Some((_, flipped)), [left, right]) = (flip, operands) {
            let left_text = self.source_text(left.span.clone());
            let value = self.source_text(right.span.clone());
            let may_assign = ["=", r"\in"].contains(&operator);
            match left_text.strip_suffix('\'') {
                Some(variable) if may_assign && variable == value => {}
                Some(variable) if may_assign => {
                    self.add_mutant(&node.span, node.span.clone(), &format!("UNCHANGED {variable}"));
                    let assigned_to = name_of(left);
                    self.mutate_value(AssignedValue::new(right, assigned_to, node));
                }
                _ => self.add_mutant(&node.span, left.span.end..left.span.end + 1, flipped),
            }
        }
    }

    /// Lets an `\E` over `S \ T` or `{x \in S : P}` range over all of `S`.
    fn widen(&mut self, set: &Node) {
        let whole = match &set.form {
            Form::Builtin("(", inner) => return self.widen(&inner[0]),
            Form::Builtin(r"\", operands) => operands.first(),
            Form::Binding("filter", binders, _) => binders[0].set.as_ref(),
            _ => None,
        };
        if let Some(whole) = whole {
            self.add_mutant(&set.span, set.span.clone(), &self.source_text(whole.span.clone()));
        }
    }

    /// Adds the mutant that replaces the tokens `replaced` with `replacement`. Its name quotes the enclosing
    /// tokens `context`.
    fn add_mutant(&mut self, context: &Range<usize>, replaced: Range<usize>, replacement: &str) {
        if replaced.is_empty() {
            return;
        }

        let left = self.source_text(context.start..replaced.start);
        let right = self.source_text(replaced.end..context.end);
        let space = |is_tight: bool| if is_tight { "" } else { " " };
        let space_before = space(left.ends_with(['(', '{', '[']) || replacement.is_empty());
        let space_after = space(right.starts_with([']', ')', '}', ',']));
        let before = self.source_text(context.clone());
        let after = format!("{left}{space_before}{replacement}{space_after}{right}").trim().to_owned();
        if before == after {
            return;
        }

        let name = format!("{}: {before} --> {after}", self.definition);
        let is_same =
            |it: &&Mutant| it.definition == self.definition && it.before == before && it.after == after;
        let same_named = self.found.iter().filter(is_same).count();
        self.found.push(Mutant {
            file: self.module.at.file.clone(),
            line: self.module.tokens[replaced.start].line,
            definition: self.definition.into(),
            name: if same_named == 0 { name } else { format!("{name} ({})", same_named + 1) },
            module: self.module.name.clone(),
            by: replacement.into(),
            before,
            after,
            replaced,
        });
    }

    /// Returns the tokens as the author spelled them, on one line and without comments.
    fn source_text(&self, span: Range<usize>) -> String {
        let tokens = &self.module.tokens;
        let part = |at: usize| {
            let has_space_before = at > span.start && tokens[at - 1].bytes.end < tokens[at].bytes.start;
            [if has_space_before { " " } else { "" }, &self.text[tokens[at].bytes.clone()]]
        };
        span.clone().flat_map(part).collect()
    }
}

//! Finds and parses a root module and all that it imports.
//!
//! As in TLC, a module is a file beside the root, or else a further module in the root's file, or else one of
//! the built-in `library`.
use std::{io, path::Path, sync::Arc};

use synod_cli_encoding::InLine;

use super::{
    Location, Modules, SpecError, first_line_of, library, scope,
    syntax::{Module, Parser, UnitKind},
    tokens, unknown,
};

/// Adds a module and those that it needs, and returns its name.
pub(super) fn read_module(root: &Path, modules: &mut Modules) -> Result<String, SpecError> {
    let (file, text) = read(root)?;
    let module = parse_file(root, &file, &text)?;
    let name = module.name.clone();
    Reader { root, root_file: file, root_text: text, modules, importers: Vec::new() }.add(module)?;
    Ok(name)
}

struct Reader<'a> {
    root: &'a Path,
    root_file: Arc<str>,
    root_text: String,
    modules: &'a mut Modules,
    /// The modules whose imports are being read.
    importers: Vec<String>,
}

impl Reader<'_> {
    fn add(&mut self, module: Module) -> Result<(), SpecError> {
        let depth = self.importers.len();
        self.importers.push(module.name.clone());
        for unit in &module.units {
            if let UnitKind::Extends(name) | UnitKind::Instance { module: name, .. } = &unit.what {
                self.import(&unit.at, name)?;
            }
        }

        // An INSTANCE in a LET or a proof may never be used, so its module is missed only then.
        for name in module.instantiated() {
            if self.import(&module.at, name).is_err() {
                self.importers.truncate(depth + 1);
            }
        }

        self.importers.truncate(depth);
        self.modules.insert(module.name.clone(), module.into());
        Ok(())
    }

    fn import(&mut self, at: &Location, name: &str) -> Result<(), SpecError> {
        let sibling = self.root.with_file_name(format!("{name}.tla"));
        if self.importers.iter().any(|importer| importer == name) {
            return Err(at.invalid(format!("the module {name} extends or instantiates itself")));
        }
        if scope::is_standard(name) && sibling.is_file() {
            return Err(at.unsupported(format!("a file in the place of the standard module {name}")));
        }
        if scope::is_standard(name) || self.modules.contains_key(name) {
            return Ok(());
        }

        // A copy of a community module takes some operators from the built-in one, so that is read in any
        // case.
        let is_built_in = library::names().any(|other| other == name);
        if is_built_in {
            library::add(name, self.modules)?;
        }

        let in_root_file = tokens::module_heads(&self.root_text).find(|(other, _)| *other == name);
        if sibling.is_file() {
            let (file, text) = read(&sibling)?;
            self.add(parse_file(&sibling, &file, &text)?)
        } else if let Some((_, start)) = in_root_file {
            self.add(parse(&self.root_file, &self.root_text, start)?)
        } else if is_built_in {
            Ok(())
        } else {
            Err(unknown::module(at, name, self.root))
        }
    }
}

/// Returns the name and the text of a file.
pub(super) fn read(path: &Path) -> Result<(Arc<str>, String), SpecError> {
    let at = first_line_of(path);
    match crate::cfg::read_text(path).map_err(io::Error::downcast) {
        Ok(text) => Ok((at.file, text)),
        Err(Ok(InLine { line, error })) => Err(Location { line: line as _, ..at }.invalid(error.to_string())),
        Err(Err(error)) => Err(at.unsupported(format!("a file that cannot be read ({error})"))),
    }
}

fn parse_file(path: &Path, file: &Arc<str>, text: &str) -> Result<Module, SpecError> {
    let module = parse_first(file, text)?;
    let name = &module.name;
    if path.file_stem().is_none_or(|stem| *stem != **name) {
        return Err(module.at.invalid(format!("the module {name} must be in the file {name}.tla")));
    }
    if path.with_extension("class").exists() {
        return Err(module.at.unsupported(format!("a module with Java code in {name}.class")));
    }
    Ok(module)
}

pub(super) fn parse_first(file: &Arc<str>, text: &str) -> Result<Module, SpecError> {
    let Some((_, start)) = tokens::module_heads(text).next() else {
        return Err(
            Location { file: file.clone(), line: 1 }.invalid("there is no line `---- MODULE Name ----`")
        );
    };
    parse(file, text, start)
}

/// Parses the module that begins at the offset `start`.
pub(super) fn parse(file: &Arc<str>, text: &str, start: usize) -> Result<Module, SpecError> {
    Parser::new(file, &tokens::of_module(file, text, start)?).module()
}

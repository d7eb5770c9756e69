//! Lists the public paths in rustdoc's JSON, and follows each to its definition, through the re-exports
//! between crates.
//!
//! The crates `synod` and `synod-lab` consist mostly of re-exports, and their tests name only some of them.
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value;

use crate::read;

/// A path that another crate can name.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Export {
    pub(crate) path: String,
    /// A primitive type has no definition.
    pub(crate) definition: Option<Definition>,
    /// The item or a module on the path is hidden, so a release does not promise the path.
    is_hidden: bool,
}

impl Export {
    fn within(self, module: &str) -> Export {
        Export { path: format!("{module}::{}", self.path), ..self }
    }
}

/// The place where an item is defined, which may be a private module.
#[derive(Clone, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Definition {
    pub(crate) path: Vec<String>,
    /// Rustdoc's word for the item, such as `struct`. A function and a module can have the same path.
    pub(crate) kind: String,
}

/// Returns Rust code with one line for each promised path.
pub(crate) fn imports(files: &[PathBuf]) -> Result<String> {
    let promised = exports(files)?.into_iter().filter(|it| !it.is_hidden);
    let paths: BTreeSet<String> = promised.map(|it| it.path).collect();
    Ok(paths.iter().map(|path| format!("use {path} as _;\n")).collect())
}

/// Lists the public paths of these crates, also the hidden ones.
pub(crate) fn exports(files: &[PathBuf]) -> Result<Vec<Export>> {
    let mut crates = Crates::new();
    for file in files {
        let json = serde_json::from_str(&read(file)?);
        let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        crates.insert(name, json.with_context(|| format!("{} has an unknown format", file.display()))?);
    }
    let exports = crates.iter().flat_map(|(name, json)| {
        below(&crates, (name, json.root), &[]).into_iter().map(|export| export.within(name))
    });
    Ok(exports.collect())
}

/// Lists the public paths below `module`, relative to it. Re-exports can form a cycle, which `above` ends.
fn below(crates: &Crates, module: Id<'_>, above: &[Id<'_>]) -> BTreeSet<Export> {
    let Crate { index, paths, .. } = &crates[module.0];
    let items =
        index.get(&module.1).and_then(|it| it.inner.module.as_ref()).filter(|_| !above.contains(&module));
    let Some(Module { items }) = items else { return BTreeSet::new() };
    let above = [above, &[module]].concat();
    let mut exports = BTreeSet::new();
    let mut globbed = BTreeSet::new();
    let mut named = BTreeSet::new();
    for (id, item) in items.iter().filter_map(|id| Some((*id, index.get(id)?))) {
        let import = item.inner.import.as_ref();
        let Some(name) = import.map(|it| &it.name).or(item.name.as_ref()) else { continue };
        if item.visibility != "public" || name == "_" {
            continue;
        }
        let target = import.map_or(Some(id), |it| it.id);
        let inner = target.and_then(|id| find_module(crates, (module.0, id)));
        let inner = inner.map(|inner| below(crates, inner, &above)).unwrap_or_default();
        if import.is_some_and(|it| it.is_glob) {
            globbed.extend(inner);
            continue;
        }
        // A hidden definition is no promise. A hidden re-export is one: it keeps an old name, or a second
        // path.
        let is_hidden = import.is_none() && item.attrs.iter().any(|it| it["other"] == "#[doc(hidden)]");
        let definition = target.and_then(|id| paths.get(&id));
        named.extend(definition.map(|it| (name.as_str(), it.kind.as_str())));
        exports.insert(Export { path: name.clone(), definition: definition.cloned(), is_hidden });
        for export in inner {
            exports.insert(Export { is_hidden: is_hidden || export.is_hidden, ..export.within(name) });
        }
    }
    // An item that is named here shadows one of the same name and kind from a glob.
    globbed.retain(|Export { path, definition, .. }| match path.split_once("::") {
        Some((first, _)) => !named.contains(&(first, "module")),
        None => definition.as_ref().is_none_or(|it| !named.contains(&(path, &it.kind))),
    });
    exports.extend(globbed);
    exports
}

/// Finds a module in the JSON of the crate that defines it, because each file has ids of its own.
fn find_module<'a>(crates: &'a Crates, (name, id): Id<'a>) -> Option<Id<'a>> {
    if crates[name].index.contains_key(&id) {
        return Some((name, id));
    }
    let wanted = crates[name].paths.get(&id).filter(|it| it.kind == "module")?;
    let (name, json) = crates.get_key_value(wanted.path.first()?)?;
    json.paths.iter().find(|(_, it)| *it == wanted).map(|(id, _)| (&**name, *id))
}

type Crates = BTreeMap<String, Crate>;

/// A crate's name, and an id in its JSON.
type Id<'a> = (&'a str, u32);

#[derive(Deserialize)]
struct Crate {
    root: u32,
    index: BTreeMap<u32, Item>,
    paths: BTreeMap<u32, Definition>,
}

#[derive(Deserialize)]
struct Item {
    name: Option<String>,
    visibility: Value,
    attrs: Vec<Value>,
    inner: Inner,
}

#[derive(Deserialize)]
struct Inner {
    module: Option<Module>,
    #[serde(rename = "use")]
    import: Option<Import>,
}

#[derive(Deserialize)]
struct Module {
    items: Vec<u32>,
}

#[derive(Deserialize)]
struct Import {
    name: String,
    id: Option<u32>,
    is_glob: bool,
}

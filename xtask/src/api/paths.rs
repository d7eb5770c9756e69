//! Every public path of the release, read from rustdoc's JSON, through the re-exports between its crates.
//!
//! The crates `synod` and `synod-lab` consist mostly of re-exports, and their tests name only some of them.
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value;

use crate::{manifests::Workspace, read};

/// Returns Rust code with one line for each path.
pub(crate) fn imports(released: &Workspace, docs: &Path) -> Result<String> {
    let mut crates = Crates::new();
    for package in released.published() {
        let file = package.json(docs)?;
        let json = serde_json::from_str(&read(&file)?);
        let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        crates.insert(name, json.with_context(|| format!("{} has an unknown format", file.display()))?);
    }
    let paths = crates.iter().flat_map(|(name, json)| {
        below(&crates, (name, json.root), &[])
            .into_iter()
            .map(move |path| format!("use {name}::{path} as _;\n"))
    });
    Ok(paths.collect())
}

/// Lists the public paths below `module`, relative to it. Re-exports can form a cycle, which `above` ends.
fn below(crates: &Crates, module: Id<'_>, above: &[Id<'_>]) -> BTreeSet<String> {
    let index = &crates[module.0].index;
    let items =
        index.get(&module.1).and_then(|it| it.inner.module.as_ref()).filter(|_| !above.contains(&module));
    let Some(Module { items }) = items else { return BTreeSet::new() };
    let above = [above, &[module]].concat();
    let mut paths = BTreeSet::new();
    let mut globbed = BTreeSet::new();
    let mut modules = BTreeSet::new();
    for (id, item) in items.iter().filter_map(|id| Some((*id, index.get(id)?))) {
        let import = item.inner.import.as_ref();
        let Some(name) = import.map(|it| &it.name).or(item.name.as_ref()) else { continue };
        // A hidden definition is no promise. A hidden re-export is one: it keeps an old name, or a second path.
        let is_hidden = import.is_none() && item.attrs.iter().any(|it| it["other"] == "#[doc(hidden)]");
        if item.visibility != "public" || is_hidden || name == "_" {
            continue;
        }
        let inner = import.map_or(Some(id), |it| it.id).and_then(|id| definition(crates, (module.0, id)));
        let inner = inner.map(|inner| below(crates, inner, &above)).unwrap_or_default();
        if import.is_some_and(|it| it.is_glob) {
            globbed.extend(inner);
        } else {
            modules.extend((!inner.is_empty()).then_some(&**name));
            paths.extend(inner.iter().map(|path| format!("{name}::{path}")).chain([name.clone()]));
        }
    }
    // A module that is named here shadows one of the same name from a glob.
    globbed.retain(|path| path.split_once("::").is_none_or(|(first, _)| !modules.contains(first)));
    &paths | &globbed
}

/// Finds a module in the JSON of the crate that defines it, because each file has ids of its own.
fn definition<'a>(crates: &'a Crates, (name, id): Id<'a>) -> Option<Id<'a>> {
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
    paths: BTreeMap<u32, Summary>,
}

#[derive(Deserialize, PartialEq)]
struct Summary {
    path: Vec<String>,
    kind: String,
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

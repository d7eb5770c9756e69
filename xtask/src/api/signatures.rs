//! Compares the types and bounds of public items, which cargo-semver-checks does not look at.
//!
//! Every change counts, also one that accepts more than before, because it can break type inference in a
//! caller.
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    paths::{Definition, exports},
    read,
};

/// For each public item, the pairs of a member's name and its signature as JSON text. The item itself has the
/// empty name.
type Signatures = BTreeMap<Definition, BTreeSet<(String, String)>>;

/// The name under which both sides compare a definition.
type Names = BTreeMap<Definition, String>;

/// These modules were hidden in the release, and no crate re-exported their items. Other hidden modules have
/// items that users can reach.
const INTERNAL: &[&[&str]] = &[&["synod_lab_core", "stage", "live"]];

/// Names what differs between two sets of rustdoc's JSON files. A public path that is gone is left to the
/// check of the imports.
pub(crate) fn changed(released: &[PathBuf], current: &[PathBuf]) -> Result<BTreeSet<String>> {
    let successors = successors(released, current)?;
    let mut old_names = Names::new();
    let mut new_names = Names::new();
    for (old, all_new) in &successors {
        for new in all_new {
            old_names.insert(old.clone(), new.path.join("::"));
            new_names.insert(new.clone(), new.path.join("::"));
        }
    }
    let released = signatures(released, &old_names, |item| !is_hidden(item))?;
    let current = signatures(current, &new_names, |_| true)?;

    let mut changed = BTreeSet::new();
    for (old, old_members) in &released {
        let path = old.path.join("::");
        // A type without a public path can still be the result of a public function.
        let in_place = current.contains_key(old).then(|| old.clone()).into_iter().collect();
        for new in successors.get(old).unwrap_or(&in_place) {
            if new.kind != old.kind {
                changed.insert(format!("`{path}` has changed from {} to {}", old.kind, new.kind));
            } else if let Some(new_members) = current.get(new) {
                for (member, _) in old_members.difference(new_members) {
                    changed.insert(format!("`{path}{member}` is gone, or has other types or bounds"));
                }
            } else {
                let place = new.path.join("::");
                changed.insert(format!("`{path}` was not compared, because `{place}` has no documentation"));
            }
        }
    }
    Ok(changed)
}

/// Maps each released definition to those that its public paths lead to now, so that a renamed or moved item
/// is still compared.
fn successors(
    released: &[PathBuf],
    current: &[PathBuf],
) -> Result<BTreeMap<Definition, BTreeSet<Definition>>> {
    let mut by_path = BTreeMap::<String, Vec<Definition>>::new();
    for export in exports(current)? {
        by_path.entry(export.path).or_default().extend(export.definition);
    }
    let mut successors = BTreeMap::<Definition, BTreeSet<Definition>>::new();
    for export in exports(released)? {
        let (Some(old), Some(found)) = (export.definition, by_path.get(&export.path)) else { continue };
        let new = found.iter().find(|new| new.kind == old.kind).or(found.first());
        successors.entry(old).or_default().extend(new.cloned());
    }
    Ok(successors)
}

fn signatures(files: &[PathBuf], names: &Names, is_wanted: fn(&Value) -> bool) -> Result<Signatures> {
    let mut all = Signatures::new();
    for file in files {
        let json = read(file)?.parse().with_context(|| format!("{} is no JSON", file.display()))?;
        let docs = Docs { json, names };
        let items =
            docs.json["index"].as_object().with_context(|| format!("{} has no index", file.display()))?;
        for item in items.values().filter(|item| item["visibility"] == "public" && is_wanted(item)) {
            let Some(definition) = docs.definition(&item["id"]) else { continue };
            let path: Vec<&str> = definition.path.iter().map(String::as_str).collect();
            let is_internal = INTERNAL.iter().any(|module| path.starts_with(module));
            if !is_internal && definition.kind != "module" {
                docs.add(item, "", &Value::Null, all.entry(definition).or_default());
            }
        }
    }
    Ok(all)
}

struct Docs<'a> {
    /// One crate's rustdoc JSON. `index` maps ids to items, and `paths` maps them to their definitions.
    json: Value,
    names: &'a Names,
}

impl Docs<'_> {
    /// Adds an item under `name`, and its members. `around` has the bounds of the `impl` that the item stands
    /// in.
    fn add(&self, item: &Value, name: &str, around: &Value, to: &mut BTreeSet<(String, String)>) {
        let Some((kind, inner)) = item["inner"].as_object().and_then(|it| it.iter().next()) else { return };
        let inputs: Vec<_> = list(&inner["sig"]["inputs"]).map(|input| &input[1]).collect();
        let is_method = inner["sig"]["inputs"][0][0] == "self";
        let function = json!([is_method, inputs, inner["sig"]["output"]]);
        let field = (kind == "struct_field").then_some(inner);
        // One list serves every kind of item, because indexing JSON with a missing key gives null.
        let parts = json!([around, field, inner["generics"], inner["type"], function]);
        to.insert((name.to_owned(), self.normalised(&parts).to_string()));

        let shape = &inner["kind"];
        let lists = [
            &shape["plain"]["fields"],
            &shape["struct"]["fields"],
            &shape["tuple"],
            &inner["variants"],
            &inner["items"],
        ];
        for member in lists.into_iter().flat_map(list).map(|id| self.item(id)) {
            // Variants and trait items have the visibility `default`, which is that of their parent.
            if member["visibility"] == "public" || member["visibility"] == "default" {
                self.add_member(member, name, &Value::Null, to);
            }
        }
        for block in list(&inner["impls"]).map(|id| self.item(id)) {
            let is_derived = block["attrs"].to_string().contains("automatically_derived");
            let block = &block["inner"]["impl"];
            // Skip auto traits and blanket impls, which rustdoc lists for every type that has them.
            if block["is_synthetic"] == false && block["blanket_impl"].is_null() {
                self.add_impl(block, is_derived, to);
            }
        }
    }

    fn add_member(&self, member: &Value, parent: &str, around: &Value, to: &mut BTreeSet<(String, String)>) {
        if !is_hidden(member) {
            self.add(
                member,
                &format!("{parent}::{}", member["name"].as_str().unwrap_or_default()),
                around,
                to,
            );
        }
    }

    fn add_impl(&self, block: &Value, is_derived: bool, to: &mut BTreeSet<(String, String)>) {
        let header = json!([self.bounds(&block["generics"], is_derived), block["trait"], block["for"]]);
        let members = list(&block["items"]).map(|id| self.item(id));
        // A trait or type of another crate has no item here. rustdoc also lists
        // `impl Trait<Public> for Private` under `Public`.
        let is_public = |id: &Value| self.item(id).is_null() || self.item(id)["visibility"] == "public";
        // No user can name `From<Private>`.
        let has_public_arguments = list(&block["trait"]["args"]["angle_bracketed"]["args"])
            .all(|argument| is_public(&argument["type"]["resolved_path"]["id"]));
        if block["trait"].is_null() {
            members
                .filter(|it| it["visibility"] == "public")
                .for_each(|it| self.add_member(it, "", &header, to));
        } else if is_public(&block["trait"]["id"])
            && has_public_arguments
            && is_public(&block["for"]["resolved_path"]["id"])
        {
            let name =
                format!(" as {}", self.normalised(&block["trait"])["path"].as_str().unwrap_or_default());
            to.insert((name.clone(), self.normalised(&header).to_string()));
            let types = members.filter(|it| !it["inner"]["assoc_type"].is_null());
            types.for_each(|it| self.add_member(it, &name, &header, to));
        }
    }

    /// Lists what an `impl` demands. The order of bounds does not matter, nor whether they stand in a `where`
    /// clause.
    fn bounds(&self, generics: &Value, is_derived: bool) -> BTreeSet<String> {
        let mut all = Vec::new();
        for parameter in list(&generics["params"]) {
            match parameter["kind"].get("type") {
                Some(it) => all.extend(list(&it["bounds"]).map(|bound| json!([parameter["name"], bound]))),
                None => all.push(parameter.clone()),
            }
        }
        for predicate in list(&generics["where_predicates"]) {
            let bounded = &predicate["bound_predicate"];
            match bounded["type"].get("generic") {
                Some(name) => all.extend(list(&bounded["bounds"]).map(|bound| json!([name, bound]))),
                // The `where` clause of a derived trait names the types of private fields.
                None if is_derived => {}
                None => all.push(predicate.clone()),
            }
        }
        all.iter().map(|bound| self.normalised(bound).to_string()).collect()
    }

    fn item(&self, id: &Value) -> &Value {
        &self.json["index"][id.to_string()]
    }

    fn definition(&self, id: &Value) -> Option<Definition> {
        Definition::deserialize(&self.json["paths"][id.to_string()]).ok()
    }

    /// Names each type by `names`, or else by the last word of its path, because ids and the spelling of
    /// paths change without a break.
    fn normalised(&self, value: &Value) -> Value {
        match value {
            Value::Array(items) => items.iter().map(|it| self.normalised(it)).collect(),
            Value::Object(fields) if fields.contains_key("id") => {
                let definition = self.definition(&value["id"]);
                let defined = definition.as_ref().and_then(|it| self.names.get(it).or(it.path.last()));
                let name =
                    defined.map(String::as_str).or_else(|| value["path"].as_str()?.rsplit("::").next());
                json!({ "path": name, "args": self.normalised(&value["args"]) })
            }
            // A function pointer lists pairs of a name and a type, and the names are no part of its type.
            Value::Object(fields) if fields.contains_key("is_c_variadic") => {
                let inputs: Vec<_> = list(&value["inputs"]).map(|input| &input[1]).collect();
                self.normalised(&json!([inputs, value["output"], value["is_c_variadic"]]))
            }
            // rustdoc names an `impl Trait` parameter by its source text, which may spell a renamed type.
            // `kind` has its bounds.
            _ if value["kind"]["type"]["is_synthetic"] == true => self.normalised(&value["kind"]),
            Value::Object(fields) => {
                Value::Object(fields.iter().map(|(key, it)| (key.clone(), self.normalised(it))).collect())
            }
            other => other.clone(),
        }
    }
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn is_hidden(item: &Value) -> bool {
    // A deprecated item is hidden because it has a new name, and must still work.
    item["attrs"].to_string().contains("doc(hidden)") && item["deprecation"].is_null()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn docs(json: Value) -> Docs<'static> {
        Docs { json, names: const { &Names::new() } }
    }

    #[test]
    fn a_conversion_counts_only_from_a_public_type() {
        let arguments =
            json!({ "angle_bracketed": { "args": [{ "type": { "resolved_path": { "id": 1 } } }] } });
        let block = json!({ "trait": { "id": 2, "path": "From", "args": arguments } });
        for (visibility, expected) in [("public", 1), ("crate", 0)] {
            let mut signatures = BTreeSet::new();
            docs(json!({ "index": { "1": { "visibility": visibility } } })).add_impl(
                &block,
                false,
                &mut signatures,
            );
            assert_eq!(signatures.len(), expected, "{visibility}");
        }
    }

    #[test]
    fn a_function_pointer_may_rename_a_parameter_but_not_change_its_type() {
        let pointer = |name: &str, primitive: &str| {
            let inputs = json!([[name, { "primitive": primitive }]]);
            docs(Value::Null).normalised(&json!({ "inputs": inputs, "is_c_variadic": false }))
        };
        assert_eq!(pointer("_", "u8"), pointer("size", "u8"));
        assert_ne!(pointer("size", "u8"), pointer("size", "u16"));
    }

    #[test]
    fn an_impl_trait_parameter_counts_by_its_bounds() {
        let parameter = |name: &str, bound: &str| {
            let kind = json!({ "type": { "bounds": [bound], "is_synthetic": true } });
            docs(Value::Null).normalised(&json!({ "name": name, "kind": kind }))
        };
        assert_eq!(parameter("impl Old", "A"), parameter("impl New", "A"));
        assert_ne!(parameter("impl Old", "A"), parameter("impl Old", "B"));
    }

    #[test]
    fn a_bound_may_move_but_not_change() {
        let bounds = |inline: &[&str], in_clause: &[&str]| {
            let generics = json!({
                "params": [{ "name": "T", "kind": { "type": { "bounds": inline } } }],
                "where_predicates": [{ "bound_predicate": { "type": { "generic": "T" }, "bounds": in_clause } }],
            });
            docs(Value::Null).bounds(&generics, true)
        };
        assert_eq!(bounds(&["Clone", "Ord"], &[]), bounds(&["Ord"], &["Clone"]));
        assert_ne!(bounds(&["Ord"], &[]), bounds(&["Ord"], &["Clone"]));
        assert_ne!(bounds(&["Ord"], &[]), bounds(&["Ord", "Clone"], &[]));
    }
}

//! Compares the types and bounds of public items, which cargo-semver-checks does not look at.
//!
//! Every change counts, also one that accepts more than before, because it can break type inference in a caller.
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::{read, renames::released_name};

/// For each public item's path, the pairs of a member's name and its signature as JSON text. The item itself has the empty name.
type Signatures = BTreeMap<String, BTreeSet<(String, String)>>;

/// These modules were hidden in the release, and no crate re-exported their items. Other hidden modules have items that users can reach.
const INTERNAL: &[&[&str]] = &[&["synod_lab_core", "stage", "live"]];

/// Names what differs between two files of rustdoc's JSON. An item that is gone, or has moved to another module, is not compared.
pub(crate) fn changed(released: &Path, current: &Path) -> Result<Vec<String>> {
    let released = signatures(released)?;
    let current = signatures(current)?;
    let mut changed = Vec::new();
    for (path, old) in &released {
        let lost = current.get(path).into_iter().flat_map(|new| old.difference(new));
        changed.extend(
            lost.map(|(member, _)| format!("`{path}{member}` is gone, or has other types or bounds")),
        );
    }
    Ok(changed)
}

fn signatures(file: &Path) -> Result<Signatures> {
    let docs = Docs(read(file)?.parse().with_context(|| format!("{} is no JSON", file.display()))?);
    let items = docs.0["index"].as_object().with_context(|| format!("{} has no index", file.display()))?;
    let mut all = Signatures::new();
    for (id, item) in items.iter().filter(|(_, item)| item["visibility"] == "public" && !is_hidden(item)) {
        let path: Vec<_> =
            list(&docs.0["paths"][id]["path"]).filter_map(Value::as_str).map(released_name).collect();
        let is_internal = INTERNAL.iter().any(|module| path.starts_with(module));
        if !path.is_empty() && !is_internal && item["inner"]["module"].is_null() {
            docs.add(item, "", &Value::Null, all.entry(path.join("::")).or_default());
        }
    }
    Ok(all)
}

/// One crate's rustdoc JSON. `index` maps ids to items, and `paths` maps them to their full paths.
struct Docs(Value);

impl Docs {
    /// Adds an item under `name`, and its members. `around` has the bounds of the `impl` that the item stands in.
    fn add(&self, item: &Value, name: &str, around: &Value, to: &mut BTreeSet<(String, String)>) {
        let Some((kind, inner)) = item["inner"].as_object().and_then(|it| it.iter().next()) else { return };
        let inputs: Vec<_> = list(&inner["sig"]["inputs"]).map(|input| &input[1]).collect();
        let field = (kind == "struct_field").then_some(inner);
        // One list serves every kind of item, because indexing JSON with a missing key gives null.
        let parts = json!([around, field, inner["generics"], inner["type"], inputs, inner["sig"]["output"]]);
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
        // A trait or type of another crate has no item here. rustdoc also lists `impl Trait<Public> for Private` under `Public`.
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

    /// Lists what an `impl` demands. The order of bounds does not matter, nor whether they stand in a `where` clause.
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
        &self.0["index"][id.to_string()]
    }

    /// Names each type by the last word of its path, because ids and the spelling of paths change without a break.
    fn normalised(&self, value: &Value) -> Value {
        match value {
            Value::Array(items) => items.iter().map(|it| self.normalised(it)).collect(),
            Value::Object(fields) if fields.contains_key("id") => {
                let defined =
                    list(&self.0["paths"][value["id"].to_string()]["path"]).last().and_then(Value::as_str);
                let name = defined.or_else(|| value["path"].as_str()?.rsplit("::").next());
                json!({ "path": name.map(released_name), "args": self.normalised(&value["args"]) })
            }
            // A function pointer lists pairs of a name and a type, and the names are no part of its type.
            Value::Object(fields) if fields.contains_key("is_c_variadic") => {
                let inputs: Vec<_> = list(&value["inputs"]).map(|input| &input[1]).collect();
                self.normalised(&json!([inputs, value["output"], value["is_c_variadic"]]))
            }
            // rustdoc names an `impl Trait` parameter by its source text, which may spell a renamed type. `kind` has its bounds.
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

    #[test]
    fn a_conversion_counts_only_from_a_public_type() {
        let arguments =
            json!({ "angle_bracketed": { "args": [{ "type": { "resolved_path": { "id": 1 } } }] } });
        let block = json!({ "trait": { "id": 2, "path": "From", "args": arguments } });
        for (visibility, expected) in [("public", 1), ("crate", 0)] {
            let mut signatures = BTreeSet::new();
            Docs(json!({ "index": { "1": { "visibility": visibility } } })).add_impl(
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
            Docs(Value::Null).normalised(&json!({ "inputs": inputs, "is_c_variadic": false }))
        };
        assert_eq!(pointer("_", "u8"), pointer("size", "u8"));
        assert_ne!(pointer("size", "u8"), pointer("size", "u16"));
    }

    #[test]
    fn an_impl_trait_parameter_counts_by_its_bounds() {
        let parameter = |name: &str, bound: &str| {
            let kind = json!({ "type": { "bounds": [bound], "is_synthetic": true } });
            Docs(Value::Null).normalised(&json!({ "name": name, "kind": kind }))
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
            Docs(Value::Null).bounds(&generics, true)
        };
        assert_eq!(bounds(&["Clone", "Ord"], &[]), bounds(&["Ord"], &["Clone"]));
        assert_ne!(bounds(&["Ord"], &[]), bounds(&["Ord"], &["Clone"]));
        assert_ne!(bounds(&["Ord"], &[]), bounds(&["Ord", "Clone"], &[]));
    }
}

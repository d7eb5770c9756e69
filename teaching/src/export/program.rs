//! The sources of a small `synod` that tests and grades labs, and has no algorithm and no solution.
//!
//! The program reads its labs from the folder [`LABS`], which is laid out like a checkout. For an open lab,
//! that folder has the parts and the starter code.
use synod_teaching_sources::{Origin, Workspace, toml_line};
use toml::{Table, Value};

use crate::{Checkout, Lab, Result, checkout::Files, manifests::Needs, open_labs::FOLDER as OPEN};

pub(super) const PACKAGE: &str = "synod-grader";
pub(super) const FOLDER: &str = "given/grader";
pub(crate) const LABS: &str = "given/labs";

/// Returns the package of the program, with the grader of the open labs if `has_judge` is set.
pub(super) fn package(checkout: &Checkout, has_judge: bool) -> Result<(Files, Needs)> {
    let workspace = Workspace::read(checkout.root())?;
    let mut needs = Needs { members: vec![FOLDER.into()], ..Needs::default() };
    needs.dependencies.push(workspace.inherited("synod-teaching")?);
    if has_judge {
        needs.dependencies.push(workspace.inherited("synod-teaching-open-judge")?);
        // The grader spends its time on the nodes' JSON, and must stay within the time limit of a part.
        needs.profiles += "serde_json.opt-level = 2\n";
    }
    let dependencies: String =
        needs.dependencies.iter().map(|it| it.line(Origin::Copy("../synod/"))).collect();
    let manifest = format!(
        r#"[package]
name = "{PACKAGE}"
version = "{}"
edition = "2024"
publish = false

[[bin]]
name = "synod"
path = "main.rs"

[dependencies]
{dependencies}"#,
        env!("CARGO_PKG_VERSION")
    );
    let judge = if has_judge { "Some(synod_teaching_open_judge::judge)" } else { "None" };
    let main = format!(
        "//! `synod lab status`, `hint` and `grade` for the labs in `{LABS}`.
fn main() -> std::process::ExitCode {{
    synod_teaching::standalone({judge})
}}
"
    );
    Ok((
        Files::from([(format!("{FOLDER}/Cargo.toml"), manifest), (format!("{FOLDER}/main.rs"), main)]),
        needs,
    ))
}

/// Returns the files that the program needs to grade an open lab.
pub(super) fn open_lab(checkout: &Checkout, lab: &Lab, has_hints: bool) -> Result<Files> {
    let mut files = checkout.files(&format!("{OPEN}/empty"), &|path| !path.ends_with("README.md.in"))?;
    // The examples beside these libraries solve parts of the labs.
    for library in ["core/lab/maelstrom/python/synod_node", "core/lab/maelstrom/go"] {
        let is_needed = |path: &str| !path[library.len() + 1..].contains('/') && !path.ends_with("_test.go");
        files.extend(checkout.files(library, &is_needed)?);
    }
    let path = format!("{OPEN}/{}/lab.toml", lab.name);
    let description = checkout.read(&path)?.parse().map_err(|error| lab.wrong(format!("{error}")))?;
    files.insert(path, without_solution(description, lab, has_hints));
    Ok(files.into_iter().map(|(path, text)| (format!("{LABS}/{path}"), text)).collect())
}

/// Writes a `lab.toml` with the points of `lab`, and without its mistakes, which quote the solution.
fn without_solution(mut description: Table, lab: &Lab, has_hints: bool) -> String {
    description.remove("mistake");
    description.remove("borrows");
    let parts = description.remove("part");
    let lines = |table: &Table| table.iter().map(|(key, value)| toml_line(key, value)).collect::<String>();
    let mut text = lines(&description);
    let parts = parts.iter().filter_map(Value::as_array).flatten().filter_map(Value::as_table);
    for (part, weighted) in parts.zip(&lab.parts) {
        let mut part = part.clone();
        part.insert("points".into(), weighted.points.into());
        if !has_hints {
            part.insert("hints".into(), vec!["This course gives no hints."; 3].into());
        }
        text += &format!("\n[[part]]\n{}", lines(&part));
    }
    text
}

//! The files around the projects of an exported repository: the workflow for GitHub Classroom, and the dev container.
//!
//! In an *open* lab the student writes a whole node, in Python, Go or Rust. Testing it needs the program `synod`, which comes as a Python
//! wheel. A *part* is one graded check of a lab.
use serde_json::json;

use crate::{Checkout, Lab, Result, checkout::Files, open_labs::Language};

pub(super) fn files(
    checkout: &Checkout,
    labs: &[Lab],
    language: Language,
    wheel: Option<&str>,
) -> Result<Files> {
    let has_open = labs.iter().any(|lab| lab.is_open);
    let mut files = Files::from([
        (".github/workflows/classroom.yml".into(), workflow(labs, has_open.then_some(language))),
        (".gitignore".into(), "*.points\n".into()),
        // The grader compares the given files byte by byte, and Cargo builds again after any change.
        (".gitattributes".into(), "* text=auto eol=lf\n".into()),
    ]);
    let mut features = serde_json::Map::new();
    let mut add = |name: &str, version: &str| {
        features.insert(format!("ghcr.io/devcontainers/features/{name}:1"), json!({ "version": version }));
    };
    let mut container =
        json!({ "name": "Synod labs", "image": "mcr.microsoft.com/devcontainers/base:ubuntu-24.04" });
    if language == Language::Rust || labs.iter().any(|lab| !lab.is_open) {
        add("rust", checkout.read("rust-toolchain.toml")?.split('"').nth(1).unwrap_or("latest"));
        let projects = labs.iter().filter(|lab| !lab.is_open || language == Language::Rust);
        let manifests: Vec<String> = projects.map(|lab| format!("{}/Cargo.toml", lab.name)).collect();
        container["customizations"]["vscode"] = json!({ "extensions": ["rust-lang.rust-analyzer"], "settings": { "rust-analyzer.linkedProjects": manifests } });
    }
    if has_open {
        add("python", "3.12");
        if language == Language::Go {
            add("go", "latest");
        }
        container["postCreateCommand"] = "pip install -r requirements.txt".into();
        let wheel = wheel.map(|url| format!("{url}\n")).unwrap_or_default();
        files.insert(
            "requirements.txt".into(),
            format!("# The address of Synod's wheel goes on the next line.\n{wheel}"),
        );
    }
    container["features"] = features.into();
    files.insert(".devcontainer/devcontainer.json".into(), format!("{container:#}\n"));
    Ok(files)
}

/// Each lab is tested once. Classroom's grader passes or fails a command as a whole, so each part has a step that looks up its verdict.
fn workflow(labs: &[Lab], open_in: Option<Language>) -> String {
    let mut text = include_str!("../../template/classroom.yml").to_owned();
    if open_in == Some(Language::Go) {
        text += "      - uses: actions/setup-go@v7\n        with:\n          go-version: stable\n";
    }
    if open_in.is_some() {
        text += "      - uses: actions/setup-python@v7\n        with:\n          python-version: \"3.12\"\n";
        // Without the wheel, the other labs still get their points.
        text += "      - run: pip install -r requirements.txt && synod --version\n        continue-on-error: true\n";
    }
    let mut ids = Vec::new();
    for Lab { name: lab, parts, is_open, .. } in labs {
        let status = if *is_open { "synod lab status" } else { "cargo lab status" };
        text += &format!(
            "      - name: Test {lab}
        working-directory: {lab}
        run: {status} | tee ../{lab}.points
"
        );
        for part in parts {
            ids.push(format!("part{}", ids.len() + 1));
            let id = &ids[ids.len() - 1];
            let name = &part.name;
            let points = part.points;
            text += &format!(
                "      - id: {id}
        uses: classroom-resources/autograding-command-grader@v1
        with:
          test-name: {lab}/{name}
          command: grep -E '^ *✓ {name} ' {lab}.points
          max-score: {points}
"
            );
        }
    }
    text += "      - uses: classroom-resources/autograding-grading-reporter@v1\n        env:\n";
    for id in &ids {
        text += &format!("          {}_RESULTS: ${{{{ steps.{id}.outputs.result }}}}\n", id.to_uppercase());
    }
    text + &format!("        with:\n          runners: {}\n", ids.join(","))
}

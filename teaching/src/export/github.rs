//! The files of an exported repository that are for GitHub: the workflow that reports points, and the dev
//! container.
use serde_json::json;

use super::Options;
use crate::{Checkout, Lab, Result, checkout::Files, open_labs::Language};

pub(super) const WORKFLOW: &str = ".github/workflows/points.yml";

pub(super) fn files(checkout: &Checkout, labs: &[Lab], options: &Options<'_>) -> Result<Files> {
    let mut files = Files::from([
        (WORKFLOW.into(), workflow(labs, options)),
        (".devcontainer/devcontainer.json".into(), container(checkout, labs, options)?),
        (".gitignore".into(), "/target\n".into()),
        // The grader compares the given files byte by byte, and Cargo builds again after any change.
        (".gitattributes".into(), "* text=auto eol=lf\n".into()),
    ]);
    files.extend(options.wheel.map(|url| ("requirements.txt".into(), format!("{url}\n"))));
    Ok(files)
}

fn container(checkout: &Checkout, labs: &[Lab], options: &Options<'_>) -> Result<String> {
    let mut features = serde_json::Map::new();
    let mut add = |name: &str, version: &str| {
        features.insert(format!("ghcr.io/devcontainers/features/{name}:1"), json!({ "version": version }));
    };
    let mut container =
        json!({ "name": "Synod labs", "image": "mcr.microsoft.com/devcontainers/base:ubuntu-24.04" });
    if options.needs_rust(labs) {
        add("rust", &checkout.rust_version()?);
        let nodes = labs.iter().filter(|lab| lab.is_open && options.language == Language::Rust);
        let manifests: Vec<String> = ["Cargo.toml".into()]
            .into_iter()
            .chain(nodes.map(|lab| format!("{}/Cargo.toml", lab.name)))
            .collect();
        container["customizations"]["vscode"] = json!({
            "extensions": ["rust-lang.rust-analyzer"],
            "settings": { "rust-analyzer.linkedProjects": manifests },
        });
    }
    if labs.iter().any(|lab| lab.is_open) {
        add("python", "3.15");
        if options.language == Language::Go {
            add("go", "latest");
        }
    }
    if options.wheel.is_some() {
        container["postCreateCommand"] = "pip install -r requirements.txt".into();
    }
    container["features"] = features.into();
    Ok(format!("{container:#}\n"))
}

fn workflow(labs: &[Lab], options: &Options<'_>) -> String {
    let has_open = labs.iter().any(|lab| lab.is_open);
    let mut setup = String::new();
    if has_open {
        setup += "      - uses: actions/setup-python@v7\n        with:\n          python-version: \"3.15\"\n";
    }
    if has_open && options.language == Language::Go {
        setup += "      - uses: actions/setup-go@v7\n        with:\n          go-version: stable\n";
    }
    if options.wheel.is_some() {
        // Without the wheel, the other labs still get their points.
        setup += "      - run: pip install -r requirements.txt\n        continue-on-error: true\n";
    }
    if options.needs_rust(labs) {
        setup += include_str!("../../template/points_rust.yml");
    }
    let test = |lab: &Lab| {
        format!("          points {} {}\n", lab.name, options.command(lab).trim_end_matches(" lab"))
    };
    include_str!("../../template/points.yml")
        .replace("SETUP\n", &setup)
        .replace("LABS\n", &labs.iter().map(test).collect::<String>())
}

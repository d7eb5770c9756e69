//! An autograder for Gradescope: a zip file with its two scripts, the sources of a grader, and the files that
//! its lab is cut from.
use std::{collections::BTreeMap, fs};

use clap::ValueEnum;

use super::{program, repository::root_manifest};
use crate::{
    Bodies, Checkout, Error, Lab, Project, Result, archive,
    checkout::{COURSES, Files},
    formats::Reveal,
    giveaways,
    manifests::{LIBRARY, Layout, pinned_versions},
    open_labs::{FOLDER as OPEN, Language},
    plan::Plan,
    project::SOLUTION,
};

/// Gradescope's images have an older Go than the starter code needs.
const INSTALL_GO: &str = "\
if ! command -v go; then
    curl --silent --show-error --fail --location https://go.dev/dl/go1.27.5.linux-amd64.tar.gz | tar -xz -C /usr/local
fi
";

/// The settings of one assignment.
pub(super) struct Assignment<'a> {
    pub(super) lab: &'a Lab,
    /// The words of `--part`.
    pub(super) parts: &'a [String],
    pub(super) secret: Option<&'a str>,
    pub(super) reveal: Reveal,
    /// The language of an open lab.
    pub(super) language: Language,
}

impl Assignment<'_> {
    pub(super) fn file_name(&self) -> String {
        format!("{}.zip", [std::slice::from_ref(&self.lab.name), self.parts].concat().join("-"))
    }

    /// Returns the bytes of the zip file.
    pub(super) fn autograder(&self, checkout: &Checkout) -> Result<Vec<u8>> {
        let (mut texts, needs) = program::package(checkout, self.lab.is_open)?;
        let library = needs.library(checkout)?;
        texts.insert("Cargo.toml".into(), root_manifest(&needs, &library, &[]));
        texts.extend(pinned_versions(checkout)?);
        texts.extend(self.scripts(checkout)?);
        texts.insert("plan.toml".into(), Plan::text_for(self.lab));
        texts.extend(self.secret.map(|secret| ("secret".into(), secret.into())));
        let mut files: BTreeMap<String, Vec<u8>> =
            library.files().map(|(path, bytes)| (format!("{LIBRARY}/{path}"), bytes.into())).collect();
        if self.lab.is_open {
            // A submission to an open lab can read the autograder, so that has no solution.
            texts.extend(program::open_lab(checkout, self.lab, false)?);
        } else {
            let project = Project::cut(checkout, self.lab)?.for_grading();
            texts.insert(format!("example/{SOLUTION}"), project.solution(Bodies::Reference)?);
            texts.extend(project.spec.iter().map(|it| (format!("example/{}", it.path), it.solution.clone())));
            for path in inputs(checkout, &project)? {
                let original = checkout.root().join(&path);
                files.insert(
                    format!("{}/{path}", program::LABS),
                    fs::read(&original).map_err(Error::at(&original))?,
                );
            }
        }
        files.extend(texts.into_iter().map(|(path, text)| (path, text.into())));
        archive::zipped(&files).map_err(Error::at(self.file_name()))
    }

    fn scripts(&self, checkout: &Checkout) -> Result<Files> {
        // `Lab::only` has found each word in the name of a part, so the shell can read no word as code.
        let parts: String = self.parts.iter().map(|word| format!(" --part '{word}'")).collect();
        let reveal = self.reveal.to_possible_value().unwrap_or_default();
        let common = include_str!("../../template/gradescope/common.sh")
            .replace("RUST_VERSION", &checkout.rust_version()?)
            .replace(
                "ARGUMENTS",
                &format!("--lab {} --reveal-secret {}{parts}", self.lab.name, reveal.get_name()),
            );
        // The starter code of an open lab loses points, and the solution of another lab must not.
        let (example, exit_code) = match self.lab.is_open {
            true => (format!("{}/{OPEN}/empty/{:?}", program::LABS, self.language).to_lowercase(), "1"),
            false => ("example".into(), "0"),
        };
        let needs_go = self.lab.is_open && self.language == Language::Go;
        let setup = include_str!("../../template/gradescope/setup.sh")
            .replace("INSTALL_GO\n", if needs_go { INSTALL_GO } else { "" })
            .replace("EXAMPLE", &example)
            .replace("EXPECTED", exit_code);
        let run = include_str!("../../template/gradescope/run_autograder").to_owned();
        let scripts = [("common.sh", common), ("setup.sh", setup), ("run_autograder", run)];
        // Git may have checked the templates out with the line ends of Windows.
        Ok(scripts.map(|(name, text)| (name.into(), text.replace("\r\n", "\n"))).into())
    }
}

/// Returns the paths of the checkout's files that a project is made from.
fn inputs(checkout: &Checkout, project: &Project) -> Result<Vec<String>> {
    let lab = &project.lab;
    let (_, needs) = project.files("", Layout::Alone { git: None }, false)?;
    let mut paths: Vec<String> = needs.library(checkout)?.files().map(|(path, _)| path.to_owned()).collect();
    paths.extend(["Cargo.toml".into(), giveaways::FILE.into()]);
    paths.extend(pinned_versions(checkout)?.into_keys());
    paths.extend(checkout.files(&format!("{COURSES}/{}", lab.name), &|_| true)?.into_keys());
    for folder in &lab.crates {
        paths.push(format!("{folder}/Cargo.toml"));
        paths.extend(checkout.sources(&format!("{folder}/src"))?.into_keys());
    }
    if lab.whole_node {
        paths.extend(checkout.sources(crate::whole_node::SHARED)?.into_keys());
    }
    paths.extend(lab.borrows.iter().chain(lab.plant.iter().map(|plant| &plant.file)).cloned());
    Ok(paths)
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use synod_tests_child::Program;

    use super::*;
    use crate::project::write_all;

    #[test]
    #[ignore = "slow"]
    fn only_a_finished_grading_leaves_results() {
        let checkout = Checkout::open(None).unwrap();
        let lab = &checkout.lab("ping").unwrap();
        let assignment = Assignment {
            lab,
            parts: &["pong".into()],
            secret: None,
            reveal: Reveal::AtOnce,
            language: Language::Python,
        };
        let temporary = tempfile::tempdir().unwrap();
        let root = temporary.path();
        write_all(&root.join("source"), assignment.scripts(&checkout).unwrap(), None).unwrap();
        for (grader, expected) in [
            (
                "echo \"$SYNOD_SECRET: $4 $5 $6 $7 $8 $9\"; exit 1",
                Some("a b: --lab ping --reveal-secret at-once --part pong\n"),
            ),
            ("echo half; exit 10", None),
            ("exit 1", None),
            ("echo 'after a SIGKILL'; exit 1", Some("after a SIGKILL\n")),
            ("echo half; kill -9 $$", None),
        ] {
            let program = "build/grader/debug/synod";
            let files = [
                (program, &*format!("#!/bin/sh\n{grader}\n")),
                ("source/secret", "a b"),
                ("results/stdout", ""),
            ]
            .map(|(path, text)| (path.to_owned(), text.to_owned()));
            write_all(root, files.into(), None).unwrap();
            fs::set_permissions(root.join(program), fs::Permissions::from_mode(0o700)).unwrap();
            let ended =
                Program::new("bash").arg(root.join("source/run_autograder")).env("AUTOGRADER", root).output();
            let results = fs::read_to_string(root.join("results/results.json")).ok();
            assert_eq!(
                (ended.status.success(), results.as_deref()),
                (expected.is_some(), expected),
                "{grader}"
            );
        }
    }

    #[test]
    #[ignore = "slow"]
    fn an_autograder_has_all_that_its_lab_is_cut_from() {
        let checkout = Checkout::open(None).unwrap();
        // The first lab has planted bugs and borrowed files, the second a crate with blanked functions, the
        // third a TLA+ module, and the fourth a shared judge.
        for name in ["raft-spec", "overload", "lease-lock", "paxos-project"] {
            let cut = |checkout: &Checkout| Project::cut(checkout, &checkout.lab(name).unwrap()).unwrap();
            let project = cut(&checkout);
            let temporary = tempfile::tempdir().unwrap();
            for path in inputs(&checkout, &project).unwrap() {
                let copy = temporary.path().join(&path);
                fs::create_dir_all(copy.parent().unwrap()).unwrap();
                fs::copy(checkout.root().join(path), copy).unwrap();
            }
            let again = cut(&Checkout::exported(temporary.path().into()));
            assert!(again.sources() == project.sources(), "{name}");
            again.write(&temporary.path().join("project")).unwrap();
        }
    }
}

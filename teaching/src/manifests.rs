//! The manifests of a student's project: that of each given crate, of the grader, and of the student's own.
use std::hash::Hasher;

use fnv::FnvHasher;
use synod_teaching_sources::{Dependency, Library, Origin, Workspace};
use toml::{Table, Value};

use crate::{Checkout, Lab, Result, checkout::Files, giveaways::Giveaways, hints, source, whole_node};

/// The folder of a project that has its copy of Synod's library.
pub(crate) const LIBRARY: &str = "given/synod";

/// A crate that the project has a copy of.
#[derive(Clone, Debug)]
pub(crate) struct Given {
    /// The name by which other crates depend on it: `synod-raft`.
    pub(crate) name: String,
    /// The folder of its `lib.rs` in the checkout.
    pub(crate) sources: String,
    /// Its folder in the project.
    pub(crate) folder: String,
    dependencies: Table,
}

impl Given {
    /// Returns the crates that the lab names, and then the lab's own if it has one.
    pub(crate) fn all(checkout: &Checkout, lab: &Lab) -> Result<Vec<Given>> {
        let mut all = Vec::new();
        for folder in &lab.crates {
            let mut manifest = table(checkout, lab, &format!("{folder}/Cargo.toml"))?;
            let Some(Value::Table(dependencies)) = manifest.remove("dependencies") else {
                return Err(lab.wrong(format!("`crates` names {folder}, which has no [dependencies]")));
            };
            let short = folder.trim_start_matches("subjects/").replace('/', "-");
            let name = format!("synod-{short}");
            let sources = format!("{folder}/src");
            all.push(Given { name, sources, folder: format!("given/{short}"), dependencies });
        }
        let sources = format!("teaching/courses/{}/reference", lab.name);
        if checkout.root().join(&sources).is_dir() {
            let dependencies = workspace_dependencies(common(lab, &all).chain(["serde"]));
            all.push(Given {
                name: lab.name.clone(),
                sources,
                folder: format!("given/{}", lab.name),
                dependencies,
            });
        }
        Ok(all)
    }

    /// Its name in code.
    pub(crate) fn library(&self) -> String {
        self.name.replace('-', "_")
    }

    /// Its package has another name than the original, which the grader may depend on too.
    fn package(&self) -> String {
        self.folder.replace('/', "-")
    }
}

/// Returns the dependencies that the student's code, the lab's own crate and the grader share.
fn common<'a>(lab: &'a Lab, given: &'a [Given]) -> impl Iterator<Item = &'a str> {
    given
        .iter()
        .map(|it| it.name.as_str())
        .chain(lab.uses.iter().map(String::as_str))
        .chain(["synod-protocol"])
}

const JUDGE_DEPENDENCIES: [&str; 7] = [
    "synod-teaching-judge",
    "synod-lab",
    "synod-simulator",
    "synod-model-check",
    "synod-linearizability",
    "serde",
    "serde_json",
];

/// Only the grader of a TLA+ module gets these. The student's crate must not, because they can read files.
const SPEC_DEPENDENCIES: [&str; 2] = ["synod-tla", "tempfile"];

/// The crates in which a sweep spends its time, besides the project's own. Optimising all crates would take
/// 50 % longer.
const HOT: [&str; 5] =
    ["synod-kv", "synod-model-check", "synod-protocol", "synod-simulator", "synod-teaching-pointer"];

/// The place of a project: alone, or among others.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Layout<'a> {
    /// The project is a workspace of its own. With the URL of a repository, it depends on that, and has no
    /// copy of the library.
    Alone { git: Option<&'a str> },
    /// The project is a folder of an exported repository, which has the workspace and the library.
    Member,
}

impl Layout<'_> {
    /// Returns the name of a lab's package, which must be unique in its workspace.
    fn package(self, lab: &Lab, name: &str) -> String {
        match self {
            Layout::Alone { .. } => name.to_owned(),
            Layout::Member => format!("{}-{name}", lab.name),
        }
    }
}

/// The needs of some packages, which the workspace around them has to meet.
#[derive(Debug, Default)]
pub(crate) struct Needs {
    /// The folders of the members that no other member depends on.
    pub(crate) members: Vec<String>,
    /// The folders that are workspaces of their own, besides the library.
    pub(crate) excluded: Vec<String>,
    /// Lines for `[profile.dev.package]`.
    pub(crate) profiles: String,
    /// Whether a student writes a whole node. Only such a judge checks histories for long.
    pub(crate) has_whole_node: bool,
    pub(crate) dependencies: Vec<Dependency>,
}

impl Needs {
    pub(crate) fn add(&mut self, other: Needs) {
        self.members.extend(other.members);
        self.excluded.extend(other.excluded);
        self.profiles += &other.profiles;
        self.has_whole_node |= other.has_whole_node;
        self.dependencies.extend(other.dependencies);
    }

    /// Returns the crates of Synod that the packages depend on.
    pub(crate) fn library(&self, checkout: &Checkout) -> Result<Library> {
        Ok(Library::edited(&Workspace::read(checkout.root())?, &self.dependencies, &blanked(checkout)?)?)
    }

    /// Returns the tables of the workspace's root manifest.
    pub(crate) fn workspace(&self, library: Option<&Library>) -> String {
        // Cargo warns of a profile for a package that the workspace does not have.
        let checker = self.has_whole_node.then_some("synod-linearizability-core");
        let hot = HOT
            .into_iter()
            .chain(checker)
            .filter(|name| library.is_none_or(|library| library.has_package(name)));
        let mut hot: String = hot
            .map(|name| {
                format!("{name} = {{ opt-level = 1, codegen-units = 1, debug-assertions = false }}\n")
            })
            .collect();
        if library.is_some_and(|library| library.has_package("synod-tla")) {
            // The standard library's checks would slow the TLA+ evaluator down.
            hot += "synod-tla.debug-assertions = false\n";
        }
        let excluded: Vec<&str> =
            [LIBRARY].into_iter().chain(self.excluded.iter().map(String::as_str)).collect();
        include_str!("../template/workspace.toml")
            .replace("MEMBERS", &format!("{:?}", self.members))
            .replace("EXCLUDED", &format!("{excluded:?}"))
            .replace("HOT\n", &(hot + &self.profiles))
    }
}

/// The settings of Cargo at the root of a workspace.
pub(crate) const CONFIG: &str = include_str!("../template/config.toml");

/// Returns the manifests and the aliases of a project, without its workspace. No other project has the same
/// `identity`.
pub(crate) fn manifests(
    checkout: &Checkout,
    lab: &Lab,
    given: &[Given],
    identity: u64,
    layout: Layout<'_>,
    has_program: bool,
) -> Result<(Files, Needs)> {
    let named = |name: &str| layout.package(lab, name);
    let (git, folder, to_workspace) = match layout {
        Layout::Alone { git } => (git, String::new(), ""),
        Layout::Member => (None, format!("{}/", lab.name), "../"),
    };
    let workspace = Workspace::read(checkout.root())?;
    let mut needed = Vec::new();
    // Formats the dependencies of a manifest, and collects those that the library must have. `up` leads from
    // it to the project's root.
    let mut lines = |dependencies: &Table, up: &str| -> Result<String> {
        let library = format!("{up}{to_workspace}{LIBRARY}/");
        let line = |(name, own): (&String, &Value)| {
            if let Some(it) = given.iter().find(|it| it.name == *name) {
                return Ok(format!(
                    "{name} = {{ path = \"{up}{}\", package = \"{}\" }}\n",
                    it.folder,
                    named(&it.package())
                ));
            }
            let dependency =
                workspace.dependency("", name, own).map_err(|error| lab.wrong(error.source.to_string()))?;
            let line = dependency.line(git.map_or(Origin::Copy(&library), Origin::Git));
            needed.push(dependency);
            Ok(line)
        };
        dependencies.iter().map(line).collect()
    };
    // Projects that share a target folder would share the builds of packages with equal names and versions,
    // and Cargo could take the solution of one for that of another.
    let version = format!("0.1.0+{identity:016x}");
    let package = |name: &str| {
        format!(
            "[package]\nname = \"{name}\"\nversion = \"{version}\"\nedition = \"2024\"\npublish = false\n"
        )
    };
    // A crate keeps its name in every layout, because feedback can name its types.
    let library = |name: &str| match layout {
        Layout::Alone { .. } => package(name),
        Layout::Member => {
            format!("{}\n[lib]\nname = \"{}\"\n", package(&named(name)), name.replace('-', "_"))
        }
    };
    let judge = |path: &str| format!("judge = {{ path = \"{path}\", package = \"{}\" }}\n", named("judge"));
    let mut files = Files::new();
    for it in given {
        let mut dependencies = it.dependencies.clone();
        dependencies.extend(workspace_dependencies(["synod-teaching-pointer"]));
        // The grader turns `std` on anyway. With `alloc` beside it, this lab would not share its build of the
        // library with the others.
        let features =
            dependencies.get_mut("serde_json").and_then(|it| it.get_mut("features")?.as_array_mut());
        for feature in features.into_iter().flatten().filter(|it| it.as_str() == Some("alloc")) {
            *feature = "std".into();
        }
        let package = library(&it.package());
        let dependencies = lines(&dependencies, "../../")?;
        let lints = "# What only the student's functions use looks unused here.\n[lints.rust]\nwarnings = \"allow\"\n";
        files.insert(
            format!("{}/Cargo.toml", it.folder),
            format!("{package}\n[dependencies]\n{dependencies}\n{lints}"),
        );
    }
    let for_spec = lab.spec.iter().flat_map(|_| SPEC_DEPENDENCIES);
    let judge_dependencies = lines(
        &workspace_dependencies(common(lab, given).chain(JUDGE_DEPENDENCIES).chain(for_spec)),
        "../../",
    )?;
    files.insert(
        "given/judge/Cargo.toml".into(),
        format!("{}\n[dependencies]\n{judge_dependencies}", library("judge")),
    );
    // A whole node is written against the given crate alone, which leaves out the library's table of calls.
    let of_student = match lab.whole_node {
        true => workspace_dependencies(given.iter().map(|it| it.name.as_str())),
        false => workspace_dependencies(common(lab, given)),
    };
    let mut aliases = format!(
        "# `cargo lab hint` and `cargo lab status` are a small program of this project, so they need no Synod on the machine.\n\
         [alias]\nlab = \"run --quiet --package {} --\"\n",
        named("cargo-lab")
    );
    let mut members = vec![format!("{folder}{}", hints::PROGRAM)];
    if has_program {
        let facade: Table = toml::toml! { synod = { workspace = true, features = ["nodes"] } };
        let own = format!("{}my-{} = {{ path = \"../..\" }}\n", judge("../judge"), lab.name);
        let name = named("program");
        let manifest = format!("{}\n[dependencies]\n{own}{}", package(&name), lines(&facade, "../../")?);
        files.insert(format!("{}/Cargo.toml", whole_node::PROGRAM), manifest);
        aliases += &format!("synod = \"run --package {name} --\"\n");
        members.push(format!("{folder}{}", whole_node::PROGRAM));
    }
    let manifest = include_str!("../template/manifest.toml")
        .replace("[package]\n", &package(&format!("my-{}", lab.name)))
        .replace("LAB", &lab.name)
        .replace("DEPENDENCIES\n", &lines(&of_student, "")?)
        .replace("JUDGE\n", &judge("given/judge"))
        .replace("HARNESS\n", &lines(&workspace_dependencies(["synod-teaching-judge", "proc-macro2"]), "")?);
    files.insert("Cargo.toml".into(), manifest);
    files.insert(format!("{}/Cargo.toml", hints::PROGRAM), package(&named("cargo-lab")));
    files.insert(".cargo/config.toml".into(), aliases);
    // The tests of a whole node take twice as long at level 1, which inlines few methods of a `BTreeMap`. In a
    // small lab, the build takes longer than the tests.
    let (level, of_judge) =
        if lab.whole_node { (2, ", codegen-units = 2, debug-assertions = false") } else { (1, "") };
    let mut profiles = format!(
        "my-{} = {{ opt-level = {level}, debug = \"line-tables-only\", incremental = true }}\n",
        lab.name
    );
    profiles += &format!("{} = {{ opt-level = {level}{of_judge} }}\n", named("judge"));
    for it in given {
        profiles += &format!("{}.opt-level = 1\n", named(&it.package()));
    }
    Ok((
        files,
        Needs {
            members,
            excluded: Vec::new(),
            profiles,
            has_whole_node: lab.whole_node,
            dependencies: needed,
        },
    ))
}

/// Returns the files with which a workspace builds as the grader's does: they name the checkout's compiler
/// and versions of crates.
pub(crate) fn pinned_versions(checkout: &Checkout) -> Result<Files> {
    ["Cargo.lock", "rust-toolchain.toml"]
        .into_iter()
        .map(|name| Ok((name.into(), checkout.read(name)?)))
        .collect()
}

/// Returns the files of the library that would give away a lab's solution, without those bodies.
fn blanked(checkout: &Checkout) -> Result<Files> {
    let mut files = Files::new();
    for lab in checkout.labs()?.iter().filter(|lab| lab.blank_in_library) {
        for write in &lab.writes {
            let text = files.remove(&write.file).map_or_else(|| checkout.read(&write.file), Ok)?;
            let function =
                source::find(&text, &write.function, write.of.as_deref()).map_err(|why| lab.wrong(why))?;
            let body = source::as_body(
                &format!("unimplemented!(\"the lab `{}` asks for this\")", lab.name),
                function.indent,
            );
            files.insert(write.file.clone(), source::spliced(&text, vec![(function.body, body)]));
        }
    }
    let giveaways = Giveaways::read(checkout)?;
    giveaways.blank(&mut files)?;
    files.extend(giveaways.empty_modules());
    Ok(files)
}

/// Returns the lab that the manifest of a project names.
pub(crate) fn lab_of(manifest: &str) -> Option<String> {
    let manifest: Table = manifest.parse().ok()?;
    Some(manifest.get("package")?.get("metadata")?.get("synod")?.get("lab")?.as_str()?.to_owned())
}

fn table(checkout: &Checkout, lab: &Lab, path: &str) -> Result<Table> {
    checkout.read(path)?.parse().map_err(|error| lab.wrong(format!("{path}: {error}")))
}

fn workspace_dependencies<'a>(names: impl IntoIterator<Item = &'a str>) -> Table {
    let inherited = || Value::Table(Table::from_iter([("workspace".to_owned(), Value::Boolean(true))]));
    names.into_iter().map(|name| (name.to_owned(), inherited())).collect()
}

/// FNV-1a. The standard library's hash may change with its version, and seeds are derived from this one.
pub(crate) fn digest(text: &str) -> u64 {
    let mut hasher = FnvHasher::default();
    hasher.write(text.as_bytes());
    hasher.finish()
}

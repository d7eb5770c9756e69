//! Chooses the mutants of a run, by name or as a sample.
use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hash, Hasher},
    path::Path,
    process::Command,
};

use super::{
    catalog::{Detector, Kind, Mutant},
    options::Options,
};
use crate::command::Usage;

/// A mutant, and the detectors to try in turn. There is at least one.
pub(super) struct Chosen<'a> {
    pub(super) mutant: &'a Mutant,
    pub(super) detectors: Vec<&'a Detector>,
}

pub(super) fn named<'a>(all: &'a [Mutant], options: &Options) -> Result<Vec<Chosen<'a>>, Usage> {
    // `paxos` is an algorithm and a folder. The bare word means the algorithm, and `paxos/` means the folder.
    let has_name = |mutant: &Mutant, name: &str| {
        let is_algorithm = || all.iter().any(|it| it.algorithm == name);
        mutant.name == name
            || mutant.algorithm == name
            || (mutant.family == name.trim_end_matches('/') && !is_algorithm())
    };
    if let Some(name) = options.names.iter().find(|name| !all.iter().any(|it| has_name(it, name))) {
        let known = all.iter().flat_map(|it| [it.algorithm.clone(), format!("{}/", it.family)]);
        let known = Vec::from_iter(known.collect::<BTreeSet<_>>()).join(", ");
        return Err(Usage(format!(
            "`{name}` names no mutant. The algorithms and families are {known}; --list shows their mutants"
        )));
    }
    let mut chosen = Vec::new();
    for mutant in all {
        let is_wanted = |detector: &&Detector| {
            let kind = detector.kind();
            options.by.is_none_or(|by| by == kind)
                && (options.sample.is_none() || (mutant.in_ci && kind == Kind::Test))
        };
        let detectors = mutant.detectors.iter().filter(is_wanted).collect::<Vec<_>>();
        let is_named = options.names.is_empty() || options.names.iter().any(|name| has_name(mutant, name));
        if is_named && !detectors.is_empty() {
            chosen.push(Chosen { mutant, detectors });
        }
    }
    match chosen.is_empty() {
        true => Err(Usage("no mutant fits these options; --list without them shows the detectors".into())),
        false => Ok(chosen),
    }
}

/// Draws one mutant, and adds others that need the same build, because the first build costs more than the
/// mutants do.
pub(super) fn sample<'a>(mut pool: Vec<Chosen<'a>>, size: usize, rotation: &str) -> Vec<Chosen<'a>> {
    pool.sort_by_cached_key(|it| {
        // Unlike the hasher of a `HashMap`, this one has no random key.
        let mut hasher = DefaultHasher::new();
        (rotation, &it.mutant.name).hash(&mut hasher);
        hasher.finish()
    });
    let build = pool.first().map(|it| it.detectors[0].build());
    pool.into_iter().filter(|it| Some(it.detectors[0].build()) == build).take(size).collect()
}

/// Returns the hash of the current commit, or `0` in a source archive.
pub(super) fn commit(root: &Path) -> String {
    let git = Command::new("git").args(["rev-parse", "HEAD"]).current_dir(root).output();
    let hash = git.ok().filter(|git| git.status.success()).map(|git| git.stdout);
    hash.map_or("0".into(), |hash| String::from_utf8_lossy(&hash).chars().take(12).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{command::root, mutants::catalog};

    fn choose<'a>(all: &'a [Mutant], line: &str) -> Result<Vec<Chosen<'a>>, Usage> {
        named(all, &Options::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())?)
    }

    #[test]
    fn a_name_is_a_mutant_an_algorithm_or_a_family() {
        let all = catalog::read(root()).unwrap();
        let algorithms = |line| {
            let chosen = choose(&all, line).unwrap();
            Vec::from_iter(chosen.iter().map(|it| it.mutant.algorithm.as_str()).collect::<BTreeSet<_>>())
        };
        assert_eq!(algorithms("paxos"), ["paxos"]);
        assert_eq!(algorithms("paxos/"), ["multipaxos", "paxos"]);
        assert_eq!(algorithms("quorum"), ["abd", "dynamo", "hashing"]);
        assert_eq!(algorithms("2pc minority-quorum"), ["2pc", "raft"]);
        assert_eq!(algorithms("quorum --check"), ["abd", "dynamo"]);
        assert!(choose(&all, "raft paxso").is_err() && choose(&all, "link --by sweep").is_err());
    }

    #[test]
    fn samples_repeat_share_a_build_and_reach_the_whole_pool() {
        let all = catalog::read(root()).unwrap();
        let draw = |rotation: u32| {
            let drawn = sample(choose(&all, "--sample 3").unwrap(), 3, &rotation.to_string());
            let builds = drawn.iter().flat_map(|it| &it.detectors).map(|it| it.build());
            assert!(builds.collect::<BTreeSet<_>>().len() == 1 && drawn.len() <= 3);
            drawn.iter().map(|it| &it.mutant.name).collect::<Vec<_>>()
        };
        assert_eq!(draw(7), draw(7));
        let pool = all.iter().filter(|it| it.in_ci).map(|it| &it.name).collect::<BTreeSet<_>>();
        assert_eq!((0..1_000).flat_map(draw).collect::<BTreeSet<_>>(), pool);
    }
}

//! Checks the Merkle proofs against the test vectors of transparency-dev/merkle. Clone that repository from
//! GitHub, and run `cargo run -p synod-byzantine --example merkle_vectors -- ../merkle/testdata`. A hash of
//! the wrong length counts as refused.
use std::{error::Error, fs, path::Path, process::ExitCode};

use base64::{Engine, engine::general_purpose::STANDARD};
use serde::Deserialize;
use synod_byzantine::merkle::{Hash, verify_consistency, verify_inclusion};

type Fallible<T> = Result<T, Box<dyn Error>>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Case {
    #[serde(flatten)]
    claim: Claim,
    proof: Option<Vec<String>>,
    want_err: bool,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Claim {
    #[serde(rename_all = "camelCase")]
    Inclusion {
        leaf_idx: u64,
        tree_size: u64,
        leaf_hash: String,
        root: String,
    },
    Consistency {
        size1: u64,
        size2: u64,
        root1: String,
        root2: String,
    },
}

#[derive(Default)]
struct Counts {
    accepted: u32,
    refused: u32,
    /// These cases never reach the verifier, because a `Hash` always has 32 bytes.
    malformed: u32,
    mismatches: u32,
}

/// Decodes a hash, or returns `None` if it is not 32 bytes long.
fn hash(text: &str) -> Fallible<Option<Hash>> {
    Ok(STANDARD.decode(text)?.try_into().ok().map(Hash))
}

/// Some cases of consistency have short placeholders for roots, also a valid one. Hashing keeps equal
/// placeholders equal.
fn root_or_placeholder(text: &str) -> Fallible<Hash> {
    Ok(hash(text)?.unwrap_or_else(|| Hash::of(&[text.as_bytes()])))
}

/// Returns whether the proof verifies, or `None` if a hash has the wrong length.
fn verdict(case: &Case) -> Fallible<Option<bool>> {
    let proof: Fallible<Option<Vec<Hash>>> = case.proof.iter().flatten().map(|text| hash(text)).collect();
    let Some(proof) = proof? else { return Ok(None) };
    Ok(match &case.claim {
        Claim::Inclusion { leaf_idx, tree_size, leaf_hash, root } => hash(leaf_hash)?
            .zip(hash(root)?)
            .map(|(leaf, root)| verify_inclusion(leaf, *leaf_idx, *tree_size, &proof, root)),
        Claim::Consistency { size1, size2, root1, root2 } => {
            let old = root_or_placeholder(root1)?;
            let new = root_or_placeholder(root2)?;
            Some(verify_consistency(*size1, *size2, &proof, old, new))
        }
    })
}

/// Checks a file, or all files below a folder. A file that is not a test case is an error.
fn check(path: &Path, counts: &mut Counts) -> Fallible<()> {
    let at = |error: &dyn Error| format!("{}: {error}", path.display());
    if path.is_dir() {
        let mut entries = fs::read_dir(path).map_err(|error| at(&error))?;
        return entries.try_for_each(|entry| check(&entry?.path(), counts));
    }
    let bytes = fs::read(path).map_err(|error| at(&error))?;
    let case: Case = serde_json::from_slice(&bytes).map_err(|error| at(&error))?;
    match verdict(&case).map_err(|error| at(&*error))? {
        found if found.unwrap_or(false) == case.want_err => {
            eprintln!("{}: must be {}", path.display(), if case.want_err { "refused" } else { "accepted" });
            counts.mismatches += 1;
        }
        Some(true) => counts.accepted += 1,
        Some(false) => counts.refused += 1,
        None => counts.malformed += 1,
    }
    Ok(())
}

fn run() -> Fallible<()> {
    let folder =
        std::env::args_os().nth(1).ok_or("name the folder that holds inclusion/ and consistency/")?;
    let mut agrees = true;
    for kind in ["inclusion", "consistency"] {
        let path = Path::new(&folder).join(kind);
        let mut counts = Counts::default();
        check(&path, &mut counts)?;
        let Counts { accepted, refused, malformed, mismatches } = counts;
        let cases = accepted + refused + malformed + mismatches;
        if cases == 0 {
            return Err(format!("{} holds no case", path.display()).into());
        }
        println!(
            "{kind}: {cases} cases, {accepted} accepted, {refused} refused, {malformed} with a hash of the wrong length, {mismatches} mismatches"
        );
        agrees &= mismatches == 0;
    }
    if agrees { Ok(()) } else { Err("the verifiers disagree with the vectors".into()) }
}

fn main() -> ExitCode {
    run().inspect_err(|error| eprintln!("error: {error}")).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

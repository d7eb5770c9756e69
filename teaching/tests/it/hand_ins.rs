//! The grader finds a solution in what learning platforms export. Nothing is built here.
use std::fs;

use flate2::{Compression, write::GzEncoder};
use insta::assert_snapshot;
use synod_teaching::{Bodies, Checkout, Project, Submission};

use crate::{Files, folder, zip};

const SOLUTION: &[u8] = b"fn solved() {}";
/// The rules refuse this text, so a test notices if it is taken for the solution.
const OTHER: &[u8] = b"mod other;";
const PING: &[u8] = b"package.metadata.synod.lab = 'ping'";
const SWIM: &[u8] = b"package.metadata.synod.lab = 'swim'";

fn tar_gz(files: Files<'_>) -> Vec<u8> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (name, content) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, format!("./{name}"), *content).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap()
}

fn ping() -> Project {
    let checkout = Checkout::open(None).unwrap();
    Project::cut(&checkout, &checkout.lab("ping").unwrap()).unwrap()
}

/// Reads a folder with these files, and returns its notes or its problem.
fn read(test: &str, project: &Project, files: Files<'_>) -> Result<String, String> {
    let dir = folder(test);
    for (path, content) in files {
        fs::create_dir_all(dir.join(path).parent().unwrap()).unwrap();
        fs::write(dir.join(path), content).unwrap();
    }
    let submission = Submission::read(&dir, project);
    submission.problem().map_or(Ok(submission.notes().join("\n")), |why| Err(why.to_owned()))
}

#[test]
fn a_nested_zipped_or_renamed_solution_is_graded_with_a_note() {
    let project = zip(&[
        ("p/other.rs", OTHER),
        ("__MACOSX/p/src/solution.rs", OTHER),
        ("p\\src\\solution.rs", SOLUTION),
    ]);
    let twice = zip(&[("inner.zip", &project)]);
    let escapes = zip(&[("../../solution.rs", SOLUTION)]);
    let cases: [(Files<'_>, &str); 8] = [
        (
            &[("paxos/src/solution.rs", SOLUTION), ("paxos/target/solution.rs", OTHER)],
            "paxos/src/solution.rs",
        ),
        (&[("solution-1.rs", SOLUTION), ("old/helpers.rs", OTHER)], "solution-1.rs"),
        (&[("Solution.rs.txt", SOLUTION)], "Solution.rs.txt"),
        (&[("ada.rs", SOLUTION), ("report.pdf", OTHER)], "ada.rs"),
        (&[("a/solution.rs", SOLUTION), ("b/solution.rs", SOLUTION)], "a/solution.rs"),
        (&[("paxos.zip", &project)], "paxos.zip/p/src/solution.rs"),
        (&[("outer.zip", &twice)], "outer.zip/inner.zip/p/src/solution.rs"),
        (&[("a.zip", &escapes)], "a.zip/solution.rs"),
    ];
    let ping = ping();
    for (files, path) in cases {
        assert_eq!(read("found", &ping, files), Ok(format!("{path} was graded as src/solution.rs")));
    }
}

#[test]
fn the_file_that_cargo_builds_is_graded_in_each_form_of_a_hand_in() {
    let workspace = &b"workspace.members = ['two']"[..];
    let repositories: [Files<'_>; 3] = [
        &[("Cargo.toml", SWIM), ("src/solution.rs", OTHER), ("two/tests/lab.rs", OTHER)],
        &[("solution.rs", OTHER), ("two/old/Cargo.toml", PING), ("two/old/src/solution.rs", OTHER)],
        &[("Cargo.toml", workspace), ("copy/Cargo.toml", PING), ("copy/src/solution.rs", OTHER)],
    ];
    let ping = ping();
    let notes = repositories.map(|others| {
        let files = [others, &[("two/Cargo.toml", PING), ("two/src/solution.rs", SOLUTION)]].concat();
        let notes = read("several", &ping, &files).unwrap();
        for (name, archive) in [("a.zip", zip(&files)), ("a.tar.gz", tar_gz(&files))] {
            let packed = read("several", &ping, &[(name, &archive)]).unwrap();
            assert_eq!(packed.replace(&format!("{name}/"), ""), notes);
        }
        notes
    });
    assert_snapshot!(notes.join("\n\n"), @"
    two/src/solution.rs was graded as src/solution.rs
    tests/lab.rs differs from the lab's, and the lab's was used

    two/src/solution.rs was graded as src/solution.rs
    these files differ from it, and were not graded: solution.rs, two/old/src/solution.rs

    two/src/solution.rs was graded as src/solution.rs
    these files differ from it, and were not graded: copy/src/solution.rs
    ");
}

#[test]
fn a_file_in_utf_16_is_read_like_one_in_utf_8_and_one_in_latin_1_is_refused() {
    let ping = ping();
    let text = "// Größe\r\nmod größe;";
    let utf16 =
        |text: &str, bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
    let marked = format!("\u{feff}{text}");
    let latin_1: Vec<u8> = text.chars().map(|it| it as u8).collect();
    let problem = read("encodings", &ping, &[("solution.rs", &latin_1)]).unwrap_err();
    assert_snapshot!(problem, @"solution.rs: line 1: invalid UTF-8; save the file as UTF-8");

    for bytes in [utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes), marked.into_bytes()] {
        let problem = read("encodings", &ping, &[("solution.rs", &bytes)]).unwrap_err();
        insta::allow_duplicates! {
            assert_snapshot!(problem, @"src/solution.rs:2: a solution may not have the word `mod`: it may use only its arguments, `core` and `alloc`. Put unit tests into `#[cfg(test)] mod tests { … }` at the top level of the file");
        }
    }
}

#[test]
fn a_hand_in_without_one_readable_solution_gets_the_reason() {
    let bomb = zip(&[("solution.rs", &vec![b' '; 1 << 20])]);
    let mut damaged = zip(&[("solution.rs", SOLUTION)]);
    damaged[45] ^= 1;
    // All files are whole, and only the checksum is missing.
    let whole = tar_gz(&[("solution.rs", SOLUTION)]);
    let cut = &whole[..whole.len() - 8];
    let cases: [Files<'_>; 8] = [
        &[],
        &[("paxos.rar", OTHER)],
        &[("paxos.zip", OTHER)],
        &[("solution-1.rs", SOLUTION), ("solution-2.rs", OTHER)],
        &[("a/Cargo.toml", SWIM), ("b/Cargo.toml", SWIM)],
        &[("a.zip", &bomb)],
        &[("a.zip", &damaged)],
        &[("a.tgz", cut)],
    ];
    let ping = ping();
    assert_snapshot!(cases.map(|files| read("missing", &ping, files).unwrap_err()).join("\n"), @"
    there is no file src/solution.rs
    there is no file src/solution.rs; found: paxos.rar is in a format that the grader cannot unpack; use .zip or .tar.gz
    there is no file src/solution.rs; found: paxos.zip is damaged or encrypted (invalid Zip archive: Could not find EOCD); pack it again
    several files could be the solution, and they differ: solution-1.rs, solution-2.rs. Keep one
    it has no project of the lab ping, only projects of swim, swim
    a.zip/solution.rs is larger than 256 KiB
    there is no file src/solution.rs; found: a.zip is damaged or encrypted (Invalid checksum); pack it again
    there is no file src/solution.rs; found: a.tgz is damaged or encrypted (unexpected end of file); pack it again
    ");
}

#[test]
fn the_starter_code_is_not_graded_in_place_of_another_file() {
    let ping = ping();
    let starter = ping.solution(Bodies::Todo).unwrap();
    let project = [("Cargo.toml", PING), ("src/solution.rs", starter.as_bytes())];
    assert_eq!(read("starter", &ping, &project), Ok(String::new()));

    let problem = read("starter", &ping, &[project[0], project[1], ("solution-1.rs", SOLUTION)]).unwrap_err();
    assert_snapshot!(problem, @"src/solution.rs is the starter code, and the solution may be solution-1.rs. Keep one");
}

#[test]
fn no_damage_to_a_zip_file_causes_a_panic_or_another_solution() {
    let ping = ping();
    let dir = folder("damaged");
    let whole = zip(&[("solution.rs", SOLUTION)]);
    let mut refused = 0;
    for offset in 0..whole.len() {
        let mut changed = whole.clone();
        changed[offset] ^= 0xff;
        for archive in [&changed, &whole[..offset]] {
            fs::write(dir.join("a.zip"), archive).unwrap();
            let submission = Submission::read(&dir.join("a.zip"), &ping);
            // The rules never get to see a damaged text.
            assert!(submission.problem().is_none_or(|why| !why.contains("does not compile")));
            refused += usize::from(submission.problem().is_some());
        }
    }
    assert!(refused > whole.len(), "{refused}");
}

#[test]
fn a_lab_with_a_tla_module_needs_both_files() {
    let checkout = Checkout::open(None).unwrap();
    let project = Project::cut(&checkout, &checkout.lab("lease-lock").unwrap()).unwrap();
    let rust = ("solution.rs", SOLUTION);
    let zipped = zip(&[("Try.tla", b"a"), ("lease (1).tla.txt", b"b")]);
    let cases: [Files<'_>; 6] = [
        &[rust, ("Lease.tla", b"a")],
        &[rust, ("a.zip", &zipped)],
        &[rust, ("a/Lease.tla", b"a"), ("b/Lease.tla", b"b")],
        &[rust, ("src/Lease.tla", b"")],
        &[rust],
        &[("Lease.tla", b"a")],
    ];
    let results = cases.map(|files| format!("{:?}", read("module", &project, files)));
    assert_snapshot!(results.join("\n"), @r#"
    Ok("")
    Ok("a.zip/lease (1).tla.txt was graded as src/Lease.tla\nthese files differ from it, and were not graded: a.zip/Try.tla")
    Err("several files could be the solution, and they differ: a/Lease.tla, b/Lease.tla. Keep one")
    Err("src/Lease.tla is empty; save the solution, and hand it in again")
    Err("there is no file src/Lease.tla; found: solution.rs")
    Err("there is no file src/solution.rs; found: Lease.tla")
    "#);
}

//! The grader finds a solution in what learning platforms export. Nothing is built here.
use std::{fs, io::Write};

use flate2::{Compression, Crc, write::DeflateEncoder};
use insta::assert_snapshot;
use synod_teaching::{Checkout, Project, Submission};

use crate::folder;

const SOLUTION: &[u8] = b"fn solved() {}";
/// The rules refuse this text, so a test notices if it is taken for the solution.
const OTHER: &[u8] = b"mod other;";
const PING: &[u8] = b"package.metadata.synod.lab = 'ping'";
const SWIM: &[u8] = b"package.metadata.synod.lab = 'swim'";

type Files<'a> = &'a [(&'a str, &'a [u8])];

/// Returns a zip archive of deflated files.
fn zip(files: Files<'_>) -> Vec<u8> {
    let mut archive = Vec::new();
    let mut directory = Vec::new();
    let short = |it: usize| (it as u16).to_le_bytes();
    let long = |it: usize| (it as u32).to_le_bytes();
    for (name, content) in files {
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
        let mut crc = Crc::new();
        encoder.write_all(content).unwrap();
        crc.update(content);
        let deflated = encoder.finish().unwrap();
        let sizes = [crc.sum().to_le_bytes(), long(deflated.len()), long(content.len())].concat();
        let fields = [&[20, 0, 0, 0, 8, 0, 0, 0, 0, 0][..], &sizes, &short(name.len()), &[0; 2]].concat();
        directory.extend(
            [b"PK\x01\x02\x14\x00", &fields[..], &[0; 10], &long(archive.len()), name.as_bytes()].concat(),
        );
        archive.extend([b"PK\x03\x04", &fields[..], name.as_bytes(), &deflated].concat());
    }
    let count = short(files.len());
    let size = long(directory.len());
    let start = long(archive.len());
    [&archive[..], &directory, b"PK\x05\x06\0\0\0\0", &count, &count, &size, &start, &[0; 2]].concat()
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
        ("p/src/lib.rs", OTHER),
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
        (&[("solution-1.rs", SOLUTION), ("helpers.rs", OTHER)], "solution-1.rs"),
        (&[("Solution.rs.txt", SOLUTION)], "Solution.rs.txt"),
        (&[("ada.rs", SOLUTION), ("report.pdf", OTHER)], "ada.rs"),
        (&[("a/solution.rs", SOLUTION), ("b/solution.rs", SOLUTION)], "a/solution.rs"),
        (&[("paxos.zip", &project)], "paxos.zip/p/src/solution.rs"),
        (&[("outer.zip", &twice)], "outer.zip/inner.zip/p/src/solution.rs"),
        (&[("a.zip", &escapes)], "a.zip/../../solution.rs"),
    ];
    let ping = ping();
    for (files, path) in cases {
        assert_eq!(read("found", &ping, files), Ok(format!("{path} was graded as src/solution.rs")));
    }
}

#[test]
fn the_manifests_of_a_repository_say_which_solution_is_meant() {
    let repository: Files<'_> = &[
        ("Cargo.toml", SWIM),
        ("src/solution.rs", OTHER),
        ("one/Cargo.toml", SWIM),
        ("one/src/solution.rs", OTHER),
        ("two/Cargo.toml", PING),
        ("two/src/solution.rs", SOLUTION),
        ("two/tests/lab.rs", OTHER),
    ];
    let notes = read("several", &ping(), repository).unwrap();
    assert_snapshot!(notes, @"
    two/src/solution.rs was graded as src/solution.rs
    tests/lab.rs differs from the lab's, and the lab's was used
    ");
    let notes = read("several", &ping(), &[("a.zip", &zip(repository))]);
    assert_eq!(notes.unwrap(), "a.zip/two/src/solution.rs was graded as src/solution.rs");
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
    // `zip -fz` puts this mark in place of the offset of the central directory.
    let mut zip64 = zip(&[("solution.rs", SOLUTION)]);
    let end = zip64.len();
    zip64[end - 6..end - 2].fill(0xff);
    let cases: [Files<'_>; 8] = [
        &[],
        &[("paxos.rar", OTHER)],
        &[("paxos.zip", OTHER)],
        &[("solution-1.rs", SOLUTION), ("solution-2.rs", OTHER)],
        &[("a/Cargo.toml", SWIM), ("b/Cargo.toml", SWIM)],
        &[("a.zip", &bomb)],
        &[("a.zip", &damaged)],
        &[("a.zip", &zip64)],
    ];
    let ping = ping();
    assert_snapshot!(cases.map(|files| read("missing", &ping, files).unwrap_err()).join("\n"), @"
    there is no file src/solution.rs
    there is no file src/solution.rs; found: paxos.rar
    there is no file src/solution.rs; found: paxos.zip is not a zip file, or is damaged
    several files could be the solution, and they differ: solution-1.rs, solution-2.rs. Keep one
    it has no project of the lab ping, only projects of swim, swim
    a.zip/solution.rs is larger than 256 KiB
    a.zip/solution.rs is damaged
    there is no file src/solution.rs; found: a.zip is in the Zip64 format: unpack it first
    ");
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
    Ok("a.zip/lease (1).tla.txt was graded as src/Lease.tla")
    Err("several files could be the solution, and they differ: a/Lease.tla, b/Lease.tla. Keep one")
    Err("src/Lease.tla is empty; save the solution, and hand it in again")
    Err("there is no file src/Lease.tla; found: solution.rs")
    Err("there is no file src/solution.rs; found: Lease.tla")
    "#);
}

//! Compressed files and standard input give the same result as plain text, and a truncated file is an error.
use std::{
    fs::{self, File},
    io::Write,
    path::Path,
};

use flate2::{Compression, write::GzEncoder};
use insta::assert_snapshot;
use ruzstd::encoding::{CompressionLevel, compress_to_vec};
use synod_mapreduce_files::{
    Options,
    jobs::{Sort, WordCount},
};
use synod_tests_child::{Program, redacted};

use crate::support::{Folder, WORKER, options, parts, run_job, text};

fn gzip(text: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(text).and_then(|()| packed.finish()).expect("it can be packed")
}

fn zstd(text: &[u8]) -> Vec<u8> {
    compress_to_vec(text, CompressionLevel::Fastest)
}

/// The names say nothing: packed files are known by their first bytes. Both formats may have several pieces,
/// one after the other.
#[test]
#[ignore = "slow"]
fn packed_files_are_unpacked() {
    let folder = Folder::new();
    let text = text(3 << 20);
    let plain = folder.write("plain", &text);
    run_job(&Sort, &options(&plain, folder.path("expected"))).expect("it is sorted");
    let expected = parts(&folder.path("expected")).concat();
    assert!(expected.len() >= text.len());

    let (half, rest) = text.split_at(text.len() / 2);
    // A frame that has to be skipped stands between the others.
    let skipped = [0x50, 0x2A, 0x4D, 0x18, 3, 0, 0, 0, 1, 2, 3];
    for (name, packed) in [
        ("gzip", [gzip(half), gzip(rest)].concat()),
        ("zstd", [zstd(half), skipped.to_vec(), zstd(rest)].concat()),
    ] {
        assert!(packed.len() < text.len() / 2);
        let out = folder.path(&format!("out-{name}"));
        let report =
            run_job(&Sort, &options(&folder.write(name, packed), out.clone())).expect("it is sorted");
        assert!(parts(&out).concat() == expected, "{name}");
        assert_eq!((report.maps, report.input_bytes), (4, text.len() as u64), "{name}");
    }
}

/// Any truncation is detected, and so is a changed byte at the end.
#[test]
#[ignore = "slow"]
fn a_packed_file_that_is_damaged_is_an_error() {
    let folder = Folder::new();
    let text = text(1 << 18);
    let mut errors = Vec::new();
    for (name, packed) in [("gzip", gzip(&text)), ("zstd", zstd(&text))] {
        let mut damaged: Vec<Vec<u8>> = [5, 12, packed.len() / 2, packed.len() - 5, packed.len() - 1]
            .map(|at| packed[..at].to_vec())
            .into();
        damaged.push(packed.clone());
        // Both end with a checksum; in gzip the length follows it.
        let at = if name == "gzip" { packed.len() - 5 } else { packed.len() - 1 };
        damaged[5][at] ^= 1;
        for damaged in damaged {
            let length = damaged.len();
            let out = folder.path("out");
            let error = run_job(&WordCount, &options(&folder.write(name, damaged), out.clone()));
            let error = error.expect_err("it is damaged").to_string();
            // The rest comes from the decoder.
            errors.push(redacted(error.split_once(", after ").expect("it has an offset").0));
            assert!(!out.exists(), "{length} of {} bytes: {error}", packed.len());
        }
    }
    errors.dedup();
    assert_snapshot!(errors.join("\n"), @"
    [dir]/gzip: its gzip data is truncated or damaged
    [dir]/zstd: its zstd data is truncated or damaged
    ");
}

/// The lines of standard input count, packed or not, together with those of files.
#[test]
#[ignore = "slow"]
fn standard_input_is_read() {
    let folder = Folder::new();
    let file = folder.write("file", "a\n");
    for (name, input) in
        [("plain", b"bb\nccc\ndd".to_vec()), ("gzip", gzip(b"bb\nccc\ndd")), ("empty", vec![])]
    {
        let stdin = File::open(folder.write(name, &input)).expect("it can be read");
        let out = folder.path(&format!("out-{name}"));
        let output = Program::new(WORKER).arg(&out).arg(Path::new("-")).arg(&file).stdin(stdin).output();
        let lines = if input.is_empty() { 1 } else { 4 };
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("{lines} lines, 0 skipped\n"), "{name}");
        let longest = parts(&out).concat().windows(8).any(|line| line == b"    3\t1\n");
        assert_eq!(longest, !input.is_empty(), "{name}");
        assert!(!fs::exists(out.join(".tasks")).expect("it can be seen"));
    }
    let twice = Options { inputs: vec!["-".into(), "-".into()], ..folder.options("file") };
    let error = run_job(&WordCount, &twice).expect_err("there is one");
    assert_snapshot!(error, @"standard input can be read only once");
}

//! Compressed files and standard input give the same result as plain text, and a truncated file is an error.
use std::{
    fs::{self, File},
    io::Write,
    path::Path,
};

use flate2::{
    Compression,
    write::{GzEncoder, ZlibEncoder},
};
use insta::assert_snapshot;
use ruzstd::encoding::{CompressionLevel, compress_to_vec};
use synod_mapreduce_files::{
    Options, Runner,
    jobs::{Sort, WordCount},
};
use synod_tests_child::{Program, redacted};

use crate::support::{Folder, WORKER, options, parts, run_job, text};

fn gzip(text: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(text).and_then(|()| packed.finish()).expect("it can be packed")
}

fn deflate(text: &[u8]) -> Vec<u8> {
    let mut packed = ZlibEncoder::new(Vec::new(), Compression::default());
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
    for (name, packed) in [("gzip", gzip(&text)), ("deflate", deflate(&text)), ("zstd", zstd(&text))] {
        let mut damaged: Vec<Vec<u8>> = [5, 12, packed.len() / 2, packed.len() - 5, packed.len() - 1]
            .map(|at| packed[..at].to_vec())
            .into();
        damaged.push(packed.clone());
        // All end with a checksum; in gzip the length follows it.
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
    [dir]/deflate: its deflate data is truncated or damaged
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
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("{lines} lines\n"), "{name}");
        let longest = parts(&out).concat().windows(8).any(|line| line == b"    3\t1\n");
        assert_eq!(longest, !input.is_empty(), "{name}");
        assert!(!fs::exists(out.join(".tasks")).expect("it can be seen"));
    }
    let twice = Options { inputs: vec!["-".into(), "-".into()], ..folder.options("file") };
    let error = run_job(&WordCount, &twice).expect_err("there is one");
    assert_snapshot!(error, @"standard input can be read only once");
}

#[test]
#[ignore = "slow"]
fn a_text_reads_alike_in_each_supported_form() {
    let folder = Folder::new();
    // The letters beyond U+FFFF take two units of UTF-16, and one of them lies across any boundary.
    let text = format!("{}\n{}\n", "a😀".repeat(20_000), "é".repeat(99));
    let bytes = text.as_bytes();
    let (half, rest) = bytes.split_at(bytes.len() / 2);
    let utf16 = |unit: fn(u16) -> [u8; 2]| format!("\u{feff}{text}").encode_utf16().flat_map(unit).collect();
    let skippable = vec![0x5A, 0x2A, 0x4D, 0x18, 1, 0, 0, 0, 7];
    let mut stored = ZlibEncoder::new(Vec::new(), Compression::none());
    stored.write_all(bytes).expect("it can be packed");

    let forms: [(&str, Vec<u8>); 10] = [
        ("part-00000.deflate", deflate(bytes)),
        ("stored.deflate", stored.finish().expect("it can be packed")),
        ("merged", [deflate(b""), deflate(half), deflate(rest)].concat()),
        ("padded", [gzip(half), vec![0; 9], gzip(rest), vec![0; 1 << 19]].concat()),
        ("skippable", [skippable, zstd(bytes)].concat()),
        ("twice", gzip(&gzip(bytes))),
        ("thrice", zstd(&deflate(&gzip(bytes)))),
        ("little", utf16(u16::to_le_bytes)),
        ("big", utf16(u16::to_be_bytes)),
        ("packed-little", gzip(&utf16(u16::to_le_bytes))),
    ];
    for (name, form) in forms {
        folder.write(name, form);
        let options = Options { out: folder.path(&format!("out-{name}")), ..folder.one_part(name) };
        run_job(&Sort, &options).unwrap_or_else(|error| panic!("{error}"));
        assert!(parts(&options.out) == [bytes], "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn joined_files_lose_each_byte_order_mark() {
    let folder = Folder::new();
    let text = "\u{feff}id\n";
    let utf16 = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<u8>>();
    folder.write("in/plain", text.repeat(2));
    folder.write("in/gzip", gzip(text.as_bytes()).repeat(2));
    folder.write("in/wide", utf16(u16::to_be_bytes).repeat(3));
    run_job(&WordCount, &folder.one_part("in")).expect("it is counted");
    assert_eq!(parts(&folder.path("out")), [b"id\t7\n"]);
}

#[test]
fn a_decoder_says_plainly_what_is_wrong() {
    let folder = Folder::new();
    let packed = zstd(&text(9_000));
    let inputs: [(&str, &[u8]); 5] = [
        ("long.zst", b"\x28\xB5\x2F\xFD\0\xA0\x11\0\0a\n"),
        ("dictionary.zst", b"\x28\xB5\x2F\xFD\x01\0\x07\x11\0\0a\n"),
        ("cut.zst", &packed[..packed.len() / 2]),
        ("invalid.zst", b"\x28\xB5\x2F\xFD\0\0\x17\0\0a\n"),
        ("cut.txt", b"\xFF\xFEa\0b"),
    ];
    let errors = inputs.map(|(name, bytes)| {
        folder.write(name, bytes);
        redacted(&run_job(&WordCount, &folder.options(name)).expect_err(name).to_string())
    });
    assert_snapshot!(errors.join("\n"), @"
    [dir]/long.zst: its zstd data needs a window of more than 128 MiB: give the text on standard input, `zstd -dc --long=31 FILE | … -`
    [dir]/dictionary.zst: its zstd data needs a dictionary: give the text on standard input, `zstd -dc -D DICTIONARY FILE | … -`
    [dir]/cut.zst: its zstd data is truncated or damaged, after 0 bytes of text: unexpected end of file
    [dir]/invalid.zst: its zstd data is truncated or damaged, after 0 bytes of text: a frame is invalid
    [dir]/cut.txt: its UTF-16 data is truncated or damaged, after 0 bytes of text: invalid UTF-16LE; save the file as UTF-8
    ");
}

#[test]
fn what_cannot_be_read_is_refused_by_name() {
    let folder = Folder::new();
    let inputs: [(&str, Vec<u8>); 12] = [
        ("part.snappy", b"\x09\x20an error\n".into()),
        ("part.lz4", b"\0\0\0\x09\0\0\0\x0A\x90an error\n".into()),
        ("part.lzo", b"\x89LZO\0\r\n\x1A\n".into()),
        ("raw.deflate", deflate(b"an error\n")[2..].into()),
        ("log.xz.gz", gzip(b"\xFD7zXZ\0")),
        ("noise", (0..=255).rev().skip(2).collect()),
        ("noise.gz", gzip(&(0..=255).collect::<Vec<u8>>())),
        ("tail.gz", [&gzip(b"a\n")[..], b"\0\0and a line of plain text\n"].concat()),
        ("deep", (0..9).fold(b"a\n".to_vec(), |text, _| gzip(&text))),
        ("mac", b"a\rb\r".into()),
        ("mac.gz", gzip(format!("{}\rb\r", "a".repeat(5_000)).as_bytes())),
        // The first bytes do not show that a compressed log was appended to a plain one.
        ("mixed", ["a\n".repeat(5_000).into_bytes(), gzip(b"b\n")].concat()),
    ];
    let errors = inputs.map(|(name, bytes)| {
        folder.write(name, bytes);
        redacted(&run_job(&WordCount, &folder.options(name)).expect_err(name).to_string())
    });
    assert_snapshot!(errors.join("\n"), @r"
    [dir]/part.snappy: it is compressed with snappy, but only gzip, deflate and zstd are supported: unpack it, or give the text on standard input, `hadoop fs -text FILE | … -`; --allow-binary reads its bytes as they are
    [dir]/part.lz4: it is compressed with lz4, but only gzip, deflate and zstd are supported: unpack it, or give the text on standard input, `hadoop fs -text FILE | … -`; --allow-binary reads its bytes as they are
    [dir]/part.lzo: it is compressed with lzop, but only gzip, deflate and zstd are supported: unpack it, or give the text on standard input, `lzop -dc FILE | … -`
    [dir]/raw.deflate: it is damaged, or is raw deflate without the zlib header that Hadoop writes: unpack it; --allow-binary reads its bytes as they are
    [dir]/log.xz.gz: inside its gzip data it is compressed with xz, but only gzip, deflate and zstd are supported: unpack both, the inner one with `xz -dc`
    [dir]/noise: it is binary data, and jobs read lines of text: convert it, or leave it out; --allow-binary reads its bytes as they are
    [dir]/noise.gz: it is binary data, and jobs read lines of text: convert it, or leave it out; --allow-binary reads its bytes as they are
    [dir]/tail.gz: its gzip data is truncated or damaged, after 0 bytes of text: invalid gzip header
    [dir]/deep: it is compressed more than 8 times: unpack it
    [dir]/mac: it has lines that end with a carriage return alone: `tr '\r' '\n' < FILE` converts it; --allow-binary reads its bytes as they are
    [dir]/mac.gz: it has lines that end with a carriage return alone: `tr '\r' '\n' < FILE` converts it; --allow-binary reads its bytes as they are
    [dir]/mixed: byte 10003 is NUL, so it seems to have binary data; --allow-binary reads its bytes as they are
    ");
}

#[test]
#[ignore = "slow"]
fn binary_data_is_read_on_request() {
    let bytes: Vec<u8> = (0..=255).collect();
    let folder = Folder::with_text(&bytes);
    let mut runner = Runner::new(folder.one_part("text"));
    runner.allows_binary = true;
    runner.run(&Sort, &mut |_| ()).expect("it is sorted");
    assert_eq!(parts(&folder.path("out")), [[&bytes[..], b"\n"].concat()]);
}

#[test]
fn carriage_returns_are_refused_only_as_line_ends() {
    let folder = Folder::new();
    let (unix, mac, long) = ("u\n".repeat(3_000), "m\r".repeat(4_000), "a".repeat(5_000));
    let texts = [
        ("a\rb".to_owned(), true),
        ("a\rb\rc\n".to_owned(), true),
        ("header\na\rb\r".to_owned(), true),
        (format!("header\n{mac}\n"), true),
        (format!("{unix}a\rb\r"), true),
        (format!("{mac}{unix}"), true),
        (format!("{unix}{mac}{mac}{unix}"), true),
        ("a\rb\n".to_owned(), false),
        ("a\nb\rc".to_owned(), false),
        (format!("a\r{long}\nb\n"), false),
        (format!("{long}\rb\nc\n"), false),
        ("1,\"a\rb\rc\"\r\n".repeat(999), false),
    ];
    for (nth, (text, is_refused)) in texts.into_iter().enumerate() {
        let options = options(&folder.write("text", text), folder.path(&format!("out-{nth}")));
        assert_eq!(run_job(&WordCount, &options).is_err(), is_refused, "text {nth}");
    }
}

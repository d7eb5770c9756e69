//! MapReduce jobs on files, with two worker processes. `scripts/bench-mapreduce` compares them with DuckDB,
//! polars and GNU sort.
use std::{cell::LazyCell, collections::BTreeMap, fs, io, path::Path};

use criterion::{Criterion, Throughput::BytesDecimal};
use synod_bench_mapreduce::{write_records, write_words};
use synod_mapreduce_files::{JOBS, Options, run};
use tempfile::{NamedTempFile, TempDir};

use crate::{cpu_time::CpuTime, group::Group};

const MEGABYTES: u64 = 10;

pub fn benches(criterion: &mut Criterion<CpuTime>) {
    let group = &mut Group::new(criterion, "mapreduce");
    job(
        group,
        "wordcount",
        |path| write_words(path, MEGABYTES),
        |input, output| {
            // Each part is sorted, but the words are spread over the parts by their hashes.
            sorted(output) == counted(input)
        },
    );
    job(
        group,
        "sort",
        |path| write_records(path, MEGABYTES * 10_000),
        |input, output| output.lines().eq(sorted(input)),
    );
}

fn job(
    group: &mut Group<'_>,
    name: &str,
    write: fn(&Path) -> io::Result<()>,
    is_right: fn(&str, &str) -> bool,
) {
    let program = *JOBS.iter().find(|job| job.name() == name).expect("the job is built in");
    let input = LazyCell::new(|| {
        let file = NamedTempFile::new().expect("TMPDIR is writable");
        write(file.path()).expect("TMPDIR has room for the input");
        file
    });
    let run = |out: &mut TempDir| {
        run(program, &Options::new([input.path()], out.path()), &mut |_| {}).expect("the job succeeds");
    };
    let check = |out: &TempDir| {
        let read = |path: &Path| fs::read_to_string(path).expect("the file is text");
        let output = ["part-00000", "part-00001"].map(|part| read(&out.path().join(part))).concat();
        assert!(is_right(&read(input.path()), &output), "the output of {name} is wrong");
    };
    let empty_folder = || TempDir::new().expect("TMPDIR is writable");
    group.bench_with_setup(
        &format!("{name}/synod"),
        BytesDecimal(MEGABYTES * 1_000_000),
        empty_folder,
        run,
        check,
    );
}

fn counted(text: &str) -> Vec<String> {
    let mut counts = BTreeMap::new();
    text.split_ascii_whitespace().for_each(|word| *counts.entry(word).or_insert(0_u64) += 1);
    counts.iter().map(|(word, count)| format!("{word}\t{count}")).collect()
}

fn sorted(text: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = text.lines().collect();
    lines.sort_unstable();
    lines
}

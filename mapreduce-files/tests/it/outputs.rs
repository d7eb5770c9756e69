//! Each job gives the same result as a short sequential program, however little memory there is.
use std::collections::{BTreeMap, BTreeSet};

use synod_mapreduce_files::{
    Options,
    jobs::{Grep, Index, Sort, WordCount},
};
use synod_tests_child::Program;

use crate::support::{Folder, WORKER, options, parts, run_job, text};

fn words(text: &[u8]) -> impl Iterator<Item = &str> {
    std::str::from_utf8(text).expect("it is ASCII").split_ascii_whitespace()
}

#[test]
#[ignore = "slow"]
fn words_are_counted() {
    let folder = Folder::new();
    let text = text(3 << 20);
    let input = folder.write("text", &text);
    let mut expected = BTreeMap::new();
    words(&text).for_each(|word| *expected.entry(word).or_insert(0) += 1);
    let expected: String = expected.iter().map(|(word, count)| format!("{word}\t{count}\n")).collect();
    // A megabyte has no room for all words, so there are spills.
    for (number, (memory, reducers, spills)) in
        [(1 << 20, 3, true), (64 << 20, 1, false)].into_iter().enumerate()
    {
        let out = folder.path(&format!("out-{number}"));
        let options = Options { memory, reducers: Some(reducers), ..options(&input, out.clone()) };
        let report = run_job(&WordCount, &options).expect("it is counted");
        let parts = parts(&out);
        assert_eq!(parts.len(), reducers as usize);
        assert!(
            parts
                .iter()
                .all(|part| part.split(|byte| *byte == b'\n').filter(|it| !it.is_empty()).is_sorted())
        );
        let mut lines: Vec<&str> = parts
            .iter()
            .flat_map(|part| std::str::from_utf8(part).expect("ASCII").split_inclusive('\n'))
            .collect();
        lines.sort_by_key(|line| line.split('\t').next());
        assert!(lines.concat() == expected, "with {memory} bytes");
        let counters = &report.finished.counters;
        assert_eq!(counters["spills"] > u64::from(report.maps), spills, "{counters:?}");
        assert_eq!(report.attempts, u64::from(report.maps + reducers));
    }
}

/// The parts of a sorted text, one after the other, are the text in order, with its repetitions.
#[test]
#[ignore = "slow"]
fn lines_are_sorted() {
    let text = text(2 << 20);
    let folder = Folder::with_text(&text);
    let options = Options { memory: 1 << 20, reducers: Some(4), ..folder.options("text") };
    run_job(&Sort, &options).expect("it is sorted");
    let mut lines: Vec<&[u8]> =
        text.strip_suffix(b"\n").unwrap_or(&text).split(|byte| *byte == b'\n').collect();
    lines.sort_unstable();
    let parts = parts(&options.out);
    assert!(parts.concat() == [&lines.join(&b'\n')[..], b"\n"].concat());
    let sizes: Vec<usize> = parts.iter().map(Vec::len).collect();
    assert!(sizes.iter().all(|size| *size > text.len() / 8), "the parts are about as large: {sizes:?}");
}

#[test]
#[ignore = "slow"]
fn lines_are_found_in_the_order_of_the_input() {
    let text = text(2 << 20);
    let folder = Folder::with_text(&text);
    let options = Options { argument: b"w77 ".to_vec(), ..folder.options("text") };
    run_job(&Grep, &options).expect("it is searched");
    let text = std::str::from_utf8(&text).expect("it is ASCII");
    let expected: String = text.split_inclusive('\n').filter(|line| line.contains("w77 ")).collect();
    assert!(expected.len() > 1_000);
    assert!(parts(&options.out) == [expected.into_bytes()]);
}

/// An input may be a folder. Small files share a split.
#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn words_are_indexed() {
    let folder = Folder::new();
    let mut expected = BTreeMap::<String, BTreeSet<String>>::new();
    for file in 0..20 {
        let text: String =
            (0..20).filter(|word| file % (word + 1) == 0).map(|word| format!("w{word:02} w00\r\n")).collect();
        let path = folder.write(&format!("texts/{file:02}"), &text).display().to_string();
        words(text.as_bytes()).for_each(|word| {
            expected.entry(word.into()).or_default().insert(path.clone());
        });
    }
    let options = folder.one_part("texts");
    let report = run_job(&Index, &options).expect("it is indexed");
    assert_eq!(report.maps, 1);
    let files = |files: &BTreeSet<String>| files.iter().cloned().collect::<Vec<_>>().join(" ");
    let expected: String = expected.iter().map(|(word, of)| format!("{word}\t{}\n", files(of))).collect();
    assert_eq!(String::from_utf8_lossy(&parts(&options.out).concat()), expected);
}

/// A job of one's own, as a program: the example of the README. By default, a line that makes its function
/// panic fails the job.
#[test]
#[ignore = "slow"]
fn lengths_are_counted() {
    let folder = Folder::with_text(format!("a\n{}\n", "x".repeat(70_000)));
    let run = || Program::new(WORKER).arg(folder.path("out")).arg(folder.path("text")).output();
    assert!(String::from_utf8_lossy(&run().stderr).contains("text:2: `map` panicked"));
    assert!(!folder.path("out").exists());

    folder.write("text", "a\nbb\ncc\n");
    assert_eq!(String::from_utf8_lossy(&run().stdout), "3 lines\n");
    let output = String::from_utf8(parts(&folder.path("out")).concat()).expect("it is ASCII");
    assert_eq!(BTreeSet::from_iter(output.lines()), ["    1\t1", "    2\t2"].into());
}

/// A combiner can see where a map task ends, so not even the number of tasks may differ.
#[test]
#[ignore = "slow"]
fn the_output_does_not_depend_on_the_workers() {
    let folder = Folder::with_text(format!("a b {}\n", "c".repeat(9_999)).repeat(600));
    let [one, three] = [1, 3].map(|workers| {
        let options = Options { workers, out: folder.path(&format!("{workers}")), ..folder.options("text") };
        (run_job(&WordCount, &options).expect("it is counted").maps, parts(&options.out))
    });
    assert!(one == three);
}

#[test]
#[ignore = "slow"]
fn nothing_comes_of_nothing() {
    let folder = Folder::with_text("");
    let report = run_job(&WordCount, &folder.options("text")).expect("it is counted");
    assert_eq!((report.maps, parts(&folder.path("out"))), (0, vec![vec![], vec![]]));
}

/// Names are told apart, and none ends a line.
#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn odd_names_are_escaped_in_an_index() {
    let folder = Folder::new();
    for name in ["a b", "a", "b\nc"] {
        folder.write(&format!("texts/{name}"), "word\n");
    }
    run_job(&Index, &folder.options("texts")).expect("it is indexed");
    let index = String::from_utf8_lossy(&parts(&folder.path("out")).concat()).into_owned();
    let folder = folder.path("texts").display().to_string();
    assert_eq!(index, format!("word\t{folder}/a {folder}/a\\ b {folder}/b\\nc\n"));
}

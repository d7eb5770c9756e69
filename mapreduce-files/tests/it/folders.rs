//! Folders as they are: with hidden files and links among the input, and with what a killed job has left
//! where the output goes.
//!
//! A running job keeps its temporary files and its lock in `out/.tasks`.
use std::{
    fs,
    os::unix::fs::symlink,
    process::Stdio,
    time::{Duration, Instant},
};

use insta::assert_snapshot;
use synod_mapreduce::Phase;
use synod_mapreduce_files::{Options, jobs::WordCount, run};
use synod_tests_child::{Program, redacted};

use crate::support::{Folder, WORKER, options, parts, run_job};

/// Hadoop and Spark put such files beside their output, which is often the next job's input.
#[test]
#[ignore = "slow"]
fn hidden_files_are_no_input() {
    let folder = Folder::new();
    for (name, text) in
        [("part-00000", "a\n"), ("_SUCCESS", ""), (".part-00000.crc", "crc"), ("_temporary/x", "b")]
    {
        folder.write(&format!("in/{name}"), text);
    }
    let count = |input: &str, out: &str| {
        let options = Options { reducers: Some(1), ..options(&folder.path(input), folder.path(out)) };
        let report = run_job(&WordCount, &options).expect("it is counted");
        (parts(&options.out).concat(), report.finished.counters.get("hidden_files").copied())
    };
    assert_eq!(count("in", "all"), (b"a\t1\n".to_vec(), Some(3)));
    // A hidden file is read if it is named explicitly.
    assert_eq!(count("in/.part-00000.crc", "one"), (b"crc\t1\n".to_vec(), None));
}

#[test]
#[ignore = "slow"]
fn each_file_counts_once_whatever_links_lead_to_it() {
    let folder = Folder::new();
    folder.write("in/b", "x\n");
    folder.write("in/z/c", "y\n");
    folder.write("elsewhere", "z\n");
    for (link, target) in
        [("a", "b"), ("round", "."), ("c", "z/c"), ("d", "../elsewhere"), ("e", "../elsewhere"), ("f", "z")]
    {
        symlink(target, folder.path("in").join(link)).expect("it can be made");
    }
    fs::hard_link(folder.path("in/b"), folder.path("in/g")).expect("it can be made");
    let options = folder.one_part("in");
    let report = run_job(&WordCount, &options).expect("it is counted");
    assert_eq!(parts(&options.out), [b"x\t1\ny\t1\nz\t1\n"]);
    assert_eq!(report.finished.counters["duplicate_links"], 6);
}

#[test]
fn a_file_that_is_repeated_or_missing_is_refused() {
    let folder = Folder::new();
    let inputs = vec![folder.path("in"), folder.write("in/a", "x\n")];
    let error = run_job(&WordCount, &Options { inputs, ..folder.options("in") }).expect_err("it is repeated");
    assert_snapshot!(redacted(&error.to_string()), @"[dir]/a: two inputs lead to this file, so its lines would count twice: leave one out");

    fs::hard_link(folder.path("in/a"), folder.path("hard")).expect("it can be made");
    let inputs = vec![folder.path("in"), folder.path("hard")];
    let error = run_job(&WordCount, &Options { inputs, ..folder.options("in") }).expect_err("it is repeated");
    assert!(error.to_string().contains("two inputs lead to this file, also as"), "{error}");

    symlink("gone", folder.path("in/b")).expect("it can be made");
    let error = run_job(&WordCount, &folder.options("in")).expect_err("it is missing");
    assert_snapshot!(redacted(&error.to_string()), @"[dir]/b: the link's target is missing: restore it, or delete the link");
}

/// No part appears until all are complete, so the folder of a killed job shows that the job did not finish.
#[test]
#[ignore = "slow"]
fn parts_appear_together() {
    let folder = Folder::with_text("a b c\n");
    let options = Options { reducers: Some(3), ..folder.options("text") };
    let mut looked = 0;
    run(&WordCount, &options, &mut |progress| {
        if progress.phase == Phase::Reduce {
            let entries = fs::read_dir(&options.out).expect("it is there");
            let names: Vec<_> = entries.map(|entry| entry.expect("it can be listed").file_name()).collect();
            assert_eq!(names, [".tasks"]);
            looked += 1;
        }
    })
    .expect("it is counted");
    assert_eq!((looked, parts(&options.out).len()), (3, 3));
}

/// The leftovers of a killed job do not block the next one, but a running job is not disturbed.
#[test]
#[ignore = "slow"]
fn a_job_may_follow_one_that_was_killed() {
    let folder = Folder::with_text("a\n");
    let options = folder.one_part("text");
    // This job blocks on its standard input, and so keeps the lock.
    let job = Program::new(WORKER).arg(&options.out).arg("-").stdin(Stdio::piped()).start();
    let began = Instant::now();
    while !options.out.join(".tasks/lock").exists() {
        assert!(began.elapsed() < Duration::from_secs(60), "the job does not begin");
        synod_tests_child::pause_between_polls();
    }
    let error = run_job(&WordCount, &options).expect_err("there is a job already").to_string();
    assert_snapshot!(redacted(&error), @"[dir]/out: another job writes its output there");
    // Dropping the child kills it.
    drop(job);
    let next = Options::new([&options.out], folder.path("next"));
    let error = run_job(&WordCount, &next).expect_err("the parts are missing").to_string();
    assert!(error.contains("a job has not finished this output"), "{error}");
    // As if it had been killed while its parts got their names.
    folder.write("out/part-00007", "some of the output");
    run_job(&WordCount, &options).expect("it is counted");
    assert_eq!(parts(&options.out), [b"a\t1\n"]);

    // A folder that also has a file of the user's is refused, and nothing in it is deleted.
    fs::create_dir(options.out.join(".tasks")).expect("it can be made");
    folder.write("out/part-list.txt", "mine");
    let error = run_job(&WordCount, &options).expect_err("it is mine").to_string();
    assert!(options.out.join("part-00000").exists(), "{error}");
    assert_snapshot!(redacted(&error), @"[dir]/out: the folder for the output is not empty");
}

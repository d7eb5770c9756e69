//! An impossible job ends with a clear error, and leaves nothing behind.
use std::{
    env, fs, process,
    sync::{Arc, atomic::AtomicBool},
};

use insta::assert_snapshot;
use synod_mapreduce::Phase;
use synod_mapreduce_files::{
    Options, Program,
    jobs::{Sort, WordCount},
    run,
};
use synod_tests_child::redacted;

use crate::support::{Folder, parts, run_job, text};

/// Returns the error for a snapshot, and asserts that the job made no output folder.
fn error_of(program: &dyn Program, options: &Options) -> String {
    let there = options.out.exists();
    let error = run_job(program, options).expect_err("it cannot be done").to_string();
    assert_eq!(options.out.exists(), there, "the folder for the output: {error}");
    redacted(&error)
}

/// Removes the task from the start of an error. Its job is numbered in the order in which the tests run.
#[cfg(unix)]
fn without_task(error: &str) -> &str {
    error
        .rsplit_once("job ")
        .expect("it names a job")
        .1
        .trim_start_matches(|letter: char| letter.is_ascii_digit())
        .trim()
}

#[test]
fn the_error_names_the_file_and_the_place() {
    let folder = Folder::with_text("a\n");
    let good = || folder.options("text");
    assert_snapshot!(error_of(&WordCount, &folder.options("nowhere")), @"[dir]/nowhere: No such file or directory (os error 2)");
    assert_snapshot!(error_of(&WordCount, &Options { workers: 0, ..good() }), @"0 workers: the number must be from 1 to 256");
    assert_snapshot!(error_of(&WordCount, &Options { memory: 5, ..good() }), @"5 bytes of memory for each worker: the size must be from 1 MiB to 2 GiB");
    assert_snapshot!(error_of(&WordCount, &Options { reducers: Some(0), ..good() }), @"0 parts of the output: the number must be from 1 to 10000");
    assert_snapshot!(error_of(&WordCount, &Options { inputs: Vec::new(), ..good() }), @"there is no input");
    assert_snapshot!(error_of(&WordCount, &Options { program: Some("/nowhere".into()), ..good() }), @"/nowhere: No such file or directory (os error 2)");

    // Files in unsupported compression formats would otherwise be read as text.
    let errors = [&b"\xFD7zXZ\0"[..], b"BZh91AY&SY", b"PK\x03\x04\x14\0"].map(|start| {
        folder.write("packed", start);
        error_of(&WordCount, &folder.options("packed"))
    });
    assert_snapshot!(errors.join("\n"), @"
    [dir]/packed: it is compressed with xz, but only gzip, deflate and zstd are supported: unpack it, or give the text on standard input, `xz -dc FILE | … -`
    [dir]/packed: it is compressed with bzip2, but only gzip, deflate and zstd are supported: unpack it, or give the text on standard input, `bzip2 -dc FILE | … -`
    [dir]/packed: it is compressed with zip, but only gzip, deflate and zstd are supported: unpack it, or give the text on standard input, `unzip -p FILE | … -`
    ");
    folder.write("wide", b"a\0\n\0");
    assert_snapshot!(error_of(&WordCount, &folder.options("wide")), @"[dir]/wide: it is UTF-16, as some Windows programs write it, and jobs read UTF-8: `iconv -f UTF-16LE -t UTF-8 FILE` converts it");

    folder.write("long", [&b"first\n"[..], &vec![b'x'; 3 << 20]].concat());
    let long = Options { memory: 1 << 20, ..folder.options("long") };
    assert_snapshot!(error_of(&Sort, &long), @"[dir]/long: the line at byte 6 is longer than 524288 bytes, half of what a worker may use (--memory)");
}

/// Existing files are neither mixed with the output nor deleted.
#[test]
fn a_folder_with_something_in_it_is_left_alone() {
    let folder = Folder::with_text("a\n");
    let mine = folder.write("out/part-00000", "mine");
    assert_snapshot!(error_of(&WordCount, &folder.options("text")), @"[dir]/out: the folder for the output is not empty");
    assert_eq!(fs::read(mine).expect("it is there"), b"mine");
}

/// A program that is not a worker exits at once, every time.
#[test]
#[cfg(unix)]
fn a_program_that_does_not_work_ends_the_job() {
    use std::path::Path;

    let folder = Folder::with_text("a\n");
    let program =
        Some(Path::new("/bin/true")).filter(|path| path.exists()).unwrap_or(Path::new("/usr/bin/true"));
    let options = Options { program: Some(program.into()), ..folder.options("text") };
    assert_snapshot!(without_task(&error_of(&WordCount, &options)), @"has crashed 4 workers, the last one with exit status: 0");
}

/// The signal that ends each worker says what is wrong: here a file becomes larger than the limit.
#[test]
#[cfg(unix)]
fn a_signal_that_ends_workers_is_named() {
    use crate::support::WORKER;

    // Python, for one, starts programs with this signal ignored. The children of a process that handles it
    // get the default action.
    signal_hook::flag::register(signal_hook::consts::SIGXFSZ, Arc::default()).expect("it can be handled");
    let folder = Folder::with_text((0..30_000).map(|number| format!("{number}\n")).collect::<String>());
    let worker = folder.write_script("worker", &format!("ulimit -f 32; exec \"{WORKER}\" 2>/dev/null"));
    let options = Options { program: Some(worker), ..folder.options("text") };
    assert_snapshot!(without_task(&error_of(&Sort, &options)), @"has crashed 4 workers, the last one with signal: 25 (SIGXFSZ): a file exceeded the size limit (`ulimit -f`)");
}

/// A worker is a process of the program that runs the job. Without the call that makes it work, it would
/// begin the job again, and its workers as well. This test is that program: it starts itself as a worker.
#[test]
fn a_program_that_forgets_to_work_is_reported() {
    const NAME: &str = "bad_input::a_program_that_forgets_to_work_is_reported";
    const WORKER_VARIABLE: &str = "SYNOD_MAPREDUCE_WORKER";
    let folder = Folder::with_text("a\n");
    let options = folder.options("text");
    if env::var(WORKER_VARIABLE).is_ok() {
        let error = run_job(&WordCount, &options).expect_err("a worker begins no job").to_string();
        assert!(!options.out.exists(), "{error}");
        return;
    }
    // The variable holds a worker's incarnation, its heartbeat interval in milliseconds, and the pid of its
    // coordinator.
    let output = synod_tests_child::Program::test(NAME)
        .env(WORKER_VARIABLE, format!("1 50 {}", process::id()))
        .output();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(
        output.status.success() && printed.contains("{\"Failed\":\"the program has to call `work_if_asked`"),
        "{printed}"
    );
}

#[test]
fn an_interrupted_job_leaves_nothing() {
    let folder = Folder::with_text(text(1 << 20));
    let stop = Arc::new(AtomicBool::new(true));
    assert_snapshot!(error_of(&WordCount, &Options { stop, ..folder.options("text") }), @"interrupted; the partial output was deleted");
}

/// A run that gets shorter behind the job's back is noticed, and no part is left of what was reduced before.
#[test]
fn a_run_that_was_cut_ends_the_job() {
    let folder = Folder::with_text(text(1 << 20));
    let options = Options { reducers: Some(3), ..folder.options("text") };
    let mut cut = 0;
    let done = run(&WordCount, &options, &mut |progress| {
        let entries = fs::read_dir(folder.path("out/.tasks")).expect("it is there");
        let paths = entries.map(|entry| entry.expect("it can be listed").path());
        if (progress.phase, progress.completed) == (Phase::Map, progress.of) {
            for path in paths.filter(|path| path.extension().is_some_and(|it| it == "run")) {
                let run = fs::File::options().write(true).open(&path).expect("it can be opened");
                let length = run.metadata().expect("it is there").len();
                run.set_len(length - 1).expect("it can be cut");
                cut += 1;
            }
        }
    });
    let error = done.expect_err("a run was cut").to_string();
    assert!(cut > 0 && error.contains(".run: the sorted run is damaged at byte "), "{error}");
    assert!(!folder.path("out").exists());
}

/// These inputs cause neither an error nor lost output: invalid UTF-8, Windows line endings, a byte order
/// mark, a carriage return within a line, a missing last terminator, and an empty file.
#[test]
fn odd_texts_are_counted() {
    let folder = Folder::new();
    let texts: [&[u8]; 5] = [b"", b"caf\xe9 \xff\r\none\rone\r\n", b"one", b"\n\n", b"\xef\xbb\xbfone"];
    for (number, text) in texts.iter().enumerate() {
        folder.write(&format!("texts/{number}"), text);
    }
    let options = folder.one_part("texts");
    let report = run_job(&WordCount, &options).expect("it is counted");
    assert_eq!(report.finished.counters["lines"], 6);
    assert_eq!(parts(&folder.path("out")), [b"caf\xe9\t1\none\t4\n\xff\t1\n"]);
}

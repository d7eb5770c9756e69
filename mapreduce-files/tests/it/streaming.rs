//! Two programs of any language as `map` and `reduce`.
use std::{
    fs,
    path::{Path, PathBuf},
    sync::atomic::Ordering,
    thread,
    time::{Duration, Instant},
};

use insta::assert_snapshot;
use synod_mapreduce_files::{Error, Options, Report, Streaming, jobs::WordCount, run_streaming};
use synod_tests_child::{Program, redacted};

use crate::support::{Folder, options, parts, run_job, text};

fn stream(mapper: &str, reducer: &str, options: &Options) -> Result<Report, Error> {
    run_streaming(&Streaming::new(mapper)?.reducer(reducer)?, options, &mut |_| ())
}

const MAPPER: &str = r#"awk '{ for (i = 1; i <= NF; i++) print $i "\t1" }'"#;
const REDUCER: &str = r#"awk -F '\t' '
    $1 != key && NR > 1 { print key "\t" sum; sum = 0 }
    { key = $1; sum += $2 }
    END { if (NR) print key "\t" sum }'"#;

/// The two programs give the same result as `wordcount`, with spills and in many tasks, though workers are
/// killed.
#[test]
#[ignore = "slow"]
fn programs_count_words_as_functions_do() {
    let folder = Folder::new();
    let input = folder.path("in");
    for name in ["in/a", "in/b", "in/c"] {
        folder.write(name, text(7 << 17));
    }
    let options = |out| Options { memory: 1 << 20, reducers: Some(3), ..options(&input, out) };
    let of_functions = run_job(&WordCount, &options(folder.path("functions"))).expect("it is counted");
    let kill_at = [3, 10, 20].into();
    let report = stream(MAPPER, REDUCER, &Options { kill_at, ..options(folder.path("programs")) });
    let report = report.expect("it is counted");
    assert!(parts(&folder.path("programs")) == parts(&folder.path("functions")));
    assert!(report.lost_workers > 0 && report.maps > 1);
    for counter in ["lines", "keys"] {
        assert_eq!(report.finished.counters[counter], of_functions.finished.counters[counter], "{counter}");
    }
}

/// What Hadoop Streaming does: without a tab, the line is the key, and the reducer sees a tab behind it.
/// Further tabs are of the value.
#[test]
#[ignore = "slow"]
fn a_line_without_a_tab_is_a_key() {
    let folder = Folder::with_text("b\tx\ty\nno tab\n\na\t\n\tno key\nno end");
    let options = folder.one_part("text");
    stream("cat", "cat", &options).expect("it is done");
    let expected = "\t\n\tno key\na\t\nb\tx\ty\nno end\t\nno tab\t\n";
    assert_eq!(String::from_utf8_lossy(&parts(&options.out)[0]), expected);
}

/// Each file has a mapper of its own, which knows the name. A program may end early, and its last line may
/// have no end.
#[test]
#[ignore = "slow"]
fn a_mapper_knows_its_file() {
    let folder = Folder::new();
    let long = folder.write("texts/a", text(1 << 19));
    let short = folder.write("texts/b", "x\n");
    let options = folder.one_part("texts");
    let mapper = r#"sh -c 'printf "%s" "$mapreduce_map_input_file"'"#;
    stream(mapper, r"tr -d '\n'", &options).expect("it is done");
    let expected = format!("{}\t{}\t\n", long.display(), short.display());
    assert_eq!(String::from_utf8_lossy(&parts(&options.out)[0]), expected);
}

#[test]
#[ignore = "slow"]
fn a_program_that_fails_ends_the_job() {
    let folder = Folder::with_text(text(1 << 20));
    let options = Options { memory: 1 << 20, ..folder.one_part("text") };
    let error_of = |mapper: &str, reducer: &str| {
        let error = stream(mapper, reducer, &options).expect_err("it fails").to_string();
        assert!(!options.out.exists(), "{error}");
        // How far a task has come when its program ends varies.
        let Some((task, rest)) = error.split_once(": `").filter(|(task, _)| task.contains(" to ")) else {
            return redacted(&error);
        };
        redacted(&format!("{} to [end]: `{rest}", task.rsplit_once(" to ").expect("it has a range").0))
    };
    assert_snapshot!(error_of("sh -c 'head -n 100; exit 3'", "cat"), @"[dir]/text, lines from byte 0 to [end]: `sh -c head -n 100; exit 3` ended with exit status: 3");
    assert_snapshot!(error_of("sh -c 'kill -9 $$'", "cat"), @"[dir]/text, lines from byte 0 to [end]: `sh -c kill -9 $$` ended with signal: 9 (SIGKILL)");
    assert_snapshot!(error_of("cat", "sh -c 'read line; exit 1'"), @"reduce task 0, pairs from 0 to [end]: `sh -c read line; exit 1` ended with exit status: 1");
    assert_snapshot!(error_of("./nowhere", "cat"), @"./nowhere: No such file or directory (os error 2)");
    // Tests run in the folder of the crate.
    assert_snapshot!(error_of("Cargo.toml", "cat"), @"Cargo.toml: No such file or directory (os error 2); for the file in this folder, write ./Cargo.toml");
    assert_snapshot!(error_of("./Cargo.toml", "cat"), @"./Cargo.toml: Permission denied (os error 13); `chmod +x ./Cargo.toml` makes it executable");
    assert_snapshot!(error_of("sh -c cat | sort", "cat"), @"no shell reads the mapper, so `|` would be passed to `sh` as text: for a shell, write `bash -o pipefail -c 'sh -c cat | sort'`; if the text is meant, put it in quotes");
    assert_snapshot!(error_of("cat '", "cat"), @"the mapper `cat '` has an unclosed quote");
    assert_snapshot!(error_of("cat", ""), @"the reducer is empty");
    assert_snapshot!(error_of("tr -d '\\n'", "cat"), @r"[dir]/text, lines from byte 0: `tr -d \n` printed a line that is too long for 524288 bytes (--memory)");
}

/// Returns the command of a mapper that hangs, and the file to which it writes its pid.
fn hangs(folder: &Folder) -> (String, PathBuf) {
    let pid = folder.path("pid");
    (format!("sh -c 'echo $$ > {0}.new; mv {0}.new {0}; exec sleep 1000'", pid.display()), pid)
}

/// Returns whether the process whose pid is in this file still runs. A zombie does not count.
fn is_alive(pid: &Path) -> bool {
    let pid = fs::read_to_string(pid).expect("it has begun");
    let ps = Program::new("ps").args(["-o", "stat=", "-p", pid.trim()]).output();
    !ps.stdout.is_empty() && !ps.stdout.starts_with(b"Z")
}

#[test]
#[ignore = "slow"]
fn a_program_that_hangs_ends_the_job() {
    let folder = Folder::with_text("a\n");
    let (mapper, pid) = hangs(&folder);
    let mut job = Streaming::new(&mapper).expect("it is a program");
    job.timeout = 1;
    let error = run_streaming(&job, &folder.options("text"), &mut |_| ());
    let error = error.expect_err("it hangs").to_string();
    assert_snapshot!(redacted(&error), @"[dir]/text, lines from byte 0 to 0: `sh -c echo $$ > [dir]/pid.new; mv [dir]/pid.new [dir]/pid; exec sleep 1000` has neither read nor printed anything for 1 s");
    assert!(!is_alive(&pid));
}

/// An interrupted job leaves no mapper running.
#[test]
#[ignore = "slow"]
fn a_program_ends_with_its_job() {
    let folder = Folder::with_text("a\n");
    let (mapper, pid) = hangs(&folder);
    let options = folder.options("text");
    let stop = options.stop.clone();
    let job = thread::spawn(move || stream(&mapper, "cat", &options));
    let began = Instant::now();
    while !pid.exists() {
        assert!(began.elapsed() < Duration::from_secs(60), "the mapper does not begin");
        synod_tests_child::pause_between_polls();
    }
    assert!(is_alive(&pid));
    stop.store(true, Ordering::Relaxed);
    assert!(matches!(job.join().expect("it ends"), Err(Error::Interrupted)));
    while is_alive(&pid) {
        assert!(began.elapsed() < Duration::from_secs(60), "the mapper lives on");
    }
}

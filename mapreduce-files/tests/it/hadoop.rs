//! The behaviour that jobs written for Hadoop Streaming rely on.
use std::{collections::BTreeSet, fs, io::Read};

use flate2::read::MultiGzDecoder;
use insta::assert_snapshot;
use synod_mapreduce_files::{Error, KeyPart, Options, Report, Streaming, run_streaming};
use synod_tests_child::redacted;

use crate::support::{Folder, WORKER, parts, text};

fn job(mapper: &str, reducer: &str) -> Streaming {
    Streaming::new(mapper).and_then(|job| job.reducer(reducer)).expect("they are two programs")
}

fn stream(job: &Streaming, options: &Options) -> Result<Report, Error> {
    run_streaming(job, options, &mut |_| ())
}

/// Returns the whole output as text. It has one part unless `options` say otherwise.
fn output(job: &Streaming, options: &Options) -> String {
    stream(job, options).unwrap_or_else(|error| panic!("{error}"));
    let text = String::from_utf8(parts(&options.out).concat()).expect("it is UTF-8");
    fs::remove_dir_all(&options.out).expect("it can be deleted");
    text
}

/// The usual reducer prints its last key when its input ends, also if there was none.
#[test]
#[ignore = "slow"]
fn what_a_reducer_prints_without_input_is_discarded() {
    let folder = Folder::with_text("x\t1\nx\t2\n");
    let options = Options { reducers: Some(5), ..folder.options("text") };
    let reducer = r#"awk -F '\t' '{ key = $1; sum += $2 } END { print key "\t" sum + 0 }'"#;
    assert_eq!(output(&job("cat", reducer), &options), "x\t3\n");
    // The same holds for a combiner whose mapper has printed nothing.
    let combined = job("sed d", reducer).combiner(reducer).expect("it is a program");
    assert_eq!(output(&combined, &options), "");
    // It runs all the same, and may fail.
    assert!(stream(&job("cat", "grep x"), &options).is_err());
}

/// Two fields are the key, the first one decides where a line goes, and both in which order lines come: so
/// each user's city stands before the user's orders, whichever file is read first.
#[test]
#[ignore = "slow"]
fn lines_are_sorted_and_divided_by_several_fields() {
    let folder = Folder::new();
    let user = |number: u32| format!("u{number}");
    folder.write(
        "in/a",
        (0..50).map(|it| format!("{}\t10\tbob{it}\n{}\t9\teve\n", user(it), user(it))).collect::<String>(),
    );
    folder.write("in/b", (0..50).map(|it| format!("{}\t1\tParis{it}\n", user(it))).collect::<String>());
    let mut join = job("cat", r#"awk -F '\t' '$2 == 1 { city = $3; next } { print $1, city, $3 }'"#);
    join.keys.fields = 2;
    join.keys.partition = KeyPart::parse("-k1,1").expect("it can be read");
    join.keys.order = KeyPart::parse("-k1,1 -k2,2n").expect("it can be read");
    let mut expected: Vec<String> =
        (0..50).flat_map(|it| [format!("u{it} Paris{it} eve"), format!("u{it} Paris{it} bob{it}")]).collect();
    expected.sort();
    for reducers in [1, 3] {
        let options = Options { reducers: Some(reducers), ..folder.options("in") };
        let output = output(&join, &options);
        let at = |line: &str| output.lines().position(|it| it == line);
        assert!(at("u7 Paris7 eve") < at("u7 Paris7 bob7"), "9 comes before 10");
        let mut lines: Vec<&str> = output.lines().collect();
        lines.sort_unstable();
        assert_eq!(lines, expected, "with {reducers} reduce tasks");
    }
}

#[test]
#[ignore = "slow"]
fn without_reduce_tasks_the_output_is_what_mappers_print() {
    let folder = Folder::new();
    for (name, text) in [("a", "b\na\n"), ("b", "no end"), ("c", ""), ("d", "a\n")] {
        folder.write(&format!("in/{name}"), text);
    }
    let options = Options { reducers: Some(0), ..folder.options("in") };
    // A mapper runs for an empty file, too.
    let report = stream(&job("sed -e '$s/$/!/' -e '$a end'", "cat"), &options).expect("it is done");
    assert_eq!((report.maps, report.finished.outputs.len(), report.finished.counters["lines"]), (4, 4, 4));
    assert_eq!(parts(&options.out), [&b"b\na!\nend\n"[..], b"no end!\nend\n", b"", b"a!\nend\n"]);

    fs::create_dir(folder.path("empty")).expect("it can be made");
    let options = Options { inputs: vec![folder.path("empty")], out: folder.path("nothing"), ..options };
    assert_eq!(stream(&job("cat", "cat"), &options).expect("there is nothing to do").maps, 0);
    assert!(parts(&options.out).is_empty());
}

/// A combiner changes how much is kept, and not the result. It may run for several mappers, and more than
/// once for a key.
#[test]
#[ignore = "slow"]
fn a_combiner_adds_up_what_mappers_print() {
    let folder = Folder::with_text(text(1 << 20));
    let options = Options { memory: 1 << 20, reducers: Some(2), ..folder.options("text") };
    let adds = r#"awk -F '\t' '
        NR > 1 && $1 != key { print key "\t" sum; sum = 0 }
        { key = $1; sum += $2 }
        END { if (NR) print key "\t" sum }'"#;
    let plain = job(r#"awk '{ for (i = 1; i <= NF; i++) print $i "\t1" }'"#, adds);
    let combined = plain.clone().combiner(adds).expect("it is a program");
    let [(plain, first), (combined, second)] = [plain, combined].map(|job| {
        let report = stream(&job, &options).expect("it is counted");
        let parts = parts(&options.out);
        fs::remove_dir_all(&options.out).expect("it can be deleted");
        (report.finished.counters["run_bytes"], parts)
    });
    assert!(first == second && 3 * combined < plain, "{combined} of {plain} bytes");
}

/// Lines end as on Windows, and the file begins with a byte order mark.
#[test]
#[ignore = "slow"]
fn mappers_get_lines_without_their_ends() {
    let folder = Folder::with_text("\u{feff}a\tb\r\nc\td\r\ne\tf");
    assert_eq!(output(&job("cut -f2", "cut -f1"), &folder.one_part("text")), "b\nd\nf\n");
}

/// A program that reports its status outlives its timeout. Its counters count once, although its first try
/// failed.
#[test]
#[ignore = "slow"]
fn programs_report_and_count() {
    let folder = Folder::with_text("x\n");
    let mapper = format!(
        r#"sh -c '
        for i in 1 2 3 4 5; do sleep 0.5; echo "reporter:status:$i" >&2; echo "reporter:counter:my group,steps,2" >&2; done
        cat; mkdir {} 2> /dev/null && exit 3
        printf "reporter:counter:mine,last,5" >&2'"#,
        folder.path("mark").display()
    );
    let mut job = job(&mapper, "cat");
    job.timeout = 2;
    job.tries = 2;
    let report = stream(&job, &folder.one_part("text")).expect("it succeeds at last");
    let counters = &report.finished.counters;
    assert_eq!((counters["my group,steps"], counters["mine,last"]), (10, 5), "{counters:?}");
}

/// The files lie in the folder in which programs run, each task has one of its own, and a script there need
/// not be executable.
#[test]
#[ignore = "slow"]
fn files_come_with_the_programs() {
    let folder = Folder::new();
    (0..9).for_each(|file| drop(folder.write(&format!("in/{file}"), "x\n")));
    let script = "#!/bin/sh\n[ -e mine ] && exit 1\ntouch mine; sleep 0.05; cat; cat \"$(dirname \"$(readlink -f \"$0\")\")/words\"; basename \"$map_input_file\"\n\
                  wc -l < \"$mapreduce_map_input_file\"\n";
    let mut job = job("map.sh", "uniq -c");
    job.files = vec![
        ("map.sh".into(), folder.write("script", script)),
        ("words".into(), folder.write("w", "word\n")),
    ];
    let output = output(&job, &folder.one_part("in"));
    let words: Vec<&str> = output.split_whitespace().collect();
    let files: Vec<String> = (0..9).flat_map(|file| ["1".into(), file.to_string()]).collect();
    // `uniq -c` prints a count before each of 11 keys: the nine file names, `word` and `x`. The key `1`
    // occurs ten times, once as a name and nine times from `wc -l`.
    assert_eq!(words.len(), 2 * 11, "{words:?}");
    assert!(files.iter().all(|file| words.contains(&&file[..])) && words[2..4] == ["10", "1"], "{words:?}");
    assert!(output.contains("9 word") && output.contains("9 x"), "{output}");
}

/// A script without `#!` is a shell script, and whatever a program says on stderr does not fill the memory or
/// stop it.
#[test]
#[ignore = "slow"]
fn scripts_may_be_careless() {
    let folder = Folder::with_text("x\n");
    let mut job = job("map", "cat");
    job.files = vec![(
        "map".into(),
        folder.write("map", "head -c 100000 /dev/zero | tr '\\0' ' ' >&2; echo >&2; cat\n"),
    )];
    assert_eq!(output(&job, &folder.one_part("text")), "x\t\n");
}

#[test]
#[ignore = "slow"]
fn advice_about_shipped_files_can_be_followed() {
    let folder = Folder::with_text("x\n");
    let error = |mapper: &str| {
        let mut job = job(mapper, "cat");
        job.files = vec![("map".into(), folder.write("map", "#!/usr/bin/env sh\r\ncat\r\n"))];
        stream(&job, &folder.one_part("text")).expect_err("it fails").to_string()
    };
    // Tests run in the folder of the crate.
    let mappers = ["map", "Cargo.toml", "./Cargo.toml", "cat src/lib.rs", "false map"];
    assert_snapshot!(redacted(&mappers.map(error).join("\n")), @r"
    [dir]/text, lines from byte 0 to 0: `map` ended with exit status: 127; map has Windows line endings, which break the name of its interpreter: `sed -i 's/\r$//' map` fixes it
    Cargo.toml: No such file or directory (os error 2); programs run in a folder that has only the job's files, and no Cargo.toml: with `--files Cargo.toml`, it is there as Cargo.toml
    ./Cargo.toml: No such file or directory (os error 2); programs run in a folder that has only the job's files, and no ./Cargo.toml: with `--files ./Cargo.toml`, it is there as Cargo.toml
    [dir]/text, lines from byte 0 to 0: `cat src/lib.rs` ended with exit status: 1; programs run in a folder that has only the job's files, and no src/lib.rs:[line] with `--files src/lib.rs`, it is there as lib.rs
    [dir]/text, lines from byte 0 to 0: `false map` ended with exit status: 1
    ");
}

/// The second piece lies within the first line, so its mapper is given none.
#[test]
#[ignore = "slow"]
fn the_place_of_a_failure_does_not_end_before_it_begins() {
    let folder = Folder::with_text(format!("{}\n", "x".repeat(99)));
    let mut job = job("grep x", "cat");
    job.splits.pieces = 2;
    let error = stream(&job, &folder.one_part("text")).expect_err("it finds nothing").to_string();
    assert_snapshot!(redacted(&error), @"[dir]/text, lines from byte 50 to 50: `grep x` ended with exit status: 1");
}

#[test]
#[ignore = "slow"]
fn programs_know_their_task() {
    let folder = Folder::with_text("x\n");
    let mut job = job("sh -c 'env; cat'", "sh -c 'grep -v ^x; env'");
    job.environment = vec![("my_limit".into(), "5".into())];
    let output = output(&job, &folder.one_part("text"));
    for line in [
        "mapreduce_task_partition=0",
        "mapred_task_partition=0",
        "mapreduce_task_ismap=true",
        "mapreduce_task_ismap=false",
        "mapreduce_job_reduces=1",
        "mapred_map_tasks=1",
        "map_input_start=0",
        "mapreduce_map_input_length=2",
        "my_limit=5",
    ] {
        assert!(output.lines().any(|it| it.trim_end() == line), "{line}: {output}");
    }
    assert!(output.contains("mapreduce_task_attempt_id=attempt_local"), "{output}");
    // The caller's own settings, such as CI's, are inherited. A worker must add none of Synod's.
    let mut names = output.lines().filter_map(|line| Some(line.split_once('=')?.0));
    assert_eq!(names.find(|name| name.starts_with("SYNOD") && std::env::var_os(name).is_none()), None);
}

#[test]
#[ignore = "slow"]
fn output_has_the_form_that_was_asked_for() {
    let folder = Folder::with_text("a.b.c\nd\ne.f.\n");
    let mut job = job("cat", "cat");
    job.keys.separator = ".".into();
    job.keys.fields = 2;
    job.output.separator = Some(",".into());
    assert_eq!(output(&job, &folder.one_part("text")), "a.b,c\nd,\ne.f,\n");
    job.reducer = None;
    assert_eq!(output(&job, &folder.one_part("text")), "a.b,c\nd,\ne.f,\n");
    let map_only = Options { reducers: Some(0), ..folder.one_part("text") };
    assert_eq!(output(&job, &map_only), "a.b,c\nd\ne.f,\n");

    job.output.gzip = true;
    job.marks_success = true;
    let options = folder.one_part("text");
    stream(&job, &options).expect("it is packed");
    let packed = fs::File::open(options.out.join("part-00000.gz")).expect("it is there");
    let mut text = String::new();
    MultiGzDecoder::new(packed).read_to_string(&mut text).expect("it can be unpacked");
    assert_eq!(text, "a.b,c\nd,\ne.f,\n");
    assert!(options.out.join("_SUCCESS").exists() && !options.out.join(".tasks").exists());
}

/// Small files are read by all workers at the same time. Each mapper here waits until another one runs.
#[test]
#[ignore = "slow"]
fn small_files_are_read_side_by_side() {
    let folder = Folder::new();
    (0..4).for_each(|file| drop(folder.write(&format!("in/{file}"), format!("{file}\n"))));
    let running = folder.path("here");
    fs::create_dir(&running).expect("it can be made");
    let waits = format!(
        "sh -c 'touch {0}/$$; until [ $(ls {0} | wc -l) -ge 2 ]; do sleep 0.01; done; cat'",
        running.display()
    );
    let mut job = job(&waits, "cat");
    job.timeout = 60;
    assert_eq!(output(&job, &folder.one_part("in")), "0\t\n1\t\n2\t\n3\t\n");

    // With `joins_files`, one mapper reads all four files.
    job.mapper = vec!["wc".into(), "-l".into()];
    job.splits.joins_files = true;
    assert_eq!(output(&job, &folder.one_part("in")).trim(), "4");
}

/// Each line may have a mapper of its own, which also gets its offset. This is how lines are read that name
/// something that takes long.
#[test]
#[ignore = "slow"]
fn a_mapper_may_read_a_few_lines() {
    let folder = Folder::with_text("a\r\nb\nc\nd\ne");
    let mut job = job("sh -c 'tr \"\\n\" \" \"; echo'", "cat");
    job.splits.lines = Some(2);
    job.gives_places = true;
    let output = output(&job, &folder.one_part("text"));
    assert_eq!(output, "0\ta 3\tb \n5\tc 7\td \n9\te \n");
}

/// By default one mapper reads the whole file, and one reducer sees all keys, however many workers there are.
#[test]
#[ignore = "slow"]
fn a_header_is_skipped_once_and_a_total_is_one_number() {
    let rows: String = (0..2_500).map(|row| format!("{row:999}\n")).collect();
    let folder = Folder::with_text(format!("header\n{rows}"));
    for workers in [1, 5] {
        assert_eq!(output(&job("sed 1d", "wc -l"), &Options { workers, ..folder.options("text") }), "2500\n");
    }
}

/// A mapper may run a job of its own. It is not a worker of the job that runs it.
#[test]
#[ignore = "slow"]
fn a_mapper_may_run_a_job() {
    let folder = Folder::new();
    let file = folder.write("text", "a\nbb\ncc\n");
    folder.write("names", format!("{}\n", file.display()));
    let out = folder.path("inner");
    let mapper = format!("sh -c 'read name; \"{WORKER}\" {0} \"$name\" >&2; cat {0}/part-*'", out.display());
    let output = output(&job(&mapper, "cat"), &folder.one_part("names"));
    assert_eq!(output, "    1\t1\n    2\t2\n");
}

/// Python's `csv.writer` ends its lines with CR LF, and so does every `print` on Windows.
#[test]
#[ignore = "slow"]
fn programs_may_end_their_lines_in_any_way() {
    let folder = Folder::with_text("b\tpaid\na\topen\n");
    let crlf = r"sed 's/$/\r/'";
    let options = folder.one_part("text");
    assert_eq!(output(&job(crlf, "sed 's/$/!/'"), &options), "a\topen!\nb\tpaid!\n");
    assert_eq!(output(&job(r"tr '\n' '\r'", "cat"), &options), "a\topen\nb\tpaid\n");
    assert_eq!(output(&job("cat", crlf), &options), "a\topen\nb\tpaid\n");

    let combined = job("cat", "sed 's/$/!/'").combiner(crlf).expect("it is a program");
    assert_eq!(output(&combined, &options), "a\topen!\nb\tpaid!\n");
    assert_eq!(output(&job(crlf, "cat"), &Options { reducers: Some(0), ..options }), "b\tpaid\na\topen\n");
}

/// There are more files than map tasks, so that mappers share a task.
#[test]
#[ignore = "slow"]
fn each_mapper_has_its_own_ids() {
    let folder = Folder::new();
    for file in 0..300 {
        folder.write(&format!("in/{file}"), "x\n");
    }
    let mapper = "sh -c 'echo $mapreduce_task_partition $mapreduce_task_id $mapreduce_task_attempt_id \
                  $mapreduce_job_maps'";
    let output = output(&job(mapper, "cat"), &folder.one_part("in"));

    let column = |at| output.lines().filter_map(|line| line.split_whitespace().nth(at)).collect();
    let [numbers, tasks, attempts, counts]: [BTreeSet<&str>; 4] = [0, 1, 2, 3].map(column);
    assert!((0..300).all(|number| numbers.contains(&*number.to_string())), "{numbers:?}");
    assert_eq!((tasks.len(), attempts.len(), counts), (300, 300, ["300"].into()));
}

/// A combiner reads and prints pairs as a reducer does, whichever separator the mapper has.
#[test]
#[ignore = "slow"]
fn a_combiner_keeps_keys_that_had_another_separator() {
    let folder = Folder::with_text("b,1\na,2\n");
    let mut job = job("cat", "cat").combiner("cat").expect("it is a program");
    job.keys.separator = ",".into();
    assert_eq!(output(&job, &folder.one_part("text")), "a\t2\nb\t1\n");
}

#[test]
#[ignore = "slow"]
fn without_a_reducer_the_separator_follows_the_whole_key() {
    let folder = Folder::with_text("a\t10\tx\na\t9\ty\n");
    let mut job = Streaming::new("cat").expect("it is a program");
    job.keys.fields = 2;
    job.output.separator = Some(",".into());
    assert_eq!(output(&job, &folder.one_part("text")), "a\t10,x\na\t9,y\n");
    job.keys.order = KeyPart::parse("-k2,2n").expect("it can be read");
    assert_eq!(output(&job, &folder.one_part("text")), "a\t9,y\na\t10,x\n");
}

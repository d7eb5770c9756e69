//! `synod mapreduce`: jobs on files, with workers that are processes of `synod` itself.
use std::fs;

use insta::assert_snapshot;
use synod_tests_child::lines_labelled;

use crate::{exits, folder, json_of, prints, program, read_file, stderr, stderr_of, write_file};

#[test]
#[ignore = "slow"]
fn words_are_counted_though_workers_are_killed() {
    let dir = folder("mapreduce");
    fs::create_dir(dir.join("texts")).expect("it can be made");
    write_file(&dir, "texts/a", "to be or\nnot to be");
    write_file(&dir, "texts/b", "that is\r\nthe question\n");
    let line = "mapreduce wordcount texts --out counts --reducers 1 --kill-workers 3 --json";
    let report = json_of(&exits(&dir, line, 0));
    assert_eq!((&report["counters"]["lines"], &report["maps"]), (&4.into(), &1.into()), "{report}");
    let counts = read_file(&dir, "counts/part-00000");
    assert_eq!(counts, "be\t2\nis\t1\nnot\t1\nor\t1\nquestion\t1\nthat\t1\nthe\t1\nto\t2\n");

    assert_snapshot!(lines_labelled(&prints(&dir, "mapreduce grep --pattern to texts --out found", 0), "input"), @"input     4 lines");
    assert_eq!(fs::read(dir.join("found/part-00000")).expect("it is there"), b"to be or\nnot to be\n");
}

#[test]
#[ignore = "slow"]
fn an_impossible_job_is_refused() {
    let dir = folder("mapreduce-nonsense");
    write_file(&dir, "text", "a\n");
    let mut errors = Vec::new();
    for (line, code) in [
        ("mapreduce wordcount nowhere --out out", 10),
        ("mapreduce wordcount text --out .", 2),
        ("mapreduce wordcount text", 2),
        ("mapreduce grep text --out out", 2),
        ("mapreduce streaming text --mapper cat --out out", 2),
        ("mapreduce streaming text --mapper nowhere --reducer cat --out out", 10),
        ("mapreduce count text --out out", 2),
        ("mapreduce sort text --pattern a --out out", 2),
        ("mapreduce grep text --pattern a --mapper cat --out out", 2),
        ("mapreduce grep text --pattern a --reducers 4 --out out", 2),
        ("mapreduce sort text --out out --workers 0", 2),
        ("mapreduce sort text --out out --memory 1KB", 2),
    ] {
        errors.push(crate::transcript(line, &stderr_of(&dir, line, code)));
        assert!(!dir.join("out").exists(), "{line} has left something");
    }
    assert_snapshot!(errors.join(""), @"
    $ mapreduce wordcount nowhere --out out
    error: nowhere: No such file or directory (os error 2)
    $ mapreduce wordcount text --out .
    error: .: the folder for the output is not empty
    $ mapreduce wordcount text
    error: the following required arguments were not provided:
      --out <DIR>
    $ mapreduce grep text --out out
    error: the following required arguments were not provided:
      --pattern <TEXT>
    $ mapreduce streaming text --mapper cat --out out
    error: --reducer is missing; with `--reducers 0`, the output is what the mapper prints
    $ mapreduce streaming text --mapper nowhere --reducer cat --out out
    error: nowhere: No such file or directory (os error 2)
    $ mapreduce count text --out out
    error: invalid value 'count' for '<JOB>'
      [possible values: wordcount, index, grep, sort, streaming]
    $ mapreduce sort text --pattern a --out out
    error: --pattern is for `grep`: `sort` would ignore it, so leave it out
    $ mapreduce grep text --pattern a --mapper cat --out out
    error: --mapper is for `streaming`: `grep` would ignore it, so leave it out
    $ mapreduce grep text --pattern a --reducers 4 --out out
    error: --reducers is for jobs other than `grep`, which has one reduce task: `grep` would ignore it, so leave it out
    $ mapreduce sort text --out out --workers 0
    error: invalid value '0' for '--workers <N>': 0 is not in 1..=256
    $ mapreduce sort text --out out --memory 1KB
    error: 1000 bytes of memory for each worker: the size must be from 1 MiB to 2 GiB
    ");
}

/// A reduce-side join. Records are partitioned by user and sorted by user and number, so a user's city comes
/// before the orders.
#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn a_job_runs_as_it_was_typed_for_hadoop() {
    let dir = folder("mapreduce-hadoop");
    fs::create_dir_all(dir.join("in/2024-02")).expect("it can be made");
    write_file(&dir, "in/2024-02/orders", "u1\t10\tpen\r\nu2\t2\tink\r\nu1\t9\tcap\r\n");
    write_file(&dir, "in/users", "u1\t1\tParis\nu2\t1\tRome\n");
    let join = "awk -F '\\t' '$2 == 1 { city = $3; next } { print $1, city, $3, ENVIRON[\"my_limit\"] }'\n";
    write_file(&dir, "join.sh", join);
    let job = "mapreduce streaming -D stream.num.map.output.key.fields=2 -D mapred.text.key.partitioner.options=-k1,1 \
               -D mapred.output.key.comparator.class=org.apache.hadoop.mapred.lib.KeyFieldBasedComparator \
               -D mapreduce.partition.keycomparator.options=-k1,1_-k2,2n -D my.limit=${five} -D five=5 \
               -partitioner org.apache.hadoop.mapred.lib.KeyFieldBasedPartitioner -files join.sh -mapper cat -reducer join.sh";
    // The line is split at spaces, so `_` stands for the space inside the comparator's options.
    let words = job.split_whitespace().map(|word| word.replace("1_-k", "1 -k"));
    let output =
        program(&dir, "").args(words).args(["-input", "in/2024-*,in/users", "-output", "out"]).output();
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    let joined = read_file(&dir, "out/part-00000");
    assert_eq!(joined, "u1 Paris cap 5\nu1 Paris pen 5\nu2 Rome ink 5\n");
    assert!(dir.join("out/_SUCCESS").exists() && !dir.join("out/part-00001").exists());
}

#[test]
#[ignore = "slow"]
fn what_is_not_built_for_hadoop_is_refused_by_name() {
    let dir = folder("mapreduce-refused");
    write_file(&dir, "text", "a\n");
    let mut messages = Vec::new();
    for option in [
        "-libjars a.jar",
        "-outptu x",
        "-inputformat SequenceFileInputFormat",
        "-partitioner my.Partitioner",
        "-D mapred.skip.map.max.skip.records=1",
        "-D mapreduce.job.reduces=many",
        "-D mapred.text.key.partitioner.options=1",
        "-input hdfs://host/text",
        "-input no*",
        "-combiner org.apache.hadoop.mapred.lib.LongSumReducer",
        "-files text,text",
    ] {
        let partitioner =
            if option.contains("key.partitioner") { " -partitioner KeyFieldBasedPartitioner" } else { "" };
        let line = format!(
            "mapreduce streaming -mapper cat -reducer cat -input text -output out {option}{partitioner}"
        );
        messages.push(stderr_of(&dir, &line, 2));
        assert!(!dir.join("out").exists(), "{line} has left something");
    }
    assert_snapshot!(messages.concat(), @r#"
    error: -libjars is not supported: no Java classes run here: leave it out
    error: there is no option -outptu, neither here nor in Hadoop Streaming; did you mean -output?
    error: -inputformat SequenceFileInputFormat is not supported; TextInputFormat, CombineTextInputFormat and NLineInputFormat are
    error: -partitioner Partitioner is not supported; KeyFieldBasedPartitioner and HashPartitioner are
    error: -D mapred.skip.map.max.skip.records is not supported; docs/mapreduce.md lists the properties that are. Programs find any other name among their variables, such as `my_limit` for -D my.limit=5
    error: -D mapreduce.job.reduces=many: write a whole number that is not negative
    error: "1" in "1" is not a key option; examples: -k1,1 -k2.3,2.5 -k2,2nr -n -r
    error: hdfs://host/text: jobs read and write files of this machine; copy it here, as `hadoop fs -get` does
    error: -input no*: no file or folder has such a name
    error: -combiner org.apache.hadoop.mapred.lib.LongSumReducer is not supported, because no Java classes run here; to pass lines through, use `cat`
    error: two files for the programs are called text: `PATH#NAME` gives one another name
    "#);
}

/// The mapper has the manual's recipe for a header.
#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn a_file_is_split_only_on_request() {
    let dir = folder("mapreduce-header");
    write_file(&dir, "sales.csv", "name,n\r\nann,1\r\nbob,2\r\ncy,3\r\ndee,4\r\n");
    write_file(&dir, "map.sh", "awk 'NR > 1 || ENVIRON[\"mapreduce_map_input_start\"] > 0'\n");
    let line = "mapreduce streaming -D stream.map.output.field.separator=, -files map.sh -mapper map.sh \
                -numReduceTasks 0 -input sales.csv";
    exits(&dir, &format!("{line} -output whole"), 0);
    assert_eq!(read_file(&dir, "whole/part-00000"), "ann\t1\nbob\t2\ncy\t3\ndee\t4\n");

    exits(&dir, &format!("{line} -D mapreduce.job.maps=2 -output out"), 0);
    let parts = ["out/part-00000", "out/part-00001"].map(|part| read_file(&dir, part));
    assert_eq!(parts, ["ann\t1\nbob\t2\n", "cy\t3\ndee\t4\n"]);
}

#[test]
#[ignore = "slow"]
fn binary_data_is_read_only_on_request() {
    let dir = folder("mapreduce-binary");
    fs::write(dir.join("noise"), (0..=255).collect::<Vec<u8>>()).expect("it can be written");
    let line = "mapreduce sort noise --out out";
    assert_snapshot!(stderr_of(&dir, line, 2), @"error: noise: it is binary data, and jobs read lines of text: convert it, or leave it out; --allow-binary reads its bytes as they are");
    assert_eq!(stderr_of(&dir, &format!("{line} --allow-binary"), 0), "");

    write_file(&dir, "text", "PAR1\x15\n");
    assert_snapshot!(stderr_of(&dir, "mapreduce sort text --out c --allow-binary", 0), @"warning: text: it is a Parquet file, and jobs read lines of text: write its records as text first; because of --allow-binary, its bytes are read as they are");
}

#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn the_report_names_what_was_left_out() {
    let dir = folder("mapreduce-report");
    fs::create_dir(dir.join("in")).expect("it can be made");
    write_file(&dir, "in/a", "a\n");
    std::os::unix::fs::symlink("a", dir.join("in/b")).expect("it can be made");
    let report = prints(&dir, "mapreduce sort in --out out", 0);
    for says in ["input     1 line\n", "left out  1 duplicate link\n", "in 1 piece\n", "output    1 key, "] {
        assert!(report.contains(says), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn the_identity_mapper_is_refused_with_a_remedy() {
    let line =
        "mapreduce streaming -mapper org.apache.hadoop.mapred.lib.IdentityMapper -input in -output out";
    assert_snapshot!(stderr_of(&folder("mapreduce-identity"), line, 2), @"error: -mapper org.apache.hadoop.mapred.lib.IdentityMapper is not supported: `-mapper cat` passes the lines through, but without the byte offset that this class makes their key");
}

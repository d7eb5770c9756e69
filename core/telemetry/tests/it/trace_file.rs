//! Trace files round-trip, and the error for a bad file names the line.
//!
//! Lines count from 1 and the header comes first, so step n is on line n + 2.
use std::io::BufReader;

use insta::assert_snapshot;
use synod_protocol::Step;
use synod_telemetry::trace_file::{Reader, TraceFileError, Writer};

use crate::{header, simulate, toy::ToyNode};

fn encoded(steps: &[Step<'static, ToyNode>]) -> Vec<u8> {
    let mut writer = Writer::new(Vec::new(), &header(1)).expect("memory takes it");
    for step in steps {
        writer.step(step).expect("memory takes it");
    }
    writer.finish().expect("memory takes it")
}

fn read(file: &[u8]) -> Result<Vec<Step<'static, ToyNode>>, TraceFileError> {
    Reader::new(file)?.steps().collect()
}

#[test]
fn a_run_reads_back_equal() {
    let steps = simulate(1);
    let file = encoded(&steps);
    let reader = Reader::new(BufReader::new(&*file)).expect("it has a header");
    assert_eq!(*reader.header(), header(1));
    let back: Vec<Step<'static, ToyNode>> = reader.steps().collect::<Result<_, _>>().expect("it is whole");
    assert_eq!(back, steps);
}

#[test]
fn the_same_run_gives_the_same_bytes_one_line_a_step() {
    let file = encoded(&simulate(2));
    assert_eq!(file, encoded(&simulate(2)));
    let lines = file.iter().filter(|byte| **byte == b'\n').count();
    assert_eq!(lines, 1 + simulate(2).len());
    let first =
        r#"{"schema":"synod.trace/1","algorithm":"toy","seed":1,"nodes":3,"config":{"faults":"all"}}"#;
    assert!(file.starts_with(first.as_bytes()));
}

/// Each case has the damage, and the beginning of the error's `Debug` text.
#[test]
fn a_damaged_file_is_refused_with_the_line_and_what_to_do() {
    type Damage = fn(&mut Vec<String>);
    const BAD: &str = "BadStep { line: 5,";
    let cases: [(Damage, &str); 8] = [
        (|lines| drop(lines.remove(0)), "NoHeader"),
        (Vec::clear, "NoHeader"),
        (|lines| lines[0] = lines[0].replace("trace/1", "trace/2"), "OtherSchema"),
        (|lines| lines[4] = lines[4].replace("\"at\"", "\"when\""), BAD),
        (|lines| lines[4].truncate(20), BAD),
        (|lines| lines[4] = "\n".to_owned(), BAD),
        // A last line that was cut off is told apart from a bad one.
        (|lines| lines[10].truncate(30), "CutOff { line: 11 }"),
        (|lines| drop(lines.remove(4)), "Gap { line: 5, found: 4, expected: 3 }"),
    ];
    let file = String::from_utf8(encoded(&simulate(1)[..10])).expect("it is text");
    let mut errors = Vec::new();
    for (damage, kind) in cases {
        let mut lines: Vec<String> = file.lines().map(|line| format!("{line}\n")).collect();
        damage(&mut lines);
        let error = read(lines.concat().as_bytes()).expect_err(kind);
        assert!(format!("{error:?}").starts_with(kind), "{error:?} is not {kind}");
        errors.push(error.to_string());
    }
    assert_snapshot!(errors.join("\n"), @r#"
    line 1 of the trace is not a header (missing field `schema` at line 1 column 228); a trace begins with {"schema":"synod.trace/1",…}: give the file that a run wrote
    line 1 of the trace is not a header (the file is empty); a trace begins with {"schema":"synod.trace/1",…}: give the file that a run wrote
    line 1 says that the trace has the format synod.trace/2, but this program reads synod.trace/1: record the run again
    line 5 of the trace is not a step of this algorithm (missing field `at`); was it recorded by another version? Record the run again
    line 5 of the trace is not a step of this algorithm (expected `,` or `}` at line 1 column 21); was it recorded by another version? Record the run again
    line 5 of the trace is not a step of this algorithm (EOF while parsing a value at line 2 column 0); was it recorded by another version? Record the run again
    line 11, the last one of the trace, is cut off: the run was ended while it was recorded. Record it again, or delete that line to keep the steps before it
    line 5 of the trace has step 4 where step 3 was expected: lines are missing or were moved
    "#);
}

#[test]
fn before_the_error_the_good_steps_are_read_and_after_it_none() {
    let steps = simulate(1);
    let mut file = encoded(&steps[..10]);
    file.truncate(file.len() - 5);
    let read: Vec<_> = Reader::new(&*file).expect("it has a header").steps::<ToyNode>().collect();
    assert_eq!(read.len(), 10);
    assert!(read[..9].iter().zip(&steps).all(|(read, step)| read.as_ref().ok() == Some(step)));
    assert!(read[9].is_err());
}

/// A long run's file keeps stretches, and says so where steps are missing.
#[test]
fn steps_that_were_left_out_are_told_apart_from_lost_ones() {
    let steps = simulate(1);
    let mut writer = Writer::new(Vec::new(), &header(1)).expect("memory takes it");
    for step in &steps[..3] {
        writer.step(step).expect("memory takes it");
    }
    writer.leave_out(4).expect("memory takes it");
    writer.step(&steps[7]).expect("memory takes it");
    let written = writer.written();
    let file = writer.finish().expect("memory takes it");
    assert_eq!(written, file.len() as u64);
    let read: Vec<_> = Reader::new(&*file).expect("it has a header").steps::<ToyNode>().collect();
    assert_eq!(read.len(), 4, "three steps, and the end");
    let error = read[3].as_ref().expect_err("the next ones are not there");
    assert!(matches!(error, TraceFileError::LeftOut { line: 5, from: 3, steps: 4 }), "{error:?}");
}

#[test]
fn a_writer_that_fails_is_an_error() {
    let mut room = [0; 100];
    let mut writer = Writer::new(&mut room[..], &header(1)).expect("the header has room");
    let error = simulate(1).iter().find_map(|step| writer.step(step).err()).expect("there is no more room");
    assert!(matches!(error, TraceFileError::Write(_)), "{error:?}");
}

/// Readers allocate for each node, so they must not trust this count.
#[test]
fn a_header_with_more_nodes_than_any_run_is_refused() {
    let header = r#"{"schema":"synod.trace/1","algorithm":"3pc","seed":1,"nodes":4294967295,"config":null}"#;
    let error = Reader::new(header.as_bytes()).expect_err("no run has so many");
    assert_snapshot!(error, @r#"line 1 of the trace is not a header (it declares 4294967295 nodes, but the limit is 1000); a trace begins with {"schema":"synod.trace/1",…}: give the file that a run wrote"#);
}

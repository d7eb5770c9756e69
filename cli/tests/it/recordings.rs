//! The debugger and `synod replay` notice a run that other code has made.
//!
//! The tests tamper with the fingerprint at the end of a replay file, which an HTML timeline embeds too.
use std::path::Path;

use insta::assert_snapshot;
use serde_json::Value;

use crate::{exits, folder, json_of, read_file, stderr, stderr_of, synod, write_file};

const REPLAY: &str = "3pc-seed-2.replay.jsonl";
const FILM: &str = "3pc-seed-2.html";

/// Copies a replay file or a timeline with a change in its recording.
fn changed(dir: &Path, from: &str, to: &str, change: &dyn Fn(&mut Value)) {
    let text = read_file(dir, from);
    let origin = synod_film::origin_in(&text);
    let old = origin.as_deref().unwrap_or(&text).lines().last().expect("there is a last line");
    let mut end: Value = serde_json::from_str(old).expect("it is JSON");
    change(&mut end["end"]["recording"]);
    // A timeline has the replay file as a string of JSON.
    let quoted = |line: &str| if origin.is_some() { line.replace('"', "\\\"") } else { line.to_owned() };
    assert!(text.contains(&quoted(old)), "{from} has nothing to change");
    write_file(dir, to, text.replace(&quoted(old), &quoted(&end.to_string())));
}

/// Makes a recording look as if its code had done something else from this step on.
fn differing_from(step: usize) -> impl Fn(&mut Value) {
    move |recording| {
        let steps = recording["steps"].as_str().expect("it has steps");
        recording["steps"] = format!("{}zz{}", &steps[..2 * step], &steps[2 * step + 2..]).into();
        recording["digest"] = "other".into();
    }
}

#[test]
#[ignore = "slow"]
fn a_run_of_other_code_is_refused_or_reported_at_its_first_difference() {
    let dir = folder("recordings");
    synod(&dir, "sweep 3pc --faults partition --seeds 2..3 --out .");
    let same = synod(&dir, &format!("replay {REPLAY}"));
    assert_eq!((same.status.code(), &*stderr(&same)), (Some(1), ""));

    let students = |recording: &mut Value| recording["code"] = "lab".into();
    changed(&dir, FILM, "student.html", &students);
    changed(&dir, REPLAY, "student.jsonl", &students);
    changed(&dir, FILM, "other.html", &differing_from(4));
    let page = read_file(&dir, FILM);
    write_file(&dir, "lab.html", page.replace("`synod play ${word} ", "`cargo lab play part "));
    assert_snapshot!(stderr_of(&dir, "play lab.html --step 2", 2), @"error: lab.html: this is a run of a student's code, which this program lacks; use `cargo lab play` in the lab's project");
    let mut messages = Vec::new();
    for line in [
        "play student.html",
        "play student.jsonl",
        "replay student.jsonl",
        "shrink student.jsonl",
        "play other.html",
    ] {
        messages.push(stderr_of(&dir, line, 2));
    }
    assert_snapshot!(messages.concat(), @"
    error: student.html: this is a run of the crate `lab`'s 3pc, and this program has Synod's own 3pc. Open the timeline in a browser, or play it with the program of the project that made it
    error: student.jsonl: this is a run of the crate `lab`'s 3pc, and this program has Synod's own 3pc. Open the timeline in a browser, or play it with the program of the project that made it
    error: student.jsonl: this is a run of the crate `lab`'s 3pc, and this program has Synod's own 3pc. Open the timeline in a browser, or play it with the program of the project that made it
    error: student.jsonl: this is a run of the crate `lab`'s 3pc, and this program has Synod's own 3pc. Open the timeline in a browser, or play it with the program of the project that made it
    error: other.html: this program's code diverges from the recorded code at step 4 of the timeline, so the debugger would show another run. Open the timeline in a browser, or record it again with this program
    ");
    exits(&dir, "replay student.jsonl --edited", 1);

    changed(&dir, REPLAY, "other.jsonl", &differing_from(7));
    let output = synod(&dir, "replay other.jsonl --json");
    assert_snapshot!(stderr(&output), @"warning: this program's code diverges from the recorded code at step 7 of the timeline");
    let json = json_of(&output);
    assert_eq!((&json["differs_at_step"], output.status.code()), (&7.into(), Some(1)));
}

#[test]
#[ignore = "slow"]
fn a_difference_after_the_recorded_steps_is_noticed() {
    let dir = folder("recordings-long");
    synod(&dir, "run raft --seed 1 --faults none --ops 900 --sim-time 20s --files none --html long.html");
    changed(&dir, "long.html", "late.html", &|recording| {
        assert!(recording["whole"].is_string(), "the run is too short");
        recording["whole"] = "other".into();
    });
    assert_snapshot!(stderr(&synod(&dir, "play late.html --step 10")), @"error: late.html: this program's code diverges from the recorded code at step 20000 of the timeline or later, so the debugger would show another run. Open the timeline in a browser, or record it again with this program");
}

#[test]
#[ignore = "slow"]
fn the_film_of_another_programs_trace_does_not_lead_into_the_debugger() {
    let dir = folder("recordings-trace");
    synod(&dir, "run raft --lecture --files trace --out .");
    let trace = read_file(&dir, "trace.jsonl");
    write_file(&dir, "other.jsonl", trace.replacen("\"role\":\"leader\"", "\"role\":\"follower\"", 1));
    let has_origin = |trace: &str| {
        synod(&dir, &format!("trace {trace} --html film.html"));
        synod_film::origin_in(&read_file(&dir, "film.html")).is_some()
    };
    assert!(has_origin("trace.jsonl") && !has_origin("other.jsonl"));
}

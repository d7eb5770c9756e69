//! The debugger and `synod replay` notice a run that other code has made.
use std::{fs, path::Path};

use serde_json::Value;

use crate::{folder, stderr, stdout, synod};

const REPLAY: &str = "3pc-seed-2.replay.jsonl";
const FILM: &str = "3pc-seed-2.html";

/// Copies a file with a change in the text of its recording.
fn changed(here: &Path, from: &str, to: &str, change: &dyn Fn(&str) -> String) {
    let text = fs::read_to_string(here.join(from)).expect("it was written");
    let new = change(&text);
    assert!(new != text, "{from} has nothing to change");
    fs::write(here.join(to), new).expect("it is written");
}

/// Makes a recording look as if its code had done something else from this step on.
fn differing_from(step: usize) -> impl Fn(&str) -> String {
    move |text| {
        let (before, recording) = text.split_once("\"recording\":").expect("there is a recording");
        let at = recording.find("\"steps\":\"").expect("it has steps") + 9 + 2 * step;
        let recording = format!(
            "{}zz{}",
            &recording[..at],
            recording[at + 2..].replacen("\"digest\":\"", "\"digest\":\"z", 1)
        );
        format!("{before}\"recording\":{recording}")
    }
}

#[test]
fn a_run_of_other_code_is_refused_or_reported_at_its_first_difference() {
    let here = folder("recordings");
    synod(&here, "sweep 3pc --faults partition --seeds 2..3 --out .");
    let same = synod(&here, &format!("replay {REPLAY}"));
    assert_eq!((same.status.code(), &*stderr(&same)), (Some(1), ""));

    let students = |text: &str| text.replace("\"code\":\"synod\"", "\"code\":\"lab\"");
    changed(&here, FILM, "student.html", &students);
    changed(&here, REPLAY, "student.jsonl", &students);
    changed(&here, FILM, "other.html", &differing_from(4));
    let whose = "this is a run of the crate `lab`'s 3pc, and this program has Synod's own 3pc";
    for (line, said) in [
        ("play student.html", whose),
        ("play student.jsonl", whose),
        ("replay student.jsonl", whose),
        ("shrink student.jsonl", whose),
        ("play other.html", "does something else than the recorded code at step 4 of the film"),
    ] {
        let output = synod(&here, line);
        assert_eq!(output.status.code(), Some(2), "{line}");
        assert!(stderr(&output).contains(said), "{line}: {}", stderr(&output));
    }
    assert_eq!(synod(&here, "replay student.jsonl --edited").status.code(), Some(1));

    changed(&here, REPLAY, "other.jsonl", &differing_from(7));
    let output = synod(&here, "replay other.jsonl --json");
    assert!(stderr(&output).contains("at step 7 of the film"), "{}", stderr(&output));
    let said: Value = serde_json::from_str(&stdout(&output)).expect("it is JSON");
    assert_eq!((&said["differs_at_step"], output.status.code()), (&7.into(), Some(1)));
}

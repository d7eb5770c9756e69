//! `synod run --lecture`, and the way from its film to the stage.
use std::fs;

use synod_lab::ALGORITHMS;

use crate::{again, folder, stderr, stdout, synod};

#[test]
fn every_algorithm_has_a_small_lecture_in_which_something_fails() {
    let here = folder("lectures");
    for name in ALGORITHMS.iter().map(|entry| entry.name()) {
        let output = synod(&here, &format!("run {name} --lecture --files none"));
        let text = stdout(&output);
        assert_eq!((output.status.code(), &*stderr(&output)), (Some(0), ""), "{text}");
        assert!(text.contains(" crashes\n") || text.contains("  cut n1 "), "{text}");
        assert_eq!(again(&text), format!("run {name} --seed 1 --lecture"));
        let film = fs::metadata(here.join(format!("synod-out/{name}-seed-1/lecture.html")));
        assert!(film.is_ok_and(|film| film.len() < 300_000), "{name} has no small film");
    }
}

#[test]
fn a_lecture_takes_other_sizes_and_gives_the_same_bytes_again() {
    let here = folder("lecture-again");
    let first = stdout(&synod(&here, "run chain --lecture --nodes 5 --clients 1 --files none --html a.html"));
    assert!(first.contains("5 nodes, 1 client"), "{first}");
    synod(&here, &format!("{} --files none --html b.html", again(&first)));
    let [a, b] = ["a.html", "b.html"].map(|name| fs::read(here.join(name)).expect("it was written"));
    assert!(a == b, "the films differ");
}

#[test]
fn what_cannot_be_continued_says_what_can() {
    let here = folder("continued");
    synod(&here, "run raft --lecture --files none --html film.html");
    fs::write(here.join("other.html"), "<html></html>").expect("it is written");
    for (line, remedy) in [
        ("play film.html", "as in --step 120"),
        ("play film.html --step 5000", "the last step of this run is"),
        ("play other.html --step 1", "film the run anew"),
        ("play raft --step 1", "name a film or a replay file"),
        ("run raft --lecture --swarm", "cannot be used with"),
    ] {
        let output = synod(&here, line);
        assert_eq!(output.status.code(), Some(2), "{line}");
        assert!(stderr(&output).contains(remedy), "{line}: {}", stderr(&output));
    }
}

//! Timelines and diagrams of runs, counterexamples and replays.
use std::{fs, path::Path};

use insta::assert_snapshot;
use synod_tests_child::lines_labelled;

use crate::{exits, folder, names_in, prints, read_file, stderr, stderr_of, synod, write_file};

/// The replay files that are drawn in the documentation.
const DOC_REPLAYS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/stories");

/// A change of an algorithm, or of how pictures are drawn, shows here which pictures differ now.
#[test]
fn the_pictures_in_the_documentation_are_what_the_code_does() {
    let dir = folder("pictures");
    let files = names_in(Path::new(DOC_REPLAYS));
    let mut replays: Vec<_> = files.iter().filter_map(|name| name.strip_suffix(".replay.jsonl")).collect();
    // A replay without a picture is the user's own. The test of links finds a picture that the docs lack.
    replays.retain(|name| files.contains(&format!("{name}.svg")));
    assert!(replays.len() >= 3, "{replays:?}");
    for name in replays {
        // The runs were played by hand, and only this one violates something.
        let code = i32::from(name == "3pc-partition");
        let text = prints(&dir, &format!("replay {DOC_REPLAYS}/{name}.replay.jsonl --svg {name}.svg"), code);
        assert_eq!(text.contains("nothing is violated"), code == 0, "{text}");
        assert!(!text.contains("Nothing violated"), "{text}");
        let drawn = fs::read(dir.join(format!("{name}.svg"))).expect("it was drawn");
        let known = fs::read(format!("{DOC_REPLAYS}/{name}.svg")).unwrap_or_default();
        assert!(
            drawn == known,
            "docs/stories/{name}.svg is not what the code does now. Look at what changed, and draw it anew:\n  \
             cargo run -- replay docs/stories/{name}.replay.jsonl --svg docs/stories/{name}.svg"
        );
    }
}

#[test]
#[ignore = "slow"]
fn every_verb_that_finds_something_films_it() {
    let dir = folder("films");
    let is_film = |name: &str| {
        let page = fs::read_to_string(dir.join(name)).unwrap_or_default();
        assert!(page.ends_with("</html>\n") && !crate::film_data(&page).is_empty(), "{name} is no film");
    };
    // In an asynchronous network, three-phase commit is not safe: that is known, and no fault is needed.
    exits(&dir, "check 3pc --scope asynchronous --out found --html check.html", 1);
    is_film("check.html");
    let replay = names_in(&dir.join("found")).into_iter().find(|name| name.ends_with(".replay.jsonl"));
    let replay = replay.expect("a counterexample");
    for (verb, name) in [("replay", "replay.html"), ("shrink", "shrink.html")] {
        exits(&dir, &format!("{verb} found/{replay} --html {name}"), 1);
        is_film(name);
    }
    exits(&dir, "run raft --seed 7 --ops 20 --files none --html run.html", 0);
    is_film("run.html");
}

#[test]
fn without_a_violation_there_is_no_film_of_one() {
    let dir = folder("no-film");
    let output = synod(&dir, "sweep raft --seeds 0..1 --html sweep.html");
    assert_snapshot!(lines_labelled(&stderr(&output), "--html:"), @"--html: nothing is violated, so no timeline was written; `synod run --html` makes one of any run");
    assert!(!dir.join("sweep.html").exists());
}

#[cfg(feature = "spec")]
#[test]
#[ignore = "slow"]
fn a_model_that_breaks_has_a_film() {
    let dir = folder("spec");
    let output = exits(&dir, "spec raft --cfg wit_two_leaders --html film.html --svg film.svg --json", 0);
    serde_json::from_slice::<serde_json::Value>(&output.stdout).expect("nothing but the document");
    assert!(fs::read_to_string(dir.join("film.html")).is_ok_and(|page| page.starts_with("<!doctype html>")));
    let picture = read_file(&dir, "film.svg");
    crate::has_all(
        &picture,
        &[">StartElection<", ">BecomeLeader<", ">RequestVote<", ">shared<", "leader · term 2"],
    );
    let output = synod(&dir, "spec paxos --cfg live --html none.html");
    assert_snapshot!(lines_labelled(&stderr(&output), "--html:"), @"--html: no model has a counterexample, so no timeline was written; name one that has with --cfg, such as wit_… or bug_…");
    assert!(!dir.join("none.html").exists());
}

/// A file that is neither a page nor a picture may be the user's only copy.
#[test]
fn no_film_takes_the_place_of_another_file() {
    let dir = folder("kept");
    write_file(&dir, "notes.txt", "mine");
    let replay_file = format!("{DOC_REPLAYS}/raft-election.replay.jsonl");
    let mut errors = Vec::new();
    for line in [
        "run raft --seed 7 --ops 20 --files none --html notes.txt".to_owned(),
        format!("replay {replay_file} --html notes.txt"),
        format!("replay {replay_file} --svg notes.txt"),
    ] {
        errors.push(stderr_of(&dir, &line, 2));
    }
    assert_snapshot!(errors.concat(), @"
    error: --html notes.txt: the file exists and is not an HTML page; name a new one
    error: --html notes.txt: the file exists and is not an HTML page; name a new one
    error: --svg notes.txt: the file exists and is not an SVG; name a new one
    ");
    assert_eq!(read_file(&dir, "notes.txt"), "mine");
}

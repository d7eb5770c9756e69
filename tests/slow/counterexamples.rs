//! A sweep's violation becomes a counterexample that is printed, replayed, stepped through and shrunk again.
//! Raft violates nothing, so these tests use broken variants.
//!
//! `Doomed` has the false invariant that no server leads a third term, and `Forgetful` records a read of a
//! value that was never written. `Lazy` never starts an election, and `Punctual` has an invariant that fast
//! clocks violate.
use std::{
    path::Path,
    sync::{LazyLock, atomic::AtomicBool},
};

use insta::assert_snapshot;
use synod_lab::{
    Counterexample, Fault, Simulated, Subject, check_replay,
    counterexample::{
        MAX_ROWS,
        replay::{Replayed, Until},
        search::investigate,
    },
    sweep::{Options, Report, plan::Seeds, sweep, tally::Tally},
    walk,
};
use synod_protocol::NodeId;
use synod_tests::wrong::{Doomed, Forgetful, Lazy, Punctual};

/// Returns the first violation of some seeds, on this many threads.
fn found<A: Simulated>(jobs: usize) -> (Tally, Report) {
    let subject = Subject::of::<A>();
    let options = Options::new(&subject, Seeds { from: 0, to: 40 });
    let options = Options { faults: Fault::DEFAULT.to_vec(), jobs: Some(jobs), ..options };
    let tally = sweep(&subject, &options, &AtomicBool::new(false), &mut ()).tally;
    let seed = tally.violated.first().expect("it is violated").seed;
    let report = Report::of(&subject, &options, Path::new("o"), seed).expect("it is violated again");
    (tally, report)
}

/// Most tests look at this one.
static DOOMED: LazyLock<(Tally, Report)> = LazyLock::new(|| found::<Doomed>(2));

/// Joins the lines without colours.
fn plain(lines: &[String]) -> String {
    lines.iter().map(|line| anstream::adapter::strip_str(line).to_string() + "\n").collect()
}

/// Replays up to this row of the diagram, or to the end, and captures the state of the node with the number
/// `state`.
fn replay<A: Simulated>(found: &Counterexample, row: Option<usize>, state: u32) -> Replayed {
    let until = Until { row, state: Some(NodeId(state)) };
    (Subject::of::<A>().replay)(found, until).expect("it can be played")
}

/// Returns whether the replay ends in the original violation.
fn has_same_violation(found: &Counterexample, replayed: &Replayed) -> bool {
    replayed.violation.as_ref().is_some_and(|violation| violation.is_same(&found.violation))
}

/// Returns the contents of the report's file with this suffix.
fn file<'a>(report: &'a Report, ending: &str) -> &'a str {
    let file = report.files.iter().find(|(name, _)| name.ends_with(ending));
    file.map(|(_, text)| &**text).unwrap_or_else(|| panic!("there is no file {ending}"))
}

#[test]
fn a_violation_is_shown_in_a_few_steps_and_becomes_files() {
    let (tally, report) = &*DOOMED;
    let text = plain(&report.lines);
    let actions = report.counterexample().actions().len();
    let before = report.found.before;
    assert!(actions <= 24 && before.is_some_and(|before| before > 100), "{text}");
    for expected in ["✗ seed ", "leads a third one", "LEADS TERM 3", "synod replay o/doomed-seed-"] {
        assert!(text.contains(expected), "{expected:?} is not in\n{text}");
    }
    assert!(
        text.lines().all(|line| line.starts_with("  ") && line.contains('/') || line.chars().count() <= 100)
    );
    // Count the lines that are not rows of the diagram.
    let besides =
        text.lines().filter(|line| !line.contains(['│', '●', '✗', '▲']) || line.starts_with('✗')).count();
    assert!(besides <= 12, "{text}");

    // The result is identical with another number of threads.
    let (again, other) = found::<Doomed>(1);
    assert_eq!((&again, &other.files), (tally, &report.files));

    // The replay ends as recorded. As a test it fails, except for an algorithm without this property.
    let replay_file = file(report, ".replay.jsonl");
    let error = check_replay::<Doomed>(replay_file).expect_err("it is violated").to_string();
    assert_snapshot!(error, @"Two terms violated: n1 leads a third one");
    assert_eq!(replay::<synod_lab::raft::Raft>(report.counterexample(), None, 1).violation, None);
    let test = file(report, ".rs");
    assert!(test.contains("#[test]\nfn doomed_two_terms_seed_"), "{test}");
    assert!(test.contains("synod::check_replay::<synod_tests::wrong::Doomed>("), "{test}");
    assert!(
        test.contains(&report.counterexample().text(&Subject::of::<Doomed>()))
            && test.contains("Election fires"),
        "{test}"
    );
}

#[test]
fn a_counterexample_is_replayed_up_to_any_step() {
    let (_, report) = &*DOOMED;
    let found = report.counterexample();
    let at = |row, state| replay::<Doomed>(found, row, state);
    let whole = at(None, 1);
    assert!(has_same_violation(found, &whole) && !whole.stopped && whole.skipped.is_none());
    // The state of a node at each step, forwards and backwards.
    let first = at(Some(1), 1);
    assert_eq!((first.rows.len(), first.stopped, first.violation), (1, true, None));
    assert!(first.state.is_some_and(|state| state.contains("PreCandidate")));
    // The message begins with the leader's name, such as `n1`.
    let leader = found.violation.message()[1..2].parse().expect("the number of a node");
    let steps = whole.rows.len();
    let before = at(Some(steps - 1), leader);
    let last = at(Some(steps), leader);
    assert!(last.state.as_ref().is_some_and(|state| state.contains("Leader(")), "{:?}", last.state);
    assert!(before.state != last.state && before.violation.is_none());
}

/// A non-linearizable history is a violation like any other, and needs only a few calls.
#[test]
fn a_history_that_nothing_explains_is_shrunk() {
    let (_, report) = found::<Forgetful>(2);
    let found = report.counterexample();
    let text = plain(&report.lines);
    assert_eq!(found.violation.property, "Linearizability", "{text}");
    assert!(found.actions().len() <= 24 && !found.needs_timing(), "{text}");
    let asked = text.lines().filter(|line| line.contains(" asks: ")).count();
    assert!(asked == 2 && text.contains(" receives: "), "{text}");
}

/// A liveness violation depends on timing.
#[test]
fn what_needs_timing_says_so_and_is_made_again_from_its_seed() {
    let (_, report) = found::<Lazy>(2);
    let found = report.counterexample();
    let text = plain(&report.lines);
    assert!(found.violation.property == "Liveness" && found.needs_timing() && found.is_empty(), "{text}");
    assert!(
        (1..=3).any(|id| text.contains(&format!("fails in a timed run of 3 nodes, with n{id} cut off")))
            && text.contains("`Simulated::tolerance`"),
        "{text}"
    );
    let replay_file = file(&report, ".replay.jsonl");
    let violated = check_replay::<Lazy>(replay_file).expect_err("it is violated").to_string();
    assert_snapshot!(violated, @"Liveness violated: n1 n3 were up and connected, but only 0 of 1 operations succeeded in 220s: c1 got no response to get 0");
    let whole = replay::<Lazy>(found, None, 1);
    assert!(has_same_violation(found, &whole));
    let last = replay::<Lazy>(found, Some(whole.rows.len()), 1);
    assert!(has_same_violation(found, &last) && !last.stopped);
    let first = replay::<Lazy>(found, Some(1), 2);
    assert!(first.stopped && first.state.is_some_and(|state| state.contains("Follower")));
    stays_as_it_is::<Lazy>(&report);
}

/// Checks that shrinking leaves a minimal counterexample unchanged.
fn stays_as_it_is<A: Simulated>(report: &Report) {
    let subject = Subject::of::<A>();
    let found = report.counterexample();
    let synod_lab::counterexample::Schedule::Timed(config) = &found.course else { panic!("it needs timing") };
    let again = investigate(&subject, config, &found.node).expect("it is violated");
    assert_eq!(again.before, Some(found.len()));
    assert_eq!(again.counterexample.recording(&subject), file(report, ".replay.jsonl"));
}

/// A failure that no list of actions can express is described by the run's deviations.
#[test]
fn a_timed_failure_is_described_by_its_deviations() {
    let (_, report) = found::<Punctual>(2);
    let found = report.counterexample();
    let text = plain(&report.lines);
    assert!(found.violation.property == "Right clocks" && found.needs_timing(), "{text}");
    assert!(found.deviations().is_some_and(|left| (1..=3).contains(&left.len())), "{text}");
    assert!(report.found.before.is_some_and(|before| before > 100), "{text}");
    assert!(text.contains("fails in a timed run of ") && text.contains("    · the clock of n"), "{text}");

    let replay_file = file(&report, ".replay.jsonl");
    assert!(
        replay_file.starts_with("{\"schema\":\"synod.replay/2\"") && replay_file.contains("\n{\"draw\":{"),
        "{replay_file}"
    );
    assert_snapshot!(check_replay::<Punctual>(replay_file).expect_err("it is violated"), @"Right clocks violated: it is 0.225s, and 4.225s for a leader");
    let test = file(&report, ".rs");
    assert!(
        test.contains("//! the clock of n") && test.contains("#[test]\nfn punctual_right_clocks_seed_"),
        "{test}"
    );
    assert!(has_same_violation(found, &replay::<Punctual>(found, None, 1)));
    stays_as_it_is::<Punctual>(&report);

    // Without its deviations the file counts as edited. Replayed anyway, it violates nothing.
    let lines: Vec<&str> = replay_file.lines().collect();
    let fewer = format!("{}\n{}\n", lines[0], lines[lines.len() - 1]);
    let with = |line: &str| replay_file.replacen('\n', &format!("\n{line}\n"), 1);
    let read =
        |text: &str, edited| Counterexample::read(&Subject::of::<Punctual>(), &mut text.as_bytes(), edited);
    let mut errors = Vec::new();
    for (text, edited) in [
        (fewer.clone(), false),
        (replay_file.replace("\"draw\"", "\"drew\""), true),
        (format!("{}\n{}", lines[0], &lines[1][..20]), false),
        (with(r#"{"call":{"client":1,"number":1,"at":0,"via":77}}"#), true),
        (with(r#"{"draw":{"site":"loss","a":1,"b":66,"k":0,"value":1}}"#), true),
    ] {
        errors.push(read(&text, edited).expect_err("the file is damaged").to_string());
    }
    assert_snapshot!(errors.join("\n"), @"
    the lines do not match their checksum (0 found, 1 written), so the file was edited. To replay it anyway, pass --edited
    line 2 is neither an action of this algorithm nor a deviation of a run (unknown variant `drew`, expected one of `draw`, `call`, `strike` at line 1 column 7); was it edited, or written by another version?
    the file ends after line 2 without an end marker: it was cut short. Copy it again, or sweep its seed again
    line 2 names n77, but the nodes are n1 to n1: name another, or remove the line
    line 2 names n66, but the nodes are n1 to n1: name another, or remove the line
    ");
    let edited = read(&fewer, true).expect("somebody insists");
    assert_eq!(replay::<Punctual>(&edited, None, 1).violation, None);
}

#[test]
fn a_counterexample_is_walked_through_to_and_fro() {
    let (_, report) = &*DOOMED;
    let output_for = |commands: &str| {
        let mut out = Vec::new();
        let subject = Subject::of::<Doomed>();
        let mut commands = commands.as_bytes();
        walk(&subject, report.counterexample(), &mut commands, &mut out).expect("memory takes all");
        plain(&String::from_utf8(out).expect("text").lines().map(str::to_owned).collect::<Vec<_>>())
    };
    let text = output_for("n\nn\nb\n1\nq\nn\n");
    let steps: Vec<&str> = text.lines().filter(|line| line.starts_with("after step")).collect();
    assert_eq!(steps, ["after step 1:", "after step 2:", "after step 1:"], "{text}");
    let role = text.lines().find(|line| line.starts_with("role "));
    assert!(role.is_some_and(|role| role.contains("PreCandidate")), "{text}");
    // Stepping forward and back returns to the same state.
    let state = |commands: &str| {
        output_for(&format!("{commands}\n1\n")).split_once("\nid ").map(|(_, s)| s.to_owned())
    };
    assert!(state("g 5") == state("g 9\ng 3\ng 5") && state("g 5") != state("g 1"));
    // What was shown before is not shown again.
    let twice = output_for("n\n1\nn\nn\nn\n1\n");
    let (_, again) = twice.split_once("after step 4:").expect("it goes on");
    assert!(again.contains("\npersistent.current_term  1\n") && !again.contains("\nid "), "{twice}");
    assert_snapshot!(again.lines().find(|line| line.contains("step 1")).expect("it refers to the earlier step").trim(), @"23 fields are unchanged since step 1; enter 1 again to show all");
    let end = output_for("g 1000\nn\nd\n");
    assert!(end.contains("it ends here") && end.contains("LEADS TERM 3"), "{end}");
    assert_snapshot!(output_for("fly\ng home\nn99\n").lines().find(|line| line.contains("home")).expect("the word is quoted"), @"home is not a step number");
}

#[test]
fn a_padded_counterexample_is_shrunk_again() {
    let (_, report) = &*DOOMED;
    let subject = Subject::of::<Doomed>();
    // Each action twice: most of the second ones cannot happen.
    let mut lines: Vec<&str> = file(report, ".replay.jsonl").lines().collect();
    let header = lines.remove(0);
    let end = lines.pop().expect("an end");
    let twice: Vec<&str> = lines.iter().flat_map(|line| [*line, *line]).collect();
    let padded = format!("{header}\n{}\n{end}\n", twice.join("\n"));
    let read = |edited| Counterexample::read(&subject, &mut padded.as_bytes(), edited);
    assert!(read(false).expect_err("it was edited").to_string().contains("pass --edited"));
    let shrunk = (subject.shrink_actions)(&read(true).expect("somebody insists")).expect("it is violated");
    let found = &shrunk.counterexample;
    let before = shrunk.before;
    assert_eq!((before, &*found.violation.property), (Some(twice.len()), "Two terms"));
    assert!(found.len() <= lines.len(), "{} actions", found.len());
    assert!(found.diagram(&subject, MAX_ROWS).1 > 0);
}

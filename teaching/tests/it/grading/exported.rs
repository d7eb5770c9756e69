//! A student works in an exported repository: its workflow's commands, and the debugger.
//!
//! The lab is `ping`, whose last part, a sweep, gives 25 of 100 points.
use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    time::Duration,
};

use synod_tests_child::Program;

use super::{grade, in_project, solution, solutions::variant};
use crate::{folder, lab, run_to_end};

#[test]
#[ignore = "slow"]
fn a_moved_repository_reports_its_points_and_is_graded_in_utf_16() {
    let dir = folder("exported");
    assert_eq!(lab(&dir, "export ping overload --no-hints -o template").0, Some(0));
    fs::rename(dir.join("template"), dir.join("ada")).unwrap();
    // Only the sweep has four calls at one server, so this costs the last part.
    let text = format!("// Größe\n{}", solution("assert!(server.waiting.len() < 4);"));
    let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(dir.join("ada/ping/src/solution.rs"), utf16).unwrap();
    let graded = grade(&dir, "ada --lab ping");
    assert!(graded.contains("\"points\": 75,") && !graded.contains("differs"), "{graded}");
    assert!(grade(&dir, "ada --lab overload").contains("not yet implemented"));

    let workflow = fs::read_to_string(dir.join("ada/.github/workflows/points.yml")).unwrap();
    let script = workflow.rsplit("run: |\n").next().unwrap().replace("points overload cargo", "");
    let mut step = Program::new("bash");
    step.args(["-e", "-c", &script]).env("RUNNER_TEMP", &dir).env("GITHUB_STEP_SUMMARY", dir.join("summary"));

    // The grader reads UTF-16, and the compiler in the student's own repository does not.
    run_to_end(in_project(&mut step, &dir.join("ada")));
    let summary = fs::read_to_string(dir.join("summary")).unwrap();
    assert!(summary.contains("src/solution.rs: invalid UTF-8; save the file as UTF-8"), "{summary}");

    fs::write(dir.join("ada/ping/src/solution.rs"), text).unwrap();
    fs::remove_file(dir.join("summary")).unwrap();
    let (code, printed, error) = run_to_end(in_project(&mut step, &dir.join("ada")));
    let summary = fs::read_to_string(dir.join("summary")).unwrap();
    assert!(code == Some(0) && summary.contains("\n75 of 100 points\n"), "{printed}{error}");
    assert!(summary.starts_with("## ping\n") && summary.contains("✗ it_survives_faults"), "{summary}");
}

/// This needs `unzip`, and builds a grader and a lab from nothing.
#[test]
#[cfg(feature = "grading-tests")]
fn an_autograder_grades_a_repository() {
    let dir = folder("gradescope");
    assert_eq!(lab(&dir, "export ping -o submission --gradescope staff --secret word").0, Some(0));
    fs::write(dir.join("submission/ping/src/solution.rs"), solution("assert!(server.waiting.len() < 4);"))
        .unwrap();
    let script =
        "mkdir results && unzip -q staff/ping.zip -d source && bash source/setup.sh && source/run_autograder";
    let (code, _, error) = run_to_end(Program::shell(script).current_dir(&dir).env("AUTOGRADER", &dir));
    assert_eq!(code, Some(0), "{error}");
    let results = fs::read_to_string(dir.join("results/results.json")).unwrap();
    assert_eq!(serde_json::from_str::<serde_json::Value>(&results).unwrap()["score"], 75, "{results}");
}

#[test]
#[ignore = "slow"]
fn the_debugger_and_the_timeline_show_the_students_code() {
    let dir = folder("play");
    assert_eq!(lab(&dir, "start swim .").0, Some(0));
    fs::write(dir.join("src/solution.rs"), variant("swim-2", "never lets a failed member return")).unwrap();
    let cargo = |line: &str| run_to_end(in_project(Program::new(env!("CARGO")).args(line.split(' ')), &dir));
    let (_, printed, error) = cargo("test a_suspect_refutes");
    assert!(printed.contains("debug: cargo lab play a_suspect_refutes"), "{printed}{error}");
    let film = fs::read_to_string(dir.join("synod-failures/a_suspect_refutes.html")).unwrap();
    assert!(film.contains("`cargo lab play a_suspect_refutes --step"));
    assert!(cargo("lab play a_suspect_refutes --step 9999").2.contains("choose an earlier step"));

    // Cargo would leave its child running when the test ends, so the test starts that child itself.
    let built = cargo("test --no-run --test lab").2;
    let program = built.trim_end().trim_end_matches(')').rsplit('(').next().unwrap();
    let mut play = Program::shell(&format!("exec '{program}' --play >&2"));
    let mut play = play.current_dir(&dir).limit(Duration::from_secs(300)).start();
    assert!(play.says("in a browser"), "{}", play.log());
    let log = play.log();
    let (address, path) =
        log.split("http://").nth(1).unwrap().split(' ').next().unwrap().split_once('/').unwrap();
    let ask = |method: &str, page: &str, body: &str| {
        let mut socket = TcpStream::connect(address).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(300))).unwrap();
        let headers = format!("Host: {address}\r\nContent-Length: {}", body.len());
        write!(socket, "{method} /{path}{page} HTTP/1.0\r\n{headers}\r\n\r\n{body}").unwrap();
        let mut answer = String::new();
        socket.read_to_string(&mut answer).unwrap();
        answer
    };

    // A tab opens a session of its own, and gives it the command that the page has for the start.
    let page = ask("GET", "", "");
    let command = page.split(r#""commands":[""#).nth(1).unwrap().split('"').next().unwrap();
    ask("POST", "tabs/a/open", "start");
    let state = ask("POST", "tabs/a/do", command);

    // The reference violates nothing in this run. The solution notes no event, so the caption comes from the
    // given code.
    for piece in [r#""violation":{"property":"No Update Is Lost""#, r#"["n2 failed@1","#, "n1: SUSPECTS n2"] {
        assert!(state.contains(piece), "{piece}: {command}\n{log}");
    }
}

//! Helpers that run a Maelstrom test on in-process nodes, and assert on its verdict.
use std::{
    fs,
    path::{Path, PathBuf},
    rc::Rc,
    time::Duration,
};

use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Action, CheckedRun, Fault, Mode, Plan, Planned, Report, Test, Verdict,
    programs::{Launch, Output, Program, Stopped},
    workloads::{Name, Options},
};

/// One millisecond, in the microseconds of a plan: the list of a test's timed requests and faults.
pub(crate) const MS: u64 = 1000;

/// A node from its start to its crash. The harness answers `init`, and passes all other inputs to the test's
/// handler.
#[derive(Default)]
pub(crate) struct Node {
    pub(crate) id: String,
    pub(crate) peers: Vec<String>,
    pub(crate) state: Value,
    /// The durable records that the node started with.
    pub(crate) records: Vec<String>,
    pub(crate) now: Duration,
    /// The sender and the body of the current input. A timer has the type `tick`.
    pub(crate) src: String,
    pub(crate) body: Value,
    pub(crate) output: Output,
}

impl Node {
    /// Returns the `type` of the current input.
    pub(crate) fn kind(&self) -> String {
        self.body["type"].as_str().unwrap().into()
    }

    /// Prints a message to the node's stdout. The body need not be valid JSON.
    pub(crate) fn print(&mut self, dest: &str, body: &str) {
        self.output.lines.push(format!(r#"{{"src":"{}","dest":"{dest}","body":{body}}}"#, self.id));
    }

    pub(crate) fn send(&mut self, dest: &str, body: &Value) {
        self.print(dest, &body.to_string());
    }

    /// Answers the current input. The reply's `type` defaults to that of the request with `_ok` appended.
    pub(crate) fn reply(&mut self, mut body: Value) {
        if body["type"].is_null() {
            body["type"] = format!("{}_ok", self.kind()).into();
        }
        body["in_reply_to"] = self.body["msg_id"].clone();
        self.send(&self.src.clone(), &body);
    }

    pub(crate) fn reply_error(&mut self, code: u64) {
        self.reply(json!({"type": "error", "code": code}));
    }

    /// Sets the timer, which fires once.
    pub(crate) fn wake_in(&mut self, millis: u64) {
        self.output.wake = Some(self.now + Duration::from_millis(millis));
    }

    /// Adds one to a counter in the state, and returns the result.
    pub(crate) fn increment(&mut self, name: &str) -> u64 {
        let count = self.state[name].as_u64().unwrap_or(0) + 1;
        self.state[name] = count.into();
        count
    }
}

/// Returns a JSON value as a mutable array. A `null`, such as an unset field of a node's state, first becomes
/// an empty array.
pub(crate) fn list_mut(value: &mut Value) -> &mut Vec<Value> {
    if value.is_null() {
        *value = json!([]);
    }
    value.as_array_mut().unwrap()
}

type Handler = Rc<dyn Fn(&mut Node)>;

/// Runs a handler closure in place of a node's process. A step without an input line means that the timer has
/// fired.
struct HandlerProgram(Node, Handler);

impl Program for HandlerProgram {
    fn step(&mut self, now: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        let HandlerProgram(node, handler) = self;
        let mut input: Value = match line {
            Some(line) => {
                serde_json::from_str(line).unwrap_or_else(|_| json!({"body": {"type": "unreadable"}}))
            }
            None => {
                assert!(
                    node.output.wake.take().is_some_and(|wake| wake <= now),
                    "a timer fires only when due"
                );
                json!({"body": {"type": "tick"}})
            }
        };
        assert!(node.now <= now, "a node's clock never goes back");
        node.now = now;
        node.src = input["src"].as_str().unwrap_or("").into();
        node.body = input["body"].take();
        if node.kind() == "init" {
            node.id = node.body["node_id"].as_str().unwrap().into();
            node.peers = serde_json::from_value(node.body["node_ids"].clone()).unwrap();
            node.peers.retain(|peer| *peer != node.id);
            node.reply(json!({}));
        } else {
            assert!(!node.id.is_empty(), "`init` comes first");
            handler(node);
        }
        let next = Output { wake: node.output.wake, ..Output::default() };
        Ok(std::mem::replace(&mut node.output, next))
    }
}

/// Returns the function that the runner calls to start or restart a node. Only the durable records survive a
/// restart.
fn launcher(handler: Handler) -> impl Fn(&Launch) -> Result<Box<dyn Program>, Stopped> {
    move |launch| {
        let node = Node { records: launch.records.clone(), ..Node::default() };
        Ok(Box::new(HandlerProgram(node, handler.clone())))
    }
}

/// Returns a test of about 200 requests: 50 per second for 4 s.
pub(crate) fn new_test(workload: Name, nodes: usize) -> Test {
    new_test_with(workload, Options::default(), nodes)
}

pub(crate) fn new_test_with(workload: Name, options: Options, nodes: usize) -> Test {
    let mut test = Test::new(vec!["node".into()], workload.with(options), nodes);
    test.time_limit = Duration::from_secs(4);
    test.rate = 50.0;
    test.clients = 2 * nodes;
    test.nemesis_interval = Duration::from_secs(1);
    // The time limit for shrinking is so long that no result depends on the speed of the machine.
    test.shrink_for = Duration::from_secs(3600);
    test
}

fn ignore_progress(_: &str) {}

pub(crate) fn run_random_plan(test: &Test, handler: impl Fn(&mut Node) + 'static) -> CheckedRun {
    run_plan(test, &Plan::draw(test), handler)
}

/// Runs the plan once on nodes with this handler, and checks the history.
pub(crate) fn run_plan(test: &Test, plan: &Plan, handler: impl Fn(&mut Node) + 'static) -> CheckedRun {
    let output_folder = None;
    test.play(plan, Some(&launcher(Rc::new(handler))), output_folder, &ignore_progress).unwrap()
}

/// Runs the plan. If that fails, it repeats and shrinks the run, and adds both results to the report.
pub(crate) fn run_and_shrink(
    test: &Test,
    plan: &Plan,
    folder: Option<&Path>,
    handler: impl Fn(&mut Node) + 'static,
) -> Report {
    let start = launcher(Rc::new(handler));
    let first_run = test.play(plan, Some(&start), folder, &ignore_progress).unwrap();
    let mode_reason = String::new();
    let wall_time = Duration::ZERO;
    let folder = folder.map(Path::to_owned);
    let mut report = Report {
        mode: Mode::Stepped,
        why: mode_reason,
        first: first_run,
        took: wall_time,
        repeated: None,
        shrunk: None,
        folder,
    };
    test.repeat_and_shrink(&mut report, Some(&start), &ignore_progress).unwrap();
    report
}

pub(crate) fn request_at(millis: u64, client: usize, body: Value) -> Planned {
    Planned { at: millis * MS, action: Action::Request(client, body) }
}

pub(crate) fn fault_between(from_millis: u64, until_millis: u64, fault: Fault) -> Planned {
    Planned { at: from_millis * MS, action: Action::Fault(fault, until_millis * MS) }
}

/// Returns an empty folder of this name.
pub(crate) fn empty_folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("maelstrom").join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder
}

/// Requires a valid run without a warning. A failure also prints `run.broken`, which says why the run could
/// not go on.
#[track_caller]
pub(crate) fn assert_valid(result: &CheckedRun) {
    let is_clean = result.verdict == Verdict::Valid && result.findings.doubts.is_empty();
    assert!(is_clean, "{:?} {:?}", result.findings, result.run.broken);
}

#[track_caller]
pub(crate) fn assert_invalid(result: &CheckedRun, kind: &str) {
    let is_found = result.findings.violations.iter().any(|finding| finding.kind == kind);
    assert!(result.verdict == Verdict::Invalid && is_found, "{:?}", result.findings);
}

/// Requires a valid run with this warning.
#[track_caller]
pub(crate) fn assert_warning(result: &CheckedRun, kind: &str) {
    let is_found = result.findings.doubts.iter().any(|finding| finding.kind == kind);
    assert!(result.verdict == Verdict::Valid && is_found, "{:?}", result.findings);
}

/// Requires a run without a verdict, and returns the reasons.
#[track_caller]
pub(crate) fn unknown_reasons(result: &CheckedRun) -> String {
    assert_eq!(result.verdict, Verdict::Unknown, "{:?}", result.findings);
    result.findings.unknown.join("\n")
}

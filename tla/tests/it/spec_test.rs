//! Tests of `SpecTest`, the model-based tester, on small TLA+ specs.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    sync::Mutex,
};

use serde::Deserialize;
use serde_json::{Value as Json, json};
use synod_tla::{Coverage, Driver, DriverError, Engine, Mismatch, Module, Report, SpecTest, Step, TestError};
use tempfile::TempDir;

const COUNTER: &str = r"VARIABLE x
Init == x = 0
Add(n) == x + n <= 6 /\ x' = x + n
Read == UNCHANGED x
Next == Read \/ \E n \in 1..2 : Add(n)
Small == x < 4";

const UNBOUNDED_COUNTER: &str = "VARIABLE x Init == x = 0 Next == x' \\in {x + 1, x + 2} Small == x < 4";

fn spec(body: &str, cfg: &str) -> (TempDir, SpecTest) {
    let dir = TempDir::new().unwrap();
    let tla = dir.path().join("M.tla");
    fs::write(&tla, format!("---- MODULE M ----\nEXTENDS Integers, TLC\n{body}\n====\n")).unwrap();
    fs::write(tla.with_extension("cfg"), format!("INIT Init NEXT Next {cfg}")).unwrap();
    (dir, SpecTest::new(tla))
}

fn model_check(dir: &TempDir) -> Report {
    Module::find(&dir.path().join("M.tla"), None).unwrap().check(Some(Engine::TlaChecker)).unwrap()
}

type NextValue = Result<i64, DriverError>;
type CodeUnderTest<'a> = Box<dyn FnMut(i64, &Step) -> NextValue + 'a>;

/// Holds the value of `x`, and the code that computes the next one. The box makes the driver `!Send`.
struct NumberDriver<'a>(i64, CodeUnderTest<'a>);

impl Driver for NumberDriver<'_> {
    fn apply(&mut self, step: &Step) -> Result<(), DriverError> {
        let NumberDriver(x, code) = self;
        *x = code(*x, step)?;
        Ok(())
    }

    fn state(&mut self) -> Result<Json, DriverError> {
        Ok(json!({"x": self.0}))
    }
}

/// Each driver starts at 0, with its own copy of the closure.
fn run(
    test: &SpecTest,
    code: impl FnMut(i64, &Step) -> NextValue + Clone + Sync,
) -> Result<Coverage, TestError> {
    test.run(|_| Ok(NumberDriver(0, Box::new(code.clone()))))
}

fn add(x: i64, step: &Step) -> NextValue {
    Ok(x + step.arg(0).unwrap_or(0))
}

#[track_caller]
fn expect_mismatch(result: Result<Coverage, TestError>) -> Mismatch {
    let Err(TestError::Mismatch(found)) = result else { panic!("{result:?}") };
    *found
}

#[test]
fn a_mismatch_has_a_shortest_path_for_each_seed() {
    let (_dir, test) = spec(COUNTER, "");
    // These are the transitions of `Read`, `Add(1)` and `Add(2)`.
    assert_eq!(run(&test, add).unwrap().taken, 7 + 6 + 5);
    let expected = "the code leaves the spec after 3 steps, and on no shorter path
  0. Init    x = 0
  1. Add(2)  x = 2
  2. Add(2)  x = 4
  3. Read    (no change)
x differs
  spec: 4
  code: 0";
    for seed in 0..8 {
        let code = |x, step: &Step| if x == 4 && step.action() == "Read" { Ok(0) } else { add(x, step) };
        assert_eq!(format!("{:?}", run(&test.clone().seed(seed), code).unwrap_err()), expected);
    }
}

#[test]
fn a_path_keeps_the_steps_that_change_only_hidden_state() {
    let (_dir, test) = spec(COUNTER, "");
    let mut reads = 0;
    let found = expect_mismatch(run(&test, move |x, step| {
        reads += i64::from(step.action() == "Read");
        add(x + reads / 3, step)
    }));
    assert_eq!(found.path, ["Read"; 3]);
    assert!(found.is_shortest && found.reproduces);

    let once = Mutex::new(Some(9));
    let found = expect_mismatch(run(&test, |x, step| add(once.lock().unwrap().take().unwrap_or(x), step)));
    assert!(!found.is_shortest && !found.reproduces);
}

#[test]
fn errors_and_panics_have_a_path() {
    let (_dir, test) = spec(COUNTER, "");
    let found = expect_mismatch(run(&test, |x, step| if x == 2 { panic!("at {x}") } else { add(x, step) }));
    assert_eq!((found.path.len(), found.error.as_deref()), (2, Some("the code panicked: at 2")));
    let found = expect_mismatch(run(&test, |_, step| step.arg(0)));
    assert_eq!(found.error.as_deref(), Some("the driver failed: Read has no argument 0; the first is 0"));
    assert!(found.to_string().starts_with("the code or its driver fails in step 1"), "{found}");
    assert!(expect_mismatch(test.run::<NumberDriver<'_>>(|_| Err("no disk".into()))).path.is_empty());
}

#[test]
fn any_allowed_result_is_accepted_even_outside_the_constraint() {
    let (_dir, test) = spec(UNBOUNDED_COUNTER, "CONSTRAINT Small");
    let coverage = run(&test, |x, _| Ok(x + 2)).unwrap();
    assert_eq!((coverage.taken, coverage.not_taken), (1, [("Next".into(), 4)].into()));
    assert!(run(&test, |_, step| step.var("x")).unwrap().is_complete());
    assert_eq!(expect_mismatch(run(&test, |x, _| Ok(x + 3))).path, ["Next"]);
    // This code returns to 1 only once, so the test must give that state up.
    let once = Mutex::new(Some(1));
    let coverage = run(&test, |x, _| Ok(x + once.lock().unwrap().take().unwrap_or(2))).unwrap();
    assert!(coverage.steps < 100, "{coverage}");
}

#[test]
fn an_unobserved_choice_stays_open_until_the_code_shows_it() {
    let body = r"VARIABLES x, coin
Init == x = 0 /\ coin = 0
Toss == coin = 0 /\ coin' \in 1..2 /\ x' = x
Show == coin > 0 /\ x' = coin /\ coin' = coin
Claim(n) == coin = n /\ UNCHANGED <<x, coin>>
Next == Toss \/ Show \/ Claim(1) \/ Claim(2)";
    let (_dir, test) = spec(body, "");
    for coin in 1..=2 {
        let coverage = run(&test, |x, step| match step.action() {
            "Claim" if step.arg::<i64>(0)? != coin => Err("not enabled".into()),
            "Show" => Ok(coin),
            _ => Ok(x),
        });
        // The driver never shows `coin`, so a toss fits two transitions. Such a step counts as ambiguous, and
        // not as taken.
        let Coverage { taken, ambiguous, unobserved, .. } = coverage.unwrap();
        assert_eq!((taken, ambiguous > 0, unobserved), (3, true, vec!["coin".into()]));
    }
    let changes_its_mind = |x, step: &Step| Ok(x + i64::from(step.action() == "Show"));
    assert_eq!(expect_mismatch(run(&test, changes_its_mind)).path, ["Toss", "Show", "Show"]);
}

#[test]
fn a_driver_is_made_for_each_initial_state() {
    let (_dir, test) = spec(r"VARIABLES x, k Init == x \in 0..1 /\ k \in 2..3 Next == x' = k /\ k' = k", "");
    let coverage = test.run(|initial| {
        let k = initial.var("k")?;
        Ok(NumberDriver(initial.var("x")?, Box::new(move |_, _| Ok(k))))
    });
    assert!(coverage.unwrap().is_complete());
    assert!(run(&test, |_, _| Ok(2)).unwrap().not_taken.contains_key("Init"));
    assert!(expect_mismatch(test.run(|_| Ok(NumberDriver(7, Box::new(add))))).path.is_empty());
}

#[test]
fn a_test_of_nothing_is_an_error() {
    struct Fixed(Json);
    impl Driver for Fixed {
        fn apply(&mut self, _: &Step) -> Result<(), DriverError> {
            Ok(())
        }

        fn state(&mut self) -> Result<Json, DriverError> {
            Ok(self.0.clone())
        }
    }
    let (dir, test) = spec(COUNTER, "");
    for state in [json!({}), json!(null), json!([0]), json!({"x": 0, "y": 0})] {
        assert!(matches!(test.run(|_| Ok(Fixed(state.clone()))), Err(TestError::BadState { .. })));
    }
    // These tests allow no step, name an unknown action, and replay a model check that has no counterexample.
    for test in [test.clone().max_steps(0), test.clone().actions(["Ad"]), test.replay(&model_check(&dir))] {
        assert!(matches!(run(&test, add), Err(TestError::Spec(_))));
    }
    for body in [
        r"Init == x \in {} Next == x' = x",
        r"Init == x = 0 Next == x > 0 /\ x' = x",
        r"Init == x = 0 Next == x' = 1 \div x",
        r"Init == x = 0 Next == x' = x ASSUME FALSE",
    ] {
        let (_dir, test) = spec(&format!("VARIABLE x {body}"), "");
        assert!(matches!(run(&test, add), Err(TestError::Spec(_))), "{body}");
    }
}

#[test]
fn steps_are_named_after_actions_and_not_after_lists_or_helpers() {
    let body = r"VARIABLE x
Init == x = 0
Set(v) == x' = v
A(n) == n > 0 /\ Set(0)
B == x = 0 /\ Set(0)
Both == A(1) \/ B
MCA(n) == x < 5 /\ A(n)
Handle(n) == x = 0 /\ (A(n) \/ B)";
    for (next, listed, expected) in [
        (r"x < 5 /\ (A(1) \/ B)", None, "A(1) B"),
        (r"Set(0) /\ Both", None, "A(1) B"),
        (r"\E n \in 1..2 : x < n /\ A(n)", None, "A(1) A(2)"),
        (r"IF x = 0 THEN B ELSE A(1)", None, "B"),
        (r"B \/ x' = x", None, "B Next"),
        (r"x = 0 /\ Set(0)", None, "Next"),
        (r"MCA(1) \/ Handle(2)", None, "Handle(2) MCA(1)"),
        (r"MCA(1) \/ B", Some("A"), "A(1) B"),
    ] {
        let (_dir, test) = spec(&format!("{body}\nNext == {next}"), "");
        let seen = Mutex::new(BTreeSet::new());
        let note = |x, step: &Step| {
            seen.lock().unwrap().insert(step.to_string());
            Ok(x)
        };
        // A step that passes through the `listed` definition is named after that one, and not after its
        // wrapper.
        run(&test.actions(listed), note).unwrap();
        assert_eq!(Vec::from_iter(seen.into_inner().unwrap()).join(" "), expected, "{next}");
    }
}

#[test]
fn arguments_are_read_into_the_types_of_the_user() {
    #[derive(Debug, PartialEq, Deserialize)]
    enum Node {
        N1,
    }
    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(tag = "type")]
    enum Message {
        Vote { from: Node, terms: BTreeSet<u8> },
    }
    let body = r#"CONSTANT N1 VARIABLE x Init == x = 0 Put(a, b, c, d) == x' = x
Next == Put(N1, [type |-> "Vote", from |-> N1, terms |-> 1..2], <<<<1, 2>> :> TRUE, <<>>>>, 0 :> 1)"#;
    let (_dir, test) = spec(body, "CONSTANT N1 = N1");
    let read = |x, step: &Step| {
        assert_eq!(step.arg::<Node>(0)?, Node::N1);
        assert_eq!(step.arg::<Message>(1)?, Message::Vote { from: Node::N1, terms: [1, 2].into() });
        let maps: BTreeMap<u8, BTreeMap<(u8, u8), bool>> = step.arg(2)?;
        assert_eq!(maps, [(1, [((1, 2), true)].into()), (2, [].into())].into());
        assert_eq!(step.arg::<Json>(3)?, json!({"0": 1}));
        assert!(step.arg::<u8>(0).is_err() && step.var::<u8>("y").is_err());
        Ok(x)
    };
    run(&test, read).unwrap();
}

#[test]
fn a_large_model_is_sampled_by_its_seed() {
    let (_dir, test) = spec(UNBOUNDED_COUNTER, "");
    let sample = |seed| run(&test.clone().max_steps(500).seed(seed), |_, step| step.var("x")).unwrap();
    let coverage = sample(1);
    assert_eq!((coverage.steps, coverage.sampled_by, coverage.is_counted), (500, Some(1), false));
    assert!(coverage == sample(1) && coverage.taken != sample(2).taken);
    let max_bytes = 50_000;
    let coverage = run(&test.memory(max_bytes), |_, step| step.var("x")).unwrap();
    assert!(coverage.sampled_by.is_some() && coverage.steps < 100_000, "{coverage}");

    let (_dir, test) = spec(COUNTER, "");
    let coverage = run(&test.max_steps(10), add).unwrap();
    assert_eq!((coverage.transitions, coverage.is_counted, coverage.is_complete()), (18, true, false));
}

#[test]
fn the_steps_grow_linearly_with_the_depth_of_a_model() {
    let body =
        r"VARIABLE x Init == x = 0 Add(n) == x + n \in 0..1000 /\ x' = x + n Next == Add(1) \/ Add(-1)";
    let (_dir, test) = spec(body, "");
    let coverage = run(&test.max_steps(10_000), add).unwrap();
    assert!(coverage.is_complete(), "{coverage}");
}

#[test]
fn a_replay_succeeds_only_at_the_end_of_the_counterexample() {
    let (dir, test) = spec(UNBOUNDED_COUNTER, "CONSTRAINT Small INVARIANT Small");
    let test = test.replay(&model_check(&dir));
    assert_eq!(run(&test, |x, _| Ok(x + 2)).unwrap().taken, 2);
    assert!(matches!(run(&test, |x, _| Ok(x + 1)), Err(TestError::Diverged { step: 1, .. })));
    assert_eq!(expect_mismatch(run(&test, |_, _| Ok(2))).path.len(), 2);
}

#[test]
fn a_counterexample_is_data() {
    let (dir, _) = spec(COUNTER, "INVARIANT Small");
    let calls = json!([{"action": "Next", "args": []}, {"action": "Add", "args": [2]}]);
    let last = json!({"action": "Add", "args": [2], "calls": calls, "state": {"x": "4"}, "values": {"x": 4}});
    assert_eq!(model_check(&dir).counterexample_json().unwrap()[2], last);
}

#[test]
fn traces_take_each_transition_and_replace_only_older_traces() {
    let (dir, test) = spec(COUNTER, "");
    let out = dir.path().join("out");
    let files = || fs::read_dir(&out).unwrap().map(|it| fs::read(it.unwrap().path()).unwrap());
    let paths = test.write_traces(&out).unwrap().paths;
    let mut taken = BTreeSet::new();
    for trace in files().map(|it| serde_json::from_slice::<Json>(&it).unwrap()) {
        assert_eq!(trace["vars"], json!(["x", "mbt::actionTaken", "mbt::args"]));
        assert_eq!(trace["states"][0]["x"], json!({"#bigint": "0"}));
        let steps = trace["states"].as_array().unwrap().windows(2);
        taken.extend(steps.map(|it| format!("{} {}", it[0]["x"], it[1]["mbt::args"])));
    }
    assert_eq!(taken.len(), 18);

    test.clone().max_steps(1).write_traces(&out).unwrap_err();
    assert_eq!(files().count(), paths);
    fs::write(out.join("mine.itf.json"), "{}").unwrap();
    let fewer = test.clone().max_steps(4).write_traces(&out).unwrap().paths;
    assert!(fewer < paths && files().count() == fewer + 1);
    fs::write(out.join("M-000001.itf.json"), "{}").unwrap();
    test.write_traces(&out).unwrap_err();
    assert_eq!(files().filter(|it| it == b"{}").count(), 2);
}

#[test]
fn a_mismatch_names_a_choice_that_the_code_may_have_made_differently() {
    for (condition, is_open) in [("TRUE", true), ("v < 2", false)] {
        let (_dir, test) =
            spec(&format!(r"VARIABLE x Init == x = 0 Next == x' = CHOOSE v \in 1..2 : {condition}"), "");
        let text = expect_mismatch(run(&test, |_, _| Ok(2))).to_string();
        assert_eq!(text.contains("the CHOOSE in"), is_open, "{text}");
    }
}

#[test]
fn a_variable_that_some_states_lack_is_reported() {
    struct Forgetful(Json);
    impl Driver for Forgetful {
        fn apply(&mut self, _: &Step) -> Result<(), DriverError> {
            self.0 = json!({"x": 1});
            Ok(())
        }

        fn state(&mut self) -> Result<Json, DriverError> {
            Ok(self.0.clone())
        }
    }
    let (_dir, test) = spec(r"VARIABLES x, y Init == x = 0 /\ y = 0 Next == x' = 1 /\ y' = 1", "");
    let coverage = test.run(|_| Ok(Forgetful(json!({"x": 0, "y": 0})))).unwrap();
    assert!(coverage.to_string().ends_with("not compared in some states: y"), "{coverage}");
}

#[test]
fn an_argument_reads_into_the_types_that_a_state_may_have() {
    let body = "CONSTANT Nil VARIABLE x Init == x = 0 Put(f) == x' = x Next == Put(0 :> Nil @@ 1 :> 7)";
    let (_dir, test) = spec(body, "CONSTANT Nil = Nil");
    let code = |x, step: &Step| {
        assert_eq!(step.arg::<Vec<Option<u8>>>(0)?, [None, Some(7)]);
        assert_eq!(step.arg::<[Option<u8>; 2]>(0)?, [None, Some(7)]);
        Ok(x)
    };
    run(&test, code).unwrap();
}

#[test]
fn coverage_names_each_action_that_was_never_taken() {
    let text = r"VARIABLE x Init == x = 0
        Up == x < 9 /\ x' = x + 1 Reset == x = 9 /\ x' = 0 Dead == x = 10 /\ x' = 0
        Next == Up \/ Reset \/ Dead";
    let (dir, test) = spec(text, "");
    let coverage = test.write_traces(dir.path()).unwrap();
    insta::assert_snapshot!(coverage, @"10 of 10 transitions (100 %), in 1 path with 11 steps; never taken: Dead");
    assert_eq!(test.max_steps(5).write_traces(dir.path()).unwrap().never_taken, ["Reset", "Dead"]);
}

#[test]
fn a_variable_keeps_one_form_in_a_trace() {
    let text = r#"VARIABLE x Init == x = [map |-> <<>>, list |-> <<>>, up |-> [n \in {"n-1"} |-> TRUE]]
        Next == x' = [x EXCEPT !.map = [a |-> TRUE], !.list = <<TRUE>>]"#;
    let (dir, test) = spec(text, "");
    test.write_traces(dir.path()).unwrap();

    let trace = read_trace(&dir, "M-000001");
    let up = json!({"#map": [["n-1", true]]});
    assert_eq!(trace["states"][0]["x"], json!({"map": {"#map": []}, "list": [], "up": up}));
    assert_eq!(trace["states"][1]["x"], json!({"map": {"#map": [["a", true]]}, "list": [true], "up": up}));
    assert_eq!(trace.get("loop"), None);
}

#[test]
fn the_trace_of_a_lasso_says_where_its_loop_starts() {
    for (back_to, states) in [(0, 4), (1, 4), (2, 3)] {
        let text = format!(
            r"VARIABLE x Next == x' = IF x = 2 THEN {back_to} ELSE x + 1
            Spec == x = 0 /\ [][Next]_x /\ WF_x(Next) Done == <>(x = 3)"
        );
        let (dir, test) = spec(&text, "");
        fs::write(dir.path().join("M.cfg"), "SPECIFICATION Spec PROPERTY Done").unwrap();
        test.replay(&model_check(&dir)).write_traces(dir.path()).unwrap();

        let trace = read_trace(&dir, "M.counterexample-000001");
        assert_eq!(trace["loop"], back_to);
        assert_eq!(trace["states"].as_array().unwrap().len(), states);
    }
}

fn read_trace(dir: &TempDir, name: &str) -> Json {
    serde_json::from_slice(&fs::read(dir.path().join(format!("{name}.itf.json"))).unwrap()).unwrap()
}

//! Tests of `validate_log`, which validates a user's JSON log against an ordinary TLA+ spec.
//!
//! An expected result begins with `accepted STEPS`, `rejected LINE`, `undecided REASON` or `error MESSAGE`.
use std::fs;

use serde_json::json;
use synod_tla::{LogError, LogOptions, LogReport, Module, Status, validate_log, validate_logs};
use tempfile::TempDir;

/// A module `M` and its cfg, in a temporary folder.
pub(crate) struct Spec {
    folder: TempDir,
    pub(crate) options: LogOptions,
}

/// Writes a module with the variables `x` and `y`, and a cfg with these further lines.
pub(crate) fn spec(definitions: &str, cfg: &str) -> Spec {
    let spec = Spec { folder: TempDir::new().expect("a folder"), options: LogOptions::default() };
    spec.write_module("M", definitions);
    fs::write(spec.folder.path().join("M.cfg"), format!("INIT Init NEXT Next {cfg}")).expect("a file");
    spec
}

impl Spec {
    pub(crate) fn with(self, options: LogOptions) -> Spec {
        Spec { options, ..self }
    }

    fn write_module(&self, name: &str, definitions: &str) {
        let text = format!(
            "---- MODULE {name} ---- EXTENDS Integers, Sequences, TLC VARIABLES x, y\n{definitions}\n===="
        );
        fs::write(self.folder.path().join(format!("{name}.tla")), text).expect("a file");
    }

    /// Validates a log in short form: `;` separates lines, and each has an action, then optional `[args]`,
    /// then optional `@{state}`.
    #[track_caller]
    pub(crate) fn assert_log(&self, log: &str, expected: &str) {
        self.assert_logs(&[log], expected);
    }

    #[track_caller]
    pub(crate) fn assert_logs(&self, logs: &[impl AsRef<str>], expected: &str) {
        let line = |short: &str| {
            let (call, state) = short.split_once('@').unwrap_or((short, "null"));
            let (action, args) = call.find('[').map_or((call, "null"), |at| call.split_at(at));
            format!("{{\"action\": \"{}\", \"args\": {args}, \"state\": {state}}}\n", action.trim())
        };
        let logs: Vec<String> = logs.iter().map(|log| log.as_ref().split(';').map(line).collect()).collect();
        self.assert_raw_logs(&logs, expected);
    }

    #[track_caller]
    pub(crate) fn assert_raw_log(&self, log: impl AsRef<[u8]>, expected: &str) {
        self.assert_raw_logs(&[log], expected);
    }

    /// Asserts that the result begins with the first part of `expected`, and has the others. `…` separates
    /// the parts.
    #[track_caller]
    pub(crate) fn assert_raw_logs(&self, logs: &[impl AsRef<[u8]>], expected: &str) {
        let text = self.result_text(logs);
        let mut parts = expected.split(" … ");
        let fits = parts.next().is_some_and(|it| text.starts_with(it)) && parts.all(|it| text.contains(it));
        assert!(fits, "expected {expected}\nfound {text}");
    }

    pub(crate) fn validate(&self, logs: &[impl AsRef<[u8]>]) -> Result<LogReport, LogError> {
        let module = Module::find(&self.folder.path().join("M.tla"), None).expect("a module");
        if let [log] = logs {
            return validate_log(&module, log.as_ref(), &self.options);
        }
        let named = logs.iter().enumerate().map(|(index, log)| (format!("log{index}"), log.as_ref()));
        validate_logs(&module, named, &self.options)
    }

    fn result_text(&self, logs: &[impl AsRef<[u8]>]) -> String {
        let report = match self.validate(logs) {
            Ok(report) => report,
            Err(error) => return format!("error {error}"),
        };
        let mut text = match report.status {
            Status::Holds => format!("accepted {}", report.steps),
            Status::NotChecked(reason) => format!("undecided {reason}"),
            _ => "rejected".into(),
        };
        text.extend(report.misfit.map(|it| format!(" {}: {} | {}", it.line, it.why, it.details.join(" | "))));
        text.extend(report.verdicts.iter().map(|it| format!(" | {} {:?}", it.property, it.status)));
        for log in report.logs {
            text += &format!(
                " | {} {}/{} {}",
                log.name,
                log.steps,
                log.all_steps,
                log.next.unwrap_or_default().why
            );
        }
        let LogReport { never_taken, notes, warnings, not_compared, .. } = report;
        format!("{text} | never {never_taken:?} {notes:?} {warnings:?} not compared {not_compared:?}")
    }
}

fn lock_spec(cfg: &str) -> Spec {
    let definitions = r"CONSTANTS Clients, Nil
        Init == x = Nil /\ y = 0
        Acquire(c) == x = Nil /\ x' = c /\ y' = y + 1
        Release(c) == x = c /\ x' = Nil /\ UNCHANGED y
        Expire == x # Nil /\ x' = Nil /\ UNCHANGED y
        Next == Expire \/ \E c \in Clients : Acquire(c) \/ Release(c)
        Small == y < 2
        Still == [][y' = y]_y
        Live == <>(y = 9)
        Guarded == y = 0 => [](y < 2)
        Never == y = 2 ~> FALSE
        Alike == Permutations(Clients)";
    spec(definitions, &format!("CONSTANTS Clients = {{a, b}} Nil = Nil {cfg}"))
}

#[test]
fn the_first_line_that_does_not_fit_is_explained() {
    let lock = lock_spec("");
    lock.assert_log(r#"Acquire["a"]@{"y":1}; Release["a"]@{"x":null}"#, r#"accepted 2 … never ["Expire"]"#);
    lock.assert_log(
        r#"Acquire["a"]; Acquire["b"]; Nonsense"#,
        r#"rejected 2: Acquire("b") is not enabled | false in Acquire: x = Nil, which is a = Nil (M.tla:4)"#,
    );
    lock.assert_log(
        r#"Acquire["a"]@{"x":"a","y":9}"#,
        "rejected 1 … logged state | y is 9 in the log, and 1 in the spec",
    );
    lock.assert_log(r#"Acquire["z"]"#, r#"rejected 1 … c \in Clients, which is "z" \in {a, b} … --cfg"#);
    lock.assert_log(r#"Acquire; Release["b"]; Acquire; Release["a"]"#, "accepted 4");
    lock.assert_log(r#"Acquire; Release["b"]@{"y":0}"#, "rejected 2 … y is 0 … 2 possible states");
}

#[test]
fn a_log_that_constrains_nothing_is_not_checked() {
    let lock = lock_spec("INVARIANT Small");
    for log in ["", "\n", "[]", r#"{"event": "started"}"#, r#"{"action": "Init"}"#] {
        lock.assert_raw_log(log, "undecided the log has no step … Small NotChecked");
    }
    lock.assert_log("Next; Next[]@{}", "undecided each step names only");
    lock.assert_log(r#"Next@{"y":1}"#, "accepted 1");
}

#[test]
fn a_malformed_line_is_an_error_with_its_number() {
    let lock = lock_spec("");
    lock.assert_log("Acquire; Relaese", "error line 2 … did you mean `Release`?");
    lock.assert_log(r#"Acquire@{"Y":1}"#, "error line 1 … did you mean `y`?");
    lock.assert_log("Acquire[]", "error line 1: Acquire takes 1 argument, but `args` has 0");
    lock.assert_log("Acquire[[1.5]]", "error line 1: 1.5 is not");
    lock.assert_log(r##"Acquire[{"#map":[1]}]"##, "error line 1 … pairs");
    lock.assert_log("Acquire@3", "error line 1: `state` must be");
    lock.assert_log("Acquire; Init", "error line 2: Init may only be the first");
    lock.assert_raw_log(r#"{"acton": "Acquire", "args": []}"#, "error line 1: `action` is missing");
    lock.assert_raw_log("{}\n{\"action\": \"Acq", "error line 2: the last line is cut off");
    lock.assert_raw_log("{}\n{'action': 1}", "error line 2: invalid JSON in column 2");
    lock.assert_raw_log("{}\nstarting", "error line 2: this is not a JSON object");
    lock.assert_raw_log("[{},", "error line 1: the array is cut off");
}

#[test]
fn lines_keep_their_numbers_in_each_encoding() {
    let lock = lock_spec("");
    let log = "{\"action\":\n\"Acquire\"}\n\n{\"text\": \"é🔒\"}\n{\"action\": \"Acquire\"}";
    let with_bom = format!("\u{feff}{}", log.replace('\n', "\r\n"));
    let expected = "rejected 5 … line 4 has no `action`";
    for text in [log, &with_bom, &log.replace('\n', "\r"), &format!("[{}]", log.replace("}\n", "},\n"))] {
        lock.assert_raw_log(text, expected);
    }
    for bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        lock.assert_raw_log(with_bom.encode_utf16().flat_map(bytes).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn a_cfg_for_model_checking_gives_the_safety_properties() {
    let log = "Acquire; Expire; Acquire";
    lock_spec("CONSTRAINT Small SYMMETRY Alike PROPERTY Live")
        .assert_log(log, "accepted 3 … Live NotChecked … CONSTRAINT Small is ignored … SYMMETRY Alike");
    for name in ["Guarded", "Never"] {
        lock_spec(&format!("PROPERTY {name}")).assert_log(log, &format!("undecided … may violate {name}"));
    }
    lock_spec("INVARIANT Small").assert_log("Acquire", "accepted 1 | Small Holds");
    lock_spec("INVARIANT Small").assert_log(log, "rejected 3 … which is 2 < 2 … Small Violated");
    lock_spec("PROPERTY Still").assert_log(log, "rejected 1 … y' = y, which is 1 = 0 … Still Violated");
}

#[test]
fn a_property_is_decided_only_if_all_fitting_behaviours_agree() {
    let definitions = r"Init == x = 0 /\ y = 0
        Toss == x' \in {0, 1} /\ y' = x
        Next == Toss
        Zero == x = 0
        Odd == 1 \div y = 1";
    let coin = spec(definitions, "INVARIANTS Zero Odd");
    coin.assert_log(
        r#"Toss; Toss@{"x":0}"#,
        "undecided the steps fit, but … Zero NotChecked … violate it at line 1 … Odd NotChecked",
    );
    coin.assert_log(r#"Toss; Toss@{"x":0,"y":0}"#, "undecided the steps fit, but Odd … Zero Holds");
    spec(definitions, "INVARIANT Zero").assert_log(r#"Toss; Toss@{"x":0,"y":0}"#, "accepted 2 | Zero Holds");
    coin.assert_log(r#"Toss; Toss@{"x":0,"y":1}"#, "rejected 2 … Zero at line 1 … Zero Violated");
}

#[test]
fn a_logged_value_is_tested_against_its_set() {
    let definitions = r"Init == x \in Nat /\ y = 0
        Write(v) == x' = v /\ y' = y
        Keep == UNCHANGED <<x, y>>
        Jump == x' \in {n \in Nat : n > x} /\ y' = y
        Send(m) == y' = m /\ x' = x
        Store(r) == y' = r.s \cup {Len(r.q), r.f[0]} /\ x' = x
        Next == \/ \E v \in Nat : Write(v) \/ Keep \/ Send([to |-> 1, n |-> v])
                \/ \E r \in [s : SUBSET Int, q : Seq(STRING), f : [0..1 -> 1..2000000000]] : Store(r)
                \/ Jump";
    let unbounded = spec(definitions, "");
    let assert_log =
        |log: &str, expected| unbounded.assert_log(&format!(r#"Init@{{"x":5}}; {log}"#), expected);
    assert_log(r#"Write[5000000000]; Keep; Write@{"x":3}; Jump@{"x":4}; Send[{"n":7,"to":1}]"#, "accepted 5");
    assert_log(r#"Store[{"s":[9,-1],"q":["a"],"f":[7,8]}]@{"y":[9,7,1,-1]}"#, "accepted 1");
    assert_log(r#"Store[{"s":[],"q":[],"f":[7,0]}]"#, "rejected 2");
    assert_log(r#"Store[{"s":[],"q":[],"f":[7,8]}]@{"y":[7]}"#, "rejected 2 … the log lacks 0");
    assert_log("Write[-1]", r"rejected 2 … -1 \in Nat");
    assert_log(r#"Send[{"n":7,"to":2}]"#, "rejected 2 … other arguments");
    assert_log(r#"Jump@{"x":5}"#, "rejected 2 … false in Jump … the log has 5");
    assert_log("Write", "error line 2 … infinitely many … log it");
    unbounded.assert_log("Keep", "error line 1 … Begin the log with");
    unbounded.assert_log(r#"Init@{"x":1,"y":1}"#, "rejected 1: no initial state … y is 1 in the log");
}

#[test]
fn an_action_counts_with_the_formula_around_it() {
    let definitions = r"I == INSTANCE Inner
        Init == x = 0 /\ y = 0
        Read(v) == v = x
        Note(v) == y' = v
        Mark(n) == y' = 7
        Never == UNCHANGED <<x, y>>
        Step == IF x < 2 THEN I!Up /\ Note(x') ELSE Mark(y') /\ x' = 0 /\ \A n \in {1, 2} : Mark(n)
        Next == \/ y # 7 /\ Step
                \/ \E v \in Int : Read(v) /\ UNCHANGED <<x, y>>
                \/ \E v \in {} : Never";
    let nested = spec(definitions, "");
    nested.write_module("Inner", "Up == x' = x + 1");
    nested.assert_log(r#"I!Up@{"y":1}; Read[1]; Note[2]; Mark[2]"#, r#"accepted 4 | never ["Never"]"#);
    nested.assert_log("Up; Step; Step; Up", "rejected 4 … y # 7, which is 7 # 7");
    nested.assert_log("Up; Up; Up", "rejected 3 … x < 2, which is 2 < 2");
    nested.assert_log("Up; Up; Mark[3]", "rejected 3");
    nested.assert_log("Read[1]", "rejected 1 … false in Read: v = x, which is 1 = 0");
    nested.assert_log("Note[5]", "rejected 1 … such as (1)");
    nested.assert_log("Never", "rejected 1");
}

#[test]
fn unlogged_actions_happen_between_lines() {
    let mut lock = lock_spec("");
    lock.options = LogOptions::default().unlogged(["Expire"]);
    lock.assert_log(r#"Acquire["a"]; Acquire["b"]; Release["b"]"#, "accepted 3");
    lock.assert_log(r#"Acquire["a"]; Release["b"]"#, "rejected 2");
    lock.options = LogOptions::default().unlogged(["Expire", "Acquire"]).max_states(20);
    lock.assert_log("Release", "accepted 1");
    lock.assert_log(r#"Release@{"y":-1}"#, "error line 1: more than 20 states … differ in x, y");
}

#[test]
fn a_misfit_is_no_violation_where_the_spec_may_allow_more() {
    let definitions = r"Init == x \in {0, 1} /\ y = 0
        Divide == y' = 1 \div x /\ x' = x
        Pick(n) == y' = (CHOOSE v \in 1..2 : v >= n) /\ x' = x
        Next == Divide \/ \E n \in 1..2 : Pick(n)";
    let choosing = spec(definitions, "");
    choosing.assert_log(r#"Pick[2]@{"x":0}; Divide"#, "error line 2: Divide cannot be evaluated");
    choosing.assert_log("Divide", "accepted 1 … in a possible state at line 1");
    choosing.assert_log(r#"Divide; Pick[2]@{"x":0}"#, "undecided in a possible state at line 1");
    choosing.assert_log(r#"Divide@{"x":1,"y":1}; Pick[2]@{"x":0}"#, "rejected 2");
    choosing.assert_log(r#"Pick[1]@{"y":2}"#, "undecided several values satisfy the CHOOSE");
    choosing.assert_log(r#"Pick[2]@{"y":1}"#, "rejected 1");
}

#[test]
fn json_stands_for_the_obvious_value() {
    let check = |value: &str, right: &[serde_json::Value], wrong: &[serde_json::Value]| {
        let spec = spec(&format!(r"Init == x = 0 /\ y = 0  Next == x' = ({value}) /\ y' = y"), "");
        right.iter().for_each(|it| spec.assert_log(&format!("Next@{}", json!({"x": it})), "accepted"));
        wrong.iter().for_each(|it| spec.assert_log(&format!("Next@{}", json!({"x": it})), "rejected"));
    };
    check("4", &[json!(4.0), json!({"#bigint": "4"})], &[json!(5), json!(null)]);
    check("{1, 2}", &[json!([2, 1]), json!({"$set": [1, 2]})], &[json!([1, 1]), json!({"#tup": [1, 2]})]);
    check(
        "{<<7, 8>>}",
        &[json!([{"1": 7, "2": 8}]), json!([{"#map": [[2, 8], [1, 7]]}])],
        &[json!([[8, 7]])],
    );
    check(r"{[i \in 0..1 |-> i]}", &[json!([[0, 1]]), json!([{"0": 0, "1": 1}])], &[json!([[1, 0]])]);
    check(r#"{[a |-> "none"]}"#, &[json!([{"a": null}])], &[json!([{"a": 1}])]);
    check(r#"1 :> 0 @@ "1" :> 0"#, &[json!({"#map": [["1", 0], [1, 0]]})], &[json!({"1": 0, "2": 0})]);
    check("{{1, 2}, <<1, 2>>}", &[json!([[1, 2], [2, 1]])], &[json!([[2, 1], [2, 1]]), json!([[1, 2], [3]])]);
    check(r"{<<i, {i}>> : i \in 1..5000}", &[(1..=5000).rev().map(|it| json!([it, [it]])).collect()], &[]);
}

#[test]
fn a_line_with_all_variables_settles_earlier_choices() {
    let definitions = r"Init == x = 0 /\ y = 0
        Pick == y' = (CHOOSE v \in 1..2 : TRUE) /\ x' = x
        Copy == x' = y /\ y' = 0
        Next == Pick \/ Copy";
    let choosing = spec(definitions, "");
    choosing.assert_log(r#"Pick@{"x":0}; Copy@{"x":2}"#, "undecided several values");
    choosing.assert_log(r#"Pick@{"x":0,"y":1}; Copy@{"x":2}"#, "rejected 2");
    choosing.assert_log(r#"Pick@{"x":0,"y":1}; Pick; Copy@{"x":2}"#, "undecided several values");
}

#[test]
fn a_choice_that_only_orders_a_fold_leaves_no_doubt() {
    let check = |fold: &str, call: &str, expected| {
        println!("{fold}");
        let definitions = format!(r"{fold} Init == x = 1..4 /\ y = 0 Next == y' = {call} /\ x' = x");
        spec(&definitions, "").assert_log(r#"Next@{"y":-99}"#, expected);
    };
    for (step, expected) in [
        (r"e * a + F(S \ {e}, a)", "rejected"),
        (r"F(S \ {e}, a * e)", "rejected"),
        (r"IF e > 2 THEN F(S \ {e}, a) + 1 ELSE F(S \ {e}, a)", "rejected"),
        (r"LET m == F(S \ {e}, a) IN IF e > m THEN e ELSE m", "rejected"),
        (r"e - F(S \ {e}, a)", "undecided"),
        (r"e + 2 * F(S \ {e}, a)", "undecided"),
        (r"e + F(S \ {e}, a) + F(S \ {e}, a)", "undecided"),
        (r"e + F(S \ {e, e + 1}, a)", "undecided"),
        (r"e * a + F(S \ {e}, a + 1)", "undecided"),
        (r"F(S \ {e}, a + a + e)", "undecided"),
        (r"(IF 2 \in S THEN e ELSE 0) + F(S \ {e}, a)", "undecided"),
        (r"IF e > 2 THEN e ELSE F(S \ {e}, a)", "undecided"),
        (r"(CHOOSE v \in 0..e : TRUE) + F(S \ {e}, a)", "undecided"),
    ] {
        let head = r"RECURSIVE F(_, _) F(S, a) == IF S = {} THEN a ELSE LET e == CHOOSE e \in S : TRUE IN";
        check(&format!("{head} {step}"), "F(x, 1)", expected);
    }
    let function = r"Fold(op(_, _), base, S) ==
        LET f[s \in SUBSET S] == IF s = {} THEN base ELSE LET e == CHOOSE e \in s : TRUE IN op(e, f[s \ {e}]) IN f[S]";
    check(function, "Fold(LAMBDA a, b : a + b, 0, x)", "rejected");
    check(function, r"Fold(LAMBDA a, b : {a} \cup b, {}, x)", "rejected");
    check(function, "Fold(LAMBDA a, b : [b EXCEPT ![a] = @ + a], <<0, 0, 0, 0>>, x)", "rejected");
    check(function, "Fold(LAMBDA a, b : [b EXCEPT ![a] = b[1] + a], <<0, 0, 0, 0>>, x)", "undecided");
    check(function, "Fold(LAMBDA a, b : Append(b, a), <<>>, x)", "undecided");
}

#[test]
fn a_step_is_not_passed_over_for_its_form() {
    let skipped = "undecided line 2 … may be a step";
    for (is_partial, line, expected) in [
        (false, r#"{"action":"Acquire","action":"Expire"}"#, "error line 2 … `action` has two values"),
        (false, r#"{"action":"Expire","state":{"y":9,"y":1}}"#, "error line 2 … `y` has two values"),
        (false, r#"{"action":"Expire","y":1,"y":1}"#, "accepted 2"),
        (false, r#"{"action":"Expire","stat":{"y":9}}"#, "undecided … stat=state"),
        (false, r#"{"action":"Release","agrs":["b"]}"#, "undecided … agrs=args"),
        (true, r#"{"action":"Expire","State":{"y":9}}"#, "undecided … State=state"),
        (true, r#"{"action":"Release","arguments":["b"]}"#, "undecided … arguments=args"),
        (true, "action=Acquire c=b", skipped),
        (true, r#"I action=Acquire data={"c":"b"}"#, skipped),
        (true, r#"{"log":"{\"action\": \"Acquire\"}"}"#, skipped),
        (true, "transaction=Acquire action=none", "accepted 1"),
    ] {
        let log = format!("{}\n{line}\n", r#"{"action":"Acquire","args":["a"],"y":1}"#);
        lock_spec("").with(LogOptions::default().partial(is_partial)).assert_raw_log(log, expected);
    }
}

#[test]
fn a_member_that_is_named_like_a_variable_is_compared_or_prevents_a_verdict() {
    let spec = spec(r"Init == x = 0 /\ y = 0 Set == x' = 1 /\ y' = 1 Next == Set", "");
    for (rest, expected) in [
        (r#""y": 1"#, "accepted 1"),
        (r#""y": 7"#, "rejected 1 … y is 7 in the log"),
        (r#""x": 7, "state": {"x": 1}"#, "error line 1: `x` contradicts"),
        (r#""vars": {"y": 7}"#, "undecided `vars.y` … vars.y=var:y"),
        (r#""peer": {"y": 7}, "y": 1"#, "accepted 1"),
        (r#""x": 1} {"y": 7"#, "undecided line 1 … `y`, but no `action`"),
        (r#""x": 1} {"acton": "Set""#, "undecided line 1 … `acton`, but no `action`"),
    ] {
        spec.assert_raw_log(format!(r#"{{"action": "Set", {rest}}}"#), expected);
    }
}

//! A mistake in a spec is explained by its line, its values and the path to it.
use insta::assert_snapshot;
use synod_tests_child::redacted;

use crate::{modules::check_modules, typos::spec_error};

const JOBS: &str = r"EXTENDS FiniteSetsExt, Sequences, TLC
VARIABLE jobs
Init == jobs = <<{1}, {2, 3}>>
Done(worker) == \E job \in jobs[worker] : jobs' = [jobs EXCEPT ![worker] = @ \ {job}]
Next == \E w \in 1..2 : Done(w) /\ PrintT(w)
Oldest(worker) ==
    LET own == jobs[worker]
    IN  Min(own)
Inv == Oldest(2) > 0
Step == Inv /\ Next
Live == \A k \in {2} : []<>(Oldest(k) = 0)
Rises == [][Oldest(2)' >= Oldest(2)]_jobs";

#[test]
fn an_error_has_its_line_its_values_and_a_shortest_path_in_any_kind_of_formula() {
    for cfg in [
        "Step",
        "Next INVARIANT Inv",
        "Next CONSTRAINT Inv",
        "Next VIEW Inv2",
        "Next PROPERTY Live",
        "Next PROPERTY Rises",
    ] {
        let body = format!("{JOBS}\nInv2 == <<jobs, Inv>>");
        let failed = check_modules(&[("M", &body)], &format!("CHECK_DEADLOCK FALSE INIT Init NEXT {cfg}"))
            .expect_err(cfg);
        let known = &failed.known;

        assert!(redacted(&failed.to_string()).starts_with("[dir]/M.tla:9: "), "{cfg}: {failed}");
        assert_eq!((known.expression.as_deref(), &*known.values[0].1), (Some("Min(own)"), "{}"), "{cfg}");
        let states: Vec<_> = known.path.states.iter().map(|state| &state.state[0].1).collect();
        assert_eq!(states, ["<<{1}, {2, 3}>>", "<<{1}, {3}>>", "<<{1}, {}>>"], "{cfg}");
        assert_eq!(known.printed, ["1", "2"], "{cfg}");
    }
}

#[test]
fn a_type_mistake_is_called_one() {
    for formula in [
        "Append({}, x) = <<>>",
        r#"x + "a" = 1"#,
        "x.field = 1",
        "[x EXCEPT ![1] = 2] = x",
        r"\E k \in <<x>> : TRUE",
        r"{x} \in Seq(Nat)",
        r"<<x>> \in SUBSET Nat",
        r#"x # "none""#,
        r#"x \notin {"a"}"#,
        r#""a" \notin Nat"#,
        r#""a" \notin 1..2"#,
        r#""a" \notin DOMAIN <<x>>"#,
        r"x \notin [{1} -> {1}]",
        r"x \notin {1} \X {1}",
        r#"~({x} \subseteq {"a"})"#,
        r#"[to |-> 1, tag |-> "a"] \notin [tag : {"b"}, to : BOOLEAN]"#,
        r#"x' = "a" /\ UNCHANGED x"#,
    ] {
        let error = redacted(&spec_error(&format!(r"Step == ({formula}) /\ Next"), "INIT Init NEXT Step"));
        assert!(error.starts_with("[dir]/M.tla:6: in Step, there is a type mistake: "), "{formula}: {error}");
    }
}

#[test]
fn an_action_in_a_temporal_formula_gets_the_form_with_a_subscript() {
    let lines =
        ["U == [](x' = x)", "U == <>[Next]_x", r"U == Next /\ []Init", r"U == \A k \in {x'} : []Init"];
    assert_snapshot!(lines.map(|line| redacted(&spec_error(line, "INIT Init NEXT Next"))).join("\n"), @"
    [dir]/M.tla:6: `[]` is applied to an action A, which has primes; write `[][A]_vars`: each step satisfies A, or leaves vars unchanged
    [dir]/M.tla:6: `<>` is applied to an action A, which has primes; use a state predicate, or write `[]<><<A>>_vars`: steps that satisfy A and change vars recur for ever
    [dir]/M.tla:6: an action, which has primes, is combined with a temporal formula; to say that each step satisfies A, write `[][A]_vars`
    [dir]/M.tla:6: an action, which has primes, is combined with a temporal formula; to say that each step satisfies A, write `[][A]_vars`
    ");
}

#[test]
fn a_variable_that_vars_lacks_gets_a_warning() {
    for cfg in ["SPECIFICATION Spec", "INIT Init NEXT Next"] {
        for (vars, is_lacking) in [("<<x>>", true), ("x", true), ("<<x, <<y>>>>", false), ("{x, y}", false)] {
            let body = format!(
                r"VARIABLES x, y  vars == {vars}  Init == x = 0 /\ y = 0  Next == UNCHANGED <<x, y>>  Spec == Init /\ [][Next]_vars"
            );
            let report = check_modules(&[("M", &body)], cfg).expect(vars);
            assert_eq!(
                report.warnings[0].contains("lacks y, so"),
                is_lacking,
                "{vars}: {:?}",
                report.warnings
            );
        }
    }
}

#[test]
fn a_slip_gets_its_remedy() {
    let slips = [
        ("U ==\u{a0}1", ""),
        ("U == SortSeq(<<>>, LAMBDA k : k)", ""),
        ("", "INVARIANT Next"),
        ("", "SYMMETRY Permutations(Node)"),
        ("View == x", "VIEW view"),
        ("View == x", "VIEW View VIEW View"),
    ];
    let errors = slips.map(|(line, cfg)| redacted(&spec_error(line, &format!("INIT Init NEXT Next {cfg}"))));
    assert_snapshot!(errors.join("\n").replace('\u{a0}', " "), @"
    [dir]/M.tla:6: the character ` ` (U+00A0) in column 5 is not valid in TLA+; type it in ASCII
    [dir]/M.tla:6: this argument must be an operator of the form `LAMBDA a, b : …`, or the name of one
    [dir]/M.cfg:1: Next has primes, so it is no invariant; define `[][Next]_vars`, and check that as a PROPERTY
    [dir]/M.cfg:1: SYMMETRY takes only names; define `Name == Permutations(…)` in the module, and write `SYMMETRY Name`
    [dir]/M.cfg:1: `view` is not defined; did you mean `View`?
    [dir]/M.cfg:1: VIEW must appear once, with one name
    ");
}

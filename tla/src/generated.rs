//! A differential test of the built-in TLA+ engine against TLC, on small random specs with `INSTANCE`,
//! fairness and `ENABLED`.
//!
//! `scripts/tlc --generated N` runs both engines on N seeds. The unit test needs no Java, because it uses
//! TLC's recorded verdicts.
use std::fs;

use synod_tla::{Engine, Module, TlaError, Verdict};

/// TLC's verdict for each seed from 0 on: `h` holds, `v` violated, `-` none. `scripts/tlc --generated N`
/// prints such a line.
const RECORDED: &str = "vhhhhhhhvvhvhvvhhhhhvhvhvvvhhvvvhvhvhhvvhh-hvvvhvvhhvvhhvhhh\
    vhhhh-h-hhh-hvvvv--hhhv-vvhhhvhvvvh-vhvhvvvvvvhhvvhhvhvv-vhh";

struct Rng(u64);

impl Rng {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((self.0 ^ self.0 >> 29).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 40) as usize % bound
    }

    fn pick<'a>(&mut self, choices: &[&'a str]) -> &'a str {
        choices[self.below(choices.len())]
    }

    /// Generates an action on two variables with values in 0..2. The patterns call them `#a` and `#b`.
    fn action(&mut self, variables: [&str; 2]) -> String {
        let guard = self.pick(&["TRUE", "TRUE", "#a = 0", "#a < 2", "#a # #b", "#b = 0", "#b > 0"]);
        let first = self.pick(&["#a' = (#a + 1) % 3", "#a' = 1", "#a' = 0", r"#a' \in {0, 2}", "#a' = #b"]);
        let second =
            self.pick(&["UNCHANGED #b", "UNCHANGED #b", "#b' = #a", "#b' = (#b + 1) % 2", "#b' = #a'"]);
        let first_variable = self.below(2);
        with_variables(
            &format!(r"{guard} /\ {first} /\ {second}"),
            [variables[first_variable], variables[1 - first_variable]],
        )
    }

    /// Generates the `WITH` clause of an `INSTANCE`, which replaces the inner module's variables by
    /// expressions over the outer one's.
    fn substitution(&mut self, inner: [&str; 2], outer: [&str; 2]) -> String {
        let choices = ["#a", "#a", "#b", "0", "1", "#a % 2", "(#a + #b) % 3", "IF #b = 0 THEN 0 ELSE #a"];
        let (first, second) =
            if self.below(5) == 0 { ("#a", "#b") } else { (self.pick(&choices), self.pick(&choices)) };
        format!(
            "WITH {} <- {}, {} <- {}",
            inner[0],
            with_variables(first, outer),
            inner[1],
            with_variables(second, [outer[1], outer[0]])
        )
    }
}

fn with_variables(pattern: &str, [a, b]: [&str; 2]) -> String {
    pattern.replace("#a", a).replace("#b", b)
}

fn module(name: &str, [a, b]: [&str; 2], body: &str) -> String {
    format!("---- MODULE {name} ----\nEXTENDS Naturals\nVARIABLES {a}, {b}\n{body}\n====\n")
}

/// Returns the files of a model: `Root.tla` instantiates `Inner.tla`, directly or through `Middle.tla`.
fn files(seed: u64) -> [(&'static str, String); 4] {
    let rng = &mut Rng(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    // Some inner modules reuse the root's names, to check that the engine keeps their variables apart.
    let root = ["x", "y"];
    let middle = ["m", "n"];
    let inner = [["a", "b"], ["x", "y"], ["y", "x"]][rng.below(3)];

    let fair = rng.pick(&["WF_", "SF_"]);
    let subscript = rng.pick(&["<<#a, #b>>", "<<#a, #b>>", "#a"]);
    // The placeholder `FAIR` is replaced below by a fairness operator with its subscript, such as
    // `WF_<<a, b>>`.
    let formula = rng.pick(&[
        "FAIR(One)",
        "FAIR(One)",
        r"FAIR(One) /\ FAIR(Two)",
        r"FAIR(One \/ Two)",
        r"\A k \in 0..1 : FAIR(#a # k /\ Two)",
        "Fair(One)",
        "LET Both == One \\/ Two IN FAIR(Both)",
        r"[][One \/ Two \/ #a' # 1]_#a /\ FAIR(One)",
        "[]<>(ENABLED One)",
        "[](ENABLED One)",
        "<>[](~ENABLED <<Two>>_#b)",
        r"[](ENABLED (One /\ #a' > #a) \/ #b = 0)",
    ]);

    let one = rng.action(inner);
    let two = rng.action(inner);
    let body = format!("One == {one}\nTwo == {two}\nFair(A) == FAIR(A)\nFormula == {formula}");
    let inner_text =
        module("Inner", inner, &with_variables(&body.replace("FAIR", &format!("{fair}{subscript}")), inner));

    let with_clause = rng.substitution(inner, middle);
    let middle_text =
        module("Middle", middle, &format!("J == INSTANCE Inner {with_clause}\nFormula == J!Formula"));

    let with_clause = rng.substitution(inner, root);
    let (instance, instance_formula) = match rng.below(12) {
        0..4 => (format!("I == INSTANCE Inner {with_clause}"), "I!Formula"),
        4..7 => (format!("INSTANCE Inner {with_clause}"), "Formula"),
        7..10 => (
            format!("I == INSTANCE Middle {}", rng.substitution(middle, root)),
            rng.pick(&["I!Formula", "I!J!Formula"]),
        ),
        10 => (format!("I(p) == INSTANCE Inner {with_clause}"), "I(0)!Formula"),
        _ => (format!("I == INSTANCE Inner WITH {} <- y, {} <- x", inner[0], inner[1]), "WF_vars(I!One)"),
    };

    let root_fairness = rng.pick(&[
        "TRUE",
        "WF_vars(Next)",
        r"WF_vars(Left) /\ WF_vars(Right)",
        r"SF_vars(Left) /\ SF_vars(Right)",
    ]);
    // Sometimes the instance's fairness formula becomes a conjunct of `Spec`, instead of the property to
    // check.
    let (spec_fairness, property) = if formula.starts_with("FAIR") && rng.below(4) == 0 {
        (instance_formula, rng.pick(&["[]<>(x # 0)", "<>(y # 0)", "<>[](x = y)"]))
    } else {
        (root_fairness, instance_formula)
    };

    let left = rng.action(root);
    let right = rng.action(root);
    let body = format!(
        "vars == <<x, y>>\nLeft == {left}\nRight == {right}\nNext == Left \\/ Right\n{instance}\n\
         Spec == x = 0 /\\ y = 0 /\\ [][Next]_vars /\\ {spec_fairness}\nProperty == {property}"
    );

    let cfg = "SPECIFICATION Spec PROPERTY Property CHECK_DEADLOCK FALSE".into();
    [
        ("Inner.tla", inner_text),
        ("Middle.tla", middle_text),
        ("Root.tla", module("Root", root, &body)),
        ("Root.cfg", cfg),
    ]
}

/// Returns the verdict as a letter of [`RECORDED`], and the number of states if it holds.
fn verdict(seed: u64, engine: Engine) -> Result<(char, u64), TlaError> {
    let file_error = |source| TlaError::Files { path: std::env::temp_dir(), source };
    let folder = tempfile::tempdir().map_err(file_error)?;
    for (name, text) in files(seed) {
        fs::write(folder.path().join(name), text).map_err(file_error)?;
    }
    match Module::find(&folder.path().join("Root.tla"), None)?.check(Some(engine)) {
        Ok(report) if report.outcome.verdict == Verdict::Holds => Ok(('h', report.outcome.distinct)),
        Ok(_) => Ok(('v', 0)),
        // A spec without a fair behaviour holds for TLC by itself.
        Err(TlaError::Inconclusive { .. }) => Ok(('h', 0)),
        Err(TlaError::Refused { .. } | TlaError::BadModule { .. }) => Ok(('-', 0)),
        Err(error) => Err(error),
    }
}

/// Runs both engines on each seed below `seeds`, and returns whether all seeds pass. A seed passes if TLC
/// gives its recorded verdict, and the engines agree or one of them gives no verdict.
pub(crate) fn compare(seeds: u64) -> Result<bool, TlaError> {
    let mut verdicts = String::new();
    let mut compared = 0;
    let mut wrong = 0;

    for seed in 0..seeds {
        let (built_in, built_in_states) = verdict(seed, Engine::TlaChecker)?;
        let (tlc, tlc_states) = verdict(seed, Engine::Tlc)?;
        let recorded = RECORDED.chars().nth(seed as usize).unwrap_or(tlc);
        verdicts.push(tlc);

        let both_decide = built_in != '-' && tlc != '-';
        compared += u64::from(both_decide);
        if both_decide && (built_in, built_in_states) != (tlc, tlc_states) || recorded != tlc {
            wrong += 1;
            println!(
                "seed {seed}: NOT AS EXPECTED: built-in engine {built_in} with {built_in_states} states, \
                 TLC {tlc} with {tlc_states}, recorded {recorded}"
            );
            for (_, text) in files(seed) {
                println!("{text}");
            }
        }
    }

    println!(
        "generated specs: {seeds}, {compared} with a verdict of both engines, {wrong} wrong; TLC: {verdicts}"
    );
    Ok(wrong == 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_built_in_engine_has_the_recorded_verdict_of_tlc_or_none() {
        let mut found = String::new();
        for (seed, recorded) in (0..).zip(RECORDED.chars()) {
            let (verdict, _) = verdict(seed, Engine::TlaChecker).expect("a temporary folder");
            assert!(
                recorded == '-' || [recorded, '-'].contains(&verdict),
                "seed {seed}: {verdict}, and TLC {recorded}: {:#?}",
                files(seed)
            );
            found.push(verdict);
        }
        let count = |letter| found.matches(letter).count();
        assert_eq!((count('h'), count('v'), count('-')), (54, 47, 19), "a refusal is no way to pass");
    }
}

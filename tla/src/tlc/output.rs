//! Reads the verdict and the counterexample from the output that TLC has for tools (`-tool`).
use super::state;
use crate::{Engine, Outcome, PropertyVerdict, Report, Status, Verdict, Violation, eval::note_printed};

/// A message of TLC. Its code says what it is about, and its class how severe it is.
struct Message<'a> {
    code: u32,
    class: u32,
    text: &'a str,
    /// Whether the next message starts inside this one, as its cause.
    has_cause: bool,
}

// The classes of messages.
const ERROR: u32 = 1;
const BUG: u32 = 2;
const WARNING: u32 = 3;

// The codes of messages.
const STARTING: u32 = 2185;
const LIVENESS_BRANCHES: u32 = 2212;
const SUCCESS: u32 = 2193;
const STATISTICS: u32 = 2199;
const DEPTH: u32 = 2194;
const STATE: u32 = 2217;
const STUTTERING: u32 = 2218;
const BACK_TO_STATE: u32 = 2122;
const DEADLOCK: u32 = 2114;
const ASSUMPTION_FALSE: u32 = 2104;
const POSTCONDITION_FALSE: u32 = 2404;
const ASSERTION_FAILED: u32 = 2132;
/// The message after this one says what the exception was.
const EXCEPTION: u32 = 1000;
/// An assumption, an invariant or a property of steps has no value. The message after this one says why.
const EVALUATION_FAILED: [u32; 3] = [2105, 2111, 2113];
/// This message lists the expressions around one that failed, with their places.
const NESTED_EXPRESSIONS: u32 = 2103;
/// Messages that announce the counterexample. They are not verdicts themselves.
const BEHAVIOUR_FOLLOWS: [u32; 2] = [2121, 2264];
const INVARIANT_VIOLATED: [u32; 2] = [2107, 2110];
const PROPERTY_VIOLATED: [u32; 2] = [2108, 2112];
const TEMPORAL_PROPERTIES_VIOLATED: u32 = 2116;

/// These warnings become notes, because the verdict is right but the model may not say what its author meant:
/// a property is about the initial state only (2255) or repeats the fairness of the spec (2258), or a
/// counterexample stutters for lack of fairness (2257, 2259).
const EXPLAINS_THE_VERDICT: [u32; 4] = [2255, 2257, 2258, 2259];

/// After these warnings, a search that finds no violation proves nothing.
const LEAVES_A_GAP: &[(u32, &str)] = &[
    (2166, "TLC may have mistaken a state for another one; run it again"),
    (2301, "TLC has ignored a temporal quantifier; replace it by a refinement mapping"),
];

/// These warnings point to a likely slip in a spec that TLC has checked as it is written. TLC's other warnings
/// concern the JVM, a symmetry set that is too small to help, or an invariant without variables (2149).
const POINTS_TO_A_SLIP: &[(u32, &str)] = &[
    (2139, "the next-state relation may leave out a variable"),
    (2140, "the next-state relation leaves out a variable"),
    (2141, "an EXCEPT changes nothing"),
    (2142, "an EXCEPT changes nothing"),
    (2143, "an action changes what it calls UNCHANGED, and was left out"),
    (2144, "an EXCEPT changes nothing"),
    (2284, "liveness is checked only within the constraints"),
    (2400, "the operator keeps its definition in TLA+"),
    (2402, "the operator keeps its definition in TLA+"),
];

/// Parses TLC's output. Anything but a clear verdict is an error, with TLC's message. `name_of` maps TLC's
/// description of a property that is not an invariant to its name.
///
/// If the counterexample violates several temporal properties, the outcome names the first, and `verdicts`
/// has all of them.
pub(super) fn read(output: &str, name_of: &dyn Fn(Option<&str>) -> Option<String>) -> Result<Report, String> {
    let messages = messages(output);
    // `Some(None)` is a violation of a property whose name is unknown.
    let mut violated: Option<Option<String>> = None;
    // These are the states of the counterexample (`Violation::story`), each with the arguments of its action
    // if TLC printed them.
    let mut states = Vec::new();
    let mut distinct = None;
    let mut depth = None;
    let mut success = false;
    let mut gap = None;
    let mut warnings = Vec::new();
    let mut notes = Vec::new();
    let mut verdicts = Vec::new();
    // A liveness counterexample loops back to the state with this number.
    let mut repeats_from = None;
    let has_failed_assertion = messages.iter().any(|message| message.code == ASSERTION_FAILED);

    for (index, message) in messages.iter().enumerate() {
        // If an initial state is the counterexample, it is part of the message.
        if message.class == ERROR
            && let Some((_, text)) = message.text.split_once(" by the initial state:")
        {
            states.push(state::read(text));
        }
        match message.code {
            code if INVARIANT_VIOLATED.contains(&code) => {
                violated = Some(violated_name(message.text, "Invariant ").map(str::to_owned))
            }
            code if PROPERTY_VIOLATED.contains(&code) => {
                // "Property … is violated by the initial state" or "Action property … is violated".
                violated = Some(name_of(violated_name(message.text, "roperty ")))
            }
            TEMPORAL_PROPERTIES_VIOLATED => {
                let names = temporal_properties(message.text);
                violated = Some(name_of(names.first().copied()));
                let verdict = |property| PropertyVerdict { property, status: Status::Violated };
                verdicts = names.into_iter().filter_map(|it| name_of(Some(it))).map(verdict).collect();
            }
            // TLC evaluates postconditions after a violation too, and the counterexample belongs to that
            // violation.
            POSTCONDITION_FALSE => {
                let name = message.text.split(' ').nth(1).unwrap_or_default();
                violated.get_or_insert(Some(format!("the POSTCONDITION {name}")));
            }
            DEADLOCK => violated = Some(Some(Violation::DEADLOCK.into())),
            ASSUMPTION_FALSE => {
                let location =
                    message.text.trim().trim_start_matches("Assumption ").trim_end_matches(" is false.");
                let line = location.split(',').next().unwrap_or(location);
                let module = location.rsplit(' ').next().unwrap_or(location);
                violated = Some(Some(format!("the ASSUME in {line} of {module}")));
            }
            ASSERTION_FAILED => {
                violated = Some(Some(format!(
                    "the Assert {}",
                    message.text.trim().lines().last().unwrap_or_default()
                )));
            }
            EXCEPTION | NESTED_EXPRESSIONS if has_failed_assertion => {}
            code if has_failed_assertion && EVALUATION_FAILED.contains(&code) => {}
            STUTTERING => repeats_from = Some(states.len()),
            BACK_TO_STATE => {
                repeats_from =
                    message.text.split(|c: char| !c.is_ascii_digit()).find_map(|it| it.parse().ok())
            }
            code if BEHAVIOUR_FOLLOWS.contains(&code) => {}
            STATE => states.push(state::read(message.text)),
            SUCCESS => success = true,
            STATISTICS => {
                distinct = number_before(message.text, " distinct states");
                // TLC reports success even if it was told to stop, and only its queue shows that.
                if number_before(message.text, " states left on queue") != Some(0) {
                    gap = Some(
                        r#"TLC stopped before it had seen all states; remove `TLCSet("exit", …)` or `stopAfter`"#,
                    );
                }
            }
            DEPTH => depth = number_before(message.text, "."),
            _ if [ERROR, BUG].contains(&message.class) => {
                let causes = messages[index..].windows(2).take_while(|it| it[0].has_cause).map(|it| &it[1]);
                let places = messages[index + 1..].iter().filter(|it| it.code == NESTED_EXPRESSIONS).take(1);
                let texts: Vec<_> =
                    [message].into_iter().chain(causes).chain(places).map(|it| it.text.trim()).collect();
                return Err(format!("{} {}", texts.join("\n"), parser_errors(output)).trim().to_owned());
            }
            code if EXPLAINS_THE_VERDICT.contains(&code) => {
                notes.push(message.text.trim().replace('\n', " "))
            }
            code if message.class == WARNING => {
                if let Some((_, why)) = POINTS_TO_A_SLIP.iter().find(|(known, _)| *known == code) {
                    warnings.push(format!("{} ({why})", message.text.trim()));
                }
                if let Some((_, why)) = LEAVES_A_GAP.iter().find(|(known, _)| *known == code) {
                    gap = Some(why);
                }
            }
            _ => {}
        }
    }

    let (states, mut arguments): (Vec<_>, Vec<_>) = states.into_iter().unzip();
    if arguments.iter().all(Option::is_none) {
        arguments.clear();
    }

    let outcome = match (violated, success, distinct) {
        (Some(property), false, _) => Outcome {
            depth: states.len() as u64,
            distinct: distinct.unwrap_or(states.len() as u64),
            verdict: Verdict::Violated(Violation { property, story: states }),
        },
        (None, true, Some(distinct)) => {
            Outcome { verdict: Verdict::Holds, distinct, depth: depth.unwrap_or(0) }
        }
        _ => {
            return Err(messages
                .last()
                .map_or(String::new(), |last| format!("it ended with: {}", last.text.trim())));
        }
    };
    let report =
        Report { gap: gap.map(String::from), printed: printed(output), ..Report::new(Engine::Tlc, outcome) };
    Ok(Report { warnings, notes, verdicts, repeats_from, arguments, ..report })
}

pub(super) fn checks_liveness(output: &str) -> bool {
    messages(output).iter().any(|message| message.code == LIVENESS_BRANCHES)
}

/// Returns the values of `Print` and `PrintT`, which stand between the messages after the parser has ended.
pub(super) fn printed(output: &str) -> Vec<String> {
    let start = output.find(&format!("@!@!@ENDMSG {STARTING} ")).unwrap_or(output.len());
    let lines: Vec<_> = lines_between_messages(&output[start..]).filter(|line| !line.is_empty()).collect();
    let mut printed = Vec::new();
    // TLC indents the further lines of a long value.
    for value in lines.chunk_by(|_, next| next.starts_with(' ')) {
        note_printed(&mut printed, value.join("\n"));
    }
    printed
}

fn lines_between_messages(output: &str) -> impl Iterator<Item = &str> {
    let parts = output.split("@!@!@ENDMSG ").skip(1);
    parts.flat_map(|part| part.split("@!@!@STARTMSG ").next().into_iter().flat_map(str::lines).skip(1))
}

/// Returns the mistakes that the parser found. It writes them between the messages, and once for every module
/// that extends the one with the mistake.
fn parser_errors(output: &str) -> String {
    const PROGRESS: [&str; 3] = ["Parsing file ", "Semantic processing of module ", "Linting of module "];
    let end = output.find(&format!("@!@!@STARTMSG {STARTING}:")).unwrap_or(output.len());
    let mut lines: Vec<&str> = Vec::new();
    for line in lines_between_messages(&output[..end]).map(str::trim) {
        if !line.is_empty() && !PROGRESS.iter().any(|it| line.starts_with(it)) && !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines.join(" ")
}

/// Returns the messages between `@!@!@STARTMSG code:class @!@!@` and `@!@!@ENDMSG code @!@!@`.
fn messages(output: &str) -> Vec<Message<'_>> {
    let parse = |part: &'_ str| -> Option<(u32, u32)> {
        let (code, class) = part.split_once(" @!@!@")?.0.split_once(':')?;
        Some((code.parse().ok()?, class.parse().ok()?))
    };
    let parts = output.split("@!@!@STARTMSG ").skip(1);
    let message = |part| {
        let (code, class) = parse(part)?;
        let text = part.split_once('\n')?.1;
        let closed = text.split_once("@!@!@ENDMSG").map(|(text, _)| text);
        Some(Message { code, class, text: closed.unwrap_or(text), has_cause: closed.is_none() })
    };
    parts.filter_map(message).collect()
}

/// Returns the names in `Temporal property A was violated` or
/// `Temporal properties A, B, and C were violated`. TLC 2.15 gives none.
fn temporal_properties(text: &str) -> Vec<&str> {
    let words: Vec<_> = text.split_whitespace().map(|word| word.trim_end_matches(',')).collect();
    match &words[..] {
        ["Temporal", "property", name, "was", "violated."] => vec![name],
        ["Temporal", "properties", names @ .., "and", last, "were", "violated."] => [names, &[last]].concat(),
        _ => Vec::new(),
    }
}

/// Returns the text between `word` and `is violated`.
fn violated_name<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    Some(text.split_once(word)?.1.split_once(" is violated")?.0.trim())
}

fn number_before(text: &str, suffix: &str) -> Option<u64> {
    text.split(suffix).next()?.rsplit(' ').next()?.replace(',', "").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const INFO_CLASS: u32 = 0;
    const STATE_CLASS: u32 = 4;

    fn no_property_name(_: Option<&str>) -> Option<String> {
        None
    }

    fn message(code: u32, class: u32, text: &str) -> String {
        format!("@!@!@STARTMSG {code}:{class} @!@!@\n{text}\n@!@!@ENDMSG {code} @!@!@\n")
    }

    /// Returns TLC's output for a model that holds, with a warning before the verdict.
    fn with_a_warning(code: u32, text: &str) -> String {
        [
            message(2262, INFO_CLASS, "TLC2 Version 2.20"),
            message(code, WARNING, text),
            message(2193, INFO_CLASS, "Model checking completed. No error has been found."),
            message(
                2199,
                INFO_CLASS,
                "12 states generated, 5 distinct states found, 0 states left on queue.",
            ),
            message(2194, INFO_CLASS, "The depth of the complete state graph search is 3."),
        ]
        .concat()
    }

    #[test]
    fn a_warning_is_kept_only_if_it_is_about_the_spec() {
        for (code, text) in [
            (2149, "The invariant Bounds is a constant-level formula."),
            (2401, "Please run the Java VM with a throughput optimized garbage collector."),
            (2300, "The set of symmetry has one element."),
            (9999, "Something that a TLC to come will say."),
        ] {
            let holds = Outcome { verdict: Verdict::Holds, distinct: 5, depth: 3 };
            assert_eq!(
                read(&with_a_warning(code, text), &no_property_name),
                Ok(Report::new(Engine::Tlc, holds)),
                "{text}"
            );
        }
        for (code, text) in [
            (2143, "The variable x was changed while it is specified as UNCHANGED"),
            (2284, "Declaring constraints during liveness checking is dangerous."),
        ] {
            let warnings =
                read(&with_a_warning(code, text), &no_property_name).expect("it is a verdict").warnings;
            assert!(warnings.len() == 1 && warnings[0].starts_with(text), "{warnings:?}");
        }
    }

    #[test]
    fn what_is_violated_has_the_name_that_tlc_gives_it() {
        let place = "line 122, col 23 to line 122, col 41 of module TwoPhase";
        for (code, text, expected) in [
            (2107, "Invariant TypeOK is violated by the initial state:\nx = 1", Some("TypeOK")),
            (2110, "Invariant Agreement is violated.", Some("Agreement")),
            (2108, "Property Refines is violated by the initial state:\nx = 1", Some("Refines")),
            (2112, "Action property GrowsOnly is violated.", Some("GrowsOnly")),
            (2112, &format!("Action property {place} is violated."), Some(place)),
            (2116, "Temporal properties were violated.", None),
            (2116, "Temporal property Arrives was violated.\n", Some("Arrives")),
            (2404, &format!("Postcondition Done at {place} is false."), Some("the POSTCONDITION Done")),
        ] {
            let output = message(code, ERROR, text)
                + &message(2217, STATE_CLASS, "1: <Initial predicate>\n/\\ x = 1")
                + &message(
                    2199,
                    INFO_CLASS,
                    "12 states generated, 5 distinct states found, 0 states left on queue.",
                );
            let found = read(&output, &|expected| expected.map(str::to_owned))
                .expect("it is a verdict")
                .outcome
                .verdict;
            let Verdict::Violated(violation) = found else { panic!("{text}: {found:?}") };
            assert_eq!(violation.property.as_deref(), expected, "{text}");
        }
    }

    #[test]
    fn a_lasso_has_its_properties_its_arguments_and_its_loop() {
        let step = "<Jump(<<1, 2>>) line 5, col 12 to line 5, col 51 of module Hop>";
        for (listed, names, end, repeats_from) in [
            ("A and B", &["A", "B"][..], message(STUTTERING, STATE_CLASS, "3: Stuttering"), 2),
            (
                "A, B, and C",
                &["A", "B", "C"],
                message(BACK_TO_STATE, STATE_CLASS, &format!("1: Back to state: {step}")),
                1,
            ),
        ] {
            let output = message(2116, ERROR, &format!("Temporal properties {listed} were violated.\n"))
                + &message(STATE, STATE_CLASS, "1: <Initial predicate>\nx = 0")
                + &message(STATE, STATE_CLASS, &format!("2: {step}\nx = 1"))
                + &end
                + &message(POSTCONDITION_FALSE, ERROR, "Postcondition Done at line 1 is false.");
            let report = read(&output, &|name| name.map(str::to_owned)).expect("it is a verdict");
            assert!(matches!(report.outcome.verdict, Verdict::Violated(it) if it.to_string() == "A"));
            assert_eq!(report.verdicts.iter().map(|it| &it.property).collect::<Vec<_>>(), names);
            assert_eq!(report.arguments, [None, Some(vec!["<<1, 2>>".into()])]);
            assert_eq!(report.repeats_from, Some(repeats_from));
        }
    }

    #[test]
    fn advice_on_a_property_is_a_note() {
        let report = read(&with_a_warning(2257, "TLC permits\nstuttering."), &no_property_name)
            .expect("it is a verdict");
        assert_eq!((report.notes, report.warnings), (vec!["TLC permits stuttering.".into()], vec![]));
    }

    #[test]
    fn a_failed_evaluation_is_reported_with_its_cause() {
        let text = format!("Evaluating invariant Inv failed.\n{}", message(2178, INFO_CLASS, "Overflow"));
        let output = message(2111, ERROR, &text) + &message(2186, INFO_CLASS, "Finished");
        assert_eq!(
            read(&output, &no_property_name).unwrap_err(),
            "Evaluating invariant Inv failed.\nOverflow"
        );
    }

    #[test]
    fn an_exception_is_a_violation_only_if_an_assertion_failed() {
        let thrown = |code, text| {
            let cause = format!("TLC threw an unexpected exception.\n: {}", message(code, INFO_CLASS, text));
            let output = message(EXCEPTION, ERROR, &cause)
                + &message(NESTED_EXPRESSIONS, ERROR, "0. Line 5, column 9");
            read(&output, &no_property_name).map(|report| report.outcome.verdict)
        };
        let property = Some("the Assert \"too big\"".into());
        let failed = thrown(ASSERTION_FAILED, "The second argument was:\n\"too big\"");
        assert_eq!(failed, Ok(Verdict::Violated(Violation { property, story: Vec::new() })));
        let cause = message(ASSERTION_FAILED, INFO_CLASS, "The second argument was:\n\"too big\"");
        let in_invariant = message(2111, ERROR, &format!("Evaluating invariant Inv failed.\n{cause}"));
        assert_eq!(read(&in_invariant, &no_property_name).map(|report| report.outcome.verdict), failed);
        let error = thrown(2178, "Overflow when computing").unwrap_err();
        assert!(error.contains("Overflow when computing") && error.contains("Line 5"), "{error}");
    }

    #[test]
    fn a_mistake_in_a_spec_is_told_with_its_place_and_once() {
        let mistake = "Semantic errors:\n\nline 116, col 9 to line 116, col 11 of module Raft\n\nUnknown operator: `Foo'.\n";
        let output = format!(
            "@!@!@STARTMSG 2220:0 @!@!@\nStarting SANY...\n@!@!@ENDMSG 2220 @!@!@\nParsing file Raft.tla\nLinting of module Log\n\
             Semantic processing of module Raft\n{mistake}Semantic processing of module MCRaft\n{mistake}\
             @!@!@STARTMSG 3002:1 @!@!@\nParsing or semantic analysis failed.\n@!@!@ENDMSG 3002 @!@!@\n"
        );
        assert_eq!(
            read(&output, &no_property_name).unwrap_err(),
            "Parsing or semantic analysis failed. Semantic errors: \
             line 116, col 9 to line 116, col 11 of module Raft Unknown operator: `Foo'."
        );
    }
}

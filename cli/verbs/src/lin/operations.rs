//! Checks histories of single operations for linearizability and weaker models.
//!
//! Before a verdict is given, two ambiguities are ruled out: status words whose meaning is unknown
//! (`refuse_unfamiliar_words`), and ignored columns that may be part of the key (`KeySplits`).
use std::{collections::BTreeSet, fs, path::Path};

use serde_json::{Value, json};
use synod_lab_core::styles;
use synod_linearizability::{
    Checked, Consistency, DataType, History, Options, Verdict, Why, check_consistency, check_how_far,
    consistency as models, html, outcomes::Tally,
};

use super::{
    consistency::{self, RequestedModel, Weaker},
    details, hints,
    keys::{self, KeySplits},
    outcomes, reading,
    refusal::Refusal,
    responses,
};
use crate::{args::LinArgs, exit::Exit};

/// The result of checking a history.
#[derive(Debug)]
pub(crate) struct Judgement {
    data_type: DataType,
    operations: usize,
    /// The history, until `hints_and_weaker_models` takes it to check weaker models.
    history: Option<History>,
    finding: OperationsVerdict,
    pub(super) tally: Tally,
    /// The names of the clients that got a response.
    pub(super) clients: BTreeSet<String>,
    /// The lines below the verdict: the counterexample and the weaker models, or what to do about an
    /// undecided history.
    pub(super) detail_lines: Vec<String>,
    /// The lines of the operations of a violation.
    lines: Vec<usize>,
    /// Notes for the user about how the history was recorded, which cannot change the verdict.
    pub(super) remarks: Vec<String>,
}

/// The model that was checked, and the verdict.
#[derive(Debug)]
enum OperationsVerdict {
    /// A pass would say nothing, for this reason.
    Nothing(String),
    /// The verdict on linearizability. If it does not hold and the user named no model, there are also the
    /// verdicts on weaker models.
    Linearizability(Verdict, Option<Weaker>),
    /// The one model that was asked for.
    Model(Consistency, models::Judgement),
}

impl Judgement {
    /// Checks the requested model, which is linearizability by default.
    ///
    /// # Errors
    /// The text is not a history, or does not fit the options.
    pub(super) fn of(path: &Path, text: &str, args: &LinArgs, options: &Options) -> Result<Self, Refusal> {
        if let Some(RequestedModel::Transactions(_)) = args.consistency {
            return Err(Refusal::Unsuitable(
                "these are not transactions; check single operations with --consistency linearizable, sequential, causal \
                 and the like",
            ));
        }

        let read = History::read_with_columns(text, &reading::options(args), keys::declared(args));
        let (history, columns) = read.map_err(|error| {
            let is_absent =
                |key: &&String| !text.to_lowercase().contains(&key.trim_start_matches(':').to_lowercase());
            match (&error, args.key.iter().find(is_absent)) {
                (synod_linearizability::HistoryError::MissingField { field: "key", .. }, Some(key)) => {
                    Refusal::MayBeKey(format!("--key {key}: the file has no such column; check its spelling"))
                }
                _ => Refusal::malformed(&error, text, &reading::options(args)),
            }
        })?;
        let tally = history.tally();
        refuse_unfamiliar_words(text, &history, &tally, args, options)?;

        let check_split = |parts: &[u64], options: &Options| {
            let split = history.split(parts)?;
            Some(find(text, &split, args, options).0.exit())
        };
        let splits = KeySplits::of(&columns, options, &check_split);
        let (mut finding, reached) = find(text, &history, args, options);
        let model =
            if let OperationsVerdict::Model(model, _) = finding { model } else { Consistency::Linearizable };

        let check = |other: &History| find(text, other, args, &keys::trial(options, other.len())).0.exit();
        reading::refuse_hidden_roles(text, args, (&history, &columns), finding.exit(), check)?;
        let on_keys = splits.compare(finding.exit(), &model.to_string())?;
        match finding.exit() {
            Exit::Violated => reading::refuse_hidden_statuses(text, args, &columns, check)?,
            Exit::Holds => reading::refuse_hidden_counts(text, args, &history, check)?,
            _ => {}
        }

        let unmodelled = match finding {
            OperationsVerdict::Linearizability(..) if finding.exit() != Exit::Violated => {
                responses::negative_balance(&history, args.negative_balances)?
            }
            _ => None,
        };
        // Hints and weaker models would not see an overdraft or the order of a drain, so they are skipped then.
        let wants_hints = unmodelled.is_none() && !history.has_overlapped_drain();
        if let Some(violation) = unmodelled {
            finding = OperationsVerdict::Linearizability(Verdict::NotLinearizable(Box::new(violation)), None);
        }
        if finding.exit() == Exit::Holds
            && let Some(why) = responses::nothing_to_check(&history, args)
        {
            finding = OperationsVerdict::Nothing(why);
        }
        if let OperationsVerdict::Linearizability(verdict @ Verdict::Linearizable { .. }, _) = &finding {
            if args.model.is_none() && hints::depends_on_owners(&history, options) {
                return Err(Refusal::Ambiguous(
                    "a client released the lock without holding it; pass --model lock if anybody may release it, or \
                     --model fenced-lock if only its owner may"
                        .to_owned(),
                ));
            }
            if let Some(why) = history.remark_on_times(verdict) {
                finding = OperationsVerdict::Nothing(why);
            }
        }

        if let (Some(page), OperationsVerdict::Linearizability(verdict, _)) = (&args.html, &finding) {
            write_page(page, path, &history, verdict)
                .map_err(|error| Refusal::NoPage(page.clone(), error))?;
        }

        let numbers = match &finding {
            OperationsVerdict::Linearizability(Verdict::NotLinearizable(violation), _) => {
                &violation.counterexample[..]
            }
            OperationsVerdict::Model(_, models::Judgement::Violated(contradiction)) => {
                &contradiction.operations
            }
            _ => &[],
        };
        let mut detail_lines = match &finding {
            OperationsVerdict::Linearizability(Verdict::NotLinearizable(violation), _) => {
                details::counterexample(&history, numbers, Some(violation.stuck))
            }
            OperationsVerdict::Linearizability(Verdict::Unknown { why, .. }, _) => {
                details::undecided(&history, *why, reached)
            }
            _ => details::counterexample(&history, numbers, None),
        };
        if !args.delete_counts {
            detail_lines.extend(details::on_return_codes(&history, numbers));
        }

        let lines = numbers.iter().map(|&number| history.line(number)).collect();
        let mut remarks = remarks(&history, &finding);
        remarks.extend(on_keys);
        remarks.extend(outcomes::unused(&tally, &args.outcome));
        Ok(Judgement {
            data_type: history.data_type(),
            operations: history.len(),
            clients: if args.files.len() > 1 { clients(&history) } else { BTreeSet::new() },
            history: wants_hints.then_some(history),
            tally,
            finding,
            detail_lines,
            lines,
            remarks,
        })
    }

    /// Returns the rest of the verdict's line, if the history is not linearizable: a hint, and which weaker
    /// models it keeps, unless the user named one model. Both share the time that the verdict left, and the
    /// hint comes first because it may undo the verdict.
    pub(super) fn hints_and_weaker_models(&mut self, args: &LinArgs, options: &Options) -> String {
        let Some(history) = self.history.take() else { return String::new() };
        let OperationsVerdict::Linearizability(Verdict::NotLinearizable(violation), weaker) =
            &mut self.finding
        else {
            return String::new();
        };
        let mut text = hints::of(&history, violation, args.initial.is_some(), options).unwrap_or_default();
        if args.consistency.is_none() && !args.no_clients {
            let weaker = weaker.insert(Weaker::of(&history, options));
            text += &weaker.kept();
            self.detail_lines.extend(weaker.lines());
        }
        text
    }

    /// Returns whether there was something for a page to show.
    pub(super) fn has_page(&self) -> bool {
        matches!(self.finding, OperationsVerdict::Linearizability(..))
    }

    pub(super) fn text(&self) -> String {
        let Judgement { data_type, operations, finding, .. } = self;
        let found = match finding {
            OperationsVerdict::Nothing(why) if *operations == 0 => return format!("? not checked: {why}"),
            OperationsVerdict::Nothing(why) => format!("? not checked: {why}"),
            OperationsVerdict::Linearizability(Verdict::Linearizable { .. }, _) => {
                "✓ linearizable".to_owned()
            }
            OperationsVerdict::Linearizability(Verdict::NotLinearizable(violation), _) => {
                format!("✗ not linearizable: {violation}")
            }
            OperationsVerdict::Linearizability(Verdict::Unknown { why, .. }, _) => {
                format!("? not decided: {why}")
            }
            OperationsVerdict::Linearizability(other, _) => format!("? {other:?}"),
            OperationsVerdict::Model(model, found) => consistency::text(*model, found),
        };
        format!("{} on {data_type}: {found}", styles::count(*operations as u64, "operation"))
    }

    pub(super) fn json(&self) -> Value {
        let mut members = json!({ "model": self.data_type.name(), "operations": self.operations });
        match &self.finding {
            OperationsVerdict::Nothing(why) => {
                members["verdict"] = "unknown".into();
                members["unknown"] = json!({ "why": why, "prefix": [] });
            }
            OperationsVerdict::Linearizability(verdict, weaker) => {
                let (word, found) = verdict_json(verdict);
                members["verdict"] = word.into();
                members[word] = found;
                if let Some(weaker) = weaker {
                    members["weaker"] = weaker.json();
                }
            }
            OperationsVerdict::Model(model, found) => {
                let (word, found) = consistency::json(found);
                members["consistency"] = model.name().into();
                members["verdict"] = word.into();
                members[word] = found.into();
            }
        }

        if !self.lines.is_empty() {
            members["lines"] = json!(self.lines);
        }
        members
    }

    pub(super) fn exit(&self) -> Exit {
        self.finding.exit()
    }
}

impl OperationsVerdict {
    fn exit(&self) -> Exit {
        match self {
            OperationsVerdict::Linearizability(Verdict::Linearizable { .. }, _) => Exit::Holds,
            OperationsVerdict::Linearizability(Verdict::NotLinearizable(_), _) => Exit::Violated,
            OperationsVerdict::Nothing(_) | OperationsVerdict::Linearizability(..) => Exit::Inconclusive,
            OperationsVerdict::Model(_, found) => consistency::exit(found),
        }
    }
}

/// Refuses a history whose verdict may depend on the meaning of a word. The searches are short, because many
/// unknown outcomes make a full one slow, and the user can tell sooner.
fn refuse_unfamiliar_words(
    text: &str,
    history: &History,
    tally: &Tally,
    args: &LinArgs,
    options: &Options,
) -> Result<(), Refusal> {
    let words = tally.doubts();
    // This sets the smallest step limit of a trial check, with no allowance for the number of operations.
    let options = keys::trial(options, 0);
    let verdict = |history: &History| find(text, history, args, &options).0.exit();
    let passes = |definitions| {
        let other = History::read_with_columns(
            text,
            &reading::options(args).define(definitions),
            keys::declared(args),
        );
        other.is_ok_and(|(other, _)| {
            // A row may have a second unfamiliar word behind the first.
            other.tally().doubts().is_empty()
                && responses::nothing_to_check(&other, args) == responses::nothing_to_check(history, args)
                && verdict(&other) == Exit::Holds
        })
    };

    // An unfamiliar word was read as an unknown outcome, the most permissive meaning. So a violation stands
    // whatever it means, but a pass must hold under every other meaning too.
    if words.is_empty()
        || outcomes::always_passes(&words, history.len(), passes)
        || verdict(history) == Exit::Violated
    {
        return Ok(());
    }
    Err(outcomes::refusal(tally, &args.outcome))
}

/// Unanswered calls do not count, since a reader may give them clients of their own.
fn clients(history: &History) -> BTreeSet<String> {
    let answered = history.operations().filter(|operation| operation.returned.is_some());
    let numbers: BTreeSet<u64> = answered.map(|operation| operation.client).collect();
    numbers.into_iter().map(|client| history.client_name(client)).collect()
}

fn remarks(history: &History, finding: &OperationsVerdict) -> Vec<String> {
    let left_out = match history.lines_left_out() {
        0 => None,
        1 => Some("1 line was left out, because it is not an operation".to_owned()),
        count => Some(format!("{count} lines were left out, because they are not operations")),
    };

    let on_times = match finding {
        OperationsVerdict::Linearizability(verdict @ Verdict::Unknown { .. }, _) => {
            history.remark_on_times(verdict)
        }
        _ => None,
    };

    let on_answers = history.remarks_on_answers().iter().cloned();
    left_out.into_iter().chain(on_answers).chain(on_times).collect()
}

/// An empty history is not checked, so that a broken recorder does not make a store look correct.
pub(super) const NOTHING_RECORDED: &str = "no operation was recorded";
/// The reason why an empty file is not checked. `synod run` leaves the history empty for algorithms that
/// promise clients nothing.
const EMPTY: &str = "no operation was recorded (`synod run` records none of crdt, broadcast, snapshot and stream, whose nodes it checks directly)";
pub(super) const NOTHING_ANSWERED: &str = "no operation was ever answered";

/// Checks the history. If that is not decided, it also returns the operation that the search had come to.
fn find(
    text: &str,
    history: &History,
    args: &LinArgs,
    options: &Options,
) -> (OperationsVerdict, Option<usize>) {
    if history.is_empty() && !history.tally().is_empty() {
        return (OperationsVerdict::Nothing("no operation succeeded".into()), None);
    }
    if history.is_empty() {
        return (
            OperationsVerdict::Nothing(if text.is_empty() { EMPTY } else { NOTHING_RECORDED }.into()),
            None,
        );
    }
    if history.operations().all(|operation| operation.returned.is_none()) {
        return (OperationsVerdict::Nothing(NOTHING_ANSWERED.into()), None);
    }

    let options = options.clone();
    match args.consistency {
        None
        | Some(RequestedModel::Operations(Consistency::Linearizable) | RequestedModel::Transactions(_)) => {}
        Some(RequestedModel::Operations(model)) => {
            let options = if args.timeout.is_none() && options.steps.is_none() {
                options.steps(MAX_STEPS)
            } else {
                options
            };
            return (OperationsVerdict::Model(model, check_consistency(history, model, &options)), None);
        }
    }

    let Checked { verdict, reached, .. } = check_how_far(history, &options);
    if let Verdict::Unknown { why: why @ Why::DrainOrder, .. } = verdict {
        return (OperationsVerdict::Nothing(why.to_string()), None);
    }
    (OperationsVerdict::Linearizability(verdict, None), reached)
}

/// The step limit for a requested weaker model without `--timeout`, which amounts to about a minute.
const MAX_STEPS: u64 = 50_000_000;

/// Writes the page under a temporary name, and renames it when it is finished, so that there is never half a
/// page.
fn write_page(page: &Path, path: &Path, history: &History, verdict: &Verdict) -> std::io::Result<()> {
    let partial = page.with_extension("html.partial");
    let mut bytes = Vec::new();
    html::write(&mut bytes, &path.display().to_string(), history, verdict)?;
    let written = fs::write(&partial, bytes).and_then(|()| fs::rename(&partial, page));
    if written.is_err() {
        let _ = fs::remove_file(&partial);
    }
    written
}

/// Returns the verdict's name and its details.
fn verdict_json(verdict: &Verdict) -> (&'static str, Value) {
    match verdict {
        Verdict::Linearizable { order } => ("linearizable", json!({ "order": order })),
        Verdict::NotLinearizable(violation) => (
            "not_linearizable",
            json!({
                "reason": violation.reason,
                "stuck": violation.stuck,
                "key": violation.key.as_ref().map(ToString::to_string),
                "counterexample": violation.counterexample,
                "prefix": violation.prefix,
            }),
        ),
        Verdict::Unknown { why, prefix } => ("unknown", json!({ "why": why.to_string(), "prefix": prefix })),
        _ => ("unknown", Value::Null),
    }
}

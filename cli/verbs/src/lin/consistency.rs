//! Checks models weaker than linearizability: the one that `--consistency` names, or those that a
//! non-linearizable history may still satisfy.
use std::str::FromStr;

use serde_json::{Map, Value, json};
use synod_linearizability::{
    Consistency, History, Options, Why,
    consistency::{Judgement, UnknownConsistency, weaker_models},
    transactions::{Model, UnknownModel},
};

use crate::exit::Exit;

/// The value of `--consistency`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestedModel {
    /// A consistency model for single operations.
    Operations(Consistency),
    /// An isolation level for transactions.
    Transactions(Model),
}

impl FromStr for RequestedModel {
    type Err = String;

    /// The names of both kinds of models are all different.
    fn from_str(name: &str) -> Result<Self, String> {
        let of_operations = name.parse().map(RequestedModel::Operations);
        of_operations.or_else(|unknown: UnknownConsistency| {
            let of_transactions = name.parse().map(RequestedModel::Transactions);
            let names = || Model::all().map(Model::name).collect::<Vec<_>>().join(", ");
            of_transactions.map_err(|_: UnknownModel| format!("{unknown}; and for transactions {}", names()))
        })
    }
}

/// Returns whether `--html` can show the verdict on this model.
pub(crate) fn has_page(asked: Option<RequestedModel>) -> bool {
    matches!(asked, None | Some(RequestedModel::Operations(Consistency::Linearizable)))
}

/// How many steps the search may take for each weaker model if the user named none.
const STEPS: u64 = 100_000;

/// The verdicts on weaker models for a history that is not linearizable.
#[derive(Debug)]
pub(crate) struct Weaker(Vec<(Consistency, Judgement)>);

impl Weaker {
    pub(crate) fn of(history: &History, options: &Options) -> Self {
        Weaker(weaker_models(history, &options.clone().steps(STEPS)))
    }

    /// Names the strongest models that hold, for the end of the line with the verdict.
    pub(crate) fn kept(&self) -> String {
        let kept = self.names(|model, found| {
            found.holds() && !self.0.iter().any(|(other, found)| found.holds() && stronger(*other, model))
        });
        if kept.is_empty() { String::new() } else { format!("; still {}", kept.join(", ")) }
    }

    /// Returns the lines below the counterexample: the weakest models that are violated, with the reason for
    /// the first of them, and the models that were not decided.
    pub(crate) fn lines(&self) -> Vec<String> {
        let is_violated = |found: &Judgement| matches!(found, Judgement::Violated(_));
        let weakest = |model, found: &Judgement| {
            is_violated(found)
                && !self.0.iter().any(|(other, found)| is_violated(found) && stronger(model, *other))
        };
        let mut lines = Vec::new();
        if let Some((_, found)) = self.0.iter().find(|(model, found)| weakest(*model, found)) {
            let not = if self.kept().is_empty() { "not even" } else { "not" };
            lines.push(format!("  {not} {}:", self.names(weakest).join(" or ")));
            lines.push(format!("    {}", explanation(found)));
        }
        // Models that do not apply to this history are omitted. A user who requests one of them gets the
        // reason.
        let open = self.names(|_, found| matches!(found, Judgement::Unknown(_)));
        let is_late = self.0.iter().any(|(_, found)| matches!(found, Judgement::Unknown(Why::Time(_))));
        if let Some(first) = open.first() {
            let when = if is_late { "before the timeout" } else { "in a short search" };
            lines.push(format!("  not decided {when}: {}; try --consistency {first}", open.join(", ")));
        }
        lines
    }

    fn names(&self, is_among: impl Fn(Consistency, &Judgement) -> bool) -> Vec<&'static str> {
        let among = self.0.iter().filter(|(model, found)| is_among(*model, found));
        among.map(|(model, _)| model.name()).collect()
    }

    /// Returns the verdicts, keyed by model name.
    pub(crate) fn json(&self) -> Value {
        let one = |(model, found): &(Consistency, Judgement)| {
            let (verdict, mut members) = json(found);
            // The user did not ask for this model, so its order is not shown.
            members.remove("order");
            members.insert("verdict".to_owned(), verdict.into());
            (model.name().to_owned(), members.into())
        };
        Value::Object(self.0.iter().map(one).collect())
    }
}

fn stronger(one: Consistency, other: Consistency) -> bool {
    one != other && one.implies(other)
}

/// Formats one model's verdict as text.
pub(crate) fn text(model: Consistency, found: &Judgement) -> String {
    match found {
        Judgement::Holds { .. } => format!("✓ {model}"),
        Judgement::Violated(_) => format!("✗ not {model}: {}", explanation(found)),
        _ => format!("? {model}: {}", explanation(found)),
    }
}

fn explanation(found: &Judgement) -> String {
    match found {
        Judgement::Holds { .. } => String::new(),
        Judgement::Violated(contradiction) => contradiction.to_string(),
        Judgement::Unknown(why @ Why::Steps(_)) => {
            format!("not decided: {why}; give a time, such as --timeout 1h, to search longer")
        }
        Judgement::Unknown(why) => format!("not decided: {why}"),
        Judgement::NotApplicable(reason) => format!("not decidable: {reason}"),
        other => format!("{other:?}"),
    }
}

/// Returns one model's verdict for JSON: its name and its details.
pub(crate) fn json(found: &Judgement) -> (&'static str, Map<String, Value>) {
    let (word, members) = match found {
        Judgement::Holds { order } => ("holds", json!({ "order": order })),
        Judgement::Violated(contradiction) => (
            "violated",
            json!({ "reason": contradiction.reason, "counterexample": contradiction.operations }),
        ),
        Judgement::Unknown(why) => ("unknown", json!({ "why": why.to_string() })),
        Judgement::NotApplicable(reason) => ("not_applicable", json!({ "why": reason })),
        _ => ("unknown", json!({})),
    };
    match members {
        Value::Object(members) => (word, members),
        _ => unreachable!("each is an object"),
    }
}

/// Returns the exit code for a file that was checked by this model alone.
pub(crate) fn exit(found: &Judgement) -> Exit {
    match found {
        Judgement::Holds { .. } => Exit::Holds,
        Judgement::Violated(_) => Exit::Violated,
        _ => Exit::Inconclusive,
    }
}

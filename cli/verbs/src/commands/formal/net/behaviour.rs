//! Reports what the search has found out about a net.
use serde_json::{Value, json};
use synod_concurrency_nets::{Analysis, Bound, End, ExtendedNet, Net, Reachability, Witness};

use super::{NetArgs, Property, Report, counted};

/// The text shortens a list of places or transitions to this many. A firing sequence is always whole.
const MAX_NAMES: usize = 12;

const UNDECIDED: &str =
    "the net is unbounded, and its coverability graph decides only bounds, dead transitions, `>=` and `>`";

pub(super) fn report(extended: &ExtendedNet, analysis: &Analysis, args: &NetArgs, report: &mut Report) {
    let net = extended.underlying();
    let extensions = extended.extensions();
    let not_checked = (analysis.pump.is_some() && !extensions.is_empty()).then(|| {
        format!("the net is unbounded, and a coverability graph is unsound with {}", extensions.join(" and "))
    });
    let unknown = match &not_checked {
        Some(why) => format!("not checked: {why}"),
        None if analysis.end == End::Covered => format!("unknown: {UNDECIDED}"),
        None => "unknown".to_owned(),
    };
    report.json["not_checked"] = not_checked.into();

    let is_default = args.check.is_empty() && args.reach.is_empty() && args.never.is_empty();
    let required = if is_default { &[Property::DeadlockFree, Property::Bounded][..] } else { &args.check };
    state_space(analysis, report);
    let properties = [
        (Property::DeadlockFree, "deadlock-free", deadlock_free(net, analysis, report)),
        (Property::Bounded, "bounded", bounded(net, analysis, report)),
        (Property::Safe, "safe", safe(net, analysis)),
        (Property::QuasiLive, "quasi-live", quasi_live(net, analysis, report)),
        (Property::Live, "live", live(net, analysis, report)),
    ];
    for (property, name, (holds, lines)) in properties {
        report.json["properties"][name] = holds.into();
        let answer = holds.map_or(&*unknown, |holds| if holds { "yes" } else { "no" });
        let text = lines.first().map_or(answer.to_owned(), |first| format!("{answer}: {first}"));
        if required.contains(&property) {
            report.check(name, holds, &text);
        } else {
            report.row(&format!("  {name}"), &text);
        }
        for line in lines.iter().skip(1) {
            report.row("", line);
        }
    }

    let asked =
        args.reach.iter().map(|text| ("reach", text)).chain(args.never.iter().map(|text| ("never", text)));
    let mut all = Vec::new();
    for ((kind, text), answer) in asked.zip(&analysis.conditions) {
        let (is_reachable, lines, witness) = reachability(net, answer);
        let word = is_reachable.map_or(&*unknown, |is| if is { "reachable" } else { "unreachable" });
        report.check(kind, is_reachable.map(|is| is == (kind == "reach")), &format!("{text}: {word}"));
        for line in &lines {
            report.row("", line);
        }
        all.push(json!({ "kind": kind, "condition": text, "reachable": is_reachable, "witness": witness }));
    }
    report.json["conditions"] = all.into();
    if report.verdict.is_none() && analysis.end == End::Covered {
        report.json["not_checked"] = UNDECIDED.into();
    }
}

fn state_space(analysis: &Analysis, report: &mut Report) {
    let markings = counted(analysis.markings, "marking");
    let firings = counted(analysis.firings, "firing");
    let text = match analysis.end {
        End::Complete => format!("{markings}, {firings}"),
        _ if analysis.pump.is_some() => "infinite".to_owned(),
        _ => format!("at least {markings} and {firings}"),
    };
    report.row("state space", &text);
    report.json["state_space"] = json!({
        "complete": analysis.end == End::Complete, "markings": analysis.markings, "firings": analysis.firings,
        "most_in_a_place": max_tokens_in_a_place(analysis), "most_in_a_marking": analysis.most_tokens, "deadlocks": analysis.deadlocks,
    });
    if analysis.end == End::Overflow {
        report.stop = Some(format!("a place gets more than {} tokens", u32::MAX));
    }
}

/// Whether a property holds, with lines that explain it.
type Finding = (Option<bool>, Vec<String>);

fn deadlock_free(net: &Net, analysis: &Analysis, report: &mut Report) -> Finding {
    let (is_reachable, mut lines, witness) = reachability(net, &analysis.deadlock);
    report.json["deadlock"] = witness;
    if is_reachable == Some(true) {
        let at_least = if analysis.end == End::Complete { "" } else { "at least " };
        lines.insert(0, format!("{at_least}{}", counted(analysis.deadlocks, "dead marking")));
    }
    (is_reachable.map(|is| !is), lines)
}

fn bounded(net: &Net, analysis: &Analysis, report: &mut Report) -> Finding {
    report.json["bounds"] = json!({});
    for (index, bound) in net.places.iter().zip(&analysis.bounds) {
        report.json["bounds"][&index.name] = match bound {
            Bound::Exactly(max) => (*max).into(),
            Bound::AtLeast(_) => Value::Null,
            Bound::Unbounded => "unbounded".into(),
        };
    }

    report.json["pump"] = Value::Null;
    let Some(pump) = &analysis.pump else {
        if analysis.bounds.iter().any(|bound| matches!(bound, Bound::AtLeast(_))) {
            return (None, vec![]);
        }
        let max = counted(max_tokens_in_a_place(analysis).unwrap_or(0), "token");
        return (
            Some(true),
            vec![format!("at most {max} in a place, and {} in a marking", analysis.most_tokens)],
        );
    };

    let prefix = transitions(net, &pump.prefix);
    let cycle = transitions(net, &pump.cycle);
    let pumped: Vec<_> = pump.places.iter().map(|index| &*net.places[*index].name).collect();
    report.json["pump"] = json!({ "prefix": prefix, "cycle": cycle, "places": pumped });
    let mut lines = vec![format!(
        "{} can grow without end",
        abbreviated_list(&places(net, analysis, |bound| bound == Bound::Unbounded))
    )];
    if !prefix.is_empty() {
        lines.push(format!("fire    {}", prefix.join(", ")));
    }
    lines.extend([format!("repeat  {}", cycle.join(", ")), format!("to pump {}", abbreviated_list(&pumped))]);
    (Some(false), lines)
}

fn safe(net: &Net, analysis: &Analysis) -> Finding {
    let above =
        places(net, analysis, |bound| !matches!(bound, Bound::Exactly(0 | 1) | Bound::AtLeast(0 | 1)));
    // `AtLeast` is only a lower bound from an incomplete search, so any such place leaves the answer unknown.
    if above.is_empty() {
        return (
            places(net, analysis, |bound| matches!(bound, Bound::AtLeast(_))).is_empty().then_some(true),
            vec![],
        );
    }
    (Some(false), vec![format!("{} can have more than one token", abbreviated_list(&above))])
}

fn quasi_live(net: &Net, analysis: &Analysis, report: &mut Report) -> Finding {
    let dead = analysis.dead_transitions.as_ref().map(|dead| transitions(net, dead));
    report.json["dead_transitions"] = json!(dead);
    let lines = dead
        .iter()
        .filter(|dead| !dead.is_empty())
        .map(|dead| format!("{} can never fire", abbreviated_list(dead)));
    (dead.as_ref().map(Vec::is_empty), lines.collect())
}

fn live(net: &Net, analysis: &Analysis, report: &mut Report) -> Finding {
    report.json["dies"] = Value::Null;
    let Some((transition, after)) = &analysis.dies else { return (analysis.is_live, vec![]) };
    let name = &net.transitions[*transition].name;
    let (mut lines, json) = witness(net, after);
    report.json["dies"] = json!({ "transition": name, "witness": json });
    if matches!(&analysis.deadlock, Reachability::Reachable(Some(deadlock)) if deadlock == after) {
        lines = vec!["the net has a deadlock".into()];
    } else if after.firings.is_empty() {
        lines = vec![format!("{name} can never fire")];
    } else {
        lines.insert(0, format!("{name} can never fire after this sequence"));
    }
    (Some(false), lines)
}

/// Returns whether the marking is reachable (`None` if unknown), lines that explain it, and the witness as
/// JSON.
fn reachability(net: &Net, answer: &Reachability) -> (Option<bool>, Vec<String>, Value) {
    match answer {
        Reachability::Reachable(Some(found)) => {
            let (lines, json) = witness(net, found);
            (Some(true), lines, json)
        }
        Reachability::Reachable(None) => {
            (Some(true), vec!["the coverability graph shows it".into()], Value::Null)
        }
        Reachability::Unreachable => (Some(false), vec![], Value::Null),
        Reachability::Unknown => (None, vec![], Value::Null),
    }
}

fn witness(net: &Net, witness: &Witness) -> (Vec<String>, Value) {
    let firings = transitions(net, &witness.firings);
    let (text, json) = marking(net, &witness.marking);
    let sequence = if firings.is_empty() { "nothing".to_owned() } else { firings.join(", ") };
    (
        vec![format!("fire    {sequence}"), format!("marking {text}")],
        json!({ "firings": firings, "marking": json }),
    )
}

/// Returns the places that have tokens.
pub(super) fn marking(net: &Net, marking: &[u64]) -> (String, Value) {
    let mut parts = Vec::new();
    let mut json = json!({});
    for (place, &tokens) in net.places.iter().zip(marking).filter(|(_, tokens)| **tokens > 0) {
        parts.push(if tokens == 1 { place.name.clone() } else { format!("{} = {tokens}", place.name) });
        json[&place.name] = tokens.into();
    }
    (if parts.is_empty() { "empty".to_owned() } else { parts.join(", ") }, json)
}

fn max_tokens_in_a_place(analysis: &Analysis) -> Option<u64> {
    let exact = |bound: &Bound| if let Bound::Exactly(max) = bound { Some(*max) } else { None };
    analysis.bounds.iter().try_fold(0, |max, bound| Some(exact(bound)?.max(max)))
}

fn places<'a>(net: &'a Net, analysis: &Analysis, has: fn(Bound) -> bool) -> Vec<&'a str> {
    net.places
        .iter()
        .zip(&analysis.bounds)
        .filter(|(_, bound)| has(**bound))
        .map(|(place, _)| &*place.name)
        .collect()
}

fn transitions<'a>(net: &'a Net, transitions: &[usize]) -> Vec<&'a str> {
    transitions.iter().map(|transition| &*net.transitions[*transition].name).collect()
}

fn abbreviated_list(names: &[&str]) -> String {
    match names.len().checked_sub(MAX_NAMES) {
        Some(more @ 1..) => format!("{} and {more} more", names[..MAX_NAMES].join(", ")),
        _ => names.join(", "),
    }
}

//! Checks a history under each reading of its doubtful values and failed swaps, so that the user is asked
//! only if the verdicts differ.
use std::path::Path;

use synod_linearizability::{Format, Options, outcomes::argument};

use super::{operations::Judgement, reading, refusal::Refusal};
use crate::{args::LinArgs, exit::Exit};

/// Each doubtful value doubles the number of checks. With more of them, the user is asked.
const MAX_VALUES: usize = 4;

/// An etcd log looks like a log of an older Jepsen. In the first, a failed `cas` found another value; in the
/// second, it says nothing about the register.
pub(super) fn check_each_reading(
    path: &Path,
    text: &str,
    args: &LinArgs,
    options: &Options,
) -> Result<Judgement, Refusal> {
    let Some(question) = reading::options(args).doubtful_swap(text) else {
        return check_each_value(path, text, args, options);
    };
    let check = |format, html| {
        check_each_value(path, text, &LinArgs { format: Some(format), html, ..args.clone() }, options)
    };

    // A violation is shown in Jepsen's reading, where it does not rest on a failed `cas`.
    let of_jepsen = check(Format::Jepsen, None)?;
    let (format, judgement) = if of_jepsen.exit() == Exit::Violated {
        (Format::Jepsen, of_jepsen)
    } else {
        let of_etcd = check(Format::Etcd, None)?;
        if of_etcd.exit() != Exit::Inconclusive && of_etcd.exit() != of_jepsen.exit() {
            return Err(Refusal::Ambiguous(question.to_string()));
        }
        (Format::Etcd, of_etcd)
    };
    if args.html.is_some() { check(format, args.html.clone()) } else { Ok(judgement) }
}

fn check_each_value(
    path: &Path,
    text: &str,
    args: &LinArgs,
    options: &Options,
) -> Result<Judgement, Refusal> {
    let (question, readings) = match Judgement::of(path, text, args, options) {
        Err(Refusal::DoubtfulValue { question, readings }) => (question, readings),
        Err(Refusal::Malformed(why)) if args.loose_types.is_none() => {
            return verdict_for_any_types(path, text, args, options).unwrap_or(Err(Refusal::Malformed(why)));
        }
        other => return other,
    };

    let check = |values: &[String], html| {
        Judgement::of(
            path,
            text,
            &LinArgs { value: [&args.value, values].concat(), html, ..args.clone() },
            options,
        )
    };
    let Some((values, mut judgement)) = common_verdict(&[], readings, &|values| check(values, None)) else {
        return Err(Refusal::Ambiguous(question));
    };
    if args.html.is_some() {
        judgement = check(&values, args.html.clone())?;
    }

    for value in values {
        judgement.remarks.push(format!(
            "read as with --value {}; the other reading has the same verdict",
            argument(&value)
        ));
    }
    Ok(judgement)
}

/// Returns the result for a history that mixes 5 and "5", if it does not depend on whether those are the
/// same.
fn verdict_for_any_types(
    path: &Path,
    text: &str,
    args: &LinArgs,
    options: &Options,
) -> Option<Result<Judgement, Refusal>> {
    let check = |is_loose, html| {
        Judgement::of(path, text, &LinArgs { loose_types: Some(is_loose), html, ..args.clone() }, options)
    };
    let loose = check(true, None).ok()?;
    if loose.exit() == Exit::Inconclusive || loose.exit() != check(false, None).ok()?.exit() {
        return None;
    }
    Some(if args.html.is_some() { check(true, args.html.clone()) } else { Ok(loose) })
}

/// Returns the likeliest declarations and their result, if all readings have one verdict.
fn common_verdict(
    declared: &[String],
    [likelier, other]: [String; 2],
    check: &impl Fn(&[String]) -> Result<Judgement, Refusal>,
) -> Option<(Vec<String>, Judgement)> {
    let verdict_with = |reading: String| {
        let values = [declared, &[reading]].concat();
        match check(&values) {
            Ok(judgement) if judgement.exit() != Exit::Inconclusive => Some((values, judgement)),
            Err(Refusal::DoubtfulValue { readings, .. }) if values.len() < MAX_VALUES => {
                common_verdict(&values, readings, check)
            }
            _ => None,
        }
    };

    let (values, judgement) = verdict_with(likelier)?;
    let (_, other) = verdict_with(other)?;
    (judgement.exit() == other.exit()).then_some((values, judgement))
}

//! Gives each property of a test a verdict of its own.
//!
//! The checkers report findings, each with a `kind` such as "lost value"; this module maps kinds to
//! properties.
use synod_protocol::verdicts::{Verdict, Verdicts};

use crate::{CheckedRun, Findings, Test, finding_kind};

const WELL_FORMED: &str = "Well-Formed Replies";
const EVERY_REPLY: &str = "Every Request Is Answered";
const AVAILABILITY: &str = "Availability";

/// These findings are about the form of a reply.
const ILL_FORMED: [&str; 5] = [
    finding_kind::MALFORMED_REPLY,
    finding_kind::EXTRA_FIELD,
    finding_kind::REFUSED_REPLY,
    finding_kind::ODD_REPLY,
    finding_kind::CONTRADICTORY_REPLIES,
];

/// These findings go beyond the workload's property, so each is a property of its own.
const OWN_PROPERTIES: [&str; 7] = [
    finding_kind::INVENTED_VALUE,
    finding_kind::DUPLICATE_VALUE,
    finding_kind::REFUSED_VALUE,
    finding_kind::DIVERGENCE,
    finding_kind::OFFSET_NEVER_COMMITTED,
    finding_kind::LOST_COMMIT,
    finding_kind::IMPOSSIBLE_READ,
];

impl Test {
    /// Returns the same verdict on the form of the replies and on each property of the workload.
    pub(crate) fn all_properties(&self, verdict: &Verdict) -> Verdicts {
        let mut verdicts = Verdicts::default();
        verdicts.set(WELL_FORMED, verdict.clone());
        self.workload.properties().iter().for_each(|property| verdicts.set(property, verdict.clone()));
        verdicts
    }

    /// Returns the property that a finding of this kind violates. A kind that belongs to none stands for
    /// itself.
    pub(crate) fn property_of(&self, kind: &str) -> String {
        let properties = self.workload.properties();
        let named = properties.iter().find(|property| kind == finding_kind::violation_of(property));
        match (kind, named, &properties[..]) {
            _ if ILL_FORMED.contains(&kind) => WELL_FORMED,
            (finding_kind::NO_REPLY, ..) => EVERY_REPLY,
            (finding_kind::UNAVAILABLE, ..) => AVAILABILITY,
            (_, Some(property), _) => property,
            _ if OWN_PROPERTIES.contains(&kind) => kind,
            // A workload's only property takes all other findings, except that an isolation level is violated
            // only by "not LEVEL".
            (_, None, [only]) if !self.workload.name().starts_with("txn-") => only,
            _ => kind,
        }
        .to_owned()
    }
}

impl CheckedRun {
    /// Returns the verdict on each property of the test.
    pub fn verdicts(&self, test: &Test) -> Verdicts {
        let Findings { violations, unknown, .. } = &self.findings;
        let why_all_unchecked = match (&self.run.broken, self.run.calls.is_empty()) {
            (Some(_), _) => Some("a node stopped the test"),
            (None, true) => Some("no request was made"),
            (None, false) => None,
        };
        let is_malformed = violations.iter().any(|finding| finding.kind == finding_kind::MALFORMED_REPLY);
        let why_workload_unchecked =
            why_all_unchecked.or(is_malformed.then_some("a reply is malformed")).map(str::to_owned);
        let why_workload_unchecked =
            why_workload_unchecked.or_else(|| (!unknown.is_empty()).then(|| unknown.join("; ")));
        let mut verdicts = test.all_properties(&Verdict::holds_unless_unchecked(why_workload_unchecked));
        let has_replies = self.run.calls.iter().any(|call| call.reply.is_some());
        verdicts.set(
            WELL_FORMED,
            Verdict::holds_unless_unchecked(why_all_unchecked.or((!has_replies).then_some("no reply came"))),
        );
        if test.workload.needs_every_reply() {
            verdicts.set(EVERY_REPLY, Verdict::holds_unless_unchecked(why_all_unchecked));
        }
        if test.availability.is_some() {
            verdicts.set(AVAILABILITY, Verdict::holds_unless_unchecked(why_all_unchecked));
        }
        for finding in violations.iter().rev() {
            let message = format!("{}: {}", finding.kind, finding.text.lines().next().unwrap_or_default());
            verdicts.set(&test.property_of(&finding.kind), Verdict::Violated(message));
        }
        verdicts
    }
}

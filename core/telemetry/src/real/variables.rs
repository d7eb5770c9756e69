//! OpenTelemetry's variables for a real node, other than those that name the collector
//! (`live/environment.rs`).
//!
//! Nodes depart from the specifications in these points. Peers follow the sampling decision of the first node
//! of a trace. A call's span is named by its request, and not by its method. `baggage` without a
//! `traceparent` is dropped. The limits of queues, attributes, events and links are fixed.
use std::time::Duration;

use crate::variables::Variables;

const SAMPLERS: [&str; 6] = [
    "always_on",
    "always_off",
    "traceidratio",
    "parentbased_always_on",
    "parentbased_always_off",
    "parentbased_traceidratio",
];

/// Says how a node treats the trace context of clients, what its spans contain, and how often it sends them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rules {
    /// The flag of a client's `traceparent` decides whether its call is traced. Otherwise the ratio decides.
    pub is_parent_based: bool,
    /// The node reads a client's `traceparent` and `tracestate`.
    pub takes_trace_context: bool,
    /// The node passes on the valid entries of a client's `baggage`. It does so by default.
    pub takes_baggage: bool,
    /// Spans wait this long to be sent. A node that is killed loses those that wait.
    pub delay: Duration,
    /// Spans have the fields of messages and events, which include keys and values. That is off by default.
    pub exports_fields: bool,
    /// Spans have the reasons for votes, the titles and the outcomes that the narrator formats. Those of a
    /// user's algorithm may quote values, so that is off by default.
    pub exports_texts: bool,
}

impl Default for Rules {
    fn default() -> Rules {
        let delay = Duration::from_millis(200);
        Rules {
            is_parent_based: true,
            takes_trace_context: true,
            takes_baggage: true,
            delay,
            exports_fields: false,
            exports_texts: false,
        }
    }
}

impl Rules {
    /// Reads `OTEL_TRACES_SAMPLER`, `OTEL_PROPAGATORS`, `OTEL_BSP_SCHEDULE_DELAY` and `SYNOD_OTLP_FIELDS`.
    /// An `Export` warns of their invalid values.
    pub fn from_environment(variable: &dyn Fn(&str) -> Option<String>) -> Rules {
        Variables::new(variable).rules().0
    }
}

impl Variables<'_> {
    /// Also returns the share of traces to keep. `None`: the sampler keeps none, whatever a parent says.
    pub(super) fn rules(&mut self) -> (Rules, Option<f64>) {
        let sampler = self.choice("OTEL_TRACES_SAMPLER", &SAMPLERS).unwrap_or("parentbased_always_on");
        let ratio = match sampler {
            "always_off" => None,
            "parentbased_always_off" => Some(0.0),
            "traceidratio" | "parentbased_traceidratio" => {
                let share = |text: &str| text.parse().ok().filter(|share| (0.0..=1.0).contains(share));
                self.parsed("OTEL_TRACES_SAMPLER_ARG", "not a number from 0 to 1", share).or(Some(1.0))
            }
            _ => Some(1.0),
        };
        let propagators = self.choices("OTEL_PROPAGATORS", &["tracecontext", "baggage", "none"]);
        let has = |name| propagators.as_ref().is_none_or(|list| list.contains(&name));
        let exports_fields = self.choice("SYNOD_OTLP_FIELDS", &["true", "false"]) == Some("true");
        let rules = Rules {
            is_parent_based: sampler.starts_with("parentbased"),
            takes_trace_context: has("tracecontext"),
            takes_baggage: has("baggage"),
            delay: self.millis("OTEL_BSP_SCHEDULE_DELAY").unwrap_or(Rules::default().delay),
            exports_fields,
            exports_texts: exports_fields,
        };
        (rules, ratio)
    }
}

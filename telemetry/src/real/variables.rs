//! OpenTelemetry's variables for a real node, other than those that name the collector (`live/environment.rs`).
//!
//! As the specification asks, an empty variable counts as unset, choices ignore case, and an invalid value is ignored with a warning.
use std::time::Duration;

const SAMPLERS: [&str; 6] = [
    "always_on",
    "always_off",
    "traceidratio",
    "parentbased_always_on",
    "parentbased_always_off",
    "parentbased_traceidratio",
];

/// Says how a node treats the trace context of clients, and how often it sends spans.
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
}

impl Default for Rules {
    fn default() -> Rules {
        let delay = Duration::from_millis(200);
        Rules { is_parent_based: true, takes_trace_context: true, takes_baggage: true, delay }
    }
}

impl Rules {
    /// Reads `OTEL_TRACES_SAMPLER`, `OTEL_PROPAGATORS` and `OTEL_BSP_SCHEDULE_DELAY`. An `Export` warns of their invalid values.
    pub fn from_environment(variable: &dyn Fn(&str) -> Option<String>) -> Rules {
        Variables::new(variable).rules().0
    }
}

/// Reads environment variables, and collects a warning for each invalid one.
pub(super) struct Variables<'a> {
    variable: &'a dyn Fn(&str) -> Option<String>,
    pub(super) warnings: Vec<String>,
}

impl<'a> Variables<'a> {
    pub(super) fn new(variable: &'a dyn Fn(&str) -> Option<String>) -> Self {
        Variables { variable, warnings: Vec::new() }
    }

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
        let rules = Rules {
            is_parent_based: sampler.starts_with("parentbased"),
            takes_trace_context: has("tracecontext"),
            takes_baggage: has("baggage"),
            delay: self.millis("OTEL_BSP_SCHEDULE_DELAY").unwrap_or(Rules::default().delay),
        };
        (rules, ratio)
    }

    pub(super) fn text(&self, name: &str) -> Option<String> {
        (self.variable)(name).map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
    }

    /// A warning does not quote the value, which may be a secret.
    pub(super) fn parsed<T>(
        &mut self,
        name: &str,
        problem: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Option<T> {
        let value = parse(&self.text(name)?);
        self.warnings.extend(value.is_none().then(|| format!("{name} is ignored: it is {problem}")));
        value
    }

    pub(super) fn millis(&mut self, name: &str) -> Option<Duration> {
        let millis = |text: &str| Some(Duration::from_millis(text.parse::<u32>().ok()?.into()));
        self.parsed(name, "not a number of milliseconds", millis)
    }

    pub(super) fn choice(&mut self, name: &str, known: &[&'static str]) -> Option<&'static str> {
        self.parsed(name, &format!("none of {}", known.join(", ")), |text| find(known, text))
    }

    /// Reads a comma-separated list. Returns `None` if it contains no known choice.
    pub(super) fn choices(&mut self, name: &str, known: &[&'static str]) -> Option<Vec<&'static str>> {
        let mut chosen = Vec::new();
        for word in self.text(name)?.split(',').map(str::trim).filter(|word| !word.is_empty()) {
            match find(known, word) {
                Some(choice) => chosen.push(choice),
                None => self
                    .warnings
                    .push(format!("{name}: {word:?} is ignored: it is none of {}", known.join(", "))),
            }
        }
        Some(chosen).filter(|chosen| !chosen.is_empty())
    }

    #[cfg(feature = "nodes")]
    pub(super) fn warn_of_unsupported(&mut self) {
        self.choice("OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE", &["cumulative"]);
        for name in [
            "OTEL_CONFIG_FILE",
            "OTEL_BSP_MAX_QUEUE_SIZE",
            "OTEL_BSP_MAX_EXPORT_BATCH_SIZE",
            "OTEL_ATTRIBUTE_COUNT_LIMIT",
            "OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT",
            "OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT",
            "OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT",
            "OTEL_SPAN_EVENT_COUNT_LIMIT",
            "OTEL_SPAN_LINK_COUNT_LIMIT",
        ] {
            self.parsed(name, "not supported", |_| None::<()>);
        }
    }
}

fn find(known: &[&'static str], word: &str) -> Option<&'static str> {
    known.iter().copied().find(|choice| choice.eq_ignore_ascii_case(word))
}

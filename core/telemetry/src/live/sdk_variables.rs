//! The variables of OpenTelemetry's SDK that both kinds of export read, and their meaning for a simulated
//! run.
use std::{num::NonZeroUsize, time::Duration};

use super::{Target, target::unescaped as percent_decoded};
use crate::{
    attribute::key,
    resource::{SCOPE, VERSION},
    variables::Variables,
};

/// The settings that concern only the export of a recorded run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct RunSettings {
    /// These attributes are added to each resource. Of two with one key, the later counts.
    pub(crate) resource: Vec<(String, String)>,
    pub(crate) max_batch_spans: Option<NonZeroUsize>,
}

impl RunSettings {
    /// Returns the one name that the environment gives all services, if it does.
    pub(crate) fn service_name(&self) -> Option<&str> {
        self.resource.iter().rfind(|(name, _)| name == key::SERVICE).map(|(_, service)| &**service)
    }
}

impl Target {
    /// Applies the SDK's variables to the export of a recorded run, and adds a warning for each that has no
    /// effect there.
    ///
    /// # Errors
    /// Returns the name of a variable that turns the export off.
    #[doc(hidden)]
    pub fn for_run(mut self, variable: &dyn Fn(&str) -> Option<String>) -> Result<Target, &'static str> {
        let mut variables = Variables::new(variable);
        if variables.is_sdk_disabled() {
            return Err("OTEL_SDK_DISABLED");
        }
        if !variables.wants_otlp("OTEL_TRACES_EXPORTER") {
            return Err("OTEL_TRACES_EXPORTER");
        }
        let not_sampled = "without effect on a simulated run; use --otlp-detail to export less";
        let sampler = variables.text("OTEL_TRACES_SAMPLER").map(|sampler| sampler.to_lowercase());
        match sampler.as_deref() {
            Some("always_off" | "parentbased_always_off") => return Err("OTEL_TRACES_SAMPLER"),
            Some("always_on" | "parentbased_always_on") => {}
            _ => variables.warn_if_set(&["OTEL_TRACES_SAMPLER", "OTEL_TRACES_SAMPLER_ARG"], not_sampled),
        }

        self.run.resource = variables.resource_attributes();
        self.run.max_batch_spans =
            variables
                .parsed("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "not a number above 0", |text| text.parse().ok());
        variables.limit_attempts(&mut self, "OTEL_BSP_EXPORT_TIMEOUT");

        let only_for_nodes = [
            "OTEL_PROPAGATORS",
            "OTEL_BSP_SCHEDULE_DELAY",
            "OTEL_METRIC_EXPORT_INTERVAL",
            "OTEL_METRIC_EXPORT_TIMEOUT",
        ];
        variables.warn_if_set(&only_for_nodes, "only for real nodes");
        variables
            .parsed("OTEL_METRICS_EXPORTER", "only for real nodes", |text| (text == "none").then_some(()));
        variables.warn_of_unsupported();
        self.warnings.append(&mut variables.warnings);
        Ok(self)
    }

    /// Returns the name under which the collector gets a service of a recorded run.
    #[doc(hidden)]
    pub fn exported_name<'a>(&'a self, service: &'a str) -> &'a str {
        self.run.service_name().unwrap_or(service)
    }
}

impl Variables<'_> {
    pub(crate) fn is_sdk_disabled(&mut self) -> bool {
        self.choice("OTEL_SDK_DISABLED", &["true", "false"]) == Some("true")
    }

    /// Reads a list of exporters, such as `OTEL_TRACES_EXPORTER`.
    pub(crate) fn wants_otlp(&mut self, name: &str) -> bool {
        self.choices(name, &["otlp", "none"]).is_none_or(|exporters| exporters.contains(&"otlp"))
    }

    /// Shortens the timeout of each attempt to the value of this variable.
    pub(crate) fn limit_attempts(&mut self, target: &mut Target, name: &str) {
        let limit = self.millis(name).filter(|limit| !limit.is_zero());
        target.patience.answer = target.patience.answer.min(limit.unwrap_or(Duration::MAX));
    }

    /// Returns the attributes that name the SDK, and then those of the environment. Of two with one key, the
    /// later counts.
    pub(crate) fn resource_attributes(&mut self) -> Vec<(String, String)> {
        let sdk = [("name", SCOPE), ("language", "rust"), ("version", VERSION)];
        let mut attributes =
            Vec::from(sdk.map(|(key, value)| (format!("telemetry.sdk.{key}"), value.to_owned())));

        let problem = "not a list of percent-encoded key=value pairs";
        attributes.extend(self.parsed("OTEL_RESOURCE_ATTRIBUTES", problem, pairs).unwrap_or_default());
        attributes.extend(self.text("OTEL_SERVICE_NAME").map(|name| (key::SERVICE.to_owned(), name)));
        attributes
    }

    pub(crate) fn warn_of_unsupported(&mut self) {
        let unsupported = [
            "OTEL_CONFIG_FILE",
            "OTEL_BSP_MAX_QUEUE_SIZE",
            "OTEL_ATTRIBUTE_COUNT_LIMIT",
            "OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT",
            "OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT",
            "OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT",
            "OTEL_SPAN_EVENT_COUNT_LIMIT",
            "OTEL_SPAN_LINK_COUNT_LIMIT",
            "OTEL_EVENT_ATTRIBUTE_COUNT_LIMIT",
            "OTEL_LINK_ATTRIBUTE_COUNT_LIMIT",
        ];
        self.warn_if_set(&unsupported, "not supported");
        self.warn_if_set(
            &["OTEL_EXPORTER_OTLP_INSECURE", "OTEL_EXPORTER_OTLP_TRACES_INSECURE"],
            "not needed; only an https endpoint uses TLS",
        );
    }

    pub(crate) fn warn_if_set(&mut self, names: &[&str], problem: &str) {
        for name in names {
            self.parsed(name, problem, |_| None::<()>);
        }
    }
}

/// One invalid pair makes the whole list invalid, as the specification asks.
fn pairs(list: &str) -> Option<Vec<(String, String)>> {
    let decoded = |text: &str| String::from_utf8(percent_decoded(text.trim())?).ok();
    let pair = |pair: &str| {
        let (key, value) = pair.split_once('=')?;
        Some((decoded(key).filter(|key| !key.is_empty())?, decoded(value)?))
    };
    list.split(',').filter(|pair| !pair.trim().is_empty()).map(pair).collect()
}

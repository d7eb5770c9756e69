//! Macros for the trait methods that the built-in algorithms only forward.
//!
//! For example, `forward! { label: text::label, invariants: Checks::default(), }` inside an `impl Simulated`
//! defines `label` to call `text::label`, and `invariants` to return the boxed value. Each `@` rule below
//! writes the method of its name.

/// Implements methods of [`Simulated`](crate::Simulated) from a list of `method: expression`.
///
/// The expression is the function to call if the method takes a node, message, event, request, response or
/// workload. Otherwise it is the value to return, without `Box` and `Some`.
#[doc(hidden)]
#[macro_export]
macro_rules! forward {
    ($($method:ident: $expression:expr,)+) => { $($crate::forward!(@$method $expression);)+ };

    // These methods make the clients' requests.
    (@request $call:expr) => {
        fn request(
            client: $crate::ClientId,
            nth: u64,
            draws: &mut $crate::Draws,
        ) -> <Self::Node as $crate::Node>::Request {
            $call(client, nth, draws)
        }
    };
    (@load $call:expr) => {
        fn load(
            params: &$crate::load::WorkloadParams,
        ) -> Result<$crate::load::Load<Self::Node>, $crate::simulator::KnobError> {
            $call(params)
        }
    };
    (@random_workload $call:expr) => {
        fn random_workload(_: u32, draws: &mut $crate::Draws) -> $crate::load::WorkloadParams {
            $call(draws)
        }
    };
    (@parse_request $call:expr) => {
        fn parse_request(
            _: $crate::ClientId,
            text: &str,
        ) -> Result<<Self::Node as $crate::Node>::Request, String> {
            $call(text)
        }
    };
    (@renumber $call:expr) => {
        fn renumber(request: &mut <Self::Node as $crate::Node>::Request, number: &mut dyn FnMut(i64) -> i64) {
            $call(request, number)
        }
    };

    // These methods give the texts of messages, events and calls.
    (@label $call:expr) => {
        fn label(message: &<Self::Node as $crate::Node>::Message) -> String { $call(message) }
    };
    (@describe $call:expr) => {
        fn describe(event: &<Self::Node as $crate::Node>::Event) -> $crate::Note { $call(event) }
    };
    (@format_request $call:expr) => {
        fn format_request(request: &<Self::Node as $crate::Node>::Request) -> String { $call(request) }
    };
    (@format_response $call:expr) => {
        fn format_response(response: &<Self::Node as $crate::Node>::Response) -> String { $call(response) }
    };
    (@is_refusal $call:expr) => {
        fn is_refusal(response: &<Self::Node as $crate::Node>::Response) -> bool { $call(response) }
    };

    // These methods say what a run checks, and what its faults and scenarios wait for.
    (@promise $value:expr) => {
        fn promise() -> $crate::Promise<Self::Node> { $value }
    };
    (@invariants $value:expr) => {
        fn invariants() -> Box<dyn $crate::Invariants<Self::Node>> { Box::new($value) }
    };
    (@properties $value:expr) => {
        fn properties(_: &$crate::ConfigOf<Self>) -> &'static [&'static str] { $value }
    };
    (@coverage_goals $value:expr) => {
        fn coverage_goals() -> Box<dyn $crate::Sometimes<Self::Node>> { Box::new($value) }
    };
    (@has_rejoined $call:expr) => {
        fn has_rejoined(node: &Self::Node) -> bool { $call(node) }
    };
    (@predicates $value:expr) => {
        fn predicates() -> $crate::simulator::Predicates<Self::Node> { $value }
    };

    // These methods render a run: each node's role and state in the timeline, the printed summary, and the
    // OpenTelemetry spans.
    (@roles $value:expr) => {
        fn roles() -> Option<Box<dyn $crate::film::Roles<Self::Node>>> { Some(Box::new($value)) }
    };
    (@state_renderer $value:expr) => {
        fn state_renderer() -> Option<Box<dyn $crate::film::StateRenderer<Self::Node>>> {
            Some(Box::new($value))
        }
    };
    (@summary $value:expr) => {
        fn summary() -> Box<dyn $crate::summary::Summary<Self::Node>> { Box::new($value) }
    };
    (@narrator $value:expr) => {
        fn narrator() -> Box<dyn ::synod_telemetry::Narrator<Self::Node>> { Box::new($value) }
    };
}

/// Implements `Narrator::service` and `Narrator::describe` from an algorithm's name and its descriptions of
/// events.
#[doc(hidden)]
#[macro_export]
macro_rules! narrates {
    ($algorithm:ty) => {
        fn service(&self, node: $crate::NodeId) -> String {
            format!("{}-{node}", <$algorithm as $crate::Algorithm>::NAME)
        }

        fn describe(
            &self,
            event: &<<$algorithm as $crate::Algorithm>::Node as $crate::Node>::Event,
        ) -> $crate::Note {
            <$algorithm as $crate::Simulated>::describe(event)
        }
    };
}

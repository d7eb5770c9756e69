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

    // These methods make the clients' requests. `load` builds a workload from its parameters, and
    // `drawn_load` draws those for a seed.
    (@request $call:expr) => {
        fn request(client: $crate::ClientId, nth: u64, draws: &mut $crate::Draws) -> <Self::Node as $crate::Node>::Request {
            $call(client, nth, draws)
        }
    };
    (@load $call:expr) => {
        fn load(params: &$crate::load::WorkloadParams) -> Result<$crate::load::Load<Self::Node>, $crate::simulator::KnobError> { $call(params) }
    };
    (@drawn_load $call:expr) => { fn drawn_load(_: u32, draws: &mut $crate::Draws) -> $crate::load::WorkloadParams { $call(draws) } };
    // `typed` parses a request that a user has typed, and `renumber` shortens the values in a request for the
    // debugger.
    (@typed $call:expr) => {
        fn typed(_: $crate::ClientId, text: &str) -> Result<<Self::Node as $crate::Node>::Request, String> { $call(text) }
    };
    (@renumber $call:expr) => {
        fn renumber(request: &mut <Self::Node as $crate::Node>::Request, number: &mut dyn FnMut(i64) -> i64) { $call(request, number) }
    };
    // These methods give the texts of messages and events.
    (@label $call:expr) => { fn label(message: &<Self::Node as $crate::Node>::Message) -> String { $call(message) } };
    (@describe $call:expr) => { fn describe(event: &<Self::Node as $crate::Node>::Event) -> $crate::Note { $call(event) } };

    // These rules also override the method's deprecated name, so that its callers get the same result.
    (@format_request $call:expr) => {
        fn format_request(request: &<Self::Node as $crate::Node>::Request) -> String { $call(request) }
        fn ask(request: &<Self::Node as $crate::Node>::Request) -> String { Self::format_request(request) }
    };
    (@format_response $call:expr) => {
        fn format_response(response: &<Self::Node as $crate::Node>::Response) -> String { $call(response) }
        fn say(response: &<Self::Node as $crate::Node>::Response) -> String { Self::format_response(response) }
    };
    (@has_rejoined $call:expr) => {
        fn has_rejoined(node: &Self::Node) -> bool { $call(node) }
        fn is_whole(node: &Self::Node) -> bool { Self::has_rejoined(node) }
    };
    // Released code may still list the deprecated names.
    (@ask $call:expr) => { $crate::forward!(@format_request $call); };
    (@say $call:expr) => { $crate::forward!(@format_response $call); };

    // These methods return the consistency model, the invariants, their names, the coverage goals, and the
    // conditions for scenarios.
    (@promise $value:expr) => { fn promise() -> $crate::Promise<Self::Node> { $value } };
    (@invariants $value:expr) => { fn invariants() -> Box<dyn $crate::Invariants<Self::Node>> { Box::new($value) } };
    (@properties $value:expr) => { fn properties(_: &$crate::ConfigOf<Self>) -> &'static [&'static str] { $value } };
    (@sometimes $value:expr) => { fn sometimes() -> Box<dyn $crate::Sometimes<Self::Node>> { Box::new($value) } };
    (@predicates $value:expr) => { fn predicates() -> $crate::simulator::Predicates<Self::Node> { $value } };

    // These methods render a run: each node's role and state in the timeline, the printed summary, and the
    // OpenTelemetry spans.
    (@roles $value:expr) => { fn roles() -> Option<Box<dyn $crate::film::Roles<Self::Node>>> { Some(Box::new($value)) } };
    (@holds $value:expr) => { fn holds() -> Option<Box<dyn $crate::film::StateRenderer<Self::Node>>> { Some(Box::new($value)) } };
    (@summary $value:expr) => { fn summary() -> Box<dyn $crate::summary::Summary<Self::Node>> { Box::new($value) } };
    (@narrator $value:expr) => { fn narrator() -> Box<dyn ::synod_telemetry::Narrator<Self::Node>> { Box::new($value) } };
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

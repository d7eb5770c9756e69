//! Macros for the trait methods that the built-in algorithms only forward.
//!
//! For example, `forward! { label: text::label, invariants: Checks::default(), }` inside an `impl Simulated` defines `label` to call
//! `text::label`, and `invariants` to return the boxed value. Each `@` rule below writes the method of its name.

/// Implements methods of [`Simulated`](crate::Simulated) from a list of `method: expression`.
///
/// The expression is the function to call if the method takes a node, message, event, request, response or workload. Otherwise it is
/// the value to return, without `Box` and `Some`.
#[doc(hidden)]
#[macro_export]
macro_rules! forward {
    ($($method:ident: $to:expr,)+) => { $($crate::forward!(@$method $to);)+ };

    (@request $to:expr) => {
        fn request(client: $crate::ClientId, nth: u64, draws: &mut $crate::Draws) -> <Self::Node as $crate::Node>::Request {
            $to(client, nth, draws)
        }
    };
    (@load $to:expr) => {
        fn load(params: &$crate::load::WorkloadParams) -> Result<$crate::load::Load<Self::Node>, $crate::simulator::KnobError> { $to(params) }
    };
    (@drawn_load $to:expr) => { fn drawn_load(_: u32, draws: &mut $crate::Draws) -> $crate::load::WorkloadParams { $to(draws) } };
    (@typed $to:expr) => {
        fn typed(_: $crate::ClientId, text: &str) -> Result<<Self::Node as $crate::Node>::Request, String> { $to(text) }
    };
    (@renumber $to:expr) => {
        fn renumber(request: &mut <Self::Node as $crate::Node>::Request, number: &mut dyn FnMut(i64) -> i64) { $to(request, number) }
    };
    (@label $to:expr) => { fn label(message: &<Self::Node as $crate::Node>::Message) -> String { $to(message) } };
    (@describe $to:expr) => { fn describe(event: &<Self::Node as $crate::Node>::Event) -> $crate::Note { $to(event) } };

    // These rules also override the method's deprecated name, so that its callers get the same result.
    (@format_request $to:expr) => {
        fn format_request(request: &<Self::Node as $crate::Node>::Request) -> String { $to(request) }
        fn ask(request: &<Self::Node as $crate::Node>::Request) -> String { Self::format_request(request) }
    };
    (@format_response $to:expr) => {
        fn format_response(response: &<Self::Node as $crate::Node>::Response) -> String { $to(response) }
        fn say(response: &<Self::Node as $crate::Node>::Response) -> String { Self::format_response(response) }
    };
    (@has_rejoined $to:expr) => {
        fn has_rejoined(node: &Self::Node) -> bool { $to(node) }
        fn is_whole(node: &Self::Node) -> bool { Self::has_rejoined(node) }
    };
    // Released code may still list the deprecated names.
    (@ask $to:expr) => { $crate::forward!(@format_request $to); };
    (@say $to:expr) => { $crate::forward!(@format_response $to); };

    (@promise $to:expr) => { fn promise() -> $crate::Promise<Self::Node> { $to } };
    (@invariants $to:expr) => { fn invariants() -> Box<dyn $crate::Invariants<Self::Node>> { Box::new($to) } };
    (@properties $to:expr) => { fn properties(_: &$crate::ConfigOf<Self>) -> &'static [&'static str] { $to } };
    (@sometimes $to:expr) => { fn sometimes() -> Box<dyn $crate::Sometimes<Self::Node>> { Box::new($to) } };
    (@predicates $to:expr) => { fn predicates() -> $crate::simulator::Predicates<Self::Node> { $to } };
    (@roles $to:expr) => { fn roles() -> Option<Box<dyn $crate::film::Roles<Self::Node>>> { Some(Box::new($to)) } };
    (@holds $to:expr) => { fn holds() -> Option<Box<dyn $crate::film::StateRenderer<Self::Node>>> { Some(Box::new($to)) } };
    (@summary $to:expr) => { fn summary() -> Box<dyn $crate::summary::Summary<Self::Node>> { Box::new($to) } };
    (@narrator $to:expr) => { fn narrator() -> Box<dyn ::synod_telemetry::Narrator<Self::Node>> { Box::new($to) } };
}

/// Implements `Narrator::service` and `Narrator::describe` from an algorithm's name and its descriptions of events.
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

//! An `impl` that overrides the former name of a trait's member takes effect under the current name, which
//! is the one that the harnesses call.
use synod::{
    Sometimes,
    conform::{Conforms, Done},
    film::{Row, StateRenderer},
    load::WorkloadParams,
    prelude::*,
    protocol::{Signature, Time},
    simulator::Site,
    telemetry::{Narrator, TraceKey},
    workload::{ReuseResponse, RunDefaults},
};

use serde_json::{Value as Json, json};

use crate::{Ask, Msg, Register, Resend, Server};

/// Each member gives a result that its default does not.
struct Released;

impl Algorithm for Released {
    type Node = Server;
    const NAME: &'static str = "released";
    const LEAST_NODES: u32 = 4;

    fn config(nodes: u32) -> u32 {
        nodes
    }
}

impl Simulated for Released {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        Register::request(client, nth, draws)
    }
    fn holds() -> Option<Box<dyn StateRenderer<Server>>> {
        Some(Box::new(|_: &Server| Vec::<Row>::new()))
    }
    fn typed(client: ClientId, text: &str) -> Result<Ask, String> {
        Err(format!("{client} {text}"))
    }
    fn usual() -> RunDefaults {
        RunDefaults { nodes: 9, ..RunDefaults::default() }
    }
    fn sometimes() -> Box<dyn Sometimes<Server>> {
        Box::new(OneGoal)
    }
    fn is_favourite(_: &Server) -> bool {
        true
    }
    fn unsettled(_: &Server) -> Option<String> {
        Some("waits".into())
    }
    fn comes_back(node: NodeId) -> bool {
        node == NodeId(2)
    }
    fn repeats() -> Option<ReuseResponse<Server>> {
        Some(|_, _| None)
    }
    fn drawn_config(nodes: u32, _: &mut Draws) -> u32 {
        nodes + 1
    }
    fn drawn_load(nodes: u32, _: &mut Draws) -> WorkloadParams {
        [("keys".to_owned(), nodes.to_string())].into()
    }
    fn on_clocks(config: u32, off_by_ppm: Option<u32>) -> u32 {
        config + off_by_ppm.unwrap_or(0)
    }
    fn signed_again(message: &mut Msg, liar: NodeId, _: &dyn Fn(&[u8]) -> Signature) {
        *message = Msg::Copied { version: liar.0.into() };
    }
}

struct OneGoal;

impl Sometimes<Server> for OneGoal {
    fn names(&self) -> &'static [&'static str] {
        &["goal"]
    }
    fn watch(&mut self, _: &Step<'_, Server>, _: Nodes<'_, Server>, _: &mut synod::Tally) {}
}

impl Conforms for Released {
    const SPEC: &'static str = "Released";

    fn actions(_: &Done<'_, Server>) -> Vec<(usize, Json)> {
        Vec::new()
    }
    fn post(view: &(u64, Option<i64>)) -> Json {
        json!(view.0)
    }
    fn unknown(_: &u32, _: u32) -> Option<&'static str> {
        Some("config")
    }
    fn unknown_request(_: &Ask) -> Option<&'static str> {
        Some("request")
    }
    fn arranged(_: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        Vec::new()
    }
}

impl Narrator<Server> for Released {
    fn service(&self, node: NodeId) -> String {
        node.to_string()
    }
    fn timer_story(
        &mut self,
        _: NodeId,
        _: Resend,
        _: &[Effect<Server>],
        _: &(u64, Option<i64>),
    ) -> Option<TraceKey> {
        Some(TraceKey::call(ClientId(1), 1))
    }
    fn message_stories(&mut self, _: NodeId, _: NodeId, _: &Msg) -> Vec<TraceKey> {
        vec![TraceKey::call(ClientId(1), 1)]
    }
    fn question(&self, _: &Msg) -> Option<&'static str> {
        Some("store")
    }
}

#[test]
fn former_members_of_simulated_take_effect() {
    let server: Server = Effects::default().boot(Time::ZERO, NodeId(1), &3, Default::default());
    let draws = &mut Draws::new(0, Site::Workload, 0, 0);

    assert_eq!(Released::MIN_NODES, 4);
    assert!(Released::state_renderer().is_some());
    assert_eq!(Released::parse_request(ClientId(7), "x"), Err("c7 x".into()));
    assert_eq!(Released::run_defaults().nodes, 9);
    assert_eq!(Released::coverage_goals().names(), ["goal"]);
    assert!(Released::is_fault_target(&server));
    assert_eq!(Released::pending_work(&server), Some("waits".into()));
    assert!(Released::must_restart(NodeId(2)));
    assert!(Released::reuse_response().is_some());
    assert_eq!(Released::random_config(3, draws), 4);
    assert_eq!(Released::random_workload(3, draws)["keys"], "3");
    assert_eq!(Released::with_clock_drift(3, Some(10)), 13);

    let mut message = Msg::Copied { version: 0 };
    Released::re_sign(&mut message, NodeId(2), &|_| unreachable!("this algorithm signs nothing"));
    assert_eq!(message, Msg::Copied { version: 2 });
}

#[test]
fn former_members_of_conforms_take_effect() {
    assert_eq!(Released::post_state(&(5, None)), json!(5));
    assert_eq!(Released::unsupported_reason(&3, 3), Some("config"));
    assert_eq!(Released::unsupported_request_reason(&Ask::Get), Some("request"));
    assert_eq!(Released::postprocess(vec![(1, Json::Null)]), []);
}

#[test]
fn former_members_of_a_boxed_narrator_take_effect() {
    let mut narrator: Box<dyn Narrator<Server>> = Box::new(Released);
    let message = Msg::Copied { version: 0 };

    assert!(narrator.timer_trace(NodeId(1), Resend, &[], &(0, None)).is_some());
    assert_eq!(narrator.message_traces(NodeId(1), NodeId(2), &message).len(), 1);
    assert_eq!(narrator.request_span_name(&message), Some("store"));
}

//! Trace validation rejects a wrong register, also one that no client can tell from the right one.
//!
//! The subject is the primary-backup register of `synod new`.
use serde_json::Value as Json;
use synod::{
    Promise, Simulated,
    conform::{Conforms, NodeStep},
    protocol::*,
};
use synod_lab::{Draws, Tolerance};

use crate::{Ask, Register, Server};

/// The primary of this register knows only one backup, and so answers before the others have the version.
struct Hasty;

impl Algorithm for Hasty {
    type Node = Server;
    const NAME: &'static str = "hasty";

    fn config(nodes: u32) -> u32 {
        nodes.min(2)
    }
}

impl Simulated for Hasty {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        Register::request(client, nth, draws)
    }

    fn promise() -> Promise<Server> {
        Register::promise()
    }

    fn tolerance(nodes: u32) -> Tolerance {
        Register::tolerance(nodes)
    }
}

impl Conforms for Hasty {
    const SPEC: &'static str = Register::SPEC;

    fn actions(step: &NodeStep<'_, Server>) -> Vec<(usize, Json)> {
        Register::actions(step)
    }

    fn post_state(view: &(u64, Option<i64>)) -> Json {
        Register::post_state(view)
    }
}

#[test]
#[should_panic(expected = "Answer is not enabled")]
fn an_answer_before_every_backup_has_the_version_is_rejected() {
    synod::validate::<Hasty>(0..20);
}

#[test]
#[should_panic(expected = "nothing was validated")]
fn a_test_without_a_run_fails() {
    synod::validate::<Register>(0..0);
}

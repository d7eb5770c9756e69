//! stateright checks the Rust code of servers that replicate CRDTs.
//!
//! A scope is a small cluster with a fault budget, which `synod check NAME --scopes` describes.
use synod::{
    scopes::scope_model,
    stateright::{Checker, Model},
};
use synod_crdt_lab::crdt::Crdt;

#[test]
fn replicas_converge_whether_they_send_states_deltas_or_operations() {
    for (scope, states) in [("state", 1_240), ("delta", 1_756), ("op", 5_136)] {
        let model = scope_model::<Crdt>(scope).unwrap();
        let checker = model.checker().spawn_bfs().join();

        checker.assert_properties();
        assert_eq!(checker.unique_state_count(), states, "scope {scope}");
    }
}

//! Tests how many servers a chain needs.
use synod_chain_replication::Config;
use synod_chain_replication_lab::chain::{Chain, Craq};
use synod_lab_core::{Algorithm, Simulated};

/// A cluster needs its master, and as many servers as the shortest chain that may answer.
#[test]
fn as_many_are_needed_as_the_shortest_chain_has() {
    let of_three = |least| Chain::needed(&Config { least, ..Chain::config(4) });
    assert_eq!([of_three(1), of_three(2), of_three(3)], [Some(2), Some(3), Some(4)]);
    for nodes in 1..9 {
        assert!(Craq::needed(&Craq::config(nodes)) <= Craq::tolerance(nodes).needed, "{nodes} nodes");
    }
}

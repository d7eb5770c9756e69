//! These tests check the span names that a run shows in Jaeger.
use synod_chain_replication_lab::chain::Chain;
use synod_lab_checks::assert_has_spans;

#[test]
#[ignore = "slow"]
fn a_server_that_joins_a_chain_has_its_own_trace() {
    assert_has_spans::<Chain>(
        200,
        &[("", "n joins: it has everything"), ("n joins: it has everything", "taken (state)")],
    );
}

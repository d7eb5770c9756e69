//! These tests check the span names that a run shows in Jaeger.
//!
//! `assert_has_spans(calls, pairs)` simulates that many client calls under faults. Each pair names a parent span and a child span that must
//! appear below it at least once. Numbers are removed from the names before they are compared.
//! An empty parent stands for the root of a trace.
use synod_lab_checks::assert_has_spans;
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};

#[test]
fn paxos_tells_who_had_the_promises_for_its_ballot() {
    assert_has_spans::<Paxos>(
        20,
        &[
            ("", "ballot .: n leads after n"),
            ("ballot .: n leads after n", "election: won,  of  votes"),
            ("election: won,  of  votes", "yes (promise)"),
            ("answers", "yes (accept)"),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn multi_paxos_tells_who_led_and_why_others_were_refused() {
    assert_has_spans::<MultiPaxos>(
        200,
        &[
            ("", "ballot .: n leads after n"),
            ("election: won,  of  votes", "yes (promise)"),
            ("election: won,  of  votes", "no: follows n (promise)"),
            ("answers", "yes (accept)"),
        ],
    );
}

//! These tests check the span names that a run shows in Jaeger.
use synod_lab_checks::{assert_has_spans, traces_match_the_run, votes_in_notes};
use synod_paxos::single::PaxosEvent;
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};
use synod_protocol::Effect;

#[test]
fn paxos_tells_who_had_the_promises_for_its_ballot() {
    assert_has_spans::<Paxos>(
        20,
        &[
            ("", "ballot .: n leads after n"),
            ("ballot .: n leads after n", "ballot .: won,  of  votes"),
            ("ballot .: won,  of  votes", "yes (promise)"),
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
            ("ballot .: won,  of  votes", "yes (promise)"),
            ("ballot .: won,  of  votes", "no: follows n (promise)"),
            ("answers", "yes (accept)"),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn the_ballots_in_the_traces_are_those_of_the_run() {
    traces_match_the_run::<MultiPaxos>(20, 30, votes_in_notes::<MultiPaxos>);
    traces_match_the_run::<Paxos>(60, 600, |step| {
        let acceptors = step.what.effects().iter().filter_map(|effect| match effect {
            Effect::Event(PaxosEvent::GotPromise { acceptor, .. }) => Some(*acceptor),
            _ => None,
        });
        acceptors.collect()
    });
}

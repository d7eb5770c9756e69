//! Clients: tries, redirects, and calls that stay unknown.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority. Its last two nodes redirect
//! clients, one with a hint and one without, and with `Bug::Silent` no call gets a result.
//! By default, a client retries after 400 ms, backs off for 20 to 80 ms, and gives up after 4 s.
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use insta::assert_snapshot;
use synod_protocol::{Answer, ClientId, Place, Recording, StepKind};
use synod_simulator::{Client, Config, Fault};

use crate::toys::{Bug, LedgerConfig, run, run_with, short_config};

#[test]
fn a_call_that_gets_no_answer_is_tried_at_the_next_node_under_its_number() {
    let mut recording = Recording::default();
    run(short_config(1).with_faults(&[Fault::Loss, Fault::Crash]), &mut recording);
    let mut tries = BTreeMap::<_, Vec<_>>::new();
    let mut retries_after_timeout = 0;
    for step in recording.steps() {
        if let StepKind::Called { caller, request, .. } = &step.what {
            let earlier = tries.entry((caller.client, caller.number)).or_default();
            if let Some(&(at, asked)) = earlier.last() {
                assert_eq!(asked, **request);
                retries_after_timeout += u32::from(step.at - at == Duration::from_millis(400));
            }
            earlier.push((step.at, **request));
        }
    }
    assert!(retries_after_timeout > 3, "{retries_after_timeout} tries after a time-out");
}

#[test]
fn a_client_that_gives_up_leaves_its_call_unknown_and_is_replaced() {
    let mut recording = Recording::default();
    let config = Config { clients: 2, operations: 6, ..short_config(1) };
    let node_config = LedgerConfig::with_bug(&config, Bug::Silent);
    let outcome = run_with(config.clone(), node_config, &mut recording);

    let mut given_up = BTreeSet::new();
    for step in recording.steps() {
        match &step.what {
            StepKind::GaveUp { caller } => {
                assert!(given_up.insert(caller.client), "each client gives up once");
                let call = outcome.calls.iter().find(|call| call.client == caller.client).expect("a call");
                assert_eq!(step.at - call.called, config.client.give_up_after);
            }
            StepKind::Called { caller, .. } => {
                assert!(!given_up.contains(&caller.client), "{caller:?} is gone")
            }
            _ => {}
        }
    }
    assert!(given_up.len() >= 6);

    let mut clients: Vec<ClientId> = outcome.calls.iter().map(|call| call.client).collect();
    clients.sort_unstable();
    assert_eq!(clients, (1..=outcome.calls.len() as u32).map(ClientId).collect::<Vec<_>>());
    assert!(outcome.calls.iter().all(|call| call.returned.is_none() && call.number == 1));
    assert_eq!((outcome.counts.ok, outcome.counts.unknown), (0, outcome.calls.len() as u64));
}

#[test]
fn a_client_that_keeps_its_id_goes_on_with_its_next_number() {
    let mut config = Config { clients: 1, operations: 3, ..short_config(1) };
    config.set_knob("client.keeps_id", "true").unwrap();
    let outcome =
        run_with(config.clone(), LedgerConfig::with_bug(&config, Bug::Silent), &mut Recording::default());
    let calls: Vec<_> = outcome.calls.iter().map(|call| (call.client.0, call.number)).collect();
    assert_eq!(calls[..3], [(1, 1), (1, 2), (1, 3)]);
}

#[test]
fn a_scripted_call_is_made_once_at_its_time_and_stays_with_its_node() {
    let mut config = Config { clients: 2, ..short_config(1) };
    let mut recording = Recording::default();
    // A scripted call is written as its time, its node and its request. The time may be a percentage of the
    // phase with faults.
    config.set_knob("client.call.1", "100ms n2 anything").unwrap();
    run_with(config.clone(), LedgerConfig::with_bug(&config, Bug::Silent), &mut recording);

    // The scripted call gets a client of its own, c3, after the two ordinary ones.
    let tries = recording.steps().iter().filter_map(|step| match &step.what {
        StepKind::Called { caller, .. } if caller.client == ClientId(3) => {
            let at_ms = step.at.0 / 1_000_000;
            Some((at_ms, caller.via.0))
        }
        _ => None,
    });
    assert_eq!(tries.collect::<Vec<_>>(), (0..10).map(|nth| (100 + 400 * nth, 2)).collect::<Vec<_>>());

    let one_call = Config { operations: 1, ..config.clone() };
    let clients: Vec<_> =
        run(one_call, &mut Recording::default()).calls.iter().map(|call| call.client.0).collect();
    assert!(clients.contains(&3), "the limit on calls has dropped it: {clients:?}");

    let mut messages = Vec::new();
    for call in ["1s n9 x", "100% n1 x"] {
        config.set_knob("client.call.1", call).unwrap();
        messages.push(config.check().unwrap_err().to_string());
    }
    assert_snapshot!(messages.join("\n"), @r#"
    the call "x" goes to n9, and the nodes are n1 to n5
    the call "x" comes too late, because the faults end after 20s; raise --sim-time
    "#);
}

#[test]
fn only_a_call_that_reached_no_node_failed_for_certain() {
    let mut recording = Recording::default();
    let mut config = short_config(1).with_faults(&[Fault::Loss]);
    config.network.loss = 0.9;
    config.client = Client { give_up_after: Duration::from_millis(900), ..config.client };
    let outcome = run(config, &mut recording);

    let mut reached_a_node = BTreeSet::new();
    for step in recording.steps() {
        if let StepKind::Handled { input, .. } = &step.what
            && let synod_protocol::Input::Request(caller, _) = &**input
        {
            reached_a_node.insert((caller.client, caller.number));
        }
    }

    let failed: Vec<_> = outcome.calls.iter().filter(|call| !call.reached).collect();
    assert!(failed.len() > 10 && outcome.counts.unknown > 10, "{:?}", outcome.counts);
    assert_eq!(failed.len() as u64, outcome.counts.failed);
    assert!(
        failed
            .iter()
            .all(|call| !reached_a_node.contains(&(call.client, call.number)) && call.returned.is_none())
    );
}

#[test]
fn a_client_follows_a_hint_at_once_and_backs_off_without_one() {
    let mut recording = Recording::default();
    run(short_config(2), &mut recording);

    let mut followed = 0;
    let mut backed_off = 0;
    for (step, next) in recording.steps().iter().zip(1..) {
        let StepKind::Returned { caller, answer, .. } = &step.what else { continue };
        let Answer::Elsewhere(hint) = **answer else { continue };
        let retry = recording.steps()[next..].iter().find_map(|later| match &later.what {
            StepKind::Called { caller: retry, .. } if retry.client == caller.client => {
                Some((later.at - step.at, *retry))
            }
            _ => None,
        });

        let Some((after, retry)) = retry else { continue };
        assert_eq!(retry.number, caller.number);
        match hint {
            Some(hint) => {
                followed += 1;
                assert_eq!((after, retry.via), (Duration::ZERO, hint));
            }
            None => {
                backed_off += 1;
                assert!((20..80).contains(&after.as_millis()), "{after:?}");
            }
        }
    }

    assert!(followed > 0 && backed_off > 0, "{followed} hints, {backed_off} without");
}

#[test]
fn calls_are_what_the_steps_say() {
    let mut recording = Recording::default();
    let outcome = run(short_config(5).with_faults(&Fault::DEFAULT), &mut recording);

    let mut called = BTreeMap::new();
    let mut returned = BTreeMap::new();
    for step in recording.steps() {
        match &step.what {
            StepKind::Called { caller, request, .. } => {
                called.entry((caller.client, caller.number)).or_insert((step.at, **request));
            }
            StepKind::Returned { caller, answer, .. } => {
                assert_eq!(step.place, Place::Client(caller.client));
                if let Answer::Done(response) = **answer {
                    returned.insert((caller.client, caller.number), (step.at, response));
                }
            }
            _ => {}
        }
    }

    assert_eq!(outcome.calls.len(), called.len());
    for call in &outcome.calls {
        let id = (call.client, call.number);
        assert_eq!((call.called, call.request), called[&id]);
        assert_eq!(call.returned, returned.get(&id).copied());
    }
    assert!(outcome.calls.is_sorted_by_key(|call| call.called));
}

//! Finds the messages of a counterexample that never arrived, because they were dropped or were still in
//! flight at the violation.
//!
//! The debugger offers to deliver each of them, which shows whether its loss was part of the cause.
use std::{cell::RefCell, cmp::Reverse};

use synod_protocol::{Input, Node, Place};
use synod_simulator::{
    DynObserver,
    untimed::{Action, Address, Judge as _},
};

use super::Missing;
use crate::{
    counterexample::{
        Counterexample,
        actions::{self, Scheduled},
    },
    simulated::Simulated,
    subject::node_config_from_json,
    verdict::UntimedChecker,
};

/// How many messages are offered at most: those that were sent last.
const MAX_OFFERED: usize = 40;

/// A message that is in flight at the end.
struct Undelivered<N: Node> {
    address: Address,
    input: Input<N>,
    /// The number of actions before the message was sent, and its address at that point, for use in a replay
    /// file.
    sent_at: Option<(usize, Address)>,
}

/// Finds the missing messages by playing the actions twice. The first time shows which messages are still in
/// flight at the end. The second time shows when each of them was sent, and which others were lost.
pub(super) fn missing<A: Simulated>(counterexample: &Counterexample) -> Vec<Missing> {
    let settings_json = &counterexample.node;
    // The checker serves only to boot fresh clusters. It reads the plan of any Byzantine nodes from the JSON.
    let checker = UntimedChecker::<A>::of(
        counterexample.nodes,
        node_config_from_json::<A>(settings_json),
        settings_json,
    );
    // This observer does nothing. It has the type of other observers, so that no further `UntimedCluster` has
    // to be compiled.
    let no_observer = RefCell::new(());
    let observer: DynObserver<'_, A::Node> = &no_observer;
    let schedule = actions::from_lines::<A::Node>(counterexample.actions());
    let random_choices = actions::random_choices(&schedule);
    let boot = || checker.world(counterexample.nodes, observer, random_choices.clone());

    // The first pass finds the messages that are still in flight at the end.
    let mut cluster = boot();
    for scheduled in &schedule {
        scheduled.execute(&mut cluster);
    }
    let in_flight = cluster.enabled_actions().into_iter().filter_map(|action| match action {
        Action::Deliver(address) if matches!(address.from, Place::Node(_)) => {
            let input = cluster.input_in_flight(&address)?.clone();
            // This address selects the message by its content, so it is valid at any point of the second
            // pass.
            Some(Undelivered { address: address.with_content(&input), input, sent_at: None })
        }
        _ => None,
    });
    let mut undelivered: Vec<Undelivered<A::Node>> = in_flight.collect();

    // The second pass finds when each of them was sent, and which others were dropped.
    let mut cluster = boot();

    // Each entry has the number of actions before the delivery, whether the message was dropped, and its
    // label.
    let mut descriptions = Vec::new();
    let mut deliveries = Vec::new();
    for executed in 0..=schedule.len() {
        for Undelivered { address, input, sent_at } in &mut undelivered {
            if cluster.input_in_flight(address) != Some(input) {
                // The message is not in flight now. If an equal one was in flight before, that one has
                // arrived or was dropped, and the undelivered one is sent later.
                *sent_at = None;
            } else if sent_at.is_none() {
                // A replay file selects a message by age instead: `older` counts the newer ones of its kind
                // on the link.
                let older = cluster.age(address).unwrap_or_default();
                *sent_at = Some((executed, Address { older, digest: None, ..address.clone() }));
            }
        }
        let Some(scheduled) = schedule.get(executed) else { break };
        if let Action::Drop(address) = &scheduled.action
            && let Some(Input::Message(_, message)) = cluster.input_in_flight(address)
        {
            deliveries.push(Scheduled::<A::Node> {
                action: Action::Deliver(address.clone()),
                at_us: scheduled.at_us,
            });
            let was_lost = true;
            descriptions.push((executed, was_lost, A::label(message)));
        }
        scheduled.execute(&mut cluster);
    }

    for Undelivered { input, sent_at, .. } in undelivered {
        if let (Some((after, address)), Input::Message(_, message)) = (sent_at, input) {
            // The message arrives at the time of the action that sent it.
            let at_us = schedule[..after].last().and_then(|sender| sender.at_us);
            deliveries.push(Scheduled { action: Action::Deliver(address), at_us });
            let was_lost = false;
            descriptions.push((after, was_lost, A::label(&message)));
        }
    }

    // A line has the action as JSON for a replay file, and as text for people.
    let lines = deliveries.iter().map(Scheduled::line);
    let missing = descriptions.into_iter().zip(lines).map(|((after, was_lost, label), line)| Missing {
        after,
        was_lost,
        action: line.json,
        text: format!("{}: {label}", line.text),
    });
    keep_latest(missing.collect())
}

/// Keeps the messages that left last, and puts the latest one first.
fn keep_latest(mut missing: Vec<Missing>) -> Vec<Missing> {
    missing.sort_by_key(|missing| Reverse(missing.after));
    missing.truncate(MAX_OFFERED);
    missing
}

//! What each guarantee adds to the one before it, in the smallest run that shows it.
//!
//! Messages stay in flight until a test delivers or drops them.
use insta::assert_snapshot;
use synod_broadcast::{
    Broadcast, BroadcastEvent, BroadcastMessage, CausalMessage, Config, Dot, Guarantee, ProcessId, Timer,
    VersionVector, Watch,
};
use synod_protocol::{Answer, Effect, NodeId, Nodes, Observer, StepKind, by_hand::Cluster};

pub(crate) type Group = Cluster<Broadcast<String>, Watch<String>>;

pub(crate) const ALL: [Guarantee; 4] =
    [Guarantee::BestEffort, Guarantee::Reliable, Guarantee::Fifo, Guarantee::Causal];

pub(crate) fn config(guarantee: Guarantee) -> Config {
    Config { guarantee, ..Config::new((1..=3).map(NodeId)) }
}

pub(crate) fn group(guarantee: Guarantee) -> Group {
    Cluster::with(config(guarantee), 3, |_| Ok(()))
}

/// Returns the messages that a server has delivered, in the order of their delivery.
pub(crate) fn delivered(group: &Group, id: u32) -> Vec<&str> {
    group.node(id).log().messages.iter().map(|message| &*message.body).collect()
}

/// Broadcasts `text` through server `via`, as call `number` of that server's client.
fn broadcast(group: &mut Group, via: u32, number: u64, text: &str) {
    group.call(via, via, number, text.to_owned());
}

/// The server tells the others what it has, and gets what it lacks.
fn exchange(group: &mut Group, id: u32) {
    group.fire(id, Timer::Exchange);
    group.deliver();
}

fn message_id(process: u64, counter: u64) -> Dot {
    Dot { process: ProcessId(process), counter }
}

/// Validity.
#[test]
fn all_deliver_what_one_sends() {
    for guarantee in ALL {
        let mut group = group(guarantee);
        let call = group.call(1, 1, 1, "Lunch?".into());
        group.deliver();
        assert_eq!(group.answers_to(call), [&Answer::Done(message_id(1, 1))]);
        for id in 1..=3 {
            assert_eq!(delivered(&group, id), ["Lunch?"], "{guarantee:?}");
        }
    }
}

/// Agreement: its sender is gone, and any server that has the message relays it.
#[test]
fn a_reliable_message_outlives_its_sender() {
    for guarantee in ALL {
        let mut group = group(guarantee);
        broadcast(&mut group, 1, 1, "Lunch?");
        group.deliver_link(1, 2);
        group.drop_if(|_| true);
        group.crash(1);
        if guarantee == Guarantee::BestEffort {
            assert!(!group.is_armed(3, Timer::Exchange), "n3 never asks");
            continue;
        }
        exchange(&mut group, 3);
        assert_eq!(delivered(&group, 3), ["Lunch?"], "{guarantee:?}");
    }
}

/// FIFO order.
#[test]
fn a_later_message_waits_for_an_earlier_one() {
    for guarantee in ALL {
        let mut group = group(guarantee);
        broadcast(&mut group, 1, 1, "Lunch?");
        group.drop_if(|packet| packet.to == NodeId(3));
        broadcast(&mut group, 1, 2, "At noon.");
        group.deliver();
        if guarantee < Guarantee::Fifo {
            assert_eq!(delivered(&group, 3), ["At noon."], "{guarantee:?}");
            continue;
        }
        assert_eq!(delivered(&group, 3), [""; 0]);
        assert!(group.events().contains(&(3, BroadcastEvent::Waits { message: message_id(1, 2) })));
        exchange(&mut group, 3);
        assert_eq!(delivered(&group, 3), ["Lunch?", "At noon."], "{guarantee:?}");
    }
}

/// Causal order: the two messages are of different senders.
#[test]
fn an_answer_waits_for_its_question() {
    for guarantee in ALL {
        let mut group = group(guarantee);
        broadcast(&mut group, 1, 1, "Lunch?");
        group.deliver_link(1, 2);
        broadcast(&mut group, 2, 1, "Yes!");
        group.deliver_link(2, 3);
        let waits = guarantee == Guarantee::Causal;
        assert_eq!(delivered(&group, 3).is_empty(), waits, "{guarantee:?}");
        group.deliver();
        let order = if waits { ["Lunch?", "Yes!"] } else { ["Yes!", "Lunch?"] };
        assert_eq!(delivered(&group, 3), order, "{guarantee:?}");
    }
}

/// n1 crashes before its message is durable. No other server has seen the message, so the next one may reuse
/// its ID.
#[test]
fn a_crash_takes_back_only_what_nobody_has_seen() {
    for guarantee in ALL {
        let mut group = group(guarantee);
        group.slow_disk(1);
        broadcast(&mut group, 1, 1, "Lunch?");
        assert!(group.network.is_empty() && group.answers.is_empty(), "they wait for the disk");
        // A record holds back only the outputs that follow it, so it must precede all outputs of the step.
        let effects = &group.told.last().expect("a step").effects;
        let record = effects.iter().position(|effect| matches!(effect, Effect::Persist(_)));
        assert!(record < effects.iter().position(Effect::is_output), "{guarantee:?}: {effects:?}");
        group.crash(1);
        group.restart(1);
        broadcast(&mut group, 1, 2, "Dinner?");
        group.sync(1);
        group.deliver();
        for id in 1..=3 {
            assert_eq!(delivered(&group, id), ["Dinner?"], "{guarantee:?}");
            assert_eq!(group.node(id).log().messages[0].dot(), message_id(1, 1));
        }
    }
}

/// Messages are passed on in an order in which each can be delivered at once. So a lagging server needs no
/// buffer space.
#[test]
fn a_long_backlog_arrives_causes_first() {
    let mut group: Group =
        Cluster::with(Config { most_waiting: 1, ..config(Guarantee::Causal) }, 3, |_| Ok(()));
    group.isolate(3);
    for number in 1..=100 {
        broadcast(&mut group, 2, number, "ping");
        group.deliver();
        broadcast(&mut group, 1, number, "pong");
        group.deliver();
    }
    group.heal();
    exchange(&mut group, 3);
    assert_eq!(delivered(&group, 3), delivered(&group, 1));
}

/// A server was down while many messages were sent. It is up again, and in each interval in which it says
/// what it has, more come than fit into one packet. It has all at the end of the first interval, and is not
/// sent each message by every member.
#[test]
fn a_server_that_was_down_catches_up_under_load() {
    for guarantee in [Guarantee::Reliable, Guarantee::Fifo, Guarantee::Causal] {
        let mut group = group(guarantee);
        let mut sent = 0;
        let mut broadcast_many = |group: &mut Group| {
            for _ in 0..200 {
                sent += 1;
                broadcast(group, 1 + sent as u32 % 2, sent, "ping");
                group.deliver();
            }
        };
        group.crash(3);
        (0..5).for_each(|_| broadcast_many(&mut group));
        group.restart(3);
        for _ in 0..3 {
            broadcast_many(&mut group);
            (1..=3).for_each(|id| exchange(&mut group, id));
            assert_eq!(group.node(3).log().names, group.node(1).log().names, "{guarantee:?}");
        }
        let passed_on = group.events().into_iter().map(|(_, event)| match event {
            BroadcastEvent::PassedOn { messages, .. } => messages,
            _ => 0,
        });
        let passed_on: u64 = passed_on.sum();
        // n3 missed 1,000 messages. If both other servers relayed all of them, the count would be at least
        // 2,000.
        assert!((1_000..1_500).contains(&passed_on), "{guarantee:?}: {passed_on} messages were passed on");
    }
}

#[test]
fn what_no_member_can_have_sent_is_refused() {
    let message = |from: u64, clock: &[(u64, u64)]| CausalMessage {
        from: ProcessId(from),
        clock: VersionVector::of(clock.iter().map(|(process, counter)| (ProcessId(*process), *counter)))
            .expect("low numbers"),
        body: "nonsense".to_owned(),
    };
    // Each case has the node that sends the packet, and the message in it.
    let cases = [
        (2, message(9, &[(9, 1)])),
        (9, message(2, &[(2, 1)])),
        (2, message(2, &[(3, 1)])),
        (2, message(1, &[(1, 1)])),
    ];
    for guarantee in ALL {
        let mut reasons = Vec::new();
        for (from, message) in &cases {
            let mut group = group(guarantee);
            group.hand(*from, 1, BroadcastMessage::Messages(vec![message.clone()]));
            assert!(delivered(&group, 1).is_empty(), "{message:?}");
            let events = group.events();
            let refused = events.iter().find_map(|(_, event)| match event {
                BroadcastEvent::Refused { why, .. } => Some(why),
                _ => None,
            });
            reasons.push(refused.expect("the message is refused").to_string());
        }
        insta::allow_duplicates! {
            assert_snapshot!(reasons.join("\n"), @"
            p9 is not a member
            p9 is not a member
            the clock of a message from p2 does not count that message
            p1.1 names two different events: p1 is used twice, or lost its state
            ");
        }
    }
}

/// Tests the invariant monitor with a falsified step: the server writes a different message from the
/// requested one, or answers without writing any.
#[test]
fn the_watch_holds_a_sender_to_its_request() {
    let mut group = group(Guarantee::Reliable);
    broadcast(&mut group, 1, 1, "Lunch?");
    let nodes = [Some(group.node(1).clone())];
    let asked =
        group.steps.iter().find(|step| matches!(step.what, StepKind::Handled { .. })).expect("the call");
    let mut violations = Vec::new();
    for body in [Some("Dinner?"), None] {
        let mut step = asked.clone();
        let StepKind::Handled { effects, .. } = &mut step.what else { unreachable!() };
        effects.to_mut().retain_mut(|effect| match effect {
            Effect::Persist(message) => body.map(|body| message.body = body.into()).is_some(),
            _ => true,
        });
        let found =
            Watch::default().observe(&step, Nodes::new(&nodes)).expect_err("the request is not followed");
        violations.push(found.to_string());
    }
    assert_snapshot!(violations.join("\n"), @"
    Integrity violated: n1 sent a message as p1.1 that no client requested
    Integrity violated: n1 told a client that it sent its message as p1.1, but did not
    ");
}

#[test]
fn settings_that_make_no_sense_are_refused() {
    let good = config(Guarantee::Causal);
    good.validate().expect("the usual settings");
    let cases = [
        Config { members: vec![], ..good.clone() },
        Config { members: vec![NodeId(1), NodeId(2), NodeId(1)], ..good.clone() },
        Config { exchange_interval: std::time::Duration::ZERO, ..good.clone() },
        Config { most_waiting: 0, ..good },
    ];
    let mut messages = Vec::new();
    for config in cases {
        messages.push(config.validate().unwrap_err().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    there must be at least one member
    n1 is listed twice
    exchange_interval must be above 0
    most_waiting must be at least 1
    ");
}

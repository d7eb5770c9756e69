//! Turns the steps of correct nodes into the actions that `tla/bracha/BrachaTrace.tla` follows.
use serde_json::{Value as Json, json};
use synod_byzantine::bracha::{BrachaEvent, BrachaMessage, Config, Log, Name, Record, View};
use synod_protocol::{Answer, Effect, Input};

use super::{Bracha, BrachaNode};
use crate::conform::{Conforms, Context, Judge, NodeStep, audit::short_json};

impl Conforms for Bracha {
    const SPEC: &'static str = "bracha/Bracha";
    const LIARS: Option<&'static str> = Some("Liar");

    /// The spec has neither windows nor timers, so it follows nodes with any settings.
    fn unsupported_reason(_: &Config, _: u32) -> Option<&'static str> {
        None
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, BrachaNode>) -> Vec<(usize, Json)> {
        let action = |(at, action, event): (usize, &str, &BrachaEvent<u64>)| {
            let (Name { sender, number }, value) = subject(event)?;
            // Values are strings, because TLC's numbers have only 32 bits.
            let claim = json!({ "sender": sender.to_string(), "number": number, "value": value.to_string() });
            Some((at, json!({ "action": action, "claim": claim })))
        };
        step.events().filter_map(action).collect()
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!(view)
    }

    fn on_disk(log: &Log<u64>) -> Json {
        Self::post_state(&View {
            echoed: log.echoed.count(),
            ready: log.ready.count(),
            delivered: log.delivered.count(),
        })
    }

    fn judge() -> Option<Box<dyn Judge<BrachaNode>>> {
        Some(Box::new(Contents))
    }
}

fn subject(event: &BrachaEvent<u64>) -> Option<(Name, u64)> {
    match event {
        BrachaEvent::Broadcast { name, value }
        | BrachaEvent::Echoed { name, value }
        | BrachaEvent::Ready { name, value }
        | BrachaEvent::Delivered { name, value } => Some((*name, *value)),
        BrachaEvent::Ignored { .. } => None,
    }
}

/// The spec reads only events. This checks that records match their events, and that outputs match the log.
struct Contents;

impl Judge<BrachaNode> for Contents {
    fn effect(&mut self, at: &Context<'_, BrachaNode>, effect: &Effect<BrachaNode>) -> Result<(), String> {
        let log = at.disk;
        let is_right = match effect {
            Effect::Event(BrachaEvent::Broadcast { value, .. }) => {
                matches!(at.input, Some(Input::Request(_, asked)) if asked == value)
            }
            Effect::Persist(
                Record::Echoed(name, value) | Record::Ready(name, value) | Record::Delivered(name, value),
            ) => at.action.and_then(subject) == Some((*name, *value)),
            Effect::Send(_, BrachaMessage::Send { number, value }) => {
                log.echoed.get(Name { sender: at.node, number: *number }) == Some(value)
            }
            Effect::Send(_, BrachaMessage::Echo { name, value }) => log.echoed.get(*name) == Some(value),
            Effect::Send(_, BrachaMessage::Ready { name, value }) => log.ready.get(*name) == Some(value),
            Effect::Reply(caller, Answer::Done(name)) => log
                .delivered
                .get(*name)
                .is_some_and(|value| at.asked(caller.client, caller.number).contains(value)),
            _ => true,
        };
        if is_right {
            Ok(())
        } else {
            Err(format!("has the effect {}, which its input and its log do not justify", short_json(effect)))
        }
    }
}

//! Turns the steps of correct replicas into actions of `tla/pbft/PbftTrace.tla`.
//!
//! Each action lists the votes and view changes that it sends. What a step sends before its first event goes
//! into the placeholder action `Look`. The spec numbers the replicas from 0, and writes the digest of the
//! empty batch as `Null`.
use serde_json::{Value as Json, json};
use synod_byzantine::pbft::{self, Config, Event, Message, Phase, Record, Signed, View, ViewChange, Vote};
use synod_kv::Store;
use synod_protocol::{Effect, Shared};

use super::{Pbft, PbftNode};
use crate::conform::{Conforms, NodeStep, names};

impl Conforms for Pbft {
    const SPEC: &'static str = "pbft/Pbft";
    const LIARS: Option<&'static str> = Some("Byzantine");

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(_: &Config, _: u32) -> Option<&'static str> {
        None
    }

    fn constants(config: &Config, _: u32) -> Vec<(&'static str, Json)> {
        let seats = names(config.replicas).into_iter().zip(0..);
        vec![
            ("Seats", seats.map(|(server, seat)| json!({ "server": server, "seat": seat })).collect()),
            ("Quorum", json!(config.quorum())),
            ("Window", json!(config.window)),
            ("Null", json!(format!("{:?}", pbft::digest::<Store>(&Shared::new(Vec::new()))))),
        ]
    }

    /// An action takes its arguments from its record, because that is what the replica acts on later.
    fn actions(step: &NodeStep<'_, PbftNode>) -> Vec<(usize, Json)> {
        let mut actions = vec![(0, json!({ "action": "Look" }))];
        for (at, effect) in step.effects.iter().enumerate() {
            if let Effect::Event(event) = effect
                && let Some(name) = synod_protocol::Event::action(event)
            {
                actions.push((at, json!({ "action": name })));
            }
            let Some((_, action)) = actions.last_mut() else { continue };
            match effect {
                Effect::Event(Event::Checkpointed { seq, digest } | Event::Installed { seq, digest, .. }) => {
                    action["vote"] =
                        proposal(Vote { phase: Phase::Checkpoint, view: 0, seq: *seq, digest: *digest });
                }
                Effect::Persist(record) => add_arguments(action, record),
                Effect::Send(_, Message::Vote(vote) | Message::PrePrepare(vote, _)) => {
                    let mut sent = proposal(vote.body);
                    sent["phase"] = json!(format!("{:?}", vote.body.phase));
                    sent["from"] = json!(step.node.to_string());
                    insert(&mut action["votes"], sent);
                }
                Effect::Send(_, Message::ViewChange(sent)) => insert(&mut action["asks"], change(sent)),
                _ => {}
            }
        }
        // The first action has what the step sent again before any event.
        actions.retain(|(_, action)| *action != json!({ "action": "Look" }));
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "view": view.view, "changing": view.is_changing, "low": view.stable })
    }
}

fn add_arguments(action: &mut Json, record: &Record<Store>) {
    match record {
        Record::Accepted(vote, _) => action["vote"] = proposal(vote.body),
        Record::Prepared(certificate) | Record::Stable(certificate) => {
            action["vote"] = proposal(certificate.vote)
        }
        Record::Committed(decided) => action["vote"] = proposal(decided.certificate.vote),
        Record::Checkpointed(..) => {}
        Record::LeftFor(view) => action["view"] = json!(view),
        Record::Entered(new_view) => {
            action["view"] = json!(new_view.body.view);
            action["changes"] = set(new_view.body.view_changes.iter().map(|it| change(it)));
            action["carried"] = set(new_view.body.pre_prepares.iter().map(|it| proposal(it.body)));
        }
    }
}

fn proposal(Vote { view, seq, digest, .. }: Vote) -> Json {
    json!({ "view": view, "seq": seq, "digest": format!("{digest:?}") })
}

fn change(Signed { signer, body, .. }: &Signed<ViewChange<Store>>) -> Json {
    let stable = body.stable.as_ref().map_or(0, |stable| stable.vote.seq);
    let prepared = set(body.prepared.iter().map(|it| proposal(it.certificate.vote)));
    json!({ "view": body.view, "from": signer.to_string(), "stable": stable, "prepared": prepared })
}

fn set(items: impl Iterator<Item = Json>) -> Json {
    json!({ "$set": Vec::from_iter(items) })
}

fn insert(set: &mut Json, item: Json) {
    match set["$set"].as_array_mut() {
        Some(items) if items.contains(&item) => {}
        Some(items) => items.push(item),
        None => set["$set"] = json!([item]),
    }
}

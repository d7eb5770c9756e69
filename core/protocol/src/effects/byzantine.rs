//! The part of [`Effects`] that signs statements and executes the plan of the [`Liars`].
//!
//! A Byzantine node runs the correct code, and the plan's rules then change or
//! withhold its messages. It may also have a twin: a second copy with the same identity. The harness
//! addresses each copy by an id of its own, called its place, while nodes see only identities.
use alloc::{boxed::Box, sync::Arc, vec::Vec};
use core::{hash::Hasher, mem};

use super::{Effect, Effects, Input};
use crate::{
    Caller, Digest, Keys, Message, Node, NodeId, Signature,
    liars::{Change, Liars, Mutation},
};

/// A plan, with the messages that each Byzantine node has seen.
#[derive(Clone, Debug)]
pub(super) struct Lying<M> {
    plan: Liars,
    /// The last messages that the node at each place sent or received, oldest first.
    seen: Vec<Vec<M>>,
}

/// For nodes.
impl<N: Node> Effects<N> {
    /// Signs a statement in this node's name. The statement should begin with its purpose, such as
    /// `b"prepare"`, so that a signature for one purpose is useless for another.
    ///
    /// # Panics
    /// The harness has not [said](Effects::set_place) which node takes the step.
    pub fn sign(&self, statement: &[u8]) -> Signature {
        assert!(self.place.0 > 0, "a node signs, and the harness has not called `Effects::set_place`");
        Signature::new(self.keys.as_deref(), self.identity(self.place), statement)
    }

    /// Returns whether `signer` has signed exactly this statement.
    pub fn verifies(&self, signer: NodeId, statement: &[u8], signature: &Signature) -> bool {
        signature.verifies(self.keys.as_deref(), signer, statement)
    }
}

/// For harnesses.
impl<N: Node> Effects<N> {
    /// Sets the node that takes the following steps. [`boot`](Effects::boot) does this too.
    #[inline]
    pub fn set_place(&mut self, place: NodeId) {
        self.place = place;
    }

    /// Gives a real node its keys. From then on, it refuses simulated signatures.
    pub fn set_keys(&mut self, keys: Arc<dyn Keys>) {
        self.keys = Some(keys);
    }

    /// Applies a plan of Byzantine faults to later steps. The harness addresses each copy of a node, while
    /// its peers see one id.
    pub fn set_liars(&mut self, plan: &Liars) {
        self.lying = (!plan.is_empty()).then(|| Box::new(Lying { plan: plan.clone(), seen: Vec::new() }));
    }

    #[inline]
    pub(super) fn identity(&self, place: NodeId) -> NodeId {
        self.lying.as_ref().map_or(place, |lying| lying.plan.identity(place))
    }

    #[inline]
    pub(super) fn follow_plan(&mut self, input: Option<&Input<N>>) {
        if self.lying.is_some() {
            self.rewrite(input);
        }
    }

    /// Replaces each send of the step by the sends that the plan makes of it.
    #[cold]
    #[inline(never)]
    fn rewrite(&mut self, input: Option<&Input<N>>) {
        let Some(Lying { plan, seen }) = self.lying.as_deref_mut() else { return };
        let own_place = self.place;
        let me = plan.identity(self.place);

        // Keep as many messages of earlier steps as this node's rules need, and add the one that it received.
        if seen.len() <= own_place.0 as usize {
            seen.resize(own_place.0 as usize + 1, Vec::new());
        }
        let seen = &mut seen[own_place.0 as usize];
        let history_length = history_length(plan, me);
        seen.drain(..seen.len().saturating_sub(history_length.unwrap_or(0)));
        if history_length.is_some()
            && let Some(Input::Message(_, message)) = input
        {
            seen.push(message.clone());
        }

        let early = mem::take(&mut self.early);
        for (number, effect) in mem::take(&mut self.list).into_iter().enumerate() {
            let (to, message) = match effect {
                Effect::Send(to, message) => (to, message),
                // The node saw its identity in `via`, but the harness expects the place that the client
                // called.
                Effect::Reply(caller, answer) if caller.via == me => {
                    self.list.push(Effect::Reply(Caller { via: own_place, ..caller }, answer));
                    continue;
                }
                effect => {
                    self.list.push(effect);
                    continue;
                }
            };

            // A broadcast repeats one message for each receiver, and is remembered only once.
            if history_length.is_some() && seen.last() != Some(&message) {
                seen.push(message.clone());
            }
            let Some(message) = apply_rule(plan, me, to, message, seen) else { continue };

            // A receiver with a twin has two places, and the plan says which of them hear this sender now.
            for place in plan.receivers(own_place, to, self.now).into_iter().flatten() {
                if early.contains(&number) {
                    self.early.push(self.list.len());
                }
                self.list.push(Effect::Send(place, message.clone()));
            }
        }
    }
}

/// Returns the message as the plan changes it, or `None` if the plan withholds it.
#[expect(clippy::ptr_arg, reason = "the mutator downcasts the earlier messages to a `Vec`")]
fn apply_rule<M: Message>(plan: &Liars, from: NodeId, to: NodeId, message: M, seen: &Vec<M>) -> Option<M> {
    let Some(rule) = find_rule(plan, from, to, message.kind(), &|digest| message.hash(digest)) else {
        return Some(message);
    };
    if rule.change == Change::Silence {
        return None;
    }

    // If the mutator finds nothing to change, the original is sent.
    let mutated = plan.mutator.0.and_then(|mutate| mutate(rule, &message, seen));
    Some(mutated.and_then(|mutated| mutated.downcast().ok()).map_or(message, |mutated| *mutated))
}

/// Returns how many messages of earlier steps the rules of this node need; `None` if no rule looks at other
/// messages.
fn history_length(plan: &Liars, me: NodeId) -> Option<usize> {
    let needs = |rule: &Mutation| match rule.change {
        Change::COMPOSE if rule.liar == me => Some(usize::MAX),
        Change::Earlier { remembers } if rule.liar == me => Some(remembers.into()),
        _ => None,
    };
    plan.mutations.iter().filter_map(needs).max()
}

/// Finds the rule that applies to a message. The choice depends on content and not on a count, so that it
/// stays the same when a run is shrunk, and adds nothing to the states of the model checker.
fn find_rule<'a>(
    plan: &'a Liars,
    from: NodeId,
    to: NodeId,
    kind: &str,
    content: &dyn Fn(&mut Digest),
) -> Option<&'a Mutation> {
    plan.mutations.iter().find(|rule| {
        let is_chosen = || {
            let mut digest = Digest::new(rule.seed);
            content(&mut digest);
            digest.finish().is_multiple_of(rule.one_in.into())
        };
        (rule.liar == from && to != from && rule.to.contains(&to))
            && rule.kind.as_ref().is_none_or(|only| only == kind)
            && (rule.one_in <= 1 || is_chosen())
    })
}

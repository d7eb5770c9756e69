//! A Byzantine node that composes PBFT's messages from the signed parts that it has seen, and from its own
//! signature.
//!
//! Each part of a message is usually valid, so that most messages pass all but one of the receiver's checks.
use synod_byzantine::pbft::{
    Batch, Certificate, Certified, Message, NewView, Phase, Request, Signed, Statement, ViewChange, Vote,
    digest, pre_prepares,
};
use synod_kv::Store;
use synod_protocol::{NodeId, Shared, Signature};
use synod_simulator::Draws;

use crate::Parts;

/// A message is made from this many of the latest messages, and as many from some earlier time. So its cost
/// does not grow with the run.
const HISTORY_WINDOW: usize = 400;

type Change = Shared<Signed<ViewChange<Store>>>;

/// Returns a replacement for `original`, the message that correct code would send, or `None` to leave it
/// alone. A quarter of the Byzantine nodes censor clients. The others replace messages at a fixed rate, using
/// those that they have sent or received (`seen`).
pub(super) fn composed(parts: Parts<'_, Message<Store>>) -> Option<Message<Store>> {
    let Parts { liar, original, seen, sign, mut strategy, mut draws, .. } = parts;
    let censors = strategy.chance(0.25);
    let rate = *strategy.pick(&[0.02, 0.1, 0.3])?;
    let should_replace =
        if censors { matches!(original, Message::PrePrepare(..)) } else { draws.chance(rate) };
    if !should_replace {
        return None;
    }
    let (earlier, latest) = seen.split_at(seen.len().saturating_sub(HISTORY_WINDOW));
    let earlier = &earlier[draws.below(earlier.len().max(1) as u64) as usize..];
    let mut liar = Liar { id: liar, sign, draws, known: SignedParts::default() };
    if let (true, Message::PrePrepare(vote, batch)) = (censors, original) {
        // The primary leaves out the clients with even numbers, and serves the others.
        let served = batch.iter().filter(|request| request.body.client.0 % 2 == 1).cloned();
        return Some(liar.pre_prepare(vote.body, served.collect()));
    }
    earlier.iter().take(HISTORY_WINDOW).chain(latest).for_each(|message| liar.known.add(message));
    liar.any_message(original)
}

/// The signed parts of some messages, oldest first.
#[derive(Default)]
struct SignedParts<'a> {
    requests: Vec<&'a Signed<Request<Store>>>,
    batches: Vec<(Vote, &'a Batch<Store>)>,
    /// Each vote, with its signer and signature.
    votes: Vec<(Vote, NodeId, &'a Signature)>,
    changes: Vec<&'a Change>,
}

impl<'a> SignedParts<'a> {
    fn add(&mut self, message: &'a Message<Store>) {
        match message {
            Message::Request(request) => self.requests.push(request),
            Message::PrePrepare(vote, batch) => {
                self.requests.extend(batch.iter());
                self.batches.push((vote.body, batch));
                self.votes.push((vote.body, vote.signer, &vote.signature));
            }
            Message::Vote(vote) => self.votes.push((vote.body, vote.signer, &vote.signature)),
            Message::Decided(Certified { certificate, .. }) | Message::Stable(certificate) => {
                self.votes.extend(certificate.signatures.iter().map(|(by, it)| (certificate.vote, *by, it)));
            }
            Message::ViewChange(change) => self.changes.push(change),
            Message::NewView(new_view) => self.changes.extend(&new_view.body.view_changes),
            Message::Reply(_) | Message::Status(_) | Message::Fetch { .. } | Message::Piece(_) => {}
        }
    }
}

struct Liar<'a> {
    id: NodeId,
    sign: &'a dyn Fn(&[u8]) -> Signature,
    draws: Draws,
    known: SignedParts<'a>,
}

/// Usually picks one of the last few parts, because receivers ignore old ones.
fn recent<T: Copy>(parts: &[T], draws: &mut Draws) -> Option<T> {
    let among = if draws.chance(0.8) { 3 } else { parts.len() };
    draws.pick(&parts[parts.len().saturating_sub(among)..]).copied()
}

impl Liar<'_> {
    /// Builds a message of a random kind. A `NewView` or a `PrePrepare` is more likely to be replaced by one
    /// of its own kind. Returns `None` if the needed parts are unknown.
    fn any_message(&mut self, original: &Message<Store>) -> Option<Message<Store>> {
        let last = self.known.batches.last()?.0;
        let view = self.known.changes.iter().map(|it| it.body.view).fold(last.view, u64::max);
        Some(match (self.draws.below(8), original) {
            (0..=4, Message::NewView(it)) => Message::NewView(Shared::new(self.signed(it.body.clone()))),
            (0, _) => Message::Request(recent(&self.known.requests, &mut self.draws)?.clone()),
            (1, _) | (2..=4, Message::PrePrepare(..)) => {
                let seq = last.seq + self.draws.below(3);
                let batch = (0..self.draws.below(3))
                    .filter_map(|_| recent(&self.known.requests, &mut self.draws).cloned())
                    .collect();
                self.pre_prepare(Vote { seq, ..last }, batch)
            }
            (2, _) => Message::Decided(self.certified(Phase::Commit)?),
            (3, _) => Message::Stable(self.checkpoint()?),
            (4, _) => {
                let view = view + self.draws.below(3);
                Message::ViewChange(self.view_change(view))
            }
            _ => self.new_view(view),
        })
    }

    fn signed<T: Statement>(&self, body: T) -> Signed<T> {
        Signed { signer: self.id, signature: (self.sign)(&body.hash().0), body }
    }

    fn pre_prepare(&self, vote: Vote, requests: Vec<Signed<Request<Store>>>) -> Message<Store> {
        let batch = Shared::new(requests);
        Message::PrePrepare(self.signed(Vote { digest: digest(&batch), ..vote }), batch)
    }

    /// Sorts the parts of a proof by their signers, and sometimes drops some of them or puts the Byzantine
    /// node's own in their place.
    fn proof<T: Clone>(&mut self, mut parts: Vec<T>, own: T, signer: fn(&T) -> NodeId) -> Vec<T> {
        parts.insert(0, own.clone());
        parts.sort_by_key(signer);
        parts.dedup_by_key(|part| signer(part));
        if self.draws.chance(0.4) {
            self.draws.shuffle(&mut parts);
            parts.truncate(self.draws.below(parts.len() as u64) as usize);
            // Three copies of the Byzantine node's own part may fool a receiver that counts parts instead of
            // distinct signers.
            parts.extend(vec![own; self.draws.below(2) as usize * 3]);
            parts.sort_by_key(signer);
        }
        parts
    }

    /// Builds a certificate from the known signatures on `vote` and the Byzantine node's own. It may fall
    /// short of a quorum.
    fn certificate(&mut self, vote: Vote) -> Certificate {
        let cast = self.known.votes.iter().filter(|it| it.0 == vote).map(|it| (it.1, it.2.clone())).collect();
        let own = (self.id, self.signed(vote).signature);
        Certificate { vote, signatures: self.proof(cast, own, |it| it.0) }
    }

    fn certified(&mut self, phase: Phase) -> Option<Certified<Store>> {
        let (vote, batch) = recent(&self.known.batches, &mut self.draws)?;
        Some(Certified { certificate: self.certificate(Vote { phase, ..vote }), batch: batch.clone() })
    }

    fn checkpoint(&mut self) -> Option<Certificate> {
        let votes: Vec<Vote> =
            self.known.votes.iter().map(|it| it.0).filter(|it| it.phase == Phase::Checkpoint).collect();
        let vote = recent(&votes, &mut self.draws)?;
        Some(self.certificate(vote))
    }

    fn view_change(&mut self, view: u64) -> Change {
        let stable = self.checkpoint().filter(|_| self.draws.chance(0.5));
        let prepared = self.certified(Phase::Prepare).filter(|_| self.draws.chance(0.5));
        Shared::new(self.signed(ViewChange { view, stable, prepared: Vec::from_iter(prepared) }))
    }

    /// Claims the latest view or a later one, with the view changes of some view that the Byzantine node has
    /// seen.
    fn new_view(&mut self, latest: u64) -> Message<Store> {
        let view = latest + if self.draws.chance(0.4) { 0 } else { self.draws.below(8) };
        let asked = recent(&self.known.changes, &mut self.draws).map_or(view, |it| it.body.view);
        let changes =
            self.known.changes.iter().filter(|it| it.body.view == asked).map(|it| (*it).clone()).collect();
        let own = self.view_change(asked);
        let view_changes = self.proof(changes, own, |it| it.signer);
        let votes = pre_prepares(view, &view_changes).map(|vote| self.signed(vote));
        // One time in ten, the first pre-prepare that the new view must carry over is left out.
        let pre_prepares = votes.skip(usize::from(self.draws.clone().chance(0.1))).collect();
        Message::NewView(Shared::new(self.signed(NewView { view, view_changes, pre_prepares })))
    }
}

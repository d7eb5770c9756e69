//! The traces in Jaeger. They show the phases of a batch and a view change as the primary sees them.
use std::collections::BTreeMap;

use synod_byzantine::pbft::{Batch, Event, Invalid, Message, Phase, Record, Timer, View};
use synod_kv::{Command, Store};
use synod_protocol::{Effect, Input, NodeId, Place, Step, StepKind, Time};
use synod_telemetry::{LeadershipChange, Milestone, Narrator, Round, TraceKey, Verdict};

use super::PbftNode;

const NEW_VIEW: &str = "new view";

#[derive(Debug, Default)]
pub(super) struct PbftNarrator {
    /// No step shows the number of replicas, but the gateway that signs each request is the node after them.
    replicas: u32,
    /// The primary of the latest view that is known to have begun.
    primary: Option<(u64, NodeId)>,
    /// For each receiver and sender, the view that the latest view change asks for, and when it arrived.
    changes: BTreeMap<(NodeId, NodeId), (u64, Time)>,
    /// The batches that each primary has not committed, by their numbers.
    open: BTreeMap<(NodeId, u64), OpenBatch>,
    /// The phases that the latest step has finished.
    ended: Vec<Round>,
}

#[derive(Debug)]
struct OpenBatch {
    primary: NodeId,
    calls: Vec<TraceKey>,
    /// The start of the present phase.
    since: Time,
    /// When each replica's first vote of each phase reached the primary.
    arrivals: BTreeMap<(Phase, NodeId), Time>,
}

fn calls(batch: &Batch<Store>) -> Vec<TraceKey> {
    batch.iter().map(|it| TraceKey::call(it.body.client, it.body.number)).collect()
}

fn view_change(node: NodeId, view: u64) -> TraceKey {
    TraceKey::attempt(node, format!("view change view={view} {node}"))
}

impl PbftNarrator {
    /// Queues the finished phase `what` for export. `primary_id` is the primary, and `votes` has the arrival
    /// time of each counted vote.
    fn end_round(
        &mut self,
        what: &'static str,
        since: Time,
        primary_id: NodeId,
        votes: &BTreeMap<NodeId, Time>,
        calls: Vec<TraceKey>,
    ) {
        let last = votes.keys().fold(self.replicas, |last, voter| last.max(voter.0));
        let others = (1..=last).map(NodeId).filter(|voter| *voter != primary_id);
        self.ended.push(
            Round::new(what, since, others.map(|it| (it, votes.get(&it).copied())).collect(), calls)
                .with_own_vote_at(votes.get(&primary_id).copied().unwrap_or(since)),
        );
    }

    fn note_view_change(&mut self, node: NodeId, by: NodeId, view: u64, now: Time) {
        if self.changes.get(&(node, by)).is_none_or(|known| known.0 < view) {
            self.changes.insert((node, by), (view, now));
        }
    }

    /// Starts timing a batch, keyed by node and sequence number. An empty batch is skipped, because it
    /// belongs to no call's trace.
    fn begin(&mut self, slot: (NodeId, u64), primary: NodeId, batch: &Batch<Store>, since: Time) {
        let open = OpenBatch { primary, calls: calls(batch), since, arrivals: BTreeMap::new() };
        self.open.extend((!batch.is_empty()).then_some((slot, open)));
    }

    /// Starts or ends phases for a record that `node` persists. `leads` says that the step proposes a batch
    /// or a new view. The signer differs from `node` if that is the second copy of a Byzantine replica.
    fn on_record(&mut self, node: NodeId, record: &Record<Store>, leads: bool, now: Time) {
        let (what, certificate) = match record {
            Record::Prepared(certificate) => ("prepare", certificate),
            Record::Committed(decided) => ("commit", &decided.certificate),
            Record::Accepted(vote, batch) => {
                self.replicas = batch.first().map_or(self.replicas, |it| it.signer.0.saturating_sub(1));
                self.primary = Some((vote.body.view, vote.signer));
                if leads {
                    self.ended.push(Round::new("pre-prepare", now, Vec::new(), calls(batch)));
                    self.begin((node, vote.body.seq), vote.signer, batch, now);
                }
                return;
            }
            Record::Entered(new) => {
                self.primary = Some((new.body.view, new.signer));
                self.open.retain(|(at, _), _| *at != node);
                let arrival_time = |voter| {
                    self.changes.get(&(node, voter)).filter(|it| it.0 == new.body.view).map_or(now, |it| it.1)
                };
                let votes: BTreeMap<_, _> =
                    new.body.view_changes.iter().map(|it| (it.signer, arrival_time(it.signer))).collect();
                if leads {
                    self.end_round(
                        "view change",
                        votes.values().fold(now, |a, b| a.min(*b)),
                        new.signer,
                        &votes,
                        Vec::new(),
                    );
                    self.ended.push(Round::announcement(NEW_VIEW, now));
                    // The batches that the new view carries over are prepared and committed again, so their
                    // timing starts anew.
                    for it in new.body.view_changes.iter().flat_map(|change| &change.body.prepared) {
                        let vote = it.certificate.vote;
                        if new
                            .body
                            .pre_prepares
                            .iter()
                            .any(|it| (it.body.seq, it.body.digest) == (vote.seq, vote.digest))
                        {
                            self.begin((node, vote.seq), new.signer, &it.batch, now);
                        }
                    }
                }
                return;
            }
            _ => return,
        };
        let phase = certificate.vote.phase;
        let slot = (node, certificate.vote.seq);
        let Some(open) = self.open.remove(&slot) else { return };
        let arrival_time = |voter| open.arrivals.get(&(phase, voter)).map_or(now, |at| open.since.max(*at));
        let votes = certificate.signatures.iter().map(|(voter, _)| (*voter, arrival_time(*voter))).collect();
        self.end_round(what, open.since, open.primary, &votes, open.calls.clone());
        // The end of the prepare phase starts the commit phase.
        self.open.extend((phase == Phase::Prepare).then_some((slot, OpenBatch { since: now, ..open })));
    }
}

impl Narrator<PbftNode> for PbftNarrator {
    crate::narrates!(super::Pbft);

    fn watch(&mut self, step: &Step<'_, PbftNode>) {
        self.ended.clear();
        let (Place::Node(node), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return;
        };
        let mut leads = false;
        match &**input {
            Input::Message(_, Message::Vote(vote)) => {
                if let Some(open) = self.open.get_mut(&(node, vote.body.seq)) {
                    open.arrivals.entry((vote.body.phase, vote.signer)).or_insert(step.at);
                }
            }
            Input::Message(from, Message::ViewChange(change)) => {
                self.note_view_change(node, *from, change.body.view, step.at)
            }
            _ => {}
        }
        for effect in effects.iter() {
            match effect {
                Effect::Event(Event::LeftFor { view, .. }) => {
                    self.note_view_change(node, node, *view, step.at)
                }
                Effect::Event(it) => {
                    leads = matches!(it, Event::Proposed { .. } | Event::Entered { as_primary: true, .. })
                }
                Effect::Persist(record) => self.on_record(node, record, leads, step.at),
                _ => {}
            }
        }
    }

    fn rounds(&mut self) -> Vec<Round> {
        std::mem::take(&mut self.ended)
    }

    fn carried_call(&self, message: &Message<Store>) -> Option<TraceKey> {
        let Message::Request(request) = message else { return None };
        Some(TraceKey::call(request.body.client, request.body.number))
    }

    fn leader(&self, view: &View) -> Option<NodeId> {
        let (known, primary) = self.primary.unwrap_or((0, NodeId(1)));
        (known == view.view && !view.is_changing).then_some(primary)
    }

    fn turn(&mut self, node: NodeId, event: &Event) -> Option<LeadershipChange> {
        match event {
            Event::LeftFor { timed_out: true, .. } => Some(LeadershipChange::Misses {
                leader: self.primary.map_or(NodeId(1), |(_, primary)| primary),
            }),
            Event::Entered { as_primary: true, .. } => LeadershipChange::of(node, event.describe()),
            Event::Entered { .. } => Some(LeadershipChange::Resigns { why: "enters a later view" }),
            _ => None,
        }
    }

    fn milestones(&mut self, node: NodeId, event: &Event) -> Vec<Milestone> {
        match *event {
            Event::Entered { view, .. } => vec![Milestone::end(view_change(node, view), "entered")],
            _ => Vec::new(),
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        effects: &[Effect<PbftNode>],
        view: &View,
    ) -> Option<TraceKey> {
        match timer {
            Timer::View => Some(view_change(node, view.view)),
            Timer::Status => Some(TraceKey::background(node, format!("status {node}"))),
            Timer::Retry(client) => effects.iter().find_map(|effect| match effect {
                Effect::Send(_, Message::Request(request)) => {
                    Some(TraceKey::call(client, request.body.number))
                }
                _ => None,
            }),
        }
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &Message<Store>) -> Vec<TraceKey> {
        match message {
            Message::PrePrepare(_, batch) => calls(batch),
            _ => Vec::from_iter(self.carried_call(message)),
        }
    }

    fn request_span_name(&self, message: &Message<Store>) -> Option<&'static str> {
        match message {
            Message::Request(_) => Some("request"),
            Message::PrePrepare(..) => Some("pre-prepare"),
            Message::NewView(_) => Some(NEW_VIEW),
            _ => None,
        }
    }

    /// Gives a short reason for an ignored message, because the event's description is too long for a span.
    fn verdict(&mut self, _: NodeId, event: &Event) -> Option<Verdict> {
        let Event::Ignored { why, .. } = event else { return Verdict::of(event.describe()) };
        Some(Verdict::no(match why {
            Invalid::FutureView | Invalid::OutsideWindow => "is behind",
            Invalid::Equivocation => "has another batch",
            _ => "finds it invalid",
        }))
    }

    fn request_title(&self, command: &Command) -> String {
        command.to_string()
    }
}

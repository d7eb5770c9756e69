//! Condenses each request and its reply into one span, for the short summary traces of a simulated run.
//!
//! The input, [`MessageTraces`], has a span for every packet and for every step of a node. An [`Exchange`]
//! follows four of them, and becomes one [`SummaryRow`] (a span of the summary) under the receiver's service:
//!
//! ```text
//! request packet -> receiver's step -> reply packet -> sender's step
//! ```
//!
//! The algorithm supplies the texts in `summary_input`: the kind of each request, such as `vote`, and the
//! label of each reply, such as `no: voted for n2`.
use synod_protocol::{Loss, Time};

use super::{MessageTraces, SpanIndex, SummaryRow, text_attribute};
use crate::{
    attribute::{Attribute, key},
    elections::requests::loss_text,
    span::{Kind, Span},
    span_builder::loss_name,
};

/// A request and its outcome.
pub(super) struct Exchange<'a> {
    pub(super) row: SummaryRow,
    /// Whether the answer was a yes, if there was one and it arrived.
    yes: Option<bool>,
    /// When the answer arrived.
    answered: Option<Time>,
    /// The sender of the request.
    sender: &'a str,
    /// The step in which the sender received the reply.
    reply_step: Option<SpanIndex>,
    /// The step that received the request.
    request_step: Option<SpanIndex>,
}

impl<'a> MessageTraces<'a> {
    /// Returns one exchange for each receiver and kind of request. Of repeated or duplicated requests, only
    /// the copy that got furthest counts. Messages to `requester` are replies, and not requests.
    pub(super) fn exchanges(
        &self,
        messages: impl IntoIterator<Item = SpanIndex>,
        requester: Option<&str>,
    ) -> Vec<Exchange<'a>> {
        let mut exchanges: Vec<(&str, &'static str, Exchange<'a>)> = Vec::new();
        for index in messages {
            let message = self.span(index);
            let request_kind = self.summary_input.request_kinds.get(&message.id);
            let Some((request_kind, to)) = request_kind.zip(text_attribute(message, key::TO)) else {
                continue;
            };
            if requester == Some(to) {
                continue;
            }

            let exchange = self.exchange(index, request_kind, to);
            let known =
                exchanges.iter_mut().find(|(receiver, kind, _)| (*receiver, *kind) == (to, *request_kind));
            match known {
                Some((_, _, known)) if exchange.is_better_than(known) => *known = exchange,
                Some(_) => {}
                None => exchanges.push((to, request_kind, exchange)),
            }
        }
        exchanges.into_iter().map(|(_, _, exchange)| exchange).collect()
    }

    /// Follows the request packet at `index` as far as it got, and names the row after the outcome.
    fn exchange(&self, index: SpanIndex, request_kind: &str, to: &str) -> Exchange<'a> {
        let message = self.span(index);
        let sender = self.service(message);
        let mut row =
            SummaryRow::new(to, "arrived", message.start, message.end).with_request_kind(request_kind);
        // The row links to the packet's span in the detailed trace.
        row.links.push(self.link(index));
        let Some(request_step) = self.receiving_step(index) else {
            row.name = self.why_undelivered(message);
            if message.error.is_some() {
                row.mark_lost(row.name.clone());
            }
            return Exchange { row, yes: None, answered: None, sender, reply_step: None, request_step: None };
        };

        let step = self.span(request_step);
        row.end = step.end;
        let reply_label = self.summary_input.reply_labels.get(&step.id);
        if let Some(reply_label) = reply_label {
            row.name = reply_label.text.to_string();
            // The algorithm may name the trace that caused this reply, such as that of the call that holds a
            // lock.
            if let Some(trace_key) = &reply_label.cause {
                row.links.extend(self.link_to_call(trace_key));
                row.attributes.push(Attribute::new(key::CAUSE, trace_key.title().into_owned()));
            }
        }

        let replies = || {
            let is_reply = |index: &SpanIndex| text_attribute(self.span(*index), key::TO) == Some(sender);
            self.children_of(request_step)
                .filter(is_reply)
                .map(|index| (self.span(index), self.receiving_step(index)))
        };
        if reply_label.is_none() && replies().next().is_some() {
            row.name = "answered".to_owned();
        }
        // The copy of an answer that arrives first counts.
        let answer = replies().filter_map(|(reply, receiving_step)| Some((reply.end, receiving_step?))).min();

        let mut exchange = Exchange {
            row,
            yes: None,
            answered: None,
            sender,
            reply_step: None,
            request_step: Some(request_step),
        };
        let row = &mut exchange.row;
        if let Some((arrived, receiving_step)) = answer {
            row.end = arrived;
            exchange.yes = reply_label.and_then(|reply_label| reply_label.yes);
            exchange.answered = Some(arrived);
            exchange.reply_step = Some(receiving_step);
        } else if let Some((end, why)) =
            replies().find_map(|(reply, _)| Some((reply.end, loss_reason(reply)?)))
        {
            row.end = end;
            // The name of a lost reply shows why it was lost, and has no room for the reply's own reason.
            let answer = std::mem::take(&mut row.name);
            row.name = match reply_label.and_then(|reply_label| reply_label.yes) {
                Some(true) => format!("yes, but {why}"),
                Some(false) => format!("no, but {why}"),
                None => format!("answer {why}"),
            };
            row.mark_lost(format!("the answer ({answer}) was {why}"));
        } else if let Some(error) = &step.error {
            row.name = why_unanswered(step);
            row.error = Some(error.clone());
        }
        exchange
    }

    /// Makes a row for each voting round, such as PBFT's prepare, in the trace with this key, with a child
    /// row for each vote. Each row comes with the phase of its round.
    pub(super) fn round_rows(&self, key: &str) -> impl Iterator<Item = (&'static str, SummaryRow)> {
        self.summary_input.rounds.get(key).into_iter().flatten().map(|(end, node, step, round)| {
            let row = |node, name: &str, end| SummaryRow {
                links: vec![self.link(*step)],
                ..SummaryRow::new(
                    self.summary_input.nodes.get(&node).cloned().unwrap_or_default(),
                    name,
                    round.began,
                    end,
                )
            };

            // Each voter gets a child row, which ends with its vote, or with the round if no vote came in
            // time.
            let mut round_row = row(*node, &round.name(), *end);
            round_row.children.extend(
                round
                    .vote_rows(*end)
                    .map(|(voter, text, at)| row(voter, text, at).with_request_kind(round.phase)),
            );

            // A round without voters is a plain broadcast, so its rows are the messages that its step sent,
            // also those in other traces.
            if round.votes.is_empty() {
                // The receivers' replies belong to the next round.
                let sent_in_other_traces =
                    self.linked_messages.get(&self.span(*step).id).into_iter().flatten().copied();
                let sent =
                    self.exchanges(self.children_of(*step).chain(sent_in_other_traces), None).into_iter();
                round_row.children.extend(sent.map(|it| {
                    it.row.truncated_at(it.request_step.map_or(self.end, |index| self.span(index).end))
                }));
                round_row.children.retain(|row| row.request_kind.as_deref() == Some(round.phase));
                round_row.end = round_row.children.iter().map(|row| row.end).fold(*end, Time::max);
            }
            (round.phase, round_row)
        })
    }

    /// Explains why no recorded step received this packet.
    pub(super) fn why_undelivered(&self, packet: &Span) -> String {
        match (loss_reason(packet), text_attribute(packet, key::FATE)) {
            (Some(why), _) => why,
            (None, Some("in_flight")) => "on its way when the run ended".to_owned(),
            (None, _) => "what came of it was left out".to_owned(),
        }
    }

    /// Returns the rows of all requests that these messages cause until then: their own, those that the
    /// receivers send in turn, and the sender's next ones.
    pub(super) fn rows_of_caused_requests(
        &self,
        messages: impl IntoIterator<Item = SpanIndex>,
        requester: Option<&str>,
        until: Time,
    ) -> Vec<SummaryRow> {
        let mut rows = Vec::new();
        let mut next = self.exchanges(messages, requester);
        while let Some(Exchange { mut row, sender, reply_step, request_step, .. }) = next.pop() {
            if row.start < until {
                row.children = request_step.map_or_else(Vec::new, |request_step| {
                    self.rows_of_caused_requests(self.children_of(request_step), Some(sender), until)
                });
                rows.push(row);
                next.extend(
                    reply_step
                        .into_iter()
                        .flat_map(|reply_step| self.exchanges(self.children_of(reply_step), None)),
                );
            }
        }
        rows.sort_by(|a, b| (a.start, &a.service).cmp(&(b.start, &b.service)));
        rows
    }
}

/// Describes a step whose node went down, from the requester's point of view: `crashed before it answered`.
/// The step's last event says how the node went down.
pub(super) fn why_unanswered(step: &Span) -> String {
    format!("{} before it answered", step.events.last().map_or("failed", |event| &event.name))
}

/// Returns why a packet did not arrive: `lost by the link`, `lost: receiver down`.
pub(super) fn loss_reason(packet: &Span) -> Option<String> {
    if packet.kind != Kind::Producer {
        return None;
    }
    let name = text_attribute(packet, key::ERROR_TYPE)?;
    let loss =
        [Loss::Lost, Loss::Partitioned, Loss::Down].into_iter().find(|loss| loss_name(*loss) == name)?;
    Some(loss_text(loss))
}

impl Exchange<'_> {
    /// The copy of a request that got furthest counts. A yes also beats any later reply, because the sender
    /// acted on it.
    fn is_better_than(&self, other: &Self) -> bool {
        let is_earlier_yes = self.yes == Some(true) && self.answered < other.answered;
        self.progress() > other.progress() || is_earlier_yes
    }

    /// Returns whether the reply arrived, and whether the request did. A greater pair means that the exchange
    /// got further.
    fn progress(&self) -> (bool, bool) {
        (self.answered.is_some(), self.request_step.is_some())
    }
}

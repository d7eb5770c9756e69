//! The status and the metrics of a running node.
use std::{sync::atomic::Ordering::Relaxed, time::UNIX_EPOCH};

use serde_json::Value as Json;
use synod_protocol::NodeId;

use super::event_loop::EventLoop;
use crate::{
    metrics::{Metric, Value},
    proto::StatusResponse,
    store::{COMMIT_INDEX, TERM, number_in},
};

impl EventLoop {
    pub(super) fn status(&self) -> StatusResponse {
        let (facts, status) = (&self.facts, self.machine.status());
        let view = &status.view;
        let ids = |list: &Json| {
            list.as_array().map(|list| list.iter().filter_map(|id| Some(id.as_u64()? as u32)).collect())
        };
        let voters = ids(&view["members"]["voters"]).or_else(|| ids(&facts.node_config["members"]));
        let leader = view["leader"].as_u64().and_then(|id| facts.config.member(NodeId(id as u32)));
        StatusResponse {
            cluster: facts.config.name.clone(),
            algorithm: facts.algorithm.clone(),
            id: facts.id.0,
            leads: status.leads,
            leader_id: leader.map(|leader| leader.id.0),
            leader_address: leader.map(|leader| facts.latest.address(leader.id)).unwrap_or_default(),
            term: number_in(view, TERM),
            commit_index: number_in(view, COMMIT_INDEX),
            voters: voters.unwrap_or_default(),
            learners: ids(&view["members"]["learners"]).unwrap_or_default(),
            view: view.to_string(),
            records: self.disk.records,
            boots: facts.boots,
            calls_answered: self.outputs.calls.answered,
            messages_received: self.received,
            log_was_torn: facts.log_was_torn,
            ready: self.readiness.why_not.is_none(),
            not_ready_because: self.readiness.why_not.clone().unwrap_or_default(),
        }
    }

    pub(super) fn metrics(&self) -> Vec<Metric> {
        let (status, disk, peers, calls) =
            (self.machine.status(), &self.disk, &self.outputs.peers, &self.outputs.calls);
        let gauge =
            |name, help, value: u64| Metric { name, help, label: None, value: Value::Gauge(value as f64) };
        let counter =
            |name, help, value: u64| Metric { value: Value::Counter(value as f64), ..gauge(name, help, 0) };
        let labelled = |key, value: &str, metric| Metric { label: Some((key, value.to_owned())), ..metric };
        let mut all = vec![
            gauge("synod_leader", "1 if the node believes that it leads.", status.leads.into()),
            counter("synod_elections_won_total", "How often the node began to lead.", status.elections_won),
            counter("synod_steps_total", "Steps of the node.", status.steps),
            counter(
                "synod_calls_answered_total",
                "Calls of clients that got their result here.",
                calls.answered,
            ),
            counter(
                "synod_calls_refused_total",
                "Calls that were refused for overload.",
                calls.refused + self.facts.queue_overflows.load(Relaxed),
            ),
            counter(
                "synod_calls_expired_total",
                "Calls whose clients gave up before the algorithm saw them.",
                calls.expired,
            ),
            counter("synod_messages_sent_total", "Messages that were queued for a peer.", peers.sent),
            counter(
                "synod_messages_dropped_total",
                "Messages for a peer that is not reached, or too slow.",
                peers.dropped,
            ),
            counter("synod_messages_received_total", "Messages of peers that the node took.", self.received),
            counter(
                "synod_messages_refused_total",
                "Envelopes that were repeated, or had no message.",
                self.refused,
            ),
            gauge("synod_log_records", "Durable records that the node has ever written.", disk.records),
            gauge(
                "synod_log_bytes",
                "Bytes of the last snapshot and the records after it.",
                disk.snapshot_bytes + disk.log_bytes,
            ),
            Metric {
                value: Value::Histogram(disk.syncs.clone()),
                ..gauge("synod_sync_seconds", "Time to write and sync.", 0)
            },
        ];
        let term = number_in(&status.view, TERM);
        all.extend(term.map(|term| gauge("synod_term", "The node's term, ballot or epoch.", term)));
        let commit_index = number_in(&status.view, COMMIT_INDEX);
        all.extend(
            commit_index
                .map(|index| gauge("synod_commit_index", "How much the node knows to be committed.", index)),
        );
        let own = [
            ("from peers", self.queued.0),
            ("from clients", self.queued.1),
            ("open calls", calls.len()),
            ("for the disk", self.machine.waiting()),
        ];
        let queues = own.map(|(name, length)| (name.to_owned(), length)).into_iter();
        for (name, length) in
            queues.chain(peers.queues().map(|(peer, _, length)| (format!("to {peer}"), length)))
        {
            all.push(labelled(
                "queue",
                &name,
                gauge("synod_queue_length", "Inputs or outputs that wait.", length as u64),
            ));
        }
        for (peer, is_up, _) in peers.queues() {
            all.push(labelled(
                "peer",
                &peer.to_string(),
                gauge("synod_peer_up", "1 if the peer is reached.", is_up.into()),
            ));
        }
        let (places, current) = (&self.facts.places, self.facts.latest.get());
        all.extend([
            gauge(
                "synod_ready",
                "1 if the node is ready for clients.",
                self.readiness.why_not.is_none().into(),
            ),
            gauge(
                "synod_client_connections",
                "Connections that have a client's place.",
                places.clients() as u64,
            ),
            gauge(
                "synod_unread_answers_bytes",
                "Long answers that wait for their clients.",
                places.unread_bytes() as u64,
            ),
        ]);
        for (file, is_ignored) in
            [("config", current.ignores_config), ("certificates", current.ignores_certificates)]
        {
            let help = "1 if the file has changed, and the node cannot use it.";
            all.push(labelled("file", file, gauge("synod_file_ignored", help, is_ignored.into())));
        }
        for validity in current.tls.iter().flat_map(|tls| &tls.validities) {
            let ends = validity.ends.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
            let help = "When the certificate in use expires, in Unix time.";
            all.push(labelled(
                "certificate",
                validity.of,
                gauge("synod_certificate_expiry_timestamp_seconds", help, ends),
            ));
        }
        for (name, count) in status.events {
            all.push(labelled(
                "event",
                name,
                counter("synod_events_total", "Events that the algorithm noted.", count),
            ));
        }
        for (name, value) in status.view.as_object().into_iter().flatten() {
            let metric = |value| {
                labelled("field", name, gauge("synod_view", "The numbers in the algorithm's view.", value))
            };
            all.extend(value.as_u64().map(metric));
        }
        all.extend(crate::metrics::dropped_spans());
        all
    }
}

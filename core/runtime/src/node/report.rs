//! Builds the status response and the metrics of a running node, from the event loop's counters and from the
//! algorithm's `Report` of its leader, term and members.
use std::{sync::atomic::Ordering::Relaxed, time::UNIX_EPOCH};

use serde_json::Value as Json;
use synod_protocol::{NodeId, deployment::Report};
use tonic::Code;

use super::event_loop::EventLoop;
use crate::{
    metrics::{Metric, Value},
    proto::StatusResponse,
};

/// Builds a report for an algorithm that declares none. It looks for conventional field names in the view,
/// which is the node's observable state as JSON.
fn report_from_view(view: &Json, node_config: &Json) -> Report {
    // A ballot is a round and a proposer, and only the round is reported.
    let first_number_of = |names: &[&str]| {
        let value = names.iter().find_map(|name| view.get(name))?;
        value.as_u64().or_else(|| value.get("round").or(value.get(0))?.as_u64())
    };
    let id = |json: &Json| Some(NodeId(json.as_u64()? as u32));
    let ids = |list: &Json| list.as_array().map(|list| list.iter().filter_map(id).collect());
    let mut report = Report::new();
    if let Some(leader) = view.get("leader").filter(|leader| leader.is_null() || leader.is_u64()) {
        let last_index = first_number_of(&["last_log_index", "last_voted"]).unwrap_or(0);
        // A view with a leader belongs to a replica of a log, which is ready once it has caught up with that
        // leader.
        let placeholder_commit_index = 0;
        report = report.follows(id(leader), placeholder_commit_index, last_index);
    }
    report.term = first_number_of(&["current_term", "term", "ballot", "promised", "epoch"]);
    report.commit_index = first_number_of(&["commit_index", "chosen", "committed"]);
    report.voters =
        ids(&view["members"]["voters"]).or_else(|| ids(&node_config["members"])).unwrap_or_default();
    report.learners = ids(&view["members"]["learners"]).unwrap_or_default();
    report
}

impl EventLoop {
    /// Returns the algorithm's report. If another cluster answers at the addresses of some peers, the report
    /// also lists those.
    pub(super) fn report(&self) -> Report {
        let mut report = self
            .machine
            .report()
            .unwrap_or_else(|| report_from_view(&self.machine.status().view, &self.info.node_config));
        if let Some(host) = &self.info.host {
            report.details.extend(host.digests().details(&self.reachable_peers()));
        }

        let peers_of_other_cluster = self.outputs.peers.peers_of_other_cluster();
        if peers_of_other_cluster.is_empty() {
            report
        } else {
            report.list(crate::OTHER_CLUSTER_DETAIL, peers_of_other_cluster)
        }
    }

    pub(super) fn reachable_peers(&self) -> Vec<NodeId> {
        self.outputs.peers.reachable().into_iter().map(|(peer, _)| peer).collect()
    }

    pub(super) fn status(&self) -> StatusResponse {
        let info = &self.info;
        let status = self.machine.status();
        let report = self.report();
        let ids = |list: &[NodeId]| list.iter().map(|id| id.0).collect();
        let loaded_files = info.live_config.get();
        let leader = report.leader.and_then(|id| loaded_files.config.member(id));

        StatusResponse {
            cluster: info.config.name.clone(),
            algorithm: info.algorithm.clone(),
            id: info.id.0,
            leads: status.leads,
            leader_id: leader.map(|leader| leader.id.0),
            leader_address: leader.map(|leader| info.live_config.address(leader.id)).unwrap_or_default(),
            term: report.term,
            commit_index: report.commit_index,
            voters: ids(&report.voters),
            learners: ids(&report.learners),
            view: status.view.to_string(),
            records: self.disk.records,
            boots: info.boots,
            calls_answered: self.outputs.calls.answered,
            messages_received: self.received,
            log_was_torn: info.log_was_torn,
            ready: self.readiness.not_ready_reason.is_none(),
            not_ready_because: self.readiness.not_ready_reason.clone().unwrap_or_default(),
        }
    }

    pub(super) fn metrics(&self) -> Vec<Metric> {
        let status = self.machine.status();
        let disk = &self.disk;
        let peers = &self.outputs.peers;
        let calls = &self.outputs.calls;
        let gauge =
            |name, help, value: u64| Metric { name, help, label: None, value: Value::Gauge(value as f64) };
        let counter =
            |name, help, value: u64| Metric { value: Value::Counter(value as f64), ..gauge(name, help, 0) };
        let labelled = |key, value: &str, metric| Metric { label: Some((key, value.to_owned())), ..metric };

        let mut metrics = vec![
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
                // Calls that overflow the queue are refused before they reach the event loop.
                calls.refused + self.info.queue_overflows.load(Relaxed),
            ),
            counter(
                "synod_calls_expired_total",
                "Calls whose clients gave up before the algorithm saw them.",
                calls.expired,
            ),
            counter("synod_messages_sent_total", "Messages that were queued for a peer.", peers.sent),
            counter(
                "synod_messages_dropped_total",
                "Messages for a peer that is unreachable or too slow.",
                peers.dropped,
            ),
            counter("synod_messages_received_total", "Messages received from peers.", self.received),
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

        let report = self.report();
        let call_stats = self.info.calls.lock().expect("one thread has the lock").clone();
        for (name, help, value) in [
            ("synod_term", "The node's term, ballot or epoch.", report.term),
            ("synod_commit_index", "How much the node knows to be committed.", report.commit_index),
            ("synod_store_bytes", "The size of the store, as its limit counts it.", report.store_bytes),
            ("synod_store_limit_bytes", "The config's store_limit.", self.info.config.store_limit),
        ] {
            metrics.extend(value.map(|value| gauge(name, help, value)));
        }

        let dropped = crate::diagnostics::DROPPED.load(Relaxed);
        metrics.push(counter("synod_log_lines_dropped_total", "Lines that stderr did not take.", dropped));

        let times = gauge("synod_call_seconds", "Time from a call's arrival to its status.", 0);
        metrics.push(Metric { value: Value::Histogram(call_stats.times), ..times });
        // The counts are indexed by status code, and code 0 is OK.
        for (count, code) in call_stats.codes.into_iter().zip(0..).skip(1) {
            let errors =
                counter("synod_call_errors_total", "Calls that failed, by gRPC's status code.", count);
            metrics.push(labelled("code", &format!("{:?}", Code::from_i32(code)), errors));
        }

        for (peer, offset) in peers.clock_offsets() {
            let metric =
                gauge("synod_clock_offset_seconds", "By how much a peer's clock is certainly ahead.", 0);
            if let Some(offset) = offset
                && !offset.is_nan()
            {
                let metric = Metric { value: Value::Gauge(offset), ..metric };
                metrics.push(labelled("peer", &peer.to_string(), metric));
            }
        }

        let own_queues = [
            ("from peers", self.queued_messages),
            ("from clients", self.queued_calls),
            ("open calls", calls.len()),
            ("for the disk", self.machine.waiting()),
        ];
        let queues = own_queues.map(|(name, length)| (name.to_owned(), length)).into_iter();
        for (name, length) in
            queues.chain(peers.queues().map(|(peer, _, length)| (format!("to {peer}"), length)))
        {
            metrics.push(labelled(
                "queue",
                &name,
                gauge("synod_queue_length", "Inputs or outputs that wait.", length as u64),
            ));
        }

        for (peer, is_up, _) in peers.queues() {
            metrics.push(labelled(
                "peer",
                &peer.to_string(),
                gauge("synod_peer_up", "1 if the peer is reachable.", is_up.into()),
            ));
        }

        // Each client connection takes one of a limited number of slots.
        let connection_slots = &self.info.slots;
        let loaded_files = self.info.live_config.get();
        metrics.extend([
            gauge(
                "synod_ready",
                "1 if the node is ready for clients.",
                self.readiness.not_ready_reason.is_none().into(),
            ),
            gauge(
                "synod_client_connections",
                "Connections that hold a client slot.",
                connection_slots.clients() as u64,
            ),
            gauge(
                "synod_unread_answers_bytes",
                "Long answers that wait for their clients.",
                connection_slots.unread_bytes() as u64,
            ),
        ]);

        for (file, is_ignored) in
            [("config", loaded_files.ignores_config), ("certificates", loaded_files.ignores_certificates)]
        {
            let help = "1 if the file has changed, and the node cannot use it.";
            metrics.push(labelled("file", file, gauge("synod_file_ignored", help, is_ignored.into())));
        }
        for validity in loaded_files.tls.iter().flat_map(|tls| &tls.validities) {
            let ends = validity.ends.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
            let help = "When the certificate in use expires, in Unix time.";
            metrics.push(labelled(
                "certificate",
                validity.holder,
                gauge("synod_certificate_expiry_timestamp_seconds", help, ends),
            ));
        }

        for (name, count) in status.events {
            metrics.push(labelled(
                "event",
                name,
                counter("synod_events_total", "Events that the algorithm noted.", count),
            ));
        }
        for (name, value) in status.view.as_object().into_iter().flatten() {
            let metric = |value| {
                labelled("field", name, gauge("synod_view", "The numbers in the algorithm's view.", value))
            };
            metrics.extend(value.as_u64().map(metric));
        }

        if let Some(host) = &self.info.host {
            metrics.extend(host.digests().metrics(&self.reachable_peers()));
        }
        metrics.extend(crate::metrics::dropped_spans());
        metrics
    }
}

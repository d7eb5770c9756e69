//! The scenarios of the [table](super::scenarios) with values of 1 MB on slow links.
use std::{thread, time::Instant};

use synod_runtime::{Operation, Outcome};

use super::{Nodes, TIMEOUT, links::Links, until};

pub(super) const MEGABYTE: usize = 1_000_000;
const BYTES_PER_SECOND: u32 = 3_000_000;

impl Nodes {
    pub(super) fn put_megabytes(&self, count: usize) {
        let value = "x".repeat(MEGABYTE);
        for key in 0..count {
            self.put(&format!("large-{key}"), &value);
        }
    }
}

pub(super) fn large_puts_on_slow_links(mut nodes: Nodes) {
    const CLIENTS: usize = 12;
    let links = Links::into(&mut nodes);
    links.slow_down(BYTES_PER_SECOND);

    let value = "x".repeat(MEGABYTE);
    thread::scope(|scope| {
        for key in 0..CLIENTS {
            let put = Operation::Put { key: format!("large-{key}"), value: value.clone() };
            let mut client = nodes.client();
            scope.spawn(move || assert_eq!(client.call(&put, TIMEOUT).ok(), Some(Outcome::Done)));
        }
    });
    nodes.put("stock", "new");
    nodes.wait_until_ready(&nodes.all());
    links.assert_at_most(200, CLIENTS * MEGABYTE);
}

/// A value takes longer than a ping may, and nearly as long as the shortest election timeout.
pub(super) fn a_value_crosses_the_slowest_link(mut nodes: Nodes) {
    nodes.configure_with_timeout("3s", "6s..7s");
    let links = Links::into_configured(&mut nodes);
    let writer = nodes.writer();
    links.slow_down(200_000);

    let put = Operation::Put { key: "stock".into(), value: "x".repeat(MEGABYTE) };
    assert_eq!(nodes.client_of(writer).call(&put, TIMEOUT).ok(), Some(Outcome::Done));
    assert_eq!(links.connections(), 0);
    links.assert_at_most(125, MEGABYTE);
}

/// n3 misses so much that it needs a snapshot. That takes longer than any timeout, and so does a pause in it.
pub(super) fn catch_up_on_a_slow_link_that_pauses(mut nodes: Nodes) {
    const VALUES: usize = 18;
    let links = Links::into(&mut nodes);
    nodes.kill(&[3]);
    nodes.put_megabytes(VALUES);

    links.slow_down(BYTES_PER_SECOND);
    nodes.spawn_apart(&[3], "");
    let is_half_done = || {
        synod_tests_child::pause_between_polls();
        links.bytes_to(3) > VALUES * MEGABYTE / 2
    };
    until(|| "no transfer begins".into(), is_half_done);
    links.pause_to(&[3]);
    let paused_at = Instant::now();
    while paused_at.elapsed().as_secs() < 5 {
        synod_tests_child::pause_between_polls();
    }

    links.pause_to(&[]);
    nodes.wait_until_ready(&nodes.all());
    links.assert_at_most(140, VALUES * MEGABYTE);
}

/// In a chain, the transfer to either node takes longer than a turn without progress may.
pub(super) fn two_nodes_come_back_together(mut nodes: Nodes) {
    const VALUES: usize = 10;
    nodes.configure_with_timeout("700ms", "1s..2s");
    let links = Links::into_configured(&mut nodes);
    nodes.put_megabytes(VALUES);
    nodes.wait_until_ready(&nodes.all());
    nodes.kill(&[2, 3]);
    if nodes.is_chain() {
        until(|| "the master waits for n2 and n3".into(), || nodes.view(1).to_string().contains("alone"));
    }

    links.slow_down(1_250_000);
    nodes.spawn_apart(&[2, 3], "");
    let is_back = |id| nodes.status_of(id)["ready"] == true;
    until(|| "neither node becomes ready".into(), || is_back(2) || is_back(3));
    let sent = links.bytes_to(2) + links.bytes_to(3);
    assert!(sent < VALUES * MEGABYTE * 3 / 2, "{sent} bytes");
}

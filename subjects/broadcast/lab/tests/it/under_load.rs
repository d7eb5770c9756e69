//! A server is down for a while under a steady load.
use std::time::Duration;

use synod_broadcast_lab::broadcast::{Broadcast, BroadcastNode};
use synod_lab_checks::{config, run, run_size, with_nodes_down};
use synod_protocol::{NodeId, Nodes, Observer, Step, Violation};

const SECOND: Duration = Duration::from_secs(1);

/// How many messages n3 lacks that n1 has, at the end of each second.
#[derive(Default)]
struct Lag(Vec<i64>);

impl Observer<BroadcastNode> for Lag {
    fn observe(
        &mut self,
        step: &Step<'_, BroadcastNode>,
        nodes: Nodes<'_, BroadcastNode>,
    ) -> Result<(), Violation> {
        let has = |id| nodes.get(NodeId(id)).map_or(0, |node| node.log().messages.len() as i64);
        self.0.resize((step.at.0 / 1_000_000_000) as usize + 1, 0);
        *self.0.last_mut().expect("a second has begun") = has(1) - has(3);
        Ok(())
    }
}

/// A server that was down must receive its backlog faster than new messages arrive.
#[test]
#[ignore = "slow"]
fn a_server_of_a_broadcast_catches_up_while_the_load_goes_on() {
    let mut config = with_nodes_down(config::<Broadcast>(1, &run_size(3, 1_000_000, 5), &[]), &[3], SECOND);
    config.clients = 20;
    config.client.think = Duration::ZERO..Duration::from_millis(1);
    let mut lag = Lag::default();
    assert_eq!(run::<Broadcast>(&config, &mut lag).violation, None);
    // n3 lacks many messages at 2 s, when its outage ends, and few at 4 s.
    assert!(lag.0[1] > 1_000 && lag.0[3] < 100, "it lacked so many at the end of each second: {:?}", lag.0);
}

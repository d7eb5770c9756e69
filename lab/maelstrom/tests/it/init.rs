//! Messages wait for a node's `init_ok`.
//!
//! `test(workload, n)` configures n nodes, and `fault(from_ms, until_ms, fault)` is an item of the plan, whose own times are
//! microseconds. `traffic.links[a][b]` counts the messages from node a to node b, and `node.count(name)` increments a counter in the
//! node's state.
use std::time::Duration;

use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Fault, Plan, Run, Test, Timing,
    programs::{Launch, Output, Program, Stopped},
    workloads::Name,
};

use crate::node::{MS, fault, folder, play, test};

/// A node that answers `init` after 100 ms, and then pings its peer every 10 ms. With `asks`, it first sends a read to that service or
/// peer, and waits for the reply. It exits if a ping arrives before it is ready, unless it has asked its peer.
#[derive(Default)]
struct SlowStarter {
    asks: Option<&'static str>,
    init: Value,
    is_ready: bool,
    wake: Option<Duration>,
}

impl Program for SlowStarter {
    fn step(&mut self, now: Duration, line: Option<&str>) -> Result<Output, Stopped> {
        let input: Value = line.unwrap_or("null").parse().unwrap();
        let mut output = Output::default();
        if self.init.is_null() {
            self.init = input.clone();
        }
        let peer = if self.init["dest"] == "n0" { "n1" } else { "n0" };
        let mut send = |dest: &str, body: Value| {
            output.lines.push(
                json!({"src": self.init["dest"], "dest": dest.replace("peer", peer), "body": body})
                    .to_string(),
            );
        };
        match (input["body"]["type"].as_str(), self.asks) {
            (Some("init"), Some(other)) => send(other, json!({"type": "read", "key": 1, "msg_id": 1})),
            (Some("init" | "error"), _) => self.wake = Some(now + Duration::from_millis(100)),
            (Some("read"), _) => send("peer", json!({"type": "error", "code": 20})),
            (Some(_), asks) if !self.is_ready && asks != Some("peer") => {
                return Err(Stopped::Exited("early".into()));
            }
            (Some(_), _) => {}
            // There is no input, so the timer has fired.
            (None, _) => {
                if !std::mem::replace(&mut self.is_ready, true) {
                    let reply = json!({"type": "init_ok", "in_reply_to": self.init["body"]["msg_id"]});
                    send(self.init["src"].as_str().unwrap(), reply);
                }
                send("peer", json!({"type": "ping"}));
                self.wake = Some(now + Duration::from_millis(10));
            }
        }
        Ok(Output { wake: self.wake, ..output })
    }
}

/// Runs two slow starters, and restarts n0 while n1 keeps pinging it.
fn restart(test: &Test, asks: Option<&'static str>) -> Run {
    let plan = Plan { items: vec![fault(50, 100, Fault::Kill(vec![0]))], end: 500 * MS };
    let start = |_: &Launch| Ok(Box::new(SlowStarter { asks, ..SlowStarter::default() }) as Box<dyn Program>);
    test.run(&plan, Some(&start), None, &|_| {})
}

#[test]
fn a_starting_node_gets_only_what_it_asks_for() {
    let mut test = test(Name::Echo, 2);
    for timing in [Timing::Fixed, Timing::Seeded] {
        test.timing = timing;
        test.waits_for_init = true;
        for asks in [None, Some("lin-kv"), Some("peer")] {
            let run = restart(&test, asks);
            assert!(run.broken.is_none() && run.traffic.links[0][1] > 20, "{asks:?}: {:?}", run.broken);
        }
        test.waits_for_init = false;
        assert!(restart(&test, None).broken.is_some_and(|it| it.input.unwrap().contains("ping")));
    }
}

#[test]
fn messages_that_waited_arrive_in_their_order() {
    let mut test = test(Name::Broadcast, 3);
    test.timing = Timing::Seeded;
    test.waits_for_init = true;
    let result = play(&test, &Plan { items: Vec::new(), end: MS }, |node| match &*node.kind() {
        "topology" => {
            for (peer, number) in node.peers.clone().iter().flat_map(|peer| [(peer, 1), (peer, 2)]) {
                node.send(peer, &json!({"type": "hello", "number": number}));
            }
            node.reply(json!({}));
        }
        "hello" => assert_eq!(node.count(&node.src.clone()), node.body["number"]),
        _ => {
            assert!(node.peers.iter().all(|peer| node.state[peer] == 2), "{}", node.state);
            node.reply(json!({"messages": []}));
        }
    });
    assert!(result.run.broken.is_none() && !result.run.calls.is_empty());
}

#[test]
fn a_plan_says_whether_messages_waited() {
    let mut test = test(Name::Echo, 1);
    let folder = folder("waits-for-init");
    for waits in [true, false] {
        test.waits_for_init = waits;
        crate::node::investigate(&test, &Plan::draw(&test), Some(&folder), crate::workloads::echo);
        let text = std::fs::read_to_string(folder.join("plan.json")).unwrap();
        assert_eq!((Plan::waits_for_init(&text), text.contains("waits_for_init")), (waits, waits));
    }
}

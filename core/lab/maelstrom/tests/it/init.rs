//! With `waits_for_init`, the Maelstrom runner holds back the messages to a node until it has sent `init_ok`.
//!
//! The nodes are Rust stand-ins for external programs, and run in virtual time.
use std::time::Duration;

use serde_json::{Value, json};
use synod_lab_maelstrom::{
    Fault, Plan, Run, Test, Timing,
    programs::{Launch, Output, Program, Stopped},
    workloads::Name,
};

use crate::{
    error_code,
    node::{MS, empty_folder, fault_between, new_test, run_plan},
};

/// As a destination, this stands for the other one of the two nodes.
const PEER: &str = "peer";

/// A node that answers `init` after 100 ms, and then pings its peer every 10 ms. With `reads_from`, it first
/// sends a read to that service or peer, and waits for the reply. It exits if a ping arrives before it is
/// ready, unless it has asked its peer.
#[derive(Default)]
struct SlowStarter {
    reads_from: Option<&'static str>,
    /// The `init` message, whose `dest` is the id of this node.
    init: Value,
    is_ready: bool,
    /// The time at which the runner is to call `step` without an input.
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
                json!({"src": self.init["dest"], "dest": dest.replace(PEER, peer), "body": body}).to_string(),
            );
        };
        match (input["body"]["type"].as_str(), self.reads_from) {
            (Some("init"), Some(other)) => send(other, json!({"type": "read", "key": 1, "msg_id": 1})),
            (Some("init" | "error"), _) => self.wake = Some(now + Duration::from_millis(100)),
            (Some("read"), _) => send(PEER, json!({"type": "error", "code": error_code::KEY_DOES_NOT_EXIST})),
            (Some(_), reads_from) if !self.is_ready && reads_from != Some(PEER) => {
                return Err(Stopped::Exited("early".into()));
            }
            (Some(_), _) => {}
            // There is no input, so the timer has fired.
            (None, _) => {
                if !std::mem::replace(&mut self.is_ready, true) {
                    let reply = json!({"type": "init_ok", "in_reply_to": self.init["body"]["msg_id"]});
                    send(self.init["src"].as_str().unwrap(), reply);
                }
                send(PEER, json!({"type": "ping"}));
                self.wake = Some(now + Duration::from_millis(10));
            }
        }
        Ok(Output { wake: self.wake, ..output })
    }
}

/// Runs two slow starters. n0 is down from 50 ms to 100 ms, and restarts while n1 keeps pinging it.
fn run_with_restart(test: &Test, reads_from: Option<&'static str>) -> Run {
    let plan = Plan { items: vec![fault_between(50, 100, Fault::Kill(vec![0]))], end: 500 * MS };
    let start =
        |_: &Launch| Ok(Box::new(SlowStarter { reads_from, ..SlowStarter::default() }) as Box<dyn Program>);
    let log_folder = None;
    let ignore_progress = |_: u64| {};
    test.run(&plan, Some(&start), log_folder, &ignore_progress)
}

#[test]
fn a_starting_node_gets_only_what_it_asks_for() {
    let mut test = new_test(Name::Echo, 2);
    for timing in [Timing::Fixed, Timing::Seeded] {
        test.timing = timing;
        test.waits_for_init = true;
        for reads_from in [None, Some("lin-kv"), Some(PEER)] {
            let run = run_with_restart(&test, reads_from);
            let sent_from_n0_to_n1 = run.traffic.links[0][1];
            assert!(run.broken.is_none() && sent_from_n0_to_n1 > 20, "{reads_from:?}: {:?}", run.broken);
        }
        test.waits_for_init = false;
        assert!(run_with_restart(&test, None).broken.is_some_and(|it| it.input.unwrap().contains("ping")));
    }
}

#[test]
fn messages_that_waited_arrive_in_their_order() {
    let mut test = new_test(Name::Broadcast, 3);
    test.timing = Timing::Seeded;
    test.waits_for_init = true;
    // The closure handles each message of each node. A node sends its peers two numbered greetings, and
    // counts those of each sender in its `state`. By the final read, it must have both from every peer.
    let result = run_plan(&test, &Plan { items: Vec::new(), end: MS }, |node| match &*node.kind() {
        "topology" => {
            for (peer, number) in node.peers.clone().iter().flat_map(|peer| [(peer, 1), (peer, 2)]) {
                node.send(peer, &json!({"type": "hello", "number": number}));
            }
            node.reply(json!({}));
        }
        "hello" => assert_eq!(node.increment(&node.src.clone()), node.body["number"]),
        _ => {
            assert!(node.peers.iter().all(|peer| node.state[peer] == 2), "{}", node.state);
            node.reply(json!({"messages": []}));
        }
    });
    assert!(result.run.broken.is_none() && !result.run.calls.is_empty());
}

#[test]
fn a_plan_says_whether_messages_waited() {
    let mut test = new_test(Name::Echo, 1);
    let folder = empty_folder("waits-for-init");
    for waits in [true, false] {
        test.waits_for_init = waits;
        crate::node::run_and_shrink(&test, &Plan::draw(&test), Some(&folder), crate::workloads::echo);
        let text = std::fs::read_to_string(folder.join("plan.json")).unwrap();
        assert_eq!((Plan::waits_for_init(&text), text.contains("waits_for_init")), (waits, waits));
    }
}

//! No sequence of inputs makes a node panic, and its memory always equals the fold of its records.
use proptest::{
    collection::vec,
    prelude::*,
    sample::select,
    test_runner::{Config as Cases, RngSeed},
};
use synod_protocol::{
    Caller, ClientId, NodeId,
    by_hand::alone::{Whatever, survives},
    link::Packet,
};
use synod_transactions::saga::{
    Config, Marks, Outcome, Plan, SagaId, SagaMessage, Server, Step, Task, Token,
};

/// Builds an input from random numbers. `kind` selects the task, the step and the type of input, by coprime
/// moduli, so that all combinations occur. Few inputs are restarts, so that state builds up.
fn input((kind, [from, client, number, index, key, amount]): (u8, [u64; 6])) -> Whatever<SagaMessage, Plan> {
    let saga = SagaId { client: ClientId(client as u32), number };
    let index = index as u8;
    let amount = amount as u32;
    let steps = [
        Step::Give { key, amount },
        Step::Append { key, value: 1 },
        Step::Read { key },
        Step::Take { key, amount },
    ];
    let task = [Task::Do(index), Task::Undo(index), Task::Release(index), Task::Completed, Task::Compensated]
        [usize::from(kind % 5)];
    let step = steps[usize::from(kind % 4)];
    let plan = Plan::new(steps.into_iter().take(amount as usize));
    let message = match kind % 9 {
        0 => return Whatever::Request(Caller { client: saga.client, number, via: NodeId(1) }, plan),
        1 => return if kind < 40 { Whatever::Restart } else { Whatever::Timer(index.into()) },
        2 => SagaMessage::Reply { saga, task, outcome: Outcome::Done(None) },
        3 => SagaMessage::Reply { saga, task, outcome: Outcome::Refused },
        4 | 5 => SagaMessage::Command { saga, task, step },
        6 => SagaMessage::Relay(Packet::Ack { number }),
        _ => SagaMessage::Relay(Packet::Data {
            number,
            body: Token { saga, plan: plan.into(), task, reads: Vec::new() },
        }),
    };
    Whatever::Message(NodeId(from as u32), message)
}

proptest! {
    #![proptest_config(Cases { cases: 100, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Cases::default() })]

    #[test]
    fn no_input_makes_a_node_panic(
        drawn in vec((any::<u8>(), proptest::array::uniform6(select(vec![0, 0, 1, 1, 1, 2, 3, 4, u64::MAX]))), 0..150),
        style in select(super::STYLES.to_vec()),
        marks in select(vec![Marks::None, Marks::All]),
        nodes in 1..3u32,
    ) {
        let inputs: Vec<_> = drawn.into_iter().map(input).collect();
        let is_stored = |server: &Server, disk: &synod_transactions::saga::Disk| {
            if *server.state() == disk.state { Ok(()) } else { Err("memory and disk differ".to_owned()) }
        };
        prop_assert_eq!(survives(&Config { style, marks, ..Config::new(nodes) }, NodeId(1), &inputs, is_stored), Ok(()));
    }
}

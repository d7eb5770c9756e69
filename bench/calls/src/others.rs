//! The workloads of texts, clocks and the checker of histories. Each checks its result.
use synod_linearizability::{
    DataType, History, Options, ReadOptions, Verdict, check,
    generate::{self, Random},
};
use synod_text::Text;
use synod_vector_clock::{CausalBuffer, ProcessId, VectorClock};

use crate::Workload;

pub const ALL: &[Workload] = &[
    ("text, edited at random places, saved and loaded", text),
    ("vector clocks of 20 processes, 10n messages", clocks),
    ("causal buffer, messages in reverse order", causal_buffer),
    ("history of a register, generated and checked", |size| assert_holds(&history(DataType::Register, size))),
    ("history of a queue, generated and checked", |size| assert_holds(&history(DataType::Queue, size))),
    ("history of a store, written, read and checked", stored_history),
];

fn text(size: usize) {
    let mut random = Random::new(1);
    let mut text = Text::new(ProcessId(1));
    for _ in 0..size {
        let at = random.below(text.len() as u64 + 1) as usize;
        text.insert(at, "word").expect("the index is in the text");
        text.delete(at..at + 1).expect("a word is there");
    }
    let loaded = Text::load(ProcessId(2), &text.save()).expect("it was just saved");
    assert_eq!(loaded.to_string(), text.to_string());
}

fn clocks(size: usize) {
    let mut random = Random::new(1);
    let mut clocks: Vec<VectorClock> = vec![VectorClock::default(); 20];
    for _ in 0..10 * size {
        let message = clocks[random.below(20) as usize].clone();
        let receiver = random.below(20);
        let clock = &mut clocks[receiver as usize];
        clock.receive(ProcessId(receiver), &message).expect("no counter overflows");
        assert!(message < *clock);
    }
}

fn causal_buffer(size: usize) {
    let mut sender = CausalBuffer::new(size);
    let messages =
        Vec::from_iter((0..size).map(|body| sender.send(ProcessId(1), body).expect("its id is new")));

    let mut receiver = CausalBuffer::new(size);
    let mut delivered = 0;
    for message in messages.into_iter().rev() {
        receiver.receive(message).expect("the buffer has room for all");
        while receiver.deliver().is_some() {
            delivered += 1;
        }
    }
    assert_eq!(delivered, size);
}

fn history(data_type: DataType, size: usize) -> History {
    let workload = generate::Workload { operations: size as u64, keys: 5, ..generate::Workload::default() };
    workload.linearizable(data_type, generate::unique_operations(data_type))
}

fn stored_history(size: usize) {
    let text = history(DataType::KeyValue, size).to_jsonl();
    assert_holds(&History::read(&text, &ReadOptions::default()).expect("it was just written"));
}

fn assert_holds(history: &History) {
    assert!(matches!(check(history, &Options::default()), Verdict::Linearizable { .. }));
}

//! A queue.
use super::Object;
use crate::{Op, Output, Value};

/// First in, first out: `enq`, `deq`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Queue;

impl Object for Queue {
    type State = Vec<Value>;

    fn initial(&self) -> Vec<Value> {
        Vec::new()
    }

    fn apply(&self, state: &Vec<Value>, op: &Op) -> Option<(Vec<Value>, Output)> {
        match (op, &state[..]) {
            (Op::Enq(value), all) => Some(([all, std::slice::from_ref(value)].concat(), Output::Null)),
            (Op::Deq, []) => Some((Vec::new(), Output::Null)),
            (Op::Deq, [oldest, rest @ ..]) => Some((rest.to_vec(), Output::Value(oldest.clone()))),
            _ => None,
        }
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        *op == Op::Deq && output == Some(&Output::Null)
    }

    fn ops_to_rebuild(&self, state: &Vec<Value>) -> Option<Vec<Op>> {
        Some(state.iter().cloned().map(Op::Enq).collect())
    }

    fn describe(&self, state: &Vec<Value>) -> String {
        match &state[..] {
            [] => "an empty queue".to_owned(),
            [oldest, ..] => format!("a queue of length {} with {oldest} in front", state.len()),
        }
    }
}

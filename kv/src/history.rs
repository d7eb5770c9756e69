//! A call of the store as an operation of a history.
use synod_linearizability as lin;
use synod_protocol::{ClientId, Time};

use crate::{Command, Op, Output, Value};

/// The operation that a client saw; `returned` is `None` if no answer ever came. Times in nanoseconds.
///
/// The checker's model has one key at a time, and no limits. A listing, a refused write and a failed compare-and-set of an absent key
/// therefore become reads of the key `"not judged"`: the checker confirms that they changed nothing, and does not judge their answers.
pub fn operation(
    client: ClientId,
    command: &Command,
    called: Time,
    returned: Option<(Time, &Output)>,
) -> lin::Operation {
    let call = |op| lin::Operation::called(u64::from(client.0), called.0, op);
    let (op, answer) = (op_of(command), returned.map(|(_, output)| output));
    let output = match (&op, answer) {
        (Some(lin::Op::GetAndSet(_)), Some(Output::Set(was_set))) => was_set.then_some(lin::Output::Null),
        (_, Some(output)) => output_of(output),
        (_, None) => Some(lin::Output::Null),
    };
    let (operation, output) = match op.zip(output) {
        Some((op, output)) => (call(op).on(command.key().cast_signed()), output),
        None => (call(lin::Op::Get).on("not judged"), lin::Output::Null),
    };
    match returned {
        None => operation,
        Some((at, _)) => operation.returned(at.0, output),
    }
}

fn op_of(command: &Command) -> Option<lin::Op> {
    Some(match command {
        Command::Get { .. } => lin::Op::Get,
        Command::Put { value, .. } => lin::Op::Put(value_of(value)),
        Command::Load { value, .. } => lin::Op::Put(value_of(value)),
        Command::Delete { .. } => lin::Op::Delete,
        Command::Append { text, .. } => lin::Op::Append(text.as_str().into()),
        Command::Cas { from, to, .. } => lin::Op::cas(value_of(from), value_of(to)),
        Command::Named { op, .. } => match &**op {
            Op::Get => lin::Op::Get,
            Op::Put(value) => lin::Op::Put(value_of(value)),
            Op::Delete => lin::Op::Delete,
            Op::Append(text) => lin::Op::Append(text.as_str().into()),
            Op::Cas { from: Some(from), to } => lin::Op::cas(value_of(from), value_of(to)),
            // To set an absent key is to swap a value for nothing.
            Op::Cas { from: None, to } => lin::Op::GetAndSet(value_of(to)),
        },
        Command::List { .. } => return None,
    })
}

fn value_of(value: &Value) -> lin::Value {
    match value {
        Value::Number(number) => (*number).into(),
        Value::Text(text) => text.as_str().into(),
    }
}

fn output_of(output: &Output) -> Option<lin::Output> {
    match output {
        Output::Done => Some(lin::Output::Null),
        Output::Set(set) => Some(lin::Output::Bool(*set)),
        Output::Value(value) => Some(value.as_ref().map(value_of).into()),
        Output::Page(_) | Output::Refused(_) => None,
    }
}

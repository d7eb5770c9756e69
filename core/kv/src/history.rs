//! Converts a client's call of the store into an operation for the linearizability checker (`lin`).
use alloc::{format, vec::Vec};

use synod_linearizability as lin;
use synod_protocol::{ClientId, Time};

use crate::{Command, Op, Output, Value};

/// Returns the operation that a client saw; `returned` is `None` if no answer ever came. Times in
/// nanoseconds.
///
/// A refused write becomes a read of the key `"refused"`, so the checker confirms that the write has changed
/// nothing.
///
/// The checker's model cannot express an answered listing, a compare-and-set of an absent key that is not
/// known to have succeeded, or a page or refusal that does not fit its command. Such a call becomes an
/// operation that no store has, and the checker refuses the history.
pub fn operation(
    client: ClientId,
    command: &Command,
    called: Time,
    returned: Option<(Time, &Output)>,
) -> lin::Operation {
    let call = |op| lin::Operation::called(u64::from(client.0), called.0, op);
    let on_key = |op| call(op).on(command.key().cast_signed());
    let no_effect = || (call(lin::Op::Get).on("refused"), lin::Output::Null);

    let result = match (op_of(command), returned.map(|(_, output)| output)) {
        (None, None) => Some(no_effect()),
        (Some(lin::Op::Get), Some(Output::Refused(_))) | (None, Some(_)) => None,
        (Some(_), Some(Output::Refused(_))) => Some(no_effect()),
        // This is a compare-and-set of an absent key, which the model can express only if it succeeded.
        (Some(op @ lin::Op::GetAndSet(_)), answer) => {
            (answer == Some(&Output::Set(true))).then(|| (on_key(op), lin::Output::Null))
        }
        (Some(op), None) => Some((on_key(op), lin::Output::Null)),
        (Some(op), Some(output)) => output_of(output).map(|output| (on_key(op), output)),
    };

    // No data type answers an `enq` with a list, so even a history of this operation alone is not
    // linearizable.
    let (operation, output) = result.unwrap_or_else(|| {
        let why = format!("the checker cannot model: {command}");
        (call(lin::Op::Enq(why.as_str().into())), lin::Output::Array(Vec::new()))
    });
    match returned {
        None => operation,
        Some((at, _)) => operation.returned(at.0, output),
    }
}

/// Returns the checker's operation for a command, or `None` for a listing, which it does not model.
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
            // Setting an absent key is a get-and-set that returns nothing.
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

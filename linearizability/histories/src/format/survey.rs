//! Scans a Jepsen history for the facts needed to interpret its events. A few events reveal most of them.
use std::ops::ControlFlow;

use super::{
    accounts::Accounts,
    edn::Edn,
    events::{Event, Kind},
    jepsen::for_each_event,
};
use crate::{DataType, HistoryError, Output, Value, function::Function};

/// The shape of an event's `:value`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Shape {
    /// The value.
    #[default]
    Plain,
    /// A pair of a key and the value, by `jepsen.independent`.
    Independent,
    /// The same, where the value is a pair of a version and the value proper, as in the tests of etcd.
    Versioned,
}

#[derive(Default)]
pub(super) struct Survey {
    pub(super) shape: Shape,
    pub(super) accounts: Accounts,
    /// Whether anything was called that is not a read. It may have failed.
    pub(super) has_changes: bool,
    /// Whether an absent key is read as nil. Porcupine's logs have the empty string there.
    pub(super) reads_nil: bool,
    /// The first operation that is not a read.
    first_update: Option<Function>,
}

impl Survey {
    /// Reads events until all facts are known. A bank is read to the end, to collect and number all its
    /// accounts. `chosen` is the data type that the user named.
    pub(super) fn of(text: &str, chosen: Option<DataType>) -> Result<Survey, HistoryError> {
        let mut survey = Survey::default();
        // If a write's value is a pair, it may be `[key value]` or a value that is a pair. Only an operation
        // without arguments, such as a read, settles the shape.
        let mut is_shape_certain = false;
        let mut is_absence_certain = false;
        for_each_event(text, |event| {
            let Some(function) = event.function.as_deref().and_then(Function::named) else {
                return Ok(ControlFlow::Continue(()));
            };
            if !function.is_read() {
                survey.has_changes = true;
                survey.first_update.get_or_insert(function);
            }

            // A failed or indeterminate operation may complete with any value, such as an error.
            if matches!(event.kind, Kind::Fail | Kind::Info) {
                return Ok(ControlFlow::Continue(()));
            }

            if !is_shape_certain && let Some(shape) = shape(&event, function) {
                survey.shape = shape;
                is_shape_certain = function.arguments().is_empty();
            }
            let value = survey.without_key(&event);
            // Collect account names in case this is a bank. They are dropped below if it is not.
            survey.accounts.meet(function, value);
            if event.key.is_some() && event.kind == Kind::Ok && function.is_read() {
                survey.reads_nil = event.value == Edn::Nil;
                is_absence_certain = survey.reads_nil || event.value.word() == Some("");
            }

            let is_known = is_shape_certain
                && survey.has_changes
                && (is_absence_certain || event.key.is_none())
                && !survey.has_transfers();
            Ok(if is_known { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })?;

        if !survey.has_transfers() && chosen != Some(DataType::Bank) {
            survey.accounts = Accounts::default();
        }
        survey.accounts.assign_numbers();
        Ok(survey)
    }

    /// Returns whether the history is of a register, whose reads return a value that was written as a whole.
    pub(super) fn is_register(&self) -> bool {
        matches!(self.first_update, Some(Function::Write | Function::Cas | Function::Put))
    }

    /// Returns whether the history is of a set, a counter or a bank, whose reads accumulate all updates.
    pub(super) fn is_collection(&self) -> bool {
        let sums_up =
            |function: Function| function.counts() || matches!(function, Function::Add | Function::Transfer);
        self.first_update.is_some_and(sums_up)
    }

    /// Returns what a read finds in an empty set, counter or bank. Only the other reads tell a counter with
    /// `add` from a set.
    pub(super) fn empty(&self, text: &str, chosen: Option<DataType>) -> Output {
        let mut is_counter =
            chosen == Some(DataType::Counter) || self.first_update.is_some_and(Function::counts);
        // The reader reports a malformed event when it gets there.
        let _ = for_each_event(text, |event| {
            let is_read = event.kind == Kind::Ok && Function::named(event.name()) == Some(Function::Read);
            is_counter |= is_read && matches!(self.without_key(&event), Edn::Scalar(Value::Number(_)));
            Ok(if is_counter { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        });

        let balances = self.accounts.balances(&Edn::Map(Vec::new())).unwrap_or_default();
        if is_counter {
            Output::Value(0.into())
        } else {
            Output::Array(balances.into_iter().map(Value::Number).collect())
        }
    }

    fn without_key<'a>(&self, event: &'a Event) -> &'a Edn {
        match (self.shape, event.value.elements()) {
            (Shape::Independent, Some([_, value])) => value,
            _ => &event.value,
        }
    }

    fn has_transfers(&self) -> bool {
        self.first_update == Some(Function::Transfer)
    }
}

/// Returns the shape of all values, if this event shows it, or `None` if several are possible.
fn shape(event: &Event, function: Function) -> Option<Shape> {
    let has_no_arguments = function.arguments().is_empty();
    let is_pair = |form: &Edn| matches!(form, Edn::Vector(elements) if elements.len() == 2);
    if event.key.is_some() {
        return Some(Shape::Plain);
    }

    let value = match &event.value {
        Edn::Nil if has_no_arguments && event.kind == Kind::Invoke => return Some(Shape::Plain),
        Edn::Nil => return None,
        Edn::Vector(elements) => match &elements[..] {
            [_, value] => value,
            // A key, and the two values of a swap.
            [_, _, _] if function == Function::Cas => return Some(Shape::Independent),
            _ => return Some(Shape::Plain),
        },
        _ => return (!has_no_arguments).then_some(Shape::Plain),
    };

    let versioned = |is_versioned| if is_versioned { Shape::Versioned } else { Shape::Independent };
    match (function, event.kind) {
        // A read may return a pair, but it is only called with one if that names a key.
        (_, Kind::Invoke) if has_no_arguments => Some(versioned(is_pair(value))),
        _ if has_no_arguments => None,
        (Function::Transfer, _) if matches!(value, Edn::Map(_)) => Some(Shape::Independent),
        (Function::Cas, _) => match value {
            Edn::Vector(inner) => Some(versioned(inner.last().is_some_and(is_pair))),
            _ => Some(Shape::Plain),
        },
        (Function::Write, _) => Some(versioned(is_pair(value))),
        (function, _) if function.arguments().len() == 1 => Some(Shape::Independent),
        _ => Some(Shape::Plain),
    }
}

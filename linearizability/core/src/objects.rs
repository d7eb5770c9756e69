//! Splits a history by object. A history is linearizable if and only if its restriction to each object is
//! (locality, Herlihy & Wing 1990 §3.1).
//!
//! An object is one key, or one element of a set.
use crate::{
    History, Op, Output, Value,
    hash::FastMap,
    history::Class,
    model::AnyObject,
    search::{start::Problem, transitions::Transitions, window::Interval},
    symbol::Symbol,
};

/// The operations on one object that can matter.
#[derive(Clone, Debug)]
pub(crate) struct Object {
    pub(crate) key: Symbol,
    /// Their numbers in the history, in call order. Reads without a response are left out: they have no
    /// observable effect.
    pub(crate) operations: Vec<u32>,
}

/// Returns the objects of a history, in the order of their first operations.
pub(crate) fn split(history: &History) -> Vec<Object> {
    let mut indices = FastMap::<(Symbol, Symbol), usize>::default();
    let mut objects = Vec::new();
    // Cache the previous operation's object, which is often the next one's too.
    let mut last = None;
    for (number, operation) in history.packed().iter().enumerate() {
        if operation.is_open() && operation.class.function.is_read() {
            continue;
        }

        let name = history.object(number);
        let index = match last {
            Some((known, index)) if known == name => index,
            _ => *indices.entry(name).or_insert_with(|| {
                let room = if objects.is_empty() { history.len() } else { 0 };
                objects.push(Object { key: operation.key, operations: Vec::with_capacity(room) });
                objects.len() - 1
            }),
        };
        last = Some((name, index));
        objects[index].operations.push(number as u32);
    }

    // The first object got room for the whole history.
    if objects.len() > 1 {
        objects[0].operations.shrink_to_fit();
    }
    for object in &mut objects {
        let call = |number: &u32| history.packed()[*number as usize].call;
        if !object.operations.is_sorted_by_key(call) {
            object.operations.sort_by_key(call);
        }
    }
    objects
}

impl AsRef<[u32]> for Object {
    fn as_ref(&self) -> &[u32] {
        &self.operations
    }
}

/// Merges the objects' orders into one. An operation's linearization point is the latest call among itself
/// and its predecessors in its object's order. That point lies between its own call and return.
pub(crate) fn merged<T: AsRef<[u32]>>(
    objects: &[T],
    orders: &[Vec<u32>],
    call: impl Fn(u32) -> u64,
) -> Vec<usize> {
    if let ([object], [order]) = (objects, orders) {
        return order.iter().map(|&local| object.as_ref()[local as usize] as usize).collect();
    }

    let mut moments = Vec::with_capacity(orders.iter().map(Vec::len).sum());
    for (object, order) in objects.iter().zip(orders) {
        let mut moment = 0;
        for &local in order {
            let number = object.as_ref()[local as usize];
            moment = moment.max(call(number));
            moments.push((moment, number));
        }
    }
    if !moments.is_sorted_by_key(|&(moment, _)| moment) {
        moments.sort_by_key(|&(moment, _)| moment);
    }
    moments.into_iter().map(|(_, number)| number as usize).collect()
}

/// The search's input: the operations of an object, in call order.
pub(crate) struct Task<Op, Output> {
    pub(crate) intervals: Vec<Interval>,
    pub(crate) classes: Vec<(Op, Option<Output>)>,
}

impl Task<Op, Output> {
    pub(crate) fn problem(self, model: &AnyObject) -> Problem<'_> {
        Problem::new(&self.intervals, Transitions::new(model, self.classes))
    }
}

impl Object {
    pub(crate) fn task(&self, history: &History) -> Task<Op, Output> {
        let mut numbers = FastMap::<Class, u32>::default();
        let mut classes = Vec::new();
        let mut intervals = Vec::with_capacity(self.operations.len());
        for &number in &self.operations {
            let packed = &history.packed()[number as usize];
            let class = *numbers.entry(packed.class).or_insert_with(|| {
                let operation = history.operation(number as usize);
                classes.push((operation.op, operation.returned.map(|end| end.output)));
                classes.len() as u32 - 1
            });
            let returned = (!packed.is_open()).then_some(packed.returned);
            intervals.push(Interval { call: packed.call, returned, class });
        }
        Task { intervals, classes }
    }

    /// Returns the object with only these of its operations.
    pub(crate) fn only(&self, locals: &[u32]) -> Object {
        let operations = locals.iter().map(|&local| self.operations[local as usize]).collect();
        Object { key: self.key, operations }
    }

    pub(crate) fn key(&self, history: &History) -> Option<Value> {
        history.interner().value(self.key)
    }
}

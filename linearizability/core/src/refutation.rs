//! The raw result of a fast path or search that found no linearization.
use crate::{
    DataType,
    fast::Operations,
    function::Function,
    hash::FastSet,
    history::{Answer, Class, Packed},
};

/// Evidence that an object has no linearization.
pub(crate) struct Refutation {
    /// Operations that have no linearization, numbered within the object, in call order.
    pub(crate) core: Vec<u32>,
    /// The operation whose return a search could not get past.
    pub(crate) stuck: u32,
    /// The states in which `stuck` was tried.
    pub(crate) states: Vec<String>,
}

impl Refutation {
    /// Makes a refutation from operations without a linearization. The last one counts as stuck, because only
    /// a search could tell exactly.
    pub(crate) fn of(mut core: Vec<u32>) -> Self {
        let stuck = *core.last().expect("nothing at all is linearizable");
        core.sort_unstable();
        Refutation { core, stuck, states: Vec::new() }
    }
}

/// Returns the operations that were called before `stuck` returned. One that returned later may have seen
/// later operations, which are missing here. So it is left out if it changes nothing, or if it found a value
/// that no operation had stored by then.
pub(crate) fn called_by(operations: Operations<'_>, stuck: u32) -> Vec<u32> {
    // The model of etcd relies on all responses, also on later ones.
    if operations.history.data_type() == DataType::EtcdStore {
        return (0..operations.len() as u32).collect();
    }

    let end = operations.get(stuck).returned;
    let called = operations.iter().take_while(|(_, operation)| operation.call <= end);
    let mut put = FastSet::from_iter([operations.history.initial_symbol()]);
    for (_, Packed { class, .. }) in called.clone() {
        match class.function {
            // Appends and increments make values that no operation names, so nothing can be left out.
            function if function == Function::Append || function.counts() => {
                return called.map(|(local, _)| local).collect();
            }
            Function::Cas | Function::CasIfVersion => put.insert(class.arguments[1]),
            _ => put.insert(class.arguments[0]),
        };
    }

    let found = |class: &Class| match (class.function, class.answer) {
        (Function::Cas, _) => Some(class.arguments[0]),
        (Function::Deq | Function::Pop | Function::DeleteMin | Function::GetAndSet, Answer::Value(taken)) => {
            Some(taken)
        }
        _ => None,
    };
    let may_matter = |(_, operation): &(u32, &Packed)| {
        let is_late = operation.returned > end && !operation.is_open();
        let class = &operation.class;
        !is_late || !class.only_reads() && found(class).is_none_or(|found| put.contains(&found))
    };
    called.filter(may_matter).map(|(local, _)| local).collect()
}

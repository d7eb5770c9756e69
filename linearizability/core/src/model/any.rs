//! An enum of the built-in objects, so that the checker is compiled only once.
use super::{
    Accounts, AppendLog, Bank, Counter, FencedLock, KeyValue, Lock, Object, PriorityQueue, Queue,
    ReentrantLock, Set, Stack, WholeSet, etcd::Etcd, versioned::Versioned,
};
use crate::{DataType, History, Op, Output, Value, history::Start};

/// Defines `AnyObject` and `AnyState` with a variant for each named object, and dispatches [`Object`] to it.
macro_rules! any_object {
    ($($name:ident)*) => {
        #[derive(Clone, Debug)]
        pub(crate) enum AnyObject {
            $($name($name),)*
        }

        /// The state of an object of the same name.
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub(crate) enum AnyState {
            $($name(<$name as Object>::State),)*
        }

        impl Object for AnyObject {
            type State = AnyState;

            fn initial(&self) -> AnyState {
                match self {
                    $(AnyObject::$name(object) => AnyState::$name(Object::initial(object)),)*
                }
            }

            fn apply(&self, state: &AnyState, op: &Op) -> Option<(AnyState, Output)> {
                match (self, state) {
                    $((AnyObject::$name(object), AnyState::$name(state)) => {
                        let (after, output) = object.apply(state, op)?;
                        Some((AnyState::$name(after), output))
                    })*
                    _ => None,
                }
            }

            fn answered(&self, state: &AnyState, op: &Op, output: Option<&Output>) -> Option<AnyState> {
                match (self, state) {
                    $((AnyObject::$name(object), AnyState::$name(state)) => {
                        object.answered(state, op, output).map(AnyState::$name)
                    })*
                    _ => None,
                }
            }

            fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
                match self {
                    $(AnyObject::$name(object) => Object::is_read_only(object, op, output),)*
                }
            }

            fn describe(&self, state: &AnyState) -> String {
                match (self, state) {
                    $((AnyObject::$name(object), AnyState::$name(state)) => Object::describe(object, state),)*
                    _ => format!("{state:?}"),
                }
            }

            fn heap_bytes(&self, state: &AnyState) -> usize {
                state.heap_bytes()
            }

            fn ops_to_rebuild(&self, state: &AnyState) -> Option<Vec<Op>> {
                match (self, state) {
                    $((AnyObject::$name(object), AnyState::$name(state)) => object.ops_to_rebuild(state),)*
                    _ => None,
                }
            }

            fn is_overwritten(&self) -> bool {
                match self {
                    $(AnyObject::$name(object) => object.is_overwritten(),)*
                }
            }
        }
    };
}

any_object! {
    KeyValue Queue Stack Set WholeSet PriorityQueue Counter Bank Accounts AppendLog Lock ReentrantLock FencedLock
    Versioned Etcd
}

impl AnyState {
    /// Estimates the heap bytes that this state does not share with other states.
    fn heap_bytes(&self) -> usize {
        match self {
            AnyState::Queue(values) | AnyState::PriorityQueue(values) | AnyState::WholeSet(values) => {
                values.capacity() * size_of::<Value>()
            }
            AnyState::Bank(balances) | AnyState::Accounts((_, balances)) => size_of_val(&balances[..]),
            AnyState::KeyValue(Some(Value::Text(text))) => text.len(),
            // A chain shares all its links but the last with other states. A link is about two values large.
            AnyState::Stack(_) | AnyState::AppendLog(_) => 2 * size_of::<Value>(),
            AnyState::Etcd(store) => store.heap_bytes(),
            _ => 0,
        }
    }
}

impl AnyObject {
    /// Returns the model of the objects that a history is about.
    pub(crate) fn of(history: &History) -> Self {
        let accounts = history.accounts();
        match (history.data_type(), history.start()) {
            // Jepsen's banks have arbitrary initial balances, which the history may leave unknown.
            (DataType::Bank, Start::Open) => AnyObject::Accounts(Accounts { balances: None, accounts }),
            (DataType::Bank, Start::Balances(balances)) => {
                AnyObject::Accounts(Accounts { balances: Some(balances.to_vec()), accounts })
            }
            (DataType::EtcdStore, _) => AnyObject::Etcd(Etcd::of(history)),
            // A read of the whole set connects the elements, so they cannot be checked one by one.
            (DataType::Set, _) if history.is_read_whole() => AnyObject::WholeSet(WholeSet),
            (data_type, _) => AnyObject::new(data_type, history.initial(), accounts),
        }
    }

    /// Makes an object of this type. `initial` replaces the default initial value of the type. Only a bank
    /// has `accounts`.
    pub(crate) fn new(data_type: DataType, initial: Option<&Value>, accounts: usize) -> Self {
        match data_type {
            DataType::Register | DataType::CasRegister | DataType::KeyValue => {
                AnyObject::register(initial.cloned())
            }
            DataType::Queue => AnyObject::Queue(Queue),
            DataType::Stack => AnyObject::Stack(Stack),
            DataType::Set => AnyObject::Set(Set),
            DataType::PriorityQueue => AnyObject::PriorityQueue(PriorityQueue),
            // A counter with an initial value is modelled as a key.
            DataType::Counter if initial.is_some() => AnyObject::register(initial.cloned()),
            DataType::Counter => AnyObject::Counter(Counter),
            DataType::Bank => {
                let initial = match initial {
                    Some(Value::Number(initial)) => *initial,
                    _ => Bank::INITIAL,
                };
                AnyObject::Bank(Bank { accounts, initial })
            }
            DataType::AppendLog => AnyObject::AppendLog(AppendLog),
            DataType::Lock => AnyObject::Lock(Lock),
            DataType::ReentrantLock => AnyObject::ReentrantLock(ReentrantLock),
            DataType::FencedLock => AnyObject::FencedLock(FencedLock),
            DataType::VersionedKeyValue => {
                AnyObject::Versioned(Versioned(KeyValue { initial: initial.cloned() }))
            }
            DataType::EtcdStore => AnyObject::Etcd(Etcd::default()),
            other => unreachable!("each data type has a model, but {other} has none"),
        }
    }

    /// Makes a register, or a key, that holds this value initially.
    pub(crate) fn register(initial: Option<Value>) -> Self {
        AnyObject::KeyValue(KeyValue { initial })
    }
}

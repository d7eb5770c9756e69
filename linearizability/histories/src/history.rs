//! A history: the clients' calls and responses, with their times.
//!
//! Operations keep the order in which they were given; that index is their number everywhere in this crate.
//! Each is packed into 56 bytes, with its values interned as symbols, so that a million of them fit in
//! memory.
use std::sync::Arc;

use crate::{
    DataType, HistoryError, Op, Operation, Output, Return, Value,
    format::{
        keys::Columns,
        outcomes::{Ending, Evidence, Tally},
    },
    function::Function,
    hash::{FastMap, FastSet},
    symbol::{Interner, Symbol},
};

mod answers;
mod bank;
mod builder;
mod clock;
mod set;
mod stretched;
mod describe;
mod wrappers;
mod writes;

pub(crate) use answers::Failed;
pub use builder::HistoryBuilder;
use describe::Names;
pub use stretched::{Clock, Span};

/// A history that is well formed: every return comes after its call, and no client has two operations open.
#[derive(Clone, Debug)]
pub struct History {
    data_type: DataType,
    /// The initial value of each object, if it differs from the type's default.
    initial: Option<Value>,
    start: Start,
    /// Whether only the responses say what the objects start with.
    is_start_inferred: bool,
    /// Whether the dequeues of a `drain` have different clients, so that nothing keeps their order.
    has_overlapped_drain: bool,
    /// How many accounts a bank has.
    accounts: usize,
    /// Whether some operation reads a whole set, so that its elements cannot be checked separately.
    is_read_whole: bool,
    /// Shared by all parts of a history.
    interner: Arc<Interner>,
    /// The id of each client, indexed by `Packed::client`.
    clients: Vec<u64>,
    operations: Vec<Packed>,
    /// Whether a client called at the time of its last response.
    has_ties: bool,
    /// Converts times back to those that were given, if this history has others.
    clock: Option<Arc<Clock>>,
    /// The file's own spellings of clients, accounts and times, for messages.
    names: Arc<Names>,
    /// How many lines of the file were skipped because they are not operations.
    left_out: usize,
    /// How the operations of the file ended, if its format has words for that.
    tally: Arc<Tally>,
    /// The failed writes.
    failed: Arc<Vec<Failed>>,
    /// Remarks on how ambiguous responses were interpreted.
    remarks: Arc<Vec<String>>,
    /// The unread columns, while a file is read for a caller that wants them.
    columns: Option<Box<Columns>>,
}

/// The initial state of the objects, in addition to `initial`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Start {
    /// The type's default, or `initial`.
    #[default]
    Usual,
    /// Any state that explains the responses.
    Open,
    /// The balance of each account of a bank.
    Balances(Arc<[i64]>),
}

/// An operation in its compact form, with interned values.
#[derive(Clone, Copy, Debug)]
pub struct Packed {
    pub call: u64,
    /// `u64::MAX` when it never returned.
    pub returned: u64,
    pub client: u32,
    pub key: Symbol,
    pub line: u32,
    pub class: Class,
}

/// The request and response of an operation, which is all that a model sees. Operations of one class are
/// interchangeable.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub struct Class {
    pub function: Function,
    pub arguments: [Symbol; 3],
    pub answer: Answer,
}

/// An output in its compact form, with interned values.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub enum Answer {
    /// No response was ever seen.
    Open,
    Bool(bool),
    /// `Symbol::NONE` for null.
    Value(Symbol),
    /// A node of the trie of arrays.
    Array(u32),
}

impl History {
    /// Creates a history from operations in memory.
    ///
    /// ```
    /// # use synod_linearizability_histories as synod_linearizability;
    /// use synod_linearizability::{History, Op, Operation, Output};
    ///
    /// let history = History::new([
    ///     Operation::called(1, 0, Op::Put(7.into())).on("x").returned(10, Output::Null),
    ///     Operation::called(2, 5, Op::Get).on("x").returned(6, Output::Value(7.into())),
    /// ])?;
    /// assert_eq!(history.len(), 2);
    /// # Ok::<(), synod_linearizability::HistoryError>(())
    /// ```
    pub fn new(operations: impl IntoIterator<Item = Operation>) -> Result<Self, HistoryError> {
        let mut builder = HistoryBuilder::default();
        for operation in operations {
            builder.push(operation)?;
        }
        builder.finish()
    }

    /// Returns how many operations it has.
    #[inline]
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Returns whether it has no operations.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// Returns operation `number`, counted from 0 in the order in which they were given.
    pub fn operation(&self, number: usize) -> Operation {
        let packed = &self.operations[number];
        let class = packed.class;
        let arguments = class.arguments.map(|symbol| self.interner.value(symbol));
        let op = Op::new(class.function, arguments).expect("packed with all its arguments");
        let output = match class.answer {
            Answer::Open => None,
            Answer::Bool(answer) => Some(Output::Bool(answer)),
            Answer::Value(symbol) => Some(Output::from(self.interner.value(symbol))),
            Answer::Array(node) => Some(Output::Array(self.interner.array_values(node))),
        };

        let original = |time: u64| self.clock.as_ref().map_or(time, |clock| clock.original(time));
        Operation {
            client: self.clients[packed.client as usize],
            key: self.interner.value(packed.key),
            op,
            call: original(packed.call),
            returned: output.map(|output| Return { at: original(packed.returned), output }),
        }
    }

    /// Returns all operations, in the order in which they were given.
    pub fn operations(&self) -> impl ExactSizeIterator<Item = Operation> + '_ {
        (0..self.len()).map(|number| self.operation(number))
    }

    /// Returns the line of the file that operation `number` was read from, or `number + 1`.
    pub fn line(&self, number: usize) -> usize {
        self.operations[number].line as usize
    }

    /// Returns how many lines of its file were skipped because they are not operations, such as log messages.
    pub fn lines_left_out(&self) -> usize {
        self.left_out
    }

    /// Returns how the operations of its file ended.
    #[doc(hidden)]
    pub fn tally(&self) -> Tally {
        let mut tally = Tally::clone(&self.tally);
        if tally.is_empty() {
            for operation in &self.operations {
                let ending = if operation.is_open() { Ending::Unknown } else { Ending::Succeeded };
                tally.add(operation.line as usize, ending, Evidence::Response);
            }
        }
        tally
    }

    #[doc(hidden)]
    pub fn is_start_inferred(&self) -> bool {
        self.is_start_inferred
    }

    #[doc(hidden)]
    pub fn has_overlapped_drain(&self) -> bool {
        self.has_overlapped_drain
    }

    /// Returns the data type of its objects.
    #[inline]
    pub fn data_type(&self) -> DataType {
        self.data_type
    }

    /// Returns a history of only these operations, in this order. They keep their lines.
    pub fn restricted_to(&self, numbers: &[usize]) -> History {
        let operations = numbers.iter().map(|&number| self.operations[number]).collect();
        History {
            operations,
            initial: self.initial.clone(),
            start: self.start.clone(),
            clients: self.clients.clone(),
            interner: self.interner.clone(),
            clock: self.clock.clone(),
            names: self.names.clone(),
            tally: Arc::default(),
            failed: self.failed.clone(),
            remarks: self.remarks.clone(),
            columns: None,
            ..*self
        }
    }

    /// Returns a copy in which operations with different labels in `parts` are on different objects, with
    /// numbers for keys. `parts` has one label for each operation. Returns `None` if that splits no object.
    #[doc(hidden)]
    pub fn split(&self, parts: &[u64]) -> Option<History> {
        let mut history = self.clone();
        let mut numbers = FastMap::default();
        let interner = Arc::make_mut(&mut history.interner);
        for (operation, part) in history.operations.iter_mut().zip(parts) {
            let next = Value::Number(numbers.len() as i64);
            operation.key = *numbers.entry((operation.key, *part)).or_insert_with(|| interner.symbol(&next));
        }
        let keys = numbers.keys().map(|(key, _)| key).collect::<FastSet<_>>();
        (numbers.len() > keys.len()).then_some(history)
    }

    pub(crate) fn take_columns(&mut self) -> Columns {
        *self.columns.take().unwrap_or_default()
    }

    /// Returns the same history where these operations were not answered yet.
    #[doc(hidden)]
    pub fn with_open(mut self, is_open: impl Fn(usize, &Packed) -> bool) -> History {
        for (index, operation) in self.operations.iter_mut().enumerate() {
            if is_open(index, operation) {
                operation.returned = u64::MAX;
                operation.class.answer = Answer::Open;
            }
        }
        self
    }

    /// Returns the same history of a set, where each read of the whole set asks only whether it contains this
    /// element.
    #[doc(hidden)]
    pub fn asking_for(mut self, element: Symbol) -> History {
        for Packed { class, .. } in &mut self.operations {
            if let Answer::Array(node) = class.answer {
                class.answer = Answer::Bool(self.interner.arrays().symbols(node).contains(&element));
                class.function = Function::Contains;
                class.arguments[0] = element;
            }
        }
        History { is_read_whole: false, ..self }
    }

    /// Returns the object of an operation: its key, and also its element if the set is never read as a whole.
    #[doc(hidden)]
    #[inline]
    pub fn object(&self, number: usize) -> (Symbol, Symbol) {
        let Packed { key, class, .. } = self.operations[number];
        (key, if self.is_split_by_element() { class.arguments[0] } else { Symbol::NONE })
    }

    /// Returns the same history of objects that hold this value initially; see [`HistoryBuilder::initial`].
    pub fn starting_with(&self, initial: impl Into<Value>) -> Result<History, HistoryError> {
        let mut builder = HistoryBuilder::of(self).initial(initial.into());
        builder.history.start = Start::Usual;
        builder.finish()
    }

    /// Returns whether a client called at the time of its last response.
    #[doc(hidden)]
    pub fn has_ties(&self) -> bool {
        self.has_ties
    }

    /// Returns the history on another clock: with another call and return for each operation.
    #[doc(hidden)]
    pub fn with_times(&self, times: &[(u64, u64)], clock: Clock) -> History {
        let mut history = self.clone();
        for (operation, times) in history.operations.iter_mut().zip(times) {
            (operation.call, operation.returned) = *times;
        }
        history.has_ties = false;
        history.clock = Some(Arc::new(clock));
        history
    }

    #[doc(hidden)]
    pub fn start(&self) -> &Start {
        &self.start
    }

    /// Returns how many accounts a bank has.
    #[doc(hidden)]
    pub fn accounts(&self) -> usize {
        self.accounts
    }

    /// Returns whether each element of a set is an object of its own, since no operation looks at two of
    /// them.
    #[doc(hidden)]
    #[inline]
    pub fn is_split_by_element(&self) -> bool {
        self.data_type == DataType::Set && !self.is_read_whole
    }

    /// Returns whether some operation reads a set as a whole.
    #[doc(hidden)]
    pub fn is_read_whole(&self) -> bool {
        self.is_read_whole
    }

    /// Returns whether the objects have unknown values that no operation changes.
    #[doc(hidden)]
    pub fn is_constant(&self) -> bool {
        self.start == Start::Open && self.data_type != DataType::Bank
    }

    /// Returns the symbol of the initial value.
    #[doc(hidden)]
    pub fn initial_symbol(&self) -> Symbol {
        let known = |initial: &Value| self.interner.known(initial).unwrap_or(Symbol::UNSEEN);
        self.initial.as_ref().map_or(Symbol::NONE, known)
    }

    /// Returns the initial value of a register or key, if any.
    pub fn initial(&self) -> Option<&Value> {
        self.initial.as_ref()
    }

    /// Returns how many clients it has.
    #[doc(hidden)]
    pub fn clients(&self) -> usize {
        self.clients.len()
    }

    #[doc(hidden)]
    #[inline]
    pub fn packed(&self) -> &[Packed] {
        &self.operations
    }

    #[doc(hidden)]
    #[inline]
    pub fn interner(&self) -> &Interner {
        &self.interner
    }
}

/// Returns the value that an operation with these arguments puts into its object, if it takes effect.
#[inline]
pub fn put(function: Function, arguments: [Symbol; 3]) -> Option<Symbol> {
    use Function::{Add, Append, Cas, CasIfVersion, Enq, GetAndSet, Insert, Push, Put, PutIfVersion, Write};
    match function {
        Write | Put | Append | Enq | Push | Insert | Add | GetAndSet | PutIfVersion => Some(arguments[0]),
        Cas | CasIfVersion => Some(arguments[1]),
        _ => None,
    }
}

impl Class {
    /// Returns whether the operation is a write whose response says something about the old value.
    pub fn reveals_old_value(self) -> bool {
        // A delete may report how many keys it removed. The numbers 0 and 1 are their own symbols.
        self.function == Function::GetAndSet
            || self.function == Function::Delete && matches!(self.answer, Answer::Value(Symbol(0 | 1)))
    }

    /// Returns the value that the operation puts into its object, unless its response reports a failure.
    #[inline]
    pub fn put(self) -> Option<Symbol> {
        if self.answer == Answer::Bool(false) { None } else { put(self.function, self.arguments) }
    }

    /// Returns whether the operation changed nothing: it is a read, it failed, or it found nothing to remove.
    #[inline]
    pub fn only_reads(self) -> bool {
        match self.function {
            Function::Deq | Function::Pop | Function::DeleteMin => self.answer == Answer::Value(Symbol::NONE),
            function => function.is_read() || self.answer == Answer::Bool(false),
        }
    }
}

impl Packed {
    #[inline]
    pub fn is_open(&self) -> bool {
        self.class.answer == Answer::Open
    }
}

/// An empty history of a register.
impl Default for History {
    fn default() -> Self {
        History {
            data_type: DataType::Register,
            initial: None,
            start: Start::Usual,
            accounts: 0,
            is_read_whole: false,
            interner: Arc::default(),
            clients: Vec::new(),
            operations: Vec::new(),
            has_ties: false,
            clock: None,
            names: Arc::default(),
            left_out: 0,
            is_start_inferred: false,
            has_overlapped_drain: false,
            tally: Arc::default(),
            failed: Arc::default(),
            remarks: Arc::default(),
            columns: None,
        }
    }
}

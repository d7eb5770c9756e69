//! Generated histories, for the criterion benchmarks and for `scripts/bench-porcupine`.
use anyhow::Result;
use synod_linearizability::{
    DataType, History, HistoryBuilder, Operation, Options, Output, Verdict, check,
    generate::{Workload, operations, unique_operations},
};

/// Describes a synthetic history: its type, size, clients and lost answers.
pub struct Case {
    pub data_type: DataType,
    /// How many different values are written. With `None`, no value is written twice.
    values: Option<u64>,
    pub operations: u64,
    clients: u64,
    /// With zero keys, all operations are on one object.
    keys: u64,
    /// The number of operations in a thousand that are never answered.
    unanswered: u64,
}

impl Case {
    const fn new(data_type: DataType, operations: u64, clients: u64, keys: u64, unanswered: u64) -> Self {
        Case { data_type, values: None, operations, clients, keys, unanswered }
    }

    /// 30,000 operations of ten clients on ten keys, a tenth of them unanswered.
    pub const fn long(data_type: DataType) -> Self {
        Case::new(data_type, 30_000, 10, 10, 100)
    }

    /// Short and long histories of each type, with and without calls that got no answer.
    pub fn all() -> Vec<Case> {
        use DataType::{CasRegister, KeyValue, Register};
        let mut cases = Vec::new();
        for data_type in DataType::ALL {
            cases.extend([0, 200].map(|unanswered| Case::new(data_type, 1_000, 5, 0, unanswered)));
            cases.push(Case::long(data_type));
        }
        cases.push(Case { values: Some(5), ..Case::new(CasRegister, 1_000, 10, 0, 0) });
        cases.push(Case { values: Some(5), ..Case::new(CasRegister, 1_000, 10, 0, 200) });
        cases.push(Case { values: Some(5), ..Case::new(CasRegister, 1_000, 20, 0, 0) });
        cases.push(Case { values: Some(5), ..Case::new(CasRegister, 30_000, 10, 10, 100) });
        cases.push(Case { values: Some(5), ..Case::new(CasRegister, 100_000, 4, 0, 0) });
        cases.extend([10, 110].map(|unanswered| Case::new(KeyValue, 30_000, 10, 10, unanswered)));
        cases.push(Case::new(KeyValue, 3_000, 80, 10, 0));
        cases.push(Case::new(Register, 1_000_000, 10, 0, 0));
        cases.push(Case::new(KeyValue, 1_000_000, 10, 1_000, 50));
        cases
    }

    pub fn name(&self) -> String {
        let thousands = |number: u64| match number {
            1_000_000.. => format!("{} million", number / 1_000_000),
            _ => format!("{},{:03}", number / 1_000, number % 1_000),
        };
        let values = self.values.map_or_else(String::new, |values| format!(", {values} values"));
        let keys = if self.keys == 0 { String::new() } else { format!(" on {} keys", self.keys) };
        let (operations, percent) = (thousands(self.operations), self.unanswered / 10);
        format!(
            "{}{values}, {operations} operations{keys}, {} clients, {percent} % unanswered",
            self.data_type, self.clients
        )
    }

    pub fn history(&self) -> History {
        let load = Workload {
            clients: self.clients,
            operations: self.operations,
            unanswered: self.operations * self.unanswered / 1_000,
            keys: self.keys,
            seed: 1,
            ..Workload::default()
        };
        match self.values {
            None => load.linearizable(self.data_type, unique_operations(self.data_type)),
            Some(values) => load.linearizable(self.data_type, operations(self.data_type, values)),
        }
    }
}

/// Returns the history with one late response replaced by a much earlier one to the same kind of call on the
/// same object, which makes it non-linearizable. Returns `None` if the unanswered calls can explain any
/// response.
pub fn with_wrong_answer(history: &History) -> Result<Option<History>> {
    /// The number of answers that are tried before the search for a wrong one gives up.
    const TRIES: usize = 100;
    let operations: Vec<Operation> = history.operations().collect();
    let answer = |operation: &Operation| operation.returned.as_ref().map(|end| end.output.clone());
    // Selects the operations that returned a value.
    let tells = |operation: &&Operation| !matches!(answer(operation), None | Some(Output::Null));
    for late in (operations.len() * 9 / 10..operations.len()).take(TRIES) {
        let victim = &operations[late];
        let is_like = |other: &&Operation| {
            other.op.name() == victim.op.name() && other.key == victim.key && answer(other) != answer(victim)
        };
        let early = operations[..operations.len() / 2].iter().rev().filter(tells).find(is_like);
        let Some(early) = early.filter(|_| tells(&victim)) else { continue };
        let mut spoilt = operations.clone();
        if let (Some(end), Some(output)) = (&mut spoilt[late].returned, answer(early)) {
            end.output = output;
        }
        let mut builder = HistoryBuilder::default().data_type(history.data_type());
        spoilt.into_iter().try_for_each(|operation| builder.push(operation))?;
        let spoilt = builder.finish()?;
        let options = Options::default().steps(1_000_000).explain(false);
        if !matches!(check(&spoilt, &options), Verdict::Linearizable { .. }) {
            return Ok(Some(spoilt));
        }
    }
    Ok(None)
}

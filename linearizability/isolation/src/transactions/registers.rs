//! Checks transactions on registers, whose reads do not reveal the version order as reads of a list do.
//!
//! A model holds if the writes of each register can be put into some order such that no cycle that the model
//! proscribes follows. Which write a read saw is known as long as no value is written twice; then most of the
//! order follows ([`order`]), and the rest is searched for. Where a value that was read repeats, only a search
//! for an order of the transactions themselves is left ([`search`]), so that models weaker than
//! serializability may stay undecided.
mod order;
mod reads;
mod search;

use super::{
    Anomaly, AnomalyKind, Level, Model, Order, Report, TransactionHistory, Verdict,
    model::{violation, weakest_level},
};
use crate::Options;
use order::Found;
use reads::Registers;

pub(super) fn check(history: &TransactionHistory, options: &Options) -> Report {
    let registers = Registers::of(history);
    let mut result = RegisterAnalysis { anomalies: registers.anomalies.clone(), verdicts: Vec::new() };

    // A strictly serial order satisfies all models at once. Its counterexample is used, and so shrunk, only
    // if values repeat.
    let strict = search::in_real_time(history, registers.is_ambiguous, options);
    if strict == search::Found::Order && result.anomalies.is_empty() {
        result.verdicts = Model::all().map(|model| (model, Verdict::Holds)).collect();
    } else if registers.is_ambiguous {
        result.by_search(&registers, strict, options);
    } else {
        result.by_order(&registers, options);
    }

    // Writes can always follow sessions and real time, so only a committed read of garbage violates read
    // uncommitted.
    let RegisterAnalysis { anomalies, mut verdicts } = result;
    for (model, verdict) in &mut verdicts {
        if model.level == Level::ReadUncommitted && !registers.has_committed_garbage {
            *verdict = Verdict::Holds;
        }
    }
    Report::new(history, anomalies, registers.live().count(), verdicts)
}

struct RegisterAnalysis {
    anomalies: Vec<Anomaly>,
    verdicts: Vec<(Model, Verdict)>,
}

impl RegisterAnalysis {
    /// Decides the models by ordering the writes, weakest model first.
    fn by_order(&mut self, registers: &Registers<'_>, options: &Options) {
        for model in Model::all() {
            let verdict = match violation(&self.anomalies, model) {
                Some(violated) => violated,
                None => match order::find(registers, model, options) {
                    Found::Order => Verdict::Holds,
                    Found::Unknown => Verdict::NoAnomalyFound,
                    Found::Cycle(anomaly) => {
                        let kind = anomaly.kind;
                        debug_assert!(model.proscribes(kind), "{kind} is allowed by {model}");
                        self.anomalies.push(anomaly);
                        Verdict::Violated(vec![kind])
                    }
                },
            };
            self.verdicts.push((model, verdict));
        }
    }

    /// Decides the models by searching for a serial order. `strict` is the result of that search under
    /// real-time order.
    fn by_search(&mut self, registers: &Registers<'_>, strict: search::Found, options: &Options) {
        // The reads whose writers are known may have a cycle by themselves.
        for order in Order::ALL {
            let model = Model { level: Level::ReadCommitted, order };
            if violation(&self.anomalies, model).is_none()
                && let Found::Cycle(anomaly) = order::find(registers, model, options)
            {
                self.anomalies.push(anomaly);
            }
        }

        let any_order = search::in_any_order(registers.history, options);
        // A search that proves that there is no order is reported only if no anomaly rules out the model yet.
        for (order, found) in [(Order::Data, &any_order), (Order::RealTime, &strict)] {
            if let search::Found::None(transactions) = found
                && violation(&self.anomalies, Model { level: Level::Serializable, order }).is_none()
            {
                let text = "no order of these transactions explains what they read".to_owned();
                let transactions = transactions.iter().copied();
                self.anomalies.push(Anomaly::read(AnomalyKind::NoOrder(order), transactions, text));
            }
        }

        // A serial order in real time satisfies every model. An arbitrary one satisfies those that need
        // neither sessions nor real time. Without such a witness, nothing is proved.
        for model in Model::all() {
            let has_order = |found: &search::Found| *found == search::Found::Order;
            let verdict = violation(&self.anomalies, model).unwrap_or_else(|| {
                if has_order(&strict) || has_order(&any_order) && model.order == Order::Data {
                    Verdict::Holds
                } else {
                    Verdict::NoAnomalyFound
                }
            });
            self.verdicts.push((model, verdict));
        }
    }
}

/// Returns whether the level says anything about which versions a transaction reads together.
fn has_snapshots(level: Level) -> bool {
    level >= weakest_level(AnomalyKind::GSingle(Order::Data))
}

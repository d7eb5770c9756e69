//! The guarantee to clients: a receipt names one execution, so no two calls get the same one.
use std::collections::BTreeMap;

use serde_json::json;
use synod_protocol::ClientCall;
use synod_rpc::Rpc;

use crate::{Promise, promise::Judged};

/// Clients cannot see how often a call was executed. They can see a server that forgot an execution, which
/// then repeats a receipt.
pub(super) fn promise() -> Promise<Rpc> {
    Promise::own("receipts", "Unique Receipts", check_unique_receipts, |call| {
        let outcome = call.returned.map(|(_, outcome)| outcome);
        json!({ "client": call.client, "number": call.number, "called": call.called, "outcome": outcome })
    })
}

fn check_unique_receipts(calls: &[&ClientCall<Rpc>]) -> Judged {
    let mut owners = BTreeMap::new();
    let mut failed = 0;
    for call in calls {
        match call.returned {
            Some((_, Ok(receipt))) => {
                if let Some((client, number)) = owners.insert(receipt, (call.client, call.number)) {
                    return Judged::Broken(format!(
                        "{client}#{number} and {}#{} both got {receipt}",
                        call.client, call.number
                    ));
                }
            }
            Some((_, Err(_))) => failed += 1,
            None => {}
        }
    }
    Judged::Kept(format!("{} calls got a receipt of their own, and {failed} returned an error", owners.len()))
}

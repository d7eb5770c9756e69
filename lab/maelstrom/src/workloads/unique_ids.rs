//! `unique-ids`: no id is handed out twice.
use std::collections::HashMap;

use serde_json::json;

use super::{Requests, Workload};
use crate::{Call, Findings, Test};

pub(super) struct UniqueIds;

impl Workload for UniqueIds {
    fn name(&self) -> &'static str {
        "unique-ids"
    }

    fn requests(&self, _: &Test) -> Requests {
        Box::new(|_| json!({"type": "generate"}))
    }

    fn reply_fields(&self, _: &str) -> Option<&'static [&'static str]> {
        Some(&["id"])
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        let mut seen = HashMap::new();
        for (index, call) in calls.iter().enumerate().filter(|(_, call)| call.is_ok("generate")) {
            let id = call.body()["id"].to_string();
            if let Some(earlier) = seen.insert(id.clone(), index) {
                findings.violate("duplicate id", &[earlier, index], &|| {
                    format!("the id {id} was generated twice")
                });
            }
        }
    }
}

//! `broadcast` and `g-set`: every value that was acknowledged or read is in every final read.
//!
//! No read may have a value twice, or one that was refused or never added.
use std::{collections::HashMap, time::Duration};

use serde_json::{Value, json};

use super::{Requests, Workload, check_final_reads, integer};
use crate::{Call, Findings, Outcome, Test, finding_kind, verdict::quantiles};

/// The two workloads differ in the names of their messages and fields.
pub(super) struct Set {
    name: &'static str,
    add_type: &'static str,
    /// The field of a request that holds the value to add.
    add_field: &'static str,
    /// The only field of a read's reply, which lists the values.
    read_fields: &'static [&'static str],
}

pub(super) const BROADCAST: Set =
    Set { name: "broadcast", add_type: "broadcast", add_field: "message", read_fields: &["messages"] };
pub(super) const G_SET: Set =
    Set { name: "g-set", add_type: "add", add_field: "element", read_fields: &["value"] };

#[derive(Default)]
struct Element {
    value: i64,
    /// The call that added the value.
    added_by: usize,
    /// The call that first proved the value to be in the set, by its acknowledgement or by reading it.
    known_by: Option<usize>,
    /// The latest reads that have the value, and that lack it.
    last_present: Option<usize>,
    last_absent: Option<usize>,
}

impl Workload for Set {
    fn name(&self) -> &'static str {
        self.name
    }

    fn properties(&self) -> Vec<String> {
        vec!["No Value Is Lost".into()]
    }

    fn setup(&self, test: &Test) -> Option<Value> {
        (self.name == "broadcast")
            .then(|| json!({"type": "topology", "topology": test.topology.of(&test.nodes)}))
    }

    fn requests(&self, _: &Test) -> Requests {
        let add_type = self.add_type;
        let add_field = self.add_field;
        let mut added = 0;
        Box::new(move |random| {
            if random.below(2) == 0 {
                return json!({"type": "read"});
            }
            added += 1;
            json!({"type": add_type, add_field: added - 1})
        })
    }

    fn has_final_reads(&self) -> bool {
        true
    }

    fn reply_fields(&self, kind: &str) -> Option<&'static [&'static str]> {
        Some(if kind == "read" { self.read_fields } else { &[] })
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        let mut elements = Vec::new();
        let mut index_of_value = HashMap::new();
        for (index, call) in calls.iter().enumerate() {
            if let Some(value) = integer(&call.request[self.add_field]) {
                if index_of_value.insert(value, elements.len()).is_some() {
                    return findings.unknown.push(format!("the plan adds {value} twice"));
                }
                let known_by = (call.outcome == Outcome::Ok).then_some(index);
                elements.push(Element { value, added_by: index, known_by, ..Element::default() });
            }
        }
        for (index, read) in calls.iter().enumerate().filter(|(_, call)| call.is_ok("read")) {
            let body = read.body();
            // Go prints an empty slice as null, and Maelstrom accepts that.
            let values = match &body[self.read_fields[0]] {
                Value::Array(values) => &values[..],
                Value::Null => &[],
                _ => return findings.malformed(index, &format!("a list in `{}`", self.read_fields[0])),
            };
            for value in values {
                let element =
                    integer(value).and_then(|it| index_of_value.get(&it)).map(|it| &mut elements[*it]);
                let Some(element) = element.filter(|it| calls[it.added_by].began < read.ended) else {
                    findings.violate(finding_kind::INVENTED_VALUE, &[index], &|| {
                        format!("no client had added {value}")
                    });
                    continue;
                };
                if element.last_present.replace(index) == Some(index) {
                    findings.violate(finding_kind::DUPLICATE_VALUE, &[index], &|| {
                        format!("a read has {value} twice")
                    });
                }
                if matches!(calls[element.added_by].outcome, Outcome::Failed(_)) {
                    let text = || format!("{value} was refused with a definite error, and is in a read");
                    findings.violate(finding_kind::REFUSED_VALUE, &[element.added_by, index], &text);
                }
                if element.known_by.is_none_or(|known| read.ended < calls[known].ended) {
                    element.known_by = Some(index);
                }
            }
            for element in elements.iter_mut().filter(|it| it.last_present != Some(index)) {
                element.last_absent = Some(index);
            }
        }
        check_elements(&elements, calls, findings);
        check_final_reads(calls, findings);
    }
}

/// A value's stable latency runs from the moment when it was known to the start of the last read that lacks
/// it.
fn check_elements(elements: &[Element], calls: &[Call], findings: &mut Findings) {
    let mut latencies = Vec::new();
    for &Element { value, known_by, last_absent, .. } in elements {
        let Some(known) = known_by else { continue };
        match last_absent.filter(|read| calls[*read].began > calls[known].ended) {
            Some(read) if calls[read].is_final => {
                let node = &calls[read].node_name;
                findings.violate("lost value", &[known, read], &|| {
                    format!("the final read of {node} lacks {value}")
                });
            }
            Some(read) => latencies.push(calls[read].began - calls[known].ended),
            None => match last_absent.filter(|read| calls[*read].is_final) {
                // The value was never acknowledged, and the final reads were the first to show it.
                Some(read) => findings.violate(finding_kind::DIVERGENCE, &[known, read], &|| {
                    format!("only some of the final reads have {value}")
                }),
                None => latencies.push(Duration::ZERO),
            },
        }
    }
    if latencies.is_empty() {
        findings.unknown.push("no value reached all nodes, so more requests are needed".into());
    }
    findings.figures.insert("stable_latency_ms".into(), quantiles(&mut latencies.into_iter()));
}

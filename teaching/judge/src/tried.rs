//! Steps that a check has tried on copies of the nodes, after the last step of a run. A replay does not have
//! them, so the feedback adds them to its diagram.
use std::cell::RefCell;

use synod_lab::{NodeId, Violation, diagram::Rows};

/// One row of a diagram.
#[derive(Clone, Debug)]
pub struct TriedStep {
    /// The node that takes the step. A remark has none.
    pub at: Option<NodeId>,
    /// The sender, if the step handles a message.
    pub from: Option<NodeId>,
    /// The sign in the node's lane.
    pub mark: &'static str,
    pub text: String,
}

impl TriedStep {
    /// Returns a row that has only this text.
    pub fn remark(text: &str) -> TriedStep {
        TriedStep { at: None, from: None, mark: "", text: text.to_owned() }
    }
}

thread_local! {
    /// The latest violation on this thread that needs tried steps. The message of a violation can hold only
    /// text, so they wait here.
    static LATEST: RefCell<Option<(Violation, Vec<TriedStep>)>> = const { RefCell::new(None) };
}

/// Notes the steps that lead from the end of the run to this violation, and returns the violation.
pub fn with_tried_steps(violation: Violation, steps: Vec<TriedStep>) -> Violation {
    LATEST.set(Some((violation.clone(), steps)));
    violation
}

/// Adds the tried steps of a violation, if it has any.
pub(crate) fn add_tried_steps(violation: &Violation, rows: &mut Rows) {
    let Some((noted, steps)) = LATEST.take() else { return };
    if noted.message() != violation.message() {
        return;
    }

    rows.add_row(None, None, "", "the grader goes on with copies of the nodes".to_owned());
    for TriedStep { at, from, mark, text } in steps {
        rows.add_row(at, from, mark, text);
    }
}

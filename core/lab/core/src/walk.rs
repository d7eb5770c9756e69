//! `synod replay FILE --walk` steps forwards and backwards through a counterexample, and shows the state of
//! any node.
//!
//! Each command replays from the beginning, because a run is deterministic and takes milliseconds.
use std::{
    collections::BTreeMap,
    io::{self, BufRead, Write},
};

use synod_protocol::NodeId;

use crate::{
    Subject,
    counterexample::{
        Counterexample,
        replay::{Replayed, Until},
    },
    state::{self, Field},
};

const HELP: &str =
    "n: next   b: back   g 12: go to step 12   d: the diagram so far   1: the state of n1   q: quit";

/// Executes one command per line until the input ends.
///
/// # Errors
/// Fails if reading the input or writing the output fails.
pub fn walk(
    algorithm: &Subject,
    counterexample: &Counterexample,
    input: &mut dyn BufRead,
    out: &mut dyn Write,
) -> io::Result<()> {
    let replay_to = |row: usize, inspected_node: Option<NodeId>| -> io::Result<Replayed> {
        (algorithm.replay)(counterexample, Until { row: Some(row), state: inspected_node })
            .map_err(io::Error::other)
    };
    // A diagram has a row for each step, and has fewer rows than were asked for if the counterexample ends
    // earlier.
    let diagram_until = |step: usize| replay_to(step, None).map(|replayed| replayed.rows);

    let mut step = 0;
    // The step at which each node was last printed, and its state then.
    let mut last_printed: BTreeMap<NodeId, (usize, Vec<Field>)> = BTreeMap::new();
    writeln!(out, "{HELP}")?;
    for line in input.lines() {
        let line = line?;
        let words: Vec<&str> = line.split_whitespace().collect();
        match words[..] {
            ["n"] | [] => {
                let next = diagram_until(step + 1)?.len();
                if next == step {
                    writeln!(out, "it ends here")?;
                }
                step = next;
            }
            ["b"] => step = step.saturating_sub(1),
            ["g", to] => match to.parse::<usize>() {
                Ok(to) => step = diagram_until(to)?.len(),
                Err(_) => writeln!(out, "{to} is not a step number")?,
            },
            ["d"] => {
                for line in diagram_until(step)?.lines(0) {
                    writeln!(out, "{line}")?;
                }
                continue;
            }
            ["q"] => return Ok(()),
            [node] => {
                match node.strip_prefix('n').unwrap_or(node).parse().map(NodeId) {
                    Ok(id) if (1..=counterexample.nodes).contains(&id.0) => {
                        let fields = state::fields(&replay_to(step, Some(id))?.state.unwrap_or_default());
                        let before = last_printed.insert(id, (step, fields.clone()));
                        print_state(id, &fields, before.filter(|(at, _)| *at != step), out)?;
                    }
                    Ok(id) => {
                        writeln!(out, "there is no {id}: the nodes are n1 to n{}", counterexample.nodes)?
                    }
                    Err(_) => writeln!(out, "{HELP}")?,
                }
                continue;
            }
            _ => {
                writeln!(out, "{HELP}")?;
                continue;
            }
        }

        writeln!(out, "after step {step}:")?;
        // Line 0 is the diagram's header, and the others are the row of the current step.
        for row in &diagram_until(step)?.lines(step.saturating_sub(1))[1..] {
            writeln!(out, "{row}")?;
        }
    }
    Ok(())
}

/// Prints the state of a node. If the node was last shown at another step, prints only the fields that
/// differ.
fn print_state(
    id: NodeId,
    fields: &[Field],
    before: Option<(usize, Vec<Field>)>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let is_new = |field: &&Field| !before.iter().any(|(_, before)| before.contains(field));
    let changed: Vec<Field> = fields.iter().filter(is_new).cloned().collect();
    for line in state::lines(&changed) {
        writeln!(out, "{line}")?;
    }

    match (before, fields.len() - changed.len()) {
        (Some((step, _)), same @ 1..) => {
            let fields = if same == 1 { "field is" } else { "fields are" };
            writeln!(out, "{same} {fields} unchanged since step {step}; enter {} again to show all", id.0)
        }
        _ => Ok(()),
    }
}

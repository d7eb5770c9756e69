//! Checks what the algorithms and real nodes assume of a state machine.
//!
//! A wrong `restore` shows in a run only after a restart from a snapshot, and a simulated message is never encoded. So these checks try
//! each assumption directly, on the commands and states that the run reaches.
use std::fmt::Debug;

use synod_protocol::{
    Answer, Effect, Input, Nodes, Observer, Place, StateMachine, Step, StepKind, Violation, replica::Replica,
};
use synod_protocol_codec as codec;

use crate::readable;

const ENCODING: &str = "Values Survive Encoding";
const RESTORE: &str = "Restore Undoes Snapshot";
const READS: &str = "Reads Change Nothing";

/// A check that copies the state runs this many times, and from then on only once in so many.
const SAMPLE: u64 = 32;
/// A message quotes this many characters of a value.
const MAX_QUOTED: usize = 200;

/// Appends the names of these checks to those of an algorithm. `N` is the length of the result.
pub const fn with_machine_properties<const N: usize>(algorithm: &[&'static str]) -> [&'static str; N] {
    let mut all = [""; N];
    let (first, rest) = all.split_at_mut(algorithm.len());
    first.copy_from_slice(algorithm);
    rest.copy_from_slice(&[ENCODING, RESTORE, READS]);
    all
}

/// Observes a cluster of the machine `M`.
#[derive(Clone, Debug)]
pub struct MachineChecks<M> {
    /// Checks that the algorithm can store and send this state.
    check_stored: fn(&M) -> Result<(), String>,
    reads: u64,
    answers: u64,
}

impl<M: StateMachine> MachineChecks<M> {
    /// `check_stored` is [`check_snapshot`], [`check_state`], or nothing if the algorithm checks its snapshots itself.
    pub fn new(check_stored: fn(&M) -> Result<(), String>) -> Self {
        MachineChecks { check_stored, reads: 0, answers: 0 }
    }

    fn command(&mut self, state: &M, command: &M::Command) -> Result<(), Violation> {
        let refused = |why| format!("real nodes would refuse the command {}, because {why}", quoted(command));
        codec::check_json(command).map_err(|why| Violation::new(ENCODING, refused(why)))?;
        if !M::is_read_only(command) || !is_sampled(&mut self.reads) {
            return Ok(());
        }
        let mut after = state.clone();
        let (applied, queried) = (after.apply(command), state.query(command));
        let mistake = if after != *state {
            "`apply` changes the state".to_owned()
        } else if applied != queried {
            format!("`apply` returns {}, and `query` returns {}", quoted(&applied), quoted(&queried))
        } else {
            return Ok(());
        };
        Err(Violation::new(READS, format!("{} is read-only, but {mistake}", quoted(command))))
    }

    fn output(&mut self, state: &M, output: &M::Output) -> Result<(), Violation> {
        let lost = |why| format!("real nodes cannot encode the output {}: {why}", quoted(output));
        codec::to_text(output).map_err(|why| Violation::new(ENCODING, lost(why)))?;
        if is_sampled(&mut self.answers) { self.state(state) } else { Ok(()) }
    }

    fn state(&self, state: &M) -> Result<(), Violation> {
        let restored = M::restore(&state.snapshot());
        if restored != *state {
            let message = format!("a snapshot of {} is restored as {}", quoted(state), quoted(&restored));
            return Err(Violation::new(RESTORE, message));
        }
        (self.check_stored)(state).map_err(|why| Violation::new(ENCODING, why))
    }
}

/// Checks the encoding of a snapshot.
///
/// # Errors
/// It does not decode to an equal one.
pub fn check_snapshot<M: StateMachine>(state: &M) -> Result<(), String> {
    let lost = |why| format!("real nodes cannot encode the snapshot of {}: {why}", quoted(state));
    codec::to_text(&state.snapshot()).map(drop).map_err(lost)
}

/// Checks the encoding of a snapshot, and that of the state machine itself.
///
/// # Errors
/// One of them does not decode to an equal one.
pub fn check_state<M: StateMachine>(state: &M) -> Result<(), String> {
    check_snapshot(state)?;
    codec::to_text(state)
        .map(drop)
        .map_err(|why| format!("real nodes cannot encode the state {}: {why}", quoted(state)))
}

fn is_sampled(count: &mut u64) -> bool {
    *count += 1;
    *count <= SAMPLE || count.is_multiple_of(SAMPLE)
}

fn quoted(value: &dyn Debug) -> String {
    let text = readable(value);
    text.char_indices().nth(MAX_QUOTED).map_or(text.clone(), |(end, _)| format!("{}…", &text[..end]))
}

impl<N: Replica> Observer<N> for MachineChecks<N::Machine> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if let StepKind::Ended { .. } = step.what {
            return nodes.iter().try_for_each(|(_, node)| self.state(node.machine()));
        }
        let (Place::Node(id), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return Ok(());
        };
        let Some(state) = nodes.get(id).map(N::machine) else { return Ok(()) };
        if let Input::Request(_, request) = &**input
            && let Some(command) = N::command_in(request)
        {
            self.command(state, command)?;
        }
        let outputs = effects.iter().filter_map(|effect| match effect {
            Effect::Reply(_, Answer::Done(response)) => N::output_in(response),
            _ => None,
        });
        outputs.into_iter().try_for_each(|output| self.output(state, output))
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        match property {
            READS if self.reads == 0 => Some("no read-only command was drawn".into()),
            ENCODING | RESTORE if self.answers == 0 => Some("no call was answered".into()),
            _ => None,
        }
    }
}

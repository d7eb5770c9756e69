//! Checks what the algorithms and real nodes assume of a state machine.
//!
//! A wrong `restore` shows in a run only after a restart from a snapshot, and a simulated message is never
//! encoded. So these checks try each assumption directly, on the commands and states that the run reaches.
use std::{
    collections::VecDeque,
    fmt::Debug,
    panic::{AssertUnwindSafe, catch_unwind},
};

use serde::{Serialize, Serializer};
use synod_protocol::{
    Answer, Effect, Input, Nodes, Observer, Place, StateMachine, Step, StepKind, Violation, replica::Replica,
};
use synod_protocol_codec as codec;

use crate::{readable, verdict::BEHAVES_AS_DECLARED};

/// The names of the three properties that are checked.
const ENCODING: &str = "Values Survive Encoding";
const RESTORE: &str = "Restore Undoes Snapshot";
pub(super) const PROPERTIES: [&str; 3] = [ENCODING, RESTORE, BEHAVES_AS_DECLARED];

/// Checks that copy the state are sampled: they run the first `SAMPLE_INTERVAL` times, and then once in every
/// `SAMPLE_INTERVAL`.
const SAMPLE_INTERVAL: u64 = 32;
/// Each command is tested against this many earlier ones, if the machine says that they do not interfere.
const RECENT_COMMANDS: usize = 8;
/// `commands_after` counts as endless if resuming it after each command yields this many more commands than a
/// single pass does.
const MAX_EXTRA_COMMANDS: usize = 1_000;
/// A message quotes this many characters of a value.
const MAX_QUOTED: usize = 200;

/// Observes a cluster of the machine `M`.
#[derive(Clone, Debug)]
pub struct MachineChecks<M: StateMachine> {
    /// Checks that the algorithm can store and send this state.
    check_stored: fn(&M) -> Result<(), String>,
    recent: VecDeque<M::Command>,
    /// These three counters count the opportunities for each sampled check.
    reads: u64,
    independent_pairs: u64,
    answers: u64,
}

impl<M: StateMachine> MachineChecks<M> {
    /// `check_stored` is [`check_snapshot`], [`check_state`], or nothing if the algorithm checks its
    /// snapshots itself.
    pub fn new(check_stored: fn(&M) -> Result<(), String>) -> Self {
        MachineChecks { check_stored, recent: VecDeque::new(), reads: 0, independent_pairs: 0, answers: 0 }
    }

    fn check<N: Replica<Machine = M>>(
        &mut self,
        step: &Step<'_, N>,
        nodes: Nodes<'_, N>,
    ) -> Result<(), Violation> {
        // A node has failed permanently. The other nodes' states are then checked without sampling.
        if let StepKind::Ended { .. } = step.what {
            return nodes.iter().try_for_each(|(_, node)| self.check_recoverable(node.machine()));
        }
        let (Place::Node(id), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return Ok(());
        };
        let Some(state) = nodes.get(id).map(N::machine) else { return Ok(()) };

        if let Input::Request(_, request) = &**input
            && let Some(command) = N::command_in(request)
        {
            self.check_command(state, command)?;
        }

        for effect in effects.iter() {
            if let Effect::Reply(_, Answer::Done(response)) = effect
                && let Some(output) = N::output_in(response)
            {
                self.check_output(state, output)?;
            }
        }
        Ok(())
    }

    fn check_command(&mut self, state: &M, command: &M::Command) -> Result<(), Violation> {
        let refused = |why| format!("real nodes would refuse the command {}, because {why}", quoted(command));
        codec::check_json(command).map_err(|why| Violation::new(ENCODING, refused(why)))?;
        if M::is_read_only(command) && is_sampled(&mut self.reads) {
            check_read(state, command).map_err(|why| Violation::new(BEHAVES_AS_DECLARED, why))?;
        }

        // The command is paired with each recent one in both orders, because either may be the update that
        // changes the output of the other.
        for (update, other) in self.recent.iter().flat_map(|earlier| [(earlier, command), (command, earlier)])
        {
            if !M::is_read_only(update)
                && !M::interferes(update, other)
                && is_sampled(&mut self.independent_pairs)
            {
                check_independent(state, update, other)
                    .map_err(|why| Violation::new(BEHAVES_AS_DECLARED, why))?;
            }
        }

        self.recent.push_front(command.clone());
        self.recent.truncate(RECENT_COMMANDS);
        Ok(())
    }

    fn check_output(&mut self, state: &M, output: &M::Output) -> Result<(), Violation> {
        let encoding_error = |why| format!("real nodes cannot encode the output {}: {why}", quoted(output));
        codec::to_text(output).map_err(|why| Violation::new(ENCODING, encoding_error(why)))?;
        if is_sampled(&mut self.answers) { self.check_recoverable(state) } else { Ok(()) }
    }

    fn check_recoverable(&self, state: &M) -> Result<(), Violation> {
        let restored = check_restore(state)
            .and_then(|()| check_write_snapshot(state))
            .and_then(|()| check_chunked_transfer(state));
        restored.map_err(|why| Violation::new(RESTORE, why))?;
        (self.check_stored)(state).map_err(|why| Violation::new(ENCODING, why))
    }
}

fn check_read<M: StateMachine>(state: &M, read: &M::Command) -> Result<(), String> {
    let mut after = state.clone();
    let (applied, queried) = (after.apply(read), state.query(read));
    let mistake = if after != *state {
        "`apply` changes the state".to_owned()
    } else if applied != queried {
        format!("`apply` returns {}, and `query` returns {}", quoted(&applied), quoted(&queried))
    } else {
        return Ok(());
    };
    Err(format!("{} is read-only, but {mistake}", quoted(read)))
}

/// Checks that applying `update` first does not change the output of `other`.
fn check_independent<M: StateMachine>(
    state: &M,
    update: &M::Command,
    other: &M::Command,
) -> Result<(), String> {
    let mut updated = state.clone();
    updated.apply(update);
    let (before, after) = (state.clone().apply(other), updated.apply(other));
    if before == after {
        return Ok(());
    }
    let [update, other, before, after] = [update as &dyn Debug, other, &before, &after].map(quoted);
    Err(format!("`interferes` is false, but {update} changes the output of {other} from {before} to {after}"))
}

fn check_restore<M: StateMachine>(state: &M) -> Result<(), String> {
    let restored = M::restore(&state.snapshot());
    if restored != *state {
        return Err(format!("a snapshot of {} is restored as {}", quoted(state), quoted(&restored)));
    }
    let (size, restored_size) = (state.size(), restored.size());
    if size != restored_size {
        return Err(format!("`size` is {size:?} and {restored_size:?} for two equal states"));
    }
    Ok(())
}

/// Checks that `write_snapshot` agrees with `snapshot`. Real nodes call `write_snapshot` only for a state of
/// more than 1 MiB, which no short run reaches.
fn check_write_snapshot<M: StateMachine>(state: &M) -> Result<(), String> {
    struct Written<'a, M>(&'a M);
    impl<M: StateMachine> Serialize for Written<'_, M> {
        fn serialize<W: Serializer>(&self, writer: W) -> Result<W::Ok, W::Error> {
            self.0.write_snapshot(writer)
        }
    }
    // A machine opts in to the handling of large states by reporting its size in bytes.
    if state.size().is_none() {
        return Ok(());
    }

    let snapshot = state.snapshot();
    let (binary, json) = (codec::to_binary_text(&Written(state)), serde_json::to_string(&Written(state)));
    let reads_back = |text: &str| codec::from_text(text).is_ok_and(|read: M::Snapshot| read == snapshot);
    let is_same = binary == codec::to_binary_text(&snapshot)
        || reads_back(&binary)
        || json.is_ok_and(|text| reads_back(&text));
    if !is_same {
        return Err(format!("`write_snapshot` differs from `snapshot` for {}", quoted(state)));
    }
    Ok(())
}

/// Checks that the commands from `commands_after` rebuild the state. A large state is transferred as chunks
/// of these commands, and a chunk may end anywhere, so this check resumes the iteration after every command.
fn check_chunked_transfer<M: StateMachine>(state: &M) -> Result<(), String> {
    let Some(size) = state.size() else { return Ok(()) };
    // Either way of iterating may be endless in a faulty machine, so both are bounded.
    let max_commands =
        state.commands_after(None).take(size.saturating_add(MAX_EXTRA_COMMANDS)).count() + MAX_EXTRA_COMMANDS;
    let mut commands = std::iter::successors(state.commands_after(None).next(), |previous| {
        state.commands_after(Some(previous)).next()
    });

    let mut rebuilt = M::default();
    for command in commands.by_ref().take(max_commands) {
        rebuilt.rebuild(&command);
    }

    if commands.next().is_some() {
        return Err(format!(
            "`commands_after` does not end if it resumes after each command, for {}",
            quoted(state)
        ));
    }
    if rebuilt != *state {
        return Err(format!(
            "`commands_after` rebuilds {} as {}, if it resumes after each command",
            quoted(state),
            quoted(&rebuilt)
        ));
    }
    Ok(())
}

/// Checks the encoding of a snapshot.
///
/// # Errors
/// The snapshot of `state` does not decode to an equal snapshot.
pub fn check_snapshot<M: StateMachine>(state: &M) -> Result<(), String> {
    let encoding_error = |why| format!("real nodes cannot encode the snapshot of {}: {why}", quoted(state));
    codec::to_text(&state.snapshot()).map(drop).map_err(encoding_error)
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

/// Counts one opportunity for a check, and returns whether to run the check this time.
fn is_sampled(count: &mut u64) -> bool {
    *count += 1;
    *count <= SAMPLE_INTERVAL || count.is_multiple_of(SAMPLE_INTERVAL)
}

pub(super) fn quoted(value: &dyn Debug) -> String {
    let text = readable(value);
    text.char_indices().nth(MAX_QUOTED).map_or(text.clone(), |(end, _)| format!("{}…", &text[..end]))
}

impl<N: Replica> Observer<N> for MachineChecks<N::Machine> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        catch_unwind(AssertUnwindSafe(|| self.check(step, nodes))).unwrap_or_else(|panic| {
            let why =
                panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
            Err(Violation::new(
                BEHAVES_AS_DECLARED,
                format!("the state machine panics: {}", why.unwrap_or_default()),
            ))
        })
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        match property {
            BEHAVES_AS_DECLARED if self.reads + self.independent_pairs == 0 => {
                Some("no read-only command was drawn".into())
            }
            ENCODING | RESTORE if self.answers == 0 => Some("no call was answered".into()),
            _ => None,
        }
    }
}

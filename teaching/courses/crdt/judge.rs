//! The parts of the lab `crdt`. The grader keeps a list of all updates, and works out from it what each
//! replica should read. The library's `check_lattice_briefly` tests the laws of the join.
//!
//! Each public function checks one graded part of the student's code.
use std::{
    collections::BTreeSet,
    fmt::{self, Debug},
};

use crdt::{Counter, Register, Replica, Set};
use synod_crdt::{Lattice, ProcessId, laws::check_lattice_briefly};
use synod_lab::Draws;
use synod_teaching_judge::{Done, Trial, Verdict, check_claim};

pub fn a_counter_counts_alone(_: &Trial) -> Verdict {
    check_claim(|| {
        let mut run = Run::<Counter>::default();
        for by in [3, 4, 4, -9, 1, -2, -2, 3] {
            run.update(1, by)?;
        }
        Ok(())
    })
}

pub fn counters_converge(trial: &Trial) -> Verdict {
    check_claim(|| {
        let mut run = Run::<Counter>::default();
        run.update(1, 3)?;
        run.update(2, 4)?;
        run.update(1, -2)?;
        run.join(2, 3)?;
        run.update(1, 5)?;
        run.join(2, 5)?;
        // An old state arrives late.
        run.join(2, 1)
    })?;
    check_claim(|| keeps_the_laws::<Counter>(&[1, 3, -2]))?;
    trial.cases(500, |nth, draws| Run::<Counter>::drawn(2 + nth / 30, draws))
}

pub fn a_later_write_wins(trial: &Trial) -> Verdict {
    // Neither the number of a replica nor the order of the letters may decide.
    for (first, second, letters) in [(2, 1, ['x', 'm', 'c']), (1, 2, ['c', 'm', 'x'])] {
        check_claim(|| {
            let mut run = Run::<Register>::default();
            run.update(first, letters[0])?;
            run.update(first, letters[1])?;
            run.join(second, 2)?;
            run.join(second, 1)?;
            run.update(second, letters[2])?;
            run.join(first, 5)?;
            run.join(second, 2)
        })?;
    }

    // Two letters must repeat, so a join that compares letters in place of times fails here.
    for steps in 1..=5 {
        check_claim(|| Run::<Register>::default().try_all(steps, &['a', 'b']))?;
    }
    trial.cases(500, |nth, draws| Run::<Register>::drawn(2 + nth / 30, draws))
}

pub fn registers_converge(trial: &Trial) -> Verdict {
    check_claim(|| {
        let mut run = Run::<Register>::default();
        let writes = [(1, 'b'), (2, 'a'), (3, 'c'), (1, 'd')];
        writes.into_iter().try_for_each(|(replica, letter)| run.update(replica, letter))
    })?;
    check_claim(|| keeps_the_laws::<Register>(&['a', 'b', 'c']))?;
    trial.cases(500, |nth, draws| Run::<Register>::drawn(2 + nth / 30, draws))
}

pub fn a_removal_removes_what_it_saw(_: &Trial) -> Verdict {
    check_claim(|| {
        let mut run = Run::<Set>::default();
        run.update(1, Change::Add('a'))?;
        run.join(2, 1)?;
        run.update(2, Change::Remove('a'))?;
        run.join(1, 3)?;
        run.join(2, 1)
    })?;
    check_claim(|| {
        let mut run = Run::<Set>::default();
        run.update(1, Change::Add('a'))?;
        run.join(2, 1)?;
        run.update(1, Change::Add('a'))?;
        run.update(2, Change::Remove('a'))?;
        run.join(1, 4)?;
        run.join(2, 3)
    })?;
    // The removal has seen two concurrent additions.
    check_claim(|| {
        let mut run = Run::<Set>::default();
        run.update(1, Change::Add('a'))?;
        run.update(2, Change::Add('a'))?;
        run.join(2, 1)?;
        run.update(2, Change::Remove('a'))?;
        run.join(1, 4)
    })
}

pub fn sets_converge(trial: &Trial) -> Verdict {
    check_claim(|| {
        let mut run = Run::<Set>::default();
        run.update(1, Change::Add('a'))?;
        run.update(1, Change::Add('b'))?;
        run.join(2, 2)?;
        run.update(2, Change::Remove('b'))?;
        // Old states arrive late, and the second one must not bring b back.
        run.join(2, 1)?;
        run.join(2, 2)?;
        run.update(3, Change::Add('b'))?;
        run.join(2, 7)?;
        run.join(1, 8)
    })?;
    let changes = [Change::Add('a'), Change::Add('b'), Change::Remove('a'), Change::Remove('b')];
    check_claim(|| keeps_the_laws::<Set>(&changes))?;
    trial.cases(1000, |nth, draws| Run::<Set>::drawn(2 + nth / 50, draws))
}

pub fn a_set_stays_small(trial: &Trial) -> Verdict {
    check_claim(|| {
        let mut run = Run::<Set>::default();
        run.update(1, Change::Add('a'))?;
        run.join(2, 1)?;
        run.update(1, Change::Add('a'))?;
        run.join(2, 3)?;
        stays_small(&run)
    })?;
    // The script above fails for a set that stores nothing. Other wrong reads cost only the other parts.
    trial.cases(500, |nth, draws| {
        let mut run = Run::<Set> { accepts_any_read: true, ..Run::default() };
        run.draw_steps(2 + nth / 30, draws)?;
        stays_small(&run)
    })
}

fn stays_small(run: &Run<Set>) -> Done {
    for (step, Moment { state, .. }) in (1..).zip(&run.moments) {
        let needed: BTreeSet<_> = state.added.iter().map(|(dot, letter)| (dot.replica, letter)).collect();
        if state.added.len() > needed.len() {
            return run.fails(&format!(
                "after step {step}, a letter has two dots from the same replica: {state:?}"
            ));
        }
    }
    Ok(())
}

/// A data type that the grader can change, merge and read.
trait Replicated: Clone + Debug + Default + Eq {
    type Change: Copy + Debug;

    /// Draws the update for this step.
    fn draw(step: usize, draws: &mut Draws) -> Self::Change;
    fn change(&mut self, replica: Replica, change: Self::Change);
    fn merge(&mut self, other: &Self);
    fn words(change: Self::Change) -> String;
    fn reading(&self) -> String;
    /// Returns the readings that are correct for a replica which has received these updates.
    fn allowed(known: &[&Update<Self>]) -> Vec<String>;
}

/// A student's type as a lattice of the library.
#[derive(Clone, Default, PartialEq, Eq)]
struct State<T>(T);

impl<T: Replicated> Lattice for State<T> {
    fn join(&mut self, other: &Self) {
        self.0.merge(&other.0);
    }

    fn latest_by(&self, _: ProcessId) -> u64 {
        0
    }
}

impl<T: Debug> Debug for State<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Checks the laws under these changes. The lab has no deltas and saves nothing, so a copy of the state
/// stands in for both. A solution may rely on small replica numbers and on short runs.
fn keeps_the_laws<T: Replicated>(changes: &[T::Change]) -> Done {
    let update = |state: &mut State<T>, ProcessId(replica), change: &Worded<T>| {
        state.0.change(replica as Replica, change.0);
        Ok(state.clone())
    };
    let changes: Vec<_> = changes.iter().copied().map(Worded).collect();
    check_lattice_briefly(&changes, update, |state| Ok::<_, String>(state.clone()))
        .map_err(|broken| without_deltas(&broken.to_string()))
}

/// Rewords the library's feedback, because the delta of an update is here the whole state after it.
fn without_deltas(feedback: &str) -> String {
    feedback
        .replace("a delta does not equal its update", "the join loses an update")
        .replace("an update does not only grow the state", "the join with an old state undoes an update")
        .replace("the delta of step", "the state after step")
        .replace("⊔ delta", "⊔ after")
}

/// A change that prints as the other feedback words it.
struct Worded<T: Replicated>(T::Change);

impl<T: Replicated> Debug for Worded<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "an update that {}", T::words(self.0))
    }
}

#[derive(Clone)]
struct Update<T: Replicated> {
    step: usize,
    change: T::Change,
    /// The steps of the updates that its replica had received.
    saw: BTreeSet<usize>,
}

/// A replica after a step.
#[derive(Clone, Default)]
struct Moment<T> {
    replica: Replica,
    state: T,
    knows: BTreeSet<usize>,
}

/// Steps are numbered from 1. After each step, the grader checks the value that its replica reads.
#[derive(Clone, Default)]
struct Run<T: Replicated> {
    updates: Vec<Update<T>>,
    moments: Vec<Moment<T>>,
    /// One line for each step, for the feedback.
    listing: String,
    accepts_any_read: bool,
}

impl<T: Replicated> Run<T> {
    fn drawn(steps: u64, draws: &mut Draws) -> Done {
        Self::default().draw_steps(steps, draws)
    }

    /// In each step, one of three replicas makes an update, or joins any earlier state of another one.
    fn draw_steps(&mut self, steps: u64, draws: &mut Draws) -> Done {
        for step in 1..=steps as usize {
            let replica = 1 + draws.below(3) as Replica;
            let foreign: Vec<usize> =
                (1..step).filter(|it| self.moments[it - 1].replica != replica).collect();
            match draws.pick(&foreign) {
                Some(earlier) if draws.chance(0.5) => self.join(replica, *earlier)?,
                _ => self.update(replica, T::draw(step, draws))?,
            }
        }
        Ok(())
    }

    /// Tries every continuation of this many steps, with two replicas and these changes.
    fn try_all(&self, steps: usize, changes: &[T::Change]) -> Done {
        if steps == 0 {
            return Ok(());
        }

        for replica in [1, 2] {
            for change in changes {
                let mut next = self.clone();
                next.update(replica, *change)?;
                next.try_all(steps - 1, changes)?;
            }
            for (step, _) in (1..).zip(&self.moments).filter(|(_, moment)| moment.replica != replica) {
                let mut next = self.clone();
                next.join(replica, step)?;
                next.try_all(steps - 1, changes)?;
            }
        }
        Ok(())
    }

    fn update(&mut self, replica: Replica, change: T::Change) -> Done {
        let (mut now, step) = (self.latest(replica), self.moments.len() + 1);
        self.updates.push(Update { step, change, saw: now.knows.clone() });
        now.state.change(replica, change);
        now.knows.insert(step);
        self.judge(now, &T::words(change))
    }

    /// Merges into a replica the state that an earlier step produced.
    fn join(&mut self, replica: Replica, step: usize) -> Done {
        let (mut now, other) = (self.latest(replica), &self.moments[step - 1]);
        now.state.merge(&other.state);
        now.knows.extend(&other.knows);
        self.judge(now, &format!("joins the state of r{} after step {step}", other.replica))
    }

    fn latest(&self, replica: Replica) -> Moment<T> {
        let latest = self.moments.iter().rev().find(|moment| moment.replica == replica);
        latest.cloned().unwrap_or(Moment { replica, ..Moment::default() })
    }

    fn judge(&mut self, now: Moment<T>, did: &str) -> Done {
        let (replica, reading) = (now.replica, now.state.reading());
        self.listing +=
            &format!("\n  {:>2}  r{replica} {did:<38} and reads {reading}", self.moments.len() + 1);
        let known: Vec<_> = self.updates.iter().filter(|update| now.knows.contains(&update.step)).collect();
        let allowed = T::allowed(&known);
        if !self.accepts_any_read && !allowed.contains(&reading) {
            let allowed = allowed.join(" or ");
            return self.fails(&format!(
                "in the last step, r{replica} should read {allowed}\nits state is {:?}",
                now.state
            ));
        }
        self.moments.push(now);
        Ok(())
    }

    fn fails(&self, claim: &str) -> Done {
        Err(format!("{claim}\n{}", self.listing))
    }
}

impl Replicated for Counter {
    type Change = i64;

    fn draw(_: usize, draws: &mut Draws) -> i64 {
        (1 + draws.below(5) as i64) * if draws.chance(0.6) { 1 } else { -1 }
    }

    fn change(&mut self, replica: Replica, by: i64) {
        self.add(replica, by);
    }

    fn merge(&mut self, other: &Self) {
        self.join(other);
    }

    fn words(by: i64) -> String {
        format!("adds {by}")
    }

    fn reading(&self) -> String {
        self.value().to_string()
    }

    fn allowed(known: &[&Update<Self>]) -> Vec<String> {
        vec![known.iter().map(|update| update.change).sum::<i64>().to_string()]
    }
}

impl Replicated for Register {
    type Change = char;

    /// Half of the writes repeat a or b. The others have a letter of their own, so that a read shows which
    /// write has won. Later letters are not always greater.
    fn draw(step: usize, draws: &mut Draws) -> char {
        let offset = if draws.chance(0.5) { draws.below(2) as usize } else { 2 + step * 7 % 24 };
        char::from(b'a' + offset as u8)
    }

    fn change(&mut self, replica: Replica, letter: char) {
        self.write(replica, letter);
    }

    fn merge(&mut self, other: &Self) {
        self.join(other);
    }

    fn words(letter: char) -> String {
        format!("writes {letter}")
    }

    fn reading(&self) -> String {
        self.read().map_or("nothing".into(), String::from)
    }

    fn allowed(known: &[&Update<Self>]) -> Vec<String> {
        let is_overwritten = |step| known.iter().any(|later| later.saw.contains(&step));
        known.iter().filter(|write| !is_overwritten(write.step)).map(|write| write.change.into()).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Change {
    Add(char),
    Remove(char),
}

impl Replicated for Set {
    type Change = Change;

    fn draw(_: usize, draws: &mut Draws) -> Change {
        let letter = if draws.chance(0.7) { 'a' } else { 'b' };
        if draws.chance(0.6) { Change::Add(letter) } else { Change::Remove(letter) }
    }

    fn change(&mut self, replica: Replica, change: Change) {
        match change {
            Change::Add(letter) => self.add(replica, letter),
            Change::Remove(letter) => self.remove(letter),
        }
    }

    fn merge(&mut self, other: &Self) {
        self.join(other);
    }

    fn words(change: Change) -> String {
        match change {
            Change::Add(letter) => format!("adds {letter}"),
            Change::Remove(letter) => format!("removes {letter}"),
        }
    }

    fn reading(&self) -> String {
        format!("{:?}", self.letters())
    }

    fn allowed(known: &[&Update<Self>]) -> Vec<String> {
        let stays = |update: &&Update<Self>| {
            let Change::Add(letter) = update.change else { return None };
            let removes = |later: &&Update<Self>| {
                later.change == Change::Remove(letter) && later.saw.contains(&update.step)
            };
            (!known.iter().any(removes)).then_some(letter)
        };
        vec![format!("{:?}", known.iter().filter_map(stays).collect::<BTreeSet<char>>())]
    }
}

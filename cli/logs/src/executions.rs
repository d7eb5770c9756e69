//! Parts logs that several runs of a program have appended to. Each run counts from 1, so the clocks of two
//! runs cannot be compared.
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

use crate::logs::{Event, Logs, Process, Remark, RemarkedLine};

/// Why no execution can be kept.
pub enum NoExecution {
    /// The user must choose one, or another one.
    NotChosen(String),
    /// The logs do not show which events belong to one execution.
    Unclear(String),
}

/// Keeps the events of one execution, which is counted from 1.
///
/// # Errors
/// There are several and none is chosen, or it is not clear which events belong together.
pub fn choose(logs: &mut Logs, chosen: Option<usize>) -> Result<(), NoExecution> {
    let parts = split_at_delimiters(logs);
    let numbers = number_executions(logs, &parts)?;
    let count = numbers.iter().max().map_or(1, |last| last + 1);

    let wanted = match (chosen, numbers.iter().position(|number| *number == 1)) {
        (Some(chosen), _) if (1..=count).contains(&chosen) => chosen - 1,
        (Some(chosen), _) => {
            return Err(NoExecution::NotChosen(format!(
                "there is no execution {chosen}: the last one is {count}"
            )));
        }
        (None, None) => 0,
        (None, Some(second)) => {
            return Err(NoExecution::NotChosen(format!(
                "the logs have {count} executions, and the second begins at {}; choose one, such as the last \
                 with --execution {count}",
                logs.place(logs.events[second].line)
            )));
        }
    };

    let mut remarks = mem::take(&mut logs.remarks);
    remarks.retain(|remarked| {
        let mut events = events_around(&logs.events, remarked).into_iter().peekable();
        events.peek().is_none() || events.any(|index| numbers[index] == wanted)
    });
    logs.remarks = remarks;
    let mut numbers = numbers.into_iter();
    logs.events.retain(|_| numbers.next() == Some(wanted));
    Ok(())
}

/// Returns the nearest events above and below a line in its file. Those of its section are preferred.
fn events_around(events: &[Event], remarked: &RemarkedLine) -> Vec<usize> {
    let below = events.partition_point(|event| event.line < remarked.line);
    let mut around = Vec::from_iter(below.saturating_sub(1)..events.len().min(below + 1));
    around.retain(|index| events[*index].line.file == remarked.line.file);
    if around.iter().any(|index| events[*index].section == remarked.section) {
        around.retain(|index| events[*index].section == remarked.section);
    }
    around
}

/// Returns, for each event, how many `===` lines above it in its file begin an execution. The others are the
/// program's own banners.
fn split_at_delimiters(logs: &mut Logs) -> Vec<usize> {
    let mut parts = Vec::with_capacity(logs.events.len());
    let mut banners = BTreeSet::new();
    for in_file in logs.events.chunk_by_mut(|one, next| one.line.file == next.line.file) {
        let mut part = 0;
        let mut used = BTreeMap::<Process, BTreeSet<u64>>::new();
        for section in in_file.chunk_by_mut(|one, next| one.section == next.section) {
            if counts_again(section, &used) {
                part += 1;
                used.clear();
            } else if !used.is_empty() {
                banners.insert(section[0].section);
            }

            for event in section {
                event.follows_start |= part > 0 && !used.contains_key(&event.process);
                used.entry(event.process).or_default().insert(event.counter);
                parts.push(part);
            }
        }
    }
    logs.remarks.retain(|remarked| remarked.remark != Remark::Banner || banners.contains(&remarked.section));
    parts
}

/// Returns whether a process uses a counter again, or falls back to 1. To repeat the latest one of several is
/// a missing tick.
fn counts_again(section: &[Event], used: &BTreeMap<Process, BTreeSet<u64>>) -> bool {
    section.iter().any(|Event { process, counter, .. }| {
        used.get(process).is_some_and(|used| {
            *counter == 1 || used.contains(counter) && (used.len() == 1 || used.last() != Some(counter))
        })
    })
}

/// Returns the execution of each event, from 0.
fn number_executions(logs: &Logs, parts: &[usize]) -> Result<Vec<usize>, NoExecution> {
    // The n-th parts of all files belong together if all have equally many, and no process has two files.
    let mut last_parts = BTreeMap::new();
    let mut files = BTreeMap::new();
    let mut are_alike = true;
    for (event, part) in logs.events.iter().zip(parts) {
        last_parts.insert(event.line.file, *part);
        are_alike &= *files.entry(event.process).or_insert(event.line.file) == event.line.file;
    }
    are_alike &= last_parts.values().min() == last_parts.values().max();

    // The events of each process, by their part.
    let mut sections = BTreeMap::<usize, BTreeMap<Process, Vec<usize>>>::new();
    for (index, event) in logs.events.iter().enumerate() {
        let part = if are_alike { parts[index] } else { 0 };
        sections.entry(part).or_default().entry(event.process).or_default().push(index);
    }

    let mut numbers = vec![0; logs.events.len()];
    let mut first = 0;
    for processes in sections.values() {
        let split = |may_be_short: bool| {
            Vec::from_iter(processes.values().map(|indexes| lives(&logs.events, indexes, may_be_short)))
        };
        let are_equally_many = |lives: &[Vec<Vec<usize>>]| lives.iter().all(|it| it.len() == lives[0].len());

        // A counter of 1 after another is a missing tick, unless the other processes show a restart.
        let mut lives = split(false);
        if !are_equally_many(&lives) {
            let with_short = split(true);
            if are_equally_many(&with_short) {
                lives = with_short;
            }
        }
        check_lives(logs, &lives)?;
        for of_process in &lives {
            for (number, life) in (first..).zip(of_process) {
                for index in life.iter() {
                    numbers[*index] = number;
                }
            }
        }
        first += lives[0].len();
    }
    Ok(numbers)
}

/// Splits the events of a process where it begins to count again within a file. With `may_be_short`, a
/// life may end at the counter 1.
fn lives(events: &[Event], indexes: &[usize], may_be_short: bool) -> Vec<Vec<usize>> {
    let mut lives: Vec<Vec<usize>> = Vec::new();
    for in_file in indexes.chunk_by(|earlier, later| events[*earlier].line.file == events[*later].line.file) {
        // The first events of each run may be missing.
        let first = events[in_file[0]].counter;
        let goes_on = |earlier: &usize, later: &usize| {
            let earlier = &events[*earlier];
            let later = &events[*later];
            let is_at_start = later.counter < earlier.counter && later.counter <= first.max(1)
                || may_be_short && later.counter == 1;
            // A counter of 0 is wrong in any run.
            !(1..=earlier.counter).contains(&later.counter) || !(is_at_start || later.follows_start)
        };

        let mut used = BTreeSet::new();
        for part in in_file.chunk_by(goes_on) {
            let counters = BTreeSet::from_iter(part.iter().map(|index| events[*index].counter));
            // If the new counters lead up to the earlier ones, the lines are only out of order.
            let fits = used.first().is_none_or(|lowest: &u64| {
                counters.contains(&lowest.saturating_sub(1))
                    && counters.is_disjoint(&used)
                    && !events[part[0]].follows_start
            });
            match lives.last_mut() {
                Some(life) if fits => life.extend(part),
                _ => lives.push(part.to_vec()),
            }
            if !fits {
                used.clear();
            }
            used.extend(counters);
        }
    }
    lives
}

/// The n-th lives of all processes are one execution only if all have equally many, in a known order.
fn check_lives(logs: &Logs, lives: &[Vec<Vec<usize>>]) -> Result<(), NoExecution> {
    let Some(most) = lives.iter().filter(|lives| lives.len() > 1).max_by_key(|lives| lives.len()) else {
        return Ok(());
    };
    let name = |lives: &[Vec<usize>]| &logs.names[logs.events[lives[0][0]].process];
    let unclear = |why: String| {
        let place = logs.place(logs.events[most[most.len() - 1][0]].line);
        Err(NoExecution::Unclear(format!("{place}: {} begins to count again, {why}", name(most))))
    };

    if let Some(other) = lives.iter().find(|lives| lives.len() != most.len()) {
        return unclear(format!(
            "and {} does not do so as often, so the clocks cannot be compared. Give the logs of one execution. \
             A process that restarts needs a new name, or its last clock",
            name(other)
        ));
    }
    for of_process in lives {
        let file = |index: &usize| logs.events[*index].line.file;
        if of_process.iter().flatten().any(|index| file(index) != file(&of_process[0][0])) {
            let name = name(of_process);
            return unclear(format!("and {name} has several files. Join them, the oldest first"));
        }
    }
    Ok(())
}

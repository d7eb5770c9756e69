//! Selects the steps to write to the trace of a run that is too long to record in full.
//!
//! The trace keeps the run's beginning, its end, and a stretch of consecutive steps around each notable
//! event, such as an election. For example, with an event at step 5,000 and lines of 300 bytes, a stretch of
//! 60,000 bytes has the steps 4,980 to 5,179.
use std::collections::VecDeque;

/// The number of stretches is limited, and so are the bytes of all stretches together and of each one.
const MAX_STRETCHES: usize = 128;
const TOTAL_BYTES: i64 = 1_920_000;
const MAX_STRETCH_BYTES: i64 = 60_000;

/// How many steps before its event a stretch begins, because what led to an election matters as much as the
/// election.
const LEAD_IN_STEPS: u64 = 20;

/// How many steps at the end are kept in any case, because they show what ended the run.
const TAIL_STEPS: u64 = 100;

/// Decides for each step in turn whether to write it, within a budget of bytes.
#[derive(Clone, Debug)]
pub(crate) struct Excerpt {
    /// The step numbers of the notable events whose stretches have not begun yet.
    moments: VecDeque<u64>,
    /// How many bytes each stretch has.
    bytes_per_stretch: i64,
    /// How many bytes the present stretch may still write. A long line can make this negative, which shortens
    /// the next stretch.
    credit: i64,
    /// The first of the last steps, which are kept in any case.
    tail_start: u64,
}

impl Excerpt {
    /// `steps` is the length of the run, and `event_steps` are the steps with notable events, in ascending
    /// order. If there are more events than stretches, the stretches are spread evenly over them.
    pub(crate) fn new(steps: u64, event_steps: &[u64]) -> Excerpt {
        let stretches = MAX_STRETCHES.min(event_steps.len() + 1);
        // The first stretch is the beginning of the run.
        let picked = (1..stretches).map(|nth| event_steps[(nth - 1) * event_steps.len() / (stretches - 1)]);
        Excerpt {
            moments: std::iter::once(0).chain(picked).collect(),
            bytes_per_stretch: MAX_STRETCH_BYTES.min(TOTAL_BYTES / stretches as i64),
            credit: 0,
            tail_start: steps.saturating_sub(TAIL_STEPS),
        }
    }

    /// Returns whether to write this step. Call it with ascending step numbers.
    pub(crate) fn keeps(&mut self, step: u64) -> bool {
        while self
            .moments
            .pop_front_if(|event_step| event_step.saturating_sub(LEAD_IN_STEPS) <= step)
            .is_some()
        {
            self.credit += self.bytes_per_stretch;
        }
        self.credit > 0 || step >= self.tail_start
    }

    /// Notes that a step was written, and how many bytes it took.
    pub(crate) fn wrote(&mut self, bytes: u64) {
        self.credit -= bytes as i64;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the steps that are kept of a run in which each step takes `bytes` bytes.
    fn kept(steps: u64, bytes: u64, event_steps: &[u64]) -> Vec<u64> {
        let mut excerpt = Excerpt::new(steps, event_steps);
        let keeps = |step: &u64| {
            let keeps = excerpt.keeps(*step);
            excerpt.wrote(if keeps { bytes } else { 0 });
            keeps
        };
        (0..steps).filter(keeps).collect()
    }

    #[test]
    fn the_beginning_the_end_and_each_event_are_kept() {
        let kept = kept(1_000_000, 300, &[5_000, 700_000]);
        assert_eq!((kept[0], kept[199], kept[200]), (0, 199, 4_980));
        let around =
            |event_step: u64| kept.contains(&(event_step - 20)) && kept.contains(&(event_step + 100));
        assert!(around(5_000) && around(700_000));
        assert!((999_900..1_000_000).all(|step| kept.contains(&step)));
        assert_eq!(kept.len(), 3 * 200 + 100);
    }

    /// A run that is a thousand times as long, with a thousand times as much in it, has no larger files.
    #[test]
    fn the_length_of_a_run_does_not_matter() {
        let frequent_events =
            |steps: u64| (0..steps / 1_000).map(|nth| nth * 1_000 + 500).collect::<Vec<_>>();
        let excerpts = [100_000, 10_000_000].map(|steps| kept(steps, 300, &frequent_events(steps)));
        assert!(
            excerpts.iter().all(|kept| (6_400..6_800).contains(&kept.len())),
            "{:?}",
            excerpts.each_ref().map(Vec::len)
        );
        let last = *excerpts[1].iter().rfind(|step| **step < 9_999_900).expect("it is no small run");
        assert!(last > 9_600_000, "they are spread over all of it: {last}");
    }

    /// Fifty nodes write long lines.
    #[test]
    fn long_lines_leave_room_for_fewer_steps() {
        let event_steps: Vec<u64> = (0..31).map(|nth| nth * 1_000 + 500).collect();
        assert!(kept(100_000, 100_000, &event_steps).len() <= 20 + 100);
    }
}

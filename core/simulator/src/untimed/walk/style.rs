//! A [`Style`] is the set of probabilities that shapes a random asynchronous run, a walk. Each move of a walk
//! applies one [`Stimulus`], and then delivers the resulting messages or holds them for later.
//!
//! A deep bug needs several kinds of event often, and the others almost never. With independent
//! probabilities, such a combination is rare. So there are eight styles, each for one class of bug, and a
//! walk draws only the details. `scripts/bench-detection` measures them.
use crate::untimed::flights::digest;
use crate::untimed::seeds::Purpose;
use crate::{Draws, Site};

/// A stimulus is the event that begins a move.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stimulus {
    /// One timer of a node fires, however early.
    Timer,
    /// All timers of a node fire.
    Timeouts,
    /// Time passes on one side of the partition, until its next timer is due.
    Time,
    Call,
    /// One side of the partition serves so many calls that the other falls far behind.
    ManyCalls,
    Retry,
    /// A held message arrives, from either side.
    OldMessage,
    /// A message arrives that its sender sent right before a crash.
    PreCrashMessage,
    /// The held messages of one recent step go on.
    Resume,
    Crash,
    /// Timers fire on the larger side of the partition, until it answers a call.
    Serve,
}

impl Stimulus {
    pub(super) fn comes_in_bursts(self) -> bool {
        matches!(self, Stimulus::Timer | Stimulus::Timeouts | Stimulus::Time | Stimulus::Call)
    }
}

/// The relative frequencies of the stimuli.
#[derive(Clone, Copy, Default)]
struct Weights {
    timer: u64,
    timeouts: u64,
    time: u64,
    call: u64,
    many_calls: u64,
    old_message: u64,
    resume: u64,
    crash: u64,
    serve: u64,
}

/// Each `f64` is a probability.
#[derive(Clone, Copy)]
pub(in crate::untimed) struct Style {
    seed: u64,
    pub(super) moves: u32,
    weights: Weights,
    /// A move repeats the previous stimulus at the same node.
    pub(super) burst: f64,
    /// A move has another stimulus for the same node.
    pub(super) same_node: f64,

    /// A move draws a new partition.
    pub(super) repartition: f64,
    /// A move ignores the partition.
    pub(super) healed: f64,
    /// A new partition has a leader in its minority, and a call goes to such a leader.
    pub(super) isolate_leader: f64,
    /// A connection breaks while it is partitioned.
    pub(super) disconnect: f64,

    /// A broadcast reaches only a bare majority, which is drawn anew each time.
    pub(super) bare_majority: f64,
    /// A broadcast reaches less than a majority, until a later move resumes it.
    pub(super) pause: f64,
    /// A move ends after a delivery, and leaves the other messages to the next one.
    pub(super) interleave: f64,
    /// A kind of message is slow throughout the walk.
    pub(super) slow_kinds: f64,

    /// Whether delivered messages leave copies, which may arrive again much later.
    pub(super) copies: bool,
    /// A request is answered by the held replies to earlier requests of its kind.
    pub(super) stale_replies: f64,
    /// A message is followed by an older one of its kind.
    pub(super) overtaking: f64,

    /// A node crashes right after it sends.
    pub(super) crash_after_send: f64,
    /// A node crashes right after it changes its role and sends.
    pub(super) crash_after_new_role: f64,
    /// The messages that a node sent right before such a crash are held.
    pub(super) hold_pre_crash: f64,
    /// A move awaits a kind of message, and a fault follows its arrival.
    pub(super) ambush: f64,
    /// Whether crashes lose the disk, where the algorithm tolerates that.
    pub(super) wipes: bool,
    /// Whether a restarted node recovers in a healthy network.
    pub(super) healthy_recovery: bool,
}

/// A style that is listed several times is drawn more often.
pub(in crate::untimed) const STYLES: [fn(Style, &mut Draws) -> Style; 11] = [
    split_brain,
    churn,
    amnesia,
    crashes_after_sends,
    restarts,
    shifting_majorities,
    shifting_majorities,
    reigns,
    reigns,
    reigns,
    single_steps,
];

impl Style {
    pub(super) fn of(seed: u64) -> Style {
        // The style has its own random stream, apart from that of the moves.
        let draws = &mut Purpose::WalkStyle.draws(seed);
        let base = Style::base(seed, draws);
        STYLES[Style::family(seed)](base, draws)
    }

    /// Returns the index in [`STYLES`] of the style with this seed.
    pub(in crate::untimed) fn family(seed: u64) -> usize {
        (digest(&seed) % STYLES.len() as u64) as usize
    }

    /// Partitions come and go, and nothing else goes wrong.
    fn base(seed: u64, draws: &mut Draws) -> Style {
        Style {
            seed,
            moves: 50,
            weights: Weights {
                timer: one_of(draws, &[4, 16]),
                timeouts: 4,
                time: one_of(draws, &[4, 16]),
                call: one_of(draws, &[12, 32]),
                old_message: 4,
                resume: 4,
                ..Weights::default()
            },
            burst: one_of(draws, &[0.0, 0.4]),
            same_node: 0.0,
            repartition: one_of(draws, &[0.15, 0.4]),
            healed: one_of(draws, &[0.0, 0.1]),
            isolate_leader: one_of(draws, &[0.0, 0.7]),
            disconnect: one_of(draws, &[0.0, 0.5, 1.0]),
            bare_majority: 0.0,
            pause: 0.0,
            slow_kinds: 0.0,
            copies: draws.chance(0.5),
            stale_replies: 0.0,
            overtaking: 0.0,
            crash_after_send: 0.0,
            crash_after_new_role: 0.0,
            hold_pre_crash: 0.0,
            ambush: 0.0,
            interleave: 0.0,
            wipes: draws.chance(0.3),
            healthy_recovery: true,
        }
    }

    pub(super) fn stimulus(&self, draws: &mut Draws) -> Stimulus {
        let Weights { timer, timeouts, time, call, many_calls, old_message, resume, crash, serve } =
            self.weights;
        let options = [
            (Stimulus::Timer, timer),
            (Stimulus::Timeouts, timeouts),
            (Stimulus::Time, time),
            (Stimulus::Call, call),
            (Stimulus::ManyCalls, many_calls),
            (Stimulus::Retry, call / 8),
            (Stimulus::OldMessage, old_message),
            (Stimulus::Resume, resume),
            (Stimulus::Crash, crash),
            (Stimulus::Serve, serve),
        ];
        pick_weighted(options, draws).unwrap_or(Stimulus::Call)
    }

    /// Returns the index of one of these kinds of timer or message. The style prefers some kinds up to eight
    /// times over others.
    pub(super) fn choose(&self, kinds: impl Iterator<Item = u64>, draws: &mut Draws) -> Option<usize> {
        pick_weighted(kinds.map(|kind| 1 << (digest(&(self.seed, kind)) % 4)).enumerate(), draws)
    }

    /// Returns the probability that a message of this kind is held although it could arrive.
    pub(super) fn hold_probability(&self, kind: u64) -> f64 {
        if self.slow_kinds == 0.0 {
            return 0.0;
        }
        // The arguments only select a random stream. Each kind has its own, and so gets the same answer
        // throughout the walk.
        let draws = &mut Draws::new(self.seed, Site::Strike, kind, 1);
        if draws.chance(self.slow_kinds) { one_of(draws, &[0.3, 0.9]) } else { 0.0 }
    }
}

/// Leaders are cut off and go on taking calls, and old replies reach them when they lead again.
fn split_brain(base: Style, draws: &mut Draws) -> Style {
    let time = one_of(draws, &[0, 8]);
    Style {
        moves: 80,
        weights: Weights {
            timer: 4,
            timeouts: 32,
            time,
            call: 32,
            old_message: 1,
            resume: 0,
            ..base.weights
        },
        burst: one_of(draws, &[0.4, 0.7]),
        repartition: 0.5,
        healed: 0.0,
        isolate_leader: 0.9,
        copies: true,
        stale_replies: 1.0,
        ..base
    }
}

/// A long walk with many leaders, whose followers miss some of their messages.
fn churn(base: Style, draws: &mut Draws) -> Style {
    let old_message = one_of(draws, &[4, 16]);
    Style {
        moves: 160,
        weights: Weights { time: 16, call: 32, old_message, crash: one_of(draws, &[0, 2]), ..base.weights },
        repartition: 0.4,
        isolate_leader: one_of(draws, &[0.3, 0.7]),
        pause: one_of(draws, &[0.0, 0.15]),
        slow_kinds: one_of(draws, &[0.0, 0.3]),
        overtaking: one_of(draws, &[0.0, 0.2]),
        ..base
    }
}

/// Nodes lose their state right after a change of role, while their messages are still in flight.
fn amnesia(base: Style, draws: &mut Draws) -> Style {
    Style {
        moves: 40,
        weights: Weights { timer: 16, time: 0, call: 32, ..base.weights },
        burst: 0.0,
        isolate_leader: 0.0,
        stale_replies: one_of(draws, &[0.0, 1.0]),
        crash_after_new_role: 0.9,
        hold_pre_crash: 1.0,
        wipes: true,
        ..base
    }
}

/// Nodes crash between a message and the disk records that belong to it.
fn crashes_after_sends(base: Style, draws: &mut Draws) -> Style {
    Style {
        pause: one_of(draws, &[0.0, 0.3]),
        crash_after_send: one_of(draws, &[0.05, 0.2]),
        crash_after_new_role: one_of(draws, &[0.0, 0.3, 0.9]),
        hold_pre_crash: one_of(draws, &[0.0, 0.0, 0.5]),
        healthy_recovery: draws.chance(0.5),
        ..base
    }
}

/// A node restarts, repeats a request, and gets the replies from before its restart.
fn restarts(base: Style, draws: &mut Draws) -> Style {
    Style {
        moves: 25,
        weights: Weights { old_message: one_of(draws, &[0, 4]), crash: 8, ..base.weights },
        same_node: 0.5,
        copies: true,
        stale_replies: one_of(draws, &[0.5, 1.0]),
        ..base
    }
}

/// Each phase of a protocol reaches another majority, and concurrent rounds interleave.
fn shifting_majorities(base: Style, draws: &mut Draws) -> Style {
    Style {
        weights: Weights {
            timer: one_of(draws, &[2, 8]),
            timeouts: 1,
            time: 0,
            call: 16,
            old_message: one_of(draws, &[1, 8]),
            resume: 8,
            crash: one_of(draws, &[0, 8, 8]),
            ..base.weights
        },
        burst: 0.0,
        healed: 1.0,
        isolate_leader: 0.0,
        bare_majority: 0.9,
        pause: one_of(draws, &[0.15, 0.35, 0.35]),
        overtaking: one_of(draws, &[0.0, 0.3]),
        healthy_recovery: draws.chance(0.5),
        ..base
    }
}

/// One leader after another serves calls, and faults strike in the middle of its election or of a recovery.
fn reigns(base: Style, draws: &mut Draws) -> Style {
    let many_calls = one_of(draws, &[0, 2, 2]);
    Style {
        moves: 36,
        weights: Weights { call: 6, many_calls, serve: 8, crash: 3, ..Weights::default() },
        burst: 0.0,
        repartition: one_of(draws, &[0.3, 0.5]),
        healed: 0.1,
        isolate_leader: 0.5,
        ambush: 0.7,
        healthy_recovery: false,
        ..base
    }
}

/// A short walk with few faults, whose stimuli come between the single messages of an exchange.
fn single_steps(base: Style, draws: &mut Draws) -> Style {
    Style {
        moves: 40,
        weights: Weights { timer: 8, timeouts: 0, time: 4, call: 8, crash: 1, ..base.weights },
        burst: 0.0,
        repartition: 0.15,
        healed: one_of(draws, &[0.1, 0.8]),
        interleave: one_of(draws, &[0.1, 0.3]),
        ..base
    }
}

fn one_of<T: Copy>(draws: &mut Draws, among: &[T]) -> T {
    among[draws.below(among.len() as u64) as usize]
}

/// Picks an option with a probability that is proportional to its weight.
fn pick_weighted<T>(options: impl IntoIterator<Item = (T, u64)>, draws: &mut Draws) -> Option<T> {
    let mut total = 0;
    let mut chosen = None;
    for (option, weight) in options {
        total += weight;
        // Weighted reservoir sampling: each option replaces the choice so far with probability
        // `weight / total`, which needs only one pass.
        if weight > 0 && draws.below(total) < weight {
            chosen = Some(option);
        }
    }
    chosen
}

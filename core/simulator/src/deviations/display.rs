//! Prints the deviations of a shrunk timed run, such as `the 3rd message n1 → n2 takes 412ms`.
//!
//! Such a run is stored as its differences from an idle run without faults: random decisions with an unusual
//! result (`Draw`), the clients' calls (`Call`), and injected faults (`Strike`).
use std::fmt;
use std::time::Duration;

use super::{Call, Deviation, Draw, Strike, StrikeKind};
use crate::crashes::{CrashDraw, CrashPoint};
use crate::draw::Site;
use crate::fault_action::FaultAction;
use crate::stored::Route;

impl fmt::Display for Deviation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Deviation::Draw(draw) => draw.fmt(f),
            Deviation::Call(Call { client, number, at, via }) => {
                write!(f, "{client} makes its {} call at {at}, to {via}", Nth(*number))
            }
            Deviation::Strike(strike) => strike.fmt(f),
        }
    }
}

impl fmt::Display for Draw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // These names do not fit the draws of a packet, whose fields `Packet` reads as a route.
        let Draw { site, a: id, b: boot_or_call, k: index, value } = *self;
        let time = Duration::from_nanos(value.unsigned_abs());
        let write_incarnation = |f: &mut fmt::Formatter<'_>| match boot_or_call {
            1 => Ok(()),
            incarnation => write!(f, ", in its {} incarnation", Nth(incarnation)),
        };
        // A crash draws both how many unsynced records survive, and how many outputs still leave the node.
        let counts_records = index == CrashDraw::Records as u64;

        match site {
            Site::Delay => write!(f, "{} takes {time:?}", Packet(self)),
            Site::Loss => write!(f, "{} is lost", Packet(self)),
            Site::Duplication => write!(f, "{} is duplicated, and the copy takes {time:?}", Packet(self)),
            Site::Timer => {
                write!(f, "the {} timer that n{id} sets fires after {time:?}", Nth(index + 1))?;
                write_incarnation(f)
            }
            Site::Sync => {
                write!(f, "the {} sync of n{id} takes {time:?}", Nth(index + 1))?;
                write_incarnation(f)
            }
            Site::Crash if counts_records && value == 1 => {
                write!(f, "1 unsynced record survives the {} crash of n{id}", Nth(boot_or_call))
            }
            Site::Crash if counts_records => {
                write!(f, "{value} unsynced records survive the {} crash of n{id}", Nth(boot_or_call))
            }
            Site::Crash if value == 1 => {
                write!(f, "1 output leaves n{id} before its {} crash", Nth(boot_or_call))
            }
            Site::Crash => write!(f, "{value} outputs leave n{id} before its {} crash", Nth(boot_or_call)),
            Site::Clock if self.is_drift() => {
                let how = if value < 0 { "slow" } else { "fast" };
                write!(f, "the clock of n{id} is {} % too {how}", value.unsigned_abs() as f64 / 10_000.0)
            }
            Site::Clock => {
                write!(f, "the clock of n{id} starts {time:?} ahead")?;
                write_incarnation(f)
            }
            Site::Client if index == 0 => {
                write!(f, "c{id} waits {time:?} before its {} call", Nth(boot_or_call))
            }
            Site::Client => {
                write!(
                    f,
                    "c{id} backs off for {time:?} in its {} call, the {} time",
                    Nth(boot_or_call),
                    Nth(index)
                )
            }
            _ => write!(f, "{site:?} {id} {boot_or_call} {index} is {value}"),
        }
    }
}

impl fmt::Display for Strike {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Strike { at, lasts, victims, kind } = self;
        let targets = victims.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");

        match kind {
            StrikeKind::Crash { point } => {
                let moment = match point {
                    None => "",
                    Some(CrashPoint::InAStep) => " (in the next step that writes)",
                    Some(CrashPoint::InARelease) => " (in the next release of outputs)",
                };
                write!(f, "{targets} crashes at {at}{moment} and stays down for {lasts:?}")
            }
            StrikeKind::Wipe => write!(f, "{targets} loses its disk at {at}, and is back after {lasts:?}"),
            StrikeKind::Fault { action, .. } => {
                f.write_str(&action.describe(&targets))?;
                match action {
                    FaultAction::ClockJump | FaultAction::FailedSync | FaultAction::Disconnect => {
                        write!(f, " at {at}")
                    }
                    // The node detects the damage only when it restarts.
                    FaultAction::BitRot | FaultAction::LatentError | FaultAction::Misdirection => {
                        write!(f, " at {at}, and it restarts {lasts:?} later")
                    }
                    _ => write!(f, " from {at} for {lasts:?}"),
                }
            }
        }
    }
}

/// Names the packet that a draw is about.
struct Packet<'a>(&'a Draw);

impl fmt::Display for Packet<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Packet(draw) = self;
        let earlier_packets = draw.k;
        let nth = Nth(earlier_packets + 1);
        match draw.route() {
            Route::Request { client, call } => write!(f, "the {nth} request of call {call} of c{client}"),
            Route::Answer { client, call } => write!(f, "the {nth} answer to call {call} of c{client}"),
            Route::Message { from, to } => write!(f, "the {nth} message n{from} → n{to}"),
        }
    }
}

/// Displays an ordinal number, such as `3rd`.
struct Nth(u64);

impl fmt::Display for Nth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Nth(number) = *self;
        let ending = match (number % 10, number % 100) {
            (_, 11..=13) => "th",
            (1, _) => "st",
            (2, _) => "nd",
            (3, _) => "rd",
            _ => "th",
        };
        write!(f, "{number}{ending}")
    }
}

//! The table of fault kinds. The names that `--faults` accepts, its help, and the list in docs/scenarios.md
//! all come from it.
use serde::{Deserialize, Serialize};

/// Defines [`Fault`] and its accessors from the rows of the table.
macro_rules! fault_kinds {
    ($($variant:ident $name:literal $target:ident $timing:ident $description:literal)+) => {
        /// A class of faults, which can be switched on and off by its name.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[non_exhaustive]
        pub enum Fault {
            $(#[doc = $description] #[serde(rename = $name)] $variant,)+
        }

        impl Fault {
            /// Every class, in the order of the table.
            pub const ALL: &[Fault] = &[$(Fault::$variant),+];

            /// Returns the name on the command line and in files.
            pub const fn name(self) -> &'static str {
                match self { $(Fault::$variant => $name,)+ }
            }

            /// Returns the part of the cluster that the fault hits.
            pub const fn target(self) -> Target {
                match self { $(Fault::$variant => Target::$target,)+ }
            }

            /// Returns how the simulator injects the fault.
            pub const fn timing(self) -> Timing {
                match self { $(Fault::$variant => Timing::$timing,)+ }
            }

            /// Returns one sentence for the help and the manual.
            pub const fn description(self) -> &'static str {
                match self { $(Fault::$variant => $description,)+ }
            }
        }
    };
}

// Seeds depend on the order of the rows, so a new one goes at the end. core/simulator/README.md says where its
// behaviour goes.
fault_kinds! {
    Loss         "loss"          Links Continuous "Links lose packets."
    Duplication  "duplication"   Links Continuous "Links deliver packets twice."
    Delay        "delay"         Links Continuous "Some packets are slow, so that later ones overtake them."
    Partition    "partition"     Links Interval   "The links between groups of nodes are cut."
    OneWay       "one-way"       Links Interval   "A node can only send or only receive, or one link fails one way."
    Crash        "crash"         Nodes Instant    "Nodes go down, may lose unsynced records, and restart."
    Disk         "disk"          Nodes Interval   "Each fsync of a node is slow."
    Clock        "clock"         Nodes Continuous "Clocks drift, and start with an offset."
    Torn         "torn"          Nodes Continuous "A crash leaves part of a record, which is cut off at boot."
    FailedSync   "failed-sync"   Nodes Permanent  "An fsync fails."
    FullDisk     "full-disk"     Nodes Interval   "A node stops at its next record, and restarts when the fault ends."
    BitRot       "bit-rot"       Nodes Permanent  "A bit on a disk flips."
    LatentError  "latent-error"  Nodes Permanent  "A sector becomes unreadable."
    Misdirection "misdirection"  Nodes Permanent  "A write goes to the wrong sector."
    CrashLoop    "crash-loop"    Nodes Interval   "A node crashes soon after each boot."
    Pause        "pause"         Nodes Interval   "A node handles nothing, and afterwards everything that has arrived."
    SlowNode     "slow-node"     Nodes Interval   "Each step of a node takes 2 to 30 ms."
    ClockJump    "clock-jump"    Nodes Instant    "A clock jumps forward by up to 30 s."
    ClockStrobe  "clock-strobe"  Nodes Interval   "A clock alternates between eight times too fast and too slow."
    Bandwidth    "bandwidth"     Links Continuous "Links between nodes carry a limited number of bytes per second."
    Clog         "clog"          Links Interval   "A node's links hold their messages, and deliver them later."
    Filter       "filter"        Links Interval   "A node's links drop all messages of one kind."
    Flapping     "flapping"      Links Interval   "A partition opens and closes repeatedly."
    Wipe         "wipe"          Nodes Instant    "A node restarts with an empty disk, if its algorithm can rejoin."
    Disconnect   "disconnect"    Links Instant    "A node's connections break, if its algorithm has links like TCP."
    PowerFailure "power-failure" Nodes Instant    "All nodes that may fail crash at once."
    OldDisk      "old-disk"      Nodes Instant    "A replaced disk boots again, and runs beside its replacement."
}

/// The part of a cluster that a fault hits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Target {
    /// The network. A link may fail even if its nodes are assumed never to.
    Links,
    /// Processes, disks or clocks.
    Nodes,
}

/// How the simulator injects a kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Timing {
    /// The fault is active all the time, and has no events.
    Continuous,
    /// The fault has an event at its beginning, and one at its end.
    Interval,
    /// The fault happens at one moment.
    Instant,
    /// The fault damages a disk. The node stops for good when it notices.
    Permanent,
}

impl Fault {
    /// The classes that every algorithm should survive.
    pub const DEFAULT: [Fault; 23] = [
        Fault::Loss,
        Fault::Duplication,
        Fault::Delay,
        Fault::Partition,
        Fault::OneWay,
        Fault::Crash,
        Fault::Disk,
        Fault::Clock,
        Fault::Torn,
        Fault::FailedSync,
        Fault::FullDisk,
        Fault::BitRot,
        Fault::LatentError,
        Fault::Misdirection,
        Fault::CrashLoop,
        Fault::Pause,
        Fault::SlowNode,
        Fault::ClockJump,
        Fault::ClockStrobe,
        Fault::Bandwidth,
        Fault::Clog,
        Fault::Filter,
        Fault::Flapping,
    ];

    /// [`Fault::DEFAULT`] and [`Fault::Wipe`], which only some algorithms survive.
    pub const WITH_WIPE: [Fault; 24] = {
        let mut every = [Fault::Wipe; 24];
        let mut at = 0;
        while at < Fault::DEFAULT.len() {
            every[at] = Fault::DEFAULT[at];
            at += 1;
        }
        every
    };

    /// [`Fault::DEFAULT`] and [`Fault::Disconnect`], for algorithms with links like TCP.
    pub const WITH_DISCONNECT: [Fault; 24] = {
        let mut with = Fault::WITH_WIPE;
        with[Fault::DEFAULT.len()] = Fault::Disconnect;
        with
    };

    /// The classes that stop nodes permanently. They hit at most a minority.
    pub const DAMAGE: [Fault; 4] =
        [Fault::FailedSync, Fault::BitRot, Fault::LatentError, Fault::Misdirection];

    /// Returns whether the class hits links, which may fail even if their nodes never do.
    pub fn is_of_links(self) -> bool {
        self.target() == Target::Links
    }

    /// Finds a class by its name, in any letter case.
    pub fn named(name: &str) -> Option<Fault> {
        Fault::ALL.iter().copied().find(|fault| fault.name().eq_ignore_ascii_case(name))
    }

    /// Returns the classes that are injected on a schedule, which are all but the continuous ones and
    /// `old-disk`. Only asynchronous runs have that one.
    pub fn scheduled() -> impl Iterator<Item = Fault> {
        let timed = Fault::ALL.iter().copied().filter(|fault| *fault != Fault::OldDisk);
        timed.filter(|fault| fault.timing() != Timing::Continuous)
    }

    /// Returns the classes that a rule of a scenario can aim at victims. A power failure has no choice of them.
    pub fn striking() -> impl Iterator<Item = Fault> {
        Fault::scheduled().filter(|fault| *fault != Fault::PowerFailure)
    }
}

//! Chooses the positions of the log at which a replica takes a digest, and computes it on another thread.
//!
//! Replicas must choose the same positions without agreeing on them. An idle one takes the end of its log. A
//! busy one takes the multiples of a power of two that fits its rate. If two replicas choose different
//! powers, they still share the multiples of the larger.
use std::{
    any::Any,
    env,
    fs::File,
    io::{BufRead, BufReader},
    sync::{Arc, OnceLock},
    thread::JoinHandle,
    time::{Duration, Instant},
};

use ring::digest::{Context, SHA256};
use serde::{Deserialize, Serialize};
use synod_protocol::{host::MachineFunctions, state_digest::StateDigest};

use crate::{spawn_thread, warn};

/// A replica takes at most one digest in a period.
const MIN_PERIOD: Duration = Duration::from_secs(1);
/// A period is at least this many times as long as the last digest took.
const COSTS_PER_PERIOD: u32 = 50;
/// A clone that takes this long may cause an election, so such a state gets the long period. A small one is
/// slow only on a busy machine.
const SLOW_CLONE: Duration = Duration::from_millis(50);
const SMALL_BYTES: u64 = 1 << 20;
const LONG_PERIOD: Duration = Duration::from_secs(600);

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(in crate::node) struct Sample {
    pub(super) position: u64,
    /// Identifies the executable and the state machine's type, if the file can be read.
    pub(super) program: Option<u64>,
    pub(super) digest: StateDigest,
}

pub(super) struct Sampler {
    functions: MachineFunctions,
    program: Arc<Program>,
    period: Duration,
    period_began: Instant,
    position_at_begin: u64,
    /// The next digest is taken at the first position from here on.
    target: Option<u64>,
    last_sampled: Option<u64>,
    /// The job also returns the next period.
    job: Option<JoinHandle<Option<(Sample, Duration)>>>,
}

impl Sampler {
    pub(super) fn new(functions: MachineFunctions) -> Sampler {
        // The file is opened now, because an upgrade may replace it.
        let program = Program { file: env::current_exe().and_then(File::open).ok(), id: OnceLock::new() };
        Sampler {
            functions,
            program: Arc::new(program),
            period: MIN_PERIOD,
            period_began: Instant::now(),
            position_at_begin: 0,
            target: None,
            last_sampled: None,
            job: None,
        }
    }

    pub(super) fn advanced(&mut self, position: u64, machine: &dyn Any) {
        if self.target.take_if(|target| position >= *target).is_some() {
            self.begin_digest(position, machine);
        }
    }

    /// Plans the next digest if a period has ended, and returns the last one if it has become ready.
    pub(super) fn check(&mut self, position: u64, machine: &dyn Any) -> Option<Sample> {
        let sample = self.take_sample();
        if self.period_began.elapsed() < self.period {
            return sample;
        }

        // The stride is two periods long or more, so no multiple passes before it has become the target.
        let applied = position.saturating_sub(self.position_at_begin);
        if applied > 0 {
            self.target = Some((position + 1).next_multiple_of((2 * applied).next_power_of_two()));
        } else if self.last_sampled != Some(position) {
            self.target = None;
            self.begin_digest(position, machine);
        }
        self.period_began = Instant::now();
        self.position_at_begin = position;
        sample
    }

    fn take_sample(&mut self) -> Option<Sample> {
        let Ok(Some((sample, period))) = self.job.take_if(|job| job.is_finished())?.join() else {
            warn("the replicas are not compared, because the state's snapshot cannot be serialized");
            return None;
        };
        self.period = period;
        Some(sample)
    }

    fn begin_digest(&mut self, position: u64, machine: &dyn Any) {
        if self.job.is_some() {
            return;
        }
        self.last_sampled = Some(position);

        let began = Instant::now();
        let MachineFunctions { type_name, clone_state, digest, .. } = self.functions;
        let state = clone_state(machine);
        let pause = began.elapsed();

        let program = self.program.clone();
        let job = move || {
            let digest = digest(&*state)?;
            let is_slow = pause > SLOW_CLONE && digest.bytes > SMALL_BYTES;
            let min_period = if is_slow { LONG_PERIOD } else { MIN_PERIOD };
            let period = min_period.max(began.elapsed() * COSTS_PER_PERIOD);

            let program = *program.id.get_or_init(|| program.read_id(type_name));
            Some((Sample { position, program, digest }, period))
        };
        self.job = spawn_thread("digest", job).ok();
    }
}

/// The running executable. Two nodes with the same one certainly have the same types.
struct Program {
    file: Option<File>,
    id: OnceLock<Option<u64>>,
}

impl Program {
    fn read_id(&self, type_name: &str) -> Option<u64> {
        let mut hash = Context::new(&SHA256);
        hash.update(type_name.as_bytes());

        let mut reader = BufReader::with_capacity(1 << 16, self.file.as_ref()?);
        while let bytes @ [_, ..] = reader.fill_buf().ok()? {
            hash.update(bytes);
            let length = bytes.len();
            reader.consume(length);
        }
        Some(u64::from_le_bytes(*hash.finish().as_ref().first_chunk()?))
    }
}

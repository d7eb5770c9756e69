//! Collects the time series of a run, for charts. A `Series` is a table with a row for each second, and a
//! column for each counter: the clients' new calls, attempts and answers, and any counters that the algorithm
//! adds.
//!
//! The counts cover the whole seconds of the main phase, in which faults are injected. They are taken from
//! every step, so they are complete also where the files of a long run are not.
use synod_protocol::{
    Answer, Caller, Effect, Node, Nodes, Observer, Place, Step, StepKind, Time, Violation, fault::FaultEvent,
};
use synod_simulator::{Config, Outages};

mod chart;

/// The clients' counts: new calls, all tries of calls, and answers that came in time and [took
/// effect](crate::Simulated::takes_effect).
pub(crate) const COUNTS: [&str; 3] = ["offered", "attempts", "answers"];
const OFFERED: &str = COUNTS[0];
const ATTEMPTS: &str = COUNTS[1];
const ANSWERS: &str = COUNTS[2];

/// A run of more seconds than this has rows of several seconds.
const MAX_ROWS: u64 = 3_600;
const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// Named counts over time, of one run or summed over several.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Series {
    /// The length of a row, in nanoseconds.
    width: u64,
    /// The row to which [`Series::add`] adds.
    row: usize,
    /// Each counter's name, and its sum in each row.
    columns: Vec<(&'static str, Vec<u64>)>,
    /// The nanoseconds of each row during which a fault was in effect.
    faulty: Vec<u64>,
    /// How many runs lasted to the end of each row.
    runs: Vec<u64>,
    /// Whether the run is a load experiment, so that reports lead with its chart.
    is_of_load: bool,
}

impl Series {
    /// Adds to a count in the current second. The counts appear in the order of their first use.
    pub fn add(&mut self, name: &'static str, amount: u64) {
        let row = self.row;
        add_at(self.column(name), row, amount);
    }

    /// Returns a counter's column, which is added at its first use.
    fn column(&mut self, name: &'static str) -> &mut Vec<u64> {
        let index = self.columns.iter().position(|(known, _)| *known == name).unwrap_or(self.columns.len());
        if index == self.columns.len() {
            self.columns.push((name, Vec::new()));
        }
        &mut self.columns[index].1
    }

    /// Returns the names of the counts: first the clients', and then the algorithm's own.
    pub fn names(&self) -> Vec<&'static str> {
        self.columns.iter().map(|(name, _)| *name).collect()
    }

    /// Returns how many rows there are.
    pub fn rows(&self) -> usize {
        self.runs.len()
    }

    /// Returns the length of a row in seconds. It is 1 unless the run is longer than an hour.
    pub(crate) fn seconds_per_row(&self) -> u64 {
        self.width / NANOS_PER_SECOND
    }

    /// Returns a count per second for each row, averaged over the runs that lasted so long. A name that was
    /// never counted has zeros.
    pub(crate) fn per_second(&self, name: &str) -> Vec<f64> {
        let column = self.columns.iter().find(|(known, _)| *known == name);
        self.means(column.map_or(&[], |(_, sums)| sums), self.seconds_per_row())
    }

    /// Returns the share of each row, from 0 to 1, during which a node was down or a fault was in effect.
    pub fn faults(&self) -> Vec<f64> {
        self.means(&self.faulty, self.width)
    }

    /// Divides each row's sum by the number of runs in that row, and by `divisor`.
    fn means(&self, sums: &[u64], divisor: u64) -> Vec<f64> {
        let sum = |row| sums.get(row).copied().unwrap_or(0) as f64;
        self.runs.iter().enumerate().map(|(row, runs)| sum(row) / (*runs as f64 * divisor as f64)).collect()
    }

    /// Says whether the run is long enough for a chart.
    pub fn has_chart(&self) -> bool {
        self.rows() >= 5
    }

    /// Says whether the run is a load experiment: its workload is open-loop, or the algorithm has counters of
    /// its own.
    pub fn is_of_load(&self) -> bool {
        self.is_of_load
    }

    /// Adds another run, whose rows must be as long.
    pub(crate) fn merge(&mut self, other: &Series) {
        let add = |sums: &mut Vec<u64>, more: &[u64]| {
            for (row, amount) in more.iter().take(other.rows()).enumerate() {
                add_at(sums, row, *amount);
            }
        };
        for (name, sums) in &other.columns {
            add(self.column(name), sums);
        }
        add(&mut self.faulty, &other.faulty);
        add(&mut self.runs, &other.runs);
        self.width = other.width;
        self.is_of_load = self.is_of_load || other.is_of_load;
    }

    /// Keeps only these counts, in this order.
    pub(crate) fn keep(&mut self, names: &[&'static str]) {
        self.columns = names.iter().map(|name| (*name, self.column(name).clone())).collect();
    }
}

fn add_at(sums: &mut Vec<u64>, row: usize, amount: u64) {
    if sums.len() <= row {
        sums.resize(row + 1, 0);
    }
    sums[row] = sums[row].saturating_add(amount);
}

/// Counts the steps of a run. Only `observe` is compiled for each algorithm.
pub(crate) struct SeriesRecorder<N: Node> {
    /// The algorithm's function that adds an event to its own counts.
    count: fn(&N::Event, &mut Series),
    /// Says whether a response is a success, and not a refusal.
    takes_effect: fn(&N::Response) -> bool,
    pub(crate) builder: SeriesBuilder,
}

/// The counts so far.
pub(crate) struct SeriesBuilder {
    client_counts: Series,
    algorithm_counts: Series,
    /// The number of each client's newest call.
    newest_call: Vec<u64>,
    /// The nodes that are down and the faults that are in effect now.
    outages: Outages,
    /// The time up to which the outages are counted.
    counted_until: u64,
    /// The end of the main phase.
    end: u64,
}

impl<N: Node> SeriesRecorder<N> {
    pub(crate) fn new(
        config: &Config,
        count: fn(&N::Event, &mut Series),
        takes_effect: fn(&N::Response) -> bool,
    ) -> Self {
        SeriesRecorder { count, takes_effect, builder: SeriesBuilder::new(config) }
    }
}

impl<N: Node> Observer<N> for SeriesRecorder<N> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        let builder = &mut self.builder;
        if !builder.advance(step.at) {
            return Ok(());
        }
        match (&step.what, step.place) {
            (StepKind::Called { caller, .. }, _) => builder.called(*caller),
            (StepKind::Returned { answer, .. }, _) => {
                if matches!(&**answer, Answer::Done(response) if (self.takes_effect)(response)) {
                    builder.client_counts.add(ANSWERS, 1);
                }
            }
            _ if let Some(event) = step.what.fault_event() => builder.on_fault(step.at, event),
            (StepKind::Booted { .. }, Place::Node(node)) => builder.outages.set_up(node, true),
            (StepKind::Crashed { .. } | StepKind::Ended { .. }, Place::Node(node)) => {
                builder.outages.set_up(node, false)
            }
            _ => {}
        }

        for effect in step.what.effects() {
            if let Effect::Event(event) = effect {
                (self.count)(event, &mut builder.algorithm_counts);
            }
        }
        Ok(())
    }
}

impl SeriesBuilder {
    fn new(config: &Config) -> SeriesBuilder {
        let main_phase_length = config.fault_phase();
        let client_counts = Series {
            width: main_phase_length.as_secs().div_ceil(MAX_ROWS).max(1).saturating_mul(NANOS_PER_SECOND),
            columns: COUNTS.map(|name| (name, Vec::new())).into(),
            is_of_load: config.is_open_loop(),
            ..Series::default()
        };
        let end = Time::ZERO.after(main_phase_length).0;
        let outages = Outages::default();
        SeriesBuilder {
            client_counts,
            algorithm_counts: Series::default(),
            newest_call: Vec::new(),
            outages,
            counted_until: 0,
            end,
        }
    }

    /// Advances to this time, and returns whether it is in the main phase.
    fn advance(&mut self, to: Time) -> bool {
        let now = to.0.min(self.end);
        let series = &mut self.client_counts;
        while self.counted_until < now {
            let row_ends = (series.row as u64 + 1) * series.width;
            let next = now.min(row_ends);
            if self.outages.is_any() {
                add_at(&mut series.faulty, series.row, next - self.counted_until);
            }
            if next == row_ends {
                series.runs.push(1);
                series.row += 1;
                self.algorithm_counts.row += 1;
            }
            self.counted_until = next;
        }
        to.0 < self.end
    }

    /// Counts an attempt. It is also a new call unless it repeats the client's previous call number.
    fn called(&mut self, Caller { client, number, .. }: Caller) {
        let client = client.0 as usize;
        self.newest_call.resize(self.newest_call.len().max(client + 1), 0);
        if std::mem::replace(&mut self.newest_call[client], number) != number {
            self.client_counts.add(OFFERED, 1);
        }
        self.client_counts.add(ATTEMPTS, 1);
    }

    fn on_fault(&mut self, at: Time, event: &FaultEvent) {
        // The start of another phase ends the main one.
        if let FaultEvent::Phase(_) = event {
            self.end = at.0;
        }
        self.outages.record(event);
    }

    /// Returns the counts of a run that ended at this time.
    pub(crate) fn finish(mut self, end: Time) -> Series {
        self.advance(end);
        let mut series = self.client_counts;
        for (name, sums) in self.algorithm_counts.columns {
            *series.column(name) = sums;
            series.is_of_load = true;
        }
        series
    }
}

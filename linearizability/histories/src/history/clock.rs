//! Detects timestamps that are too coarse to order the operations.
use super::Packed;
use crate::{
    History, Verdict,
    transactions::{Status, TransactionHistory},
};

const REMEDY: &str = "log microseconds or nanoseconds, not whole seconds or milliseconds";
/// A history with fewer such operations keeps its verdict: it is probably written by hand, with equal times on
/// purpose.
const FEW: usize = 20;

impl History {
    /// Says that the time stamps are likely why nothing was decided, or that they order too little for a pass
    /// to count. Returns `None` if they are fine enough, or if a violation was found all the same.
    ///
    /// ```
    /// # use synod_linearizability_histories as synod_linearizability;
    /// use synod_linearizability::{History, ReadOptions, Verdict};
    ///
    /// let row = |client: u32| format!("{client},put,x,{client},{0},{0}\n", 1_714_564_800 + client / 50);
    /// let table = "client,op,key,value,start,end\n".to_owned() + &(0..200).map(row).collect::<String>();
    /// let history = History::read(&table, &ReadOptions::default())?;
    /// let remark = history.remark_on_times(&Verdict::Linearizable { order: (0..200).collect() }).unwrap();
    /// let beginning = "200 of 200 operations begin and end at a time stamp that others have, too";
    /// assert!(remark.starts_with(beginning));
    /// # Ok::<(), synod_linearizability::HistoryError>(())
    /// ```
    pub fn remark_on_times(&self, verdict: &Verdict) -> Option<String> {
        let all = self.len();
        let describe = |count: usize, what: &str| format!("{count} of {all} operations {what}; {REMEDY}");
        match verdict {
            Verdict::NotLinearizable(_) => None,
            Verdict::Unknown { .. } => {
                let shared = self.sharing_times(false);
                let reason = "begin at a time stamp at which others end, so their order is unknown: that is \
                              likely why nothing was decided";
                (shared > 0 && shared >= all / 2).then(|| describe(shared, reason))
            }
            Verdict::Linearizable { .. } => {
                let shared = self.sharing_times(true);
                let reason = "begin and end at a time stamp that others have, too, and so count as concurrent: that may \
                              hide a violation";
                if shared >= FEW && shared >= all / 2 {
                    return Some(describe(shared, reason));
                }
                let overlap = "every call overlaps every other; check the time columns and their units, or pass \
                               --consistency sequential";
                self.has_only_overlaps().then(|| overlap.to_owned())
            }
        }
    }

    /// Returns whether the times order no two operations, as happens if ends are read in a larger unit than
    /// starts.
    fn has_only_overlaps(&self) -> bool {
        let ends = || self.operations.iter().filter(|it| !it.is_open()).map(|it| it.returned);
        let last_call = self.operations.iter().map(|it| it.call).max();
        ends().count() >= FEW && last_call <= ends().min()
    }

    /// Returns how many operations begin at a time at which another client's operation on the same object
    /// ends. Their order is unknown. Operations that merely begin together are concurrent anyway. With
    /// `instant`, only operations that begin and end at the same time count.
    fn sharing_times(&self, instant: bool) -> usize {
        let answered = self.operations.iter().filter(|operation| !operation.is_open());
        let mut ends = answered.map(|end| (end.key, end.returned, end.client)).collect::<Vec<_>>();
        ends.sort_unstable();

        let shares_time = |operation: &&Packed| {
            let Packed { key, call, returned, client, .. } = **operation;
            let first = ends.partition_point(|&(other, at, _)| (other, at) < (key, call));
            let after = ends.partition_point(|&(other, at, _)| (other, at) <= (key, call));
            // The ends are sorted by client, so if any belongs to another client, the first or the last does.
            let same_time = &ends[first..after];
            let mut outer = same_time.first().into_iter().chain(same_time.last());
            (!instant || returned == call) && outer.any(|(.., other)| *other != client)
        };
        self.operations.iter().filter(shares_time).count()
    }
}

impl TransactionHistory {
    /// Applies the rule of [`History::remark_on_times`] for a pass to the committed transactions. Their keys do
    /// not matter, because a cycle may use real time between any two.
    #[doc(hidden)]
    pub fn has_tied_times(&self) -> bool {
        let committed = || self.transactions().iter().filter(|it| it.status == Status::Committed);
        let mut ends: Vec<_> = committed().map(|it| (it.returned, it.client, it.call)).collect();
        ends.sort_unstable();

        let mut shared = 0;
        for same_time in ends.chunk_by(|(one, ..), (other, ..)| one == other) {
            let (_, first_client, _) = same_time[0];
            if same_time.iter().any(|&(_, client, _)| client != first_client) {
                shared += same_time.iter().filter(|&&(returned, _, call)| returned == Some(call)).count();
            }
        }

        let last_call = committed().map(|it| it.call).max();
        let first_end = committed().filter_map(|it| it.returned).min();
        shared >= FEW.max(ends.len() / 2) || ends.len() >= FEW && last_call <= first_end
    }
}

//! Tracks the unanswered operations that can still take effect at one point of a search.
//!
//! An unanswered operation may take effect at any time after its call, or never. Those with the same request
//! are interchangeable, and form a *kind*. Each change has an inverse, for backtracking.

/// Counts by kind: see [`Kinds`](super::window::Kinds).
#[derive(Clone, Debug)]
pub(crate) struct Unanswered {
    /// How many of each kind were called so far, and how many took effect.
    called: Vec<u32>,
    taken: Vec<u32>,
    /// One bit for each kind of which one is left.
    left: Vec<u64>,
    /// How many kinds are left, and how many are used up.
    kinds_left: u32,
    used_up: u32,
    /// Whether an operation may take effect any number of times.
    pub(crate) is_unlimited: bool,
}

impl Unanswered {
    pub(crate) fn new(kinds: usize, is_unlimited: bool) -> Self {
        Unanswered {
            called: vec![0; kinds],
            taken: vec![0; kinds],
            left: vec![0; kinds.div_ceil(64)],
            kinds_left: 0,
            used_up: 0,
            is_unlimited,
        }
    }

    pub(crate) fn call(&mut self, kind: u32) {
        self.change(kind, |called, _| *called += 1);
    }

    pub(crate) fn take_back_call(&mut self, kind: u32) {
        self.change(kind, |called, _| *called -= 1);
    }

    /// Records that one operation of this kind took effect. `put_back` undoes that.
    pub(crate) fn take(&mut self, kind: u32) {
        self.change(kind, |_, taken| *taken += 1);
    }

    pub(crate) fn put_back(&mut self, kind: u32) {
        self.change(kind, |_, taken| *taken -= 1);
    }

    /// Applies `change` to a kind's counts (called, taken), and updates the summaries derived from them.
    fn change(&mut self, kind: u32, change: impl FnOnce(&mut u32, &mut u32)) {
        let index = kind as usize;
        let called = &mut self.called[index];
        let taken = &mut self.taken[index];
        // The pair says whether some of the kind are left, and whether the kind is used up.
        let state = |called: u32, taken: u32| (called > taken, called > 0 && called <= taken);
        let (was_left, was_used_up) = state(*called, *taken);
        change(called, taken);
        let (is_left, is_used_up) = state(*called, *taken);

        if (was_left, was_used_up) != (is_left, is_used_up) {
            self.kinds_left = self.kinds_left + u32::from(is_left) - u32::from(was_left);
            self.used_up = self.used_up + u32::from(is_used_up) - u32::from(was_used_up);
        }

        // Without a limit, a kind stays available from its first call on.
        let bit = 1 << (index % 64);
        if is_left || self.is_unlimited && *called > 0 {
            self.left[index / 64] |= bit;
        } else {
            self.left[index / 64] &= !bit;
        }
    }

    /// Returns the index, within its kind, of the next operation to take effect. If all that were called are
    /// used, which only the unlimited stage allows here, the last one is repeated.
    pub(crate) fn next(&self, kind: u32) -> u32 {
        let called = self.called[kind as usize];
        let taken = self.taken[kind as usize];
        taken.min(called - 1)
    }

    /// Returns whether any called operation has not taken effect.
    pub(crate) fn is_any_left(&self) -> bool {
        self.kinds_left > 0
    }

    /// Returns whether there is a kind that was called and of which none is left.
    pub(crate) fn is_any_used_up(&self) -> bool {
        self.used_up > 0
    }

    /// Returns the available kinds, latest first, because operations usually take effect soon after their
    /// calls.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = u32> {
        let words = self.left.iter().enumerate().rev();
        words.flat_map(|(index, &word)| {
            let mut rest = word;
            std::iter::from_fn(move || {
                let bit = rest.checked_ilog2()?;
                rest &= !(1 << bit);
                Some(index as u32 * 64 + bit)
            })
        })
    }

    /// Returns how many operations of each kind took effect.
    pub(crate) fn taken(&self) -> &[u32] {
        &self.taken
    }

    /// Returns the kinds of which some are left, each followed by its count.
    pub(crate) fn left(&self) -> impl Iterator<Item = u32> {
        let count = |kind: u32| self.called[kind as usize] - self.taken[kind as usize];
        self.kinds().flat_map(move |kind| [kind, count(kind)])
    }

    pub(crate) fn bytes(&self) -> usize {
        self.called.capacity() * 8 + self.left.capacity() * 8
    }
}

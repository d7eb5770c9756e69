//! A server's queue: bounded, in either order, with deadlines.
use alloc::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::{PolicyError, Time, error::above_zero};

/// Which request a [`Queue`] serves next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// First in, first out. A full queue refuses the new request.
    OldestFirst,
    /// Last in, first out. A full queue drops its oldest request, whose caller is the most likely to have
    /// given up.
    NewestFirst,
}

/// Holds requests until a worker is free. Every request comes out exactly once, so the server can refuse each
/// one that it drops.
///
/// A program without a clock gives no deadlines, and passes [`Time::ZERO`] for `now`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Queue<T> {
    order: Order,
    bound: usize,
    /// The requests with their deadlines, the oldest in front.
    waiting: VecDeque<(T, Option<Time>)>,
}

impl<T> Queue<T> {
    /// Returns a queue of at most `bound` requests. It allocates only as it fills, so `usize::MAX` makes it
    /// unbounded.
    ///
    /// # Errors
    /// Fails if the bound is zero.
    pub fn new(order: Order, bound: usize) -> Result<Self, PolicyError> {
        above_zero(bound as u64, "the queue's bound")?;
        Ok(Queue { order, bound, waiting: VecDeque::new() })
    }

    /// Adds a request. If the queue is full, returns the request that has no place: see [`Order`].
    #[must_use]
    pub fn push(&mut self, request: T, deadline: Option<Time>) -> Option<T> {
        let dropped = match self.order {
            _ if self.waiting.len() < self.bound => None,
            Order::OldestFirst => return Some(request),
            Order::NewestFirst => self.waiting.pop_front(),
        };
        self.waiting.push_back((request, deadline));
        dropped.map(|(request, _)| request)
    }

    /// Takes the next request whose deadline is after `now`. Expired requests on the way to it go to
    /// `expired`.
    pub fn pop(&mut self, now: Time, mut expired: impl FnMut(T)) -> Option<T> {
        loop {
            let (request, deadline) = match self.order {
                Order::OldestFirst => self.waiting.pop_front()?,
                Order::NewestFirst => self.waiting.pop_back()?,
            };
            if !is_past(deadline, now) {
                return Some(request);
            }
            expired(request);
        }
    }

    /// Hands all expired requests to `expired`, the oldest first. This takes time in proportion to the length
    /// of the queue.
    pub fn expire(&mut self, now: Time, mut expired: impl FnMut(T)) {
        for _ in 0..self.waiting.len() {
            match self.waiting.pop_front() {
                Some((request, deadline)) if is_past(deadline, now) => expired(request),
                live => self.waiting.extend(live),
            }
        }
    }

    /// Removes the requests for which `keep` is false, such as cancelled ones.
    pub fn retain(&mut self, mut keep: impl FnMut(&T) -> bool) {
        self.waiting.retain(|(request, _)| keep(request));
    }

    /// Returns the requests, the oldest first.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.waiting.iter().map(|(request, _)| request)
    }

    /// Counts the requests, including expired ones that have not been removed yet.
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Says whether no request is stored. Otherwise [`pop`](Self::pop) may still find only expired ones.
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }
}

fn is_past(deadline: Option<Time>, now: Time) -> bool {
    deadline.is_some_and(|deadline| deadline <= now)
}

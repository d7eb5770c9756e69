//! A small executor for one node. Time stands still while tasks run, and a seed chooses which ready task is
//! polled next.
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    ops::{Add, AddAssign, Sub, SubAssign},
    pin::{Pin, pin},
    sync::{Arc, Mutex},
    task::{Context, Poll, Wake, Waker},
    time::Duration,
};

use futures::{
    FutureExt,
    channel::oneshot,
    future::{BoxFuture, Either, select},
};
use openraft::{AsyncRuntime, async_runtime::AsyncOneshotSendExt};
use rand_08::{SeedableRng, rngs::StdRng};

#[derive(Default)]
pub struct Executor {
    now: Duration,
    random: u64,
    tasks: BTreeMap<u64, BoxFuture<'static, ()>>,
    spawned: u64,
    /// A set, so that the order of wake-ups does not matter.
    ready: Arc<Mutex<BTreeSet<u64>>>,
    sleepers: Vec<(Duration, Waker)>,
}

// openraft's runtime trait has no `self`, so the executor of the node that takes a step stands here
// meanwhile.
thread_local!(static CURRENT: RefCell<Executor> = RefCell::default());

/// The waker of a task. It holds the task's id and the executor's set of ready tasks.
struct Task(u64, Arc<Mutex<BTreeSet<u64>>>);

impl Wake for Task {
    fn wake(self: Arc<Self>) {
        self.1.lock().unwrap().insert(self.0);
    }
}

impl Executor {
    pub fn new(seed: u64) -> Executor {
        Executor { random: seed, ..Executor::default() }
    }

    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        self.spawned += 1;
        self.tasks.insert(self.spawned, task.boxed());
        self.ready.lock().unwrap().insert(self.spawned);
    }

    /// Polls tasks until all of them wait.
    pub fn run(&mut self, now: Duration) {
        // The clock begins late, because openraft subtracts timeouts from it.
        self.now = Duration::from_secs(1_000) + now;
        self.sleepers
            .extract_if(.., |(deadline, _)| *deadline <= self.now)
            .for_each(|(_, waker)| waker.wake());
        while let Some(id) = self.next_ready() {
            let Some(mut task) = self.tasks.remove(&id) else { continue };
            let waker = Waker::from(Arc::new(Task(id, self.ready.clone())));
            CURRENT.with_borrow_mut(|current| std::mem::swap(current, self));
            let polled = task.as_mut().poll(&mut Context::from_waker(&waker));
            CURRENT.with_borrow_mut(|current| std::mem::swap(current, self));
            if polled.is_pending() {
                self.tasks.insert(id, task);
            }
        }
    }

    fn draw(&mut self) -> u64 {
        self.random = synod::protocol::mix64(self.random);
        self.random
    }

    fn next_ready(&mut self) -> Option<u64> {
        let draw = self.draw() as usize;
        let mut ready = self.ready.lock().unwrap();
        let id = *ready.iter().nth(draw.checked_rem(ready.len())?)?;
        ready.take(&id)
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Runtime;

impl AsyncRuntime for Runtime {
    type JoinError = oneshot::Canceled;
    type JoinHandle<T: Send + 'static> = oneshot::Receiver<T>;
    type Sleep = Sleep;
    type Instant = Instant;
    type TimeoutError = &'static str;
    type Timeout<R, F: Future<Output = R> + Send> = Timeout<F>;
    type ThreadLocalRng = StdRng;
    type OneshotSender<T: Send> = Sender<T>;
    type OneshotReceiverError = oneshot::Canceled;
    type OneshotReceiver<T: Send> = oneshot::Receiver<T>;

    fn spawn<F: Future<Output: Send + 'static> + Send + 'static>(task: F) -> oneshot::Receiver<F::Output> {
        let (sender, receiver) = oneshot::channel();
        CURRENT.with_borrow_mut(|current| current.spawn(task.map(|output| drop(sender.send(output)))));
        receiver
    }
    fn sleep(duration: Duration) -> Sleep {
        Sleep(now() + duration, false)
    }
    fn sleep_until(deadline: Instant) -> Sleep {
        Sleep(deadline, false)
    }
    fn timeout<R, F: Future<Output = R> + Send>(duration: Duration, future: F) -> Timeout<F> {
        Self::timeout_at(now() + duration, future)
    }
    fn timeout_at<R, F: Future<Output = R> + Send>(deadline: Instant, future: F) -> Timeout<F> {
        Timeout(Box::pin(future), Sleep(deadline, false))
    }
    /// A panic in a task is not caught, so that it fails the test.
    fn is_panic(_: &oneshot::Canceled) -> bool {
        false
    }
    fn thread_rng() -> StdRng {
        StdRng::seed_from_u64(CURRENT.with_borrow_mut(Executor::draw))
    }
    fn oneshot<T: Send>() -> (Sender<T>, oneshot::Receiver<T>) {
        let (sender, receiver) = oneshot::channel();
        (Sender(sender), receiver)
    }
}

/// The deadline, and whether the executor knows of it.
pub struct Sleep(Instant, bool);

impl Future for Sleep {
    type Output = ();
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if now() >= self.0 {
            return Poll::Ready(());
        }
        if !std::mem::replace(&mut self.1, true) {
            CURRENT.with_borrow_mut(|current| current.sleepers.push((self.0.0, context.waker().clone())));
        }
        Poll::Pending
    }
}

pub struct Timeout<F>(Pin<Box<F>>, Sleep);

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, &'static str>;
    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let Timeout(future, sleep) = self.get_mut();
        pin!(select(future, sleep)).poll(context).map(|first| match first {
            Either::Left((output, _)) => Ok(output),
            Either::Right(_) => Err("timed out"),
        })
    }
}

pub struct Sender<T>(oneshot::Sender<T>);

impl<T> AsyncOneshotSendExt<T> for Sender<T> {
    fn send(self, value: T) -> Result<(), T> {
        self.0.send(value)
    }
}

impl<T> std::fmt::Debug for Sender<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Sender")
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(Duration);

fn now() -> Instant {
    Instant(CURRENT.with_borrow(|current| current.now))
}

impl openraft::Instant for Instant {
    fn now() -> Instant {
        now()
    }
}

impl Add<Duration> for Instant {
    type Output = Instant;
    fn add(self, duration: Duration) -> Instant {
        Instant(self.0 + duration)
    }
}

impl Sub<Duration> for Instant {
    type Output = Instant;
    fn sub(self, duration: Duration) -> Instant {
        Instant(self.0 - duration)
    }
}

impl Sub for Instant {
    type Output = Duration;
    fn sub(self, earlier: Instant) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        self.0 += duration;
    }
}

impl SubAssign<Duration> for Instant {
    fn sub_assign(&mut self, duration: Duration) {
        self.0 -= duration;
    }
}

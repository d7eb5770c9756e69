//! The small programs that the tests of the ptrace driver run in virtual time.
//!
//! Each is a role of this test executable, which `--play ROLE` selects. It makes one kind of system call or
//! misbehaves in one way, and `cases.rs` asserts on what it prints.
use std::{
    collections::HashSet,
    fs::File,
    hint,
    io::{self, IoSlice, IoSliceMut, Read, Write},
    net::{TcpListener, TcpStream},
    os::{
        fd::AsFd,
        unix::{net::UnixStream, process::parent_id},
    },
    process,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant, UNIX_EPOCH},
};

use nix::{
    poll::{PollFd, PollFlags, poll},
    sys::{
        epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags},
        eventfd::EventFd,
        select::{FdSet, select},
        time::TimeVal,
        timerfd::{ClockId, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags},
    },
    unistd,
};
use synod_tests_child::Program;

use crate::run::{TracedRun, script};

pub(crate) fn play(role: &str) {
    match role {
        "threads" => answer_from_threads(),
        "waits" => wait_for_stdin(),
        "timerfd" => timerfd(),
        "channels" => block_on_channels(),
        "polls" => busy_wait(),
        "echo" => io::stdin().lines().for_each(|line| println!("{}", line.unwrap())),
        "parent" => {
            let output = Program::shell("sleep 2; echo child; exit 3").output();
            println!("{} {:?}", String::from_utf8_lossy(&output.stdout).trim(), output.status.code());
        }
        "exit-in-thread" => {
            thread::spawn(|| wait_millis(5000));
            thread::spawn(|| process::exit(4));
            wait_millis(5000);
        }
        "spin" => {
            thread::spawn(|| wait_millis(5000));
            wait_millis(1000);
            loop {
                hint::spin_loop();
            }
        }
        "accept" => {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            wait_millis(1000);
            listener.accept().unwrap();
        }
        "connect" => {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        }
        "alarm" => _ = unistd::alarm::set(1),
        "flood-lines" => (0..1000).for_each(|_| print!("{}", "y\n".repeat(1000))),
        "flood-bytes" => (0..100).for_each(|_| _ = unistd::write(io::stdout(), &vec![b'y'; 1 << 20])),
        "flood-stderr" => {
            (0..100).for_each(|_| _ = unistd::write(io::stderr(), &vec![b'y'; 1 << 20]));
            eprintln!("last words");
        }
        "tracer" => tracer(),
        _ => panic!("there is no role {role}"),
    }
}

fn wait_millis(millis: u64) {
    thread::park_timeout(Duration::from_millis(millis));
}

/// Answers each line from several threads, with everything that usually differs from run to run.
fn answer_from_threads() {
    for line in io::stdin().lines() {
        let line = line.unwrap();
        let answer = |index| {
            let mut bytes = [0; 4];
            File::open("/dev/urandom").unwrap().read_exact(&mut bytes).unwrap();
            wait_millis(u64::from(bytes[0]));
            let order = (0..8).collect::<HashSet<_>>();
            let now = UNIX_EPOCH.elapsed().unwrap();
            println!("{line} {index} | {bytes:?} | {order:?} | {} | {} {now:?}", process::id(), parent_id());
        };
        thread::scope(|scope| (0..4).for_each(|index| _ = scope.spawn(move || answer(index))));
    }
}

/// Waits for stdin in each of the three ways: once in vain, and once with success.
fn wait_for_stdin() {
    let stdin = io::stdin();
    let mut byte = [0; 2];
    let epoll = Epoll::new(EpollCreateFlags::empty()).unwrap();
    epoll.add(&stdin, EpollEvent::new(EpollFlags::EPOLLIN, 0)).unwrap();
    println!("{} {}", UNIX_EPOCH.elapsed().unwrap().as_secs(), thread::available_parallelism().unwrap());
    for way in ["poll", "poll", "select", "select", "epoll", "epoll"] {
        let ready = match way {
            "poll" => poll(&mut [PollFd::new(stdin.as_fd(), PollFlags::POLLIN)], 1000u16).unwrap(),
            "epoll" => epoll.wait(&mut [EpollEvent::empty()], 1000u16).unwrap() as i32,
            _ => {
                let mut set = FdSet::new();
                set.insert(stdin.as_fd());
                select(None, &mut set, None, None, &mut TimeVal::new(1, 0)).unwrap()
            }
        };
        println!("{way} {ready}");
        if ready == 1 {
            unistd::read(&stdin, &mut byte).unwrap();
        }
    }
}

fn timerfd() {
    let timer = TimerFd::new(ClockId::CLOCK_MONOTONIC, TimerFlags::empty()).unwrap();
    timer.set(Expiration::Interval(Duration::from_millis(100).into()), TimerSetTimeFlags::empty()).unwrap();
    for millis in [0, 0, 350, 0] {
        wait_millis(millis);
        let mut count = [0; 8];
        unistd::read(&timer, &mut count).unwrap();
        println!("{}", u64::from_le_bytes(count));
    }
    timer.unset().unwrap();
    timer.wait().unwrap();
}

/// One thread blocks on an eventfd, a socket and a pipe, while the other sends more than they hold.
fn block_on_channels() {
    let event = EventFd::new().unwrap();
    let sockets = UnixStream::pair().unwrap();
    let pipe = io::pipe().unwrap();
    let bytes: Vec<u8> = (0..=250).collect::<Vec<_>>().repeat(2000);
    thread::scope(|scope| {
        scope.spawn(|| {
            wait_millis(100);
            event.write(7).unwrap();
            let writers: [Box<dyn Write>; 2] = [Box::new(sockets.0), Box::new(pipe.1)];
            for mut writer in writers {
                wait_millis(100);
                let halves = [IoSlice::new(&bytes[..5000]), IoSlice::new(&bytes[5000..])];
                assert_eq!(writer.write_vectored(&halves).unwrap(), bytes.len());
            }
        });
        println!("event {}", event.read().unwrap());
        let readers: [Box<dyn Read>; 2] = [Box::new(sockets.1), Box::new(pipe.0)];
        for mut reader in readers {
            let mut received = vec![0; 10];
            assert_eq!(reader.read_vectored(&mut [IoSliceMut::new(&mut received)]).unwrap(), 10);
            reader.read_to_end(&mut received).unwrap();
            println!("equal {}", received == bytes);
        }
    });
}

/// Waits without blocking: for the clock, and twice for a thread that sleeps.
fn busy_wait() {
    let began = Instant::now();
    while began.elapsed() < Duration::from_millis(5) {}
    let ways: [fn(); 2] = [thread::yield_now, || _ = poll(&mut [], 0u8)];
    for way in ways {
        let is_done = AtomicBool::new(false);
        thread::scope(|scope| {
            scope.spawn(|| {
                wait_millis(100);
                is_done.store(true, Ordering::Relaxed);
            });
            while !is_done.load(Ordering::Relaxed) {
                way();
            }
        });
    }
    println!("{}", began.elapsed().as_millis() / 10);
}

/// A family of processes that tries to leave its group. Two of them print their real ids.
pub(crate) const TWO_PROCESS_SCRIPT: &str =
    "id='read id rest </proc/self/stat; echo $id; sleep 1000'; setsid sh -c \"$id\" & eval \"$id\"";

/// Traces [`TWO_PROCESS_SCRIPT`] until the test kills this process.
fn tracer() {
    let mut run = TracedRun::new(&script(TWO_PROCESS_SCRIPT));
    let virtual_millis = 10;
    run.advance_to(virtual_millis).unwrap();
    let (_time, first_pid) = &run.printed[0];
    let (_time, second_pid) = &run.printed[1];
    eprintln!("{first_pid} {second_pid} started");
    wait_millis(600_000);
}

//! A job ends although it may open few files, or its workers are stopped.
use std::{
    sync::{atomic::Ordering, mpsc},
    thread,
    time::Duration,
};

use synod_mapreduce_files::{Error, Options, Report, Streaming, run_streaming};

use crate::support::{Folder, WORKER, parts};

/// Returns options for one worker, which runs this shell script before it starts.
fn one_worker_after(script: &str, folder: &Folder, input: &str) -> Options {
    let worker = folder.write_script("worker", &format!("{script}\nexec \"{WORKER}\""));
    Options { program: Some(worker), workers: 1, ..folder.one_part(input) }
}

/// Runs a job with this mapper, and interrupts it if it hangs.
fn stream(mapper: &str, options: &Options) -> Result<Report, Error> {
    let (_running, ended) = mpsc::channel::<()>();
    let stop = options.stop.clone();
    thread::spawn(move || {
        let _ = ended.recv_timeout(Duration::from_secs(100));
        stop.store(true, Ordering::Relaxed);
    });
    run_streaming(&Streaming::new(mapper)?.reducer("cat")?, options, &mut |_| ())
}

#[test]
#[ignore = "slow"]
fn a_reduce_task_merges_more_runs_than_it_may_open() {
    let folder = Folder::new();
    for file in 0..100 {
        folder.write(&format!("in/{file:03}"), format!("key\t{file}\n"));
    }
    let options = one_worker_after("ulimit -n 48", &folder, "in");
    assert_eq!(stream("cat", &options).expect("it is done").maps, 100);
    let expected: String = (0..100).map(|file| format!("key\t{file}\n")).collect();
    assert_eq!(parts(&options.out), [expected.into_bytes()]);
}

/// The first mapper stops the job's only worker.
#[test]
#[ignore = "slow"]
fn a_stopped_worker_is_replaced() {
    let folder = Folder::with_text("a\t1\n");
    let options = Options { workers: 1, ..folder.one_part("text") };
    let mark = folder.path("mark");
    let mapper = format!("sh -c 'mkdir {} 2> /dev/null && kill -STOP $PPID; cat'", mark.display());
    assert_eq!(stream(&mapper, &options).expect("it is done").lost_workers, 1);
    assert_eq!(parts(&options.out), [b"a\t1\n"]);
}

/// This worker never gets a lease, because it is stopped before its first heartbeat.
#[test]
#[ignore = "slow"]
fn a_worker_that_is_stopped_as_it_starts_is_replaced() {
    let folder = Folder::with_text("a\t1\n");
    let script = format!("mkdir {} 2> /dev/null && kill -STOP $$", folder.path("mark").display());
    let options = one_worker_after(&script, &folder, "text");
    assert_eq!(stream("cat", &options).expect("it is done").lost_workers, 1);
    assert_eq!(parts(&options.out), [b"a\t1\n"]);
}

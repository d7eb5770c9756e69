//! Shared helpers for the tests of remote calls, in which each test fires the timers and delivers the
//! messages itself.
use synod_protocol::{Answer, Caller, by_hand};
use synod_rpc::{Config, Outcome, Rpc, RpcEvent, Service, Timer, Watch, Work};

mod caller;
mod server;
mod bad_input;

type Cluster = by_hand::Cluster<Rpc, Watch>;

/// One caller and one server.
fn pair() -> Config {
    Config { service: Service::Constant, ..Config::new(2) }
}

/// Starts a cluster, in which the first client has called.
fn called(config: Config) -> (Cluster, Caller) {
    let nodes = config.nodes;
    let mut cluster = Cluster::with(config, nodes, |_| Ok(()));
    let client = cluster.call(1, 1, 1, Work);
    (cluster, client)
}

/// Delivers all messages, ends this job of the server, and delivers its answer.
fn serve(cluster: &mut Cluster, server: u32, job: u64) {
    cluster.deliver();
    cluster.fire(server, Timer::Served(job));
    cluster.deliver();
}

fn outcome(cluster: &Cluster, client: Caller) -> Option<Outcome> {
    cluster.answers_to(client).last().and_then(|answer| match answer {
        Answer::Done(outcome) => Some(*outcome),
        Answer::Elsewhere(_) => None,
    })
}

/// Returns the callees of all attempts that this node has made.
fn attempts(cluster: &Cluster, node: u32) -> Vec<u32> {
    let callee = |(by, event)| match event {
        RpcEvent::Attempted { to, .. } if by == node => Some(to.0),
        _ => None,
    };
    cluster.events().into_iter().filter_map(callee).collect()
}

/// Returns the timer of attempt `nth` of a caller's call number `serial`. Both count from 1.
fn timeout(serial: u64, nth: u32) -> Timer {
    Timer::Timeout(synod_rpc::AttemptId { serial, nth })
}

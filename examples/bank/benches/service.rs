//! Measures three embedded Raft nodes with default timeouts: how soon a commit wakes a waiting task, and how
//! long a snapshot of 100 MB pauses the leader. Run it with
//! `cargo bench -p synod-examples-bank --bench service`.
use std::{error::Error, fs, hint::black_box, path::Path, sync::Mutex, thread, time::Instant};

use synod::{
    machine::{Client, Config, EmbeddedNode, Raft, ReplicaHandle, Workload},
    prelude::*,
};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const TEXTS: usize = 100_000;
const TEXT_BYTES: usize = 1_000;
const TEXTS_PER_COMMAND: usize = 100;
const WAKES: usize = 1_000;
const SNAPSHOTS: usize = 5;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// When each command was first applied. The leader does that in the step that commits it.
static COMMITS: Mutex<Vec<Instant>> = Mutex::new(Vec::new());

#[data(Default)]
struct Texts {
    commands: usize,
    texts: BTreeMap<String, String>,
}

impl StateMachine for Texts {
    type Command = Vec<String>;
    type Output = ();
    type Snapshot = Texts;

    fn apply(&mut self, texts: &Vec<String>) {
        self.commands += 1;
        let mut commits = COMMITS.lock().expect("nothing panics");
        if commits.len() < self.commands {
            commits.push(Instant::now());
        }
        drop(commits);

        for text in texts {
            self.texts.insert(self.texts.len().to_string(), text.clone());
        }
    }

    fn is_read_only(_: &Vec<String>) -> bool {
        false
    }

    fn query(&self, _: &Vec<String>) {}

    fn snapshot(&self) -> Texts {
        self.clone()
    }

    fn restore(snapshot: &Texts) -> Texts {
        snapshot.clone()
    }
}

impl Workload for Texts {
    const NAME: &'static str = "texts";

    fn draw(_: &mut Draws) -> Vec<String> {
        Vec::new()
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let port = synod_runtime::free_ports(3).ok_or("no ports are free")?;
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("texts-{}", std::process::id()));
    let config = folder.join("cluster.toml");
    let entries = (1..=3).map(|id| format!("[[node]]\nid = {id}\naddress = '127.0.0.1:{}'\n", port + id - 1));
    fs::create_dir_all(&folder)?;
    fs::write(&config, format!("name = 'texts'\n{}", String::from_iter(entries)))?;

    let mut nodes = Vec::new();
    let mut handles = Vec::new();
    for id in 1..=3 {
        let (node, handle) = EmbeddedNode::<Raft<Texts>>::new(&config, id).start_with_handle().await?;
        nodes.push(node);
        handles.push(handle);
    }
    let leader = handles[0].leadership_changed(None).await?.ok_or("no node leads")?.leader;
    let handle = handles.swap_remove(leader.0 as usize - 1);
    drop(handles);

    let client = Client::connect(&config).await?;
    measure_wakes(&client, &handle).await?;
    measure_snapshots(&client, &handle, &Config::read(&config)?).await?;

    for node in nodes {
        node.stop().await?;
    }
    Ok(fs::remove_dir_all(folder)?)
}

async fn measure_wakes(client: &Client<Raft<Texts>>, leader: &ReplicaHandle<Texts>) -> Result<()> {
    let mut wakes = Vec::new();
    let mut calls = Vec::new();
    for nth in 0..WAKES {
        let began = Instant::now();
        let wait = leader.wait_for(|state| (state.commands > nth).then(Instant::now));
        let call = async { client.call(Vec::new()).await.map(|()| began.elapsed()) };
        let (woken, latency) = tokio::join!(wait, call);
        wakes.push(woken? - COMMITS.lock()?[nth]);
        calls.push(latency?);
    }

    print_times("from a commit to the waiting task", wakes);
    print_times("a call", calls);
    Ok(())
}

async fn measure_snapshots(
    client: &Client<Raft<Texts>>,
    handle: &ReplicaHandle<Texts>,
    config: &Config,
) -> Result<()> {
    let leadership =
        async || -> Result<_> { Ok(handle.leadership_changed(None).await?.ok_or("no node leads")?) };
    let empty = leadership().await?;
    for _ in 0..TEXTS / TEXTS_PER_COMMAND {
        client.call(vec!["x".repeat(TEXT_BYTES); TEXTS_PER_COMMAND]).await?;
    }
    let full = leadership().await?;

    let mut clones = Vec::new();
    let mut pauses = Vec::new();
    for _ in 0..SNAPSHOTS {
        // A snapshot needs a new entry, and the previous one must have been freed.
        client.call(Vec::new()).await?;
        tokio::time::sleep(Duration::from_secs(2)).await;
        pauses.push(longest_pause_in_snapshot(config, full.leader)?);

        tokio::time::sleep(Duration::from_secs(2)).await;
        clones.push(handle.read(time_of_clone).await?);
    }

    print_times("a clone", clones);
    print_times("the longest pause in a snapshot", pauses);
    println!("elections while the state grew: {}", full.term - empty.term);
    println!("elections in the snapshots: {}", leadership().await?.term - full.term);
    Ok(())
}

fn time_of_clone(state: &Texts) -> Duration {
    let began = Instant::now();
    let _clone = black_box(state.clone());
    began.elapsed()
}

/// The event loop answers each request for a description, so the slowest answer bounds its pause.
fn longest_pause_in_snapshot(config: &Config, node: NodeId) -> Result<Duration> {
    let operator = synod_runtime::Client::new(config)?;
    let observer = synod_runtime::Client::new(config)?;
    let snapshot = thread::spawn(move || operator.snapshot(node));

    let mut longest = Duration::ZERO;
    while !snapshot.is_finished() {
        let began = Instant::now();
        thread::sleep(Duration::from_millis(1));
        observer.describe(node).ok_or("the node has paused for more than a second")?;
        longest = longest.max(began.elapsed());
    }

    let written = snapshot.join().map_err(|_| "the operator has panicked")??;
    assert!(written.bytes as usize > TEXTS * TEXT_BYTES);
    Ok(longest)
}

fn print_times(name: &str, mut times: Vec<Duration>) {
    times.sort();
    println!("{name}: median {:.2?}, at most {:.2?}", times[times.len() / 2], times[times.len() - 1]);
}

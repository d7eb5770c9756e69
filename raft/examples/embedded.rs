//! Embeds Raft in a program that owns the disk, the network and the clock:
//! `cargo run -p synod-raft --example embedded`.
//!
//! A server does no I/O. It takes one input and lists its effects, which correspond to the `Ready` of
//! raft-rs. `Host::perform` carries them out. The files are real. The network is a queue and the clock is a
//! counter, so every run is the same.
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014).
use std::{
    collections::{BTreeMap, VecDeque},
    fs::File,
    io::{self, Read, Seek, SeekFrom, Write},
    path::{Path, PathBuf},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use synod_raft::{
    Answer, Caller, ClientId, Config, Durable, Effect, Effects, Input, NodeId, Persistent, Raft,
    StateMachine, Time, Timer,
};

const MEMBERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

fn main() -> io::Result<()> {
    let dir = tempfile::tempdir()?;
    let mut cluster = Cluster { dir: dir.path().into(), ..Cluster::default() };
    for id in MEMBERS {
        cluster.start(id)?;
    }
    cluster.write(1, 'a')?;
    let leader = cluster.write(2, 'b')?;

    // A crash loses the server's memory and timers. Only its file is left.
    println!("{leader} crashes");
    cluster.hosts.remove(&leader);
    assert_ne!(cluster.write(3, 'c')?, leader);
    cluster.start(leader)?;
    cluster.write(4, 'd')?;
    cluster.assert_all_reach("abcd")?;

    // So far, a peer could have made up for a lost file. Now the files have the only copies.
    cluster.write(5, 'e')?;
    println!("all servers crash");
    cluster.hosts.clear();
    cluster.network = Network::default();
    for id in MEMBERS {
        cluster.start(id)?;
    }
    cluster.assert_all_reach("abcde")
}

/// One running server, with its write-ahead log and its armed timers.
struct Host {
    raft: Raft<Text>,
    effects: Effects<Raft<Text>>,
    wal: File,
    deadlines: BTreeMap<Timer, Time>,
}

impl Host {
    /// Boots a server from its file, which has one record on each line. The first start finds no records.
    fn recover(id: NodeId, dir: &Path, now: Time) -> io::Result<Host> {
        let path = dir.join(format!("{id}.wal"));
        let mut wal = File::options().create(true).truncate(false).read(true).write(true).open(path)?;
        let mut bytes = Vec::new();
        wal.read_to_end(&mut bytes)?;

        // A crash may tear the last record, on which no message depends yet. A production log also needs
        // checksums.
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        wal.set_len(whole as u64)?;
        wal.seek(SeekFrom::End(0))?;
        wal.sync_all()?;
        #[cfg(unix)]
        File::open(dir)?.sync_all()?; // The name of a new file must be durable too.

        let mut state = Persistent::default();
        for record in serde_json::Deserializer::from_slice(&bytes[..whole]).into_iter() {
            state.apply(&record?);
        }
        println!("{id} starts in term {} with {} entries", state.current_term.0, state.log.last_index().0);

        let mut effects = Effects::default();
        let raft = effects.boot(now, id, &Config::new(MEMBERS), state);
        Ok(Host { raft, effects, wal, deadlines: BTreeMap::new() })
    }

    fn handle(&mut self, input: &Input<Raft<Text>>, now: Time, network: &mut Network) -> io::Result<()> {
        self.effects.step(now, &mut self.raft, input);
        self.perform(now, network)
    }

    /// Performs the effects in order, so no message or reply leaves before the records ahead of it are
    /// durable. After an error, the server must stop: its memory is ahead of its disk.
    fn perform(&mut self, now: Time, network: &mut Network) -> io::Result<()> {
        let id = self.raft.id();
        for effect in self.effects.drain() {
            match effect {
                Effect::Persist(record) => {
                    writeln!(self.wal, "{}", serde_json::to_string(&record)?)?;
                    self.wal.sync_data()?;
                }
                Effect::Send(to, message) => network.inputs.push_back((to, Input::Message(id, message))),
                Effect::Reply(caller, answer) => _ = network.answers.insert(caller, answer),
                Effect::SetTimer(timer, range) => {
                    // A real program draws the delay at random (§5.2), and takes the start of an empty range.
                    // Here each server has its own point in the range.
                    let delay = range.start + (range.end - range.start) * id.0 / 4;
                    self.deadlines.insert(timer, now.after(delay));
                }
                Effect::CancelTimer(timer) => _ = self.deadlines.remove(&timer),
                Effect::Event(_) => {} // Events are for logs and metrics.
            }
        }
        Ok(())
    }
}

/// The inputs in flight to the servers, and the answers in flight to the client.
#[derive(Default)]
struct Network {
    inputs: VecDeque<(NodeId, Input<Raft<Text>>)>,
    answers: BTreeMap<Caller, Answer<()>>,
}

#[derive(Default)]
struct Cluster {
    dir: PathBuf,
    hosts: BTreeMap<NodeId, Host>,
    network: Network,
    now: Time,
}

impl Cluster {
    fn start(&mut self, id: NodeId) -> io::Result<()> {
        let mut host = Host::recover(id, &self.dir, self.now)?;
        host.perform(self.now, &mut self.network)?;
        self.hosts.insert(id, host);
        Ok(())
    }

    /// Lets 10 ms pass: fires the timers that are due, and delivers all messages. Those to a crashed server
    /// are lost.
    fn tick(&mut self) -> io::Result<()> {
        self.now = self.now.after(Duration::from_millis(10));
        for host in self.hosts.values_mut() {
            // Timers fire one at a time, because a handler may cancel another one.
            while let Some((&timer, _)) = host.deadlines.iter().find(|(_, due)| **due <= self.now) {
                host.deadlines.remove(&timer);
                host.handle(&Input::Timer(timer), self.now, &mut self.network)?;
            }
        }

        while let Some((to, input)) = self.network.inputs.pop_front() {
            if let Some(host) = self.hosts.get_mut(&to) {
                host.handle(&input, self.now, &mut self.network)?;
            }
        }
        Ok(())
    }

    /// Asks the servers in turn, and returns the one that acknowledges. A retry keeps its call's `number`, so
    /// it takes effect once (§8).
    fn write(&mut self, number: u64, letter: char) -> io::Result<NodeId> {
        for via in MEMBERS.into_iter().cycle().take(100) {
            let caller = Caller { client: ClientId(1), number, via };
            self.network.inputs.push_back((via, Input::Request(caller, letter)));
            self.tick()?;
            if self.network.answers.remove(&caller) == Some(Answer::Done(())) {
                println!("{via} acknowledges {letter:?}");
                return Ok(via);
            }
        }
        Err(io::ErrorKind::TimedOut.into())
    }

    fn assert_all_reach(&mut self, acknowledged: &str) -> io::Result<()> {
        for _ in 0..100 {
            self.tick()?;
        }
        for id in MEMBERS {
            let Text(text) = self.hosts[&id].raft.state_machine();
            assert_eq!(text, acknowledged, "{id} must have each acknowledged write, once and in order");
        }
        println!("all servers have {acknowledged:?}");
        Ok(())
    }
}

/// The replicated application: each command appends a letter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Text(String);

impl StateMachine for Text {
    type Command = char;
    type Output = ();
    type Snapshot = String;

    fn apply(&mut self, letter: &char) {
        self.0.push(*letter);
    }
    fn is_read_only(_: &char) -> bool {
        false
    }
    fn query(&self, _: &char) {}
    fn snapshot(&self) -> String {
        self.0.clone()
    }
    fn restore(text: &String) -> Text {
        Text(text.clone())
    }
}

#[test]
fn no_acknowledged_write_is_lost() -> io::Result<()> {
    main()
}

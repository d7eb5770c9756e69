//! `synod cluster cut` and `heal`: they ask the running `synod cluster` over a socket in its folder, and it
//! switches its proxies.
use std::{
    collections::BTreeSet,
    fs,
    io::{self, Read, Write},
    net::Shutdown,
    os::unix::net::{UnixListener, UnixStream},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::anyhow;
use clap::{Args, Subcommand};
use synod_protocol::NodeId;
use synod_runtime::{Config, Launch, torture::Proxies};

use crate::{
    exit::Exit,
    failure::Failure,
    nodes::{CONFIG, FOLDER, node_id},
};

const SOCKET: &str = "links.sock";
/// The nodes read this copy of the config, which routes them through the proxies. The ports of these change
/// with each start.
const ROUTED: &str = "cluster-with-proxies.toml";

const CUT: &str = "\
Examples:
  # Cut n1 off from all other nodes
  synod cluster cut 1

  # Let n1 and n2 hear each other, and no other node
  synod cluster cut 1,2

  # Cut only the links between n1 and n2, and between n1 and n3
  synod cluster cut 1 2,3

  # Let no node hear n1, while n1 hears all
  synod cluster cut 1 --one-way

The cluster must have been started with --cuttable. Cuts add up until they are healed. Clients still reach \
every node.";

const HEAL: &str = "\
Examples:
  # Heal all links
  synod cluster heal

  # Heal all links of n1
  synod cluster heal 1

  # Heal only the link from n1 to n2
  synod cluster heal 1 2 --one-way";

#[derive(Debug, Subcommand)]
pub(super) enum Change {
    /// Partition a running cluster: cut links between its nodes
    #[command(after_help = CUT, mut_arg("from", |from| from.required(true)))]
    Cut(Between),
    /// Heal links that were cut
    #[command(after_help = HEAL)]
    Heal(Between),
}

#[derive(Debug, Args)]
pub(super) struct Between {
    /// The nodes on one side: 1 or 1,2
    #[arg(index = 1, value_name = "NODES", value_parser = side)]
    from: Option<BTreeSet<u32>>,

    /// The nodes on the other side [default: all others]
    #[arg(index = 2, value_name = "OTHERS", value_parser = side)]
    to: Option<BTreeSet<u32>>,

    /// Only the messages from NODES to OTHERS
    #[arg(long, requires = "from")]
    one_way: bool,

    /// The cluster's directory
    #[arg(long, value_name = "DIR", default_value = FOLDER)]
    dir: PathBuf,
}

fn side(text: &str) -> Result<BTreeSet<u32>, String> {
    text.split(',').map(node_id).collect()
}

/// A request on the socket, as JSON: whether to cut, and the links, each as its sender and its receiver.
type Request = (bool, BTreeSet<Link>);
type Link = (NodeId, NodeId);

impl Between {
    fn links(&self, config: &Config) -> Result<BTreeSet<Link>, String> {
        let all: BTreeSet<u32> = config.nodes.iter().map(|node| node.id.0).collect();
        if let Some(stranger) = self.from.iter().chain(&self.to).flatten().find(|id| !all.contains(id)) {
            return Err(format!("the cluster has no n{stranger}: its ids are 1 to {}", all.len()));
        }
        let (from, to) = match (&self.from, &self.to) {
            (Some(from), Some(to)) => (from, to.clone()),
            (Some(from), None) => (from, &all - from),
            (None, _) => (&all, all.clone()),
        };
        let pairs = from.iter().flat_map(|from| to.iter().map(|to| (NodeId(*from), NodeId(*to))));
        let mut links: BTreeSet<Link> = pairs.filter(|(from, to)| from != to).collect();
        if !self.one_way {
            links.extend(links.clone().into_iter().map(|(from, to)| (to, from)));
        }
        if links.is_empty() {
            return Err("there is no link between these nodes; leave a node for the other side".to_owned());
        }
        Ok(links)
    }
}

/// Sends the change to the cluster, and prints which links are now cut.
pub(super) fn ask(change: &Change) -> Result<Exit, Failure> {
    let (Change::Cut(between) | Change::Heal(between)) = change;
    let config = Config::read(&between.dir.join(CONFIG)).map_err(Failure::usage)?;
    let links = between.links(&config).map_err(|why| Failure::usage(anyhow!(why)))?;
    let request: Request = (matches!(change, Change::Cut(_)), links);
    let exchange = || {
        let mut stream = UnixStream::connect(between.dir.join(SOCKET))?;
        stream.set_read_timeout(Some(Duration::from_secs(30)))?;
        stream.write_all(&serde_json::to_vec(&request)?)?;
        stream.shutdown(Shutdown::Write)?;
        let answer = io::read_to_string(stream)?;
        if answer.is_empty() { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(answer) }
    };
    let answer = exchange().map_err(|error: io::Error| {
        let dir = between.dir.display();
        Failure::environment(anyhow!(
            "no cluster in {dir} answers ({error}); start `synod cluster` with --cuttable"
        ))
    })?;
    println!("{answer}");
    Ok(Exit::Holds)
}

/// The links of a running cluster.
pub(super) struct Links {
    dir: PathBuf,
    socket: UnixListener,
    switch: Switch,
    cut: BTreeSet<Link>,
}

/// Tells the proxies the whole set of links that are cut.
type Switch = Box<dyn Fn(&BTreeSet<Link>)>;

impl Links {
    /// Starts the proxies, and has the nodes use them.
    pub(super) fn start(dir: &Path, launch: &mut Launch) -> Result<Links, Failure> {
        let plain = dir.join(CONFIG);
        let routed = dir.join(ROUTED);
        let path = dir.join(SOCKET);
        if UnixStream::connect(&path).is_ok() {
            let dir = dir.display();
            return Err(Failure::environment(anyhow!(
                "a cluster runs in {dir} already; stop it, or name another --dir"
            )));
        }

        // A cluster that was killed has left its socket.
        let _ = fs::remove_file(&path);
        let socket =
            UnixListener::bind(&path).and_then(|socket| socket.set_nonblocking(true).map(|()| socket));
        let socket = socket.map_err(|error| {
            Failure::environment(anyhow!(
                "{}: {error}; name a --dir with a short path on a local disk",
                path.display()
            ))
        })?;

        // The paths of the copy are relative to its folder, as those of the config do.
        let mut config = Config::read(&plain).map_err(Failure::usage)?;
        for path in config.certs.iter_mut().chain(config.nodes.iter_mut().map(|node| &mut node.data)) {
            *path = path.strip_prefix(dir).unwrap_or(path).to_owned();
        }
        let switch = Box::new(Proxies::bind(&mut config)?.forward()?);

        fs::write(&routed, config.to_toml())
            .map_err(|error| Failure::environment(anyhow!("{}: {error}", routed.display())))?;
        for argument in launch.arguments.iter_mut().filter(|argument| **argument == *plain.as_os_str()) {
            *argument = routed.clone().into();
        }
        Ok(Links { dir: dir.to_owned(), socket, switch, cut: BTreeSet::new() })
    }

    /// Executes a request if one waits, and says which links are cut then.
    pub(super) fn take_change(&mut self) -> Option<String> {
        let (mut stream, _) = self.socket.accept().ok()?;
        stream
            .set_nonblocking(false)
            .and_then(|()| stream.set_read_timeout(Some(Duration::from_secs(2))))
            .ok()?;
        let request = io::read_to_string((&stream).take(1 << 20)).ok()?;
        let (is_cut, links): Request = serde_json::from_str(&request).ok()?;
        self.cut = if is_cut { &self.cut | &links } else { &self.cut - &links };
        (self.switch)(&self.cut);
        let news = describe(&self.cut);
        let _ = stream.write_all(news.as_bytes());
        Some(news)
    }
}

impl Drop for Links {
    fn drop(&mut self) {
        let _ = [SOCKET, ROUTED].map(|name| fs::remove_file(self.dir.join(name)));
    }
}

fn describe(cut: &BTreeSet<Link>) -> String {
    let mut links = Vec::new();
    for &(from, to) in cut {
        if !cut.contains(&(to, from)) {
            links.push(format!("{from} → {to}"));
        } else if from < to {
            links.push(format!("{from} ↔ {to}"));
        }
    }
    if links.is_empty() { "no link is cut".to_owned() } else { format!("cut: {}", links.join(", ")) }
}

//! `cluster.toml`: the nodes of a cluster, their addresses, and how they trust each other. docs/cluster.md
//! has the fields.
use std::{
    collections::BTreeMap,
    fmt::Write,
    fs::File,
    io::Read,
    net::IpAddr,
    path::{Path, PathBuf},
};

use serde::Deserialize;
use synod_protocol::NodeId;
use thiserror::Error;
use toml::Spanned;

/// A node has a stream to each other one, so the streams grow with the square of this.
pub const MAX_NODES: u32 = 99;
const MAX_BYTES: u64 = 1 << 20;

/// A cluster of 1 to [`MAX_NODES`] nodes, as its file `cluster.toml` describes it to nodes and clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// Data folders, certificates and peers of a cluster with another name are refused.
    pub name: String,
    /// A name such as `raft`. A [`TypedClient`](crate::TypedClient) of another algorithm refuses the config.
    pub algorithm: Option<String>,
    /// The folder that `synod certs` writes. `None`: the cluster speaks plaintext.
    pub certs: Option<PathBuf>,
    /// Addresses off loopback need no certificates.
    pub plaintext: bool,
    /// A node with an empty folder waits for all nodes before the cluster begins. That is the default.
    pub begin_with_all: bool,
    /// A node takes no write that could grow its store past this many bytes.
    pub store_limit: Option<u64>,
    /// The ids ascend. They have gaps where nodes have left a Raft cluster.
    pub nodes: Vec<Member>,
    /// The algorithm's settings by name, each with its value as a command line has it.
    pub settings: Vec<(String, String)>,
}

/// One `[[node]]` of a config.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// A number from 1 to [`MAX_NODES`].
    pub id: NodeId,
    /// Peers and clients reach the node at this `HOST:PORT`.
    pub address: String,
    /// The `HOST:PORT` that the node binds. The default is `address`.
    pub listen: String,
    /// The node serves `/metrics` at this `HOST:PORT`, in plaintext.
    pub metrics: Option<String>,
    /// The folder of the node's log. The default for node 1 is `n1`, beside the config file.
    pub data: PathBuf,
    /// The node reaches these peers by other addresses than their own, such as those of proxies.
    pub routes: BTreeMap<NodeId, String>,
}

/// An invalid config.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{place}: {why}")]
pub struct ConfigError {
    /// The file, with the line if it is known: `cluster.toml, line 7`.
    pub place: String,
    /// The mistake, usually with a remedy.
    pub why: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    name: Spanned<String>,
    algorithm: Option<String>,
    certs: Option<Spanned<PathBuf>>,
    #[serde(default)]
    plaintext: bool,
    begin_with_all: Option<bool>,
    store_limit: Option<Spanned<toml::Value>>,
    #[serde(default)]
    node: Vec<RawNode>,
    #[serde(default)]
    settings: BTreeMap<String, serde_json::Value>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawNode {
    id: Spanned<u32>,
    address: Spanned<String>,
    listen: Option<Spanned<String>>,
    metrics: Option<Spanned<String>>,
    data: Option<Spanned<PathBuf>>,
    #[serde(default)]
    routes: BTreeMap<String, Spanned<String>>,
}

/// An error at an offset of the text.
type ErrorAtOffset = (usize, String);

impl Config {
    /// Reads a config file. Paths in it are relative to its folder.
    ///
    /// # Errors
    /// The file cannot be read, or describes no cluster.
    pub fn read(path: &Path) -> Result<Config, ConfigError> {
        let file_error = |why| ConfigError { place: path.display().to_string(), why };
        let mut bytes = Vec::new();
        let read = File::open(path).and_then(|file| file.take(MAX_BYTES + 1).read_to_end(&mut bytes));
        read.map_err(|error| file_error(format!("{error}; `synod cluster` writes such a file. If the cluster exists, name its folder with --config")))?;
        if bytes.len() as u64 > MAX_BYTES {
            return Err(file_error("it has more than 1 MiB, so it cannot be a cluster's config".into()));
        }
        let text = synod_cli_encoding::decode(bytes).map_err(|error| file_error(error.to_string()))?;
        Config::parse(&text, path)
    }

    /// # Errors
    /// The text describes no cluster.
    pub fn parse(text: &str, path: &Path) -> Result<Config, ConfigError> {
        let syntax_error =
            |error: toml::de::Error| (error.span().map_or(0, |span| span.start), error.message().to_owned());
        let raw = toml::from_str::<RawConfig>(text).map_err(syntax_error);
        let folder = path.parent().unwrap_or(Path::new(""));
        raw.and_then(|raw| raw.validate(folder)).map_err(|(at, why)| {
            let line = 1 + text.bytes().take(at).filter(|byte| *byte == b'\n').count();
            let has_backslash = text.lines().nth(line - 1).is_some_and(|line| line.contains('\\'));
            let hint = if has_backslash { "; write a path with backslashes in 'single quotes'" } else { "" };
            ConfigError { place: format!("{}, line {line}", path.display()), why: why + hint }
        })
    }

    /// Finds a node of this config, which may lack members that have joined the cluster since.
    pub fn member(&self, id: NodeId) -> Option<&Member> {
        self.nodes.iter().find(|node| node.id == id)
    }

    pub(crate) fn require(&self, id: NodeId) -> Result<&Member, crate::Error> {
        self.member(id).ok_or_else(|| {
            let ids = match self.gap() {
                None => format!("1 to {}", self.nodes.len()),
                Some(_) => Vec::from_iter(self.nodes.iter().map(|node| node.id.0.to_string())).join(", "),
            };
            crate::Error::Setup(format!("the config has no node {}: its ids are {ids}", id.0))
        })
    }

    /// Returns the highest id of a node.
    pub fn last_id(&self) -> u32 {
        self.nodes.last().map_or(0, |node| node.id.0)
    }

    /// Returns the first id that is missing below the highest one.
    pub fn gap(&self) -> Option<NodeId> {
        (1..self.last_id()).map(NodeId).find(|id| self.member(*id).is_none())
    }

    /// Gives a node this address. A node that the config lacks is added, without a data folder on this
    /// machine.
    pub(crate) fn set_address(&mut self, id: NodeId, address: String) {
        match self.nodes.binary_search_by_key(&id, |node| node.id) {
            Ok(at) => self.nodes[at].address = address,
            Err(at) => {
                let listen = address.clone();
                let node = Member {
                    id,
                    address,
                    listen,
                    metrics: None,
                    data: PathBuf::new(),
                    routes: BTreeMap::new(),
                };
                self.nodes.insert(at, node);
            }
        }
    }

    /// Returns the name that a node's certificate must have.
    pub(crate) fn certified_name(&self, id: NodeId) -> String {
        format!("{id}.{}.synod", self.name)
    }

    /// Returns the name that an operator's certificate must have.
    pub(crate) fn operator_name(&self) -> String {
        format!("admin.{}.synod", self.name)
    }

    /// Formats the config as TOML that [`Config::read`] reads back, if its paths are relative to the file's
    /// folder.
    pub fn to_toml(&self) -> String {
        // JSON and TOML quote alike.
        let line = |name: &str, value: &str| format!("{name} = {}\n", serde_json::Value::from(value));
        let mut text = line("name", &self.name);
        text.extend(self.algorithm.iter().map(|algorithm| line("algorithm", algorithm)));
        text.extend(self.certs.iter().map(|certs| line("certs", &certs.to_string_lossy())));
        text.extend(self.plaintext.then_some("plaintext = true\n"));
        text.extend((!self.begin_with_all).then_some("begin_with_all = false\n"));
        text.extend(self.store_limit.map(|bytes| line("store_limit", &format!("{bytes} B"))));

        for Member { id, address, listen, metrics, data, routes } in &self.nodes {
            let _ = write!(text, "\n[[node]]\nid = {}\n{}", id.0, line("address", address));
            if listen != address {
                text += &line("listen", listen);
            }
            text.extend(metrics.iter().map(|metrics| line("metrics", metrics)));
            text += &line("data", &data.to_string_lossy());
            text.extend(routes.iter().map(|(to, address)| line(&format!("routes.{}", to.0), address)));
        }
        if !self.settings.is_empty() {
            text += "\n[settings]\n";
        }
        text.extend(self.settings.iter().map(|(name, value)| line(&format!("\"{name}\""), value)));
        text
    }
}

impl RawConfig {
    fn validate(self, folder: &Path) -> Result<Config, ErrorAtOffset> {
        let is_name_char = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let name = self.name.get_ref();
        if !(1..=63).contains(&name.len())
            || !name.chars().all(is_name_char)
            || name.trim_matches('-') != name
        {
            let why = "the name is part of certificates: write up to 63 lowercase letters, digits and inner hyphens";
            return Err((self.name.span().start, why.into()));
        }
        if self.plaintext
            && let Some(certs) = &self.certs
        {
            return Err((certs.span().start, "write either `certs` or `plaintext = true`".into()));
        }

        let count = self.node.len() as u32;
        if !(1..=MAX_NODES).contains(&count) {
            return Err((
                0,
                format!("a cluster has 1 to {MAX_NODES} nodes, each a [[node]] with `id` and `address`"),
            ));
        }

        let mut nodes = BTreeMap::<NodeId, Member>::new();
        for node in &self.node {
            let member = node.validate(folder, self.certs.is_some() || self.plaintext)?;
            if nodes.contains_key(&member.id) {
                return Err((
                    node.id.span().start,
                    format!("the id {} appears twice; give each node its own", member.id.0),
                ));
            }
            if let Some(other) = nodes.values().find(|other| other.address == member.address) {
                return Err((
                    node.address.span().start,
                    format!("{} has this address too; give each node its own", other.id),
                ));
            }
            nodes.insert(member.id, member);
        }

        let mut settings = Vec::new();
        for (name, value) in self.settings {
            flatten(name, value, &mut settings);
        }
        Ok(Config {
            name: self.name.into_inner(),
            algorithm: self.algorithm,
            certs: self.certs.map(|certs| path(folder, &certs)).transpose()?,
            plaintext: self.plaintext,
            begin_with_all: self.begin_with_all.unwrap_or(true),
            store_limit: self.store_limit.as_ref().map(store_limit).transpose()?,
            nodes: nodes.into_values().collect(),
            settings,
        })
    }
}

impl RawNode {
    fn validate(&self, folder: &Path, may_leave_loopback: bool) -> Result<Member, ErrorAtOffset> {
        let node = |id: u32, at| {
            if !(1..=MAX_NODES).contains(&id) {
                return Err((at, format!("the id of a node is a number from 1 to {MAX_NODES}")));
            }
            Ok(NodeId(id))
        };
        let permitted_address = |raw: &Spanned<String>| {
            let address = address(raw)?;
            if !may_leave_loopback && !is_loopback(&address) {
                let why = format!(
                    "{address} is not on loopback. Write `certs = \"certs\"` at the top and run `synod certs`, or write \
                     `plaintext = true` if anybody who reaches it may read and change everything"
                );
                return Err((raw.span().start, why));
            }
            Ok(address)
        };
        let route = |(to, by): (&String, &Spanned<String>)| {
            Ok((node(to.parse().unwrap_or(0), by.span().start)?, permitted_address(by)?))
        };

        let id = node(*self.id.get_ref(), self.id.span().start)?;
        Ok(Member {
            id,
            address: permitted_address(&self.address)?,
            listen: permitted_address(self.listen.as_ref().unwrap_or(&self.address))?,
            metrics: self.metrics.as_ref().map(address).transpose()?,
            data: self.data.as_ref().map_or(Ok(folder.join(id.to_string())), |data| path(folder, data))?,
            routes: self.routes.iter().map(route).collect::<Result<_, ErrorAtOffset>>()?,
        })
    }
}

fn store_limit(raw: &Spanned<toml::Value>) -> Result<u64, ErrorAtOffset> {
    let bytes = raw.get_ref().as_str().and_then(|text| text.parse::<bytesize::ByteSize>().ok());
    let why = "write a size from \"1KiB\" to \"2GiB\", in quotes";
    bytes.map(|it| it.0).filter(|it| (1 << 10..=2 << 30).contains(it)).ok_or((raw.span().start, why.into()))
}

fn path(folder: &Path, raw: &Spanned<PathBuf>) -> Result<PathBuf, ErrorAtOffset> {
    if raw.get_ref().starts_with("~") {
        return Err((raw.span().start, "~ is not expanded: write the whole path".into()));
    }
    Ok(folder.join(raw.get_ref()))
}

fn address(raw: &Spanned<String>) -> Result<String, ErrorAtOffset> {
    let text = raw.get_ref().trim();
    host(text)
        .map(|_| text.to_owned())
        .ok_or((raw.span().start, "write HOST:PORT, such as 127.0.0.1:7001".into()))
}

/// Returns the host of `HOST:PORT`, without the brackets of IPv6, or `None` if the text is not such an
/// address.
pub fn host(address: &str) -> Option<&str> {
    let (host, port) = address.rsplit_once(':')?;
    port.parse::<u16>().ok().filter(|port| *port > 0 && !address.contains('+'))?;
    match host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        Some(inner) => inner.parse::<std::net::Ipv6Addr>().ok().map(|_| inner),
        None => Some(host).filter(|it| {
            !it.is_empty() && it.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c))
        }),
    }
}

/// Says whether `HOST:PORT` names `localhost` or a loopback IP address. It resolves no names.
pub(crate) fn is_loopback(address: &str) -> bool {
    host(address)
        .is_some_and(|host| host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback()))
}

fn flatten(name: String, value: serde_json::Value, settings: &mut Vec<(String, String)>) {
    match value {
        serde_json::Value::String(text) => settings.push((name, text)),
        serde_json::Value::Object(fields) => {
            for (field, value) in fields {
                flatten(format!("{name}.{field}"), value, settings);
            }
        }
        other => settings.push((name, other.to_string())),
    }
}

//! Parses the commands of a session. They are short texts, because links and guided runs hold them.
use synod_protocol::{ClientId, NodeId, Place};
use synod_simulator::untimed::Address;

#[derive(Clone, Debug)]
pub(crate) enum Command<'a> {
    /// `until 400000` runs the clock to this microsecond.
    Until(u64),
    /// `next 3` executes this many of the events that are due first.
    Next(usize),
    /// `step` runs the clock to the next event that has a caption.
    Step,
    /// `round` runs the clock until something has happened and no message is in flight.
    Round,
    /// `crash n1` and `boot n1`.
    Power { node: NodeId, is_on: bool },
    /// `cut n1 n2` and `heal n1 n2`, or `cut n1` and `heal n1` for all links of a node.
    Link { node: NodeId, peer: Option<NodeId>, is_cut: bool },
    /// `ask n1 x=1` sends a request. Without a text, the workload draws one.
    Ask(NodeId, &'a str),
    /// `retry c1 n2` sends a client's open call to a node.
    Retry(ClientId, NodeId),
    /// `deliver RequestVote n1 n2` or `duplicate …`. A last number says how many newer messages of this kind
    /// are on the link.
    Deliver(Address),
    /// `drop RequestVote n1 n2`.
    Drop(Address),
    /// `fire n1 Election`.
    Fire(NodeId, &'a str),
    /// `clients on` and `clients off` start and stop the workload.
    Clients(bool),
    /// `act {"wipe":{"node":1}}` executes a line of a replay file.
    Act(&'a str),
}

impl<'a> Command<'a> {
    pub(crate) fn parse(text: &'a str, nodes: u32) -> Result<Command<'a>, String> {
        let words: Vec<&str> = text.split(' ').collect();
        let after = |count: usize| text.splitn(count + 1, ' ').nth(count).unwrap_or_default();
        let number = |word: &str| word.parse::<u64>().map_err(|_| format!("“{word}” is not a whole number"));
        let id = |word: &str, prefix: char| word.strip_prefix(prefix)?.parse::<u32>().ok();
        let node = |word: &str| {
            let node = id(word, 'n').filter(|id| (1..=nodes).contains(id));
            node.map(NodeId).ok_or(format!("there is no node “{word}”; the nodes are n1 to n{nodes}"))
        };
        let place = |word| {
            id(word, 'c').map_or_else(|| node(word).map(Place::Node), |id| Ok(Place::Client(ClientId(id))))
        };

        Ok(match words[..] {
            ["until", time] => Command::Until(number(time)?),
            ["next", count] => Command::Next(number(count)?.try_into().unwrap_or(usize::MAX)),
            ["step"] => Command::Step,
            ["round"] => Command::Round,
            [verb @ ("crash" | "boot"), it] => Command::Power { node: node(it)?, is_on: verb == "boot" },
            [verb @ ("cut" | "heal"), it, ref peer @ ..] if peer.len() < 2 && peer.first() != Some(&it) => {
                let peer = peer.first().map(|peer| node(peer)).transpose()?;
                Command::Link { node: node(it)?, peer, is_cut: verb == "cut" }
            }
            ["ask", via, ..] => Command::Ask(node(via)?, after(2).trim()),
            ["retry", client, via] if let Some(client) = id(client, 'c') => {
                Command::Retry(ClientId(client), node(via)?)
            }
            [verb @ ("deliver" | "duplicate" | "drop"), kind, from, to, ref older @ ..]
                if older.len() < 2 =>
            {
                let older =
                    older.first().map_or(Ok(0), |older| number(older))?.try_into().unwrap_or(u32::MAX);
                let address = Address::new(place(from)?, place(to)?, kind.replace('~', " "));
                let address = Address { older, again: verb == "duplicate", ..address };
                if verb == "drop" { Command::Drop(address) } else { Command::Deliver(address) }
            }
            ["fire", it, _, ..] => Command::Fire(node(it)?, after(2)),
            ["clients", how @ ("on" | "off")] => Command::Clients(how == "on"),
            ["act", ..] => Command::Act(after(1)),
            _ => {
                return Err(format!(
                    "“{text}” is not a command, or lacks a part; the manual of the debugger lists them"
                ));
            }
        })
    }
}

/// Names a packet as `deliver`, `duplicate` and `drop` take it.
pub(crate) fn packet_name(Address { kind, from, to, older, .. }: &Address) -> String {
    let older = if *older > 0 { format!(" {older}") } else { String::new() };
    format!("{} {} {}{older}", kind.replace(' ', "~"), from.name(), to.name())
}

//! A replicated register. The primary takes every call, and copies its state to the backups.
//!
//! One rule makes it correct: no client sees a version before every node has it on disk.
use synod::prelude::*;

#[cfg(feature = "spec")]
mod spec;

/// A client's request. The response is the register's value afterwards.
#[data]
pub enum Ask {
    Get,
    Put(i64),
}

/// The durable state. Each write replaces all of it.
#[data(Default)]
pub struct Contents {
    version: u64,
    value: Option<i64>,
    /// The number of each client's latest put. A client without an answer asks again, and its put must not
    /// happen twice.
    puts: BTreeMap<ClientId, u64>,
}

impl Durable for Contents {
    type Record = Contents;

    fn apply(&mut self, new: &Contents) {
        *self = new.clone();
    }
}

#[data(Message)]
pub enum Msg {
    Copy(Contents),
    Copied { version: u64 },
}

/// The only timer. Messages may be lost, so the primary sends its copies again until all are confirmed.
#[data(Copy, PartialOrd, Ord)]
pub struct Resend;

const PRIMARY: NodeId = NodeId(1);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    disk: Stable<Contents>,
    /// The version that each backup is known to have. Only the primary has backups.
    backups: BTreeMap<NodeId, u64>,
    /// Each response waits here until every node has its version.
    waiting: Vec<(u64, Caller, Option<i64>)>,
}

impl Server {
    fn copy(&self, out: &mut Effects<Self>) {
        let is_behind = |version: &u64| *version < self.disk.version;
        for (backup, _) in self.backups.iter().filter(|(_, version)| is_behind(version)) {
            out.send(*backup, Msg::Copy((*self.disk).clone()));
        }
        if self.backups.values().any(is_behind) {
            out.set_timer(Resend, Duration::from_millis(20)..Duration::from_millis(40));
        }
    }

    fn answer(&mut self, out: &mut Effects<Self>) {
        let everywhere = self.backups.values().copied().min().unwrap_or(self.disk.version);
        for (_, caller, value) in self.waiting.extract_if(.., |(version, ..)| *version <= everywhere) {
            out.reply(caller, value);
        }
    }
}

impl Node for Server {
    /// The number of nodes.
    type Config = u32;
    type Message = Msg;
    type Timer = Resend;
    type Request = Ask;
    type Response = Option<i64>;
    type Event = Never;
    type Record = Contents;
    type Durable = Contents;
    type View = (u64, Option<i64>);

    /// Runs at the start and after each crash, which only the disk survives.
    fn boot(id: NodeId, nodes: &u32, disk: Contents, out: &mut Effects<Self>) -> Self {
        let backups = (2..=*nodes).filter(|_| id == PRIMARY).map(|backup| (NodeId(backup), 0)).collect();
        let server = Server { id, disk: Stable::recovered(disk), backups, waiting: Vec::new() };
        server.copy(out);
        server
    }

    fn on_request(&mut self, from: Caller, ask: &Ask, out: &mut Effects<Self>) {
        if self.id != PRIMARY {
            return out.redirect(from, Some(PRIMARY));
        }
        if let Ask::Put(value) = ask
            && self.disk.puts.get(&from.client).is_none_or(|latest| *latest < from.number)
        {
            let mut puts = self.disk.puts.clone();
            puts.insert(from.client, from.number);
            self.disk.write(Contents { version: self.disk.version + 1, value: Some(*value), puts }, out);
            self.copy(out);
        }
        self.waiting.push((self.disk.version, from, self.disk.value));
        self.answer(out);
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Effects<Self>) {
        match message {
            Msg::Copy(new) => {
                if new.version > self.disk.version {
                    self.disk.write(new.clone(), out);
                }
                // A message leaves only after the writes before it are fsynced.
                out.send(from, Msg::Copied { version: self.disk.version });
            }
            Msg::Copied { version } => {
                let known = self.backups.entry(from).or_default();
                *known = *version.max(known);
                self.answer(out);
            }
        }
    }

    fn on_timer(&mut self, Resend: Resend, out: &mut Effects<Self>) {
        self.copy(out);
    }

    /// Returns the state that traces record.
    fn view(&self) -> (u64, Option<i64>) {
        (self.disk.version, self.disk.value)
    }
}

/// Describes the algorithm to the tests.
pub struct Register;

impl Algorithm for Register {
    type Node = Server;
    const NAME: &'static str = env!("CARGO_PKG_NAME");

    fn config(nodes: u32) -> u32 {
        nodes
    }
}

impl Simulated for Register {
    /// Half of the calls put a value that no other call puts.
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        if draws.chance(0.5) { Ask::Get } else { Ask::Put(i64::from(client.0) * 1_000 + nth as i64) }
    }

    /// Clients see one register, as if there were no copies of it.
    fn promise() -> Promise<Server> {
        Promise::<Server>::linearizable(|ask, answer| match ask {
            Ask::Put(value) => (Op::Write((*value).into()), answer.map(|_| Output::Null)),
            Ask::Get => (Op::Read, answer.map(|value| value.map(Into::into).into())),
        })
    }

    /// The cluster serves only while all nodes are up, because the primary waits for every backup.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }
}

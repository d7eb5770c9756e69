//! The parts of the lab `bracha`.
use synod_byzantine::bracha::{self, BrachaEvent, BrachaMessage, Config, Name, Values, Watch, watch};
use synod_lab::{
    Byzantine, Disagreement, Draws, Invariants, Simulated, Tolerance,
    film::{Captions, Described, MAX_CELLS, Row, StateRenderer},
    protocol::*,
};
use synod_teaching_judge::{Done, Trial, Verdict, check_claim, counted, script};

mod states;

type Server = bracha::Bracha<u64>;
type Sent = BrachaMessage<u64>;

const FIRST: Name = Name { sender: NodeId(1), number: 1 };

pub fn a_correct_sender_is_heard(_: &Trial) -> Verdict {
    script::<Bracha>(4, Config::new(4), |cluster| {
        cluster.call(1, 1, 10)?;
        cluster.deliver(1, 2, "Send")?;
        cluster
            .expect(cluster.on_the_way(2, 3).contains(&echo(10)), "n2 should echo the value to all others")?;
        cluster.settle()?;
        (1..=4).try_for_each(|id| {
            let has_delivered = cluster.node(id).log().delivered.get(FIRST) == Some(&10);
            cluster.expect(has_delivered, &format!("all messages have arrived, so n{id} should deliver 10"))
        })?;
        cluster.expect(cluster.answer(1).is_some(), "n1 should answer c1. `server.deliver` sends that answer")
    })
}

pub fn a_server_echoes_once(_: &Trial) -> Verdict {
    script::<Bracha>(4, Config::new(4), |cluster| {
        cluster.call(1, 1, 10)?;
        cluster.deliver(1, 2, "Send")?;
        cluster.deliver(2, 3, "Echo")?;
        // A crash loses every record that no message has waited for.
        cluster.crash(2, 9)?;
        cluster.boot(2)?;
        cluster.expect(
            cluster.node(2).log().echoed.get(FIRST) == Some(&10),
            "n3 has received the echo of n2, but n2 has lost its record of that echo in a crash",
        )
    })?;
    check_claim(|| {
        let mut server = Alone::new(4);
        server.hears(1, Sent::Send { number: 1, value: 10 });
        let sent = server.hears(1, Sent::Send { number: 1, value: 20 });
        expect(
            !sent.contains(&echo(20)),
            "n1 sends the value 10 and then the value 20, and n2 must not echo both".into(),
        )
    })
}

pub fn quorums_fit_every_size(_: &Trial) -> Verdict {
    check_claim(|| {
        (4..=40).try_for_each(|nodes| {
            let (n, config) = (nodes as usize, Config::new(nodes));
            let (f, quorum) = (config.faulty(), config.echo_quorum());
            let about = format!("with n = {n} and f = {f}, your quorum is {quorum}");
            expect(2 * quorum > n + f, format!("{about}: two such quorums may share only Byzantine servers"))?;
            expect(
                quorum <= n - f,
                format!("{about}: if the Byzantine servers send nothing, the correct servers are too few for a quorum"),
            )?;
            let mut server = Alone::new(nodes);
            others(nodes).zip(1..=quorum).try_for_each(|(from, count)| {
                let should = if count == quorum { "should become ready" } else { "must not be ready yet" };
                expect(
                    server.hears(from, echo(10)).contains(&ready(10)) == (count == quorum),
                    format!("{about}: at echo number {count}, n2 {should}"),
                )
            })
        })
    })
}

/// With n > 3f + 1, several pairs of thresholds are correct. The part about details asks for the smallest.
pub fn nobody_is_left_out(_: &Trial) -> Verdict {
    check_claim(|| {
        (4..=10).try_for_each(|nodes| {
            let (f, mut server, mut ready_at) = (Config::new(nodes).faulty(), Alone::new(nodes), None);
            others(nodes).zip(1..).try_for_each(|(from, count)| {
                if server.hears(from, ready(10)).contains(&ready(10)) {
                    ready_at.get_or_insert(count);
                }
                let has_delivered = server.0.log().delivered.get(FIRST).is_some();
                let flaw = match (ready_at, has_delivered) {
                    (Some(_), _) if count <= f => "it must not be ready yet, because they may all be Byzantine",
                    // The others can rely on n2 and on `count - f` more, and this code needs `at` to become
                    // ready.
                    (at, true) if at.is_none_or(|at| count + 1 < at + f) => {
                        "it must not deliver yet. If f of them are Byzantine, the correct ones are too few to make the other servers ready with your threshold"
                    }
                    (_, false) if count + 1 + f >= nodes as usize => {
                        "it should be ready and deliver by now, because the remaining servers may be Byzantine, and send nothing"
                    }
                    _ => return Ok(()),
                };
                Err(format!("with n = {nodes} and f = {f}, n2 has received a Ready from {count} of the other servers: {flaw}"))
            })
        })
    })?;
    script::<Bracha>(4, Config::new(4), |cluster| {
        cluster.call(1, 1, 10)?;
        cluster.deliver(1, 2, "Send")?;
        cluster.deliver(1, 3, "Send")?;
        cluster.deliver(1, 2, "Echo")?;
        cluster.deliver(3, 2, "Echo")?;
        cluster.deliver(2, 3, "Ready")?;
        cluster.crash(2, 9)?;
        cluster.boot(2)?;
        cluster.expect(
            cluster.node(2).log().ready.get(FIRST) == Some(&10),
            "n3 has received the Ready of n2, but n2 has lost its record of that vote in a crash",
        )
    })
}

pub fn generated_states_follow_the_rules(_: &Trial) -> Verdict {
    states::RECORDED.rules()
}

pub fn it_survives_liars(trial: &Trial) -> Verdict {
    trial.sweep::<Bracha>(20).run()
}

pub fn generated_states_match_in_detail(_: &Trial) -> Verdict {
    states::RECORDED.details()
}

fn echo(value: u64) -> Sent {
    Sent::Echo { name: FIRST, value }
}

fn ready(value: u64) -> Sent {
    Sent::Ready { name: FIRST, value }
}

fn others(nodes: u32) -> impl Iterator<Item = u32> {
    (1..=nodes).filter(|id| *id != 2)
}

fn expect(holds: bool, claim: String) -> Done {
    if holds { Ok(()) } else { Err(claim) }
}

/// The server n2 alone. The test plays all other servers.
struct Alone(Server);

impl Alone {
    fn new(nodes: u32) -> Alone {
        Alone(Effects::default().boot(Time::ZERO, NodeId(2), &Config::new(nodes), Default::default()))
    }

    /// Delivers a message to n2, and returns what n2 sends to n3.
    fn hears(&mut self, from: u32, message: Sent) -> Vec<Sent> {
        let mut out = Effects::default();
        out.step(Time::ZERO, &mut self.0, &Input::Message(NodeId(from), message));
        let to_n3 = |effect| if let Effect::Send(NodeId(3), message) = effect { Some(message) } else { None };
        out.drain().filter_map(to_n3).collect()
    }
}

struct Bracha;

impl Algorithm for Bracha {
    type Node = Server;
    const NAME: &'static str = "bracha";
    const MIN_NODES: u32 = 4;

    fn config(nodes: u32) -> Config {
        Config { window: 4, ..Config::new(nodes) }
    }
}

/// Connects the lab to the simulator.
impl Simulated for Bracha {
    const KINDS: &'static [&'static str] = &["Send", "Echo", "Ready", "Has"];

    fn request(client: ClientId, nth: u64, _: &mut Draws) -> u64 {
        u64::from(client.0) * 1_000 + nth
    }

    fn renumber(request: &mut u64, number: &mut dyn FnMut(i64) -> i64) {
        *request = number(request.cast_signed()).cast_unsigned();
    }

    fn invariants() -> Box<dyn Invariants<Server>> {
        counted::<Self>(2_000_000, Watch::<u64>::default())
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        watch::PROPERTIES
    }

    fn disagreement() -> Option<Disagreement<Server>> {
        Some(|nodes| watch::lacking(&nodes.iter().map(|(_, node)| node).collect::<Vec<_>>()))
    }

    fn byzantine(nodes: u32) -> Byzantine {
        Byzantine { tolerated: (nodes - 1) / 3, ..Byzantine::default() }
    }

    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes - (nodes - 1) / 3), ..Tolerance::default() }
    }

    fn label(message: &Sent) -> String {
        message.to_string()
    }

    fn describe(event: &BrachaEvent<u64>) -> Note {
        event.describe()
    }

    /// A Byzantine node's second vote comes again with each `Has`, and its captions would push the votes that
    /// count out of a diagram.
    fn caption(event: &BrachaEvent<u64>) -> Option<String> {
        event.describe().caption().filter(|_| !matches!(event, BrachaEvent::Ignored { .. }))
    }

    fn format_request(value: &u64) -> String {
        format!("broadcast {value}")
    }

    fn format_response(name: &Name) -> String {
        format!("delivered as {name}")
    }

    fn captions() -> Option<Box<dyn Captions<Server>>> {
        Some(Box::new(Described::<Server> {
            request: |value| Some(Self::format_request(value)),
            response: |name| Some(Self::format_response(name)),
            ..Described::by(Self::describe)
        }))
    }

    fn state_renderer() -> Option<Box<dyn StateRenderer<Server>>> {
        fn row(title: &'static str, values: &Values<u64>) -> Row {
            let last = values.all().skip(values.count().saturating_sub(MAX_CELLS));
            Row::list(title, last.map(|(name, value)| format!("{name}={value}"))).out_of(values.count())
        }
        Some(Box::new(|node: &Server| {
            let log = node.log();
            vec![row("echoed", &log.echoed), row("ready", &log.ready), row("delivered", &log.delivered)]
        }))
    }

    /// The lab asks for progress within a deadline, and not for an answer to each call.
    fn liveness() -> synod_lab::LivenessPromise {
        synod_lab::LivenessPromise::UnderLoad
    }
}

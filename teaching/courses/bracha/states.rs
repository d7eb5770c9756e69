//! Generated states for the lab `bracha`. At most f servers lie in each, and all correct ones but n2 vote for
//! one value.
use std::collections::BTreeSet;

use synod_byzantine::bracha::{Config, Log, Name, Record};
use synod_lab::{Draws, protocol::*};
use synod_teaching_judge::{Case, Recorded, durable_at};

use crate::{Sent, Server, others};

pub const RECORDED: Recorded = Recorded(
    &[("echo_quorum", quorum), ("on_send`, `try_ready` or `try_deliver", broadcast)],
    include_str!("recorded.json"),
);

const N2: NodeId = NodeId(2);

/// The value that the correct servers vote for, and the one that only Byzantine nodes name.
const TRUE: u64 = 10;
const FALSE: u64 = 20;

fn quorum(draws: &mut Draws, case: &mut Case) {
    let config = Config::new(4 + draws.below(37) as u32);
    case.given(format!("n = {} and f = {}", config.nodes, config.faulty()));
    case.detail("the smallest safe quorum", config.echo_quorum());
}

/// The votes that n2 has sent in one round.
#[derive(Default)]
struct Round {
    /// The first vote, and the number of the message that caused it.
    first: Option<(u64, usize)>,
    /// The receiver and the value of each message.
    sent: Vec<(u32, u64)>,
    records: usize,
}

/// Draws the messages that reach n2 in a broadcast, in their order.
fn messages(config: &Config, name: Name, draws: &mut Draws) -> Vec<(u32, Sent)> {
    let mut liars: Vec<u32> = others(config.nodes).collect();
    draws.shuffle(&mut liars);
    liars.truncate(config.faulty());
    let (mut messages, arrives) = (Vec::new(), [0.0, 0.6, 1.0, 1.0]);
    // These are the chances that an `Echo` and a `Ready` arrive.
    let [echoes, readies] = [(); 2].map(|()| arrives[draws.below(4) as usize]);
    for from in others(config.nodes) {
        for value in if liars.contains(&from) { vec![TRUE, FALSE] } else { vec![TRUE] } {
            let send = Sent::Send { number: name.number, value };
            messages.extend((from == name.sender.0 && draws.chance(0.8)).then_some((from, send)));
            messages.extend(draws.chance(echoes).then_some((from, Sent::Echo { name, value })));
            messages.extend(draws.chance(readies).then_some((from, Sent::Ready { name, value })));
        }
    }
    messages.extend(draws.pick(&messages).cloned());
    draws.shuffle(&mut messages);
    messages.truncate(1 + draws.below(4 * u64::from(config.nodes)) as usize);
    messages
}

fn broadcast(draws: &mut Draws, case: &mut Case) {
    let config = Config::new([4, 4, 4, 5, 6, 7, 7][draws.below(7) as usize]);
    let (nodes, f) = (config.nodes, config.faulty());
    case.given(format!("the server is n2, with n = {nodes} and f = {f}"));
    let (mut log, mut name) = (Log::default(), Name { sender: NodeId(1 + draws.below(3) as u32), number: 1 });
    if draws.chance(0.4) {
        let (earlier, value) = (Name { sender: NodeId(1), number: 1 }, [TRUE, 30][draws.below(2) as usize]);
        case.given(format!("it has voted for {earlier} = {value}, and has delivered that"));
        for record in [Record::Echoed, Record::Ready, Record::Delivered] {
            log.apply(&record(earlier, value));
        }
        name.number += u64::from(name == earlier);
    }
    let mut out = Effects::<Server>::default();
    let mut server = out.boot(Time::ZERO, N2, &config, log);
    if name.sender == N2 {
        case.given(format!("it has broadcast {name} = {TRUE}"));
        let caller = Caller { client: ClientId(1), number: 1, via: N2 };
        out.step(Time::ZERO, &mut server, &Input::Request(caller, TRUE));
    }
    let [mut echo, mut ready] = [Round::default(), Round::default()];
    let (mut announced, mut delivered, mut is_durable) = (None, None, true);
    for ((from, message), nth) in messages(&config, name, draws).into_iter().zip(1..) {
        case.given(format!("{nth}. from n{from}: {message}"));
        if let Sent::Send { value, .. } = message {
            announced.get_or_insert((value, nth));
        }
        let before = server.log().clone();
        out.step(Time::ZERO, &mut server, &Input::Message(NodeId(from), message));
        for effect in out.as_slice() {
            let (round, to, value, is_echo) = match effect {
                Effect::Send(to, Sent::Echo { value, .. }) => (&mut echo, to, *value, true),
                Effect::Send(to, Sent::Ready { value, .. }) => (&mut ready, to, *value, false),
                _ => {
                    echo.records += usize::from(matches!(effect, Effect::Persist(Record::Echoed(..))));
                    ready.records += usize::from(matches!(effect, Effect::Persist(Record::Ready(..))));
                    continue;
                }
            };
            round.first.get_or_insert((value, nth));
            round.sent.push((to.0, value));
            let disk = durable_at(before.clone(), &out, |it| std::ptr::eq(it, effect));
            let votes = disk.map(|disk| if is_echo { disk.echoed } else { disk.ready });
            is_durable &= votes.is_some_and(|votes| votes.get(name) == Some(&value));
        }
        delivered = delivered.or(server.log().delivered.get(name).map(|value| (*value, nth)));
    }
    let rounds = [&echo, &ready];
    let is_single = |it: &&Round| it.sent.iter().all(|(_, value)| *value == it.sent[0].1);
    case.rule("it votes for at most one value in each round", rounds.iter().all(is_single));
    case.rule("each vote is on the disk before it is sent", is_durable);
    let reaches_all =
        |it: &&Round| it.sent.is_empty() || others(nodes).all(|id| it.sent.iter().any(|(to, _)| *to == id));
    case.rule("each vote goes to all other servers", rounds.iter().all(reaches_all));
    // The paper also echoes a value when it becomes ready for it, and a server that has delivered need not
    // echo any more.
    let is_before_send = |(_, nth): (u64, usize)| announced.is_none_or(|(_, sent)| nth < sent);
    let is_right = match echo.first {
        _ if name.sender == N2 => echo.first.is_none_or(|(value, _)| value == TRUE),
        first if first == announced => true,
        Some(first) => ready.first == Some(first) && is_before_send(first),
        None => delivered.is_some_and(is_before_send),
    };
    case.rule(
        "it echoes the first Send, unless it has already echoed the value for which it is ready",
        is_right,
    );
    // Only n = 3f + 1 leaves no choice of thresholds. With more servers, waiting for a further vote does
    // no harm.
    let note = if nodes as usize == 3 * f + 1 { Case::rule } else { Case::detail };
    note(case, "it becomes ready for", shown(ready.first));
    note(case, "it delivers", shown(delivered));
    let is_once = |it: &&Round| it.records <= 1 && BTreeSet::from_iter(&it.sent).len() == it.sent.len();
    case.detail("it records and sends each vote once", rounds.iter().all(is_once));
}

fn shown(vote: Option<(u64, usize)>) -> String {
    vote.map_or("nothing".into(), |(value, nth)| format!("{value}, at message {nth}"))
}

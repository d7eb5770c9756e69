//! A lock with tokens that clients name in their writes, such as clients of a lease do: their calls repeat
//! earlier answers.
//!
//! The workload generates writes with the placeholder token 0, and `reuse_response` fills in the token of an
//! earlier response.
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod::{Promise, Simulated, protocol::*};
use synod_lab::{ClientCall, Draws, ReuseResponse, Tolerance, promise::Judged, testing::Sweep};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Ask {
    Acquire,
    Write { token: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Answer {
    Token(u64),
    Written(bool),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Lock {
    token: u64,
    answers: BTreeMap<ClientId, (u64, Answer)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Done {
    client: ClientId,
    number: u64,
    answer: Answer,
}

impl Durable for Lock {
    type Record = Done;

    fn apply(&mut self, Done { client, number, answer }: &Done) {
        if let Answer::Token(token) = answer {
            self.token = *token;
        }
        self.answers.insert(*client, (*number, *answer));
    }
}

/// Only the first node answers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    id: NodeId,
    /// Whether a write needs the latest token.
    is_strict: bool,
    lock: Stable<Lock>,
}

impl Node for Server {
    type Config = bool;
    type Message = Never;
    type Timer = ();
    type Request = Ask;
    type Response = Answer;
    type Event = Never;
    type Record = Done;
    type Durable = Lock;
    type View = ();

    fn boot(id: NodeId, is_strict: &bool, lock: Lock, _: &mut Effects<Self>) -> Self {
        Server { id, is_strict: *is_strict, lock: Stable::recovered(lock) }
    }

    fn on_request(&mut self, from: Caller, ask: &Ask, out: &mut Effects<Self>) {
        if self.id != NodeId(1) {
            return out.redirect(from, Some(NodeId(1)));
        }
        let known = self.lock.answers.get(&from.client).filter(|(number, _)| *number >= from.number);
        if known.is_none() {
            let answer = match ask {
                Ask::Acquire => Answer::Token(self.lock.token + 1),
                Ask::Write { token } => {
                    Answer::Written(*token > 0 && (*token == self.lock.token || !self.is_strict))
                }
            };
            self.lock.write(Done { client: from.client, number: from.number, answer }, out);
        }
        out.reply(from, self.lock.answers[&from.client].1);
    }

    fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) {
        match *message {}
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn view(&self) {}
}

struct Tokens<const STRICT: bool>;

impl<const STRICT: bool> Algorithm for Tokens<STRICT> {
    type Node = Server;
    const NAME: &'static str = if STRICT { "tokens" } else { "tokens-ignored" };

    fn config(_: u32) -> bool {
        STRICT
    }
}

const PROMISE: &str = "Old tokens are refused";

impl<const STRICT: bool> Simulated for Tokens<STRICT> {
    const ASKS_IN_ORDER: bool = true;

    /// A client takes the lock once, and writes from then on.
    fn request(_: ClientId, nth: u64, _: &mut Draws) -> Ask {
        if nth == 1 { Ask::Acquire } else { Ask::Write { token: 0 } }
    }

    fn reuse_response() -> Option<ReuseResponse<Server>> {
        Some(|ask, earlier| match (ask, &earlier.returned) {
            (Ask::Write { .. }, Some((_, Answer::Token(token)))) => Some(Ask::Write { token: *token }),
            _ => None,
        })
    }

    fn promise() -> Promise<Server> {
        Promise::own("tokens", PROMISE, check_tokens, |call| serde_json::json!(format!("{call:?}")))
    }

    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    fn must_restart(node: NodeId) -> bool {
        node == NodeId(1)
    }
}

/// Checks that no client writes with a token after another client has received a newer one.
fn check_tokens(calls: &[&ClientCall<Server>]) -> Judged {
    let newer = |token: u64, before: Time| {
        calls.iter().any(
            |call| matches!(call.returned, Some((at, Answer::Token(other))) if other > token && at < before),
        )
    };
    let wrong = calls.iter().find(|call| match (&call.request, &call.returned) {
        (Ask::Write { token }, Some((_, Answer::Written(true)))) => newer(*token, call.called),
        _ => false,
    });
    match wrong {
        Some(call) => Judged::Broken(format!("{} writes: {:?}", call.client, call.request)),
        None => Judged::Kept(String::new()),
    }
}

fn sweep<const STRICT: bool>() -> Result<(), String> {
    Sweep::of::<Tokens<STRICT>>(crate::test(Tokens::<STRICT>::NAME)).run(0..40)
}

#[test]
fn clients_name_the_tokens_that_they_were_given() {
    assert_eq!(sweep::<true>(), Ok(()));
}

/// The tokens of a shrunk failure are those that are given out in it, although the run had given out others
/// before.
#[test]
fn a_lock_that_takes_old_tokens_is_found() {
    let report = sweep::<false>().expect_err("somebody writes with an old token");
    assert!(report.contains("Old tokens are refused violated"), "{report}");
    assert!(report.contains("c1 receives: Token(1)") && report.contains("receives: Token(2)"), "{report}");
    assert!(report.contains("asks: Write(token=1)") && !report.contains("Token(3)"), "{report}");
}

//! The workload and the promise for servers that speak stateright's [`RegisterMsg`].
use stateright::actor::{
    Actor,
    register::RegisterMsg::{self, Get, GetOk, Put, PutOk},
};
use synod_lab::{
    Draws, Op, Output, Promise,
    protocol::{ClientId, Data},
};

use super::{ActorNode, Actors, Clients};

/// The messages of a register, with the types that stateright's `RegisterActor` uses.
pub type Msg<Internal> = RegisterMsg<u64, char, Internal>;

/// Returns clients that put and get letters, and expect a linearizable register that starts with
/// `char::default()`.
pub const fn clients<A: Actors<Actor: Actor<Msg = Msg<Internal>>>, Internal>() -> Option<Clients<A>>
where
    Msg<Internal>: Data,
{
    Some(Clients { request, answers, promise: || Promise::<ActorNode<A>>::linearizable(operation) })
}

/// Draws a request with an id that no other call has.
fn request<Internal>(client: ClientId, nth: u64, draws: &mut Draws) -> Msg<Internal> {
    let id = nth * 1_000_000 + u64::from(client.0);
    let letter = char::from(b'A' + draws.below(26) as u8);
    if draws.chance(0.5) { Get(id) } else { Put(id, letter) }
}

fn answers<Internal>(request: &Msg<Internal>, reply: &Msg<Internal>) -> bool {
    match (request, reply) {
        (Put(asked, _), PutOk(answered)) | (Get(asked), GetOk(answered, _)) => asked == answered,
        _ => false,
    }
}

fn operation<Internal>(
    request: &Option<Msg<Internal>>,
    reply: Option<&Msg<Internal>>,
) -> (Op, Option<Output>) {
    let op = match request {
        Some(Put(_, letter)) => Op::Write(letter.to_string().into()),
        _ => Op::Read,
    };
    let output = reply.map(|reply| match reply {
        GetOk(_, letter) if *letter != char::default() => Some(letter.to_string().into()).into(),
        _ => Output::Null,
    });
    (op, output)
}

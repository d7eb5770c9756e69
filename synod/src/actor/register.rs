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

/// The messages of a register, with the types of stateright's `RegisterActor`. Servers send each other `M`.
pub type Msg<M> = RegisterMsg<u64, char, M>;

/// Returns clients that put and get letters, and expect a linearizable register that starts with
/// `char::default()`.
pub const fn clients<A: Actors<Actor: Actor<Msg = Msg<M>>>, M>() -> Option<Clients<A>>
where
    Msg<M>: Data,
{
    Some(Clients { request, answers, promise: || Promise::<ActorNode<A>>::linearizable(operation) })
}

/// Draws a request with an id that no other call has.
fn request<M>(client: ClientId, nth: u64, draws: &mut Draws) -> Msg<M> {
    let id = nth * 1_000_000 + u64::from(client.0);
    let letter = char::from(b'A' + draws.below(26) as u8);
    if draws.chance(0.5) { Get(id) } else { Put(id, letter) }
}

fn answers<M>(request: &Msg<M>, reply: &Msg<M>) -> bool {
    match (request, reply) {
        (Put(asked, _), PutOk(answered)) | (Get(asked), GetOk(answered, _)) => asked == answered,
        _ => false,
    }
}

fn operation<M>(request: &Option<Msg<M>>, reply: Option<&Msg<M>>) -> (Op, Option<Output>) {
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

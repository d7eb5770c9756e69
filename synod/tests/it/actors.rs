//! stateright's actors run as nodes.
use std::borrow::Cow;

use synod::{
    actor::{ActorNode, Actors, Clients, register},
    prelude::*,
    stateright::actor::{
        Actor, Id, Out, model_timeout,
        register::RegisterMsg::{Get, GetOk, Put, PutOk},
    },
};

use crate::assert_says;

/// Keeps its own copy of a register, and tells no other server.
struct Copy;

impl Actor for Copy {
    type Msg = register::Msg<()>;
    type State = char;
    type Timer = ();
    type Random = ();
    type Storage = char;

    fn on_start(&self, _: Id, stored: &Option<char>, _: &mut Out<Self>) -> char {
        stored.unwrap_or_default()
    }

    fn on_msg(&self, _: Id, value: &mut Cow<'_, char>, client: Id, message: Self::Msg, out: &mut Out<Self>) {
        match message {
            Put(id, new) => {
                *value.to_mut() = new;
                out.save(new);
                out.send(client, PutOk(id));
            }
            Get(id) => out.send(client, GetOk(id, **value)),
            _ => {}
        }
    }
}

impl Actors for Copy {
    type Actor = Copy;
    const NAME: &'static str = "copies";
    const CLIENTS: Option<Clients<Self>> = register::clients();

    fn actor(_index: usize, _servers: usize) -> Copy {
        Copy
    }
}

#[test]
fn one_copy_is_linearizable() {
    Sweep::new::<ActorNode<Copy>>().nodes(1).check(0..10);

    let check = ModelCheck::<ActorNode<Copy>>::new(Budget { crashes: 1, requests: 2, ..Budget::default() });
    check.nodes(1).client([Some(Put(1, 'A')), Some(Get(2))]).check();
}

#[test]
fn a_client_that_moves_on_misses_its_write() {
    let sweep = Sweep::of::<ActorNode<Copy>>(crate::test("copies")).nodes(2).set("clients", 1);
    assert_says(&sweep.run(0..10).unwrap_err(), &["Linearizability violated", "in a cluster of 2"]);
}

/// After a timeout, rolls a die, and sends the number to the server with that index.
struct Gambler;

impl Actor for Gambler {
    type Msg = usize;
    type State = Option<usize>;
    type Timer = ();
    type Random = usize;
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Option<usize> {
        out.set_timer((), model_timeout());
        None
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<'_, Option<usize>>, (): &(), out: &mut Out<Self>) {
        out.choose_random("die", vec![0, 1, 2]);
    }

    fn on_random(&self, _: Id, _: &mut Cow<'_, Option<usize>>, number: &usize, out: &mut Out<Self>) {
        out.send(Id::from(*number), *number);
    }

    fn on_msg(&self, _: Id, heard: &mut Cow<'_, Option<usize>>, _: Id, number: usize, _: &mut Out<Self>) {
        *heard.to_mut() = Some(number);
    }
}

impl Actors for Gambler {
    type Actor = Gambler;
    const NAME: &'static str = "gambler";
    const CLIENTS: Option<Clients<Self>> = None;

    fn actor(_: usize, _: usize) -> Gambler {
        Gambler
    }
}

#[test]
fn timers_fire_every_choice_is_tried_and_an_unknown_id_is_refused() {
    let check = || ModelCheck::<ActorNode<Gambler>>::new(Budget { timers: 2, ..Budget::default() });
    let highest = check()
        .sometimes("the die shows 2", |cluster| cluster.nodes().any(|(_, node)| *node.state() == Some(2)));
    assert_eq!(highest.run(), Ok(None));
    assert_says(&check().nodes(2).run().unwrap_err(), &["which is neither a server nor a client"]);
}

//! Puts Synod's SWIM (`Ours`) and Foca's (`Theirs`) behind one trait, with the same settings and the same
//! encoding (postcard).
//!
//! In `Config`, `addresses` is the number of members and `k` the number of indirect probes. `lambda` scales
//! how often an update is retransmitted, and `alpha` scales the suspicion timeout.
use std::time::Duration;

use foca::{Foca, Identity, NoCustomBroadcast, Notification, PostcardCodec, Runtime};
use rand::{SeedableRng, rngs::SmallRng};
use synod_gossip::swim::{self, Config, Swim};
use synod_protocol::{Effect, Effects, Input, Node, NodeId, Time};

/// The packets that a step sends, and the timers that it sets.
pub struct Outputs<T> {
    pub packets: Vec<(u32, Vec<u8>)>,
    pub timers: Vec<(Duration, T)>,
}

impl<T> Default for Outputs<T> {
    fn default() -> Self {
        Outputs { packets: Vec::new(), timers: Vec::new() }
    }
}

pub trait Member {
    type Timer;
    /// Starts a member that lists all others.
    fn boot(id: u32, config: &Config, seed: u64, outputs: &mut Outputs<Self::Timer>) -> Self;
    fn on_packet(&mut self, from: u32, bytes: &[u8], outputs: &mut Outputs<Self::Timer>);
    fn on_timer(&mut self, timer: Self::Timer, outputs: &mut Outputs<Self::Timer>);
    /// Returns how many others the member lists.
    fn others(&self) -> usize;
}

pub struct Ours(Swim, Effects<Swim>);

impl Ours {
    /// No timer is cancelled here. The only one that a member cancels, `AckOverdue`, does nothing after the
    /// `Ack`.
    fn drain(&mut self, outputs: &mut Outputs<swim::Timer>) {
        for effect in self.1.drain() {
            match effect {
                Effect::Send(to, packet) => {
                    outputs.packets.push((to.0, postcard::to_vec(&packet).expect("it can be encoded")));
                }
                Effect::SetTimer(timer, after) => outputs.timers.push((after.start, timer)),
                _ => {}
            }
        }
    }
}

impl Member for Ours {
    type Timer = swim::Timer;

    fn boot(id: u32, config: &Config, seed: u64, outputs: &mut Outputs<swim::Timer>) -> Self {
        let mut effects = Effects::default();
        effects.seed_choices(seed);
        let mut member = Ours(effects.boot(Time::ZERO, NodeId(id), config, Default::default()), effects);
        member.drain(outputs);
        member
    }

    fn on_packet(&mut self, from: u32, bytes: &[u8], outputs: &mut Outputs<swim::Timer>) {
        let packet = postcard::from_bytes(bytes).expect("a member has encoded it");
        self.1.step(Time::ZERO, &mut self.0, &Input::Message(NodeId(from), packet));
        self.drain(outputs);
    }

    fn on_timer(&mut self, timer: swim::Timer, outputs: &mut Outputs<swim::Timer>) {
        self.1.step(Time::ZERO, &mut self.0, &Input::Timer(timer));
        self.drain(outputs);
    }

    fn others(&self) -> usize {
        self.0.view().listed as usize
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Id(u32);

impl Identity for Id {
    type Addr = u32;

    fn renew(&self) -> Option<Id> {
        None
    }

    fn addr(&self) -> u32 {
        self.0
    }

    fn win_addr_conflict(&self, _: &Id) -> bool {
        false
    }
}

impl Runtime<Id> for Outputs<foca::Timer<Id>> {
    fn notify(&mut self, _: Notification<'_, Id>) {}

    fn send_to(&mut self, to: Id, data: &[u8]) {
        self.packets.push((to.0, data.to_vec()));
    }

    fn submit_after(&mut self, timer: foca::Timer<Id>, after: Duration) {
        self.timers.push((after, timer));
    }
}

pub struct Theirs(Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast>);

impl Member for Theirs {
    type Timer = foca::Timer<Id>;

    /// Foca's optional gossip and announcements are off, as in SWIM (Das et al. 2002).
    fn boot(id: u32, config: &Config, seed: u64, outputs: &mut Outputs<Self::Timer>) -> Self {
        let others = config.addresses - 1;
        let transmissions = (config.lambda * (others.ilog2() + 1)) as u8;
        let settings = foca::Config {
            probe_period: config.period,
            probe_rtt: config.round_trip,
            num_indirect_probes: (config.k as usize).try_into().expect("k is above 0"),
            max_transmissions: transmissions.try_into().expect("lambda is above 0"),
            suspect_to_down_after: config.period * config.alpha * (others.ilog10() + 1),
            ..foca::Config::simple()
        };
        let mut foca = Foca::new(Id(id), settings, SmallRng::seed_from_u64(seed), PostcardCodec);
        let members =
            (1..=config.addresses).filter(|other| *other != id).map(|it| foca::Member::alive(Id(it)));
        foca.apply_many(members, false, outputs).expect("the members are new");
        Theirs(foca)
    }

    fn on_packet(&mut self, _: u32, bytes: &[u8], outputs: &mut Outputs<Self::Timer>) {
        self.0.handle_data(bytes, outputs).expect("a member has encoded it");
    }

    fn on_timer(&mut self, timer: Self::Timer, outputs: &mut Outputs<Self::Timer>) {
        self.0.handle_timer(timer, outputs).expect("timers fire in order");
    }

    fn others(&self) -> usize {
        self.0.num_members()
    }
}

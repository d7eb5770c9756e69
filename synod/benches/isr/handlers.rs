//! The handlers that the controller and the brokers share.
use crate::*;

impl Node for Server {
    type Config = Config;
    type Message = Msg;
    type Timer = Timer;
    type Request = Produce;
    type Response = i64;
    type Event = Never;
    type Record = Record;
    type Durable = Disk;
    type View = (Role, u64, usize, usize, usize);

    fn boot(id: NodeId, config: &Config, disk: Disk, out: &mut Out) -> Self {
        let mut it = Server {
            id,
            config: *config,
            state: Partition::default(),
            lives: BTreeMap::new(),
            fenced: BTreeSet::new(),
            life: (out.disk(), disk.boots + 1),
            rejoined: out.disk() == 0 || disk.rejoined,
            high_watermark: disk.checkpoint,
            truncating: false,
            epoch_start: 0,
            ends: BTreeMap::new(),
            parked: BTreeMap::new(),
            pending: None,
            purgatory: Vec::new(),
            disk: Stable::recovered(disk),
        };
        if id == CONTROLLER {
            let first =
                Partition { leader: Some(NodeId(2)), epoch: 1, version: 1, isr: it.brokers().collect() };
            (it.state, it.lives) =
                it.disk.decided.clone().unwrap_or((first, it.brokers().map(|it| (it, (0, 1))).collect()));
            it.brokers().for_each(|broker| arm(Timer::Session(broker), out));
        } else {
            it.disk.write(Record::Booted, out);
            it.on_timer(Timer::Tick, out);
        }
        it
    }

    fn on_request(&mut self, from: Caller, _: &Produce, out: &mut Out) {
        if !self.leads() {
            return out.redirect(from, self.state.leader);
        }
        let latest = self.disk.log.iter().rposition(|it| it.0.1 == from.client);
        let offset = match latest.map(|at| (at, self.disk.log[at].0.2)) {
            Some((_, number)) if number > from.number => return,
            Some((at, number)) if number == from.number => at,
            _ => {
                self.disk.write(
                    Record::Append(
                        vec![Entry(self.state.epoch, from.client, from.number)],
                        self.high_watermark,
                    ),
                    out,
                );
                for (follower, (epoch, offset)) in std::mem::take(&mut self.parked) {
                    self.serve(follower, epoch, offset, None, out);
                }
                self.end() - 1
            }
        };
        if !self.purgatory.contains(&(offset, from)) {
            self.purgatory.push((offset, from));
        }
        self.advance(out);
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Out) {
        match *message {
            Msg::Heartbeat { life } => self.on_heartbeat(from, life, out),
            Msg::AlterIsr { version, ref isr, joins } if version == self.state.version => {
                let is_current =
                    |broker, life| self.lives[&broker] == life || self.config.bug == StaleBrokerJoins;
                if joins
                    .is_none_or(|(broker, life)| !self.fenced.contains(&broker) && is_current(broker, life))
                {
                    self.state.isr = isr.clone();
                }
                // A refusal uses up the version too, so that no copy of the request succeeds later.
                self.state.version += 1;
                self.publish(out);
            }
            Msg::LeaderAndIsr { ref state, life }
                if life == self.life && state.version > self.state.version =>
            {
                self.on_state(state, out)
            }
            Msg::Fetch { epoch, offset, check, life } => self.on_fetch(from, epoch, offset, check, life, out),
            Msg::Records { epoch, offset, check, ref entries, high_watermark }
                if self.awaits(epoch, offset, check) =>
            {
                self.truncating = false;
                self.high_watermark = self.high_watermark.max(high_watermark.min(offset + entries.len()));
                if !entries.is_empty() {
                    self.disk.write(Record::Append(entries.clone(), self.high_watermark), out);
                }
                if !entries.is_empty() || check.is_some() {
                    self.fetch(out);
                }
            }
            Msg::Diverged { epoch, offset, check, common, end } if self.awaits(epoch, offset, check) => {
                if self.config.bug == TruncatesOnce {
                    self.truncating = false;
                    self.truncate(end, out);
                } else {
                    self.truncate(end.min(self.end_of(common).1), out);
                }
                self.fetch(out);
            }
            Msg::Synced { disk } if disk == self.life.0 => self.rejoined = true,
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match timer {
            Timer::Tick => {
                out.send(CONTROLLER, Msg::Heartbeat { life: self.life });
                self.fetch(out);
                self.alter(out);
                arm(timer, out);
            }
            Timer::Session(broker) => {
                let version = self.state.version;
                self.fenced.insert(broker);
                self.remove(broker, false);
                if version != self.state.version {
                    self.publish(out);
                }
            }
            Timer::Lag(follower) => {
                if self.pending.is_none()
                    && self.state.isr.contains(&follower)
                    && self.state.isr.len() > self.config.min_isr
                {
                    self.pending = Some((&self.state.isr - &[follower].into(), None));
                    self.alter(out);
                }
                arm(timer, out);
            }
        }
    }

    fn view(&self) -> Self::View {
        let role = if self.id == CONTROLLER {
            Role::Controller
        } else if self.leads() {
            Role::Leader
        } else {
            Role::Follower
        };
        (role, self.state.epoch, self.end(), self.high_watermark, self.state.isr.len())
    }
}

//! The controller n1, which fences silent brokers, elects leaders, and owns the set of in-sync replicas.
use crate::*;

impl Server {
    pub(crate) fn brokers(&self) -> impl Iterator<Item = NodeId> + use<> {
        (2..=self.config.nodes).map(NodeId)
    }

    pub(crate) fn tell(&self, broker: NodeId, out: &mut Out) {
        out.send(broker, Msg::LeaderAndIsr { state: self.state.clone(), life: self.lives[&broker] });
    }

    pub(crate) fn remove(&mut self, broker: NodeId, is_empty: bool) {
        if (is_empty || self.state.isr.len() > self.config.min_isr) && self.state.isr.remove(&broker) {
            self.state.version += 1;
        }
        if self.state.leader == Some(broker) {
            self.elect();
        }
    }

    pub(crate) fn candidate(&self) -> Option<NodeId> {
        self.state.isr.difference(&self.fenced).next().copied()
    }

    pub(crate) fn elect(&mut self) {
        self.state.leader = self.candidate();
        self.state.epoch += 1;
        self.state.version += 1;
    }

    pub(crate) fn publish(&mut self, out: &mut Out) {
        self.disk.write(Record::Decided(self.state.clone(), self.lives.clone()), out);
        self.brokers().filter(|it| !self.fenced.contains(it)).for_each(|it| self.tell(it, out));
    }

    pub(crate) fn on_heartbeat(&mut self, from: NodeId, life: Life, out: &mut Out) {
        let (known, version) = (self.lives[&from], self.state.version);
        if life < known {
            return;
        }
        self.fenced.remove(&from);
        arm(Timer::Session(from), out);
        if life > known {
            self.lives.insert(from, life);
            self.remove(from, life.0 > known.0);
        }
        if self.state.leader.is_none() && self.candidate().is_some() {
            self.elect();
        }
        if life > known || version != self.state.version { self.publish(out) } else { self.tell(from, out) }
    }
}

//! All that Synod needs beside the node.
use crate::*;

pub(crate) struct Isr;

impl Algorithm for Isr {
    type Node = Server;
    const NAME: &'static str = "isr";
    const MIN_NODES: u32 = 3;

    fn config(nodes: u32) -> Config {
        Config { nodes, min_isr: 1, batch: 64, bug: Right }
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { nodes, ..*config }
    }
}

/// Each broker that the controller may elect has all that any broker holds to be committed.
fn committed_is_in_the_isr(nodes: Nodes<'_, Server>) -> Result<(), String> {
    let Some(controller) = nodes.get(CONTROLLER) else { return Ok(()) };
    let Some((holder, best)) =
        nodes.iter().max_by_key(|(_, it)| it.high_watermark).filter(|(_, it)| it.high_watermark > 0)
    else {
        return Ok(());
    };
    for (id, it) in nodes.iter() {
        let is_member = controller.state.isr.contains(&id) && controller.lives[&id].0 == it.life.0;
        let end = if is_member { best.high_watermark } else { it.high_watermark };
        if end > 0 && it.disk.log.get(end - 1) != best.disk.log.get(end - 1) {
            return Err(format!("{id} lacks some of the first {end} records, which {holder} has committed"));
        }
    }
    Ok(())
}

impl Simulated for Isr {
    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn request(_: ClientId, _: u64, _: &mut Draws) -> Produce {
        Produce
    }

    fn promise() -> Promise<Server> {
        Promise::<Server>::linearizable(|_, offset| {
            (Op::FetchAdd(1), offset.map(|it| Some((*it).into()).into()))
        })
    }

    fn invariants() -> Box<dyn Invariants<Server>> {
        invariant("Strong ISR", committed_is_in_the_isr)
    }

    fn losing_disks(config: Config) -> Config {
        Config { min_isr: 2, ..config }
    }

    fn tolerance(_: u32) -> Tolerance {
        Tolerance { keep_disks: [CONTROLLER].into(), ..Tolerance::default() }
    }

    fn needed(config: &Config) -> Option<u32> {
        Some(if config.min_isr == 1 { config.nodes } else { (config.nodes - 1).max(3) })
    }

    fn must_restart(node: NodeId) -> bool {
        node == CONTROLLER
    }

    fn has_rejoined(node: &Server) -> bool {
        node.rejoined
    }
}

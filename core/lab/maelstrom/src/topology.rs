//! The neighbours that the broadcast workload suggests to each node. The network itself connects all nodes.
use clap::ValueEnum;
use serde_json::{Map, Value};

/// The shape of the suggested network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Topology {
    /// Rows of a square
    Grid,
    /// One row
    Line,
    /// Every node beside every other
    Total,
    /// A tree with two children for each node
    #[value(alias = "tree")]
    Tree2,
    /// A tree with three children for each node
    Tree3,
    /// A tree with four children for each node
    Tree4,
}

impl Topology {
    /// Returns the map from each node to its neighbours.
    pub fn of(self, nodes: &[String]) -> Value {
        let side = (1..).find(|side| side * side >= nodes.len()).unwrap_or(1);
        let are_neighbours = |low: usize, high: usize| match self {
            Topology::Grid => high - low == side || high - low == 1 && !high.is_multiple_of(side),
            Topology::Line => high - low == 1,
            Topology::Total => true,
            Topology::Tree2 => (high - 1) / 2 == low,
            Topology::Tree3 => (high - 1) / 3 == low,
            Topology::Tree4 => (high - 1) / 4 == low,
        };
        let mut map = Map::new();
        for (a, name) in nodes.iter().enumerate() {
            let others = (0..nodes.len()).filter(|&b| a != b && are_neighbours(a.min(b), a.max(b)));
            map.insert(name.clone(), others.map(|b| nodes[b].as_str()).collect());
        }
        map.into()
    }
}

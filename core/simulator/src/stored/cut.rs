//! A [`Cut`] is a network partition with the directed links that it cuts. Replay files store the partition as
//! text.
use serde::{Deserialize, Serialize};
use synod_protocol::fault::Partition;
use synod_protocol::{NodeId, stored};

use crate::partition::Cut;

/// A [`Cut`] as replay files store it.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredCut {
    links: Vec<(NodeId, NodeId)>,
    #[serde(rename = "story")]
    text: String,
    is_one_way: bool,
}

impl From<Cut> for StoredCut {
    fn from(cut: Cut) -> StoredCut {
        StoredCut {
            is_one_way: cut.is_one_way(),
            text: stored::partition_text(&cut.partition),
            links: cut.links,
        }
    }
}

impl From<StoredCut> for Cut {
    fn from(StoredCut { links, text, is_one_way }: StoredCut) -> Cut {
        let stored = stored::parse_partition(&text, stored::Members::default());
        Cut { partition: stored.unwrap_or_else(|| guess_partition(&links, is_one_way)), links }
    }
}

/// Guesses the sides of a cut whose text was edited by hand. Only reports show them; the links decide what is
/// cut.
fn guess_partition(links: &[(NodeId, NodeId)], is_one_way: bool) -> Partition {
    // The sides are the nodes that cannot reach the first link's receiver, and those that its sender cannot
    // reach.
    let from =
        links.iter().filter(|(_, receiver)| *receiver == links[0].1).map(|(sender, _)| *sender).collect();
    let to =
        links.iter().filter(|(sender, _)| *sender == links[0].0).map(|(_, receiver)| *receiver).collect();
    if is_one_way {
        Partition::OneWay { from, to }
    } else {
        Partition::TwoWay { sides: [from, to], bridge: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::partition::directed;

    #[test]
    fn a_stored_cut_may_have_any_text() {
        let cut = directed(&[NodeId(1)], &[NodeId(2), NodeId(3)]);
        let edited = StoredCut { text: "my cut".to_owned(), ..cut.clone().into() };
        assert_eq!(Cut::from(edited), cut);
    }
}

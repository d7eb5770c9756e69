//! A disk may write the votes of an acceptor apart from the rest.
use synod_kv::Store;
use synod_paxos::{
    Ballot,
    multi::{Acceptor, Record, Slot, Value},
};
use synod_protocol::{Durable, NodeId};

#[test]
fn the_records_of_a_split_acceptor_lead_back_to_it() {
    let ballot = |round| Ballot { round, proposer: NodeId(1) };
    let mut acceptor = Acceptor::<Store>::default();
    // The votes have a hole, and those of the later ballot stand between those of the earlier one.
    for (round, first, count) in [(1, 1, 600), (1, 700, 5), (2, 10, 3)] {
        let values = vec![Value::NoOp; count].into();
        acceptor.apply(&Record::Voted { ballot: ballot(round), first: Slot(first), values, chosen: Slot(9) });
    }
    acceptor.apply(&Record::Promised(ballot(3)));

    let (mut first, records) = acceptor.split().expect("it has many votes");
    assert_eq!((first.votes.len(), records.len()), (0, 7));
    for record in &records {
        first.apply(record);
    }
    assert_eq!(first, acceptor);
}

//! Each value has the encoded form, and reads back as it was written.
use alloc::sync::Arc;
use core::time::Duration;

use synod_protocol::{
    DiskId, Durable, NodeId,
    round::{Round, Terms},
};

use crate::{
    AppendEntries, Body, Index, LastLog, Members, Outcome, Persistent, RaftMessage, Record, Term,
    lease::{PledgeId, StoredPledge},
    rpc::{Candidacy, Rpc},
};

const LAST: LastLog = LastLog { last_log_term: Term(2), last_log_index: Index(7) };

#[track_caller]
fn check(built: Body<u8>, encoded: Body<u8>, decoded: Rpc<'_, u8>) {
    assert_eq!(built, encoded);
    assert_eq!(RaftMessage { term: Term(3), body: built }.decode(), decoded);
}

#[test]
fn five_forms_of_a_vote_request_decode_to_two() {
    let last_log = LAST;
    for (campaign, encoded) in
        [(1, Body::PreVote(last_log)), (2, Body::PreVoteAgain { campaign: 2, last_log })]
    {
        check(Body::pre_vote(campaign, last_log), encoded, Rpc::PreVote { campaign, last_log });
    }
    for (disk, is_successor, encoded) in [
        (0, false, Body::RequestVote(last_log)),
        (0, true, Body::RequestVoteAsSuccessor(last_log)),
        (1, false, Body::RequestVoteWithDisk { disk: 1, last_log, is_successor: false }),
        (2, true, Body::RequestVoteWithDisk { disk: 2, last_log, is_successor: true }),
    ] {
        let candidacy = Candidacy { disk, is_successor };
        check(Body::request_vote(last_log, candidacy), encoded, Rpc::RequestVote { last_log, candidacy });
    }
}

#[test]
fn a_vote_keeps_its_campaign_or_its_disk() {
    for granted in [false, true] {
        for (campaign, encoded) in
            [(1, Body::PreVoteReply { granted }), (2, Body::PreVoteAgainReply { campaign: 2, granted })]
        {
            check(Body::pre_vote_reply(campaign, granted), encoded, Rpc::PreVoteReply { campaign, granted });
        }
        for (disk, encoded) in [
            (0, Body::RequestVoteReply { granted }),
            (1, Body::RequestVoteWithDiskReply { disk: 1, granted }),
        ] {
            check(Body::vote_reply(disk, granted), encoded, Rpc::RequestVoteReply { disk, granted });
        }
    }
}

#[test]
fn a_round_keeps_the_terms_of_its_lease() {
    let (committed, outcome) = (LAST, Outcome::StaleTerm);
    for (lease, bits) in [
        (None, 5),
        (Some(Terms::Asked { drift_ppm: 1 }), 0x4000_0400_0000_0005),
        (Some(Terms::Granted(Duration::from_micros(200))), 0x8000_0800_0000_0005),
    ] {
        let round = Round { number: 5, lease };
        check(
            Body::heartbeat(committed, round),
            Body::Heartbeat { committed, round: bits },
            Rpc::Heartbeat { committed, round },
        );

        check(
            Body::heartbeat_reply(round),
            Body::HeartbeatReply { round: bits },
            Rpc::HeartbeatReply { round },
        );

        check(
            Body::append_reply(round, outcome),
            Body::AppendEntriesReply { round: bits, outcome },
            Rpc::AppendEntriesReply { round, outcome },
        );

        let append = &AppendEntries {
            prev_log_index: Index(7),
            prev_log_term: Term(2),
            entries: Arc::default(),
            leader_commit: Index(4),
            round: bits,
        };
        check(
            Body::append_entries(Index(7), Term(2), Arc::default(), Index(4), round),
            Body::AppendEntries(append.clone()),
            Rpc::AppendEntries { append, round },
        );
    }
}

#[test]
fn a_disk_keeps_its_nonce() {
    let floor = Index(9);
    for (disk, bits) in [(DiskId::new(2), 2), (DiskId::new(2).with_nonce(7), 0x2_0000_0007)] {
        check(Body::join(disk), Body::Join { disk: bits }, Rpc::Join { disk });
        check(Body::admit(disk, floor), Body::Admit { disk: bits, floor }, Rpc::Admit { disk, floor });
        let members = Members::new(&[NodeId(1)], &[]).with_disk(NodeId(1), disk);
        let json = serde_json::to_string(&members).unwrap();
        assert_eq!(serde_json::from_str::<Members>(&json).unwrap(), members);
    }
}

#[test]
fn only_its_term_tells_a_stored_pledge_from_a_stored_log() {
    let (pledge, index) = (PledgeId::new(DiskId::new(2), 7), Index(0x2_0000_0007));
    let message = RaftMessage::pledge_stored(pledge);
    assert_eq!(message.decode(), Rpc::PledgeStored(pledge));
    check(message.body, Body::Stored { index }, Rpc::LogStored { index });
}

#[test]
fn a_pledge_survives_as_a_record_and_in_a_checkpoint() {
    let pledge = StoredPledge { length: Duration::from_millis(150), version: 3 };
    let mut state = Persistent::<u8>::default();
    state.apply(&Record::pledge(pledge));
    assert_eq!(state.log.pledge(), pledge);
    let json = serde_json::to_string(&state).unwrap();
    assert_eq!(serde_json::from_str::<Persistent<u8>>(&json).unwrap(), state);
}

//! Tests of `Board::news_in` and `Board::joins_alike`: the new part of a state or a delta has the effect of
//! the whole.
use synod_crdt::{
    Document, ProcessId,
    board::{Board, Change},
};

use crate::trial::joined;

pub(crate) const CHANGES: [Change; 11] = [
    Change::Vote(1),
    Change::Tag { topic: 1, tag: 1 },
    Change::Tag { topic: 2, tag: 1 },
    Change::Name(1),
    Change::Type { at: 0, letter: 'a' },
    Change::Type { at: 255, letter: 'b' },
    Change::Move { folder: 1, into: 2 },
    Change::Untag { topic: 1, tag: 1 },
    Change::RemoveTopic(2),
    Change::Delete { at: 0 },
    Change::Move { folder: 2, into: 1 },
];

/// Each state and each delta of two replicas that take turns with the changes. One hears of the other after
/// the fifth.
fn boards() -> Vec<Board> {
    let mut replicas = [Board::default(), Board::default()];
    let mut boards = vec![Board::default()];
    for (turn, change) in CHANGES.iter().enumerate() {
        if turn == 5 {
            replicas[1] = joined(&replicas[1], &replicas[0]);
        }
        let at = turn % 2;
        boards.push(replicas[at].carry_out(ProcessId(at as u64), change).expect("a change that can be made"));
        boards.push(replicas[at].clone());
    }
    boards
}

#[test]
fn the_news_in_a_part_have_its_effect() {
    let boards = boards();
    for board in &boards {
        for part in &boards {
            assert!(board.joins_alike(&board.news_in(part), part), "{board:?} misses something of {part:?}");
        }
    }
}

#[test]
fn two_parts_join_alike_exactly_if_they_give_the_same_board() {
    let boards = boards();
    for board in &boards {
        let parts: Vec<_> = boards.iter().map(|part| (part, joined(board, part))).collect();
        for (at, (one, with_one)) in parts.iter().enumerate() {
            for (other, with_other) in &parts[..at] {
                assert_eq!(
                    board.joins_alike(one, other),
                    with_one == with_other,
                    "{board:?}, {one:?}, {other:?}"
                );
            }
        }
    }
}

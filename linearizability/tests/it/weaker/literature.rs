//! Textbook examples of the consistency models, each with the models that it violates.
use insta::assert_snapshot;
use synod_linearizability::{
    Consistency::{self, *},
    History, Op, Operation, Options, Output, check_consistency,
    consistency::Judgement,
};

use super::satisfies;

/// `1: x=1; 2: x?1`: client 1 writes 1 to x, and then client 2 reads it; `?-` reads nothing. Each operation
/// ends before the next one begins.
fn history(text: &str) -> History {
    let operations = text.split(';').zip((0..).step_by(10)).map(|(operation, time)| {
        let (client, what) = operation.trim().split_once(": ").expect("client: operation");
        let value = |text: &str| text.parse::<i64>().expect("a number");
        let (key, op, output) = match what.split_once('=') {
            Some((key, written)) => (key, Op::Put(value(written).into()), Output::Null),
            None => match what.split_once('?').expect("a read") {
                (key, "-") => (key, Op::Get, Output::Null),
                (key, seen) => (key, Op::Get, Output::Value(value(seen).into())),
            },
        };
        let client = client.parse().expect("a number");
        Operation::called(client, time, op).on(key).returned(time + 5, output)
    });
    History::new(operations).expect("a history")
}

/// Exactly these models are violated.
fn violates(text: &str, violated: &[Consistency]) {
    let history = history(text);
    for model in Consistency::ALL {
        assert_eq!(satisfies(&history, model), Some(!violated.contains(&model)), "{model}: {text}");
    }
}

fn reason(text: &str, model: Consistency) -> String {
    match check_consistency(&history(text), model, &Options::default()) {
        Judgement::Violated(contradiction) => contradiction.reason,
        other => panic!("{model}: {other:?}"),
    }
}

/// Both clients miss the other's write, as with the store buffers of processors: each object by itself is in
/// order, the two together are not (Lamport 1979).
#[test]
fn store_buffering_is_not_sequential() {
    violates("1: x=1; 2: y=1; 1: y?-; 2: x?-", &[Linearizable, Sequential]);
    violates("1: x=1; 1: x?1; 2: y=1; 2: y?1; 1: y?-; 2: x?-", &[Linearizable, Sequential]);
}

/// Another client sees a write late, which is allowed because real time does not count.
#[test]
fn a_stale_read_is_sequential() {
    violates("1: x=1; 1: x=2; 2: x?1", &[Linearizable]);
    violates("1: x=1; 2: x?-; 2: x?1", &[Linearizable]);
}

/// Message passing: a client that sees the flag sees the data.
#[test]
fn message_passing_is_kept_by_monotonic_writes() {
    violates("1: x=1; 1: y=1; 2: y?1; 2: x?-", &[Linearizable, Sequential, Causal, MonotonicWrites]);
}

/// Two readers see two independent writes in different orders: causal and not sequential.
#[test]
fn independent_reads_of_independent_writes_are_causal() {
    violates("1: x=1; 2: y=1; 3: x?1; 3: y?-; 4: y?1; 4: x?-", &[Linearizable, Sequential]);
}

/// Two readers see two writes of one key in different orders. Causal memory without convergence would allow
/// it (Ahamad et al. 1995); with one order of all writes each reader's second read is older than its first.
#[test]
fn writes_of_one_key_have_one_order() {
    let text = "1: x=1; 2: x=2; 3: x?1; 3: x?2; 4: x?2; 4: x?1";
    violates(text, &[Linearizable, Sequential, Causal, MonotonicReads]);
}

/// Write-to-read causality: the reply is seen, what it replies to is not.
#[test]
fn a_reply_without_its_question_is_not_causal() {
    let text = "1: x=1; 2: x?1; 2: y=1; 3: y?1; 3: x?-";
    violates(text, &[Linearizable, Sequential, Causal, WritesFollowReads]);
    let text = "1: x=1; 2: x?1; 2: y=1; 3: y?1; 3: z=1; 4: z?1; 4: x?-";
    violates(text, &[Linearizable, Sequential, Causal, WritesFollowReads]);
}

#[test]
fn a_client_sees_its_own_writes() {
    violates("1: x=1; 1: x?-", &[Linearizable, Sequential, Causal, ReadYourWrites]);
    violates("1: x=1; 1: x=2; 1: x?1", &[Linearizable, Sequential, Causal, ReadYourWrites]);
    // Another client may have written in between, …
    violates("2: x=2; 1: x=1; 1: x?2", &[Linearizable]);
    // … but not both after the other.
    violates("1: x=1; 1: x?2; 2: x=2; 2: x?1", &[Linearizable, Sequential, Causal, ReadYourWrites]);
}

#[test]
fn a_client_does_not_go_back() {
    violates("1: x=1; 2: x?1; 2: x?-", &[Linearizable, Sequential, Causal, MonotonicReads]);
    violates("1: x=1; 1: x=2; 2: x?2; 2: x?1", &[Linearizable, Sequential, Causal, MonotonicReads]);
}

/// The four together are less than causal consistency: here a client's own write leads to what another one
/// sees.
#[test]
fn the_session_guarantees_together_are_not_causal() {
    // 1 writes x and y; 2 sees y and writes z; 3 sees z, and not x.
    violates("1: x=1; 1: y=1; 2: y?1; 2: z=1; 3: z?1; 3: x?-", &[Linearizable, Sequential, Causal]);
}

/// What is read before it is written, or never, keeps no model.
#[test]
fn nobody_sees_the_future() {
    violates("1: x?1", &Consistency::ALL);
    violates("1: x?1; 1: x=1", &Consistency::ALL);
    violates("1: x?1; 1: y=1; 2: y?1; 2: x=1", &Consistency::ALL);
}

#[test]
fn reasons_name_the_operations() {
    assert_eq!(
        reason("3: z=7; 1: x=1; 1: x?-", ReadYourWrites),
        "line 3: client 1: get of \"x\" → null [20, 25] missed the write of line 2 (one client called line 2 and \
         then line 3) and found the initial value"
    );
    assert_eq!(
        reason("1: x=1; 1: x=2; 2: x?2; 2: x?1", MonotonicReads),
        "line 4: client 2: get of \"x\" → 1 [30, 35] missed the write of line 2 (line 2 happens before line 4 through line 3) \
         and found the older value of line 1 (line 1 comes before line 2 in the order of client 1)"
    );
    assert_eq!(
        reason("1: x=1; 2: x?1; 2: y=1; 3: y?1; 3: x?-", WritesFollowReads),
        "line 5: client 3: get of \"x\" → null [40, 45] missed the write of line 1 (line 1 happens before line 5 through \
         line 2, line 3, line 4) and found the initial value"
    );
    assert_eq!(
        reason("1: x?1; 1: x=1", Causal),
        "a value was read before it was written: line 1 read what line 2 wrote; line 1 comes before line 2 in the \
         order of client 1"
    );
    assert_eq!(
        reason("1: x?4", MonotonicWrites),
        "line 1: client 1: get of \"x\" → 4 [0, 5] read a value that was never written"
    );
}

/// If 1 were written to x before 2, then both reads of 1 would come before it, and 3 and 4 would each have to
/// be written to y before the other. Nothing of this follows until the search guesses.
const ONE_AFTER_TWO: &str = "1: y=4; 1: x?1; 2: x=2; 2: y?3; 3: y=3; 3: x?1; 4: x?2; 4: y?4; 5: x=1";

/// The same on z with 1 and 2 exchanged.
const TWO_AFTER_ONE: &str = "6: z=4; 6: x?2; 7: x?1; 7: z?3; 8: z=3; 8: x?2; 9: x?1; 9: z?4";

#[test]
fn wrong_guesses_are_taken_back() {
    // The search first tries writes with many successors, so these make it try `x=1` too early.
    let misleading = format!("{ONE_AFTER_TWO}; 5: a=1; 5: b=1; 5: c=1; 5: d=1; 5: e=1");
    for text in [ONE_AFTER_TWO, &misleading] {
        assert_eq!(satisfies(&history(text), Sequential), Some(true), "{text}");
    }
    let both = history(&format!("{ONE_AFTER_TWO}; {TWO_AFTER_ONE}"));
    assert_eq!(satisfies(&both, Sequential), Some(false));
    assert_eq!(satisfies(&both, Causal), Some(true));
}

/// The checker reports an ambiguous read, and does not guess.
#[test]
fn models_that_need_reads_from_say_when_it_is_not_known() {
    let judge = |history: &History, model| check_consistency(history, model, &Options::default());
    let not_applicable = |judgement: Judgement| match judgement {
        Judgement::NotApplicable(reason) => reason,
        other => panic!("{other:?}"),
    };

    let queue = History::new([Operation::called(1, 0, Op::Enq(1.into())).returned(1, Output::Null)]).unwrap();
    assert_snapshot!(not_applicable(judge(&queue, Causal)), @"a history does not show which writes an operation on a queue saw; this model applies only to registers and stores");
    assert!(judge(&queue, Sequential).holds());

    let twice = history("1: x=1; 2: x=1; 3: x?1");
    assert_snapshot!(not_applicable(judge(&twice, Causal)), @r#"line 3: client 3: get of "x" → 1 [20, 25] names a value that was written more than once, and may have seen any of those writes; the other operations show no violation"#);

    // Whichever of the two it saw, it missed its own write.
    let twice = history("1: x=1; 2: x=1; 3: x?1; 3: y=1; 3: y?-");
    assert!(matches!(judge(&twice, ReadYourWrites), Judgement::Violated(_)));

    let failed = Operation::called(1, 0, Op::cas(1, 2)).returned(1, Output::Bool(false));
    assert_snapshot!(not_applicable(judge(&History::new([failed]).unwrap(), Causal)), @"line 1: client 1: cas(1, 2) → false [0, 1] saw a value that the history does not record; the other operations show no violation");

    let append = Operation::called(1, 0, Op::Append("a".into())).on("x").returned(1, Output::Null);
    let get = Operation::called(1, 2, Op::Get).on("x").returned(3, Output::Value("a".into()));
    assert_snapshot!(not_applicable(judge(&History::new([append, get]).unwrap(), Causal)), @r#"line 1: client 1: append("a") of "x" → null [0, 1] accesses a string that several operations wrote; the other operations show no violation"#);
}

#[test]
fn names_are_read_as_they_are_written() {
    for model in Consistency::ALL {
        assert_eq!(model.to_string().parse(), Ok(model));
    }
    let error = "strong".parse::<Consistency>().unwrap_err().to_string();
    assert_snapshot!(error, @"unknown consistency model `strong`; choose one of linearizable, sequential, causal, read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads");
}

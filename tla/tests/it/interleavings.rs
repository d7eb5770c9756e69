//! Tests of the search through several logs. The oracle validates each interleaving as one ordered log.
use synod_tla::{LogOptions, Status};

use crate::logs::{Spec, spec};

/// Each action takes a node and a number. `x` has an entry for each node, and `y` is shared.
const SETS: (&str, &[&str]) = (
    "{}",
    &[
        r"y' = y \cup {[to |-> k, v |-> x[n]]} /\ UNCHANGED x",
        r"y' = {[to |-> t, v |-> k] : t \in 0..1} \cup y /\ UNCHANGED x",
        r"\E m \in y : m.to = k /\ y' = y \ {m} /\ Set(n, m.v)",
        r"\E m \in y : m.v = k /\ y' = (y \ {m}) \cup {[to |-> m.to, v |-> 1 - k]} /\ UNCHANGED x",
        r"\E m \in y : m.to = k /\ Set(n, m.v) /\ UNCHANGED y",
        r"[to |-> k, v |-> x[n]] \in y /\ UNCHANGED <<x, y>>",
        r"\E v \in 0..1 : [to |-> k, v |-> v] \in y /\ Set(n, v) /\ UNCHANGED y",
        r"UNCHANGED y /\ (Set(n, 0) \/ ((\E m \in y : m.to = k) /\ Set(n, 1)))",
        r"y' = y \ {[to |-> k, v |-> 0]} /\ UNCHANGED x",
        r"(~\E m \in y : m.to = k) /\ UNCHANGED <<x, y>>",
        r"y' = {} /\ Set(n, k)",
    ],
);
const QUEUES: (&str, &[&str]) = (
    r"[k \in 0..1 |-> <<>>]",
    &[
        r"Len(y[k]) < 2 /\ y' = [y EXCEPT ![k] = Append(@, x[n])] /\ UNCHANGED x",
        r"y[k] # <<>> /\ y' = [y EXCEPT ![k] = Tail(@)] /\ Set(n, Head(y[k]))",
        r"\E q \in 0..1 : Len(y[q]) > 0 /\ y' = [y EXCEPT ![q] = Tail(y[q])] /\ Set(n, q)",
        r"y[k] = <<>> /\ UNCHANGED <<x, y>>",
        r"y[0] # <<>> /\ Head(y[0]) = k /\ UNCHANGED <<x, y>>",
        r"y' = [y EXCEPT ![0] = Append(@, k)] /\ UNCHANGED x",
        r"y' = [y EXCEPT ![k] = Append(@, n % 2)] /\ UNCHANGED x",
    ],
);
const INBOXES: (&str, &[&str]) = (
    r"[n \in 0..2 |-> <<>>]",
    &[
        r"Len(y[0]) < 3 /\ y' = [y EXCEPT ![0] = Append(@, n % 2)] /\ UNCHANGED x",
        r"Set(n, k) /\ x[n] > k /\ y' = [t \in 0..2 |-> IF t = n THEN y[t] ELSE Append(y[t], k)]",
        r"y[n] # <<>> /\ Head(y[n]) = k /\ y' = [y EXCEPT ![n] = Tail(@)] /\ UNCHANGED x",
        r"y[n] # <<>> /\ y' = [y EXCEPT ![n] = IF Head(@) = k THEN Tail(@) ELSE @] /\ UNCHANGED x",
        r"y[n] # <<>> /\ Head(y[n]) = k /\ UNCHANGED <<x, y>>",
        r"y' = [t \in 0..2 |-> Append(y[t], k)] /\ UNCHANGED x",
        r"y' = [y EXCEPT ![0] = Append(@, k)] /\ UNCHANGED x",
        r"y[n] # <<>> /\ k = Head(y[n]) /\ x' = x /\ y' = [t \in 0..2 |-> IF t = n THEN Tail(y[t]) ELSE Append(y[t], k)]",
    ],
);
const REGISTERS: (&str, &[&str]) = (
    "0",
    &[
        r"y' = k /\ UNCHANGED x",
        r"y = k /\ y' = 1 - k /\ UNCHANGED x",
        r"Set(n, y) /\ UNCHANGED y",
        r"Set(n, 1 - x[k]) /\ UNCHANGED y",
        r"Set(y, k) /\ UNCHANGED y",
        r"y' \in 0..k /\ Set(n, y')",
        r"Set(k, 1) /\ UNCHANGED <<x, y>>",
    ],
);

struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % bound
    }
}

/// Returns a spec with the actions `A0` to `A3`, and its text.
fn random_spec(random: &mut Random) -> (Spec, String) {
    let (initial, actions) = [SETS, SETS, QUEUES, INBOXES, REGISTERS][random.below(5)];
    let mut text =
        format!(r"Init == x = [n \in 0..2 |-> n % 2] /\ y = {initial} Set(n, v) == x' = [x EXCEPT ![n] = v]");
    // `A0` is usually a sender. `A3` may be unlogged, so it is one of the first actions, which reach only a
    // few states.
    for (index, choices) in [2, actions.len(), actions.len(), 5].into_iter().enumerate() {
        text += &format!("\nA{index}(n, k) == {}", actions[random.below(choices)]);
    }
    text += r" Next == \E n \in 0..2, k \in 0..1 : A0(n, k) \/ A1(n, k) \/ A2(n, k) \/ A3(n, k) Safe == x[0] + x[1] < 2";

    let cfg = if random.below(5) == 0 { "INVARIANT Safe" } else { "" };
    let unlogged = (random.below(4) == 0).then_some("A3");
    let options = LogOptions::default().partial(true).unlogged(unlogged);
    (spec(&text, cfg).with(options), format!("{text} {cfg} {unlogged:?}"))
}

fn random_line(random: &mut Random, node: usize) -> String {
    let argument = [r#","k":0"#, r#","k":0"#, r#","k":1"#, ""][random.below(4)];
    let state = match random.below(5) {
        value @ 0..2 => format!(r#","x.{node}":{value}"#),
        _ => String::new(),
    };
    format!("{{\"action\":\"A{}\",\"n\":{node}{argument}{state}}}\n", random.below(4))
}

/// Returns the verdict on whether some behaviour fits, even if another one leaves the invariant undecided.
fn status(spec: &Spec, logs: &[impl AsRef<[u8]>]) -> Status {
    match spec.validate(logs).unwrap().status {
        Status::NotChecked(why) if why.starts_with("the steps fit, but Safe") => Status::Holds,
        status => status,
    }
}

/// Returns the logs of a real run, half of the time with one more line that need not fit.
fn random_logs(random: &mut Random, spec: &Spec) -> [Vec<String>; 3] {
    let mut logs = [const { Vec::new() }; 3];
    let mut run = String::new();
    for _ in 0..12 {
        // The search tries the first log first, so a run that begins with the last makes it backtrack.
        let node = if run.is_empty() { 2 } else { random.below(3) };
        let line = random_line(random, node);
        if run.lines().count() < 6 && status(spec, &[run.clone() + &line]) == Status::Holds {
            run += &line;
            logs[node].push(line);
        }
    }

    if run.is_empty() || random.below(2) == 0 {
        let node = random.below(3);
        logs[node].insert(random.below(logs[node].len() + 1), random_line(random, node));
    }
    logs
}

/// Tries all interleavings that begin with `prefix`, except those whose beginning is rejected.
fn some_order_fits(spec: &Spec, prefix: &str, logs: &[&[String]]) -> bool {
    for (index, lines) in logs.iter().enumerate() {
        let Some((line, rest)) = lines.split_first() else { continue };
        let longer = format!("{prefix}{line}");
        let mut logs = logs.to_vec();
        logs[index] = rest;
        if status(spec, &[&longer]) == Status::Holds && some_order_fits(spec, &longer, &logs) {
            return true;
        }
    }
    logs.iter().all(|lines| lines.is_empty())
}

fn compare_with_all_interleavings(seeds: std::ops::Range<u64>) {
    let mut counts = [0, 0];
    for seed in seeds {
        let mut random = Random(seed);
        let (spec, text) = random_spec(&mut random);
        let logs = random_logs(&mut random, &spec);

        let fits = some_order_fits(&spec, "", &logs.each_ref().map(Vec::as_slice));
        let logs = logs.map(|lines| lines.concat());
        let expected = if fits { Status::Holds } else { Status::Violated };
        assert_eq!(status(&spec, &logs), expected, "seed {seed}\n{text}\n{}", logs.join("\n"));
        counts[usize::from(fits)] += 1;

        // A tiny limit makes the later strategies and the relaxed specs decide.
        let options = spec.options.clone().max_states(2);
        let status = status(&spec.with(options), &logs);
        assert!(
            status == expected || matches!(status, Status::NotChecked(_)),
            "seed {seed} with a tiny limit"
        );
    }
    assert!(!counts.contains(&0), "one verdict is missing: {counts:?}");
}

#[test]
fn the_search_agrees_with_all_interleavings() {
    compare_with_all_interleavings(0..6);
}

#[test]
#[ignore = "slow"]
fn the_search_agrees_with_all_interleavings_of_many_logs() {
    compare_with_all_interleavings(6..150);
}

fn network(cfg: &str) -> Spec {
    let definitions = r"Init == x = [n \in 0..4 |-> 0] /\ y = {}
        Send(n) == x' = [x EXCEPT ![n] = @ + 1] /\ y' = y \cup {[from |-> n, seq |-> x[n] + 1, text |-> 7]}
        Take(n, m) == m.from # n /\ y' = y \ {m} /\ UNCHANGED x
        Lose(m) == y' = y \ {m} /\ UNCHANGED x
        Next == \E n \in 0..4 : Send(n) \/ \E m \in y : Take(n, m) \/ Lose(m)
        Ahead == x[1] >= x[0]
        Natural == x[0] >= 0";
    spec(definitions, cfg).with(LogOptions::default().partial(true))
}

#[test]
fn a_rejection_shows_how_far_each_log_got() {
    let answer = r#"Take[1,{"from":0}]; Send[1]"#;
    network("").assert_logs(&[r#"Send[0]; Take[0,{"from":1}]"#, answer], "accepted 4");
    network("").assert_logs(
        &[r#"Take[0,{"from":1}]; Send[0]"#, answer, r#"Send[2]; Send[2]@{"x":{"2":5}}"#],
        "rejected 2: Send(2) … x[2] is 5 in the log … log0 0/2 Take(0, … log1 0/2 Take(1, … log2 1/2",
    );
    network("").assert_logs(&["Send[0]", "Send[1]; Sned"], "error log1: line 2");
}

#[test]
fn a_log_that_only_waits_for_a_wrong_line_is_not_blamed() {
    let definitions = r"Init == x = [n \in 0..2 |-> 0] /\ y = {}
        Grant(n, k) == k > x[n] /\ x' = [x EXCEPT ![n] = k] /\ y' = y \cup {<<n, k>>}
        Pass(n, from, k) == k > 0 /\ n # from /\ <<from, k>> \in y /\ y' = y \cup {<<n, k>>} /\ UNCHANGED x
        Next == \E n, from \in 0..2, k \in 1..3 : Grant(n, k) \/ Pass(n, from, k)";
    let spec = spec(definitions, "");

    // The second log waits for the first, which waits for the last line of the third.
    let chain = ["Pass[0,2,1]", "Pass[1,0,1]", "Grant[2,3]; Grant[2,2]; Grant[2,1]"];
    spec.assert_logs(&chain, "rejected 2: Grant(2, 2) is not enabled | false in Grant");

    let two_faults = ["Grant[0,2]; Grant[0,1]", "Pass[1,0,1]", "Grant[2,2]; Grant[2,1]"];
    spec.assert_logs(
        &two_faults,
        "rejected 2: Grant(0, 1) is not enabled; the fault may also be at line 2 of log2 |",
    );
    spec.assert_logs(
        &["Pass[0,1,1]", "Pass[1,0,1]"],
        "rejected 1: Pass(0, 1, 1) … may also be at line 1 of log1",
    );
}

/// No line names its message, but the logged variable shows which one it was.
#[test]
fn a_logged_variable_identifies_the_message_that_was_received() {
    let definitions = r"Init == x = [n \in 0..3 |-> 0] /\ y = {}
        Send(k) == y' = y \cup {[seq |-> k]} /\ UNCHANGED x
        Take(n) == \E m \in y : m.seq > x[n] /\ x' = [x EXCEPT ![n] = m.seq] /\ UNCHANGED y
        Next == (\E k \in 1..40 : Send(k)) \/ \E n \in 0..3 : Take(n)";
    let takes = |node| {
        (1..=40)
            .map(|seq| format!(r#"Take[{node}]@{{"x":{{"{node}":{seq}}}}}"#))
            .collect::<Vec<_>>()
            .join(";")
    };
    let mut logs = Vec::from([0, 1, 2, 3].map(takes));
    logs.push((1..=40).map(|seq| format!("Send[{seq}]")).collect::<Vec<_>>().join(";"));
    logs[3] += r#"; Take[3]@{"x":{"3":7}}"#;

    let spec = spec(definitions, "").with(LogOptions::default().partial(true).max_states(10));
    spec.assert_logs(&logs, "rejected 41 … log0 40/40 … log3 40/41");
}

#[test]
fn independent_lines_do_not_multiply() {
    let log = |node: usize| {
        let round = |seq| format!(r#"Send[{node}]; Take[{node},{{"from":{},"seq":{seq}}}]"#, (node + 1) % 5);
        (1..=60).map(round).collect::<Vec<_>>().join(";")
    };
    let mut logs = [0, 1, 2, 3, 4].map(log);
    let spec = network("").with(LogOptions::default().partial(true).unlogged(["Lose"]).max_states(10));
    spec.assert_logs(&logs, "accepted 600");

    logs[3] += r#"; Take[3,{"from":4,"seq":9}]"#;
    spec.assert_logs(&logs, "rejected 121 … log0 120/120 … log3 120/121");
}

#[test]
fn the_receiver_of_a_queue_decides_the_order_of_its_senders() {
    let definitions = r#"Init == x = 0 /\ y = <<>>
        Send(n) == y' = Append(y, [from |-> n, type |-> "ping"]) /\ x' = x + 1
        Take(m) == x = 60 /\ y' = Tail(y) /\ x' = x
        Next == (\E n \in 0..2 : Send(n)) \/ (y # <<>> /\ Take(Head(y)))"#;
    let spec = spec(definitions, "").with(LogOptions::default().partial(true).max_states(100));
    let sends = |node| vec![format!("Send[{node}]"); 20].join(";");
    let takes = [2, 0, 1]
        .map(|node| vec![format!(r#"Take[{{"from":{node},"type":"ping"}}]"#); 20].join(";"))
        .join(";");

    for (takes, expected) in [
        (takes.clone(), "accepted 120"),
        (takes.replacen('1', "0", 1), "rejected … line 41 of log3 receives another item"),
        (takes.replace("ping", "PING"), "error log3: line 1 … --value PING=ping"),
    ] {
        spec.assert_logs(&[sends(0), sends(1), sends(2), takes], expected);
    }
}

#[test]
fn a_search_past_its_limit_is_not_checked() {
    let definitions = r"Init == x = <<>> /\ y = 0
        Write(n) == x' = Append(x, n) /\ UNCHANGED y
        Read == Len(x) = 99 /\ UNCHANGED <<x, y>>
        Next == Read \/ \E n \in 0..1 : Write(n)";
    let spec = spec(definitions, "").with(LogOptions::default().max_states(10));
    let logs = |last: &str| ["Write[0];".repeat(12) + last, "Write[1];".repeat(12) + "Write[1]"];
    spec.assert_logs(&logs("Read"), "undecided the search for an order has reached its limit … log0 12/13");
    spec.assert_logs(&logs(r#"Write[0]@{"y":1}"#), "rejected 13 … y is 1 in the log … any values of x");
}

#[test]
fn a_property_holds_only_if_it_does_in_each_interleaving() {
    let spec = network("INVARIANTS Ahead Natural");
    spec.assert_logs(
        &["Send[0]", "Send[1]"],
        "undecided the steps fit, but Ahead … Ahead NotChecked … Natural Holds",
    );
    spec.assert_logs(&["Send[0]", r#"Take[1,{"from":0}]; Send[1]"#], "rejected 1 … Ahead Violated");
}

#[test]
fn each_log_may_describe_the_initial_state() {
    let definitions = r"Init == x \in [0..1 -> Nat] /\ y = 0 Add == y' = x[0] + x[1] /\ x' = x Next == Add";
    let spec = spec(definitions, "").with(LogOptions::default().partial(true));
    spec.assert_logs(&[r#"Init@{"x":{"0":3}}"#, r#"Init@{"x":{"1":4}}; Add@{"y":7}"#], "accepted 1");
    spec.assert_logs(&[r#"Init@{"x":[3,4]}"#, r#"Init@{"x":[4,4]}; Add"#], "rejected 1: no initial state");
}

#[test]
fn clocks_count_only_if_they_are_trusted() {
    let send = r#"{"action": "Send", "n": 0, "time": "2024-03-01T02:00:01.5+02:00"}"#;
    for time in [r#""2024-02-29 23:59:59,500""#, "1709251199.5", "1709251199500"] {
        let take = format!(r#"{{"action": "Take", "n": 1, "time": {time}}}"#);
        for (skew_ms, expected) in
            [(None, "accepted"), (Some(2000), "accepted"), (Some(1999), "rejected … --clock-skew")]
        {
            let mut spec = network("");
            spec.options.clock_skew = skew_ms.map(std::time::Duration::from_millis);
            spec.assert_raw_logs(&[send, &take], expected);
        }
    }
}

#[test]
fn messages_are_lost_only_where_a_line_needs_it() {
    let spec = network("").with(LogOptions::default().partial(true).unlogged(["Lose"]).max_states(600));
    let sends = "Send[0];".repeat(25);
    spec.assert_log(&format!("{sends} Send[1]"), r#"accepted 26 | never ["Take", "Lose"]"#);
    spec.assert_log(&format!(r#"{sends} Send[1]@{{"y":[{{"seq":9}},{{"from":1}}]}}"#), "accepted 26");
    spec.assert_log(&format!(r#"{sends} Take[1,{{"seq":26}}]"#), "rejected 26");
}

#[test]
fn an_endless_unlogged_action_is_taken_as_often_as_needed() {
    let definitions = r"Init == x = 0 /\ y = [at |-> 0]
        Tick == x' = x + 1 /\ y' = y
        Stamp == y' = [at |-> x] /\ x' = x
        Expire(at) == y.at = at /\ x > at + 50 /\ UNCHANGED <<x, y>>
        Next == Tick \/ Stamp \/ \E at \in Nat : Expire(at)";
    let spec = spec(definitions, "").with(LogOptions::default().unlogged(["Tick"]).max_states(200));
    spec.assert_log("Stamp; Expire[3]", "accepted 2");
    spec.assert_log("Expire[0]; Expire[3]", "rejected 2 … y.at = at");
    spec.assert_log(r#"Stamp@{"x":5}; Stamp@{"x":4}"#, "error line 2: more than 200 states");
}

#[test]
fn a_choice_matters_only_if_the_rejection_may_depend_on_it() {
    let definitions = r"Init == x = 0 /\ y = 0
        Pick == y' = (CHOOSE v \in 1..2 : TRUE) /\ x' = x
        Branch == y' = y /\ IF y = 2 THEN x' = 1 ELSE x' = 0
        Lead == y > 0 /\ x = 1 /\ UNCHANGED <<x, y>>
        Next == Pick \/ Branch \/ Lead";
    let spec = spec(definitions, "");
    for (log, expected) in [("Lead", "rejected"), ("Branch; Lead", "undecided several values")] {
        spec.assert_log(&format!("Pick; {log}"), expected);
        spec.assert_logs(&["Pick", log], expected);
    }
    spec.assert_log(r#"Pick@{"y":1}; Branch; Lead"#, "rejected 3");
}

#[test]
fn a_new_domain_and_the_key_of_a_kept_entry_order_the_lines() {
    let definitions = r"Init == x = [n \in 1..2 |-> 0] /\ y = 1
        Shrink == x' = [n \in {1} |-> x[n]] /\ y' = y
        Whole == 2 \in DOMAIN x /\ UNCHANGED <<x, y>>
        Reset == x' = [[n \in 1..2 |-> 5] EXCEPT ![y] = x[y]] /\ y' = y
        Move == y' = 2 /\ x' = x
        See == x[1] = 5 /\ UNCHANGED <<x, y>>
        Next == Shrink \/ Whole \/ Reset \/ Move \/ See";
    spec(definitions, "").assert_logs(&["Shrink", "Whole"], "accepted 2");
    spec(definitions, "").assert_logs(&["Reset; See", "Move"], "accepted 3");
}

#[test]
fn a_removal_that_a_second_update_undoes_does_not_order_the_senders() {
    let definitions = r"Init == x = 0 /\ y = [n \in 1..2 |-> <<>>]
        Send(v) == y' = [y EXCEPT ![1] = Append(@, v)] /\ x' = x
        Forward(to, v) == y[1] # <<>> /\ Head(y[1]) = v /\ y' = [y EXCEPT ![1] = Tail(@), ![to] = Append(y[to], 0)] /\ x' = x
        Next == \E v \in Nat : Send(v) \/ \E to \in 1..2 : Forward(to, v)";
    let mut logs = vec![String::new(); 4];
    logs.push("Forward[1,0]".into());
    for value in 0..20 {
        logs[3 - value % 4] += &format!("Send[{value}];");
        logs[4] += &format!(";Forward[2,{value}]");
    }

    let logs = Vec::from_iter(logs.iter().map(|log| log.trim_end_matches(';')));
    spec(definitions, "")
        .with(LogOptions::default().max_states(10))
        .assert_logs(&logs, "undecided the search");
}

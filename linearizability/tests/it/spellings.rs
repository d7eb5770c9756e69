//! Tests the different spellings of null, a number, a swap, an increment, a client, an account.
use insta::assert_snapshot;
use synod_linearizability::{DataType, History, Legend, Options, Output, ReadOptions, Verdict, check};

use crate::{event_pair, read, refused, table};

/// Asserts that the history is linearizable exactly if `expected` is true.
#[track_caller]
fn assert_verdict(text: &str, expected: bool) {
    assert_eq!(crate::is_linearizable(&read(text)), expected, "{text}");
}

/// Asserts that a history is refused with this flag, and has the expected verdict with the matching legend.
#[track_caller]
fn assert_asks(text: &str, flag: &str, legend: Legend, expected: bool) {
    assert!(refused(text).contains(flag), "{}", refused(text));
    let history = History::read(text, &ReadOptions::default().legend(legend)).expect(text);
    assert_eq!(crate::is_linearizable(&history), expected, "{text}");
}

/// Asserts that a history is linearizable only if the user says that this word stands for no value.
#[track_caller]
fn assert_needs_absent(text: &str, word: &str) {
    for (meaning, expected) in [("absent", true), ("literal", false)] {
        let declaration = format!("{word}={meaning}");
        assert_asks(text, &declaration, Legend::default().value(&declaration).unwrap(), expected);
    }
}

/// Asserts that a history is linearizable only if the user says that types do not count.
#[track_caller]
fn assert_needs_loose_types(text: &str) {
    for is_loose in [true, false] {
        let mut legend = Legend::default();
        legend.loose_types = Some(is_loose);
        assert_asks(text, &format!("--loose-types {is_loose}"), legend, is_loose);
    }
}

/// Returns Jepsen events of process 0 for successful operations, each given as (function, argument, result).
fn events(operations: &[(&str, &str, &str)]) -> String {
    let pair = |&(function, asked, found)| event_pair(function, asked, "ok", &format!(":value {found}"));
    operations.iter().map(pair).collect()
}

#[test]
fn an_absent_value_has_many_words() {
    for nothing in ["(nil)", "<nil>", "None", "NULL", "\\N", "\"\""] {
        assert_verdict(&table(&format!("1,get,x,{nothing},1,2\n1,put,x,5,3,4\n1,get,x,5,5,6")), true);
        assert_verdict(&table(&format!("1,put,x,5,1,2\n1,get,x,{nothing},3,4")), false);
    }
    for word in ["NotFound", "undefined", "key not found", "-", "NaN", "empty"] {
        assert_needs_absent(&table(&format!("1,get,x,{word},1,2")), word);
    }

    // A file has one notation for no value, so a second one may be a value.
    assert_needs_absent(&table("1,get,x,,1,2\n1,get,x,null,3,4"), "null");
    assert_needs_absent(&events(&[("read", "nil", ":not-found"), ("write", "1", "1")]), ":not-found");

    let line = r#"{"client":1,"call":1,"return":2,"op":{"f":"get","key":"x"},"output":"(nil)"}"#;
    assert_needs_absent(line, "(nil)");
    // The same line by itself is data of this project's format, where null is nothing.
    let written = History::read_jsonl(line.as_bytes()).expect("a history").operation(0);
    assert_eq!(written.returned.expect("an answer").output, Output::Value("(nil)".into()));
}

/// These logs have the empty text for an absent key. A client that writes another word may mean the same.
#[test]
fn a_word_for_nothing_may_stand_beside_the_empty_text() {
    let read = |key: &str, found: &str| {
        format!(
            "{{:process 0, :type :invoke, :f :get, :key {key}, :value nil}}\n{{:process 0, :type :ok, :f :get, :key {key}, :value {found}}}\n"
        )
    };
    let put = "{:process 1, :type :invoke, :f :put, :key \"x\", :value \"a\"}\n";
    assert_needs_absent(&(read("\"y\"", "\"\"") + put + &read("\"x\"", "\"(nil)\"")), "(nil)");
}

/// No operation wrote this text as a whole, and the same number is another value.
#[test]
fn digits_that_were_appended_are_a_text() {
    let operation = |at: u64, op: &str, found: &str| {
        format!(r#"{{"client":1,"call":{at},"return":{},"op":{{"key":"x",{op}}},"output":{found}}}"#, at + 1)
            + "\n"
    };
    let append = |at, digit| operation(at, &format!(r#""f":"append","value":"{digit}""#), "null");
    let put = operation(1, r#""f":"put","value":12"#, "null") + &operation(3, r#""f":"delete""#, "null");
    assert_verdict(&(put + &append(5, 1) + &append(7, 2) + &operation(9, r#""f":"get""#, r#""12""#)), true);
}

#[test]
fn a_word_for_nothing_that_was_written_is_a_value() {
    assert_verdict(&table("1,put,x,empty,1,2\n1,get,x,empty,3,4"), true);
    assert_verdict(&table("1,put,x,empty,1,2\n1,delete,x,,3,4\n1,get,x,empty,5,6"), false);
    // The word counts as a value only for the key to which it was written.
    assert_needs_absent(&table("1,put,x,empty,1,2\n1,get,y,empty,3,4"), "empty");
    let empty = r#"{"client":1,"op":"put","key":"x","value":"","start":1,"end":2}
{"client":1,"op":"get","key":"x","value":null,"start":3,"end":4}"#;
    assert_verdict(empty, false);
}

#[test]
fn a_number_may_be_read_as_a_text() {
    assert_needs_loose_types(&events(&[("write", "5", "5"), ("read", "nil", "\"5\"")]));
    assert_needs_loose_types(&events(&[("write", "\"5\"", "\"5\""), ("read", "nil", "5")]));
    assert_verdict(&events(&[("write", "5", "5"), ("read", "nil", "05")]), false);
    // If both were written, they are two values.
    let both = [("write", "5", "5"), ("write", "\"5\"", "\"5\""), ("read", "nil", "5")];
    assert_verdict(&events(&both), false);
    assert_needs_loose_types(&events(&[
        ("add", "1", "1"),
        ("add", "2", "2"),
        ("read", "nil", "#{\"1\" \"2\"}"),
    ]));

    // Sums and balances are numbers, however they are written.
    let counter = read(&events(&[("add", "1", "1"), ("add", "2", "2"), ("read", "nil", "\"3\"")]));
    assert_eq!(counter.data_type(), DataType::Counter);
    assert!(crate::is_linearizable(&counter));
    // A library wrote these, since other cells of the column are empty.
    assert_needs_loose_types("client,op,value,output,start,end\n1,write,5,,1,2\n1,read,,5.0,3,4\n");
}

#[test]
fn a_keyword_is_another_value_than_a_string() {
    assert_verdict(&events(&[("write", ":a", ":a"), ("read", "nil", ":a")]), true);
    assert_verdict(
        &events(&[("write", ":a", ":a"), ("write", "\"a\"", "\"a\""), ("read", "nil", ":a")]),
        false,
    );
}

#[test]
fn a_swap_is_written_in_many_ways() {
    for swap in ["[1 2]", "{:from 1, :to 2}", "{:old 1, :new 2}", "{:expected 1, :value 2}"] {
        for (found, expected) in [("2", true), ("1", false)] {
            assert_verdict(
                &events(&[("write", "1", "1"), ("cas", swap, swap), ("read", "nil", found)]),
                expected,
            );
        }
    }

    // Beside a key.
    for swap in ["[\"k\" 1 2]", "[\"k\" [1 2]]"] {
        for (found, expected) in [("[\"k\" 2]", true), ("[\"k\" 1]", false)] {
            let first = ("write", "[\"k\" 1]", "[\"k\" 1]");
            let history = events(&[first, ("cas", swap, swap), ("read", "[\"k\" nil]", found)]);
            assert_eq!(read(&history).operation(1).to_string(), "client 0: cas(1, 2) of \"k\" → true [3, 4]");
            assert_verdict(&history, expected);
        }
    }

    for swap in ["\"[1,2]\"", "1 -> 2", "1=>2", "\"1, 2\"", "[1 2]"] {
        let rows = format!("1,put,x,1,1,2,\n1,cas,x,{swap},3,4,true\n1,get,x,2,5,6,");
        assert_verdict(&format!("client,op,key,value,start,end,ok\n{rows}"), true);
    }

    for (word, expected) in [("yes", true), ("1", true), ("0", false), ("no", false)] {
        let rows = format!("1,write,1,,,,1,2\n1,cas,,1,2,{word},3,4\n1,read,,,,2,5,6");
        assert_verdict(&format!("client,op,value,from,to,output,start,end\n{rows}"), expected);
    }
}

#[test]
fn a_swap_in_doubt_is_refused() {
    let error = refused(&events(&[("write", "1", "1"), ("read", "nil", "1"), ("cas", "[0 1 2]", "[0 1 2]")]));
    assert_snapshot!(error, @r#"line 5: `cas` has the value [0 1 2], and a swap has two: the expected value and the new one; write [1 2], or with a key ["k" [1 2]] here and ["k" nil] for a read"#);
    let error = refused(&table("1,cas,x,5,1,2"));
    assert_snapshot!(error, @"line 2: this `cas` has no `from`; if another column has it, pass --column NAME=from; if it is another operation, pass --operation cas=OPERATION");
}

#[test]
fn an_increment_is_checked_by_its_answer() {
    let counted = |name: &str, sums: [&str; 2]| {
        let [one, two] = sums;
        format!("client,op,key,output,start,end\na,{name},hits,{one},1,2\nb,{name},hits,{two},3,4")
    };
    for name in ["inc", "INCR", "increment", "incrementAndGet", "add-and-get"] {
        assert_verdict(&counted(name, ["1", "2"]), true);
        assert_verdict(&counted(name, ["1", "1"]), false);
        assert_verdict(&counted(name, ["", ""]), true);
    }
    for name in ["fetch-add", "getAndIncrement", "fetch_and_add"] {
        assert_verdict(&counted(name, ["0", "1"]), true);
        assert_verdict(&counted(name, ["1", "2"]), false);
    }
    for name in ["dec", "DECR", "decrement"] {
        assert_verdict(&counted(name, ["-1", "-2"]), true);
    }

    // Jepsen's clients are answered with the sum, or repeat what they asked for.
    assert_verdict(&events(&[("incr", "nil", "1"), ("incr", "nil", "2")]), true);
    assert_verdict(&events(&[("incr", "nil", "1"), ("incr", "nil", "1")]), false);
    assert_verdict(&events(&[("incr", "1", "1"), ("incr", "1", "1"), ("read", "nil", "2")]), true);
    assert_verdict(&events(&[("incr", "1", "1"), ("incr", "1", "2"), ("incr", "1", "2")]), false);
    assert_verdict(&events(&[("add", "5", "5"), ("add", "3", "8"), ("read", "nil", "8")]), true);
}

#[test]
fn a_counter_may_start_with_another_number() {
    let text = "client,op,key,output,start,end\na,incr,hits,8,1,2\nb,incr,hits,9,3,4\na,read,hits,9,5,6";
    let is_linearizable_from = |initial: i64| {
        let history = History::read(text, &ReadOptions::default().initial(initial)).expect("a history");
        matches!(check(&history, &Options::default()), Verdict::Linearizable { .. })
    };
    assert_eq!([0, 7, 8].map(is_linearizable_from), [false, true, false]);
    let error = History::read(text, &ReadOptions::default().initial("many")).expect_err("no number");
    assert_eq!(error.to_string(), "a counter cannot start with \"many\"; give a whole number");
}

/// The same in Porcupine's own words, and in Jepsen's with a key beside the value.
#[test]
fn counters_and_queues_are_read_in_any_form() {
    let porcupine = |function: &str, call: u64, found: &str| {
        let input = format!(r#"{{"Op":"{function}","Key":"k","Value":"a"}}"#);
        let end = call + 1;
        format!(
            r#"{{"ClientId":0,"Input":{input},"Call":{call},"Output":{{"Value":{found}}},"Return":{end}}}"#
        ) + "\n"
    };
    assert_verdict(
        &(porcupine("incr", 1, "1") + &porcupine("incr", 3, "2") + &porcupine("read", 5, "2")),
        true,
    );
    assert_verdict(&(porcupine("incr", 1, "1") + &porcupine("incr", 3, "1")), false);
    assert_verdict(
        &(porcupine("enq", 1, "null") + &porcupine("deq", 3, "\"a\"") + &porcupine("deq", 5, "null")),
        true,
    );
    assert_verdict(&(porcupine("enq", 1, "null") + &porcupine("deq", 3, "null")), false);

    let event = |kind: &str, found: &str| {
        format!("{{:process 0, :type :{kind}, :f :incr, :key \"hits\", :value {found}}}\n")
    };
    let twice = |found: &str| {
        event("invoke", "nil") + &event("ok", "1") + &event("invoke", "nil") + &event("ok", found)
    };
    assert_verdict(&twice("2"), true);
    assert_verdict(&twice("1"), false);
}

/// Redis answers an addition to a set with how many elements are new.
#[test]
fn an_addition_may_return_how_many_are_new() {
    let read = ("read", "nil", "#{5}");
    assert_verdict(&events(&[("add", "5", "1"), ("add", "5", "0"), read]), true);
    assert_verdict(&events(&[("add", "5", "1"), ("add", "5", "1"), read]), false);
    let rows = |again: u32| {
        format!("client,op,value,output,start,end\n1,add,5,1,1,2\n1,add,5,{again},3,4\n1,contains,5,true,5,6")
    };
    assert_verdict(&rows(0), true);
    assert_verdict(&rows(1), false);
}

/// The value that comes with the response may be the store's reply, and not what was written.
#[test]
fn a_reply_is_no_value() {
    for reply in ["\"OK\"", ":ok", "true", "nil", "5"] {
        assert_verdict(&events(&[("write", "5", reply), ("read", "nil", "5")]), true);
    }
    assert_verdict(&events(&[("write", "1", "1"), ("cas", "[1 2]", "2"), ("read", "nil", "2")]), true);
    assert_verdict(&events(&[("write", "nil", "\"OK\""), ("read", "nil", "\"OK\"")]), true);
}

/// A store has counters beside other keys.
#[test]
fn a_store_counts() {
    let rows = "1,get,hits,,(nil),1,2\n1,incr,hits,,1,3,4\n1,set,hits,5,,5,6\n1,incr,hits,,6,7,8\n1,get,hits,,6,9,10\n";
    let text = format!("client,op,key,value,output,start,end\n{rows}");
    assert_eq!(read(&text).data_type(), DataType::KeyValue);
    assert_verdict(&text, true);
    assert_verdict(&text.replace("incr,hits,,6", "incr,hits,,7"), false);
}

#[test]
fn an_amount_that_may_be_an_answer_is_refused() {
    assert_eq!(
        refused(&table("1,incr,hits,8,1,2\n2,incr,hits,8,3,4")),
        "line 2: it is unclear whether 8 is the amount that `incr` adds or the sum that it returned; pass \
         --column value=amount or --column value=output"
    );
    assert_verdict(&table("1,incr,hits,8,1,2\n2,incr,hits,8,3,4\n2,read,hits,16,5,6"), true);
}

/// What was written is found as it was written, whatever it looks like.
#[test]
fn a_table_may_have_flags_and_lists_for_values() {
    for value in ["true", "False", "yes", "\"[1,2]\"", "\"[]\"", "ok", "1.5", "007"] {
        for [write, read] in [["put", "get"], ["write", "read"]] {
            assert_verdict(&table(&format!("1,{write},x,{value},1,2\n1,{read},x,{value},3,4")), true);
            assert_verdict(
                &table(&format!("1,{write},x,{value},1,2\n1,{write},x,b,3,4\n1,{read},x,{value},5,6")),
                false,
            );
        }
    }
    assert_verdict(&table("1,add,,1,1,2\n1,add,,2,3,4\n1,read,,\"[1,2]\",5,6"), true);
    let swap = "client,op,key,value,expected,ok,start,end\n1,put,x,a b,,true,1,2\n1,cas,x,c d,a b,true,3,4\n";
    assert_verdict(&format!("{swap}1,get,x,c d,,true,5,6"), true);
    assert_verdict(&format!("{swap}1,get,x,d,,true,5,6"), false);
}

/// Digits that are appended to digits are a text.
#[test]
fn a_table_may_append_digits() {
    assert_verdict(&table("1,append,x,1,1,2\n1,append,x,2,3,4\n1,get,x,12,5,6"), true);
    assert_verdict(&table("1,put,x,3,1,2\n1,append,x,2,3,4\n1,get,x,23,5,6"), false);
    assert_verdict(&table("1,append,x,1,1,2\n1,append,x,2,3,4\n1,read,x,\"[1,2]\",5,6"), true);
}

#[test]
fn a_text_keeps_the_blanks_in_its_quotes() {
    assert_verdict(&table("1,put,x,\" a\",1,2\n1,get,x,\" a\",3,4"), true);
    assert_verdict(&table("1,put,x,\" a\",1,2\n1,get,x,a,3,4"), false);
    assert_verdict(&table("1, put, x, a ,1,2\n1,get,x,a,3,4"), true);
}

#[test]
fn a_table_is_read_as_programs_save_it() {
    let rows = ["1,put,x,5,1,2", "2,get,x,5,3,4", "2,get,x,6,5,6"];
    let check = |header: &str, row: fn(usize, &str) -> String| {
        let rows: Vec<String> = rows.iter().enumerate().map(|(index, text)| row(index, text)).collect();
        let text = format!("{header}\n{}\n", rows.join("\n"));
        let history = read(&text);
        assert_eq!(history.describe(0), "client 1: put(5) of \"x\" → null [1, 2]", "{text}");
        assert!(!crate::is_linearizable(&history), "{text}");
    };

    check("client,op,key,value,start,end", |_, row| row.to_owned());
    check("client,op,key,value,start,end,", |_, row| format!("{row},"));
    check("client,op,key,value,start,end", |_, row| format!("{row},"));
    check(",client,op,key,value,start,end", |index, row| format!("{index},{row}"));
    check("client,op,key,value,start,end", |index, row| format!("{index},{row}"));
    check("Run 5\n\nclient;op;key;value;start;end", |_, row| row.replace(',', ";"));
    check("session_id,command,key,value,startedAt,finished-at", |_, row| row.to_owned());
}

#[test]
fn events_may_name_clients() {
    let json = |client: &str| {
        format!(
            r#"[{{"type":"invoke","f":"write","key":"k","value":5,"{client}":1,"time":10}},
{{"type":"ok","f":"write","key":"k","value":5,"{client}":1,"time":20}}]"#
        )
    };
    for client in ["process", "client", "client_id", "worker", "thread", "session"] {
        let history = read(&json(client));
        assert_eq!(history.describe(0), "client 1: write(5) of \"k\" → null [1, 2]", "{client}");
    }

    let edn = "{:client \"a\", :type :invoke, :op :write, :value 1}\n{:client \"a\", :type :ok, :op :write, :value 1}\n";
    assert_eq!(read(edn).describe(0), "client a: write(1) → null [1, 2]");

    let rows = "time,client,type,op,key,value\n1,a,invoke,put,x,5\n2,a,ok,put,x,5\n3,b,invoke,get,x,\n4,b,ok,get,x,5\n";
    let history = read(rows);
    assert_eq!((history.line(1), history.describe(1).as_str()), (4, "client b: get of \"x\" → 5 [3, 4]"));
    assert_verdict(&rows.replace("get,x,5", "get,x,"), false);
}

#[test]
fn a_failed_transfer_may_come_back_with_anything() {
    let failed = "{:type :invoke, :f :transfer, :process 0, :value {:from 0, :to 1, :amount 7}}\n\
                  {:type :fail, :f :transfer, :process 0, :value [:negative 0 -2]}\n";
    let history = read(&(failed.to_owned() + &events(&[("read", "nil", "{0 5, 1 5}")])));
    assert_eq!(history.describe(0), "client 0: read → [5, 5] [3, 4]");
}

#[test]
fn an_account_may_be_opened_later() {
    let history = |found: &str| {
        let transfer = "{:from 0, :to 7, :amount 3}";
        events(&[("read", "nil", "{0 10}"), ("transfer", transfer, transfer), ("read", "nil", found)])
    };
    assert_verdict(&history("{0 7, 7 3}"), true);
    assert_verdict(&history("{0 7, 7 4}"), false);
    assert_verdict(&history("{0 7}"), false);

    // Each of the accounts that were there initially has 10.
    let options = ReadOptions::default().initial(10);
    let ten = History::read(&history("{0 7, 7 3}"), &options).expect("a history");
    assert!(crate::is_linearizable(&ten));
    let lists = [("read", "nil", "[10]"), ("transfer", "[0 1 3]", "[0 1 3]"), ("read", "nil", "[7 3]")];
    assert_verdict(&events(&lists), true);
}

//! A field that may change the verdict is checked, or the file is refused with its name.
use insta::assert_snapshot;
use synod_linearizability::{History, ReadOptions, transactions::TransactionHistory};

use crate::{event_pair, expect, refused};

/// Returns a table of one client on the key `x`, as CSV and as JSON. Rows are separated by `;`, and have the
/// operation and these columns.
fn table_texts(columns: &str, rows: &str) -> [String; 2] {
    let rows = rows
        .split(';')
        .enumerate()
        .map(|(index, row)| format!("1,x,{},{},{}\n", 2 * index, 2 * index + 1, row.trim()));

    let text = format!("client,key,start,end,op,{columns}\n{}", rows.collect::<String>());
    // The same rows as JSON.
    let names = text.lines().next().expect("a header").split(',');

    let object = |row: &str| {
        let members = names.clone().zip(row.split(',')).map(|(name, cell)| match cell {
            "" => format!("\"{name}\":null"),
            cell => format!("\"{name}\":\"{cell}\""),
        });
        format!("{{{}}}\n", members.collect::<Vec<_>>().join(","))
    };
    let json = text.lines().skip(1).map(object).collect();
    [text, json]
}

/// Asserts the verdict, `✓` or `✗`, on both [`table_texts`].
#[track_caller]
fn table(columns: &str, rows: &str, expected: &str) {
    for text in table_texts(columns, rows) {
        expect(&text, expected);
    }
}

/// Returns why both [`table_texts`] are refused. A reason that differs only in its line number is given once.
fn table_error(columns: &str, rows: &str) -> String {
    let mut errors = table_texts(columns, rows).map(|text| refused(&text)).to_vec();
    errors.dedup_by_key(|error| error.split_once(": ").map(|(_, reason)| reason.to_owned()));
    errors.join("\n")
}

#[test]
fn a_put_may_answer_the_old_value() {
    table("value,output", "put,4,; put,7,4; get,,7", "✓");
    table("value,output", "put,4,; put,7,4; put,8,4", "✗");
    table("value,output", "put,4,; put,7,4; put,8,", "✗");
    table("value,output", "getset,4,; getset,7,9", "✗");
    // These may be revisions, or lengths.
    assert_snapshot!(table_error("value,output", "put,4,; put,7,9"), @"line 3: `put` returned `9` in `output`; if that is a status, pass --outcome put:9=MEANING, where MEANING is ok, fail, unknown, not-found or false; if it is the old value, pass --operation put=get-and-set; if it makes no difference, pass --ignore-write-results");
    assert_snapshot!(table_error("value,result", "put,2,1; put,1,2"), @"line 2: `put` returned `1` in `result`; if that is a status, pass --outcome put:1=MEANING, where MEANING is ok, fail, unknown, not-found or false; if it is the old value, pass --operation put=get-and-set; if it makes no difference, pass --ignore-write-results");
    for [one, two] in [["4", "7"], ["OK", "OK"], ["true", ""], ["0", "0"], ["1", "1"], ["200", "200"]] {
        table("value,output", &format!("put,4,{one}; put,7,{two}; get,,7"), "✓");
        table("value,output", &format!("put,4,{one}; put,7,{two}; get,,4"), "✗");
    }
}

#[test]
fn an_answer_may_be_a_failure() {
    for found in ["1", "2"] {
        table("value,result", &format!("put,1,OK; put,2,timeout; get,,{found}"), "✓");
    }
    table("value,result", "put,1,OK; get,,TimeoutError", "✓");
    table("value,result", "put,timeout,OK; put,1,OK; get,,timeout", "✗");
    table("value,status", "put,1,not found; get,,ok", "✓");
    table("value,output", "enq,1,true; enq,2,false; deq,,1; deq,,", "✓");
    table("value,output", "put,1,true; put,2,false; get,,1", "✓");
    table("value,output", "put,1,; delete,,0; delete,,1", "✗");
    assert_snapshot!(table_error("value,output", "append,a,; append,b,a"), @"line 3: `append` returned `a` in `output`; if that is a status, pass --outcome append:a=MEANING, where MEANING is ok, fail, unknown, not-found or false; if it makes no difference, pass --ignore-write-results");
    assert_snapshot!(table_error("value,code", "put,1,14; get,,0"), @"line 2: `code` is 14, which is not an HTTP code; pass --outcome 14=MEANING, where MEANING is ok, fail, unknown, not-found or false");
}

#[test]
fn an_error_may_be_none_or_say_that_nothing_was_found() {
    table("value,error", "put,1,<nil>; get,2,<nil>", "✗");
    table("value,err", "put,1,OK; get,,ErrNoKey", "✗");
    table("value,error", "get,,key not found; put,1,", "✓");
}

#[test]
fn a_read_may_have_its_value_beside_a_column_for_answers() {
    table("value,from,to,result", "put,1,,,; cas,,1,2,true; get,2,,,", "✓");
    table("value,from,to,result", "put,1,,,; cas,,1,2,true; get,1,,,ok", "✗");
    table("value,found", "get,0,false; put,1,; get,1,true", "✓");
    table("value,found", "put,1,; get,1,true; get,0,false", "✗");
    assert_snapshot!(table_error("value,output", "put,1,; get,,1; get,2,"), @"line 4: `value` and `output` of this `get` differ; pass --column output=output if reads have their results in `output`, and otherwise --column output=status or --column output=ignore");
}

#[test]
fn a_column_that_may_matter_is_refused() {
    let columns = [
        ("version", "0"),
        ("expected", "3"),
        ("ttl", "30"),
        ("aborted", "true"),
        ("applied", "false"),
        ("type", "fail"),
        ("retval", "7"),
    ];
    let errors = columns.map(|(name, cell)| table_error(&format!("value,{name}"), &format!("put,1,{cell}")));
    assert_snapshot!(errors.join("\n"), @"
    line 2: `version` of this `put` is 0, which may change the verdict; pass --column version=version --operation put=put-if-version if it counts the earlier writes of its key; if it makes no difference, pass --column version=ignore
    line 2: `expected` of this `put` is 3, which may change the verdict; pass --column expected=from if it is the value that a write expects, or --column expected=output if it is the result; if it makes no difference, pass --column expected=ignore
    line 2: `ttl` of this `put` is 30, which may change the verdict; no model has keys that expire; if it makes no difference, pass --column ttl=ignore
    line 2: `aborted` of this `put` is true, which may change the verdict; pass --column aborted=timed-out if it means that the outcome is unknown, or --column aborted=failed for a failure; if it makes no difference, pass --column aborted=ignore
    line 2: `applied` of this `put` is false, which may change the verdict; pass --column applied=output if it is the result, or --column applied=status if it says how the operation ended; if it makes no difference, pass --column applied=ignore
    line 2: `type` of this `put` is fail, which may change the verdict; pass --column type=output if it is the result, or --column type=status if it says how the operation ended; if it makes no difference, pass --column type=ignore
    line 2: `retval` of this `put` is 7, which may change the verdict; pass --column retval=output if it is the result, or --column retval=status if it says how the operation ended; if it makes no difference, pass --column retval=ignore
    ");
    assert_snapshot!(table_error("value,error,exception", "put,1,OK,Refused"), @"line 2: `exception` of this `put` is Refused, which may change the verdict; pass --column exception=error if it says what went wrong, or --column exception=status if successes have it, too; if it makes no difference, pass --column exception=ignore");
    assert_snapshot!(table_error("value,bucket", "put,1,a; get,,b"), @"line 3: `bucket` of this `get` is b, which may change the verdict; pass --key bucket if it is a part of the key; if it makes no difference, pass --column bucket=ignore");
    assert_snapshot!(table_error("value", "put,1; delete,2"), @"line 3: `value` of this `delete` is 2, which may change the verdict; if it makes no difference, pass --ignore-write-results");
    table("value,version,ttl,timeout,bucket,host", "put,1,1.2.3,0,5000,a,b; get,2,1.2.3,0,5000,a,c", "✗");
}

/// Returns sequential operations of one client on the key `x`, in the JSON of Porcupine, a checker in Go.
/// Each pair has the members of the input and of the output, with `'` for `"`.
pub(crate) fn porcupine(operations: &[(&str, &str)]) -> String {
    let line = |(index, (input, output)): (usize, &(&str, &str))| {
        let call = 2 * index;
        let end = 2 * index + 1;
        format!(
            "{{'ClientId':0,'Input':{{'Key':'x',{input}}},'Call':{call},'Output':{{{output}}},'Return':{end}}}\n"
        )
    };
    operations.iter().enumerate().map(line).collect::<String>().replace('\'', "\"")
}

#[test]
fn each_member_of_porcupine_is_judged_or_refused() {
    let check = |operations: &[(&str, &str)], expected| expect(&porcupine(operations), expected);
    let [a, b, get] = ["'Op':'put','Value':'a'", "'Op':'put','Value':'b'", "'Op':'get'"];
    let [found_a, found_b] = [(get, "'Value':'a'"), (get, "'Value':'b'")];
    for failure in ["'Err':'timeout'", "'Error':{}", "'Unknown':true"] {
        check(&[(a, ""), (b, failure), found_a], "✓");
        check(&[(a, ""), (b, failure), found_b], "✓");
    }
    check(&[(a, "'Err':'OK'"), (get, "'Value':'','Err':'ErrNoKey'")], "✗");
    check(&[(a, "'Value':''"), (b, "'Value':'a'"), found_b], "✓");
    check(&[(a, "'Value':''"), (b, "'Value':'a'"), (a, "'Value':'a'")], "✗");
    // Go writes every struct field, so a flag that is never true is taken to belong to other operations.
    check(&[(a, "'Value':'','Ok':false"), (get, "'Value':'a','Ok':false")], "✓");
    check(&[(a, "'Ok':true"), (b, "'Ok':false"), found_a], "✓");
    check(&[(get, "'Value':0,'Exists':false"), (a, ""), (get, "'Value':'a','Exists':true")], "✓");
    check(&[(a, "'Result':'ok'"), (get, "'Value':'a','Result':'ok'"), (get, "'Ok':'a'")], "✓");

    let swap = "'Op':'cas','Old':'a','New':'b'";
    check(&[(a, ""), (swap, "'Value':'','Ok':true"), found_b], "✓");
    check(&[(a, ""), (swap, "'Value':'','Ok':false")], "✗");
    check(&[("'Op':'inc','Value':5", ""), ("'Op':'read'", "'Value':5")], "✓");
    check(&[("'Op':'put','Value':'a','Seq':7,'TTL':0", ""), found_a], "✓");

    assert_snapshot!(refused(&porcupine(&[("'Op':'put','Value':'a','TTL':9", "")])), @"line 1: `TTL` of this `put` is 9, which may change the verdict; no model has keys that expire; if it makes no difference, pass --column TTL=ignore");
    assert_snapshot!(refused(&porcupine(&[(a, ""), (get, "'Value':'a','Version':4")])), @"line 2: `Version` of this `get` is 4, which may change the verdict; pass --column Version=version --operation get=get-versioned if it counts the earlier writes of its key; if it makes no difference, pass --column Version=ignore");
    assert_snapshot!(refused(&porcupine(&[(a, "'Err':'ErrVersion'")])), @"line 1: the error is `ErrVersion`, but no input has a `Version`; pass --outcome ErrVersion=MEANING, where MEANING is ok, fail, unknown, not-found or false");
    assert_snapshot!(refused(&porcupine(&[("'Op':'append','Value':'a'", "'Value':'b'")])), @"line 1: `append` returned `b` in `Value`; if that is a status, pass --outcome append:b=MEANING, where MEANING is ok, fail, unknown, not-found or false; if it makes no difference, pass --ignore-write-results");
    assert!(!TransactionHistory::is_recognised(&porcupine(&[("'Op':'put','Value':'txn'", "")])));
}

/// Jepsen's events of one process: the operation, the value of its call, and the other members of its `:ok`.
pub(crate) fn events(operations: &[(&str, &str, &str)]) -> String {
    operations.iter().map(|(function, asked, rest)| event_pair(function, asked, "ok", rest)).collect()
}

#[test]
fn each_member_of_an_event_is_judged_or_refused() {
    let check = |operations: &[(&str, &str, &str)], expected| expect(&events(operations), expected);
    let one = ("write", "1", ":value 1");
    check(&[one, ("read", "nil", ":value nil, :result 1")], "✓");
    check(&[one, ("read", "nil", ":value 1, :result :ok")], "✓");
    check(&[one, ("cas", "[1 2]", ":value [1 2], :result false")], "✗");
    check(&[one, ("write", "2", ":value 2, :result 1"), ("write", "3", ":value 3, :result 1")], "✗");
    assert_snapshot!(refused(&events(&[one, ("write", "2", ":value 1")])), @"line 4: the `value` of this `write` is 1, which line 1 writes, and not what it was called with; if that is the value that was there before, pass --operation write=get-and-set; if it makes no difference, pass --ignore-write-results");
    check(&[("get-and-set", "1", ":value nil"), ("get-and-set", "2", ":value 1")], "✓");
    assert_snapshot!(refused(&events(&[("enqueue", "1", ":value false")])), @"line 2: `enq` returned `false` in `value`; if that is a status, pass --outcome enq:false=MEANING, where MEANING is ok, fail, unknown, not-found or false; if it makes no difference, pass --ignore-write-results");
    assert_snapshot!(refused(&events(&[("write", "1", ":value :timeout")])), @"line 2: `write` returned `timeout` in `value`; if that is a status, pass --outcome write:timeout=MEANING, where MEANING is ok, fail, unknown, not-found or false; if it is the old value, pass --operation write=get-and-set; if it makes no difference, pass --ignore-write-results");
    assert_snapshot!(refused(&events(&[one, ("cas", "[1 2]", ":value {:swapped false}")])), @"line 4: `value.swapped` of this `cas` is false, which may change the verdict; pass --column value.swapped=output if it is the result, or --column value.swapped=status if it says how the operation ended; if it makes no difference, pass --column value.swapped=ignore");
    assert_snapshot!(refused(&events(&[("cas", "{:from 1, :to 2, :create_if_not_exists true}", ":value nil")])), @"line 1: `value.create_if_not_exists` of this `cas` is true, which may change the verdict; pass --column value.create_if_not_exists=from if it is the value that a write expects, or --column value.create_if_not_exists=output if it is the result; if it makes no difference, pass --column value.create_if_not_exists=ignore");
    assert_snapshot!(refused(&events(&[("write", "1", ":value 1, :version 3")])), @"line 2: `version` of this `write` is 3, which may change the verdict; pass --column version=version --operation write=put-if-version if it counts the earlier writes of its key; if it makes no difference, pass --column version=ignore");
    assert_snapshot!(refused(&events(&[("write", "1", ":value 1, :success false")])), @"line 2: `success` of this `write` is false, which may change the verdict; pass --column success=output if it is the result, or --column success=status if it says how the operation ended; if it makes no difference, pass --column success=ignore");
    assert_snapshot!(refused(&events(&[("read", "[1 nil]", ":value [2 nil]")])), @"line 2: this answer has the key 2, and its call 1; write the same in both");

    let noted = History::read(&events(&[("write", "1", ":value 1, :node \"n1\"")]), &ReadOptions::default());
    assert_eq!(
        noted.expect("a history").remarks_on_answers(),
        ["these members of events were ignored: node"]
    );
    let keyed = TransactionHistory::read(&events(&[("txn", "[[:w :x 1]]", ":value [[:w :x 1]], :key 5")]));
    assert_snapshot!(keyed.expect_err("it has a key"), @"line 2: the `key` 5 of a transaction is not understood; write it before its operations, as in [key [[:r :x nil]]], or remove it; an event looks like {:process 0 :type :ok :f :txn :value [[:append :x 1] [:r :y [2]]]}");

    let rows = "client,type,op,value,output\n1,invoke,write,1,\n1,ok,write,1,\n1,invoke,write,2,\n1,ok,write,2,1\n1,invoke,read,,\n";
    expect(&format!("{rows}1,ok,read,,2"), "✓");
    expect(&format!("{rows}1,ok,read,,1"), "✗");
    assert_snapshot!(refused("client,type,op,value,ttl\n1,invoke,write,1,30\n"), @"line 2: `ttl` of this `write` is 30, which may change the verdict; no model has keys that expire; if it makes no difference, pass --column ttl=ignore");
}

#[test]
fn an_error_may_have_several_lines_and_a_damaged_event_is_none_of_them() {
    let start = "0\t:invoke\t:write\t3\n0\t:info\t:write\t3\tThe answer was:\n\n{:type :ok}\nand not :ok as it should be\n";
    expect(&format!("{start}1\t:invoke\t:read\tnil\n1\t:ok\t:read\t3\n"), "✓");
    expect(&format!("{start}1\t:invoke\t:read\tnil\n1\t:ok\t:read\t4\n"), "✗");
    assert_snapshot!(refused(&format!("{start}1\t:invok\t:read\tnil\n")), @"line 6: `1	:invok	:read	nil` is not an event; expected PROCESS :invoke :f VALUE; correct it, or name the format that it is in");
    assert_snapshot!(refused("0\t:invoke\t:write\t3\nsomething\n"), @"line 2: `something` is not an event; expected PROCESS :invoke :f VALUE; correct it, or name the format that it is in");
    assert_snapshot!(refused("INFO jepsen.util - 0\t:invoke\t:read\tnil\nINFO jepsen.util - 0\t:okay\t:read\t1\n"), @"line 2: `INFO jepsen.util - 0	:okay	:read	1` is not an event; expected PROCESS :invoke :f VALUE; correct it, or name the format that it is in");
    assert_snapshot!(refused("0 :invoke :write \"x\" 3\n"), @r#"line 1: `3` follows the value of this event, which has one; write a key and a value as a pair, such as ["k" 1]"#);
}

#[test]
fn an_event_in_another_encoding_is_not_skipped_as_other_output_of_a_log() {
    let event = "INFO jepsen.util - 0\t:ok\t:read\t77\n ";
    let as_utf_8: String = event.chars().flat_map(|it| [it, '\0']).collect();
    let as_utf_16 = |unit: fn([u8; 2]) -> u16| {
        String::from_utf16_lossy(&Vec::from_iter(event.as_bytes().as_chunks().0.iter().copied().map(unit)))
    };
    for rest in [as_utf_8, as_utf_16(u16::from_le_bytes), as_utf_16(u16::from_be_bytes)] {
        let log = format!("INFO jepsen.util - 0\t:invoke\t:read\tnil\nINFO 上海 started\n{rest}");
        assert!(refused(&log).starts_with("line 3: the encoding changes here"), "{}", refused(&log));
    }
}

#[test]
fn a_guess_that_could_change_the_verdict_is_refused() {
    let table = "client,op,path,value,start,end\n1,write,/a,1,0,1\n1,write,/b,2,2,3\n2,read,/a,1,4,5\n";
    assert_snapshot!(refused(table), @"line 1: the verdict may depend on `path`, which is not read; pass --column path=key if it names the object of an operation, or --column path=ignore if it does not");
    let log = "INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nINFO  jepsen.util - 0\t:fail\t:cas\t[1 2]\n";
    assert!(refused(log).starts_with("line 2: the verdict may depend on what `:fail :cas` means"));
}

#[test]
fn a_stale_read_is_found_if_its_value_looks_like_a_failure() {
    table("value", "put,1 error; put,b; get,1 error", "✗");
    table("value", "put,(timeout); put,b; get,(timeout)", "✗");
    table("value", "append,error.; append,a.; append,b.; get,error.a.", "✗");
    table("value,output", "put,a,; cas,a -> error,true; put,b,; get,,error", "✗");
    table("value", "put,error; get,error: timeout", "✓");
}

#[test]
fn a_write_that_may_have_failed_keeps_its_conditions() {
    table("value,error", "put,a,missing; get,,", "✓");
    assert_snapshot!(table_error("value,error,ttl", "put,a,timeout,5; get,a,,; get,,,"), @"line 2: `ttl` of this `put` is 5, which may change the verdict; no model has keys that expire; if it makes no difference, pass --column ttl=ignore");
    assert_snapshot!(table_error("value,error,bucket", "put,a,timeout,A; get,a,,B"), @"line 3: `bucket` of this `get` is B, which may change the verdict; pass --key bucket if it is a part of the key; if it makes no difference, pass --column bucket=ignore");
}

#[test]
fn whether_a_key_exists_is_not_its_value() {
    table("value,exists", "get,,false; put,a,", "✓");
    table("value,exists", "get,,0; put,a,; get,a,1", "✓");
    table("value,exists", "put,a,; get,a,0", "✗");
}

#[test]
fn a_member_beside_the_value_of_a_read_does_not_replace_it() {
    let read = |rest: &str| {
        format!("{{:process 0 :type :invoke :f :read}}\n{{:process 0 :type :ok :f :read {rest}}}\n")
    };
    let write = "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n";

    for rest in [":value nil :found false", ":value nil :result :ok"] {
        expect(&format!("{}{write}", read(rest)), "✓");
        expect(&format!("{write}{}", read(rest)), "✗");
    }
    for rest in [":value 1 :found true", ":value 1 :response {:status 200}", ":value nil :result 1"] {
        expect(&format!("{write}{}", read(rest)), "✓");
    }
    assert_snapshot!(refused(&format!("{write}{}", read(":value 7 :result 1"))), @"line 4: `result` of this `read` is 1, which may change the verdict; pass --column result=output if it is the result, or --column result=status if it says how the operation ended; if it makes no difference, pass --column result=ignore");
}

#[test]
fn a_flag_that_is_never_true_is_mentioned() {
    let text = r#"{"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"1"},"Call":0,"Output":{"Ok":false},"Return":1}"#;
    let history = History::read(text, &ReadOptions::default()).expect("a history");
    assert_snapshot!(history.remarks_on_answers().join("\n"), @"`Ok` is true for no `put`, so false does not count as a failure");
}

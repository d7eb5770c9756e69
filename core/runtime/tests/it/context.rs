//! Tests how `Context` parses the W3C trace context of a client's request, and carries it to other nodes.
//!
//! A `Context` holds only the fields of `traceparent`. Its `tracestate` and `baggage` are in a process-wide
//! cache, which is keyed by the span and keeps at least the latest 4,096 small entries.
//! `to_envelope` writes all three as the one string that a node sends to a peer.
use synod_runtime::driver::{Context, Headers};

const VALID: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

#[test]
fn a_traceparent_is_read_as_w3c_specifies() {
    let context = Context {
        trace: 0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736,
        span: 0x00f0_67aa_0ba9_02b7,
        is_sampled: true,
    };
    assert_eq!(context.to_string(), VALID);
    let replacing = |old, new| VALID.replacen(old, new, 1);
    for valid in
        [VALID.to_owned(), format!(" {VALID}\t"), replacing("-01", "-09"), replacing("00-", "cc-") + "-later"]
    {
        assert_eq!(Context::parse(&valid), Some(context), "{valid}");
    }
    assert_eq!(Context::parse(&replacing("-01", "-02")), Some(Context { is_sampled: false, ..context }));
    for invalid in [
        String::new(),
        "00-0af7-b7ad6b7169203331-01".to_owned(),
        VALID.to_uppercase(),
        format!("{VALID}-later"),
        replacing("00-", "cc-") + "0",
        replacing("00-", "ff-"),
        replacing("00-", "00_"),
        replacing("-01", "-1"),
        replacing("4b", "é"),
        replacing("4bf92f3577b34da6a3ce929d0e0e4736", "00000000000000000000000000000000"),
        replacing("00f067aa0ba902b7", "0000000000000000"),
    ] {
        assert_eq!(Context::parse(&invalid), None, "{invalid}");
    }
    assert_eq!(Context::from_request(|_| [VALID, VALID].into_iter()), None, "a request has one parent");
}

#[test]
fn tracestate_and_baggage_go_from_a_request_through_an_envelope() {
    let request = [("traceparent", VALID), ("tracestate", "a=1"), ("baggage", "k=v"), ("tracestate", "b=2")];
    let parse_first_headers = |count| {
        let values =
            |name| request[..count].iter().filter(move |(it, _)| *it == name).map(|(_, value)| *value);
        Context::from_request(values).expect("it is valid")
    };
    let envelope = parse_first_headers(4).to_envelope();
    // A reader of plain traceparents reads the first four parts between dashes.
    assert!(envelope.starts_with(&format!("{VALID}-")));
    assert_eq!(
        parse_first_headers(1).to_envelope(),
        VALID,
        "a later request with the same parent has no headers"
    );
    let headers = Headers { tracestate: "a=1,b=2".into(), baggage: "k=v".into(), ..Headers::default() };
    let context = Context::from_envelope(&envelope).expect("it is valid");
    assert_eq!(context.headers(), Some(headers.clone()));

    (1..=10_000).for_each(|span| Context { span, ..context }.set_headers(headers.clone()));
    assert_eq!(context.headers(), None, "the table is bounded");
    assert!(Context { span: 6_000, ..context }.headers().is_some());
}

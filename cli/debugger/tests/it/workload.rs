//! The debugger's clients write small values, which are still unique.
use super::*;

/// Returns the requests of a session's calls, as JSON.
fn requests(session: &mut Session) -> Vec<String> {
    let text = exported(session);
    let actions = text.lines().map(|line| serde_json::from_str::<Json>(line).expect("it is JSON"));
    actions.filter_map(|action| Some(action.get("request")?["request"].to_string())).collect()
}

#[test]
fn values_count_from_one_and_skip_those_that_the_user_wrote() {
    let mut session = session("abd", 3);
    order(&mut session, "ask n1 x=2; clients on; until 1500000");
    let requests = requests(&mut session);
    let values =
        requests.iter().filter_map(|it| it.split_once("\"value\":")?.1.trim_end_matches('}').parse().ok());
    assert_eq!(values.take(4).collect::<Vec<i64>>(), [2, 1, 3, 4]);
}

#[test]
fn transactions_of_the_workload_leave_the_single_digits_to_the_user() {
    let mut session = session("2pc", 3);
    let state = order(
        &mut session,
        "ask n1 x=10, y=11; clients on; until 1500000; ask n1 x=1, y=2, z=3; until 2000000",
    );
    assert!(state["ended"].is_null() && list(&state["held"]).contains(&json!("Serializability")), "{state}");
    assert!(requests(&mut session).concat().contains("\"value\":12}"));
}

#[test]
#[ignore = "slow"]
fn no_algorithm_has_long_numbers_in_its_requests() {
    for entry in ALGORITHMS {
        let name = entry.name();
        let mut session = session(name, entry.subject.min_nodes.max(3));
        let state = order(&mut session, "clients on; until 2000000");
        assert_eq!(state["ended"], Json::Null, "{name}");
        let requests = requests(&mut session);
        assert!(!requests.is_empty(), "{name}");
        // A read of Spanner's past quotes a timestamp, and Dynamo's context has the identifiers of writers.
        for request in requests.iter().filter(|it| !it.contains("\"at\"") && !it.contains("\"seen\"")) {
            let longest = request.split(|c: char| !c.is_ascii_digit()).map(str::len).max();
            assert!(longest <= Some(3), "{name}: {request}");
        }
    }
}

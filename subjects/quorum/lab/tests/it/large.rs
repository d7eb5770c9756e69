//! ABD and Dynamo in runs that are larger than those of sweeps.
use std::sync::atomic::{AtomicUsize, Ordering};

use synod_lab_checks::{config, run, run_size};
use synod_lab_core::Simulated;
use synod_quorum_lab::{
    abd::Abd,
    dynamo::{Dynamo, DynamoNode},
};
use synod_simulator::{Draws, Fault, Liveness, ReuseResponse, Site, repeating};

#[test]
fn registers_and_dynamo_take_ten_thousand_keys() {
    fn check<A: Simulated>() {
        let mut config = config::<A>(1, &run_size(3, 300, 5), &[Fault::Crash]);
        config.load.insert("keys".to_owned(), "10000".to_owned());
        assert!(A::load(&config.load).is_ok());
        let outcome = run::<A>(&config, &mut ());
        assert_eq!(outcome.violation, None);
        assert!(matches!(outcome.liveness, Liveness::Live { .. }), "{:?}", outcome.liveness);
    }
    check::<Abd>();
    check::<Dynamo>();
}

/// `repeating` searches earlier calls for a response to reuse in a request, such as a get's context. Here
/// none ever matches, which is the worst case. The search must still stop after two passes over the latest
/// 1,024 calls.
#[test]
fn a_client_looks_at_no_more_earlier_calls_in_a_run_that_is_ten_times_as_long() {
    static CALLS_EXAMINED: AtomicUsize = AtomicUsize::new(0);
    let never_matches: ReuseResponse<DynamoNode> = |_, _| {
        CALLS_EXAMINED.fetch_add(1, Ordering::Relaxed);
        None
    };
    let outcome = run::<Dynamo>(&config::<Dynamo>(1, &run_size(3, 1, 1), &[]), &mut ());
    let call = outcome.calls.iter().find(|call| call.returned.is_some()).expect("a call is answered");
    let looks = [3_000, 30_000].map(|calls| {
        let mut draws = Draws::new(1, Site::Workload, 0, 0);
        repeating(never_matches, call.request.clone(), call.client, &vec![call.clone(); calls], &mut draws);
        CALLS_EXAMINED.swap(0, Ordering::Relaxed)
    });
    assert_eq!(looks, [2 * 1_024; 2]);
}

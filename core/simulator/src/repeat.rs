//! Lets simulated clients make requests that quote an earlier response.
//!
//! For example, a workload cannot draw a lock's token at random. It draws a request that needs one, and the
//! algorithm's `ReuseResponse` fills in the token that an earlier call returned. Different responses give
//! different variants of the request.
use synod_protocol::{ClientCall, ClientId, Node};

use crate::Draws;

/// Inserts an earlier call's response into a request. Returns `None` if the request cannot use it.
pub type ReuseResponse<N> = fn(&<N as Node>::Request, &ClientCall<N>) -> Option<<N as Node>::Request>;

/// Chooses the earlier response that a request reuses. This is usually the client's own latest one, as for a
/// correct client, and any other in one call of three. Without such a response, the request is unchanged.
/// Only the latest 1,024 calls are considered.
pub fn repeating<N: Node>(
    reuse_response: ReuseResponse<N>,
    request: N::Request,
    client: ClientId,
    calls: &[ClientCall<N>],
    draws: &mut Draws,
) -> N::Request {
    let mut own_calls = recent_answered_calls(calls).filter(|call| call.client == client);
    let with_own_latest = own_calls.find_map(|call| reuse_response(&request, call));
    let picks_at_random = draws.chance(1.0 / 3.0);
    match with_own_latest {
        Some(with_own_latest) if !picks_at_random => with_own_latest,
        _ => {
            let mut variants = with_each_response(reuse_response, &request, calls);
            let index = draws.below(variants.len().max(1) as u64) as usize;
            if variants.is_empty() { request } else { variants.swap_remove(index) }
        }
    }
}

/// Returns the request's variants for earlier responses, the latest first. An index thus stays valid when
/// older calls are removed.
pub(crate) fn with_each_response<N: Node>(
    reuse_response: ReuseResponse<N>,
    request: &N::Request,
    calls: &[ClientCall<N>],
) -> Vec<N::Request> {
    let mut variants = Vec::new();
    for call in recent_answered_calls(calls) {
        if let Some(variant) = reuse_response(request, call)
            && !variants.contains(&variant)
        {
            variants.push(variant);
        }
        if variants.len() == MAX_VARIANTS {
            break;
        }
    }
    variants
}

/// Returns the recent calls that have a response, the latest first.
fn recent_answered_calls<N: Node>(calls: &[ClientCall<N>]) -> impl Iterator<Item = &ClientCall<N>> {
    calls.iter().rev().take(MAX_CALLS).filter(|call| call.returned.is_some())
}

/// A request that can use no response, such as a read, would otherwise be tried with every call of the run.
const MAX_CALLS: usize = 1_024;

/// The most variants of one request. Responses older than these are not reused.
const MAX_VARIANTS: usize = 16;

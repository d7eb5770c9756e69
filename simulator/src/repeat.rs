//! Requests that reuse an earlier response, such as a lock's token.
use synod_protocol::{ClientCall, ClientId, Node};

use crate::Draws;

/// Inserts an earlier call's response into a request. Returns `None` if the request cannot use it.
pub type ReuseResponse<N> = fn(&<N as Node>::Request, &ClientCall<N>) -> Option<<N as Node>::Request>;

/// Chooses the earlier response that a request reuses. This is usually the client's own latest one, as for a correct client, and any other
/// in one call of three. Without such a response, the request is unchanged. Only the latest 1,024 calls are considered.
pub fn repeating<N: Node>(
    repeat: ReuseResponse<N>,
    request: N::Request,
    client: ClientId,
    calls: &[ClientCall<N>],
    draws: &mut Draws,
) -> N::Request {
    let mut own = recent(calls).filter(|call| call.client == client);
    let latest = own.find_map(|call| repeat(&request, call));
    let is_any = draws.chance(1.0 / 3.0);
    match latest {
        Some(latest) if !is_any => latest,
        _ => {
            let mut variants = with_each_response(repeat, &request, calls);
            let index = draws.below(variants.len().max(1) as u64) as usize;
            if variants.is_empty() { request } else { variants.swap_remove(index) }
        }
    }
}

/// Returns the request's variants for earlier responses, the latest first. An index thus stays valid when older calls are removed.
pub(crate) fn with_each_response<N: Node>(
    repeat: ReuseResponse<N>,
    request: &N::Request,
    calls: &[ClientCall<N>],
) -> Vec<N::Request> {
    let mut variants = Vec::new();
    for call in recent(calls) {
        let variant = repeat(request, call);
        variants.extend(variant.filter(|variant| !variants.contains(variant)));
        if variants.len() == MAX_VARIANTS {
            break;
        }
    }
    variants
}

/// Returns the recent calls that have a response, the latest first.
fn recent<N: Node>(calls: &[ClientCall<N>]) -> impl Iterator<Item = &ClientCall<N>> {
    calls.iter().rev().take(MAX_CALLS).filter(|call| call.returned.is_some())
}

/// A request that can use no response, such as a read, would otherwise be tried with every call of the run.
const MAX_CALLS: usize = 1_024;

/// The most variants of one request. Responses older than these are not reused.
const MAX_VARIANTS: usize = 16;

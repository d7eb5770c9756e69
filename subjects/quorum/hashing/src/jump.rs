//! Jump consistent hash (Lamping & Veach, *A Fast, Minimal Memory, Consistent Hash Algorithm*, 2014).
use crate::HashingError;

/// Returns the bucket of a key, from 0 to `buckets - 1`. It needs no memory, and about ln `buckets` steps.
///
/// Buckets have numbers and no names: only the last one can leave. The results are those of the paper's
/// function, so other implementations agree with this one.
///
/// # Errors
/// Fails if there is no bucket.
pub fn jump(key: u64, buckets: u32) -> Result<u32, HashingError> {
    /// The key seeds a linear congruential generator with this multiplier.
    const MULTIPLIER: u64 = 2_862_933_555_777_941_757;
    if buckets == 0 {
        return Err(HashingError::NoServers);
    }
    let mut state = key;
    let mut bucket = 0;
    loop {
        state = state.wrapping_mul(MULTIPLIER).wrapping_add(1);
        // A key in bucket b is still there among n buckets with probability (b + 1) / n. One draw says at
        // which n it leaves.
        let stretch = f64::from(1u32 << 31) / ((state >> 33) + 1) as f64;
        match u32::try_from((f64::from(bucket + 1) * stretch) as u64) {
            Ok(next) if next < buckets => bucket = next,
            _ => return Ok(bucket),
        }
    }
}

//! Writes a [`DiskId`] as the one number for which `Join`, `Admit` and the stored members have room.
//!
//! A disk without a nonce is its number. Otherwise the number is in the upper half, and the nonce in the
//! lower one.
use synod_protocol::DiskId;

pub(super) fn pack(disk: DiskId) -> u64 {
    match disk.nonce {
        Some(nonce) if disk.number > 0 => (disk.number << 32) | u64::from(nonce.get()),
        _ => disk.number,
    }
}

/// Reads the field `disk` of a `Join` or an `Admit`.
pub fn unpack(disk: u64) -> DiskId {
    match disk >> 32 {
        0 => DiskId::new(disk),
        number => DiskId::new(number).with_nonce(disk as u32),
    }
}

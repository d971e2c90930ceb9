//! The bytes of a snapshot. That of a state of version 1 is just the state. A later one begins with [`VERSION_MARK`]
//! and its version.

use super::{Bytes, StateMachine, size};
use proofmark_protocols::internal::cause;

/// Encodes a state machine. Its size is found first, since a buffer that grows takes up to three times the memory.
pub(crate) fn encode_snapshot<S: StateMachine>(machine: &S) -> Bytes {
    let header_bytes = if S::LATEST_VERSION == 1 { 0 } else { VERSION_MARK.len() + size_of::<u32>() };
    encode_into(machine, Vec::with_capacity(header_bytes + size(machine) as usize)).into()
}

pub(super) fn encode_into<S: StateMachine>(machine: &S, mut buffer: Vec<u8>) -> Vec<u8> {
    if let version @ 2.. = machine.version_of_state() {
        buffer.extend_from_slice(VERSION_MARK);
        buffer.extend_from_slice(&version.to_le_bytes());
    }
    machine.encode_state(buffer)
}

/// Returns the state machine in a snapshot, and the bytes after it.
pub(super) fn decode<S: StateMachine>(snapshot: &[u8]) -> Result<(S, &[u8]), String> {
    let (version, state) = match snapshot.strip_prefix(VERSION_MARK).and_then(<[u8]>::split_first_chunk) {
        Some((version, state)) => (u32::from_le_bytes(*version), state),
        None => (1, snapshot),
    };
    if !(1..=S::LATEST_VERSION).contains(&version) {
        return Err(format!("the snapshot has version {version} of the state machine, which this program lacks"));
    }
    S::decode_state(version, state)
        .map_err(|error| format!("the snapshot is not of this state machine: {}", cause(&error)))
}

/// These bytes are no valid length, tag or integer of 16 to 64 bits, so a release without versions fails to read them.
const VERSION_MARK: &[u8] = b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\xffPMVERS";

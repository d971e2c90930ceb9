//! Tests of published protocol libraries.
//!
//! Each `passes` test works around the known defects of its library. Each `finds` test omits one workaround, and
//! `defects` confirms each defect with a fixed schedule.

mod augrim;
mod defects;
mod foca;
mod noraft;
mod raft;
mod simple_raft;

/// Returns one of the options that a random number selects.
fn bit(random: u64, index: usize) -> bool {
    (random >> index) & 1 == 1
}

fn encode(values: &[u64]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_le_bytes()).collect()
}

fn decode(bytes: &[u8]) -> Vec<u64> {
    bytes.chunks(8).map(|chunk| u64::from_le_bytes(chunk.try_into().unwrap())).collect()
}

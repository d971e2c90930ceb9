//! A correct storage, transport and state machine, to begin with and to plant bugs in.

mod disk;
mod transport;

pub use disk::SampleDisk;
pub use proofmark_raft_runs::{REGISTERS, Registers};
pub use transport::SampleTransport;

use crate::parts::System;
use proofmark_conform::sim::SimRng;

/// The system of the samples.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sample;

impl System for Sample {
    type Disk = SampleDisk;
    type Transport = SampleTransport;
    type Machine = Registers;

    fn disk(&self, _: u64, voters: &[u64]) -> SampleDisk {
        SampleDisk::new(voters)
    }

    fn transport(&self, _: u64) -> SampleTransport {
        SampleTransport::default()
    }

    fn machine(&self, _: u64) -> Registers {
        Registers::default()
    }

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8> {
        Registers::write(dice.below(REGISTERS as u64) as u8, number)
    }

    fn query(&self, dice: &mut SimRng) -> Vec<u8> {
        vec![dice.below(REGISTERS as u64) as u8]
    }
}

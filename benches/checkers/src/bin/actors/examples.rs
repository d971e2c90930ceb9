//! Stateright's examples. Their types are private, so each module builds its model itself.

#![allow(warnings, clippy::all, clippy::pedantic, reason = "the included code is Stateright's")]

use crate::run::Job;
use proofmark_bench_checkers::cost::Cost;

/// An example with its constants.
pub struct Example {
    pub name: &'static str,
    /// The depth at which all searches end, if the example has too many states.
    pub depth: Option<usize>,
    /// Whether it has a property of the history alone.
    pub has_history: bool,
    pub run: fn(&Job) -> Cost,
}

pub const EXAMPLES: [Example; 4] = [
    Example { name: "paxos", depth: None, has_history: true, run: paxos::run },
    Example { name: "linearizable-register", depth: None, has_history: true, run: linearizable_register::run },
    Example { name: "single-copy-register", depth: None, has_history: true, run: single_copy_register::run },
    Example { name: "raft", depth: Some(10), has_history: false, run: raft::run },
];

mod paxos {
    include!(concat!(env!("OUT_DIR"), "/paxos.rs"));

    pub fn run(job: &super::Job) -> super::Cost {
        let network = Network::new_unordered_nonduplicating([]);
        job.run_register(PaxosModelCfg { client_count: 3, server_count: 3, network }.into_model())
    }
}

mod linearizable_register {
    include!(concat!(env!("OUT_DIR"), "/linearizable-register.rs"));

    pub fn run(job: &super::Job) -> super::Cost {
        let network = Network::new_ordered([]);
        job.run_register(AbdModelCfg { client_count: 2, server_count: 3, network }.into_model())
    }
}

mod single_copy_register {
    include!(concat!(env!("OUT_DIR"), "/single-copy-register.rs"));

    pub fn run(job: &super::Job) -> super::Cost {
        let network = Network::new_unordered_nonduplicating([]);
        job.run_register(SingleCopyModelCfg { client_count: 4, server_count: 1, network }.into_model())
    }
}

mod raft {
    include!(concat!(env!("OUT_DIR"), "/raft.rs"));

    pub fn run(job: &super::Job) -> super::Cost {
        let network = Network::new_unordered_nonduplicating([]);
        job.run(RaftModelCfg { server_count: 3, network }.into_model(), |actors| actors)
    }
}

//! Multi-Paxos on a network that the tests control. The links compare it with its model; these tests cover the paper's
//! rules, and what the model omits: flow control, timeouts, and progress.

mod cluster;
mod limits;
mod members;
mod paper;
mod random;

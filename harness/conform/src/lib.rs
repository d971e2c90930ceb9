//! Holds code to its model, for any protocol.
//!
//! | module | what it has |
//! | --- | --- |
//! | [`cluster`] | the nodes of a system as a model, which is explored as any other |
//! | [`mapping`] | how the states and events of code are seen as the model's |
//! | [`steps`] | a check of single steps, for protocols that do not terminate |
//! | [`sim`], [`trace`] | a simulator of runs with faults, and whether the model explains what they record |
//! | [`cover`], [`links`] | paths through the model that the code is driven along, and all links of a system |
//! | [`history`] | whether what clients saw is linearizable |
//! | [`interleave`], [`explain`] | threads in every order, and whether the model explains what they were told |
//! | [`outcome`] | what a link says of a system |

#![forbid(unsafe_code)]

pub mod alignment;
pub mod cluster;
mod counts;
pub mod cover;
pub mod explain;
pub mod history;
pub mod interleave;
pub mod links;
pub mod mapping;
pub mod outcome;
pub mod outside;
pub mod sim;
mod step;
pub mod steps;
pub mod trace;

// Former names, which released programs use.
#[doc(hidden)]
pub use self::alignment as beside;

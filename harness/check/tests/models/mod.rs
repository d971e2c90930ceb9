//! The types of models that the tests share. Closures give them their behaviour.

mod graph;
mod heavy;
pub(crate) mod script;

pub(crate) use graph::{Graph, Number, Text, shuffled};
pub(crate) use heavy::{Counts, Heavy};

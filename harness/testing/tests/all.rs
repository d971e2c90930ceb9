//! The integration tests, in one executable.

mod bounds;
mod deadlocks;
mod defaults;
mod discoveries;
mod driver;
mod early;
mod failures;
mod gaps;
mod graph;
mod kinds;
mod machine;
mod models;
mod nodes;
mod options;
mod oracle;
mod pages;
mod ready;
mod simulation;
mod sizes;
mod stored;
mod threads;
mod turns;

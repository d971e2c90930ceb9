//! Tests with limits of time and memory, which busy tests in the same process would disturb.

mod common;
mod honesty;
mod limits;

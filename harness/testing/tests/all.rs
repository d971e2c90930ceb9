//! The integration tests, in one executable.

mod driver;
mod early;
mod failures;
mod kinds;
mod models;
mod nodes;
mod options;
mod oracle;
mod ready;

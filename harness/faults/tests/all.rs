//! The integration tests, in one executable.

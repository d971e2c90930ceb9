//! The integration tests, in one executable.

#[cfg(unix)]
mod network;
#[cfg(unix)]
mod process;
#[cfg(unix)]
mod puppet;

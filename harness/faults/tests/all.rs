//! The integration tests, in one executable.

#[cfg(unix)]
mod config;
#[cfg(unix)]
mod network;
#[cfg(unix)]
mod process;
#[cfg(unix)]
mod puppet;
#[cfg(unix)]
mod run;
#[cfg(unix)]
mod surroundings;

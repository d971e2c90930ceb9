//! The integration tests, in one executable.

#[cfg(unix)]
macro_rules! needs_python {
    () => {
        if !crate::surroundings::has_python() {
            return;
        }
    };
}

#[cfg(unix)]
mod cluster;
#[cfg(unix)]
mod config;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod machine;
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

//! Helper processes: the supervisor of each process tree, the switch of a network of namespaces, the first stage of a
//! traced command, and the probe of user namespaces.
//!
//! They must outlive a killed test or change their whole process, so they cannot be threads. Each is this program
//! again, with a hidden command.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{env, io};

/// Returns the argument that may name a helper, and notes that this program runs helpers.
pub(crate) fn requested() -> Option<String> {
    CAN_BE_HELPER.store(true, Ordering::Relaxed);
    env::args_os().nth(1)?.into_string().ok()
}

/// Returns the program that runs helpers.
pub(crate) fn program() -> io::Result<PathBuf> {
    if CAN_BE_HELPER.load(Ordering::Relaxed) {
        // This link still works if the program is rebuilt during a long run.
        return if cfg!(target_os = "linux") { Ok("/proc/self/exe".into()) } else { env::current_exe() };
    }
    let (own, path) = (env::current_exe()?, env::var_os("PATH").unwrap_or_default());
    // Cargo puts programs into `PROFILE`, and tests into `PROFILE/build/PACKAGE/HASH/out`.
    let profile = own.ancestors().nth(4).filter(|above| above.ends_with("build")).and_then(Path::parent);
    let near = own.ancestors().skip(1).take(2).chain(profile);
    let directories = near.map(PathBuf::from).chain(env::split_paths(&path));
    directories.map(|directory| directory.join(PROGRAM)).find(|file| file.is_file()).ok_or_else(|| {
        io::Error::other(format!("call `proofmark_faults::run_if_helper` first in `main`, or install `{PROGRAM}`"))
    })
}

static CAN_BE_HELPER: AtomicBool = AtomicBool::new(false);

pub(crate) const SUPERVISOR: &str = "__faults-supervisor";
pub(crate) const TRACED: &str = "__faults-traced";
#[cfg(target_os = "linux")]
pub(crate) const SWITCH: &str = "__faults-switch";
#[cfg(target_os = "linux")]
pub(crate) const USER_PROBE: &str = "__faults-user-probe";
const PROGRAM: &str = "proofmark-faults-helper";

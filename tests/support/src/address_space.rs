//! Tests under `ulimit -v`. That limit holds for a whole process, so such a test starts itself again.

use std::process::Command;
use std::{env, thread};

/// Runs the body of the current test in a process that may map this many KiB, and that has these variables.
///
/// # Panics
///
/// Panics with the output of that process if the test fails there.
pub fn with_address_space(kibibytes: u64, variables: &[(&str, &str)], body: impl FnOnce()) {
    // Other systems do not enforce the limit, or refuse to set it.
    if !cfg!(target_os = "linux") || env::var_os(IS_LIMITED).is_some() {
        return body();
    }

    let mut command = Command::new("sh");
    command.arg("-c").arg(format!(r#"ulimit -v {kibibytes} && exec "$0" --exact "$1""#));
    command.arg(env::current_exe().unwrap()).arg(thread::current().name().unwrap());
    let output = command.envs(variables.iter().copied()).env(IS_LIMITED, "1").output().unwrap();

    let printed = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && printed.contains(" 1 passed"), "{printed}");
}

const IS_LIMITED: &str = "HAS_LIMITED_ADDRESS_SPACE";

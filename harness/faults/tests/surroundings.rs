//! The things that tests need from the machine, and ways to run a test without them.

use proofmark_faults::network::{Host, Network};
use proofmark_test_support::{allows_namespaces, report_missing, skip};
use std::process::Command;
use std::sync::LazyLock;
use std::{env, thread};

/// Returns whether `python3` works. If not, it says so, or fails in CI.
pub(crate) fn has_python() -> bool {
    static WORKS: LazyLock<bool> = LazyLock::new(|| succeeds(&["python3", "-S", "-c", ""]));
    if !*WORKS {
        report_missing("python3");
    }
    *WORKS
}

/// Returns `None` only if another program cannot create namespaces either, or there are no TUN devices.
pub(crate) fn namespaces(hosts: &[Host]) -> Option<Network> {
    match Network::namespaces(hosts) {
        Ok(network) => Some(network),
        Err(error) => {
            assert!(!allows_namespaces(), "`unshare` can create namespaces, but we cannot: {error}");
            skip(&format!("{error}; `unshare` fails too"));
            None
        }
    }
}

/// Returns whether this process cannot create namespaces. If it can, this runs the test again in one that cannot.
#[cfg(target_os = "linux")]
pub(crate) fn lacks_namespaces() -> bool {
    if let Err(error) = Network::namespaces(&[Host::new("a", 0)]) {
        assert!(!allows_namespaces(), "`unshare` can create namespaces, but we cannot: {error}");
        return true;
    }
    // This limit belongs to the new user namespace.
    is_after(&["unshare", "-Ur"], "echo 0 > /proc/sys/user/max_user_namespaces")
}

/// Returns whether a shell has run a script before this test. If not, this runs the test again in that way.
pub(crate) fn is_after(wrapper: &[&str], script: &str) -> bool {
    const VARIABLE: &str = "PROOFMARK_TEST_AGAIN";
    if env::var_os(VARIABLE).is_some() {
        return true;
    }
    let mut command = Command::new("env");
    command.args(wrapper).args(["sh", "-c", &format!(r#"{script} && exec "$0" --exact "$1""#)]);
    command.arg(env::current_exe().unwrap()).arg(thread::current().name().unwrap()).env(VARIABLE, "1");
    let output = command.output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    false
}

fn succeeds(command: &[&str]) -> bool {
    Command::new(command[0]).args(&command[1..]).output().is_ok_and(|output| output.status.success())
}

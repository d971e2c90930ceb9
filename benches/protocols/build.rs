//! Sets `VERSION_<name>` for each dependency of the lock tables, so that the output names the measured versions.

use std::env;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.lock");
    if !cfg!(feature = "lock-tables") {
        return;
    }

    // `cargo metadata` would download the dependencies of all other suites.
    let output = Command::new(env::var_os("CARGO").expect("cargo sets it"))
        .args(["tree", "--edges=normal", "--depth=1", "--prefix=none", "--color=never"])
        .args(["--no-default-features", "--features=lock-tables"])
        .output()
        .expect("cargo starts");
    assert!(output.status.success(), "`cargo tree` failed: {}", String::from_utf8_lossy(&output.stderr));

    for line in String::from_utf8_lossy(&output.stdout).lines() {
        let mut words = line.split(' ');
        if let (Some(name), Some(version)) = (words.next(), words.next()) {
            println!("cargo::rustc-env=VERSION_{name}={}", version.trim_start_matches('v'));
        }
    }
}

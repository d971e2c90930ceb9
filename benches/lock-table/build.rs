//! Sets `VERSION_<name>` for each direct dependency, so that the output names the versions that were measured.

use std::env;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.lock");

    // `cargo metadata` would download the dependencies of all other suites.
    let output = Command::new(env::var_os("CARGO").expect("cargo sets it"))
        .args(["tree", "--edges=normal", "--depth=1", "--prefix=none", "--color=never"])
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

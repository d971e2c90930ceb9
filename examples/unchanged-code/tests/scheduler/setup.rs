//! The other parts of a project still work in the instrumented build. `src/lib.rs` has a unit test and a doc test.

use std::process::Command;

#[test]
fn the_build_script_has_run() {
    assert_eq!(env!("THREADS_OF_BUILD_SCRIPT"), "2");
}

#[test]
fn a_program_without_proofmark_runs() {
    let output = Command::new(env!("CARGO_BIN_EXE_unchanged-code")).args(["a", "b", "a"]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "a 0\nb 1\na 0\n");
}

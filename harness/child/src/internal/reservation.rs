//! The line that a test prints if its pass is much weaker than it looks.

use std::io::{self, Write as _};
use std::thread;

/// Prints `warning: test NAME passes, but CLAUSE`, which `cargo test` shows although the test passes.
///
/// Call it on the test's own thread, since libtest names that thread after the test. The clause has one line.
pub fn print(clause: &str) {
    let line = match thread::current().name() {
        None | Some("main") => format!("warning: the test passes, but {clause}\n"),
        Some(test) => format!("warning: test {test} passes, but {clause}\n"),
    };
    // libtest captures only macros such as `eprintln!`. A single write keeps the lines of two tests apart.
    let _ = io::stderr().write_all(line.as_bytes());
}

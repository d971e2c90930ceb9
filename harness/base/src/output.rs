//! Marks the output of a failed run among that of all others.

/// Performs the shrunk run once more, between two lines that mark what it prints.
///
/// libtest keeps the output of all runs, and stable Rust can neither read nor discard it. So call this after the last
/// other run, and the marked lines come directly before the report.
pub fn marked<T>(run: impl FnOnce() -> T) -> T {
    println!("\n{START}");
    let result = run();
    println!("{END}");
    result
}

/// The line before the output.
pub const START: &str = "==== output of the failing run; any output above is from other runs ====";
/// The line after the output.
pub const END: &str = "==== end of the output of the failing run ====";

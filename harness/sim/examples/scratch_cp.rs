//! Scratch.
#[path = "../tests"] mod t { mod crash_points; }
fn main() {}

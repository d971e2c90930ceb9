//! Transcripts of the command line, with output and exit codes.
//!
//! Each transcript runs in a directory of its own, a copy of the `.in` beside it.

#[test]
fn transcripts() {
    trycmd::TestCases::new().case("tests/cli/*.trycmd").run();
}

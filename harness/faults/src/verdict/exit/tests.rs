use super::{explain_exit, origin};

/// The files are the output of real programs. Only long stack traces are cut.
#[test]
fn the_cause_is_found_above_the_stack_trace_of_each_language() {
    for (log, cause) in [
        (include_str!("samples/c.txt"), "Assertion `length>4' failed."),
        (include_str!("samples/go.txt"), "fatal error: fault"),
        (include_str!("samples/java.txt"), "Caused by: java.io.EOFException"),
        (include_str!("samples/node.txt"), "Error: ENOENT: no such file or directory, open 'data/CURRENT'"),
        (include_str!("samples/python.txt"), "sqlite3.DatabaseError: file is not a database"),
        (include_str!("samples/rust.txt"), "index out of bounds: the len is 1 but the index is 7"),
    ] {
        let lines: Vec<_> = ["error: connection refused"].into_iter().chain(log.lines()).collect();
        assert!(origin(&lines).unwrap().ends_with(cause), "{log}");
        let excerpt = explain_exit(&lines, 1);
        assert!(excerpt.len() < 10 && excerpt.iter().any(|line| line.ends_with(cause)), "{excerpt:?}");
    }
}

#[test]
fn a_panic_outranks_the_sessions_that_end_around_it() {
    let lines = ["FATAL:  starting up", "PANIC:  could not fdatasync", "FATAL:  in recovery mode", "LOG:  shut down"];
    assert_eq!(origin(&lines).unwrap(), lines[1]);
}

#[test]
fn a_broken_invariant_outranks_the_signal_that_follows_it() {
    let lines = [r#"{"msg":"Invariant failure"}"#, r#"{"msg":"Writing fatal message","signal":6}"#];
    assert_eq!(origin(&lines).unwrap(), lines[0]);
}

#[test]
fn the_last_lines_are_always_shown() {
    assert_eq!(explain_exit(&["panic: no log", "a", "b", "c"], 2), ["panic: no log", "…", "b", "c"]);
    assert_eq!(explain_exit(&["started with --panic-on-error", "b", "c"], 2), ["b", "c"]);
    assert_eq!(origin(&[]), None);
}

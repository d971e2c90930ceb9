//! The command line where the world is unkind: nobody reads, nobody writes, nobody waits.

use crate::program::{finish, json, proofmark, run};
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::process::Stdio;

/// Returns a pipe whose reader has gone away.
fn unread_pipe() -> std::io::PipeWriter {
    std::io::pipe().unwrap().1
}

#[test]
fn a_reader_that_goes_away_changes_no_verdict() {
    let here = tempfile::tempdir().unwrap();
    for (arguments, code) in [
        ("list", 0),
        ("man", 0),
        ("--help", 0),
        ("kv --help", 0),
        ("ring --help", 0),
        ("conform two-phase-commit --link Refinement --mutant forgets-before-acknowledged", 30),
        ("completions bash", 0),
        ("check voting", 0),
        ("check consensus --mutant drop-nothing-chosen", 12),
        ("check voting --max-states 10 --format json", 20),
    ] {
        let (ended, _, told) = finish(proofmark(here.path(), arguments).stdout(unread_pipe()));
        assert_eq!(ended, code, "{arguments:?}: {told}");
        assert_eq!(told, "", "{arguments:?}");
    }
}

/// Writes to `/dev/full` fail like those to a full disk.
#[test]
fn output_that_is_lost_is_not_success() {
    let Ok(full) = File::options().write(true).open("/dev/full") else {
        return proofmark_test_support::skip("this system has no /dev/full");
    };
    let here = tempfile::tempdir().unwrap();
    for arguments in ["list", "--help", "check voting", "check voting --format json"] {
        let (code, _, told) = finish(proofmark(here.path(), arguments).stdout(full.try_clone().unwrap()));
        assert_eq!(code, 70, "{arguments}");
        assert!(told.contains("the exit code will be 70, whatever is found"), "{arguments:?}: {told}");
    }
}

#[test]
fn closed_standard_error_is_no_panic() {
    let here = tempfile::tempdir().unwrap();
    assert_eq!(finish(proofmark(here.path(), "check nothing").stderr(unread_pipe())).0, 2);
}

/// A file stands where the directory should be made: this refuses root too, which a read-only mode would not.
#[test]
fn a_directory_that_cannot_be_written_costs_a_warning_and_no_verdict() {
    let here = tempfile::tempdir().unwrap();
    std::fs::write(here.path().join(".proofmark"), "").unwrap();
    let (code, out, told) = run(here.path(), "check consensus --mutant drop-nothing-chosen");
    assert_eq!(code, 12);
    assert!(out.contains("agreement is violated"), "{out}");
    assert!(told.starts_with("warning: counterexamples cannot be stored"), "{told}");
    assert_eq!(told.lines().count(), 1, "{told}");
}

#[cfg(unix)]
#[test]
fn arguments_that_are_not_utf_8_are_refused() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;
    let here = tempfile::tempdir().unwrap();
    let odd = OsStr::from_bytes(b"con\xffsensus");
    for before in ["check", "check consensus --set", "mutants", "replay", ""] {
        let (code, _, told) = finish(proofmark(here.path(), before).arg(odd));
        assert_eq!(code, 2, "{before:?}: {told}");
        assert!(told.starts_with("error: "), "{before:?}: {told}");
    }
    // A directory may be called anything.
    let report = here.path().join(odd);
    let output = proofmark(here.path(), "check consensus --report").arg(&report).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(report.join("index.html").is_file());
}

#[test]
fn constants_beyond_the_model_give_no_verdict_and_name_the_remedy() {
    let directory = tempfile::tempdir().unwrap();
    let (code, _, errors) = run(directory.path(), "check raft.cluster --bound members-disk --set messages=0");
    assert_ne!(code, 0);
    assert!(errors.contains("limit the number of messages") && errors.contains("not a verdict"), "{errors}");
}

#[test]
fn colours_are_for_terminals_or_for_whoever_asks() {
    let here = tempfile::tempdir().unwrap();
    let escape = "\u{1b}[";
    assert!(!run(here.path(), "check consensus").1.contains(escape));
    assert!(run(here.path(), "check consensus --color always").1.contains(escape));
    assert!(!finish(proofmark(here.path(), "check consensus").env("NO_COLOR", "1")).1.contains(escape));
}

#[test]
fn the_requested_files_are_written() {
    let here = tempfile::tempdir().unwrap();
    let judgement =
        json(&mut proofmark(here.path(), "check naive-lock --report r --junit j.xml --itf traces --github"), 0);
    assert_eq!(judgement["verdict"], "ok");

    let shown = judgement["properties"].as_array().unwrap().iter().find(|p| p["verdict"] == "expected").unwrap();
    let id = shown["counterexample"]["id"].as_str().unwrap();
    for file in ["r/index.html", "j.xml", "summary.md", &format!("traces/{id}.itf.json")] {
        assert!(here.path().join(file).is_file(), "{file}");
    }
    let (code, out, _) = run(here.path(), &format!("replay {id}"));
    assert!((11..=13).contains(&code), "{out}");
}

/// Whatever it was doing when Ctrl-C came, it ends with 130, or with its verdict if it was done.
#[cfg(unix)]
#[test]
fn ctrl_c_at_any_moment_ends_cleanly() {
    use rustix::process::{Pid, Signal, kill_process};
    use std::os::unix::process::ExitStatusExt;
    use std::sync::mpsc;
    use std::time::Duration;

    let here = tempfile::tempdir().unwrap();
    let long = "check two-phase-commit --bound deep --set participants=12 --quiet";
    for (arguments, milliseconds) in
        [("verify", &[0, 7, 40, 120, 300, 700][..]), ("mutants", &[3, 25, 90]), (long, &[1, 60, 900])]
    {
        for &wait in milliseconds {
            let child =
                proofmark(here.path(), arguments).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
            std::thread::sleep(Duration::from_millis(wait));
            // A shell's background job starts with the signal ignored, and would lose one that precedes the handler.
            while ignores_ctrl_c(child.id()) {
                std::thread::sleep(Duration::from_millis(1));
            }
            // It may have ended by itself: then nobody is there to be told.
            let pid = Pid::from_child(&child);
            let _ = kill_process(pid, Signal::INT);
            let (ended, hears) = mpsc::channel::<()>();
            let again = std::thread::spawn(move || {
                // Without `/proc`, the signal may have been lost nevertheless.
                if hears.recv_timeout(Duration::from_secs(20)) == Err(mpsc::RecvTimeoutError::Timeout) {
                    let _ = kill_process(pid, Signal::INT);
                }
            });
            let output = child.wait_with_output().unwrap();
            drop(ended);
            again.join().unwrap();
            let told = String::from_utf8_lossy(&output.stderr);
            let ended = output.status.code();
            // Before `main` has begun there is no handler, and the shell shows the same 130.
            let early = output.status.signal() == Some(Signal::INT.as_raw());
            assert!(
                early || ended == Some(130) || (arguments != long && ended == Some(0)),
                "{arguments:?} {wait}: {told}"
            );
            assert!(!told.contains("panicked") && !told.contains("internal error"), "{arguments:?} {wait}: {told}");
            if arguments == long && ended == Some(130) {
                let shown = String::from_utf8_lossy(&output.stdout);
                assert!(shown.contains("incomplete: interrupted") || told.contains("interrupted: "), "{shown}{told}");
            }
        }
    }
}

/// Returns whether `/proc` shows that a running process ignores `SIGINT`.
#[cfg(target_os = "linux")]
fn ignores_ctrl_c(process: u32) -> bool {
    const SIGINT_BIT: u64 = 1 << 1;
    let stat = procfs::process::Process::new(process.cast_signed()).and_then(|process| process.stat());
    stat.is_ok_and(|stat| stat.state != 'Z' && stat.sigignore & SIGINT_BIT != 0)
}

#[cfg(all(unix, not(target_os = "linux")))]
fn ignores_ctrl_c(_: u32) -> bool {
    false
}

/// Ctrl-C also ends the benchmarks' child processes, even if only this program receives it.
#[cfg(unix)]
#[test]
fn ctrl_c_stops_the_benchmarks() {
    use rustix::process::{Pid, Signal, kill_process};
    use std::os::unix::fs::PermissionsExt;
    use std::time::{Duration, Instant};

    let here = tempfile::tempdir().unwrap();
    std::fs::create_dir(here.path().join("benches")).unwrap();
    std::fs::write(here.path().join("benches").join("Cargo.toml"), "").unwrap();
    // In the place of cargo: measures something, and then starts what takes long.
    let line = r#"{"bench":"b","subject":"proofmark","metric":"states/s","median":1.0,"low":1.0,"high":1.0}"#;
    let cargo = here.path().join("cargo");
    std::fs::write(&cargo, format!("#!/bin/sh\necho '{line}'\nsleep 100\necho done\n")).unwrap();
    std::fs::set_permissions(&cargo, std::fs::Permissions::from_mode(0o755)).unwrap();

    let mut bench = proofmark(here.path(), "bench --format json");
    let mut child = bench.env("CARGO", &cargo).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut first = String::new();
    BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut first).unwrap();
    assert_eq!(first.trim_end(), line);
    let interrupted = Instant::now();
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    // Standard error stays open for as long as anyone of them lives.
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(interrupted.elapsed() < Duration::from_secs(50));
}

/// `| head` while a long output is still being written.
#[test]
fn a_pipe_that_closes_half_way_is_no_panic() {
    let here = tempfile::tempdir().unwrap();
    let check = "check consensus voting single-decree-paxos two-phase-commit";
    let mut child = proofmark(here.path(), check).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut first = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut first).unwrap();
    let mut told = String::new();
    child.stderr.take().unwrap().read_to_string(&mut told).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(0), "{told}");
    assert!(first.starts_with("consensus at ci"), "{first}");
    assert!(!told.contains("panicked"), "{told}");
}

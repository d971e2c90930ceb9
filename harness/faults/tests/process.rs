//! Trees of processes are paused and killed whole, and none stays behind.

use crate::puppet::{PATIENCE, wait_until};
use proofmark_faults::process::{Launch, Log};
use std::io::{Read, Write};
use std::time::{Duration, Instant};

#[test]
fn a_command_gets_its_surroundings_and_its_output_is_logged() {
    let (directory, log) = (tempfile::tempdir().unwrap(), Log::new(Instant::now(), 1 << 16));
    std::fs::write(directory.path().join("file"), b"a\xffb\r\n").unwrap();
    let launch = Launch::new(["sh", "-c", r#"cat file; echo "$1 $NAME" > /dev/stderr; printf end; exit 3"#, "", "$x"]);
    let status = launch.directory(directory.path()).env("NAME", "value").log(&log).run(PATIENCE).unwrap();
    assert_eq!(status.unwrap().code(), Some(3));
    assert_eq!(texts(&log), ["a\u{fffd}b", "$x value", "end"]);
    assert!(log.lines().is_sorted_by_key(|line| line.at));
}

#[test]
fn pipes_end_when_the_command_closes_them() {
    let launch = Launch::new(["sh", "-c", "cat; exec sleep 600 >&-"]).piped_stdin().piped_stdout();
    let (mut process, mut output) = (launch.spawn().unwrap(), String::new());
    process.stdin.take().unwrap().write_all(b"echo").unwrap();
    process.stdout.take().unwrap().read_to_string(&mut output).unwrap();
    assert_eq!((output.as_str(), process.kill()), ("echo", None));
}

#[test]
fn errors_time_limits_and_exits_are_told_apart() {
    let error = Launch::new(["/no/such/program"]).spawn().unwrap_err().to_string();
    assert!(error.starts_with("cannot start `/no/such/program`: No such file"), "{error}");
    let error = Launch::new(["true"]).directory("/no/such/directory").spawn().unwrap_err().to_string();
    assert!(error.contains("cannot enter /no/such/directory"), "{error}");
    assert!(Launch::new(["sleep 1"]).spawn().unwrap_err().to_string().ends_with("must be separate texts"));
    assert!(Launch::new([""; 0]).spawn().is_err());
    assert_eq!(Launch::new(["sleep", "600"]).run(Duration::from_millis(10)).unwrap(), None);
    for code in [0, 1] {
        let process = Launch::new(["sh", "-c", &format!("exit {code}")]).spawn().unwrap();
        wait_until(|| process.ended().is_some());
        assert_eq!(process.kill().unwrap().code(), Some(code));
    }
}

#[test]
fn a_full_log_keeps_its_first_and_its_latest_lines() {
    let log = Log::new(Instant::now(), 4_000);
    Launch::new(["seq", "5000"]).log(&log).run(PATIENCE).unwrap();
    let lines = texts(&log);
    assert_eq!((&*lines[0], &*lines[lines.len() - 1]), ("1", "5000"));
    assert!(lines.len() < 200 && lines.len() as u64 + log.omitted() == 5_000);
    let log = Log::new(Instant::now(), 50_000);
    Launch::new(["head", "-c", "1000000", "/dev/zero"]).log(&log).run(PATIENCE).unwrap();
    assert!((1..50_000).contains(&texts(&log).concat().len()));
}

fn texts(log: &Log) -> Vec<String> {
    log.lines().into_iter().map(|line| line.text).collect()
}

/// These find processes by their working directory, which only Linux shows.
#[cfg(target_os = "linux")]
mod trees {
    use super::{Launch, PATIENCE, wait_until};
    use proofmark_faults::network::{Host, Network};
    use proofmark_faults::process::Process;
    use rustix::process::{Pid, Signal, kill_process_group};
    use std::os::unix::process::CommandExt;
    use std::path::Path;
    use std::process::{Command, Stdio};
    use std::{env, io};

    #[test]
    fn a_pause_and_a_kill_reach_grandchildren_and_daemons() {
        let directory = tempfile::tempdir().unwrap();
        let process = start_family(directory.path());
        assert!(process.pause());
        assert_eq!(states(directory.path(), "sleep"), "TTT");
        assert!(process.resume());
        wait_until(|| states(directory.path(), "sleep") == "SSS");
        assert!(process.pause());
        assert_eq!(process.kill(), None);
        assert_eq!(states(directory.path(), ""), "");
    }

    #[test]
    fn a_process_is_found_whatever_bytes_its_name_has() {
        let directory = tempfile::tempdir().unwrap();
        let script = r"printf 'odd\377) S 1 (\n)' > /proc/$$/comm; setsid sleep 600; exit";
        let process = Launch::new(["sh", "-c", script]).directory(directory.path()).spawn().unwrap();
        wait_until(|| states(directory.path(), "sleep") == "S" && states(directory.path(), "odd") == "S");

        assert!(process.pause());
        assert_eq!(["odd", "sleep"].map(|name| states(directory.path(), name)), ["T", "T"]);
        assert_eq!(process.kill(), None);
        assert_eq!(states(directory.path(), ""), "");
    }

    #[test]
    fn a_command_runs_as_long_as_its_daemon() {
        let process = Launch::new(["sh", "-c", "setsid sleep 600 &"]).spawn().unwrap();
        assert!(process.wait(PATIENCE).unwrap().success());
        assert_eq!(process.ended(), None);
        assert!(process.pause());
        assert_eq!(process.kill(), None);
    }

    #[test]
    fn a_command_does_not_outlive_a_killed_supervisor() {
        let directory = tempfile::tempdir().unwrap();
        let launch = Launch::new(["sh", "-c", "read line; kill -9 $PPID; sleep 600"]).directory(directory.path());
        let mut process = launch.piped_stdin().spawn().unwrap();
        process.stdin = None;
        assert!(!process.wait(PATIENCE).unwrap().success());
        wait_until(|| states(directory.path(), "").is_empty());
    }

    #[test]
    fn a_tree_that_keeps_growing_is_killed() {
        let directory = tempfile::tempdir().unwrap();
        let script = "for i in $(seq 300); do (setsid sleep 600 &); done; sleep 600";
        let process = Launch::new(["sh", "-c", script]).directory(directory.path()).spawn().unwrap();
        wait_until(|| states(directory.path(), "sleep").len() > 5);
        drop(process);
        assert_eq!(states(directory.path(), ""), "");
    }

    #[test]
    fn nothing_outlives_an_exit_a_panic_or_a_signal() {
        const VARIABLE: &str = "PROOFMARK_TEST_ENDING";
        if let Ok(ending) = env::var(VARIABLE) {
            let _network = Network::namespaces(&[Host::new("a", 1)]);
            let family = start_family(&env::current_dir().unwrap());
            assert!(family.pause());
            io::stdin().lines().next();
            assert_ne!(ending, "panic");
            std::process::exit(0);
        }
        let signals = [("Ctrl-C", Signal::INT), ("kill", Signal::KILL)].map(|(name, signal)| (name, Some(signal)));
        for (ending, signal) in [("exit", None), ("panic", None)].into_iter().chain(signals) {
            let (directory, mut command) = (tempfile::tempdir().unwrap(), Command::new("env"));
            // A shell's background job inherits that it ignores Ctrl-C.
            command.arg("--default-signal=INT").arg(env::current_exe().unwrap()).arg("nothing_outlives_an_exit");
            command.env(VARIABLE, ending).current_dir(&directory).process_group(0);
            let mut tool = command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
            wait_until(|| states(directory.path(), "sleep") == "TTT");
            if let Some(signal) = signal {
                kill_process_group(Pid::from_child(&tool), signal).unwrap();
            }
            assert_eq!(tool.wait().unwrap().success(), ending == "exit");
            wait_until(|| states(directory.path(), "").is_empty());
        }
    }

    /// Starts a child, a grandchild in another session, and a daemon without an environment.
    fn start_family(directory: &Path) -> Process {
        let script = "(env -i setsid sleep 600 &); setsid sh -c 'sleep 600; exit' & sleep 600; exit";
        let process = Launch::new(["sh", "-c", script]).directory(directory).spawn().unwrap();
        wait_until(|| states(directory, "sleep").len() == 3);
        process
    }

    /// Returns the states of the processes in a directory whose name contains `name`.
    fn states(directory: &Path, name: &str) -> String {
        let directory = directory.canonicalize().unwrap();
        let all = procfs::process::all_processes().unwrap().flatten();
        let inside = all.filter(|process| process.cwd().is_ok_and(|cwd| cwd == directory));
        inside
            .filter_map(|process| process.stat().ok())
            .filter(|stat| stat.comm.contains(name))
            .map(|stat| stat.state)
            .collect()
    }
}

//! The files, processes and signals of the command `fence`.

use crate::cluster::{Cluster, address, assert_has, wait_until};
use crate::process::{PROGRAM, Process, Shell, send};
use proofmark_impl::kv::Protocol;
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs::{self, File, TryLockError};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::time::Duration;
use tokio::process::Command;

/// Starts a script inside the fence, and waits until it prints `inside`. `fence` leads a process group.
async fn enter(shell: &Shell, script: &str) -> Process {
    let mut fence = Shell::with_default_signals();
    fence.args(RUN_BASH).arg(script).process_group(0);
    let process = shell.start_with(fence, "");
    process.prints("inside").await;
    process
}

/// Waits until `fence` has finished starting a script with [`TRAP`]. It passes signals on only then.
async fn wait_for_setup(fence: &Process) {
    send(fence.id(), Signal::USR1);
    fence.prints("signalled").await;
}

/// Checks that the next holder's command runs only after [`WRITE`] has ended.
async fn assert_next_holder_waits(shell: &Shell) {
    let path = |name| shell.path(name);
    let mut next = shell.start("fence f --sequencer 2 -- sh -c 'echo second >> order'");
    tokio::time::sleep(Duration::from_millis(300)).await;
    let is_closed = matches!(File::open(path("f")).unwrap().try_lock(), Err(TryLockError::WouldBlock));
    fs::write(path("go"), "").unwrap();
    assert!(is_closed, "the fence is open while its command runs");
    assert_eq!(next.exit().await, Some(0));
    assert_eq!(fs::read_to_string(path("order")).unwrap(), "first\nsecond\n");
}

#[tokio::test]
async fn the_fence_stays_closed_whatever_the_command_does_with_its_descriptors() {
    for prelude in [":", CLOSE, REPLACE] {
        let shell = Shell::new(&[]);
        let mut first = enter(&shell, &format!("{prelude}; {WRITE}")).await;
        assert_next_holder_waits(&shell).await;
        assert_eq!(first.exit().await, Some(0));
    }
}

#[tokio::test]
async fn the_fence_stays_closed_when_the_parent_is_killed() {
    for prelude in [":", CLOSE] {
        let shell = Shell::new(&[]);
        let mut first = enter(&shell, &format!("{TRAP}; {prelude}; {WRITE}")).await;
        wait_for_setup(&first).await;
        assert_eq!(first.stop(Signal::KILL).await, None);
        assert_next_holder_waits(&shell).await;
    }
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn the_fence_stays_closed_when_the_parent_is_killed_without_proc() {
    if !proofmark_test_support::allows_namespaces() {
        return proofmark_test_support::skip("hiding /proc needs user namespaces");
    }
    let (shell, mut fence) = (Shell::new(&[]), crate::lock_command::descendants::without_proc());
    fence.args(RUN_BASH).arg(format!("{TRAP}; {CLOSE}; {WRITE}"));
    let mut first = shell.start_with(fence, "");
    first.prints("inside").await;
    wait_for_setup(&first).await;
    assert_eq!(first.stop(Signal::KILL).await, None);
    assert_next_holder_waits(&shell).await;
}

/// `lock` kills the group. A command under `sudo` survives that, like one that has left the group.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn the_fence_stays_closed_when_the_command_survives_its_process_group() {
    let shell = Shell::new(&[]);
    let script = format!("{TRAP}; {CLOSE}; {WRITE}");
    let mut first = enter(&shell, &format!("exec setsid bash -c {}", shlex::try_quote(&script).unwrap())).await;
    wait_for_setup(&first).await;
    kill_process_group(Pid::from_raw(first.id()).unwrap(), Signal::KILL).unwrap();
    assert_eq!(first.exit().await, None);
    assert_next_holder_waits(&shell).await;
}

#[tokio::test]
async fn a_background_process_keeps_the_fence_closed_after_the_command_has_ended() {
    for prelude in [":", REPLACE] {
        let shell = Shell::new(&[]);
        let mut first = enter(&shell, &format!("{prelude}; ( ({WRITE}) & ); exit 3")).await;
        assert_eq!(first.exit().await, Some(3));
        assert_next_holder_waits(&shell).await;
    }
}

#[tokio::test]
async fn each_signal_reaches_the_command_once() {
    let shell = Shell::new(&[]);
    let script = "for s in HUP INT QUIT USR1 TERM; do trap \"echo $s >> got\" $s; done; mkfifo idle; echo inside; \
                  while [ -e f ] && [ ! -e go ]; do read -t 0.05 <> idle; done; exit 7";
    let (mut fence, mut expected) = (enter(&shell, script).await, String::new());
    let got = || fs::read_to_string(shell.path("got")).unwrap_or_default();
    let group = Pid::from_raw(fence.id()).unwrap();
    for (signal, name) in [(Signal::HUP, "HUP"), (Signal::INT, "INT"), (Signal::QUIT, "QUIT"), (Signal::TERM, "TERM")] {
        send(fence.id(), signal);
        expected.extend([name, "\n"]);
        wait_until(async || got().len() >= expected.len()).await;

        // While `fence` is stopped, the command handles the group's signal. So a second one cannot merge with it.
        send(fence.id(), Signal::STOP);
        kill_process_group(group, signal).unwrap();
        expected.extend([name, "\n"]);
        wait_until(async || got().len() >= expected.len()).await;
        send(fence.id(), Signal::CONT);
        send(fence.id(), Signal::USR1);
        expected += "USR1\n";
        wait_until(async || got().len() >= expected.len()).await;
        assert_eq!(got(), expected);
    }
    fs::write(shell.path("go"), "").unwrap();
    assert_eq!((fence.exit().await, got()), (Some(7), expected));
}

#[tokio::test]
async fn fence_ends_by_the_signal_that_has_ended_its_command() {
    let shell = Shell::new(&[]);
    let real_time = cfg!(target_os = "linux").then_some(40);
    for signal in [Signal::INT, Signal::TERM, Signal::USR2].map(Signal::as_raw).into_iter().chain(real_time) {
        let mut fence = enter(&shell, "exec sh -c 'echo inside; exec sleep 100'").await;
        Command::new("sh").args(["-c", &format!("kill -{signal} {}", fence.id())]).status().await.unwrap();
        assert_eq!(fence.status().await.signal(), Some(signal));
        // The command has ended too, or this would wait.
        shell.run("fence f --sequencer 1 -- true", 0).await;
    }
    for signal in [Signal::KILL, Signal::PIPE, Signal::SEGV].map(Signal::as_raw) {
        let mut fence = enter(&shell, &format!("echo inside; ulimit -c 0; kill -{signal} $$")).await;
        assert_eq!((fence.status().await.signal(), fence.output()), (Some(signal), "inside\n".to_owned()));
    }
}

#[tokio::test]
async fn a_script_needs_no_interpreter_line() {
    let shell = Shell::new(&[]);
    let script = shell.path("script");
    // A descriptor of this process could live on in another test's child, and make the script busy.
    Command::new("sh").args(["-c", r#"echo 'echo "$1"; exit 5' > "$0""#]).arg(&script).status().await.unwrap();
    fs::set_permissions(script, fs::Permissions::from_mode(0o755)).unwrap();
    assert_eq!(shell.run("fence f --create --sequencer 1 -- ./script 'a b'", 5).await, "a b\n");
}

/// Starts a cluster, and returns it with the start of a `lock` command that names it. The tests' environment has
/// another address, so `fence` must learn this one from `lock`.
async fn start_cluster() -> (Cluster, String) {
    let cluster = Cluster::ready(Protocol::Raft, 1).await;
    let lock = format!("lock --timeout 40s --endpoints {}", cluster.nodes[&1].address());
    (cluster, lock)
}

#[tokio::test]
async fn only_the_current_holder_creates_a_missing_fence() {
    let ((_cluster, lock), shell) = (start_cluster().await, Shell::new(&[address()]));
    let path = |name| shell.path(name);
    // The environment of the first holder stands for a job that was frozen.
    let variables = shell.run(&format!("{lock} a -- env"), 0).await;
    let former_holder = async || {
        let mut program = Command::new(PROGRAM);
        program.envs(
            variables.lines().filter(|line| line.starts_with("PROOFMARK_")).filter_map(|line| line.split_once('=')),
        );
        let mut fence = shell.start_with(program, "fence f -- touch late");
        assert_eq!(fence.exit().await, Some(77), "{}", fence.output());
        fence.output()
    };
    let current_holder = format!("{lock} a -- '{PROGRAM}' fence f -- echo ran");

    assert_eq!(shell.run(&current_holder, 0).await, "ran\n");
    assert_has(&former_holder().await, "sequencer 1 is stale: the fence has admitted 2");
    fs::write(path("f"), "").unwrap();
    assert_has(&former_holder().await, "f is missing or empty, and sequencer 1 is stale");
    assert_eq!(fs::read(path("f")).unwrap(), b"");
    fs::remove_file(path("f")).unwrap();
    assert_has(&former_holder().await, "f is missing or empty, and sequencer 1 is stale");
    assert!(!path("f").exists() && !path("late").exists());
    assert_eq!(shell.run(&current_holder, 0).await, "ran\n");
}

#[tokio::test]
async fn a_fence_refuses_a_second_lock_or_cluster_until_it_is_deleted() {
    let (((_first, first), (_second, second)), shell) =
        (tokio::join!(start_cluster(), start_cluster()), Shell::new(&[address()]));
    let (fence, file) = (format!("-- '{PROGRAM}' fence f -- true"), shell.path("f"));
    shell.run(&format!("{first} a {fence}"), 0).await;
    let before = fs::read(&file).unwrap();
    // The first of these has the sequencer that the fence has admitted.
    for other in [format!("{second} a"), format!("{second} a"), format!("{first} b")] {
        assert_has(&shell.run(&format!("{other} {fence}"), 77).await, "f is the fence of lock \"a\" of cluster");
    }
    // The holder has passed on only some of its variables.
    let enter = format!("'{PROGRAM}' fence f -- true");
    let without_cluster = format!("-- env -u PROOFMARK_LOCK_CLUSTER {enter}");
    assert_has(&shell.run(&format!("{first} b {without_cluster}"), 77).await, "f is the fence of lock \"a\"");
    let empty = shell.run(&format!("{first} b -- env PROOFMARK_LOCK_CLUSTER= {enter}"), 2).await;
    assert_has(&empty, "PROOFMARK_LOCK_CLUSTER names no cluster");
    let unnamed = shell.run(&format!("{second} a -- env -u PROOFMARK_LOCK {enter}"), 2).await;
    assert_has(&unnamed, "PROOFMARK_LOCK is missing");
    assert_eq!(fs::read(&file).unwrap(), before);
    shell.run(&format!("{first} a {without_cluster}"), 0).await;
    shell.run(&format!("{first} a {fence}"), 0).await;

    // The owner follows the file.
    fs::rename(file, shell.path("renamed")).unwrap();
    let renamed = format!("-- '{PROGRAM}' fence renamed -- true");
    assert_has(&shell.run(&format!("{first} b {renamed}"), 77).await, "renamed is the fence of lock \"a\"");
    shell.run(&format!("{first} a {renamed}"), 0).await;
    shell.run(&format!("{second} b {fence}"), 0).await;
}

/// Writes when the test lets it. It also ends if the test's directory is removed.
const WRITE: &str = "echo inside; while [ -e f ] && [ ! -e go ]; do sleep 0.05; done; echo first >> order";
const RUN_BASH: [&str; 8] = ["fence", "f", "--create", "--sequencer", "1", "--", "bash", "-c"];
const TRAP: &str = "trap 'echo signalled' USR1";
/// Closes the inherited descriptors, as `ssh` does.
const CLOSE: &str = r#"for n in {3..64}; do eval "exec $n>&-"; done"#;
const REPLACE: &str = "exec 3>log 4>log 5>log 6>log 7>log 8>log 9>log";

//! The commands `lock` and `fence`.

use crate::cluster::{Cluster, address, assert_has, wait_until};
use crate::locks::view_with;
use crate::mock;
use crate::process::{Process, Shell, send};
use proofmark_impl::drive::Refusal;
use proofmark_impl::kv::{self, Protocol};
use proofmark_impl::locks::service::{Request, Response, SessionId};
use rustix::process::Signal;
use std::fs;
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;

/// A mock of the lock service. It grants every lock, and ends a session only when the test says so. A real node would
/// end a short lease whenever the machine stalls.
struct Service(Arc<Mutex<Renewals>>);

struct Renewals {
    answer: Result<Response, Refusal>,
    /// Number of renewals that have got this answer.
    count: usize,
}

impl Service {
    async fn start() -> (Self, Shell) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let shell = Shell::new(&[listener.local_addr().unwrap().to_string()]);
        let renewals = Arc::new(Mutex::new(Renewals { answer: Ok(Response::Done), count: 0 }));
        let service = Self(Arc::clone(&renewals));
        mock::start(listener, move |request| {
            let kv::Request::Lock(request) = request else { return Some(Ok(Ok(kv::Response::Lineage(None)))) };
            let answer = match request {
                Request::Open { nonce, .. } => Ok(Response::Opened(SessionId { number: 1, nonce: *nonce })),
                Request::Acquire(..) => Ok(Response::Granted { sequencer: 1, data: "".into() }),
                Request::KeepAlive(_) => {
                    let mut renewals = renewals.lock().unwrap();
                    renewals.count += 1;
                    renewals.answer.clone()
                }
                _ => Ok(Response::SessionEnded),
            };
            Some(answer.map(|response| Ok(kv::Response::Lock(response))))
        });
        (service, shell)
    }

    fn answer_renewals(&self, answer: Result<Response, Refusal>) {
        *self.0.lock().unwrap() = Renewals { answer, count: 0 };
    }

    /// Refuses all renewals, and waits until the holder says that its lease may have expired.
    async fn endanger(&self, holder: &Process) {
        self.answer_renewals(Err(Refusal::Busy));
        // After a stall, the holder may have said so before. It has handled all earlier answers once it asks again.
        wait_until(async || self.0.lock().unwrap().count >= 2).await;
        wait_until(async || {
            let output = holder.output();
            output.rfind("the lease may have expired") > output.rfind("the lease is renewed")
        })
        .await;
    }
}

async fn start() -> (Cluster, Shell) {
    let cluster = Cluster::ready(Protocol::Raft, 1).await;
    let shell = cluster.shell();
    (cluster, shell)
}

/// Starts `lock` with a command that makes itself a group leader and has a child, and returns the ID of that child.
async fn hold(shell: &Shell, options: &str) -> (Process, String) {
    let process = shell.start(&format!("lock a {options} -- timeout 100 sh -c 'sleep 100 & echo $! runs; wait'"));
    let output = process.prints(" runs").await;
    let child = output.lines().find_map(|line| line.strip_suffix(" runs")).unwrap().to_owned();
    (process, child)
}

/// Waits until a process is in one of these states of `ps`. One that is gone counts as a zombie, `Z`.
pub(crate) async fn wait_for_state(process: &str, states: &str) {
    wait_until(async || {
        let output = tokio::process::Command::new("ps").args(["-o", "stat=", "-p", process]).output().await.unwrap();
        states.contains(String::from_utf8_lossy(&output.stdout).trim().chars().next().unwrap_or('Z'))
    })
    .await;
}

#[tokio::test]
async fn commands_get_their_arguments_and_exit_with_their_codes() {
    let (_cluster, shell) = start().await;
    fs::write(shell.path("notes"), "my notes").unwrap();
    let long = format!("lock {} -- true", "a".repeat(257));
    let nowhere = format!("lock a --endpoints {} --timeout 100ms -- true", address());
    for (line, code, output) in [
        (
            "lock 'é $a' --data 'a\tb' -- sh -c 'echo \"$PROOFMARK_LOCK $PROOFMARK_SEQUENCER $0\"; exit 3' '$x;'",
            3,
            "é $a 1 $x;",
        ),
        ("lock 'é $a' --status", 0, r"free, data: a\tb"),
        ("lock a --status --format json", 0, r#""holders":0"#),
        ("lock a -- sh -c 'kill -9 $$'", 137, ""),
        ("lock a -- no-such-program", 127, "cannot run no-such-program"),
        ("lock a -- ./notes", 126, "cannot run ./notes"),
        ("lock a --wait 1ns -- true", 0, ""),
        ("lock a --status", 0, "free"),
        ("lock '' -- true", 2, "the name of the lock is empty"),
        (&long, 2, "the limit is 256"),
        ("lock a --lease 2h -- true", 2, "between 100 ms and 1 hour"),
        ("lock a --lock-delay 2m -- true", 2, "at most 1 minute"),
        ("lock a --shared --data b -- true", 2, "cannot be used with"),
        ("lock a", 2, "required arguments"),
        (&nowhere, 69, "the cluster is unavailable"),
        ("fence f --sequencer 5 -- true", 2, "f is missing or empty; check the path, or start a new fence"),
        ("fence f --create --sequencer 5 -- sh -c 'exit 4'", 4, ""),
        ("fence f --sequencer 4 -- echo ran", 77, "sequencer 4 is stale: the fence has admitted 5"),
        ("fence notes --sequencer 4 -- true", 2, "notes is not the file of a fence"),
        ("fence none/f --create --sequencer 4 -- true", 74, "none/f"),
        ("fence f --sequencer 5 -- no-such-program", 127, "cannot run"),
        ("fence f -- true", 2, "--sequencer"),
    ] {
        assert_has(&shell.run(line, code).await, output);
    }
    assert_eq!(fs::read_to_string(shell.path("notes")).unwrap(), "my notes");
}

#[tokio::test]
async fn others_wait_or_give_up_and_signals_reach_the_command() {
    let (cluster, shell) = start().await;
    let watch = shell.start("lock a --watch");
    let (mut holder, child) = hold(&shell, "--shared").await;
    shell.run("lock a --shared --wait 0 -- true", 0).await;
    assert_has(&shell.run("lock a --wait 0 -- echo ran", 75).await, "lock a is taken");
    shell.run("lock a --wait 100ms -- true", 75).await;
    let mut impatient = shell.start_with(Shell::with_default_signals(), "lock a -- echo ran");
    let mut patient = shell.start("lock a -- echo ran");
    watch.prints("shared by 1, sequencer 1, 2 waiting").await;
    assert_eq!((impatient.stop(Signal::INT).await, impatient.output()), (None, String::new()));
    assert_eq!(view_with(&cluster, "a", |_| true).await.waiters, 1);
    assert_eq!(holder.stop(Signal::TERM).await, Some(143));
    wait_for_state(&child, "Z").await;
    assert_eq!((patient.exit().await, patient.output()), (Some(0), "ran\n".to_owned()));
}

#[tokio::test]
async fn a_command_is_paused_in_jeopardy_and_killed_when_the_lock_is_lost() {
    let (service, shell) = Service::start().await;
    let (mut holder, child) = hold(&shell, SHORT_LEASE).await;
    service.endanger(&holder).await;
    wait_for_state(&child, "T").await;
    holder.prints("the command is paused").await;
    service.answer_renewals(Ok(Response::Done));
    holder.prints("the command continues").await;
    wait_for_state(&child, "SR").await;

    send(holder.id(), Signal::STOP);
    service.answer_renewals(Ok(Response::SessionEnded));
    assert_eq!(holder.stop(Signal::CONT).await, Some(76));
    assert_has(&holder.output(), "the lock is lost; the command was killed");
    wait_for_state(&child, "Z").await;
}

#[tokio::test]
async fn no_process_of_the_command_outlives_the_lock() {
    let (service, shell) = Service::start().await;
    let child = shell.run("lock a -- sh -c 'sleep 100 & echo $!'", 0).await;
    wait_for_state(child.trim(), "Z").await;
    for is_paused in [false, true] {
        let (mut holder, child) = hold(&shell, SHORT_LEASE).await;
        if is_paused {
            service.endanger(&holder).await;
            wait_for_state(&child, "T").await;
        }
        holder.stop(Signal::KILL).await;
        wait_for_state(&child, "Z").await;
    }
}

#[cfg(target_os = "linux")]
pub(crate) mod descendants;
#[cfg(target_os = "linux")]
mod users;

/// util-linux's `script` provides the terminal.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_command_borrows_the_terminal_and_ctrl_c_ends_the_calling_script() {
    use std::process::Stdio;
    use tokio::io::AsyncWriteExt;

    let (cluster, shell) = start().await;
    let (output, directory) = (shell.path("output"), &shell.directory);
    let lock = format!(
        "'{}' lock a --lease 1h --endpoints {}",
        env!("CARGO_BIN_EXE_proofmark-kv"),
        cluster.nodes[&1].address()
    );
    let lines = format!(
        "{lock} -- sh -c 'read a; echo command:$a' | cat; read b; echo script:$b; \
         {lock} -- sh -c 'read c; echo again:$c; read d; echo resumed:$d; exec cat'; echo continued"
    );
    let mut script = tokio::process::Command::new("script");
    // Tests in the background of a shell ignore Ctrl-C, and the script would inherit that.
    script.args(["-qc", "exec env --default-signal=INT sh lines", "/dev/null"]).env("SHELL", "/bin/sh");
    fs::write(directory.path().join("lines"), lines).unwrap();
    script.current_dir(directory).stdin(Stdio::piped()).stdout(fs::File::create(&output).unwrap());
    let mut script = script.kill_on_drop(true).spawn().unwrap();
    let mut keys = script.stdin.take().unwrap();
    for (typed, shown) in [("1\n", "command:1"), ("2\n", "script:2"), ("3\n", "again:3"), ("\x1a4\n", "resumed:4")] {
        keys.write_all(typed.as_bytes()).await.unwrap();
        wait_until(async || fs::read_to_string(&output).unwrap().contains(shown)).await;
    }
    keys.write_all(b"\x03").await.unwrap();
    crate::cluster::in_time(script.wait()).await.unwrap();
    assert!(!fs::read_to_string(&output).unwrap().contains("continued"));
    assert_eq!(view_with(&cluster, "a", |_| true).await.holders, None);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_real_time_signal_gives_128_plus_its_number() {
    let (_cluster, shell) = start().await;
    for signal in [35, 64] {
        assert_eq!(shell.run(&format!("lock a -- sh -c 'kill -{signal} $$'"), 128 + signal).await, "");
    }
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn the_end_of_a_command_is_noticed_although_the_caller_has_blocked_sigchld() {
    let (_cluster, shell) = start().await;
    for wrapper in ["lock a", "fence f --create --sequencer 1"] {
        let mut env = tokio::process::Command::new("env");
        env.args(["--block-signal=CHLD", env!("CARGO_BIN_EXE_proofmark-kv")]);
        let mut process = shell.start_with(env, &format!("{wrapper} -- sh -c 'sleep 0.3; exit 3'"));
        assert_eq!(process.exit().await, Some(3), "{wrapper}");
    }
}

/// Options with which a holder is soon in jeopardy, but never gives up by itself.
const SHORT_LEASE: &str = "--lease 2s --grace 1h --timeout 1h";

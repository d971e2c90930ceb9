//! A command cannot escape by changing its user, unless a flag allows it.

use super::descendants::{id_of, is_running};
use super::{SHORT_LEASE, Service, start, wait_for_state};
use crate::cluster::{address, assert_has, wait_until};
use crate::locks::view_with;
use crate::process::{PROGRAM, Process, Shell, send};
use proofmark_impl::locks::service::Response;
use rustix::process::{Signal, geteuid};
use std::fs::{self, File, Permissions};
use std::os::unix::fs::{PermissionsExt, chown};
use tokio::process::Command;

/// The user who runs `lock`.
#[derive(Clone, Copy, Debug)]
pub(super) enum User {
    OfTheTest,
    /// An ordinary user, which only root can become.
    Nobody,
}

impl User {
    /// Returns root and an ordinary user, or only the latter if the test runs as one.
    pub(super) fn all() -> Vec<Self> {
        if geteuid().is_root() { vec![Self::OfTheTest, Self::Nobody] } else { vec![Self::OfTheTest] }
    }

    pub(super) fn start(self, shell: &Shell, line: &str) -> Process {
        match self {
            Self::OfTheTest => shell.start_with(Shell::with_default_signals(), line),
            Self::Nobody => {
                chown(shell.directory.path(), Some(NOBODY), None).unwrap();
                let mut env = Command::new("env");
                env.args(["--default-signal", "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", PROGRAM]);
                shell.start_with(env, line)
            }
        }
    }
}

/// Compiles `helper.c` into the shell's directory.
pub(super) async fn compile_helper(shell: &Shell) {
    fs::write(shell.path("helper.c"), include_str!("helper.c")).unwrap();
    let status = Command::new("cc").args(["helper.c", "-o", "helper"]).current_dir(&shell.directory).status().await;
    assert!(status.unwrap().success());
}

/// Makes the helper a setuid program of a third user without privileges, which only root and nobody can run.
async fn install_setuid_helper(shell: &Shell) {
    compile_helper(shell).await;
    let helper = shell.path("helper");
    chown(&helper, Some(NOBODY - 1), Some(NOBODY)).unwrap();
    fs::set_permissions(helper, Permissions::from_mode(0o4750)).unwrap();
}

fn lock(user: User, shell: &Shell, options: &str, script: &str) -> Process {
    user.start(shell, &format!("lock a {options} -- sh -c {}", shlex::try_quote(script).unwrap()))
}

#[tokio::test]
async fn sudo_is_refused_with_the_remedy() {
    let shell = Shell::new(&[address()]);
    let ordinary = *User::all().last().unwrap();
    assert_has(
        &ordinary.start(&shell, "lock a -- ./sudo true").finish(2).await,
        "run `lock` itself under `sudo`, or accept the risk with --allow-user-change",
    );
    assert_has(&shell.run("lock --help", 0).await, "\"no new privileges\"");
}

#[tokio::test]
async fn as_root_a_change_of_user_is_no_escape() {
    if !geteuid().is_root() {
        return run_as_root().await;
    }
    let mut findmnt = Command::new("findmnt");
    let mount = findmnt.args(["-no", "OPTIONS", "-T"]).arg(std::env::temp_dir()).output().await.unwrap();
    if String::from_utf8_lossy(&mount.stdout).contains("nosuid") {
        return proofmark_test_support::skip("a setuid program needs a TMPDIR that is mounted without nosuid");
    }
    // `killpg` fails for the first command. For the second it succeeds, since it reaches the shell.
    let (alone, with_shell) = (format!("exec {OTHER}"), format!("{OTHER}; true"));
    tokio::join!(
        a_setuid_program_keeps_its_user(),
        root_stops_every_user(),
        the_capability_to_change_users_needs_that_to_kill(),
        a_survivor_keeps_the_lock_held(),
        a_survivor_is_not_reported_as_paused_or_killed(&alone),
        a_survivor_is_not_reported_as_paused_or_killed(&with_shell),
        a_survivor_keeps_its_fence_closed(),
    );
}

async fn a_setuid_program_keeps_its_user() {
    let (_service, shell) = Service::start().await;
    install_setuid_helper(&shell).await;
    for (options, code, output) in [("", 1, "the user has not changed\n"), (ALLOW, 0, "65533\n")] {
        let mut holder = lock(User::Nobody, &shell, options, "./helper become id -u");
        assert_eq!((holder.exit().await, holder.output().as_str()), (Some(code), output));
    }
}

async fn root_stops_every_user() {
    let (service, shell) = Service::start().await;
    install_setuid_helper(&shell).await;
    let mut holder = lock(User::OfTheTest, &shell, SHORT_LEASE, &format!("setsid {OTHER}; true"));
    let other = id_of(&holder, "other").await;
    service.endanger(&holder).await;
    wait_for_state(&other.to_string(), "T").await;
    service.answer_renewals(Ok(Response::SessionEnded));
    assert_eq!(holder.exit().await, Some(76));
    assert!(procfs::process::Process::new(other).is_err());
}

async fn the_capability_to_change_users_needs_that_to_kill() {
    let (_service, shell) = Service::start().await;
    for (dropped, options, code, output) in [
        ("-kill", "", 2, "grant CAP_KILL, drop CAP_SETUID, or accept the risk"),
        ("-kill", ALLOW, 0, "NoNewPrivs:"),
        ("-kill,-setuid", "", 0, "NoNewPrivs:\t1"),
    ] {
        let mut setpriv = Command::new("setpriv");
        setpriv.args([&format!("--bounding-set={dropped}"), &format!("--inh-caps={dropped}"), PROGRAM]);
        assert_has(
            &shell
                .start_with(setpriv, &format!("lock a {options} -- grep NoNewPrivs /proc/self/status"))
                .finish(code)
                .await,
            output,
        );
    }
}

async fn a_survivor_keeps_the_lock_held() {
    let (cluster, shell) = start().await;
    install_setuid_helper(&shell).await;
    let script = format!("{OTHER} & until [ -e end ]; do sleep 0.05; done; exit 3");
    let mut holder = lock(User::Nobody, &shell, ALLOW, &script);
    let other = id_of(&holder, "other").await;
    fs::write(shell.path("end"), "").unwrap();
    let note =
        format!("keeping the lock until the command's last process ends: no permission to signal process {other}");
    holder.prints(&note).await;
    send(holder.id(), Signal::TERM);
    wait_until(async || holder.output().matches(&note).count() == 2).await;
    assert!(view_with(&cluster, "a", |_| true).await.holders.is_some());

    send(other, Signal::KILL);
    assert_eq!(holder.exit().await, Some(3));
    assert_eq!(view_with(&cluster, "a", |_| true).await.holders, None);
}

async fn a_survivor_is_not_reported_as_paused_or_killed(script: &str) {
    let (service, shell) = Service::start().await;
    install_setuid_helper(&shell).await;
    let mut holder = lock(User::Nobody, &shell, &format!("{ALLOW} {SHORT_LEASE}"), script);
    let other = id_of(&holder, "other").await;
    let cause = format!("the command still runs: no permission to signal process {other}");
    service.endanger(&holder).await;
    holder.prints(&format!("warning: the lease may have expired; {cause}")).await;
    send(holder.id(), Signal::TERM);
    holder.prints("the signal cannot reach the whole command").await;

    service.answer_renewals(Ok(Response::SessionEnded));
    assert_eq!(holder.exit().await, Some(76));
    assert!(is_running(other));
    send(other, Signal::KILL);
    let output = holder.output();
    assert_has(&output, &format!("the lock is lost; {cause}"));
    assert!(!output.contains("killed"), "{output}");
}

async fn a_survivor_keeps_its_fence_closed() {
    let (_service, shell) = Service::start().await;
    install_setuid_helper(&shell).await;
    // The ordinary user may be unable to reach the program by its path.
    let script = format!("/proc/$PPID/exe fence f --create -- {OTHER} & until [ -e end ]; do sleep 0.05; done");
    let mut holder = lock(User::Nobody, &shell, ALLOW, &script);
    let other = id_of(&holder, "other").await;
    fs::write(shell.path("end"), "").unwrap();
    holder.prints("keeping the lock").await;

    let fence = File::open(shell.path("f")).unwrap();
    let is_closed = fence.try_lock().is_err();
    send(other, Signal::KILL);
    assert!(is_closed, "the fence is open while its command runs");
    assert_eq!(holder.exit().await, Some(0));
    fence.try_lock().unwrap();
}

/// Only root can start processes of two users. CI has `sudo`, which `.ci/install-tools` needs too.
async fn run_as_root() {
    if std::env::var_os("CI").is_none() {
        return proofmark_test_support::skip("commands of another user need root");
    }
    let mut sudo = Command::new("sudo");
    let output = sudo.arg("-n").arg(std::env::current_exe().unwrap()).arg("users::as_root").output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    assert!(!String::from_utf8_lossy(&output.stdout).contains("ok. 0 passed"), "{output:?}");
}

const NOBODY: u32 = 65_534;
const ALLOW: &str = "--allow-user-change";
const OTHER: &str = "./helper become sh -c 'echo $$ is the other; exec sleep 100'";

//! On Linux, a job includes its descendants in other process groups and sessions, and nothing else.

use super::users::{User, compile_helper};
use super::{SHORT_LEASE, Service, start, wait_for_state};
use crate::cluster::{assert_has, wait_until};
use crate::locks::view_with;
use crate::process::{PROGRAM, Process, Shell, send};
use proofmark_impl::locks::service::Response;
use rustix::process::Signal;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use tokio::process::Command;

/// A `lock` whose script has started processes in other groups and sessions.
struct Job {
    holder: Process,
    /// A child of `timeout`, an orphan with an empty environment, and a daemon.
    descendants: [i32; 3],
    keeper: i32,
}

impl Job {
    /// Starts a script that exits with 3 once the file `end` exists.
    async fn start(user: User, shell: &Shell, options: &str) -> Self {
        fs::write(shell.path("job"), SCRIPT).unwrap();
        loop {
            let holder = user.start(shell, &format!("lock a {options} -- sh job"));
            wait_until(async || {
                holder.output().matches(" is the ").count() == 4 || holder.output().contains("error: ")
            })
            .await;
            // A stall can outlast a short grace period.
            if !holder.output().contains("the lock is lost") && !holder.output().contains("session was lost") {
                return Self::of(holder).await;
            }
        }
    }

    async fn of(holder: Process) -> Self {
        Self {
            descendants: [
                id_of(&holder, "child").await,
                id_of(&holder, "orphan").await,
                id_of(&holder, "daemon").await,
            ],
            keeper: id_of(&holder, "keeper").await,
            holder,
        }
    }

    async fn wait_for_states(&self, states: &str) {
        for id in self.descendants {
            wait_for_state(&id.to_string(), states).await;
        }
    }

    #[track_caller]
    fn assert_all_are_gone(&self) {
        assert_eq!(self.descendants.map(|id| procfs::process::Process::new(id).is_ok()), [false; 3]);
    }
}

/// Waits until a process prints its ID and its name.
pub(super) async fn id_of(holder: &Process, name: &str) -> i32 {
    let suffix = format!(" is the {name}");
    let output = holder.prints(&suffix).await;
    output.lines().find_map(|line| line.trim_end().strip_suffix(&suffix)).unwrap().parse().unwrap()
}

pub(super) fn is_running(id: i32) -> bool {
    let stat = procfs::process::Process::new(id).and_then(|process| process.stat());
    stat.is_ok_and(|stat| matches!(stat.state, 'R' | 'S' | 'D'))
}

/// Runs a test as root and as an ordinary user at the same time, or only as the latter.
async fn as_each_user(test: impl AsyncFn(User)) {
    match User::all()[..] {
        [first, second] => _ = tokio::join!(Box::pin(test(first)), Box::pin(test(second))),
        _ => Box::pin(test(User::OfTheTest)).await,
    }
}

#[tokio::test]
async fn they_end_before_the_next_holder_begins() {
    as_each_user(async |user| {
        for (signal, code) in [(None, 3), (Some(Signal::TERM), 143)] {
            let (cluster, shell) = start().await;
            let mut job = Job::start(user, &shell, "").await;
            let files = job.descendants.map(|id| format!("/proc/{id}/status")).join(" ");
            let mut next = shell.start(&format!("lock a -- grep -sh '^State:' {files}"));
            view_with(&cluster, "a", |view| view.waiters == 1).await;
            match signal {
                Some(signal) => send(job.holder.id(), signal),
                None => fs::write(shell.path("end"), "").unwrap(),
            }
            next.exit().await;
            assert_eq!((next.output(), job.holder.exit().await), (String::new(), Some(code)));
        }
    })
    .await;
}

#[tokio::test]
async fn they_are_paused_in_jeopardy_and_killed_when_the_lock_is_lost() {
    as_each_user(async |user| {
        let (service, shell) = Service::start().await;
        let mut job = Job::start(user, &shell, SHORT_LEASE).await;
        service.endanger(&job.holder).await;
        job.wait_for_states("T").await;
        // Nobody else can end the pause.
        send(job.descendants[2], Signal::CONT);
        job.wait_for_states("T").await;
        service.answer_renewals(Ok(Response::Done));
        job.wait_for_states("SR").await;

        service.answer_renewals(Ok(Response::SessionEnded));
        assert_eq!(job.holder.exit().await, Some(76));
        job.assert_all_are_gone();
    })
    .await;
}

#[tokio::test]
async fn they_end_if_lock_is_killed_or_interrupted_without_a_lease() {
    as_each_user(async |user| {
        let end = async |signal, code| {
            let (service, shell) = Service::start().await;
            let mut job = Job::start(user, &shell, SHORT_LEASE).await;
            service.endanger(&job.holder).await;
            assert_eq!(job.holder.stop(signal).await, code);
            wait_for_state(&job.keeper.to_string(), "Z").await;
            job.assert_all_are_gone();
        };
        tokio::join!(end(Signal::KILL, None), end(Signal::TERM, Some(76)));
    })
    .await;
}

#[tokio::test]
async fn they_end_if_any_two_of_lock_and_its_helpers_are_killed() {
    as_each_user(async |user| {
        for victims in [&[0][..], &[1], &[2], &[0, 1], &[0, 2], &[1, 2]] {
            let (_service, shell) = Service::start().await;
            let mut job = Job::start(user, &shell, "").await;
            let reaper = procfs::process::Process::new(job.keeper).unwrap().stat().unwrap().ppid;
            let names = ["comm", "cmdline"].map(|file| fs::read_to_string(format!("/proc/{reaper}/{file}")).unwrap());
            let pkill_finds = |pattern| names.iter().any(|name| name.contains(pattern));
            assert!(!["proofmark", "lock", "keeper"].into_iter().any(pkill_finds), "{names:?}");

            // All are stopped first, so that none can react to the death of another.
            let ids = [job.keeper, reaper, job.holder.id()];
            for &victim in victims {
                send(ids[victim], Signal::STOP);
                wait_for_state(&ids[victim].to_string(), "T").await;
            }
            for &victim in victims {
                // Once `lock` has seen one helper die, it may be quicker to kill the other.
                let id = rustix::process::Pid::from_raw(ids[victim]).unwrap();
                let _ = rustix::process::kill_process(id, Signal::KILL);
            }
            if victims.contains(&2) {
                job.wait_for_states("Z").await;
            } else {
                assert_eq!(job.holder.exit().await, Some(74), "{victims:?}");
                assert_has(&job.holder.output(), "`lock-keeper` or its parent has ended");
                job.assert_all_are_gone();
            }
        }
    })
    .await;
}

#[tokio::test]
async fn they_are_paused_while_lock_is_stopped_and_killed_after_the_grace_period() {
    as_each_user(async |user| {
        let pause = async |stops_keeper| {
            let (_service, shell) = Service::start().await;
            let job = Job::start(user, &shell, SHORT_LEASE).await;
            send(job.holder.id(), Signal::STOP);
            if stops_keeper {
                send(job.keeper, Signal::STOP);
            }
            job.wait_for_states("T").await;
            send(job.holder.id(), Signal::CONT);
            job.wait_for_states("SR").await;
        };
        let expire = async {
            let (_service, shell) = Service::start().await;
            let mut job = Job::start(user, &shell, "--lease 2s --grace 1s --timeout 1h").await;
            send(job.holder.id(), Signal::STOP);
            job.wait_for_states("Z").await;
            assert_eq!(job.holder.stop(Signal::CONT).await, Some(76));
            assert_has(&job.holder.output(), "the lock is lost; the command was killed");
        };
        tokio::join!(pause(false), pause(true), expire);
    })
    .await;
}

#[tokio::test]
async fn ctrl_z_does_not_stop_lock() {
    let (_service, shell) = Service::start().await;
    let mut job = Job::start(User::OfTheTest, &shell, "").await;
    send(job.holder.id(), Signal::TSTP);
    fs::write(shell.path("end"), "").unwrap();
    assert_eq!(job.holder.exit().await, Some(3));
}

/// util-linux's `script` provides the terminal.
#[tokio::test]
async fn they_end_when_the_terminal_is_closed() {
    let (cluster, shell) = start().await;
    fs::write(shell.path("job"), SCRIPT).unwrap();
    let mut script = Command::new("script");
    let line = format!("exec env --default-signal '{PROGRAM}' lock a --lease 1h -- sh job");
    script.args(["-qfc", &line, "/dev/null"]).env("SHELL", "/bin/sh");
    let mut job = Job::of(shell.start_with(script, "")).await;
    job.holder.stop(Signal::KILL).await;
    view_with(&cluster, "a", |view| view.holders.is_none()).await;
    job.assert_all_are_gone();
}

#[tokio::test]
async fn one_that_keeps_moving_to_new_processes_is_paused_and_killed() {
    as_each_user(async |user| {
        let (service, shell) = Service::start().await;
        compile_helper(&shell).await;
        let hops = File::create(shell.path("hops")).unwrap();
        hops.set_permissions(Permissions::from_mode(0o666)).unwrap();
        let count = || hops.metadata().unwrap().len();
        let script = "./helper; echo $PPID is the keeper; exec sleep 100";
        let mut holder = user.start(&shell, &format!("lock a {SHORT_LEASE} -- sh -c '{script}'"));
        let keeper = id_of(&holder, "keeper").await;
        wait_until(async || count() > 100).await;

        service.endanger(&holder).await;
        let is_stopped_hopper =
            |stat: procfs::process::Stat| (stat.ppid, &*stat.comm, stat.state) == (keeper, "helper", 'T');
        wait_until(async || {
            let before = count();
            let mut all = procfs::process::all_processes().unwrap().filter_map(|process| process.ok()?.stat().ok());
            let has_stopped = all.any(is_stopped_hopper);
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
            has_stopped && count() == before
        })
        .await;

        let paused_at = count();
        service.answer_renewals(Ok(Response::Done));
        wait_until(async || count() > paused_at + 100).await;
        service.answer_renewals(Ok(Response::SessionEnded));
        assert_eq!(holder.exit().await, Some(76));
        hops.try_lock().expect("no process has the file open");
    })
    .await;
}

#[tokio::test]
async fn one_that_was_stopped_before_a_pause_stays_stopped() {
    let (service, shell) = Service::start().await;
    let job = Job::start(User::OfTheTest, &shell, SHORT_LEASE).await;
    let [child, orphan, _] = job.descendants;
    send(orphan, Signal::STOP);
    wait_for_state(&orphan.to_string(), "T").await;
    service.endanger(&job.holder).await;
    wait_for_state(&child.to_string(), "T").await;
    service.answer_renewals(Ok(Response::Done));
    wait_for_state(&child.to_string(), "SR").await;
    assert!(!is_running(orphan));
}

#[tokio::test]
async fn without_proc_only_a_flag_lets_a_command_run() {
    if !proofmark_test_support::allows_namespaces() {
        return proofmark_test_support::skip("hiding /proc needs user namespaces");
    }
    let (service, shell) = Service::start().await;
    assert_has(
        &shell.start_with(without_proc(), "lock a -- touch ran").finish(2).await,
        "mount /proc, or accept the risk with --allow-escapes",
    );
    assert!(!shell.path("ran").exists());

    let start = async |options: &str| {
        let line = format!("lock a --allow-escapes {options} -- sh -c 'sleep 100 & echo $! is the child; wait'");
        let holder = shell.start_with(without_proc(), &line);
        (id_of(&holder, "child").await.to_string(), holder)
    };
    let (child, mut holder) = start("").await;
    // Once `lock` sleeps, it has told its watchdog of the group.
    wait_for_state(&holder.id().to_string(), "S").await;
    holder.stop(Signal::KILL).await;
    wait_for_state(&child, "Z").await;

    let (child, mut holder) = start(SHORT_LEASE).await;
    service.endanger(&holder).await;
    wait_for_state(&child, "T").await;
    service.answer_renewals(Ok(Response::Done));
    wait_for_state(&child, "SR").await;
    service.answer_renewals(Ok(Response::SessionEnded));
    assert_eq!(holder.exit().await, Some(76));
    assert!(!is_running(child.parse().unwrap()));
}

/// Prepares the program in a mount namespace of its own, in which `/proc` is empty.
pub(crate) fn without_proc() -> Command {
    let mut unshare = Command::new("unshare");
    unshare.args(["-Urm", "sh", "-c", r#"mount -t tmpfs none /proc && exec "$0" "$@""#, PROGRAM]);
    unshare
}

/// If `/bin/sh` is bash, the variable would end the wait of the helper shell, which then kills the job.
#[tokio::test]
async fn a_timeout_for_idle_shells_does_not_end_the_job() {
    if !proofmark_test_support::allows_namespaces() {
        return proofmark_test_support::skip("replacing /bin/sh needs user namespaces");
    }
    let (_service, shell) = Service::start().await;
    let mut unshare = Command::new("unshare");
    unshare.args(["-Urm", "sh", "-c", r#"mount --bind /bin/bash /bin/sh && exec "$0" "$@""#, PROGRAM]);
    unshare.env("TMOUT", "0.01");
    assert_eq!(shell.start_with(unshare, "lock a -- sleep 0.5").exit().await, Some(0));
}

#[tokio::test]
async fn the_command_gets_variables_that_a_shell_would_drop() {
    let (_service, shell) = Service::start().await;
    let mut program = Command::new(PROGRAM);
    program.env("a.b", "kept");
    let mut holder = shell.start_with(program, "lock a -- printenv a.b");
    assert_eq!((holder.exit().await, holder.output().as_str()), (Some(0), "kept\n"));
}

#[tokio::test]
async fn a_signal_to_the_parent_of_the_command_reaches_lock() {
    let (_service, shell) = Service::start().await;
    shell.run("lock a -- sh -c 'kill $PPID; exec sleep 100'", 143).await;
}

#[tokio::test]
async fn inherited_children_of_lock_and_their_orphans_survive() {
    let (_service, shell) = Service::start().await;
    // The second process becomes an orphan while the job runs.
    let script = "{ sleep 100 & echo $! is the child; \
                  (until [ -e begun ]; do sleep 0.05; done; (sleep 100 & echo $! is the orphan); touch end) & }";
    let mut holder = shell.start_after(script, "lock a -- sh -c 'touch begun; until [ -e end ]; do sleep 0.05; done'");
    let unrelated = [id_of(&holder, "child").await, id_of(&holder, "orphan").await];
    assert_eq!(holder.exit().await, Some(0));
    assert_eq!(unrelated.map(is_running), [true; 2]);
    for id in unrelated {
        send(id, Signal::KILL);
    }
}

#[tokio::test]
async fn orphans_that_end_during_the_job_leave_no_zombies() {
    let (_service, shell) = Service::start().await;
    let holder = shell.start("lock a -- sh -c '(sleep 0.1 & echo $! is the orphan); exec sleep 100'");
    let orphan = id_of(&holder, "orphan").await;
    wait_until(async || procfs::process::Process::new(orphan).is_err()).await;
}

const SCRIPT: &str = r#"
announce='echo $$ is the $0; exec sleep 100'
timeout 100 sh -c "$announce" child &
(env -i timeout 100 sh -c "$announce" orphan &)
(setsid sh -c "$announce" daemon &)
echo $PPID is the keeper
until [ -e end ]; do sleep 0.05; done
exit 3
"#;

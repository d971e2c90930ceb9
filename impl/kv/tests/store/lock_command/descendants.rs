//! On Linux, a job includes its descendants in other process groups, and nothing else.

use super::{SHORT_LEASE, Service, start, wait_for_state};
use crate::cluster::{assert_has, wait_until};
use crate::locks::view_with;
use crate::process::{PROGRAM, Process, Shell, send};
use proofmark_impl::locks::service::Response;
use rustix::process::Signal;
use std::fs;

/// A `lock` whose script has started processes in other groups.
struct Job {
    holder: Process,
    /// A child of `timeout`, and an orphan with an empty environment.
    descendants: [i32; 2],
    daemon: i32,
    keeper: i32,
}

impl Job {
    /// Starts a script that exits with 3 once the file `end` exists.
    async fn start(shell: &Shell, options: &str) -> Self {
        fs::write(shell.directory.path().join("job"), SCRIPT).unwrap();
        let holder = shell.start(&format!("lock a {options} -- sh job"));
        Self {
            descendants: [id_of(&holder, "child").await, id_of(&holder, "orphan").await],
            daemon: id_of(&holder, "daemon").await,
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
    fn assert_only_the_daemon_runs(&self) {
        assert_eq!((self.descendants.map(is_running), is_running(self.daemon)), ([false; 2], true));
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if is_running(self.daemon) {
            send(self.daemon, Signal::KILL);
        }
    }
}

/// Waits until a process prints its ID and its name.
async fn id_of(holder: &Process, name: &str) -> i32 {
    let output = holder.prints(&format!(" is the {name}\n")).await;
    output.lines().find_map(|line| line.strip_suffix(&format!(" is the {name}"))).unwrap().parse().unwrap()
}

fn is_running(id: i32) -> bool {
    let stat = procfs::process::Process::new(id).and_then(|process| process.stat());
    stat.is_ok_and(|stat| matches!(stat.state, 'R' | 'S' | 'D'))
}

#[tokio::test]
async fn they_end_before_the_next_holder_begins() {
    for (signal, code) in [(None, 3), (Some(Signal::TERM), 143)] {
        let (cluster, shell) = start().await;
        let mut job = Job::start(&shell, "").await;
        let [child, orphan] = job.descendants;
        let mut next =
            shell.start(&format!("lock a -- grep -sh '^State:.[^ZX]' /proc/{child}/status /proc/{orphan}/status"));
        view_with(&cluster, "a", |view| view.waiters == 1).await;
        match signal {
            Some(signal) => send(job.holder.id(), signal),
            None => fs::write(shell.directory.path().join("end"), "").unwrap(),
        }
        next.exit().await;
        assert_eq!((next.output(), job.holder.exit().await), (String::new(), Some(code)));
        job.assert_only_the_daemon_runs();
    }
}

#[tokio::test]
async fn they_are_paused_in_jeopardy_and_killed_when_the_lock_is_lost() {
    let (service, shell) = Service::start().await;
    let mut job = Job::start(&shell, SHORT_LEASE).await;
    service.endanger(&job.holder).await;
    job.wait_for_states("T").await;
    job.assert_only_the_daemon_runs();
    service.answer_renewals(Ok(Response::Done));
    job.wait_for_states("SR").await;

    service.answer_renewals(Ok(Response::SessionEnded));
    assert_eq!(job.holder.exit().await, Some(76));
    job.wait_for_states("Z").await;
    job.assert_only_the_daemon_runs();
}

#[tokio::test]
async fn they_end_if_lock_is_killed_or_interrupted_without_a_lease() {
    let end = async |is_paused, signal, code| {
        let (service, shell) = Service::start().await;
        let mut job = Job::start(&shell, if is_paused { SHORT_LEASE } else { "" }).await;
        if is_paused {
            service.endanger(&job.holder).await;
        }
        assert_eq!(job.holder.stop(signal).await, code);
        job.wait_for_states("Z").await;
        wait_for_state(&job.keeper.to_string(), "Z").await;
        job.assert_only_the_daemon_runs();
    };
    tokio::join!(end(false, Signal::KILL, None), end(true, Signal::KILL, None), end(true, Signal::TERM, Some(76)));
}

#[tokio::test]
async fn one_that_was_stopped_before_a_pause_stays_stopped() {
    let (service, shell) = Service::start().await;
    let job = Job::start(&shell, SHORT_LEASE).await;
    let [child, orphan] = job.descendants;
    send(orphan, Signal::STOP);
    wait_for_state(&orphan.to_string(), "T").await;
    service.endanger(&job.holder).await;
    service.answer_renewals(Ok(Response::Done));
    job.holder.prints("the command continues").await;
    wait_for_state(&child.to_string(), "SR").await;
    assert!(!is_running(orphan));
}

/// A command under `sudo` closes its descriptors and survives in the same way.
#[tokio::test]
async fn a_fence_stays_closed_while_a_daemon_inside_it_outlives_the_job() {
    let (_service, shell) = Service::start().await;
    let daemon = "setsid bash -c 'exec 10>&-; echo $$ is the daemon; exec sleep 100'";
    let script = format!("'{PROGRAM}' fence f -- {daemon} & until [ -e end ]; do sleep 0.05; done");
    fs::write(shell.directory.path().join("job"), script).unwrap();
    let mut holder = shell.start("lock a -- sh job");
    let daemon = id_of(&holder, "daemon").await;
    fs::write(shell.directory.path().join("end"), "").unwrap();
    assert_eq!(holder.exit().await, Some(0));

    let fence = fs::File::open(shell.directory.path().join("f")).unwrap();
    let is_closed = fence.try_lock().is_err();
    send(daemon, Signal::KILL);
    assert!(is_closed, "the fence is open while its command runs");
    wait_until(async || fence.try_lock().is_ok()).await;
}

#[tokio::test]
async fn the_job_ends_if_its_keeper_is_killed() {
    let (_service, shell) = Service::start().await;
    let mut job = Job::start(&shell, "").await;
    send(job.keeper, Signal::KILL);
    assert_eq!(job.holder.exit().await, Some(74));
    // Only the keeper could tell that the orphan was part of the job.
    let [child, orphan] = job.descendants;
    send(orphan, Signal::KILL);
    assert_has(&job.holder.output(), "its parent `lock-keeper` has ended");
    assert!(!is_running(child));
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
setsid sh -c "$announce" daemon &
echo $PPID is the keeper
until [ -e end ]; do sleep 0.05; done
exit 3
"#;

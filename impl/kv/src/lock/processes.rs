//! The processes of a job, and signals to all of them.
//!
//! They are the command's process group and, on Linux, all other descendants that are still in this session. A daemon
//! leaves the job by calling `setsid`.

use nix::errno::Errno;
use nix::sys::signal::{Signal, kill, killpg};
use nix::unistd::Pid;
use std::collections::BTreeSet;
use std::time::Duration;

#[derive(Clone, Copy)]
pub(super) struct Processes {
    /// The command's process group.
    pub(super) group: Pid,
    /// The subreaper whose child the command is. It is no part of the job.
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only Linux has subreapers"))]
    pub(super) keeper: Option<Pid>,
}

/// The processes that a pause has stopped.
pub(super) struct Paused {
    group: Pid,
    /// Parents come before their children.
    stopped: Vec<Member>,
}

/// A process that `/proc` has shown.
#[derive(Clone, Copy)]
struct Member {
    id: Pid,
    /// The time of its start, which tells it from a later process with the same ID.
    started: u64,
    is_alive: bool,
}

impl Processes {
    /// Stops the processes that permit it. [`Self::check_permission`] tells whether all do.
    pub(super) fn pause(self) -> Paused {
        // The group does not wait for a search, which takes long on a machine with many processes.
        let _ = killpg(self.group, Signal::SIGSTOP);
        let mut seen = BTreeSet::new();
        let mut stopped = Vec::new();
        // A process can start another until it gets the signal. One that refuses signals can do so for ever.
        for _ in 0..PAUSE_ROUNDS {
            let before = stopped.len();
            for member in self.members() {
                // A nested `lock` may have stopped its own command, which must not continue with ours.
                if seen.insert((member.id, member.started)) && !member.is_stopped() && member.signal(Signal::SIGSTOP) {
                    stopped.push(member);
                }
            }
            if stopped.len() == before {
                break;
            }
        }
        Paused { group: self.group, stopped }
    }

    /// Kills the processes that permit it. On Linux it waits until they have ended, so none is still in a system call.
    pub(super) async fn kill(self) {
        // A search is not atomic. It can miss a process whose parent ends meanwhile, so a second one must confirm it.
        let mut empty_searches = 0;
        let mut wait = Duration::from_millis(1);
        while empty_searches < 2 {
            if self.send_kill() {
                empty_searches = 0;
                tokio::time::sleep(wait).await;
                wait = LONGEST_WAIT.min(2 * wait);
            } else {
                empty_searches += 1;
            }
        }
    }

    /// Sends `SIGKILL`, and returns whether it has reached a live member.
    fn send_kill(self) -> bool {
        // The search comes first: if the keeper is dead, only live parents lead to the other groups.
        let members = self.members();
        let _ = killpg(self.group, Signal::SIGKILL);
        members.iter().filter(|member| member.is_alive && member.signal(Signal::SIGKILL)).count() > 0
    }

    /// Fails with the cause if a live process does not accept signals from this one.
    ///
    /// The result of `killpg` is not enough: on Linux, it succeeds if it reaches any process, such as the shell that
    /// has started `sudo`, and fails for a process of another user that has already ended.
    pub(super) fn check_permission(self) -> Result<(), String> {
        let probe = killpg(self.group, None);
        let members = self.members();
        let refusing = members.iter().find(|member| member.is_alive && kill(member.id, None) == Err(Errno::EPERM));
        let target = match refusing {
            Some(member) => format!("process {}", member.id),
            None if members.is_empty() && probe == Err(Errno::EPERM) => format!("process group {}", self.group),
            None => return Ok(()),
        };
        Err(format!("no permission to signal {target}; end it as its user, and run `lock` as that user"))
    }

    /// Returns the processes that `/proc` shows, parents before their children.
    #[cfg(target_os = "linux")]
    fn members(self) -> Vec<Member> {
        use std::collections::{BTreeMap, VecDeque};

        let (Ok(all), Ok(session)) = (procfs::process::all_processes(), nix::unistd::getsid(None)) else {
            return Vec::new();
        };
        let mut by_parent = BTreeMap::<_, Vec<_>>::new();
        let mut pending = VecDeque::new();
        for stat in all.filter_map(|process| process.ok()?.stat().ok()) {
            // The group counts by itself too, since the keeper may have been killed.
            if stat.pgrp == self.group.as_raw() || Some(Pid::from_raw(stat.ppid)) == self.keeper {
                pending.push_back(stat);
            } else {
                by_parent.entry(stat.ppid).or_default().push(stat);
            }
        }

        let mut members = Vec::new();
        while let Some(stat) = pending.pop_front() {
            pending.extend(by_parent.remove(&stat.pid).unwrap_or_default());
            if stat.session == session.as_raw() {
                // A process whose first thread has ended looks like a zombie.
                let is_alive = !matches!(stat.state, 'Z' | 'X') || stat.num_threads > 1;
                members.push(Member { id: Pid::from_raw(stat.pid), started: stat.starttime, is_alive });
            }
        }
        members
    }

    #[cfg(not(target_os = "linux"))]
    #[expect(clippy::unused_self, reason = "only Linux has `/proc`")]
    fn members(self) -> Vec<Member> {
        Vec::new()
    }
}

impl Paused {
    /// Continues them, children first, since a shell with job control gives up on a child that it finds stopped.
    pub(super) fn resume(self) {
        for member in self.stopped.iter().rev() {
            member.signal(Signal::SIGCONT);
        }
        let _ = killpg(self.group, Signal::SIGCONT);
    }
}

#[cfg(target_os = "linux")]
impl Member {
    fn is_stopped(self) -> bool {
        self.state() == Some('T')
    }

    /// Returns its present state, unless it is gone.
    fn state(self) -> Option<char> {
        let stat = procfs::process::Process::new(self.id.as_raw()).ok()?.stat().ok()?;
        (stat.starttime == self.started).then_some(stat.state)
    }

    /// Sends a signal, unless the ID now belongs to another process. Returns whether it was sent.
    fn signal(self, signal: Signal) -> bool {
        use rustix::process::{self, PidfdFlags};

        // The descriptor stays with its process. Before Linux 5.3 there is none, and a short race remains.
        let id = process::Pid::from_raw(self.id.as_raw());
        let descriptor = id.and_then(|id| process::pidfd_open(id, PidfdFlags::empty()).ok());
        if self.state().is_none() {
            return false;
        }
        match descriptor.zip(process::Signal::from_named_raw(signal as i32)) {
            Some((descriptor, signal)) => process::pidfd_send_signal(descriptor, signal).is_ok(),
            None => kill(self.id, signal).is_ok(),
        }
    }
}

#[cfg(not(target_os = "linux"))]
impl Member {
    #[expect(clippy::unused_self, reason = "only Linux has `/proc`")]
    fn is_stopped(self) -> bool {
        false
    }

    fn signal(self, signal: Signal) -> bool {
        kill(self.id, signal).is_ok()
    }
}

/// The number of searches for processes that have started during a pause.
const PAUSE_ROUNDS: usize = 16;
/// The longest time between two searches for processes that are slow to die.
const LONGEST_WAIT: Duration = Duration::from_millis(100);

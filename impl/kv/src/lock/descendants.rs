//! Finds the descendants of a subreaper in Linux's `/proc`, and stops or kills them.
//!
//! A walk of the tree is not atomic: it misses a process whose parent forks and exits meanwhile. So each process is
//! stopped before its children are read, and the walk is repeated. The end of a kill does not depend on a walk: a
//! subreaper has no descendants exactly if it has no children, which `wait` reports.

use crate::fence::watchdog;
use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpid};
use procfs::FromRead;
use procfs::process::Stat;
use rustix::process::{PidfdFlags, WaitOptions, pidfd_open, pidfd_send_signal, wait};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::time::Duration;

/// The descendants of this process, which is a subreaper.
#[derive(Default)]
pub(super) struct Descendants {
    /// Processes that are left alone, with their own descendants.
    unrelated: BTreeSet<Identity>,
}

/// The processes that a pause has stopped. One that was stopped before stays so afterwards, as a nested `lock` needs.
#[derive(Default)]
pub(super) struct Pause {
    /// Parents come before their children.
    stopped: Vec<Identity>,
    last_walk: Vec<Member>,
}

/// An ID, with the time of the start that tells a process from a later one with the same ID.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Identity {
    id: Pid,
    started: u64,
}

/// A process, as a walk has found it.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Member {
    identity: Identity,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Running,
    Waiting,
    Stopped,
    Ended,
}

/// A process to which signals can be sent without a race against the reuse of its ID.
struct Handle {
    stat: Stat,
    /// Before Linux 5.3 there is no descriptor, and a short race remains.
    descriptor: Option<OwnedFd>,
}

/// The source of each process's children.
enum Children {
    /// The kernel lists them for each thread.
    Listed,
    /// A kernel without `CONFIG_PROC_CHILDREN` needs a scan of all processes.
    Scanned(BTreeMap<i32, Vec<i32>>),
}

impl Descendants {
    /// Returns whether `/proc` is mounted, and belongs to the PID namespace of this process.
    pub(super) fn are_visible() -> bool {
        fs::read_link("/proc/self").is_ok_and(|link| link == Path::new(&getpid().to_string()))
    }

    /// Returns the descendants that start from now on. A process inherits earlier ones through `exec`.
    pub(super) fn from_now_on() -> Self {
        Self { unrelated: Self::default().walk(getpid(), |_| {}).iter().map(|member| member.identity).collect() }
    }

    /// Kills them, and waits until all have ended, including those that refuse signals. It is safe to cancel.
    pub(super) async fn kill(&self) {
        let mut last_walk = Vec::new();
        let mut delay = SHORTEST_DELAY;
        while reap() {
            // Stopped processes neither react to each other's end, nor replace those that have ended.
            let members = self.walk(getpid(), |process| _ = process.signal(Signal::SIGSTOP));
            if members.is_empty() && !self.unrelated.is_empty() {
                return;
            }

            // A fence opens when its watchdog ends, so watchdogs go last.
            let alive = members.iter().rev().filter(|member| member.state != State::Ended);
            let (watchdogs, others): (Vec<&Member>, _) = alive.partition(|member| member.identity.is_watchdog());
            for member in if others.is_empty() { watchdogs } else { others } {
                member.identity.signal(Signal::SIGKILL);
            }

            delay = if members == last_walk { LONGEST_DELAY.min(2 * delay) } else { SHORTEST_DELAY };
            last_walk = members;
            tokio::time::sleep(delay).await;
        }
    }

    /// Returns a live descendant of `root` that does not accept signals from this process.
    pub(super) fn find_refusing(&self, root: Pid) -> Option<Pid> {
        let alive = self.walk(root, |_| {}).into_iter().filter(|member| member.state != State::Ended);
        alive.map(|member| member.identity.id).find(|id| kill(*id, None) == Err(Errno::EPERM))
    }

    /// Visits each descendant of `root` before it reads its children, and returns them in that order.
    fn walk(&self, root: Pid, mut visit: impl FnMut(&Handle)) -> Vec<Member> {
        let children = Children::new();
        let mut visited = BTreeSet::from([root.as_raw()]);
        // The youngest child comes first, since it is the likeliest to fork and exit.
        let mut pending = children.of(root.as_raw());
        let mut members = Vec::new();
        while let Some(id) = pending.pop() {
            let Some(process) = Handle::open(id).filter(|process| visited.contains(&process.stat.ppid)) else {
                members.push(Member { identity: Identity { id: Pid::from_raw(id), started: 0 }, state: State::Ended });
                continue;
            };
            if !self.unrelated.contains(&process.identity()) && visited.insert(id) {
                visit(&process);
                members.push(Member { identity: process.identity(), state: process.state() });
                pending.extend(children.of(id));
            }
        }
        members
    }
}

impl Pause {
    /// Stops the descendants that run. Returns `false` if one may have been missed, so that it must be repeated soon.
    pub(super) fn stop(&mut self) -> bool {
        let known: BTreeSet<_> = self.stopped.iter().copied().collect();
        let mut is_still = true;
        let members = Descendants::default().walk(getpid(), |process| {
            if matches!(process.state(), State::Running | State::Waiting) && process.signal(Signal::SIGSTOP) {
                // It may be in the middle of a `fork`, whose child does not get the signal.
                is_still &= process.state() != State::Running;
                if !known.contains(&process.identity()) {
                    self.stopped.push(process.identity());
                }
            }
        });
        is_still &= members == self.last_walk;
        self.last_walk = members;
        is_still
    }

    /// Continues them, children first, since a shell with job control gives up on a child that it finds stopped.
    pub(super) fn resume(self) {
        for identity in self.stopped.iter().rev() {
            identity.signal(Signal::SIGCONT);
        }
    }
}

impl Identity {
    /// Sends a signal, unless the ID now belongs to another process.
    fn signal(self, signal: Signal) {
        if let Some(process) = Handle::open(self.id.as_raw()).filter(|process| process.identity() == self) {
            process.signal(signal);
        }
    }

    fn is_watchdog(self) -> bool {
        // Reading the command line can block on a process that is stuck in the kernel, so the name is checked first.
        let read = |file| fs::read(format!("/proc/{}/{file}", self.id)).unwrap_or_default();
        read("comm") == b"sh\n" && read("cmdline").ends_with(format!("\0{}\0", watchdog::NAME).as_bytes())
    }
}

impl Handle {
    fn open(id: i32) -> Option<Self> {
        let descriptor = pidfd_open(rustix::process::Pid::from_raw(id)?, PidfdFlags::empty()).ok();
        Some(Self { stat: Stat::from_file(format!("/proc/{id}/stat")).ok()?, descriptor })
    }

    fn identity(&self) -> Identity {
        Identity { id: Pid::from_raw(self.stat.pid), started: self.stat.starttime }
    }

    fn state(&self) -> State {
        match self.stat.state {
            'R' => State::Running,
            'T' => State::Stopped,
            // A process whose first thread has ended looks like a zombie.
            'Z' | 'X' if self.stat.num_threads <= 1 => State::Ended,
            _ => State::Waiting,
        }
    }

    /// Sends a signal, and returns whether that was permitted.
    fn signal(&self, signal: Signal) -> bool {
        match self.descriptor.as_ref().zip(rustix::process::Signal::from_named_raw(signal as i32)) {
            Some((descriptor, signal)) => pidfd_send_signal(descriptor, signal).is_ok(),
            None => kill(self.identity().id, signal).is_ok(),
        }
    }
}

impl Children {
    fn new() -> Self {
        if Path::new("/proc/thread-self/children").exists() { Self::Listed } else { Self::scan() }
    }

    fn scan() -> Self {
        let mut by_parent = BTreeMap::<_, Vec<_>>::new();
        let all = procfs::process::all_processes().into_iter().flatten();
        for stat in all.filter_map(|process| process.ok()?.stat().ok()) {
            by_parent.entry(stat.ppid).or_default().push(stat.pid);
        }
        Self::Scanned(by_parent)
    }

    fn of(&self, parent: i32) -> Vec<i32> {
        match self {
            Self::Scanned(by_parent) => by_parent.get(&parent).cloned().unwrap_or_default(),
            Self::Listed => {
                let threads = fs::read_dir(format!("/proc/{parent}/task")).into_iter().flatten().flatten();
                let lists = threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok());
                lists.collect::<String>().split_whitespace().filter_map(|id| id.parse().ok()).collect()
            }
        }
    }
}

/// Reaps children that have ended, and returns whether this process may still have some.
fn reap() -> bool {
    for _ in 0..MAX_REAPED {
        match wait(WaitOptions::NOHANG) {
            Ok(Some(_)) => {}
            Ok(None) => break,
            Err(error) => return error != rustix::io::Errno::CHILD,
        }
    }
    true
}

/// The most children that are reaped in one go, so that a stream of orphans cannot hold up other work.
pub(super) const MAX_REAPED: usize = 1_024;
/// The time between two walks while the processes change.
pub(super) const SHORTEST_DELAY: Duration = Duration::from_millis(1);
/// The time between two walks for processes that are slow to die.
const LONGEST_DELAY: Duration = Duration::from_millis(100);

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::{Command, Stdio};

    #[test]
    fn a_scan_finds_the_child_of_this_process() {
        let mut child = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
        let found = Children::scan().of(getpid().as_raw());
        child.wait().unwrap();
        assert!(found.contains(&child.id().cast_signed()), "{found:?}");
    }
}

//! Finds and signals the processes of a tree.

use rustix::process::{Pid, Signal};

/// The descendants of a supervisor. Its ID stays reserved until its parent has waited for it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tree {
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only Linux lists descendants"))]
    pub(super) supervisor: Pid,
    /// The process of the command, which leads a process group.
    pub(super) first: Pid,
}

impl Tree {
    /// Sends a signal to all processes, and returns whether there were any.
    pub(super) fn signal(self, signal: Signal) -> bool {
        Self::signal_all(&[self], signal)
    }
}

#[cfg(not(target_os = "linux"))]
impl Tree {
    pub(super) fn signal_all(trees: &[Self], signal: Signal) -> bool {
        trees.iter().filter(|tree| rustix::process::kill_process_group(tree.first, signal).is_ok()).count() > 0
    }

    pub(super) fn stop(self) -> bool {
        self.signal(Signal::STOP)
    }
}

#[cfg(target_os = "linux")]
mod linux {
    use super::{Pid, Signal, Tree};
    use procfs::process::{Process, Stat, Task, all_processes};
    use rustix::process::kill_process;
    use std::time::{Duration, Instant};

    impl Tree {
        /// Sends a signal to the processes of several trees with no pause between them.
        pub(crate) fn signal_all(trees: &[Self], signal: Signal) -> bool {
            // The supervisor repeats a kill until no process is left.
            let listing = if signal == Signal::KILL { Listing::quick() } else { Listing::complete() };
            let members: Vec<_> = trees.iter().flat_map(|tree| tree.members(&listing)).collect();
            members.into_iter().filter(|&id| kill_process(id, signal).is_ok()).count() > 0
        }

        /// Stops all processes, including those that they start meanwhile, and waits until their threads stand still.
        pub(crate) fn stop(self) -> bool {
            let (mut signalled, started) = (Vec::new(), Instant::now());
            loop {
                let mut new = self.members(&Listing::quick());
                new.retain(|id| !signalled.contains(id) && kill_process(*id, Signal::STOP).is_ok());
                if new.is_empty() || started.elapsed() > STOP_LIMIT {
                    break;
                }
                signalled.extend(new);
            }
            while signalled.iter().any(|&id| has_running_thread(id)) && started.elapsed() < STOP_LIMIT {
                std::thread::sleep(Duration::from_micros(200));
            }
            !signalled.is_empty()
        }

        /// Returns the threads of all processes.
        pub(crate) fn threads(self) -> impl Iterator<Item = Task> {
            self.members(&Listing::quick()).into_iter().flat_map(threads_of)
        }

        /// Returns the processes, with the first one first and parents before their children. In this order, no process
        /// can react to the signal of one that it waits for.
        fn members(self, listing: &Listing) -> Vec<Pid> {
            let (mut members, mut next) = (vec![self.supervisor], 0);
            while let Some(&parent) = members.get(next) {
                members.extend(listing.children(parent));
                next += 1;
            }
            members.remove(0);
            members.sort_by_key(|&id| id != self.first);
            members
        }
    }

    /// A way to find the children of processes.
    enum Listing {
        /// All processes of the machine, which takes long if many clusters run.
        All(Vec<Stat>),
        /// The lists that most kernels keep for each thread. One may omit a child while another child is reaped.
        ByThread,
    }

    impl Listing {
        fn quick() -> Self {
            if std::path::Path::new("/proc/thread-self/children").exists() { Self::ByThread } else { Self::complete() }
        }

        /// Lists all processes, except those that end meanwhile.
        fn complete() -> Self {
            let all = all_processes().into_iter().flatten();
            Self::All(all.filter_map(|process| process.ok()?.stat().ok()).collect())
        }

        fn children(&self, parent: Pid) -> Vec<Pid> {
            let parent = parent.as_raw_nonzero().get();
            if let Self::All(all) = self {
                return all.iter().filter(|it| it.ppid == parent).filter_map(|it| Pid::from_raw(it.pid)).collect();
            }
            let Ok(threads) = Process::new(parent).and_then(|process| process.tasks()) else { return Vec::new() };
            let children = threads.flatten().flat_map(|thread| thread.children().unwrap_or_default());
            children.filter_map(|child| Pid::from_raw(child.cast_signed())).collect()
        }
    }

    fn threads_of(id: Pid) -> impl Iterator<Item = Task> {
        let threads = Process::new(id.as_raw_nonzero().get()).and_then(|process| process.tasks());
        threads.into_iter().flatten().flatten()
    }

    fn has_running_thread(id: Pid) -> bool {
        // A thread that waits for a disk (state D) stops before it returns to its program.
        threads_of(id).any(|thread| thread.stat().is_ok_and(|stat| matches!(stat.state, 'R' | 'S')))
    }

    /// The longest wait for a stop, which another program could undo.
    const STOP_LIMIT: Duration = Duration::from_secs(5);
}

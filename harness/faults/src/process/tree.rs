//! Finds and signals the processes of a tree.

use rustix::process::{Pid, Signal};

/// The descendants of a supervisor. Its ID stays reserved until its parent has waited for it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tree {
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
    use rustix::process::kill_process;
    use std::fs;
    use std::path::Path;
    use std::time::{Duration, Instant};

    /// A process or a thread, as `/proc` shows it.
    struct Task {
        id: Pid,
        parent: Option<Pid>,
        state: char,
    }

    impl Tree {
        /// Sends a signal to the processes of several trees with no pause between them.
        pub(in crate::process) fn signal_all(trees: &[Self], signal: Signal) -> bool {
            let all = tasks(Path::new("/proc"));
            let members = trees.iter().flat_map(|tree| tree.members(&all));
            members.filter(|&id| kill_process(id, signal).is_ok()).count() > 0
        }

        /// Stops all processes, including those that they start meanwhile, and waits until their threads stand still.
        pub(in crate::process) fn stop(self) -> bool {
            let (mut signalled, started) = (Vec::new(), Instant::now());
            loop {
                let mut new = self.members(&tasks(Path::new("/proc")));
                new.retain(|id| !signalled.contains(id) && kill_process(*id, Signal::STOP).is_ok());
                if new.is_empty() || started.elapsed() > STOP_LIMIT {
                    break;
                }
                signalled.extend(new);
            }
            // A thread that waits for a disk (state D) stops before it returns to its program.
            let runs = |id: &Pid| {
                let threads = tasks(Path::new(&format!("/proc/{}/task", id.as_raw_nonzero())));
                threads.iter().any(|thread| matches!(thread.state, 'R' | 'S'))
            };
            while signalled.iter().any(runs) && started.elapsed() < STOP_LIMIT {
                std::thread::sleep(Duration::from_micros(200));
            }
            !signalled.is_empty()
        }

        /// Returns the processes, with the first one first and parents before their children. In this order, no process
        /// can react to the signal of one that it waits for.
        fn members(self, all: &[Task]) -> Vec<Pid> {
            let (mut members, mut next) = (vec![self.supervisor], 0);
            while let Some(&parent) = members.get(next) {
                members.extend(all.iter().filter(|task| task.parent == Some(parent)).map(|task| task.id));
                next += 1;
            }
            members.remove(0);
            members.sort_by_key(|&id| id != self.first);
            members
        }
    }

    /// Lists the tasks in a directory of `/proc`, except those that end meanwhile.
    fn tasks(directory: &Path) -> Vec<Task> {
        let read = |entry: fs::DirEntry| {
            let id = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
            // The format is `ID (NAME) STATE PARENT ...`, and the name can contain any bytes.
            let stat = fs::read(entry.path().join("stat")).ok()?;
            let mut fields = str::from_utf8(stat.rsplit(|&byte| byte == b')').next()?).ok()?.split_whitespace();
            let state = fields.next()?.chars().next()?;
            Some(Task { id, state, parent: Pid::from_raw(fields.next()?.parse().ok()?) })
        };
        fs::read_dir(directory).into_iter().flatten().flatten().filter_map(read).collect()
    }

    /// The longest wait for a stop, which another program could undo.
    const STOP_LIMIT: Duration = Duration::from_secs(5);
}

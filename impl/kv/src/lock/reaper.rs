//! The processes between `lock` and its command on Linux: `lock`, the *reaper*, the [keeper](super::keeper), the
//! command.
//!
//! The first three are subreapers, so if any two of them are killed, the third inherits the command's processes and
//! kills them. The reaper starts the keeper and then becomes an idle shell. A shell is small, and shares neither a name
//! nor a file with this program, so it survives both the OOM killer and a `pkill -9` that is aimed at `lock`. If the
//! keeper ends without having finished, the shell becomes this program again, which kills what is left.
//!
//! The reaper therefore exits with 0 only if no process of the command exists.

use super::descendants::Descendants;
use super::keeper;
use super::pipe::{self, Deadline, Receiver, Report, Sender};
use crate::signals::{THIS_PROGRAM, waiting_shell};
use nix::sys::prctl;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::{Pid, close, getpid};
use proofmark_impl::locks::client::Guard;
use rustix::process::{WaitOptions, wait};
use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::str::FromStr;
use std::time::Duration;
use tokio::signal::unix;

/// A reaper with its keeper, as `lock` sees them. Dropping it makes the keeper kill the command's processes.
pub(super) struct Reaper {
    /// The reaper, and so the process group of both.
    id: Pid,
    /// Whether it has succeeded, once it has ended.
    has_succeeded: Option<bool>,
    deadlines: Option<Sender<Deadline>>,
    reports: Receiver<Report>,
    descendants: Descendants,
}

impl Reaper {
    /// Starts a reaper. Its keeper starts the command after the first call of [`Self::extend`].
    pub(super) fn start(command: &[OsString], environment: &[(&str, OsString)], grace: Duration) -> io::Result<Self> {
        prctl::set_child_subreaper(true)?;
        let descendants = Descendants::from_now_on();
        let (their_deadlines, deadlines) = io::pipe()?;
        let (reports, their_reports) = io::pipe()?;
        let (deadlines, reports) = (Some(Sender::new(deadlines)?), Receiver::new(reports)?);

        let mut reaper = helper(REAPER);
        reaper.args([pipe::pass_on(&their_deadlines)?, pipe::pass_on(&their_reports)?, getpid().to_string()]);
        reaper.arg(u64::try_from(grace.as_millis()).unwrap_or(u64::MAX).to_string()).args(command);
        // In a group of their own, they survive a `SIGKILL` for the group of `lock`.
        let child = reaper.envs(environment.iter().cloned()).process_group(0).spawn()?;
        Ok(Self { id: Pid::from_raw(child.id().cast_signed()), has_succeeded: None, deadlines, reports, descendants })
    }

    /// Tells the keeper how long the command may run.
    pub(super) fn extend(&self, guard: &Guard) {
        // The clock is read first, so a delay between the two can only make the deadline earlier.
        let (now, left) = (pipe::now(), guard.time_left());
        if let Some(deadlines) = &self.deadlines
            && !left.is_zero()
        {
            deadlines.send(Deadline(now + left));
        }
    }

    /// Returns the keeper's next report, if there is one. Fails if the keeper has ended.
    pub(super) fn report(&self) -> io::Result<Option<Report>> {
        self.reports.receive().map_err(|_| io::Error::other(HAS_ENDED))
    }

    /// Waits until there may be new reports. It is safe to cancel.
    pub(super) async fn reported(&self) {
        self.reports.changed().await;
    }

    /// Fails if the reaper was killed.
    pub(super) fn check(&mut self) -> io::Result<()> {
        self.reap();
        if self.has_succeeded == Some(false) { Err(io::Error::other(HAS_ENDED)) } else { Ok(()) }
    }

    /// Continues the reaper and the keeper, in case someone has stopped them.
    pub(super) fn wake(&self) {
        if self.has_succeeded.is_none() {
            let _ = killpg(self.id, Signal::SIGCONT);
        }
    }

    /// Has the command's processes killed, and waits until none is left. It is safe to cancel.
    pub(super) async fn kill(&mut self, changes: &mut unix::Signal) {
        self.deadlines = None;
        self.reap();
        while self.has_succeeded.is_none() {
            self.wake();
            changes.recv().await;
            self.reap();
        }
        if self.has_succeeded == Some(false) {
            self.descendants.kill().await;
        }
    }

    /// Returns a process of the command that does not accept signals.
    pub(super) fn find_refusing(&self) -> Option<Pid> {
        match self.has_succeeded {
            None => self.descendants.find_refusing(self.id),
            Some(false) => self.descendants.find_refusing(getpid()),
            Some(true) => None,
        }
    }

    /// Reaps the reaper, and the orphans of the children that this process has inherited through `exec`.
    fn reap(&mut self) {
        while self.has_succeeded.is_none()
            && let Ok(Some((child, status))) = wait(WaitOptions::NOHANG)
        {
            if child.as_raw_nonzero().get() == self.id.as_raw() {
                self.has_succeeded = Some(status.exit_status() == Some(0));
            }
        }
    }
}

/// Runs this process as a reaper or a keeper. Returns `None` if its arguments are not those of one.
pub(crate) fn run_if_helper() -> Option<io::Result<()>> {
    let arguments: Vec<_> = std::env::args_os().collect();
    let [_, command, role, rest @ ..] = &arguments[..] else { return None };
    match (command.to_str()?, role.to_str()?, rest) {
        ("lock", REAPER, [deadlines, reports, ..]) => Some(reap(rest, [number(deadlines)?, number(reports)?])),
        ("lock", KEEPER, [ready, done, deadlines, reports, lock, grace, command @ ..]) if !command.is_empty() => {
            Some(block_on(keeper::run(keeper::Arguments {
                ready: number(ready)?,
                done: number(done)?,
                deadlines: number(deadlines)?,
                reports: number(reports)?,
                lock: Pid::from_raw(number(lock)?),
                grace: Duration::from_millis(number(grace)?),
                command,
            })))
        }
        ("lock", AFTER_KEEPER, []) => Some(block_on(async {
            Descendants::default().kill().await;
            Ok(())
        })),
        _ => None,
    }
}

/// Starts the keeper, and becomes the shell. It returns only if that fails.
fn reap(arguments: &[OsString], pipes_of_keeper: [i32; 2]) -> io::Result<()> {
    // `exec` keeps this attribute.
    prctl::set_child_subreaper(true)?;
    let (their_ready, ready) = io::pipe()?;
    let (done, their_done) = io::pipe()?;
    let pipes = [pipe::pass_on(&their_ready)?, pipe::pass_on(&their_done)?];
    // The shell cannot start the keeper, since it would change the command's environment.
    helper(KEEPER).arg0("lock-keeper").args(pipes).args(arguments).spawn()?;
    drop((their_ready, their_done));
    pipes_of_keeper.into_iter().try_for_each(close)?;

    // The descriptor leads to this program even if an upgrade replaces its file.
    let program = File::options().read(true).custom_flags(nix::libc::O_PATH).open(THIS_PROGRAM)?;
    let next = format!("/proc/self/fd/{} lock {AFTER_KEEPER}", pipe::pass_on(&program)?);
    let error = waiting_shell(SCRIPT).env("NEXT", next).stdin(done).stdout(ready).stderr(Stdio::null()).exec();
    Err(error)
}

fn helper(role: &str) -> Command {
    let mut program = Command::new(THIS_PROGRAM);
    program.args(["lock", role]);
    program
}

fn number<T: FromStr>(text: &OsString) -> Option<T> {
    text.to_str()?.parse().ok()
}

fn block_on(work: impl Future<Output = io::Result<()>>) -> io::Result<()> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}

const REAPER: &str = "--reaper";
const KEEPER: &str = "--keeper";
const AFTER_KEEPER: &str = "--after-keeper";
/// The next command is in the environment, where `pkill -f` does not look.
const SCRIPT: &str = "trap '' HUP INT QUIT PIPE TERM TSTP; echo; read -r line || exec $NEXT";
const HAS_ENDED: &str = "the command was killed, since `lock-keeper` or its parent has ended; run it again";

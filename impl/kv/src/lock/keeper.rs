//! The *keeper*, a process of this program that is the parent of the command on Linux.
//!
//! The keeper is a subreaper (`PR_SET_CHILD_SUBREAPER`), so it adopts the command's orphans, and its descendants are
//! exactly the processes that the command has started. It lets them run only until the latest deadline from `lock`. So
//! they are paused in time even if `lock` is stopped or blocked. It kills them when the command ends, when `lock`
//! closes its pipe or dies, and when the grace period is over.

use super::descendants::{Descendants, MAX_REAPED, Pause, SHORTEST_DELAY};
use super::pipe::{self, Deadline, Receiver, Report, Sender};
use crate::signals::{Signals, child_changes};
use nix::errno::Errno;
use nix::sys::prctl;
use nix::sys::signal::Signal::{SIGCONT, SIGHUP, SIGINT, SIGQUIT, SIGSTOP, SIGTERM};
use nix::sys::signal::{SigEvent, SigevNotify, Signal, kill, killpg};
use nix::sys::timer::{Expiration, Timer, TimerSetTimeFlags};
use nix::time::ClockId;
use nix::unistd::Pid;
use rustix::process::{WaitOptions, wait};
use std::ffi::OsString;
use std::io::{self, Read, Write};
use std::os::fd::RawFd;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

/// The command line of a keeper. The descriptors are inherited ends of pipes.
pub(super) struct Arguments<'a> {
    /// The reaper writes a byte here when it is ready.
    pub(super) ready: RawFd,
    /// The keeper writes a line here when no process is left.
    pub(super) done: RawFd,
    pub(super) deadlines: RawFd,
    pub(super) reports: RawFd,
    pub(super) lock: Pid,
    pub(super) grace: Duration,
    pub(super) command: &'a [OsString],
}

struct Keeper<'a> {
    arguments: Arguments<'a>,
    deadlines: Receiver<Deadline>,
    reports: Sender<Report>,
    deadline: Option<Duration>,
    /// The command, and so its group, once it has started.
    id: Option<Pid>,
    pause: Option<Pause>,
    /// Continues this process if it is stopped when it has work to do.
    alarm: Timer,
}

/// Runs the keeper, until no process of the command is left.
pub(super) async fn run(arguments: Arguments<'_>) -> io::Result<()> {
    prctl::set_name(c"lock-keeper")?;
    prctl::set_child_subreaper(true)?;
    let mut done = pipe::take_writer(arguments.done)?;
    pipe::take_reader(arguments.ready)?.read_exact(&mut [0])?;

    let wake_up = SigEvent::new(SigevNotify::SigevSignal { signal: SIGCONT, si_value: 0 });
    let mut keeper = Keeper {
        deadlines: Receiver::new(pipe::take_reader(arguments.deadlines)?)?,
        reports: Sender::new(pipe::take_writer(arguments.reports)?)?,
        arguments,
        deadline: None,
        id: None,
        pause: None,
        alarm: Timer::new(ClockId::CLOCK_BOOTTIME, wake_up)?,
    };
    keeper.supervise().await?;

    keeper.alarm.set(Expiration::Interval(TICK.into()), TimerSetTimeFlags::empty())?;
    Descendants::default().kill().await;
    // This fails if the reaper was killed.
    let _ = done.write_all(b"\n");
    Ok(())
}

impl Keeper<'_> {
    /// Returns when the processes must be killed.
    async fn supervise(&mut self) -> io::Result<()> {
        let mut changes = child_changes()?;
        let mut signals = Signals::catch([SIGINT, SIGTERM, SIGQUIT, SIGHUP].map(|signal| signal as i32))?;
        while !self.has_command_ended() && self.receive_deadlines() {
            let Some(delay) = self.enforce_deadline()? else { break };
            tokio::select! {
                () = self.deadlines.changed() => {}
                _ = changes.recv() => {}
                () = tokio::time::sleep(delay) => {}
                // A command that signals its parent means `lock`.
                signal = signals.next() => {
                    if self.receive_deadlines() {
                        let _ = kill(self.arguments.lock, Signal::try_from(signal).unwrap_or(SIGTERM));
                    }
                }
            }
        }
        Ok(())
    }

    /// Takes the latest deadline, and returns whether `lock` is alive and wants the command to go on.
    fn receive_deadlines(&mut self) -> bool {
        loop {
            match self.deadlines.receive() {
                Ok(Some(Deadline(deadline))) => self.deadline = Some(deadline),
                Ok(None) => return true,
                Err(_) => return false,
            }
        }
    }

    /// Lets the processes run or stops them. Returns the time until the next check, or `None` if they must end.
    fn enforce_deadline(&mut self) -> io::Result<Option<Duration>> {
        let Some(deadline) = self.deadline else { return Ok(Some(TICK)) };
        let now = pipe::now();
        let alarm = if now < deadline { deadline } else { now + 2 * TICK };
        self.alarm.set(Expiration::OneShot(alarm.into()), TimerSetTimeFlags::TFD_TIMER_ABSTIME)?;

        if now < deadline {
            if self.id.is_none() && !self.start_command() {
                return Ok(None);
            }
            if let Some(pause) = self.pause.take() {
                pause.resume();
                self.signal_group(SIGCONT);
            }
            Ok(Some(TICK.min(deadline.saturating_sub(pipe::now()))))
        } else if now < deadline.saturating_add(self.arguments.grace) {
            // The group does not wait for a walk. Each tick repeats both, since others can continue a process.
            self.signal_group(SIGSTOP);
            let is_still = self.pause.get_or_insert_default().stop();
            Ok(Some(if is_still { TICK } else { SHORTEST_DELAY }))
        } else {
            self.reports.send(Report::Expired);
            Ok(None)
        }
    }

    /// Starts the command in a process group of its own, and returns whether that has worked.
    fn start_command(&mut self) -> bool {
        let command = self.arguments.command;
        let started = Command::new(&command[0]).args(&command[1..]).process_group(0).spawn();
        match started.map(|child| child.id().cast_signed()) {
            Ok(id) => {
                self.id = Some(Pid::from_raw(id));
                self.reports.send(Report::Started(id));
            }
            Err(error) => self.reports.send(Report::Failed(error.raw_os_error().unwrap_or(Errno::EINVAL as i32))),
        }
        self.id.is_some()
    }

    /// Reaps the children that have ended, reports the command's statuses, and returns whether it has ended.
    fn has_command_ended(&self) -> bool {
        for _ in 0..MAX_REAPED {
            let Ok(Some((child, status))) = wait(WaitOptions::NOHANG | WaitOptions::UNTRACED) else { break };
            let is_command = self.id.is_some_and(|id| id.as_raw() == child.as_raw_nonzero().get());
            // `lock` need not know about pauses, which could fill the pipe.
            if is_command && status.stopping_signal() != Some(SIGSTOP as i32) {
                self.reports.send(Report::Status(status.as_raw()));
                if !status.stopped() {
                    return true;
                }
            }
        }
        false
    }

    fn signal_group(&self, signal: Signal) {
        if let Some(id) = self.id {
            let _ = killpg(id, signal);
        }
    }
}

/// The longest time between two checks of the deadline. tokio's timers do not count a suspend.
const TICK: Duration = Duration::from_millis(100);

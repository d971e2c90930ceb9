//! Starts, pauses and kills whole trees of processes.
//!
//! Each tree has a supervisor, which kills it when its connection to this program closes. So no process stays behind,
//! however this program ends. On Linux, the supervisor adopts orphans, so the tree includes daemons. On other systems,
//! it is a process group.

mod delay;
mod log;
mod supervisor;
mod tree;
#[cfg(target_os = "linux")]
pub(crate) mod user;

pub(crate) use delay::Threads;
pub use log::{Line, Log};
pub(crate) use supervisor::supervise;
pub(crate) use tree::Tree;

use crate::helper;
use crate::machine::{self, Machine};
use proofmark_base::lock;
use rustix::process::{Pid, Signal};
use std::ffi::OsStr;
use std::io::{self, BufReader, Write};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;
use supervisor::{Message, Order};

/// A command, with the surroundings in which it runs. It can be started many times.
#[derive(Clone, Debug)]
#[must_use]
pub struct Launch {
    order: Order,
    pipes_stdin: bool,
    log: Option<Log>,
    machine: Option<Machine>,
    streams: Option<Arc<dyn Streams>>,
}

/// The owner of the standard input and output of each start of a command.
pub(crate) trait Streams: std::fmt::Debug + Send + Sync {
    /// Takes the pipes of a process that has just started.
    fn attach(&self, process: &mut Process) -> io::Result<()>;
}

/// A running command and all its descendants. Dropping it kills them, and waits until they are gone.
#[derive(Debug)]
pub struct Process {
    /// The standard input, after [`Launch::piped_stdin`].
    pub stdin: Option<ChildStdin>,
    /// The standard output, after [`Launch::piped_stdout`].
    pub stdout: Option<ChildStdout>,
    supervisor: Child,
    control: UnixStream,
    tree: Tree,
    progress: Arc<(Mutex<Progress>, Condvar)>,
    /// The thread that reads the supervisor's messages, and the tracer if there is one.
    threads: Vec<JoinHandle<()>>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    /// The status of the first process, once it has ended.
    status: Option<ExitStatus>,
    /// Whether the supervisor has ended, which it does after the last process.
    is_over: bool,
}

impl Launch {
    /// Takes a program and its arguments. The process inherits the environment and the directory, and has no input.
    pub fn new(command: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        let command = command.into_iter().map(|word| word.as_ref().to_owned()).collect();
        Self {
            order: Order { command, ..Order::default() },
            pipes_stdin: false,
            log: None,
            machine: None,
            streams: None,
        }
    }

    /// Sets the working directory. A relative path of the program starts there.
    pub fn directory(mut self, directory: impl Into<PathBuf>) -> Self {
        self.order.directory = Some(directory.into().into());
        self
    }

    /// Sets an environment variable.
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Self {
        self.order.variables.push((name.as_ref().to_owned(), value.as_ref().to_owned()));
        self
    }

    /// Adds the standard error to a log, and the standard output unless it is piped. Otherwise they are discarded.
    pub fn log(mut self, log: &Log) -> Self {
        self.log = Some(log.clone());
        self
    }

    /// Runs the command in the namespaces with these files, which it enters in their order.
    pub(crate) fn in_namespaces(mut self, files: Vec<PathBuf>) -> Self {
        self.order.namespaces = files;
        self
    }

    /// Gives the command the disk and the clocks of a machine. Only one command at a time may have them.
    pub(crate) fn on_machine(mut self, machine: &Machine) -> Self {
        self.machine = Some(machine.clone());
        self
    }

    /// Sets whether the process is the user `nobody` if this program runs as root, which some servers refuse to be. It
    /// can still use root's files, so this is no protection. It needs Linux.
    pub fn unprivileged(mut self, is_unprivileged: bool) -> Self {
        self.order.is_unprivileged = is_unprivileged;
        #[cfg(target_os = "linux")]
        {
            self.order.switches_user = is_unprivileged && user::must_switch();
        }
        self
    }

    /// Hands the standard input and output of each start to a node's client.
    pub(crate) fn with_streams(mut self, streams: Arc<dyn Streams>) -> Self {
        self.streams = Some(streams);
        self.piped_stdin().piped_stdout()
    }

    /// Connects the standard input to [`Process::stdin`].
    pub fn piped_stdin(mut self) -> Self {
        self.pipes_stdin = true;
        self
    }

    /// Connects the standard output to [`Process::stdout`].
    pub fn piped_stdout(mut self) -> Self {
        self.order.pipes_stdout = true;
        self
    }

    /// Starts the command.
    ///
    /// # Errors
    /// If it cannot be started. The message names the program.
    pub fn spawn(&self) -> io::Result<Process> {
        self.start().map_err(|error| {
            let program = self.order.command.first().cloned().unwrap_or_default();
            io::Error::new(error.kind(), format!("cannot start `{}`: {error}", program.display()))
        })
    }

    /// Runs the command until its first process ends, and kills the others. Returns `None` if the time is over first.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn run(&self, timeout: Duration) -> io::Result<Option<ExitStatus>> {
        Ok(self.spawn()?.wait(timeout))
    }

    pub(crate) fn start(&self) -> io::Result<Process> {
        let stream = |is_piped| if is_piped { Stdio::piped() } else { Stdio::null() };
        let (control, theirs) = UnixStream::pair()?;
        let mut messages = BufReader::new(control.try_clone()?);
        let mut supervisor = Command::new(helper::program()?)
            // The supervisor must survive those who kill this program by its name, or press Ctrl-C.
            .arg0("supervisor")
            .process_group(0)
            .arg(helper::SUPERVISOR)
            .stdin(stream(self.pipes_stdin))
            .stdout(stream(self.order.pipes_stdout))
            .stderr(OwnedFd::from(theirs))
            .spawn()?;
        let first = self.handshake(&control, &mut messages).inspect_err(|_| {
            let _ = control.shutdown(Shutdown::Both);
            let _ = supervisor.wait();
        })?;
        let (stdin, stdout) = (supervisor.stdin.take(), supervisor.stdout.take());
        let tree = Tree { supervisor: Pid::from_child(&supervisor), first };
        let mut process =
            Process { stdin, stdout, supervisor, control, tree, progress: Arc::default(), threads: Vec::new() };
        let (progress, log) = (process.progress.clone(), self.log.clone());
        process
            .threads
            .push(std::thread::Builder::new().spawn(move || follow(messages, first, &progress, log.as_ref()))?);
        if let Some(machine) = &self.machine {
            process.threads.push(machine::trace(machine, first.as_raw_nonzero().get())?);
        }
        if let Some(streams) = &self.streams {
            streams.attach(&mut process)?;
        }
        Ok(process)
    }

    /// Sends the order to the supervisor, and returns the ID of the first process.
    fn handshake(&self, mut control: &UnixStream, messages: &mut BufReader<UnixStream>) -> io::Result<Pid> {
        let mut order = self.order.clone();
        if let Some(machine) = &self.machine {
            order.command.splice(..0, [helper::program()?.into(), helper::TRACED.into(), machine.parts.word().into()]);
        }
        control.write_all((serde_json::to_string(&order)? + "\n").as_bytes())?;
        match Message::read(messages) {
            Some(Message::Started(first)) => Ok(first),
            Some(Message::Output(reason)) => Err(io::Error::other(reason)),
            _ => Err(io::Error::other("its supervisor has ended")),
        }
    }
}

impl Process {
    /// Stops all processes with `SIGSTOP`, and returns whether there were any. They take no step after this returns.
    pub fn pause(&self) -> bool {
        self.tree.stop()
    }

    /// Continues all processes with `SIGCONT`, and returns whether there were any.
    pub fn resume(&self) -> bool {
        self.tree.signal(Signal::CONT)
    }

    /// Sends a signal to all processes.
    pub(crate) fn signal(&self, signal: Signal) {
        self.tree.signal(signal);
    }

    pub(crate) fn tree(&self) -> Tree {
        self.tree
    }

    /// Returns whether all processes have ended.
    pub(crate) fn is_over(&self) -> bool {
        lock(&self.progress.0).is_over
    }

    /// Returns the status of the first process if that has failed, or if all processes have ended. So a command that
    /// has started a daemon has not ended.
    pub fn ended(&self) -> Option<ExitStatus> {
        let Progress { status, is_over } = *lock(&self.progress.0);
        status.filter(|status| is_over || !status.success())
    }

    /// Waits for the first process, and returns its status, or `None` if the time is over first.
    pub fn wait(&self, timeout: Duration) -> Option<ExitStatus> {
        let (progress, changed) = &*self.progress;
        let waited = changed.wait_timeout_while(lock(progress), timeout, |progress| progress.status.is_none());
        waited.unwrap_or_else(PoisonError::into_inner).0.status
    }

    /// Kills all processes with `SIGKILL`, and waits until they are gone and their log is complete. Returns the status
    /// if the command had [ended](Self::ended) by itself.
    pub fn kill(self) -> Option<ExitStatus> {
        Self::kill_all(vec![self]).pop().flatten()
    }

    /// Kills several commands at the same moment, and returns what [`kill`](Self::kill) would for each.
    pub(crate) fn kill_all(processes: Vec<Self>) -> Vec<Option<ExitStatus>> {
        let before: Vec<_> = processes.iter().map(Self::ended).collect();
        Tree::signal_all(&processes.iter().map(|process| process.tree).collect::<Vec<_>>(), Signal::KILL);
        let finish = |(mut process, before): (Self, Option<ExitStatus>)| {
            process.finish();
            // A command that has succeeded may have left the daemon that was killed here.
            let has_failed = |status: &ExitStatus| !status.success() && status.signal() != Some(Signal::KILL.as_raw());
            before.or(process.ended().filter(has_failed))
        };
        processes.into_iter().zip(before).map(finish).collect()
    }

    /// Has the supervisor kill what is left, and waits for it.
    fn finish(&mut self) {
        let _ = self.control.shutdown(Shutdown::Write);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
        let _ = self.supervisor.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.finish();
    }
}

/// Reads the messages of a supervisor until it ends.
fn follow(
    mut messages: BufReader<UnixStream>,
    first: Pid,
    (progress, changed): &(Mutex<Progress>, Condvar),
    log: Option<&Log>,
) {
    while let Some(message) = Message::read(&mut messages) {
        match (message, log) {
            (Message::Output(text), Some(log)) => log.push(text),
            (Message::Exited(status), _) => {
                lock(progress).status = Some(status);
                changed.notify_all();
            }
            _ => {}
        }
    }
    let mut progress = lock(progress);
    // Only a supervisor that was killed ends without a status. Of its tree, only the first group can still be found.
    if progress.status.is_none() {
        let _ = rustix::process::kill_process_group(first, Signal::KILL);
        progress.status = Some(ExitStatus::from_raw(Signal::KILL.as_raw()));
    }
    progress.is_over = true;
    changed.notify_all();
}

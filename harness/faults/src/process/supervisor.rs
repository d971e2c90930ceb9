//! The helper process that starts a command, passes its output on, and kills all that it has started.
//!
//! Its standard input and output are those of the command. Its standard error is a socket, on which it reads one
//! [`Order`] and writes [`Message`]s.

use super::tree::Tree;
use nix::sys::signal::SigSet;
use proofmark_base::lock;
use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions};
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufRead, BufReader, PipeReader, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::Duration;

/// The command that a supervisor must start.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Order {
    pub(super) command: Vec<OsString>,
    pub(super) directory: Option<OsString>,
    pub(super) variables: Vec<(OsString, OsString)>,
    /// The files of the namespaces to enter, in order.
    pub(super) namespaces: Vec<PathBuf>,
    pub(super) is_unprivileged: bool,
    /// Whether that needs a real change of the user, since user namespaces are denied.
    pub(super) switches_user: bool,
    pub(super) pipes_stdout: bool,
}

/// A line from a supervisor. The first is `Started`, or an `Output` that says why the command has not started.
pub(super) enum Message {
    Started(Pid),
    Output(String),
    /// The first process has ended.
    Exited(ExitStatus),
}

/// Supervises a command until all its processes have ended.
pub(crate) fn supervise() -> io::Result<()> {
    let control = UnixStream::from(io::stderr().as_fd().try_clone_to_owned()?);
    let (mut orders, mut line) = (BufReader::new(control.try_clone()?), String::new());
    orders.read_line(&mut line)?;
    let control = Arc::new(Mutex::new(control));
    let (first, output) = match start(&serde_json::from_str(&line)?) {
        Ok(started) => started,
        Err(error) => return Message::Output(error.to_string()).write(&control),
    };
    let tree = Tree { supervisor: rustix::process::getpid(), first };
    let result = watch(tree, orders, output, &control);
    // Without adoption, a process group can outlive the supervisor's last child.
    tree.signal(Signal::KILL);
    result
}

impl Message {
    /// Reads a message, or returns `None` at the end. Any other line, such as a panic of the supervisor, is output.
    pub(super) fn read(from: &mut impl BufRead) -> Option<Self> {
        let mut line = Vec::new();
        from.read_until(b'\n', &mut line).ok().filter(|&length| length > 0)?;
        let line = String::from_utf8_lossy(&line);
        let line = line.trim_end_matches(['\n', '\r']);
        Some(match line.split_at_checked(1) {
            Some((STARTED, id)) => Self::Started(Pid::from_raw(id.parse().ok()?)?),
            Some((EXITED, status)) => Self::Exited(ExitStatus::from_raw(status.parse().ok()?)),
            Some((OUTPUT, text)) => Self::Output(text.to_owned()),
            _ => Self::Output(line.to_owned()),
        })
    }

    fn write(&self, to: &Mutex<UnixStream>) -> io::Result<()> {
        let line = match self {
            Self::Started(id) => format!("{STARTED}{}\n", id.as_raw_nonzero()),
            Self::Output(text) => format!("{OUTPUT}{}\n", text.trim_end_matches('\n')),
            Self::Exited(status) => format!("{EXITED}{}\n", status.into_raw()),
        };
        lock(to).write_all(line.as_bytes())
    }
}

/// Starts the command, and returns its ID and its output.
fn start(order: &Order) -> io::Result<(Pid, PipeReader)> {
    let (program, arguments) = order.command.split_first().ok_or_else(|| io::Error::other("the command is empty"))?;
    if let Some(directory) = &order.directory {
        std::env::set_current_dir(directory)
            .map_err(|error| io::Error::other(format!("cannot enter {}: {error}", directory.display())))?;
    }
    prepare(order)?;
    let (output, writer) = io::pipe()?;
    let mut command = Command::new(program);
    if !order.pipes_stdout {
        command.stdout(writer.try_clone()?);
    }
    // In a group of its own, the command cannot hit the supervisor with `kill 0`.
    command.args(arguments).envs(order.variables.iter().cloned()).stderr(writer).process_group(0);
    let child = command.spawn().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound if program.as_encoded_bytes().contains(&b' ') => {
            io::Error::other(format!("{error}; the program and each of its arguments must be separate texts"))
        }
        _ => error,
    })?;
    Ok((Pid::from_child(&child), output))
}

/// Gives this process the namespaces and the user that the command inherits, and has it adopt orphans.
#[cfg(target_os = "linux")]
fn prepare(order: &Order) -> io::Result<()> {
    use super::user;
    use crate::namespace;
    namespace::enter(&order.namespaces).map_err(|error| io::Error::other(format!("cannot enter its host: {error}")))?;
    if order.is_unprivileged && rustix::process::geteuid().is_root() {
        let changed = if order.switches_user { user::switch() } else { user::enter_namespace() };
        changed.map_err(|error| io::Error::other(format!("{NOT_AS_ROOT}: {error}")))?;
    }
    Ok(rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?)
}

#[cfg(not(target_os = "linux"))]
fn prepare(order: &Order) -> io::Result<()> {
    if order.is_unprivileged && rustix::process::geteuid().is_root() {
        return Err(io::Error::other(NOT_AS_ROOT));
    }
    Ok(())
}

/// Reports on the tree until it has ended, and kills it when the other end of the socket closes.
fn watch(
    tree: Tree,
    mut orders: BufReader<UnixStream>,
    output: PipeReader,
    control: &Arc<Mutex<UnixStream>>,
) -> io::Result<()> {
    // Only the socket may end the supervisor. This comes after the start, since the command would inherit the mask.
    SigSet::all().thread_block()?;
    // The other ends of the command's pipes must notice when it closes them.
    let null = File::options().read(true).write(true).open("/dev/null")?;
    nix::unistd::dup2_stdin(&null)?;
    nix::unistd::dup2_stdout(&null)?;
    // If a message cannot be sent, the socket is closed, and the next thread notices that.
    let _ = Message::Started(tree.first).write(control);
    thread::Builder::new().spawn(move || {
        let _ = io::copy(&mut orders, &mut io::sink());
        loop {
            tree.signal(Signal::KILL);
            thread::sleep(KILL_INTERVAL);
        }
    })?;
    let ((done, is_done), to) = (mpsc::channel(), control.clone());
    thread::Builder::new().spawn(move || done.send(relay(output, &to)))?;
    loop {
        match rustix::process::wait(WaitOptions::empty()) {
            Ok(Some((id, status))) if id == tree.first => {
                let _ = Message::Exited(ExitStatus::from_raw(status.as_raw())).write(control);
            }
            Ok(_) | Err(Errno::INTR) => {}
            Err(_) => break,
        }
    }
    let _ = is_done.recv_timeout(OUTPUT_LIMIT);
    Ok(())
}

/// Sends each line of the output as a message. A long line is sent in parts.
fn relay(output: PipeReader, control: &Mutex<UnixStream>) -> io::Result<()> {
    let (mut output, mut line) = (BufReader::new(output), Vec::new());
    while output.by_ref().take(LINE_BYTES).read_until(b'\n', &mut line)? > 0 {
        Message::Output(String::from_utf8_lossy(&line).into_owned()).write(control)?;
        line.clear();
    }
    Ok(())
}

const STARTED: &str = "\u{1}";
const OUTPUT: &str = "\u{2}";
const EXITED: &str = "\u{3}";

const LINE_BYTES: u64 = 8 << 10;
/// The time between the rounds of signals that catch processes which were started during the last round.
const KILL_INTERVAL: Duration = Duration::from_millis(20);
/// The longest wait for the end of the output. Only a process outside the tree could keep it open.
const OUTPUT_LIMIT: Duration = Duration::from_secs(5);
const NOT_AS_ROOT: &str = "run proofmark as a user other than root, since it cannot become the user `nobody`";

//! Starts, watches and stops a child process.

use super::panic_text;
use std::io::{self, PipeReader, Read};
use std::panic::PanicHookInfo;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::{Duration, Instant};

/// Termination and output of a child process.
pub struct Output {
    /// The way in which it ended.
    pub ended: Termination,
    /// The end of its standard output.
    pub out: String,
    /// The end of its standard error.
    pub err: String,
}

/// The way in which a child process ended.
pub enum Termination {
    /// The process exited by itself.
    Exited(ExitStatus),
    /// The process was stopped at its time limit.
    Limit,
    /// The user interrupted the process.
    Interrupted,
}

/// Runs a child process until it ends, reaches its time limit or is interrupted.
///
/// # Errors
/// If the process cannot be started or waited for.
pub fn run(
    command: Command,
    limit: Duration,
    interrupted: &dyn Fn() -> bool,
    progress: &dyn Fn(),
) -> Result<Output, String> {
    // Standard input stays open as long as this process lives, and its end is the end of the child.
    run_with_input(command, Stdio::piped(), limit, interrupted, progress)
}

/// Like [`run`], with another standard input. Unless that is a pipe, the child is stopped without notice.
///
/// # Errors
/// If the process cannot be started or waited for.
pub fn run_with_input(
    mut command: Command,
    input: Stdio,
    limit: Duration,
    interrupted: &dyn Fn() -> bool,
    progress: &dyn Fn(),
) -> Result<Output, String> {
    command.stdin(input).stdout(Stdio::piped()).stderr(Stdio::piped());
    let (mut child, program) = start(command)?;
    let out = read_tail(child.stdout.take());
    let err = read_tail(child.stderr.take());
    let ended = wait(&mut child, limit, interrupted, progress).map_err(|cause| cannot_wait(&program, &cause))?;

    let last = |stream: Receiver<String>| stream.recv_timeout(OUTPUT_TIMEOUT).unwrap_or_default();
    Ok(Output { ended, out: last(out), err: last(err) })
}

/// Like [`run_with_input`], but both output streams share one pipe, and so keep their order. `read` gets it on a thread
/// of its own.
///
/// # Errors
/// If the process cannot be started or waited for.
pub fn run_with_reader<T: Default + Send + 'static>(
    mut command: Command,
    input: Stdio,
    limit: Duration,
    read: fn(PipeReader) -> T,
) -> Result<(Termination, T), String> {
    let no_pipe = |cause| format!("cannot create a pipe for a child process: {cause}");
    let (reader, writer) = io::pipe().map_err(no_pipe)?;
    command.stdin(input).stdout(writer.try_clone().map_err(no_pipe)?).stderr(writer);
    let (mut child, program) = start(command)?;

    let (sender, output) = mpsc::channel();
    thread::spawn(move || _ = sender.send(read(reader)));
    let ended = wait(&mut child, limit, &|| false, &|| ()).map_err(|cause| cannot_wait(&program, &cause))?;
    Ok((ended, output.recv_timeout(OUTPUT_TIMEOUT).unwrap_or_default()))
}

/// Starts a child, and returns it with the path of its program. It drops the command, which may hold the end of a pipe.
fn start(mut command: Command) -> Result<(Child, String), String> {
    // Settings for the user's other tests would silently shorten the search.
    let theirs = std::env::vars_os().map(|(name, _)| name);
    for name in theirs.filter(|name| name.to_str().is_some_and(|n| n.starts_with("LOOM_") || n.starts_with("SHUTTLE_")))
    {
        command.env_remove(name);
    }

    let program = command.get_program().display().to_string();
    match command.spawn() {
        Ok(child) => Ok((child, program)),
        Err(cause) => Err(format!("cannot start {program} as the child process of a test case: {cause}")),
    }
}

fn cannot_wait(program: &str, cause: &io::Error) -> String {
    format!("cannot wait for the child process {program}: {cause}")
}

/// Returns the command that runs the test on the thread with this name again. libtest names a thread after its test.
/// For the main thread, the command repeats the whole program.
///
/// # Errors
/// If the path of this executable is unknown.
pub fn test_command(thread: &str) -> io::Result<Command> {
    let mut command = Command::new(std::env::current_exe()?);
    if thread == "main" {
        command.args(std::env::args_os().skip(1));
    } else {
        command.args([thread, "--exact", "--include-ignored", "--nocapture"]);
    }
    command.env(ARGUMENTS_VARIABLE, given_arguments().join(ARGUMENT_SEPARATOR));
    Ok(command)
}

/// Returns the arguments with which the user has started this test program. A child has those of its parent.
pub(super) fn given_arguments() -> Vec<String> {
    match std::env::var(ARGUMENTS_VARIABLE) {
        Ok(joined) => joined.split_terminator(ARGUMENT_SEPARATOR).map(str::to_owned).collect(),
        Err(_) => std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect(),
    }
}

/// Blocks a thread of a child process until the parent has stopped the child or has died.
pub fn wait_for_stop() {
    let _ = io::copy(&mut io::stdin(), &mut io::sink());
}

/// Waits for the end of the process.
pub fn park_forever() -> ! {
    loop {
        thread::park();
    }
}

/// Returns the message of a panic, shortened for a report.
pub fn message_of(panic: &PanicHookInfo<'_>) -> String {
    let message = panic_text::message_of(panic.payload()).trim();
    // Shuttle says behind it how to replay the schedule with shuttle itself.
    let message = message.split("\nfailing schedule:").next().unwrap_or(message);
    message.chars().take(MAX_PANIC_CHARS).collect()
}

/// Describes a child that ended without a report.
pub fn describe_exit(status: ExitStatus, err: &str) -> String {
    // `ExitStatus` names a signal, or else the code.
    format!("the process ended without a result: {status}{}", last_output(err))
}

/// Returns a clause such as "; last output: double free", or nothing if the child has printed nothing.
pub fn last_output(err: &str) -> String {
    let last = err.lines().rev().map(str::trim).find(|line| !line.is_empty());
    last.map_or_else(String::new, |line| format!("; last output: {line}"))
}

/// Returns whether a process was killed from outside, by the user or for lack of memory.
#[cfg(unix)]
pub fn is_killed(status: ExitStatus) -> bool {
    use std::os::unix::process::ExitStatusExt;
    // POSIX fixes the numbers of SIGHUP, SIGINT, SIGKILL and SIGTERM.
    matches!(status.signal(), Some(1 | 2 | 9 | 15))
}

/// Returns false, since only Unix tells whether a process was killed from outside.
#[cfg(not(unix))]
pub fn is_killed(_: ExitStatus) -> bool {
    false
}

/// Returns whether a process has ended with a segmentation fault.
pub fn has_segfaulted(status: ExitStatus) -> bool {
    cfg_select! {
        // Linux, macOS and the BSDs agree on the number of SIGSEGV. Windows has the code of an access violation.
        unix => std::os::unix::process::ExitStatusExt::signal(&status) == Some(11),
        _ => status.code() == Some(0xC000_0005_u32.cast_signed()),
    }
}

/// Waits for a child, and stops it at its limit or when the user wants that.
fn wait(
    child: &mut Child,
    limit: Duration,
    interrupted: &dyn Fn() -> bool,
    progress: &dyn Fn(),
) -> io::Result<Termination> {
    let started = Instant::now();
    let mut last_progress = started;
    let stopped = loop {
        if let Some(status) = child.try_wait()? {
            return Ok(Termination::Exited(status));
        }
        if interrupted() {
            break Termination::Interrupted;
        }
        if started.elapsed() >= limit {
            break Termination::Limit;
        }
        if last_progress.elapsed() >= PROGRESS_INTERVAL {
            last_progress = Instant::now();
            progress();
        }
        thread::sleep(POLL_INTERVAL);
    };
    // A child whose standard input ends tells how far it is, and ends too.
    let is_asked = child.stdin.take().is_some();
    let asked = Instant::now();
    while is_asked && child.try_wait()?.is_none() && asked.elapsed() < STOP_TIMEOUT {
        thread::sleep(POLL_INTERVAL);
    }
    // One that has ended cannot be killed, and need not be.
    let _ = child.kill();
    child.wait()?;
    Ok(stopped)
}

/// Reads a stream to its end, on a thread of its own, and keeps the last of it.
fn read_tail(stream: Option<impl Read + Send + 'static>) -> Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let (mut kept, mut piece) = (Vec::new(), [0; 4_096]);
        if let Some(mut stream) = stream {
            while let Ok(read @ 1..) = stream.read(&mut piece) {
                kept.extend_from_slice(&piece[..read]);
                kept.drain(..kept.len().saturating_sub(MAX_TAIL_BYTES));
            }
        }
        let _ = sender.send(String::from_utf8_lossy(&kept).into_owned());
    });
    receiver
}

const ARGUMENTS_VARIABLE: &str = "PROOFMARK_ARGUMENTS_OF_PARENT";
const ARGUMENT_SEPARATOR: &str = "\u{1f}";

/// Maximum number of characters of a panic message in a report. The report must fit into the output that the parent
/// keeps.
const MAX_PANIC_CHARS: usize = 4_000;
/// Number of bytes kept from the end of a child's output. A report is much shorter.
const MAX_TAIL_BYTES: usize = 1 << 20;
/// Interval between checks whether a child has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);
/// Time that a stopped child gets to write its report. Its case may prevent that.
const STOP_TIMEOUT: Duration = Duration::from_secs(1);
/// Time to wait for the output of a child that has ended, since a process that it left behind may hold its streams
/// open. It is generous for busy machines, because an unread report counts as an abort.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(20);

//! The signals that `lock` and `fence` pass on to their commands.
//!
//! They are plain numbers here, since `nix` has no values for real-time signals.

use nix::sys::signal::{SigSet, Signal};
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};
use std::task::Poll;
use tokio::signal::unix::{self, SignalKind};

pub(crate) struct Signals(Vec<(i32, unix::Signal)>);

impl Signals {
    /// Catches signals until this process ends. Ignored ones stay so, and the command inherits that, as `nohup` needs.
    pub(crate) fn catch(signals: impl IntoIterator<Item = i32>) -> io::Result<Self> {
        let ignored = ignored();
        let caught = signals.into_iter().filter(|signal| ignored >> (signal - 1) & 1 == 0);
        let streams = caught.map(|signal| Ok((signal, unix::signal(SignalKind::from_raw(signal))?)));
        streams.collect::<io::Result<_>>().map(Self)
    }

    /// Waits for a signal. It is safe to cancel.
    pub(crate) async fn next(&mut self) -> i32 {
        std::future::poll_fn(|context| {
            let mut ready = self
                .0
                .iter_mut()
                .filter_map(|(signal, stream)| stream.poll_recv(context).is_ready().then_some(*signal));
            ready.next().map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}

/// Returns a stream with an item for each change of a child's state.
pub(crate) fn child_changes() -> io::Result<unix::Signal> {
    // A parent that reads its signals from a descriptor may have left this one blocked.
    SigSet::from(Signal::SIGCHLD).thread_unblock()?;
    unix::signal(SignalKind::child())
}

/// Sends a signal to a process, or to a process group if `target` is negative. Failures are ignored.
pub(crate) fn send(target: i32, signal: i32) {
    if let Ok(signal) = Signal::try_from(signal) {
        let _ = nix::sys::signal::kill(nix::unistd::Pid::from_raw(target), signal);
    } else {
        let _ = shell(&format!("kill -{signal} {target} 2>/dev/null")).status();
    }
}

/// Ends this process by a signal, without a core dump. If that is impossible, it returns the signal's exit code.
pub(crate) fn die_by(signal: i32) -> ExitCode {
    // Only a new program is rid of the signal's handler.
    let _ = shell(&format!("ulimit -c 0; kill -{signal} $$; exit {}", SIGNALLED + signal)).exec();
    exit_code(SIGNALLED + signal)
}

pub(crate) fn exit_code(code: i32) -> ExitCode {
    ExitCode::from(code.to_le_bytes()[0])
}

pub(crate) fn shell(script: &str) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", script]);
    shell
}

/// Prepares a shell that waits in `read`. These variables would give that a timeout, or change how it splits words.
pub(crate) fn waiting_shell(script: &str) -> Command {
    let mut shell = shell(script);
    shell.env_remove("TMOUT").env_remove("IFS");
    shell
}

/// Returns a bit for each signal that this process ignores. Only Linux tells that without unsafe code.
#[cfg(target_os = "linux")]
fn ignored() -> u128 {
    own_status().map_or(0, |status| status.sigign.into())
}

/// Returns the status of this process, if `/proc` is mounted.
#[cfg(target_os = "linux")]
pub(crate) fn own_status() -> Option<procfs::process::Status> {
    // `procfs` accepts only UTF-8, and the kernel may cut the program's name in the middle of a character.
    let bytes = std::fs::read("/proc/self/status").ok()?;
    procfs::FromBufRead::from_buf_read(String::from_utf8_lossy(&bytes).as_bytes()).ok()
}

#[cfg(not(target_os = "linux"))]
fn ignored() -> u128 {
    0
}

/// On Linux, the file of this program, even if an upgrade has replaced it.
pub(crate) const THIS_PROGRAM: &str = "/proc/self/exe";
/// The exit code after a signal is this plus its number, as in a shell.
pub(crate) const SIGNALLED: i32 = 128;

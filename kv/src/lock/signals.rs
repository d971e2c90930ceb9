//! The signals that `lock` passes on to its command.

use nix::sys::signal::Signal;
use std::io;
use std::task::Poll;
use tokio::signal::unix::{self, SignalKind};

pub(super) struct Signals(Vec<(Signal, unix::Signal)>);

impl Signals {
    /// Catches the signals from now on. Those of job control have no effect, since they would stop the renewals but not
    /// the command. Ignored ones stay so, and the command inherits that, as `nohup` needs.
    pub(super) fn listen() -> io::Result<Self> {
        let listen = |signals: &[Signal]| -> io::Result<Vec<_>> {
            let caught = signals.iter().filter(|signal| !is_ignored(**signal));
            caught.map(|&signal| Ok((signal, unix::signal(SignalKind::from_raw(signal as i32))?))).collect()
        };
        // tokio never removes a handler.
        listen(&[Signal::SIGTSTP, Signal::SIGTTIN, Signal::SIGTTOU])?;
        listen(&[Signal::SIGINT, Signal::SIGTERM, Signal::SIGQUIT, Signal::SIGHUP]).map(Self)
    }

    /// Waits for a signal. It is safe to cancel.
    pub(super) async fn next(&mut self) -> Signal {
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

/// Returns whether this process ignores a signal. Only Linux tells that without unsafe code.
fn is_ignored(signal: Signal) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    mask.is_some_and(|mask| mask >> (signal as i32 - 1) & 1 == 1)
}

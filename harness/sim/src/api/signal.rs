//! Replaces `tokio::signal`, which cannot tell the hosts apart.
//!
//! A [graceful stop](crate::FaultKind::GracefulStop) sends `SIGTERM` to a process that listens for it, or else
//! `SIGINT`. A process that listens for neither is killed.

#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]

use crate::kernel::world;
use std::io;
use unix::SignalKind;

/// Waits for `SIGINT`.
pub async fn ctrl_c() -> io::Result<()> {
    unix::signal(SignalKind::interrupt())?.recv().await;
    Ok(())
}

/// Replaces `tokio::signal::unix`.
pub mod unix {
    use super::{io, world};
    use std::future::poll_fn;
    use std::task::{Context, Poll};

    /// A kind of signal. Only `SIGINT` and `SIGTERM` are ever sent.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub struct SignalKind(i32);

    /// A listener for one kind of signal.
    #[derive(Debug)]
    pub struct Signal {
        host: usize,
        /// `None` once the signal is past.
        awaited: Option<SignalKind>,
    }

    /// Listens for a kind of signal from now on. That signal then no longer kills the process.
    pub fn signal(kind: SignalKind) -> io::Result<Signal> {
        world::with_host(|world, host| {
            let signals = &mut world.hosts[host].signals;
            signals.handle(kind.0);
            if signals.of_stop().is_some() {
                world.faults.note_listener(host, world.now_ms);
            }
            Ok(Signal { host, awaited: signals.received().is_none().then_some(kind) })
        })
    }

    macro_rules! kinds {
        ($($name:ident = $number:literal $signal:literal,)*) => {$(
            #[doc = concat!("Returns `", $signal, "`.")]
            pub const fn $name() -> Self {
                Self($number)
            }
        )*};
    }

    impl SignalKind {
        kinds! {
            hangup = 1 "SIGHUP",
            interrupt = 2 "SIGINT",
            quit = 3 "SIGQUIT",
            user_defined1 = 10 "SIGUSR1",
            user_defined2 = 12 "SIGUSR2",
            terminate = 15 "SIGTERM",
        }
    }

    impl Signal {
        /// Waits for the next signal. It never returns `None`.
        pub async fn recv(&mut self) -> Option<()> {
            poll_fn(|context| self.poll_recv(context)).await
        }

        /// Returns the next signal if it has arrived, and otherwise wakes the task when it does.
        pub fn poll_recv(&mut self, context: &mut Context<'_>) -> Poll<Option<()>> {
            world::with(|world| {
                let signals = &mut world.hosts[self.host].signals;
                if self.awaited.take_if(|kind| signals.received() == Some(kind.0)).is_some() {
                    return Poll::Ready(Some(()));
                }
                signals.register(context.waker());
                Poll::Pending
            })
        }
    }
}

//! `lock`: runs a command while it holds a lock, or shows the state of one.

mod job;
mod signals;
mod status;

use crate::args::{Connection, bytes};
use crate::output::escape;
use crate::{Exit, Failure, Result, note};
use humantime::parse_duration;
use job::{End, Job};
use nix::sys::signal::Signal;
use proofmark_impl::locks::client::{Client, Error, Guard, LockOptions, Mode, Options, Status};
use proofmark_impl::locks::service::check_data;
use proofmark_impl::replicated::Bytes;
use signals::Signals;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};
use std::time::Duration;

/// Run a command while holding a distributed lock
///
/// The command's process group is paused when the lease may have expired, continued if it is renewed, and killed if
/// the lock is lost. What is left of the group when the command ends is killed before the lock is released.
#[derive(clap::Args)]
#[command(after_long_help = HELP, group = clap::ArgGroup::new("task").required(true))]
#[command(
    override_usage = "proofmark lock [OPTIONS] <NAME> -- <COMMAND>...\n       proofmark lock <NAME> --status|--watch"
)]
pub(crate) struct Lock {
    /// Name of the lock
    name: String,
    /// Command and its arguments, after `--`
    #[arg(last = true, group = "task")]
    command: Vec<OsString>,
    /// Share the lock with other readers
    #[arg(long, conflicts_with_all = ["status", "watch"])]
    shared: bool,
    /// Give up if the lock is not granted in this time; with 0, if it is taken now
    #[arg(long, value_name = "DUR", value_parser = parse_duration, conflicts_with_all = ["status", "watch"])]
    wait: Option<Duration>,
    /// Time after which the lock of a crashed holder is freed
    #[arg(long, value_name = "DUR", default_value = "10s", value_parser = parse_duration)]
    lease: Duration,
    /// Time without a lease after which the lock counts as lost
    #[arg(long, value_name = "DUR", default_value = "45s", value_parser = parse_duration)]
    grace: Duration,
    /// Further time for which nobody gets the lock if this holder's lease expires
    #[arg(long = "lock-delay", value_name = "DUR", default_value = "0s", value_parser = parse_duration)]
    delay: Duration,
    /// Store this text with the lock before the command starts, such as the holder's address
    #[arg(long, value_name = "TEXT", value_parser = bytes(), conflicts_with_all = ["shared", "status", "watch"])]
    data: Option<Bytes>,
    /// Print the state of the lock
    #[arg(long, group = "task")]
    status: bool,
    /// Print the state of the lock whenever it changes, until Ctrl-C
    #[arg(long, group = "task")]
    watch: bool,
    #[command(flatten)]
    connection: Connection,
}

impl Lock {
    pub(crate) async fn run(self) -> Result<ExitCode> {
        if self.command.is_empty() {
            return status::print(&self.connection, &self.name, self.watch).await.map(|()| ExitCode::SUCCESS);
        }
        let mut request = LockOptions::default();
        (request.wait, request.lock_delay) = (self.wait, self.delay);
        request.mode = if self.shared { Mode::Shared } else { Mode::Exclusive };
        let data = self.data.as_deref().unwrap_or_default();
        request.request(&self.name).validate().and(check_data(data)).map_err(Error::Invalid)?;
        let mut options = Options::default();
        (options.lease, options.grace, options.network) = (self.lease, self.grace, self.connection.options()?);
        let client = Client::connect(&self.connection.endpoints, options).await?;
        let mut signals = Signals::listen()?;
        let result = self.hold(&client, request, &mut signals).await;
        // A signal during an outage gives up the release.
        tokio::select! {
            closed = client.close() => {
                if let (Err(error), Ok(_)) = (closed, &result) {
                    note(&format!("warning: the lock is freed only when its lease expires: {error}"));
                }
            }
            _ = signals.next() => {}
        }
        result.map(exit_like)
    }

    async fn hold(&self, client: &Client, request: LockOptions, signals: &mut Signals) -> Result<End> {
        let guard = tokio::select! {
            guard = self.acquire(client, request) => guard?,
            signal = signals.next() => return Ok(End::Signal(signal)),
        };
        let sequencer = guard.sequencer().to_string();
        let environment = [("PROOFMARK_LOCK", self.name.as_str()), ("PROOFMARK_SEQUENCER", &sequencer)];
        supervise(Job::start(&self.command, environment)?, &guard, signals).await
    }

    async fn acquire(&self, client: &Client, request: LockOptions) -> Result<Guard> {
        let name = escape(self.name.as_bytes());
        let mut guard = client.lock_with(&self.name, request).await.map_err(|error| match error {
            Error::Taken => Failure(Exit::Taken, format!("lock {name} is taken; the command was not run")),
            Error::SessionLost => {
                Failure(Exit::NoCluster, "the session was lost before the command could run".to_owned())
            }
            error => error.into(),
        })?;
        if let Some(data) = &self.data {
            guard.set_data(data.clone()).await?;
        }
        Ok(guard)
    }
}

/// Lets a command run only while its lock is held.
async fn supervise(mut job: Job, guard: &Guard, signals: &mut Signals) -> Result<End> {
    let (mut is_paused, lost) = (false, |text: &str| Err(Failure(Exit::Lost, text.to_owned())));
    loop {
        // The lock comes first: a command that has ended while this process was paused may have run without it.
        tokio::select! {
            biased;
            status = guard.endangered(), if !is_paused => {
                job.signal(Signal::SIGSTOP);
                is_paused = true;
                if status == Status::Jeopardy {
                    note("the lease may have expired; the command is paused");
                }
            }
            recovered = guard.recovered(), if is_paused => {
                if recovered.is_err() {
                    return lost(if job.has_ended() { LOST_AFTER_EXIT } else { LOST });
                }
                note("the lease is renewed; the command continues");
                job.signal(Signal::SIGCONT);
                is_paused = false;
            }
            end = job.wait(), if !is_paused => return Ok(end?),
            signal = signals.next() => {
                if is_paused {
                    return lost("interrupted without a lease; the command was killed");
                }
                job.signal(signal);
                // A command that is stopped would not get it.
                job.signal(Signal::SIGCONT);
            }
        }
    }
}

/// Ends as the command has. A shell continues its script after Ctrl-C unless both it and its child have got `SIGINT`.
fn exit_like(end: End) -> ExitCode {
    let code = match end {
        End::Exit(code) => code,
        End::CtrlC | End::Signal(Signal::SIGINT) => {
            // Only a new program is rid of the signal's handler.
            let script = if matches!(end, End::CtrlC) { "kill -INT 0" } else { "kill -INT $$; exit 130" };
            let _ = Command::new("/bin/sh").args(["-c", script]).exec();
            SIGNALLED + Signal::SIGINT as i32
        }
        End::Signal(signal) => SIGNALLED + signal as i32,
    };
    ExitCode::from(code.to_le_bytes()[0])
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let exit = match error {
            Error::Invalid(_) => Exit::Usage,
            Error::Taken => Exit::Taken,
            Error::SessionLost => Exit::Lost,
            _ => Exit::NoCluster,
        };
        Self(exit, error.to_string())
    }
}

/// The exit code after a signal is this plus its number, as in a shell.
const SIGNALLED: i32 = 128;
const LOST: &str = "the lock is lost; the command was killed";
const LOST_AFTER_EXIT: &str = "the lock is lost; the command has ended, but may have run without it";

const HELP: &str = "\
The command gets PROOFMARK_LOCK and PROOFMARK_SEQUENCER in its environment.
If this process is paused, the command can outlast the lock; `fence` protects from that.

Example:
  proofmark lock backup --wait 1m -- ./backup.sh

Exit codes, besides those of the command:
    2  wrong arguments
   69  the cluster is unavailable or has refused; the command was not run
   75  the lock was not granted in time; the command was not run
   76  the lock was lost; the command may or may not have done its work
  126  the command could not be started
  127  the command was not found";

//! `lock`: runs a command while it holds a lock, or shows the state of one.

mod confinement;
#[cfg(target_os = "linux")]
mod descendants;
mod group;
mod job;
#[cfg(target_os = "linux")]
mod keeper;
#[cfg(target_os = "linux")]
mod pipe;
#[cfg(target_os = "linux")]
pub(crate) mod reaper;
mod status;

use crate::args::{Connection, bytes};
use crate::fence::Holder;
use crate::output::escape;
use crate::signals::{SIGNALLED, Signals, die_by, exit_code, shell};
use crate::{Exit, Failure, Result, note};
use confinement::Confinement;
use job::{End, Job};
use nix::sys::signal::Signal::{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP, SIGTTIN, SIGTTOU};
use proofmark_impl::drive::Refusal;
use proofmark_impl::kv::ClientError;
use proofmark_impl::locks::client::{Client, Error, Guard, Issuer, LockOptions, Mode, Options, Status};
use proofmark_impl::locks::service::check_data;
use proofmark_impl::replicated::Bytes;
use proofmark_input::units::parse_duration;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::ExitCode;
use std::time::Duration;

/// Run a command while holding a distributed lock
///
/// The command's processes are paused when the lease may have expired, continued if it is renewed, and killed if the
/// lock is lost or this process dies. Those that are left when the command ends are killed before the lock is released.
/// They are all its descendants, including daemons.
#[derive(clap::Args)]
#[command(override_usage = crate::with_program_name(USAGE), after_long_help = crate::with_program_name(HELP))]
#[command(group = clap::ArgGroup::new("task").required(true))]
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
    confinement: Confinement,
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
        self.confinement.apply(&self.command[0])?;

        let mut options = Options::default();
        (options.lease, options.grace, options.network) = (self.lease, self.grace, self.connection.options()?);
        let client = Client::connect(self.connection.endpoints(), options).await?;
        // The signals of job control get no effect, since they would stop the renewals but not the command.
        Signals::catch([SIGTSTP, SIGTTIN, SIGTTOU].map(|signal| signal as i32))?;
        let mut signals = Signals::catch([SIGINT, SIGTERM, SIGQUIT, SIGHUP].map(|signal| signal as i32))?;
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
        let (issuer, guard) = tokio::select! {
            acquired = self.acquire(client, request) => acquired?,
            signal = signals.next() => return Ok(End::Signal(signal)),
        };
        let holder = Holder { lock: self.name.clone(), issuer, sequencer: guard.sequencer() };
        let mut job = Job::start(&self.command, &holder.environment(&self.connection), self.grace)?;
        job.extend(&guard);
        let result = supervise(&mut job, &guard, signals, LONGEST_EXTENSION_DELAY.min(self.lease / 16)).await;
        // Dropping the guard releases the lock.
        end_processes(&mut job, &guard, signals).await.and(result)
    }

    async fn acquire(&self, client: &Client, request: LockOptions) -> Result<(Issuer, Guard)> {
        let issuer = client.issuer().await?;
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
        Ok((issuer, guard))
    }
}

/// Lets a command run only while its lock is held, and says so where the system does not permit that. The job learns of
/// renewals once in each `period`. The caller must then end its processes.
async fn supervise(job: &mut Job, guard: &Guard, signals: &mut Signals, period: Duration) -> Result<End> {
    let mut extensions = tokio::time::interval(period);
    extensions.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut is_paused = false;
    loop {
        // The lock comes first: a command that has ended while this process was paused may have run without it.
        tokio::select! {
            biased;
            status = guard.endangered(), if !is_paused => {
                job.pause();
                is_paused = true;
                if status == Status::Jeopardy {
                    note(&match job.check_permission() {
                        Ok(()) => "the lease may have expired; the command is paused".to_owned(),
                        Err(cause) => format!("warning: the lease may have expired; the command still runs: {cause}"),
                    });
                }
            }
            recovered = guard.recovered(), if is_paused => {
                if recovered.is_err() {
                    return Err(lost(if job.has_ended() { LOST_AFTER_EXIT } else { LOST }));
                }
                job.resume(guard);
                is_paused = false;
                note("the lease is renewed; the command continues");
            }
            _ = extensions.tick() => job.extend(guard),
            end = job.wait(is_paused) => return end,
            signal = signals.next() => {
                match job.check_permission() {
                    Ok(()) if is_paused => return Err(lost("interrupted without a lease; the command was killed")),
                    Ok(()) => {}
                    Err(cause) => note(&format!("warning: the signal cannot reach the whole command: {cause}")),
                }
                if !is_paused {
                    job.pass_on(signal);
                }
            }
        }
    }
}

/// Kills the processes of a job, and waits until all have ended, whatever signals arrive. It gives up only if one
/// cannot be killed and the lock is lost anyway.
async fn end_processes(job: &mut Job, guard: &Guard, signals: &mut Signals) -> Result {
    let mut has_survivors = false;
    let mut has_explained = false;
    loop {
        tokio::select! {
            biased;
            () = job.kill() => break,
            () = tokio::time::sleep(SLOW_KILL) => {}
            _ = signals.next() => has_explained = false,
        }
        let Err(cause) = job.check_permission() else { continue };
        has_survivors = true;
        if guard.status() == Status::Lost {
            return Err(lost(&format!("the lock is lost; the command still runs: {cause}")));
        }
        if !std::mem::replace(&mut has_explained, true) {
            note(&format!("keeping the lock until the command's last process ends: {cause}"));
        }
    }
    if has_survivors && guard.status() != Status::Held { Err(lost(LOST_AFTER_EXIT)) } else { Ok(()) }
}

fn lost(text: &str) -> Failure {
    Failure(Exit::Lost, text.to_owned())
}

/// Ends as the command has. A shell continues its script after Ctrl-C unless both it and its child have got `SIGINT`.
fn exit_like(end: End) -> ExitCode {
    match end {
        End::Exit(code) => exit_code(code),
        End::CtrlC => {
            // Only a new program is rid of the signal's handler.
            let _ = shell("kill -INT 0").exec();
            exit_code(SIGNALLED + SIGINT as i32)
        }
        End::Signal(signal) if signal == SIGINT as i32 => die_by(signal),
        End::Signal(signal) => exit_code(SIGNALLED + signal),
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let exit = match error {
            Error::Invalid(_) | Error::Cluster(ClientError::Refused(Refusal::Invalid(_))) => Exit::Usage,
            Error::Taken => Exit::Taken,
            Error::SessionLost => Exit::Lost,
            _ => Exit::NoCluster,
        };
        Self(exit, error.to_string())
    }
}

/// The longest time until a job learns of a renewal.
const LONGEST_EXTENSION_DELAY: Duration = Duration::from_millis(100);
/// The time after which a kill that has not finished is examined.
const SLOW_KILL: Duration = Duration::from_millis(200);

const LOST: &str = "the lock is lost; the command was killed";
const LOST_AFTER_EXIT: &str = "the lock is lost; the command has ended, but may have run without it";

const USAGE: &str = "{program} lock [OPTIONS] <NAME> -- <COMMAND>...\n       {program} lock <NAME> --status|--watch";

const HELP: &str = "\
The command gets PROOFMARK_LOCK and PROOFMARK_SEQUENCER in its environment.
If the whole machine is frozen, the command can outlast the lock; `fence` protects from that.

`sudo` and other setuid programs fail within the command, since `lock` could not stop them.
`sudo` then says that the \"no new privileges\" flag is set. Run `lock` itself under `sudo` instead.

Example:
  {program} lock backup --wait 1m -- ./backup.sh
  sudo {program} lock upgrade -- apt-get upgrade

Exit codes, besides those of the command:
    2  wrong arguments, or the command could escape; it was not run
   69  the cluster is unavailable or has refused; the command was not run
   74  a helper process of `lock` was killed, and so was the command
   75  the lock was not granted in time; the command was not run
   76  the lock was lost; the command may or may not have done its work
  126  the command could not be started
  127  the command was not found";

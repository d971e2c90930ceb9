//! A node as a child process: this program, with a hidden command.

use crate::recording::TRACE_FILE;
use crate::trace::Recorder;
use crate::workload::{self, millis, pick};
use crate::{Load, locks, mutants, paxos_trace};
use proofmark_conform::sim::SimRng;
use proofmark_core::NodeId;
use proofmark_faults::process::Launch;
use proofmark_impl::drive::{self, ClusterId};
use proofmark_impl::kv::{Protocol, ServeError, ServeOptions, Start, initialize, serve};
use proofmark_impl::wal::testing::VolatileDisk;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::error::Error;
use std::fs::File;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

/// The settings of a child.
#[derive(Serialize, Deserialize)]
pub(super) struct Settings {
    pub(super) id: NodeId,
    pub(super) listen: SocketAddr,
    /// The addresses of the proxies.
    pub(super) addresses: BTreeMap<NodeId, String>,
    /// The cluster, unless the node is a founder.
    pub(super) join: Option<ClusterId>,
    /// The seed of the round, which determines the limits and timeouts.
    pub(super) seed: u64,
    pub(super) protocol: String,
    pub(super) load: Load,
    pub(super) mutant: Option<String>,
    /// The data directory under `proofmark faults`, which cuts the power itself. Such a node really syncs its files,
    /// has the default limits, records no trace, and runs until it is killed.
    pub(super) directory: Option<PathBuf>,
}

/// Runs a node or its supervisor and returns its exit code, if a fault test of the store has started this process as
/// one.
pub fn run_if_child() -> Option<ExitCode> {
    if let Some(code) = proofmark_faults::run_if_helper() {
        return Some(code);
    }
    let mut arguments = std::env::args_os().skip(1);
    arguments.next().filter(|first| first == COMMAND)?;
    let Err(error) = run(&arguments.next()?.to_string_lossy()) else { return Some(ExitCode::SUCCESS) };
    eprintln!("error: {error}");
    Some(ExitCode::FAILURE)
}

impl Settings {
    /// Returns the command of the child, which shuts down when its standard input is closed.
    pub(super) fn launch(&self) -> io::Result<Launch> {
        // This link still works if the program is rebuilt during a long run.
        let program = if cfg!(target_os = "linux") { "/proc/self/exe".into() } else { std::env::current_exe()? };
        Ok(Launch::new([program, COMMAND.into(), serde_json::to_string(self)?.into()]).piped_stdin())
    }

    fn options(&self) -> io::Result<ServeOptions> {
        let directory = self.directory.clone().unwrap_or_else(|| format!("node-{}", self.id).into());
        let mut options = ServeOptions::new(self.id, self.addresses.clone(), directory);
        options.listen = Some(self.listen.to_string());
        // Under `proofmark faults`, the address is that of a private network namespace.
        options.network.insecure = self.directory.is_some();
        options.start = self.join.map_or(Start::New, Start::Join);
        options.protocol = Some(self.protocol.parse().map_err(io::Error::other)?);
        // Shorter times and smaller sizes would fail on a busy machine.
        let rng = &mut SimRng::of(self.seed, "settings");
        options.election_timeout = millis(rng, 150..=220);
        options.probe_period = Some(Duration::from_millis(pick(rng, &[20, 20, 30, 0])));
        options.wal.segment_bytes = pick(rng, &[16 << 10, 20_000, 64 << 10]);
        options.driver.checkpoint_bytes = pick(rng, &[4 << 10, 4 << 10, 12_000]);
        options.wal.planted = mutants::planted(mutants::OF_WAL, self.mutant.as_deref());
        options.driver.planted = mutants::planted(mutants::OF_DRIVER, self.mutant.as_deref());
        options.network.planted = options.driver.planted;
        if self.directory.is_none() {
            options.limits = workload::limits(self.seed);
            options.wal.file_system = Arc::new(VolatileDisk::default());
            self.record_trace(&mut options)?;
        }
        Ok(options)
    }

    fn record_trace(&self, options: &mut ServeOptions) -> io::Result<()> {
        let trace = File::options().append(true).open(TRACE_FILE)?;
        // The line break comes first, so that a line that a kill has cut short does not spoil the next one.
        let append = move |line| (&trace).write_all(format!("\n{line}").as_bytes()).expect("cannot write the trace");
        match (self.load, options.protocol) {
            (Load::Store, Some(Protocol::Paxos)) => {
                options.paxos_observer = Some(Arc::new(paxos_trace::Recorder::new(self.id, append)));
            }
            (Load::Store | Load::Shards, _) => options.raft_observer = Some(Arc::new(Recorder::new(self.id, append))),
            (Load::Locks, _) => {
                let recorder = Arc::new(locks::trace::Recorder::new(append));
                options.raft_observer = Some(recorder.clone());
                options.paxos_observer = Some(recorder);
            }
        }
        Ok(())
    }
}

fn run(settings: &str) -> Result<(), Box<dyn Error>> {
    // tokio would hide the panic of a connection's task.
    std::panic::set_hook(Box::new(|panic| {
        eprintln!("error: {panic}");
        std::process::exit(101);
    }));
    tracing_subscriber::fmt().with_writer(io::stderr).with_target(false).init();
    let settings: Settings = serde_json::from_str(settings)?;
    let options = settings.options()?;
    let (close, closed) = tokio::sync::oneshot::channel();
    // `proofmark faults` gives a node no input. There the sender stays in this function, and never sends.
    if settings.directory.is_none() {
        std::thread::spawn(move || close.send(io::copy(&mut io::stdin(), &mut io::sink())));
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    // A fault can end a first start at any moment, so each start tries to prepare the directory.
    match runtime.block_on(initialize(options.clone())) {
        Ok(_) | Err(ServeError::Storage(drive::Error::HasData { .. })) => {}
        Err(error) => return Err(error.into()),
    }
    Ok(runtime.block_on(serve(options, async { drop(closed.await) }))?)
}

const COMMAND: &str = "__kv-node";

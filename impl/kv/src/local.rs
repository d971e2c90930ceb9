//! `serve --cluster`: runs several nodes on this machine.

use crate::args::ENDPOINTS;
use crate::files::failed;
use crate::serve::reload::Hangups;
use crate::serve::{Peers, Serve, config, peer_list, signal};
use crate::{Exit, Failure, Result, note, program, quote, usage};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, ClientOptions};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use tokio::process::{ChildStdin, Command};
use tokio::task::JoinSet;

struct Cluster<'a> {
    settings: &'a Serve,
    peers: Peers,
    /// The nodes stop when these are closed.
    inputs: Vec<Option<ChildStdin>>,
    exits: JoinSet<(NodeId, io::Result<ExitStatus>)>,
}

pub(crate) async fn run(settings: &Serve, size: u16, hangups: Hangups) -> Result {
    let peers: Peers = (1..=size).map(|id| (NodeId(id), format!("127.0.0.1:{}", settings.port + id - 1))).collect();
    settings.options(NodeId(1), &peers)?;
    for address in peers.values() {
        TcpListener::bind(address).map_err(|error| {
            Failure(Exit::Io, format!("cannot listen on {address}: {error}; choose another --port"))
        })?;
    }
    remember(settings, size)?;
    let ids: Vec<_> = peers.keys().copied().collect();
    settings.warn_of_new_cluster(&ids);
    let found = if settings.has_data(&ids) { "Recovering the data" } else { "Found no data" };
    note(&format!("{found} in {}.", settings.data_dir().display()));
    let mut cluster = Cluster { settings, peers, inputs: Vec::new(), exits: JoinSet::new() };
    let result = tokio::select! {
        biased;
        () = signal()? => Ok(()),
        () = hangups.until_terminal_closes() => Ok(()),
        result = cluster.run() => result,
    };
    cluster.inputs.clear();
    // Nodes that take longer, such as paused ones, are killed.
    let _ = tokio::time::timeout(std::time::Duration::from_secs(5), cluster.exits.join_all()).await;
    result
}

/// Refuses a directory of a cluster with other nodes or ports, since the members are stored with the data.
fn remember(settings: &Serve, size: u16) -> Result {
    let (directory, flags) = (&settings.data_dir(), format!("--cluster {size} --port {}", settings.port));
    let path = directory.join("local-cluster");
    match fs::read_to_string(&path) {
        Ok(earlier) if earlier == flags => Ok(()),
        Ok(earlier) => Err(usage(format!(
            "{} has the data of `serve {}`; use these options, or another --data-dir",
            directory.display(),
            earlier.escape_debug()
        ))),
        Err(_) => {
            fs::create_dir_all(directory).map_err(failed(directory))?;
            crate::files::create(&path, flags.as_bytes())
        }
    }
}

impl Cluster<'_> {
    async fn run(&mut self) -> Result {
        let nodes = self.peers.clone().into_keys().map(|id| self.start(id)).collect::<Result<String>>()?;
        tokio::select! {
            () = wait_for_leader(&self.peers) => {}
            Some(Ok((id, status))) = self.exits.join_next() => {
                let log = fs::read_to_string(self.log(id)).unwrap_or_default();
                let reason = log.lines().last().unwrap_or_default().trim_start_matches("error: ");
                let exit = if status?.code() == Some(Exit::Usage as i32) { Exit::Usage } else { Exit::Io };
                return Err(Failure(exit, format!("node {id} did not start: {reason}")));
            }
        }
        self.print_usage(&nodes)?;
        while let Some(Ok((id, status))) = self.exits.join_next().await {
            let words: Vec<_> = self.arguments(id).iter().map(|word| quote(&word.to_string_lossy())).collect();
            note(&format!(
                "node {id} has stopped ({}). To start it again:\n  {} {}",
                status?,
                program(),
                words.join(" ")
            ));
        }
        Err(Failure(Exit::Unavailable, "all nodes that this command started have stopped".to_owned()))
    }

    /// Starts a node, and returns a line about it.
    fn start(&mut self, id: NodeId) -> Result<String> {
        let path = self.log(id);
        let log = File::options().create(true).append(true).open(&path).map_err(failed(&path))?;
        let mut command = Command::new(std::env::current_exe()?);
        command.args(self.arguments(id)).arg("--supervised");
        // The arguments have all settings that apply to the node.
        for variable in config::variables() {
            command.env_remove(variable);
        }
        if let Some(file) = &self.settings.restore {
            command.arg("--restore").arg(std::path::absolute(file)?);
        }
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log).kill_on_drop(true).spawn()?;
        let line =
            format!("node {id}: {}, process {}, log {}\n", self.peers[&id], child.id().unwrap_or(0), path.display());
        self.inputs.push(child.stdin.take());
        self.exits.spawn(async move { (id, child.wait().await) });
        Ok(line)
    }

    fn arguments(&self, id: NodeId) -> Vec<OsString> {
        let words = format!("serve --id {id} --peers {} --data-dir", peer_list(&self.peers));
        let own = words.split(' ').map(OsString::from).chain([self.settings.data_dir().into()]);
        own.chain(self.settings.given.flags_except(&["cluster", "port", "data-dir", "restore"])).collect()
    }

    fn log(&self, id: NodeId) -> PathBuf {
        self.settings.data_dir().join(format!("node-{id}.log"))
    }

    fn print_usage(&self, nodes: &str) -> io::Result<()> {
        let (mut out, program) = (io::stdout(), program());
        writeln!(out, "{nodes}\nThe cluster is ready. In another terminal:\n")?;
        let endpoints = self.peers.values().cloned().collect::<Vec<_>>().join(",");
        if endpoints != ENDPOINTS {
            writeln!(out, "  export PROOFMARK_ENDPOINTS={endpoints}")?;
        }
        for command in ["put greeting hello", "get greeting", "status"] {
            writeln!(out, "  {program} kv {command}")?;
        }
        writeln!(out, "\nCtrl-C stops the nodes. Their data stays in {}.", self.settings.data_dir().display())
    }
}

async fn wait_for_leader(peers: &Peers) {
    let client = Client::new(peers.values(), ClientOptions::default());
    while let Err(error) = client.revision().await {
        note(&format!("waiting for a leader: {error}"));
    }
}

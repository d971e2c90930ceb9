//! `serve --cluster`: runs several nodes on this machine.

mod trial;

use crate::args::ENDPOINTS;
use crate::files::failed;
use crate::serve::reload::Hangups;
use crate::serve::{Peers, Serve, allocator, config, peer_list, signal};
use crate::{Exit, Failure, Result, note, program, quote, usage};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, ClientError, ClientOptions, KeyRange, RangeRequest, Request, Response};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::process::{ChildStdin, Command};
use tokio::task::JoinSet;

struct Cluster<'a> {
    settings: &'a Serve,
    peers: Peers,
    /// The address of each node for `--http`, or none.
    http: BTreeMap<NodeId, SocketAddr>,
    /// The nodes stop when these are closed.
    inputs: Vec<Option<ChildStdin>>,
    exits: JoinSet<(NodeId, io::Result<ExitStatus>)>,
}

pub(crate) async fn run(settings: &Serve, size: u16, hangups: Hangups) -> Result {
    let peers: Peers = (1..=size).map(|id| (NodeId(id), format!("127.0.0.1:{}", settings.port + id - 1))).collect();
    let is_new = trial::is_new(settings, &peers)?;
    let first = settings.options(NodeId(1), &peers, is_new)?;
    let http = http_addresses(settings, size)?;
    peers.values().try_for_each(|address| check_free(address, "--port"))?;
    http.values().try_for_each(|address| check_free(&address.to_string(), "--http"))?;
    if is_new {
        trial::prepare(settings, &peers, first).await?;
        // The nodes need the memory in which a snapshot was just read.
        allocator::return_freed_memory();
    } else {
        note(&format!("Recovering the data in {}.", settings.data_dir().display()));
    }
    if settings.init {
        return Ok(());
    }
    let mut cluster = Cluster { settings, peers, http, inputs: Vec::new(), exits: JoinSet::new() };
    let result = tokio::select! {
        biased;
        () = signal()? => Ok(()),
        () = hangups.until_terminal_closes() => Ok(()),
        result = cluster.run() => result,
    };
    cluster.inputs.clear();
    // Nodes that take longer, such as paused ones, are killed.
    let _ = tokio::time::timeout(Duration::from_secs(5), cluster.exits.join_all()).await;
    result
}

/// Gives the first node the port of `--http`, and the others the following ones.
fn http_addresses(settings: &Serve, size: u16) -> Result<BTreeMap<NodeId, SocketAddr>> {
    let Some(first) = settings.http.http else { return Ok(BTreeMap::new()) };
    if first.port() == 0 || first.port().checked_add(size - 1).is_none() {
        return Err(usage(format!("with --cluster {size}, --http needs a port from 1 to {}", u16::MAX - (size - 1))));
    }
    if first.port().abs_diff(settings.port) < size {
        let (first, last) = (settings.port, settings.port + size - 1);
        return Err(usage(format!("the nodes use ports {first} to {last} already; choose another --http or --port")));
    }
    Ok((0..size).map(|index| (NodeId(index + 1), SocketAddr::new(first.ip(), first.port() + index))).collect())
}

/// Returns the last message in a node's log. The further lines of a message are indented.
fn last_message(log: &str) -> &str {
    let log = log.trim_end();
    let starts = log.match_indices('\n').map(|(index, _)| index + 1);
    starts.map(|start| &log[start..]).rfind(|rest| !rest.starts_with(' ')).unwrap_or(log)
}

fn check_free(address: &str, flag: &str) -> Result {
    let taken = |error| Failure(Exit::Io, format!("cannot listen on {address}: {error}; choose another {flag}"));
    TcpListener::bind(address).map(drop).map_err(taken)
}

impl Cluster<'_> {
    async fn run(&mut self) -> Result {
        let nodes = self.peers.clone().into_keys().map(|id| self.start(id)).collect::<Result<String>>()?;
        tokio::select! {
            () = wait_until_ready(&self.peers, !self.http.is_empty()) => {}
            Some(Ok((id, status))) = self.exits.join_next() => {
                let log = fs::read_to_string(self.log(id)).unwrap_or_default();
                let reason = last_message(&log).trim_start_matches(crate::ERROR_PREFIX);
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
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log).kill_on_drop(true).spawn()?;
        let http = self.http.get(&id).map_or_default(|address| format!(", {}", url(*address)));
        let (address, process) = (&self.peers[&id], child.id().unwrap_or(0));
        let line = format!("node {id}: {address}{http}, process {process}, log {}\n", path.display());
        self.inputs.push(child.stdin.take());
        self.exits.spawn(async move { (id, child.wait().await) });
        Ok(line)
    }

    fn arguments(&self, id: NodeId) -> Vec<OsString> {
        let http = self.http.get(&id).map_or_default(|address| format!(" --http {address}"));
        let words = format!("serve --id {id} --peers {}{http} --data-dir", peer_list(&self.peers));
        let own = words.split(' ').map(OsString::from).chain([self.settings.data_dir().into()]);
        let omitted = ["cluster", "port", "http", "data-dir", "restore", "bump-revision", "mark-compacted"];
        own.chain(self.settings.given.flags_except(&omitted)).collect()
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
        if let Some(url) = self.http.values().next().copied().map(url) {
            writeln!(out, "\nThe same through etcd's HTTP API, which has keys and values in Base64:\n")?;
            writeln!(out, r#"  curl {url}/v3/kv/put -d '{{"key": "Z3JlZXRpbmc=", "value": "aGVsbG8="}}'"#)?;
            writeln!(out, r#"  curl {url}/v3/kv/range -d '{{"key": "Z3JlZXRpbmc="}}'"#)?;
        }
        writeln!(out, "\nCtrl-C stops the nodes. Their data stays in {}.", self.settings.data_dir().display())
    }
}

fn url(address: SocketAddr) -> String {
    if address.ip().is_unspecified() {
        format!("http://127.0.0.1:{}", address.port())
    } else {
        format!("http://{address}")
    }
}

/// Waits until the commands that [`Cluster::print_usage`] suggests work.
async fn wait_until_ready(peers: &Peers, has_http: bool) {
    let client = Client::new(peers.values(), ClientOptions::default());
    // In a store with shards, the first needs the leader of all members, and the second those of all shards.
    let all = RangeRequest { limit: 1, count_only: true, ..KeyRange::prefix("").into() };
    while let Err(error) = async { client.member_list().await.and(client.range(all.clone()).await) }.await {
        note(&format!("waiting for a leader: {error}"));
    }
    let announced = async {
        while serves_http(&client, peers).await != Ok(true) {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    if has_http && tokio::time::timeout(Duration::from_secs(30), announced).await.is_err() {
        note("warning: not all members have announced their HTTP addresses yet; see `kv status`");
    }
}

/// Returns whether the nodes that are still members run and have announced their URLs.
async fn serves_http(client: &Client, peers: &Peers) -> std::result::Result<bool, ClientError> {
    let Response::ClientUrls(urls) = client.call(Request::ClientUrls { serializable: false }).await? else {
        return Ok(false);
    };
    let mut view = client.member_list().await?;
    view.members.retain(|id, _| peers.contains_key(id));
    Ok(client.member_statuses(&view).await.iter().all(|(id, status)| status.is_ok() && urls.contains_key(id)))
}

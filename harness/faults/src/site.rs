//! The surroundings of one run: its directory, its network and its logs, and the commands that run in them.

use crate::client::NodeStreams;
use crate::config::{CONTROL, Client, Command, Environment, Test};
use crate::error::Error;
use crate::machine::{Machine, Parts};
use crate::network::{Host, Lack, Network};
#[cfg(target_os = "linux")]
use crate::process::user;
use crate::process::{Launch, Log};
use crate::record::{HostLog, LeftOut, kind};
use crate::template::{Scope, Template};
use crate::verdict::explain_exit;
use proofmark_scenario::{Fault, Plan, Rng};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fs, iter};
use tempfile::TempDir;

pub(crate) struct Site<'a> {
    pub(crate) test: &'a Test,
    pub(crate) started: Instant,
    pub(crate) network: Arc<Network>,
    /// The reason why the network has no faults.
    no_namespaces: Option<Lack>,
    /// The disk and the clocks of each node, if the plan has faults of those.
    pub(crate) machines: Vec<Machine>,
    /// The reason why there are no machines although the plan needs them.
    no_machines: Option<String>,
    /// The logs of the nodes, the clients and the user's commands.
    pub(crate) logs: Vec<(String, Log)>,
    /// The standard streams of each node, if the nodes get their requests there.
    pub(crate) streams: Vec<NodeStreams>,
    pub(crate) directory: TempDir,
}

impl<'a> Site<'a> {
    pub(crate) fn new(test: &'a Test, plan: &Plan) -> Result<Self, Error> {
        let nodes = test.nemesis.servers.iter().map(|name| (name.as_str(), test.nodes.ports.len()));
        let others = test.nemesis.clients.iter().map(String::as_str).chain(iter::once(CONTROL));
        let names: Vec<_> = nodes.chain(others.map(|name| (name, 0))).collect();
        let hosts: Vec<_> = names.iter().map(|&(name, ports)| Host::new(name, ports)).collect();
        let wanted = if test.nodes.has_namespaces { Network::namespaces(&hosts) } else { Network::proxies(&hosts) };
        let (network, no_namespaces) = match wanted {
            Err(error) if error.kind() == ErrorKind::Unsupported => {
                let lack = error.downcast().unwrap_or_else(|other| Lack::Namespaces(other.to_string()));
                (Network::direct(&hosts), Some(lack))
            }
            network => (network, None),
        };
        let network = Arc::new(network.map_err(|error| Error::new(format!("cannot set up the network: {error}")))?);
        let directory = TempDir::with_prefix(DIRECTORY_PREFIX)?;
        let started = Instant::now();
        let logs: Vec<_> = names.iter().map(|&(name, _)| (name.to_owned(), Log::new(started, LOG_BYTES))).collect();
        let readers = if test.nodes.reads_stdin { &logs[..test.nodes.each.len()] } else { &[] };
        let streams = readers.iter().map(|(_, log)| NodeStreams::new(log, test.nodes.startup)).collect();
        let mut site = Self {
            test,
            started,
            network,
            no_namespaces,
            machines: Vec::new(),
            no_machines: None,
            logs,
            streams,
            directory,
        };
        site.add_machines(plan)?;
        Ok(site)
    }

    fn add_machines(&mut self, plan: &Plan) -> Result<(), Error> {
        let parts = Parts::of(&plan.faults);
        if parts.is_empty() {
            return Ok(());
        }
        #[cfg(target_os = "linux")]
        if self.test.nodes.drops_root && !user::can_be_traced() {
            self.no_machines = Some(OTHER_USER.to_owned());
            return Ok(());
        }
        let (directory, real) = (self.directory.path(), fs::canonicalize(self.directory.path())?);
        let without_links = |path: PathBuf| path.strip_prefix(directory).map_or(path.clone(), |rest| real.join(rest));
        // A trace records what a node has done, whatever its disk remembers.
        let traces: Vec<_> = self.test.trace.iter().flat_map(|(_, file)| self.paths(file)).map(without_links).collect();
        let machine = |node| {
            let rng = Rng::of(plan.seed, &[MACHINE, node as u64]);
            Machine::new(plan, real.join(self.name(node)), self.test.disk, traces.clone(), rng)
        };
        let machines: Vec<_> = (0..self.test.nodes.each.len()).map(machine).collect();
        // MariaDB takes this file system for persistent memory, and makes no syncs there.
        let is_memory = parts.disk && real.starts_with("/dev/shm");
        match if is_memory { Err(IN_MEMORY.to_owned()) } else { probe(&machines[0]) } {
            Ok(()) => self.machines = machines,
            Err(reason) => self.no_machines = Some(reason),
        }
        Ok(())
    }

    /// Creates the directory of a node with its files.
    pub(crate) fn write_files(&self, node: usize) -> Result<(), Error> {
        self.with_scope(self.name(node), node, 0, |scope| {
            fs::create_dir_all(scope.shared())?;
            fs::create_dir_all(scope.dir())?;
            for (name, text) in &self.test.nodes.each[node].files {
                let path = scope.dir().join(name);
                let parent = path.parent().map_or(Ok(()), fs::create_dir_all);
                let written = parent.and_then(|()| fs::write(&path, scope.expand(text).as_encoded_bytes()));
                written.map_err(|error| Error::new(format!("cannot write {}: {error}", path.display())))?;
            }
            #[cfg(target_os = "linux")]
            if self.test.nodes.drops_root && user::must_switch() {
                user::hand_over(&scope.dir()).and_then(|()| user::hand_over(&scope.shared())).map_err(|error| {
                    Error::new(format!("`drop_root` cannot give the nodes' files to the user `nobody`: {error}"))
                })?;
            }
            Ok(())
        })
    }

    /// Returns a command that runs as a part of a node.
    pub(crate) fn of_node(&self, node: usize, command: &Command) -> Launch {
        let launch = self.launch(self.name(node), [node, 0], command, &self.test.nodes.each[node].env);
        launch.unprivileged(self.test.nodes.drops_root)
    }

    /// Returns a command that is the node itself.
    pub(crate) fn of_start(&self, node: usize, command: &Command) -> Launch {
        let mut launch = self.of_node(node, command);
        if let Some(streams) = self.streams.get(node) {
            launch = launch.with_streams(Arc::new(streams.clone()));
        }
        if let Some(machine) = self.machines.get(node) { launch.on_machine(machine) } else { launch }
    }

    pub(crate) fn of_client(&self, client: usize) -> Launch {
        let (settings, node) = self.test.client(client);
        self.launch(&self.test.nemesis.clients[client], [node, client], &settings.command, &settings.env)
    }

    /// Returns the name of each client, and that of its node if it is told about one.
    pub(crate) fn clients(&self) -> Vec<(String, Option<String>)> {
        let with_node = |(index, name): (usize, &String)| {
            let (settings, node) = self.test.client(index);
            (name.clone(), settings.has_own_node().then(|| self.name(node).to_owned()))
        };
        self.test.nemesis.clients.iter().enumerate().map(with_node).collect()
    }

    /// Returns the nodes that each client is told about. One that is told about none must find all in another way.
    pub(crate) fn known_nodes(&self) -> Vec<Vec<String>> {
        let servers = &self.test.nemesis.servers;
        let of_client = |index| {
            let (Client { command, env, .. }, own) = self.test.client(index);
            let is_known = |&node: &usize| {
                self.test.nodes.reads_stdin && node == own
                    || command.iter().any(|it| it.has_node(node, own))
                    || env.iter().any(|(_, it)| it.has_node(node, own))
            };
            let known: Vec<_> = (0..servers.len()).filter(is_known).map(|node| servers[node].clone()).collect();
            if known.is_empty() { servers.clone() } else { known }
        };
        (0..self.test.nemesis.clients.len()).map(of_client).collect()
    }

    pub(crate) fn host_logs(&self) -> Vec<HostLog> {
        let copy = |(host, log): &(String, Log)| HostLog {
            host: host.clone(),
            lines: log.lines().into_iter().map(|line| (line.at, line.text)).collect(),
            omitted: log.omitted(),
            omitted_after: log.omitted_after(),
        };
        self.logs.iter().map(copy).collect()
    }

    /// Returns a command that is about a node, and that no fault affects.
    pub(crate) fn of_user(&self, node: usize, command: &Command) -> Launch {
        self.launch(CONTROL, [node, 0], command, &Environment::new())
    }

    /// Returns the commands that begin or end one of the user's faults.
    pub(crate) fn of_fault(&self, fault: &Fault, is_begin: bool) -> Vec<Launch> {
        let own = self.test.own_faults.iter().find(|own| own.name == fault.name);
        let commands = own.map_or(&[][..], |own| if is_begin { &own.begin } else { &own.end });
        let nodes = (0..self.test.nodes.each.len()).filter(|&node| fault.hosts.iter().any(|it| it == self.name(node)));
        nodes.flat_map(|node| commands.iter().map(move |command| self.of_user(node, command))).collect()
    }

    /// Returns the different paths that a template has, in the order of the nodes. A trace's header is in the first.
    pub(crate) fn paths(&self, template: &Template) -> Vec<PathBuf> {
        let path = |node| self.with_scope(self.name(node), node, 0, |scope| scope.here.join(scope.expand(template)));
        let mut paths: Vec<_> = (0..self.test.nodes.each.len()).map(path).collect();
        paths.dedup();
        paths
    }

    /// Returns whether this system cannot inject a fault.
    pub(crate) fn lacks(&self, fault: &Fault) -> bool {
        fault.kind.is_of_network() && self.no_namespaces.is_some()
            || !Parts::of([fault]).is_empty() && self.no_machines.is_some()
    }

    /// Returns the kinds of fault in a plan that this system cannot inject, with a group for each reason.
    pub(crate) fn left_out(&self, plan: &Plan) -> Vec<LeftOut> {
        let group = |is_of_network: bool, reason: Option<String>, remedy| {
            let faults = plan.faults.iter().filter(|it| self.lacks(it) && it.kind.is_of_network() == is_of_network);
            let kinds = Vec::from_iter(faults.map(kind).collect::<BTreeSet<_>>());
            (!kinds.is_empty()).then_some(LeftOut { kinds, reason: reason?, remedy })
        };
        let of_network = match &self.no_namespaces {
            Some(Lack::Tun(reason)) => group(true, Some(reason.clone()), FOR_TUN),
            Some(Lack::Namespaces(reason)) => {
                group(true, Some(format!("namespaces are not available ({reason})")), FOR_NAMESPACES)
            }
            None => None,
        };
        let no_machines = self.no_machines.as_ref().map(|it| format!("the nodes cannot be traced ({it})"));
        of_network.into_iter().chain(group(false, no_machines, FOR_MACHINES)).collect()
    }

    /// Returns an error that ends with the last lines of some hosts' logs.
    pub(crate) fn error(&self, mut text: String, hosts: &[&str]) -> Error {
        for (host, log) in self.logs.iter().filter(|(name, _)| hosts.contains(&name.as_str())) {
            let mut lines = log.lines();
            lines.dedup_by(|one, other| one.text == other.text);
            let texts: Vec<_> = lines.iter().map(|line| line.text.as_str()).collect();
            for line in explain_exit(&texts, SHOWN_LINES) {
                let _ = write!(text, "\n  {host}: {line}");
            }
        }
        Error::new(text)
    }

    pub(crate) fn name(&self, node: usize) -> &'a str {
        &self.test.nemesis.servers[node]
    }

    fn launch(&self, host: &str, [node, client]: [usize; 2], command: &Command, env: &Environment) -> Launch {
        self.with_scope(host, node, client, |scope| {
            let launch = Launch::new(scope.arguments(command)).directory(scope.here).on(&self.network, host);
            let logs = self.logs.iter().filter(|(name, _)| name == host);
            let launch = logs.fold(launch, |launch, (_, log)| launch.log(log));
            env.iter().fold(launch, |launch, (name, value)| launch.env(name, scope.expand(value)))
        })
    }

    fn with_scope<T>(&self, host: &str, node: usize, client: usize, work: impl FnOnce(Scope<'_>) -> T) -> T {
        let address = &|to: &str, port| self.network.address(host, to, port);
        let (nodes, root, here) = (&self.test.nemesis.servers, self.directory.path(), &self.test.here);
        work(Scope { nodes, node, client, root, here, address })
    }
}

/// Runs an empty command on a machine, and returns the reason if this system does not let it be traced.
fn probe(machine: &Machine) -> Result<(), String> {
    let log = Log::new(Instant::now(), 1 << 10);
    let launch = Launch::new([""; 0]).log(&log).on_machine(machine);
    match launch.start().map_err(|error| error.to_string())?.wait(LONGEST_PROBE) {
        Some(status) if status.success() => Ok(()),
        _ => Err(log.lines().pop().map_or("a traced process fails".to_owned(), |line| line.text)),
    }
}

/// The start of the name of a run's directory. The rest is random.
pub(crate) const DIRECTORY_PREFIX: &str = "proofmark-faults-";
const FOR_TUN: &str = "Let this user read and write /dev/net/tun, with `sudo modprobe tun` and \
    `sudo chmod 666 /dev/net/tun` or in Docker with `--device /dev/net/tun`, or set `network = \"proxies\"`.";
#[cfg(target_os = "linux")]
const OTHER_USER: &str = "without user namespaces, `drop_root` needs the capability SYS_PTRACE for that; \
    add it, or run proofmark as a user other than root";
const FOR_NAMESPACES: &str = "Allow unprivileged user namespaces, on Ubuntu with \
    `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0` and in Docker with \
    `--security-opt seccomp=unconfined`, or set `network = \"proxies\"`.";
const IN_MEMORY: &str = "some programs skip their syncs in /dev/shm, so set TMPDIR to another directory";
const FOR_MACHINES: &str = "Disk faults and clock faults need Linux on x86-64, `kernel.yama.ptrace_scope` of at \
    most 1, no other tracer, and a container that allows ptrace and seccomp.";
/// The key of the machines' random streams. The clients and the aim have the lower ones.
const MACHINE: u64 = 3;
/// The limit of each host's log.
const LOG_BYTES: usize = 16 << 20;
const SHOWN_LINES: usize = 12;
const LONGEST_PROBE: Duration = Duration::from_mins(1);

//! The file that describes a test. `docs/reference/faults.md` defines it.

mod faults;
mod item;
mod single;

use crate::error::Error;
use crate::gaps::MISSING_FAULT;
use crate::steps::Pattern;
use crate::template::{Argument, List, Names, Template};
use item::{Item, Table};
use proofmark_base::gaps::{Accepted, Spelling};
use proofmark_input::excerpt::Wrong;
use proofmark_input::names::InputError;
use proofmark_scenario::disk::{Durability, Settings};
use proofmark_scenario::run::{Observers, client_name};
use proofmark_scenario::workload::Selection;
use proofmark_scenario::{FaultKind, Nemesis, Plan};
use rustix::process::Signal;
use single::{NO_CLIENTS, PREFIX_AFTER};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use toml::de::DeTable;

/// A fault test, as its file describes it.
#[derive(Debug)]
pub struct Test {
    pub(crate) name: String,
    /// The absolute path of the file's directory.
    pub(crate) here: PathBuf,
    pub(crate) nodes: Nodes,
    client: Client,
    /// The settings of the observers, and their number for each node. They are the last of the clients.
    observer: (Client, usize),
    pub(crate) workload: Selection,
    /// The mildest kind of fault that may lose the latest commits: a kill or a crash.
    pub(crate) prefix_after: Option<FaultKind>,
    /// The generator of plans, which also has the names of the nodes and the clients.
    pub(crate) nemesis: Nemesis,
    /// The length of the phase with faults, unless it is one round.
    pub(crate) duration: Option<Duration>,
    pub(crate) fixed_plan: Option<Plan>,
    /// The lines of the nodes' logs at which faults may start. Without any, rare lines count.
    pub(crate) steps: Vec<Pattern>,
    pub(crate) own_faults: Vec<OwnFault>,
    pub(crate) disk: Settings,
    /// The most nodes whose data a run damages, if those are a minority.
    pub(crate) most_damaged: usize,
    pub(crate) recovery: Duration,
    pub(crate) quiet: Duration,
    pub(crate) accepted: Accepted,
    /// The model of the nodes' traces, and the file of each node.
    pub(crate) trace: Option<(String, Template)>,
}

pub(crate) type Command = Vec<Argument>;
pub(crate) type Environment = Vec<(String, Template)>;

#[derive(Debug)]
pub(crate) struct Nodes {
    pub(crate) each: Vec<Node>,
    pub(crate) ports: Vec<String>,
    pub(crate) has_namespaces: bool,
    pub(crate) init: Vec<Command>,
    pub(crate) startup: Duration,
    pub(crate) drops_root: bool,
    /// Whether each node gets the requests of one client on its standard input.
    pub(crate) reads_stdin: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Node {
    pub(crate) start: Command,
    pub(crate) setup: Vec<Command>,
    pub(crate) env: Environment,
    pub(crate) files: Vec<(PathBuf, Template)>,
    /// The command that tells whether it is ready. Without one, it is ready when it listens on `ready_port`.
    pub(crate) ready: Option<Command>,
    pub(crate) ready_port: usize,
    /// The command that tells whether it is the leader.
    pub(crate) role: Option<Command>,
    pub(crate) stop: Option<StopMethod>,
    /// The command that replaces `start` after an upgrade.
    pub(crate) upgrade: Option<Command>,
}

/// The way to ask a node to stop.
#[derive(Clone, Debug)]
pub(crate) enum StopMethod {
    Signal(Signal),
    Command(Command),
}

#[derive(Clone, Debug)]
pub(crate) struct Client {
    pub(crate) command: Command,
    pub(crate) env: Environment,
    pub(crate) timeout: Duration,
    pub(crate) interval: Duration,
}

#[derive(Debug)]
pub(crate) struct OwnFault {
    pub(crate) name: String,
    pub(crate) begin: Vec<Command>,
    pub(crate) end: Vec<Command>,
}

impl Test {
    /// Reads a test. `variables` replace the values of the file's table `[variables]`.
    ///
    /// # Errors
    /// If the file cannot be read or has a mistake, which the error shows with its line.
    pub fn read(path: &Path, variables: &[(String, String)]) -> Result<Self, Error> {
        Self::parse(&proofmark_input::read(path).map_err(Error::new)?, path, variables)
    }

    /// Like [`read`](Self::read), for the text of a file at this path.
    ///
    /// # Errors
    /// If the text has a mistake, or more than 1 MiB.
    pub fn parse(text: &str, path: &Path, variables: &[(String, String)]) -> Result<Self, Error> {
        if text.len() > MAX_FILE_BYTES {
            let limit = MAX_FILE_BYTES >> 20;
            return Err(Error::new(format!("{} is larger than the limit of {limit} MiB for a test", path.display())));
        }
        let show = |wrong: Wrong| Error::new(wrong.show(&path.display().to_string(), text));
        let document = DeTable::parse(text).map_err(|error| {
            let place = error.span().unwrap_or_default();
            let place = text.floor_char_boundary(place.start)..text.ceil_char_boundary(place.end);
            show(Wrong::new("this is not TOML", error.message(), place))
        })?;
        let root = Table::root(document.get_ref(), text, SECTIONS).map_err(show)?;
        let mut names = read_variables(&root).map_err(show)?;
        for (name, value) in variables {
            if names.variables.insert(name.clone(), value.clone()).is_none() {
                let known = names.variables.keys().map(String::as_str).filter(|known| known != name);
                return Err(Error::new(InputError::unknown(&format!("variable of {}", path.display()), name, known)));
            }
        }
        let here = std::path::absolute(path)?.parent().map_or_default(Path::to_owned);
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        Self::of(&root, names, name, here).map_err(show)
    }

    /// Returns the name of the file without its extension.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the model against which the nodes' traces are to be checked, if they record any.
    pub fn trace_model(&self) -> Option<&str> {
        self.trace.as_ref().map(|(model, _)| model.as_str())
    }

    /// Changes the length of the phase with faults.
    ///
    /// # Errors
    /// If the file names a plan, or the time is too short for the faults or longer than a day.
    pub fn set_duration(&mut self, duration: Duration) -> Result<(), Error> {
        if self.fixed_plan.is_some() {
            return Err(Error::new("the file names a plan, which has its own duration"));
        }
        if !(SHORTEST_DURATION..=LONGEST_DURATION).contains(&duration) {
            return Err(Error::new(format!("the duration must lie between {SHORTEST_DURATION:?} and a day")));
        }
        self.duration = Some(duration);
        Ok(())
    }

    /// Lets a run be *ok* although this machine cannot inject some kinds of fault. By default it is *incomplete*.
    pub fn allow_missing_faults(&mut self) {
        self.accept([MISSING_FAULT.name]);
    }

    /// Accepts gaps by the names that reports print, as `--accept` does.
    pub fn accept<'a>(&mut self, names: impl IntoIterator<Item = &'a str>) {
        self.accepted.extend(names);
    }

    pub(crate) fn asks_for_faults(&self) -> bool {
        self.fixed_plan.as_ref().map_or(!self.nemesis.kinds.is_empty(), |plan| !plan.faults.is_empty())
    }

    /// Returns the plan of a seed. If the file names a plan, the seed decides only the requests.
    pub fn plan(&self, seed: u64) -> Plan {
        if let Some(mut plan) = self.fixed_plan.clone() {
            plan.seed = seed;
            return plan;
        }
        // A store that syncs lazily needs a long run to show that anything survives.
        let default_ms = self.prefix_after.map(|_| self.nemesis.timeout_ms.saturating_mul(LAZY_STORE_TIMEOUTS));
        self.nemesis.paced(seed, self.duration.map(|duration| duration.as_millis() as u64).or(default_ms))
    }

    /// Returns the settings of a client or an observer, and the index of its node.
    pub(crate) fn client(&self, index: usize) -> (&Client, usize) {
        let nodes = self.nodes.each.len();
        match index.checked_sub(self.nemesis.clients.len() - self.observers().count()) {
            Some(observer) => (&self.observer.0, observer % nodes),
            None => (&self.client, index % nodes),
        }
    }

    pub(crate) fn observers(&self) -> Observers {
        Observers { servers: self.nodes.each.len(), each: self.observer.1 }
    }

    /// Reads a saved plan.
    ///
    /// # Errors
    /// If the file is no plan, or the plan does not fit this test.
    pub fn read_plan(&self, path: &Path) -> Result<Plan, Error> {
        let text = proofmark_input::read(path).map_err(Error::new)?;
        let plan = Plan::from_json(&text).map_err(Error::new).and_then(|plan| self.validate(&plan).map(|()| plan));
        plan.map_err(|error| Error::new(format!("{}: {error}", path.display())))
    }

    pub(crate) fn validate(&self, plan: &Plan) -> Result<(), Error> {
        plan.validate(&self.nemesis.servers, &self.nemesis.clients).map_err(Error::new)?;
        plan.validate_kinds(&faults::kinds().chain([FaultKind::Command]).collect::<Vec<_>>()).map_err(Error::new)?;
        for (fault, number) in plan.faults.iter().zip(1..) {
            let needed = match fault.kind {
                FaultKind::Command if self.own_faults.iter().all(|own| own.name != fault.name) => {
                    format!("a table [fault.{}]", fault.name)
                }
                FaultKind::Upgrade if !self.has_upgrade() => "a command `upgrade`".to_owned(),
                FaultKind::Corruption if !self.has_minority() => "at least three nodes".to_owned(),
                _ if !fault.leader.is_empty() && !self.nemesis.abilities.knows_leader => "a command `role`".to_owned(),
                kind if !self.has_target(kind) => "clients with a `command`".to_owned(),
                _ => continue,
            };
            return Err(Error::new(format!("fault {number} of the plan ({fault}) needs {needed} in the test")));
        }
        Ok(())
    }

    fn of(root: &Table<'_>, mut names: Names, name: String, here: PathBuf) -> Result<Self, Wrong> {
        let nodes = Nodes::read(root, &mut names)?;
        let names = &names;
        let (client, count) =
            if nodes.reads_stdin { Client::read_for_stdin(root, names)? } else { Client::read(root, names)? };
        let observer = root.read("observers", |item| client.read_observers(item, names, count))?;
        let observer = observer.unwrap_or_else(|| (client.clone(), 0));
        let clients: Vec<_> = (0..count + observer.1 * names.nodes.len()).map(client_name).collect();
        let workload = read_workload(root, names)?;
        let trace = |item: &Item<'_>| {
            let table = item.table(&["model", "file"])?;
            let model = table.require("model", r#"model = "raft""#)?.text(names)?;
            let item = table.require("file", r#"file = "{dir}/trace.jsonl""#)?;
            let file = Some(item.template(names)?).filter(Template::has_directory_of_run);
            let refuse =
                || item.wrong("a trace must lie in {dir} or {shared}", "this would keep the events of other runs");
            Ok((model, file.ok_or_else(refuse)?))
        };
        let mut test = Self {
            name,
            here,
            nodes,
            client,
            observer,
            workload,
            prefix_after: None,
            nemesis: Nemesis::new(&names.nodes, &clients),
            duration: None,
            fixed_plan: None,
            steps: Vec::new(),
            own_faults: Vec::new(),
            disk: Settings { durability: Durability::Ext4, atomic_sectors: true },
            most_damaged: MOST_NODES,
            recovery: Duration::from_mins(1),
            quiet: Duration::from_secs(1),
            accepted: Accepted::new(Spelling::Flag),
            trace: root.read("trace", trace)?,
        };
        test.nemesis.kinds = test.default_kinds();
        test.nemesis.abilities.knows_leader = test.nodes.each.iter().any(|node| node.role.is_some());
        test.nemesis.abilities.sees_steps = true;
        test.nemesis.abilities.runs_processes = true;
        test.nemesis.abilities.has_disk_model = true;
        test.nemesis.abilities.has_locks = test.workload.build().holds_lock(0).is_some();
        for item in root.entries("fault")? {
            test.add_own_fault(&item, names)?;
        }
        if !test.own_faults.is_empty() {
            test.nemesis.kinds.push(FaultKind::Command);
        }
        root.read("faults", |item| test.read_faults(item, names))?;
        test.read_prefix_after(root, names)?;
        if test.nodes.reads_stdin {
            test.restrict_to_stdin(root, names)?;
        }
        Ok(test)
    }
}

impl Nodes {
    /// Reads the nodes, and adds their names, their ports and the lists to the placeholders.
    fn read(root: &Table<'_>, names: &mut Names) -> Result<Self, Wrong> {
        let keys =
            [&["count", "names", "ports", "network", "init", "startup", "drop_root", "requests"], NODE_KEYS].concat();
        let table = root.require("nodes", "a table [nodes]")?.table(&keys)?;
        names.nodes = match (table.get("names"), table.get("count")) {
            (Some(_), Some(count)) => return Err(count.wrong_key("`nodes` has both `count` and `names`", "remove one")),
            (Some(item), None) => item.names(names, MOST_NODES)?,
            (None, _) => {
                let count = table.require("count", "count = 3")?.number(names, 1..=MOST_NODES)?;
                (1..=count).map(|id| format!("n{id}")).collect()
            }
        };
        if let (Some(item), Some(name)) = (table.get("names"), names.nodes.iter().find(|name| is_reserved(name))) {
            return Err(item.wrong(format!("no node can be named `{name}`"), "clients and placeholders use this name"));
        }
        names.ports = table.read("ports", |item| item.names(names, MOST_PORTS))?.unwrap_or(vec!["client".to_owned()]);
        read_lists(root, names)?;
        let mut each = vec![Node::default().with(&table, names)?; names.nodes.len()];
        for item in root.entries("node")? {
            let index = item.key_choice("node", &names.nodes)?;
            each[index] = each[index].clone().with(&item.table(NODE_KEYS)?, names)?;
        }
        if each.iter().any(|node| node.start.is_empty()) {
            table.require("start", r#"start = ["server", "--listen", "{address}"]"#)?;
        }
        let network = table.read("network", |item| item.choice(names, "network", &["proxies", "namespaces"]))?;
        let requests =
            table.read("requests", |item| item.choice(names, "source of requests", &["clients", "stdin"]))?;
        let startup = table.read("startup", |item| item.time(names, Duration::from_millis(1)))?;
        Ok(Self {
            each,
            ports: names.ports.clone(),
            reads_stdin: requests == Some(1),
            has_namespaces: network == Some(1),
            init: table.read("init", |item| item.commands(names))?.unwrap_or_default(),
            startup: startup.unwrap_or(Duration::from_mins(1)),
            drops_root: table.read("drop_root", |item| item.flag(names))?.unwrap_or(false),
        })
    }
}

impl Node {
    /// Applies the settings of a table.
    fn with(mut self, table: &Table<'_>, names: &Names) -> Result<Self, Wrong> {
        self.start = table.read("start", |item| item.command(names))?.unwrap_or(self.start);
        self.setup = table.read("setup", |item| item.commands(names))?.unwrap_or(self.setup);
        self.role = table.read("role", |item| item.command(names))?.or(self.role);
        self.stop = table.read("stop", |item| StopMethod::read(item, names))?.or(self.stop);
        self.upgrade = table.read("upgrade", |item| item.command(names))?.or(self.upgrade);
        self.env.extend(read_environment(table, names)?);
        for item in table.entries("files")? {
            let path = PathBuf::from(item.key);
            if item.key.is_empty() || !path.components().all(|part| matches!(part, Component::Normal(_))) {
                return Err(
                    item.wrong_key("a file must lie in the node's directory", "write a relative path without `..`")
                );
            }
            if item.is_table() {
                return Err(item.wrong_key("a file needs a text", r#"put a name with a dot in quotes: "a.conf" = "…""#));
            }
            self.files.push((path, item.template(names)?));
        }
        match table.get("ready") {
            Some(item) if item.is_list() => self.ready = Some(item.command(names)?),
            Some(item) => (self.ready, self.ready_port) = (None, item.choice(names, "port", &names.ports)?),
            None => {}
        }
        Ok(self)
    }
}

impl Client {
    /// Returns the settings and the number of the clients.
    fn read(root: &Table<'_>, names: &Names) -> Result<(Self, usize), Wrong> {
        let table =
            root.require("client", r#"a table [client], or `requests = "stdin"` in [nodes]"#)?.table(CLIENT_KEYS)?;
        table.require("command", r#"command = ["python3", "client.py", "{address}"]"#)?;
        let count = table.read("count", |item| item.number(names, 1..=MOST_CLIENTS))?.unwrap_or(5);
        Ok((Self::new(Duration::from_millis(20)).with(&table, names)?, count))
    }

    /// Like [`read`](Self::read), for nodes that get their requests on the standard input.
    fn read_for_stdin(root: &Table<'_>, names: &Names) -> Result<(Self, usize), Wrong> {
        let mut client = Self::new(Duration::from_millis(2));
        if let Some(item) = root.get("client") {
            let table = item.table(CLIENT_KEYS)?;
            if let Some(item) = ["command", "count", "env"].iter().find_map(|key| table.get(key)) {
                return Err(item.wrong_key(format!("these clients do not take `{}`", item.key), NO_CLIENTS));
            }
            client = client.with(&table, names)?;
        }
        Ok((client, names.nodes.len()))
    }

    fn new(interval: Duration) -> Self {
        Self { command: Command::new(), env: Environment::new(), timeout: Duration::from_secs(2), interval }
    }

    /// Returns the settings of the observers, which differ from these of the clients, and their number for each node.
    fn read_observers(&self, item: &Item<'_>, names: &Names, clients: usize) -> Result<(Self, usize), Wrong> {
        let table = item.table(CLIENT_KEYS)?;
        let each = table.read("count", |item| item.number(names, 0..=MOST_CLIENTS))?.unwrap_or(3);
        let total = clients + each * names.nodes.len();
        if total > MOST_CLIENTS {
            let what = format!("a test has at most {MOST_CLIENTS} clients and observers");
            return Err(item.wrong_key(what, format!("with {each} observers for each node, it has {total}")));
        }
        let settings = self.clone().with(&table, names)?;
        if !settings.has_own_node() {
            return Err(item.wrong_key("an observer does not know its node", "give it a `command` with {address}"));
        }
        Ok((settings, each))
    }

    /// Applies the settings of a table.
    fn with(mut self, table: &Table<'_>, names: &Names) -> Result<Self, Wrong> {
        let names = &Names { has_client: true, ..names.clone() };
        let time = |key, least| table.read(key, |item| item.time(names, least));
        self.command = table.read("command", |item| item.command(names))?.unwrap_or(self.command);
        self.env.extend(read_environment(table, names)?);
        self.timeout = time("timeout", Duration::from_millis(1))?.unwrap_or(self.timeout);
        self.interval = time("interval", Duration::ZERO)?.unwrap_or(self.interval);
        Ok(self)
    }

    /// Returns whether a client is told about one node in particular, or has no command and writes to its input.
    pub(crate) fn has_own_node(&self) -> bool {
        self.command.is_empty()
            || self.command.iter().any(|it| matches!(it, Argument::One(text) if text.has_own_node()))
            || self.env.iter().any(|(_, text)| text.has_own_node())
    }
}

impl StopMethod {
    fn read(item: &Item<'_>, names: &Names) -> Result<Self, Wrong> {
        if item.is_list() {
            return item.command(names).map(Self::Command);
        }
        let text = item.text(names)?.to_ascii_uppercase();
        let signal = SIGNALS.iter().find(|(name, _)| *name == text.strip_prefix("SIG").unwrap_or(&text));
        let known = SIGNALS.map(|(name, _)| name).join(", ");
        let refuse = || item.wrong("`stop` is a signal or a command", format!("write one of {known}, or a list"));
        signal.map(|&(_, signal)| Self::Signal(signal)).ok_or_else(refuse)
    }
}

fn read_workload(root: &Table<'_>, names: &Names) -> Result<Selection, Wrong> {
    let item = root.require("workload", "a table [workload]")?;
    let entries = item.entries()?;
    let table = item.table(&entries.iter().map(|entry| entry.key).collect::<Vec<_>>())?;
    let name =
        Selection::NAMES[table.require("name", r#"name = "register""#)?.choice(names, "workload", Selection::NAMES)?];
    let mut selection = Selection::new(name).ok_or_else(|| item.wrong_key("this workload is unknown", ""))?;
    item.table(&[&["name", PREFIX_AFTER], selection.options()].concat())?;
    for entry in entries.iter().filter(|entry| !["name", PREFIX_AFTER].contains(&entry.key)) {
        let refuse = |reason| entry.wrong(format!("`{}` cannot have this value", entry.key), reason);
        let is_list = entry.key == "accept" && entry.is_list();
        let items = if is_list { entry.list("a list of anomalies")? } else { vec![entry.clone()] };
        let values = items.iter().map(|item| item.text(names)).collect::<Result<Vec<_>, _>>()?;
        selection.set(entry.key, &values.join(",")).map_err(refuse)?;
    }
    Ok(selection)
}

fn read_variables(root: &Table<'_>) -> Result<Names, Wrong> {
    let mut names = Names::default();
    for item in root.entries("variables")? {
        names.variables.insert(new_name(&item, &names)?, item.raw()?.to_owned());
    }
    Ok(names)
}

fn read_lists(root: &Table<'_>, names: &mut Names) -> Result<(), Wrong> {
    // Lists within lists would grow exponentially.
    let inner = &names.clone();
    for item in root.entries("lists")? {
        let list = if item.is_table() {
            let table = item.table(&["each", "separator", "others"])?;
            List {
                each: table.require("each", r#"each = "{address}""#)?.template(inner)?,
                separator: table.read("separator", |item| item.text(inner))?.unwrap_or(",".to_owned()),
                only_others: table.read("others", |item| item.flag(inner))?.unwrap_or(false),
            }
        } else {
            List { each: item.template(inner)?, separator: ",".to_owned(), only_others: false }
        };
        names.lists.insert(new_name(&item, names)?, Arc::new(list));
    }
    Ok(())
}

fn read_environment(table: &Table<'_>, names: &Names) -> Result<Environment, Wrong> {
    let variable = |item: &Item<'_>| {
        if item.key.is_empty() || item.key.contains(['=', '\0']) {
            return Err(item.wrong_key("this cannot name an environment variable", "write NAME = \"value\""));
        }
        Ok((item.key.to_owned(), item.template(names)?))
    };
    table.entries("env")?.iter().map(variable).collect()
}

/// Returns the key of an item as the name of a new placeholder.
fn new_name(item: &Item<'_>, names: &Names) -> Result<String, Wrong> {
    if names.is_taken(item.key) {
        return Err(item.wrong_key(format!("the placeholder `{{{}}}` exists already", item.key), "choose another name"));
    }
    item.key_name()
}

fn is_reserved(node: &str) -> bool {
    node.starts_with("client-") || ["port", "address", CONTROL].contains(&node)
}

/// The host of `init` and of the user's faults, which no fault affects.
pub(crate) const CONTROL: &str = "commands";

const SECTIONS: &[&str] =
    &["nodes", "node", "lists", "client", "observers", "workload", "faults", "fault", "trace", "variables"];
const NODE_KEYS: &[&str] = &["start", "setup", "env", "files", "ready", "role", "stop", "upgrade"];
const CLIENT_KEYS: &[&str] = &["command", "count", "env", "timeout", "interval"];
const SIGNALS: [(&str, Signal); 6] = [
    ("TERM", Signal::TERM),
    ("INT", Signal::INT),
    ("QUIT", Signal::QUIT),
    ("HUP", Signal::HUP),
    ("USR1", Signal::USR1),
    ("USR2", Signal::USR2),
];
const SHORTEST_DURATION: Duration = Duration::from_millis(100);
const LONGEST_DURATION: Duration = Duration::from_hours(24);
const LAZY_STORE_TIMEOUTS: u64 = 20;
/// Largest size of a test file. The parser of TOML needs hundreds of times as much memory.
const MAX_FILE_BYTES: usize = 1 << 20;
const MOST_NODES: usize = 16;
const MOST_PORTS: usize = 8;
const MOST_CLIENTS: usize = 64;

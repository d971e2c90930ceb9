//! The guide to Patroni. Its configuration and commands run as they are written, with other ports and directories.

use crate::http::{base64, number, post};
use crate::manual::{blocks, replace_ports};
use crate::programs::{command, is_installed, port};
use crate::servers::{PROGRAM, wait_until_ready};
use proofmark_test_support::{Process, wait_for, wait_until};
use proofmark_test_support::{is_deep, skip};
use rustix::process::{Pid, Signal, geteuid, kill_process};
use serde_json::{Value, json};
use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::{env, fs};
use tempfile::TempDir;

#[test]
fn postgresql_fails_over_only_when_its_primary_is_killed() {
    if !is_deep() {
        return skip("Patroni's timeouts take over a minute; `.ci/deep clients` runs it");
    }
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let programs = versions.map(|version| version.path().join("bin")).find(|bin| bin.join("initdb").exists());
    let programs = programs.unwrap_or_default().display().to_string();
    if !is_installed("PostgreSQL", &[&format!("{programs}/initdb"), "--version"])
        || !is_installed("Patroni", &["patroni", "--version"])
    {
        return;
    }
    let guide = Guide::read(&programs);
    guide.start_node(&format!("sh -c '{}'", guide.prepare)).finish();
    let mut nodes = guide.serve.each_ref().map(|line| guide.start_node(line));
    wait_until_ready(&guide.http);

    guide.start(&guide.copy_configuration).finish();
    let mut primary = guide.start(&guide.patroni[0]);
    wait_until("the primary", || primary.output().contains(RENEWED));
    let standby = guide.start(&guide.patroni[1]);
    wait_until("the standby", || standby.output().contains("following a leader"));
    wait_until("a synchronous standby", || guide.start(&guide.list).finish().contains("Sync Standby"));
    guide.start(&guide.insert).finish();
    let before = guide.primary();
    assert_eq!(before.row, format!("{}|kept\n", guide.postgres[0]));

    kill_each_node(&guide, &mut nodes, &primary);
    assert_eq!(guide.primary(), before);

    let lease = guide.leader_key()["lease"].take();
    primary.kill();
    primary = guide.start(&guide.patroni[0]);
    wait_until("the end of the former lease", || {
        post(guide.http[0], "/v3/lease/timetolive", &json!({ "ID": lease })).is_some_and(|lease| lease["TTL"] == "-1")
    });
    wait_for_renewals(&primary);
    assert_eq!(guide.primary(), before);
    assert!(!standby.output().contains("promot"));

    primary.kill();
    guide.kill_postgres("pg1");
    wait_until("the failover", || standby.output().contains(RENEWED));
    let row = wait_for("the new primary", || {
        let mut select = guide.start(&guide.select);
        select.wait().success().then(|| select.output())
    });
    assert_eq!(row, format!("{}|kept\n", guide.postgres[1]));
    assert_eq!(guide.leader_key()["value"], base64("pg2"));
}

/// Kills and restarts one node after the other, first the leader. Patroni stays with a node until that fails, so it
/// loses its node at least once.
fn kill_each_node(guide: &Guide, nodes: &mut [Process; 3], primary: &Process) {
    let is_leader = |&port: &u16| {
        let status = post(port, "/v3/maintenance/status", &json!({}));
        status.is_some_and(|status| status["leader"] == status["header"]["member_id"])
    };
    let leader = wait_for("the store's leader", || guide.http.iter().position(is_leader));
    let earlier_output = primary.output().len();
    for index in (leader..leader + 3).map(|index| index % 3) {
        nodes[index].kill();
        wait_for_renewals(primary);
        nodes[index] = guide.start_node(&guide.serve[index]);
        wait_until_ready(&guide.http);
    }
    assert!(primary.output()[earlier_output..].contains("Request to server"), "Patroni has never lost its node");
}

/// Waits until Patroni has renewed its lease twice. It may have reported a third, earlier renewal meanwhile.
fn wait_for_renewals(patroni: &Process) {
    let count = || patroni.output().matches(RENEWED).count();
    let before = count();
    wait_until("the renewal of the lease", || count() >= before + 3);
}

/// The commands of the page, and the directory in which they run.
struct Guide {
    prepare: String,
    serve: [String; 3],
    copy_configuration: String,
    patroni: [String; 2],
    list: String,
    insert: String,
    select: String,
    http: [u16; 3],
    postgres: [u16; 2],
    directory: TempDir,
}

/// The observations that a failover or a demotion would change.
#[derive(Debug, PartialEq)]
struct Primary {
    /// The port of the server that accepts writes, and its row.
    row: String,
    /// The revision at which the leader key was created.
    elected: i64,
    /// The process of the first server.
    process: Option<Pid>,
}

impl Guide {
    fn read(programs: &str) -> Self {
        let directory = TempDir::new().unwrap();
        let ports = [2379, 2380, 2381, 5433, 5434, 7001, 7002, 7003, 8008, 8009].map(|old| (old, port()));
        let page = replace_ports(include_str!("../../examples/patroni.md"), &ports)
            .replace("/usr/lib/postgresql/15/bin", programs)
            .replace("/tmp/ha", directory.path().to_str().unwrap());
        let blocks = blocks(&page);
        let of_language = |wanted| blocks.iter().filter(move |block| block.0 == wanted).map(|block| block.1);
        let configuration = directory.path().join("pg1.yml");
        fs::write(&configuration, of_language("yaml").next().unwrap()).unwrap();
        if geteuid().is_root() {
            for path in [directory.path(), &configuration] {
                chown(path, Some(NOBODY), None).unwrap();
            }
        }
        let script = of_language("sh").collect::<String>().replace("\\\n", "");
        let lines: Vec<_> = script.lines().map(str::to_owned).collect();
        let [prepare, node_1, node_2, node_3, copy_configuration, pg1, pg2, list, insert, select] =
            lines.try_into().unwrap();
        let [http @ .., primary, standby, _, _, _, _, _] = ports.map(|(_, new)| new);
        let (serve, patroni, postgres) = ([node_1, node_2, node_3], [pg1, pg2], [primary, standby]);
        Self { prepare, serve, copy_configuration, patroni, list, insert, select, http, postgres, directory }
    }

    /// Starts a node as the user of the test, since others may not be allowed to read the build.
    fn start_node(&self, line: &str) -> Process {
        let path = format!("{}:{}", Path::new(PROGRAM).parent().unwrap().display(), env::var("PATH").unwrap());
        Process::start(command("sh").args(["-c", &format!("exec {line}")]).env("PATH", path), self.directory.path())
    }

    /// Starts a command as another user than root, whom the database refuses.
    fn start(&self, line: &str) -> Process {
        let mut shell = command("sh");
        shell.args(["-c", &format!("exec {line}")]).env("HOME", self.directory.path()).env("LC_ALL", "C.UTF-8");
        if geteuid().is_root() {
            shell.uid(NOBODY);
        }
        Process::start(&mut shell, self.directory.path())
    }

    fn leader_key(&self) -> Value {
        let request = json!({ "key": base64("/service/demo/leader") });
        let answer = wait_for("a read", || post(self.http[0], "/v3/kv/range", &request));
        answer["kvs"].get(0).expect("the leader key exists").clone()
    }

    fn primary(&self) -> Primary {
        let elected = number(&self.leader_key()["create_revision"]);
        Primary { row: self.start(&self.select).finish(), elected, process: self.postmaster("pg1") }
    }

    fn postmaster(&self, name: &str) -> Option<Pid> {
        let file = fs::read_to_string(self.directory.path().join(name).join("postmaster.pid")).ok()?;
        Pid::from_raw(file.lines().next()?.parse().ok().filter(|&id| id > 0)?)
    }

    /// Ends a server at once, without a checkpoint. Unlike `SIGKILL`, this leaves no shared memory behind.
    fn kill_postgres(&self, name: &str) {
        if let Some(postmaster) = self.postmaster(name) {
            let _ = kill_process(postmaster, Signal::QUIT);
        }
    }
}

impl Drop for Guide {
    /// A database server outlives its Patroni if that is killed.
    fn drop(&mut self) {
        self.kill_postgres("pg1");
        self.kill_postgres("pg2");
    }
}

/// Patroni logs this after it has renewed the lease of the leader key.
const RENEWED: &str = "the leader with the lock";
const NOBODY: u32 = 65_534;

//! Kills the bank's coordinator and its servers while it makes transfers.

use proofmark_test_support::{Postgres, Process, is_deep, wait_until};
use std::collections::BTreeSet;
use std::process::Command;
use std::thread;
use std::time::Duration;
use tempfile::TempDir;

#[test]
fn transfers_are_atomic_when_the_coordinator_and_the_servers_are_killed() {
    let create = |database| Postgres::create(TempDir::new().unwrap(), database);
    let servers = thread::scope(|scope| {
        let west = scope.spawn(|| create("west"));
        [create("east"), west.join().unwrap()]
    });
    let [Some(east), Some(west)] = servers else { return };
    let mut bank = Bank { servers: [east, west], directory: TempDir::new().unwrap(), output: String::new() };

    for _ in 0..if is_deep() { 50 } else { 1 } {
        until_hit("a transfer that one server had committed and the other had not", || bank.kill_coordinator());
        bank.assert_empty_directory_is_refused();
        let mut program = bank.start_transfers();
        for server in &bank.servers {
            until_hit("a prepared transaction", || crash_server(server, &program));
        }
        bank.assert_directory_is_locked();
        bank.kill(&mut program);
        bank.audit();
    }
    bank.assert_printed_statement_settles_a_branch();
    bank.assert_wrong_databases_are_refused();
}

struct Bank {
    servers: [Postgres; 2],
    directory: TempDir,
    /// The output of the runs that were killed.
    output: String,
}

impl Bank {
    /// Starts the program with the servers in a random order.
    fn start(&self, transfers: u32) -> Process {
        self.start_in("decisions", transfers)
    }

    fn start_in(&self, directory: &str, transfers: u32) -> Process {
        let mut urls = self.servers.each_ref().map(Postgres::url);
        fastrand::shuffle(&mut urls);
        let mut command = Command::new(env!("CARGO_BIN_EXE_bank"));
        Process::start(command.arg(directory).args(urls).arg(transfers.to_string()), self.directory.path())
    }

    fn start_transfers(&self) -> Process {
        let program = self.start(u32::MAX);
        wait_for_commits(&program);
        program
    }

    fn kill(&mut self, program: &mut Process) {
        assert_eq!(program.status(), None, "the program has ended by itself");
        program.kill();
        self.output += &program.output();
    }

    /// Returns whether the kill has left a transfer that only the log of decisions can finish correctly.
    fn kill_coordinator(&mut self) -> bool {
        let mut program = self.start_transfers();
        // Otherwise most kills would come at the same point of a transfer.
        thread::sleep(Duration::from_micros(fastrand::u64(..10_000)));
        self.kill(&mut program);
        let [east, west] = self.servers.each_ref().map(transfers);
        east != west
    }

    /// A commit that was under way at the kill may have finished since, so that nothing is left to refuse.
    fn assert_empty_directory_is_refused(&self) {
        let mut mistyped = self.start_in("mistyped", 0);
        let has_succeeded = mistyped.wait().success();
        let expected = if has_succeeded { &format!("total {TOTAL}") } else { "is still prepared" };
        assert!(mistyped.output().contains(expected), "{}", mistyped.output());
    }

    /// The first branch is in doubt, since its name has this log's ID and an unknown run. The second is of another log.
    fn assert_printed_statement_settles_a_branch(&mut self) {
        let mut program = self.start_transfers();
        let mut name = Vec::new();
        wait_until("a prepared transaction", || {
            name = self.servers[0].psql().args(["-c", "SELECT gid FROM pg_prepared_xacts"]).output().unwrap().stdout;
            !name.is_empty()
        });
        self.kill(&mut program);
        self.audit();

        for log in [str::from_utf8(&name[..20]).unwrap(), "2pc_0000000000000000"] {
            let west = &self.servers[1];
            west.execute(&format!("BEGIN; PREPARE TRANSACTION '{log}_0000000000000000_0_1'"));
            let mut refused = self.start(0);
            assert!(!refused.wait().success());
            let output = refused.output();
            let statements = output.lines().find_map(|line| line.strip_prefix("  in west: ")).expect(&output);
            west.execute(statements.split_once(" or ").unwrap().1);
            self.audit();
        }
    }

    fn assert_wrong_databases_are_refused(&self) {
        let [east, west] = &self.servers;
        let refusal = |other: String| {
            let mut command = Command::new(env!("CARGO_BIN_EXE_bank"));
            let mut program =
                Process::start(command.args(["decisions", &east.url(), &other, "5"]), self.directory.path());
            assert!(!program.wait().success());
            program.output()
        };
        let before = transfers(east);

        let output = refusal(west.url().replace("/west", "/postgres"));
        assert!(output.contains("east has transfers, but postgres has no accounts"), "{output}");

        // The other server has a database of the same name, with the same tables.
        east.execute("CREATE DATABASE west TEMPLATE east");
        let output = refusal(east.url().replace("/east", "/west"));
        assert!(output.contains("the URL of west must lead to the database west of the system "), "{output}");

        west.execute("UPDATE accounts SET balance = balance + 1 WHERE id = 0");
        let output = refusal(west.url());
        assert!(output.contains("the total is 200001, not 200000"), "{output}");
        assert_eq!(transfers(east), before);
    }

    fn assert_directory_is_locked(&self) {
        let mut second = self.start(0);
        assert!(!second.wait().success());
        assert!(second.output().contains("is in use"), "{}", second.output());
    }

    /// Lets the program recover, and compares the servers with each other and with all that it has reported.
    fn audit(&self) {
        let output = self.start(0).finish();
        assert!(output.ends_with(&format!("total {TOTAL}\n")), "{output}");
        let balances = self.servers.iter().flat_map(|server| server.query("SELECT balance FROM accounts"));
        assert_eq!(balances.sum::<i64>(), TOTAL);
        for server in &self.servers {
            assert_eq!(server.query("SELECT count(*) FROM pg_prepared_xacts"), [0]);
        }

        let [east, west] = self.servers.each_ref().map(transfers);
        assert_eq!(&east ^ &west, BTreeSet::new(), "these transfers are at only one server");
        assert_eq!(&self.reported("committed ") - &east, BTreeSet::new(), "these commits are lost");
        assert_eq!(&self.reported("aborted ") & &east, BTreeSet::new(), "these aborted transfers have committed");
    }

    fn reported(&self, outcome: &str) -> BTreeSet<i64> {
        let lines = self.output.lines().filter_map(|line| line.strip_prefix(outcome));
        lines.map(|rest| rest.split(':').next().unwrap().parse().unwrap()).collect()
    }
}

/// Crashes and restarts a server, and waits until the running coordinator has finished what that had prepared. Returns
/// whether there was anything.
fn crash_server(server: &Postgres, program: &Process) -> bool {
    let recovered = || server.log().matches("recovering prepared transaction").count();
    let recovered_before = recovered();
    server.crash();
    server.start();
    let old = "SELECT count(*) FROM pg_prepared_xacts WHERE prepared < pg_postmaster_start_time()";
    wait_until("the end of the recovered transactions", || server.query(old) == [0]);
    wait_for_commits(program);
    recovered() > recovered_before
}

/// Repeats a fault until it has hit the moment that it is meant to test.
fn until_hit(moment: &str, mut fault: impl FnMut() -> bool) {
    assert!((0..MAX_ATTEMPTS).any(|_| fault()), "no kill has left {moment}");
}

fn wait_for_commits(program: &Process) {
    let commits = || program.output().lines().filter(|line| line.starts_with("committed")).count();
    let before = commits();
    wait_until("more transfers", || commits() >= before + 20);
}

fn transfers(server: &Postgres) -> BTreeSet<i64> {
    server.query("SELECT id FROM transfers").into_iter().collect()
}

/// Two servers have 100 accounts with 1,000 each.
const TOTAL: i64 = 200_000;
const MAX_ATTEMPTS: usize = 200;

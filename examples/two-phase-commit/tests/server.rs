//! A Postgres server on loopback.

use proofmark_test_support::reserve_ports;
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// A server with one database. Dropping it stops its processes and deletes its files.
pub(crate) struct Server {
    programs: PathBuf,
    directory: TempDir,
    is_root: bool,
    port: u16,
    password: String,
    database: &'static str,
}

/// Returns the directory with the programs that Debian's packages have installed.
pub(crate) fn find_programs() -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").ok()?.flatten();
    versions.map(|version| version.path().join("bin")).find(|bin| bin.join("initdb").exists())
}

impl Server {
    pub(crate) fn create(programs: &Path, database: &'static str) -> Self {
        let directory = TempDir::new().unwrap();
        let is_root = fs::metadata(&directory).unwrap().uid() == 0;
        let password: String = std::iter::repeat_with(fastrand::alphanumeric).take(24).collect();
        fs::set_permissions(&directory, Permissions::from_mode(0o700)).unwrap();
        fs::write(directory.path().join("password"), &password).unwrap();
        if is_root {
            chown(&directory, Some(NOBODY), None).unwrap();
            chown(directory.path().join("password"), Some(NOBODY), None).unwrap();
        }

        let server = Self { programs: programs.into(), directory, is_root, port: reserve_ports(1), password, database };
        server.run("initdb", &["-D", "data", "-U", "test", "--no-sync", "--auth", "password", "--pwfile", "password"]);
        server.start();
        server.run("psql", &[&server.url_of("postgres"), "-c", &format!("CREATE DATABASE {database}")]);
        server
    }

    /// Starts the server, and waits for its recovery. It need not sync, since the test kills only processes.
    pub(crate) fn start(&self) {
        let options = format!("-F -h 127.0.0.1 -p {} -k '' -c max_prepared_transactions=100", self.port);
        self.run("pg_ctl", &["start", "-D", "data", "-l", "log", "-o", &options]);
    }

    /// Ends all processes of the server at once, without a checkpoint.
    pub(crate) fn crash(&self) {
        self.run("pg_ctl", CRASH);
    }

    /// Returns how many prepared transactions the server has found in all its recoveries.
    pub(crate) fn recovered_transactions(&self) -> usize {
        let log = fs::read_to_string(self.directory.path().join("log")).unwrap();
        log.matches("recovering prepared transaction").count()
    }

    pub(crate) fn url(&self) -> String {
        self.url_of(self.database)
    }

    /// Returns the numbers in the only column of a query's result.
    pub(crate) fn query(&self, query: &str) -> Vec<i64> {
        self.run("psql", &[&self.url(), "-At", "-c", query]).lines().map(|line| line.parse().unwrap()).collect()
    }

    fn url_of(&self, database: &str) -> String {
        format!("postgresql://test:{}@127.0.0.1:{}/{database}", self.password, self.port)
    }

    fn run(&self, program: &str, arguments: &[&str]) -> String {
        let output = self.command(program).args(arguments).output().unwrap();
        let log = || fs::read_to_string(self.directory.path().join("log")).unwrap_or_default();
        assert!(output.status.success(), "{program}: {output:?}\n{}", log());
        String::from_utf8(output.stdout).unwrap()
    }

    /// The server refuses to run as root.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        if self.is_root {
            command.uid(NOBODY);
        }
        command.current_dir(&self.directory).env_clear();
        command
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.command("pg_ctl").args(CRASH).output();
    }
}

const CRASH: &[&str] = &["stop", "-D", "data", "-m", "immediate"];
const NOBODY: u32 = 65_534;

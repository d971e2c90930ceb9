//! A Postgres server on loopback.

use crate::{report_missing, reserve_ports};
use std::fs::{self, Permissions};
use std::hash::{BuildHasher, RandomState};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A server with one database. Dropping it stops its processes, and then drops its directory.
pub struct Postgres {
    programs: PathBuf,
    directory: Box<dyn AsRef<Path> + Send + Sync>,
    is_root: bool,
    port: u16,
    password: String,
    database: &'static str,
}

#[expect(clippy::missing_panics_doc, reason = "each method panics if a program of Postgres fails")]
impl Postgres {
    /// Starts a server in an empty temporary directory. If Debian's packages are missing, this reports that the current
    /// test does not run.
    pub fn create(directory: impl AsRef<Path> + Send + Sync + 'static, database: &'static str) -> Option<Self> {
        let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        let Some(programs) = versions.map(|version| version.path().join("bin")).find(|bin| bin.join("initdb").exists())
        else {
            report_missing("PostgreSQL");
            return None;
        };

        let password = format!("{:016x}", RandomState::new().hash_one(directory.as_ref()));
        let server = Self::new(programs, Box::new(directory), password, database);
        server.write("password", &server.password);
        server.run("initdb", &["-D", "data", "-U", "test", "--no-sync", "--auth", "password", "--pwfile", "password"]);
        server.start();
        server.run("psql", &[&server.url_of("postgres"), "-c", &format!("CREATE DATABASE {database}")]);
        Some(server)
    }

    /// Starts a standby of this server in an empty temporary directory.
    #[must_use]
    pub fn create_standby(&self, directory: impl AsRef<Path> + Send + Sync + 'static) -> Self {
        let standby = Self::new(self.programs.clone(), Box::new(directory), self.password.clone(), self.database);
        standby.run("pg_basebackup", &["-D", "data", "-R", "-c", "fast", "--no-sync", "-d", &self.url()]);
        standby.start();
        standby
    }

    /// Makes a running standby a primary.
    pub fn promote(&self) {
        self.run("pg_ctl", &["promote", "-D", "data"]);
    }

    /// Starts the server, and waits for its recovery. It need not sync, since tests kill only processes.
    pub fn start(&self) {
        let options = format!("-F -h 127.0.0.1 -p {} -k '' -c max_prepared_transactions=100", self.port);
        self.run("pg_ctl", &["start", "-D", "data", "-l", "log", "-o", &options]);
    }

    /// Ends all processes of the server at once, without a checkpoint.
    pub fn crash(&self) {
        self.run("pg_ctl", CRASH);
    }

    /// Returns what the server has logged in all its runs.
    pub fn log(&self) -> String {
        fs::read_to_string(self.path().join("log")).unwrap_or_default()
    }

    /// Returns the address of the database, with its user and password.
    pub fn url(&self) -> String {
        self.url_of(self.database)
    }

    /// Returns the server's port on 127.0.0.1.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Writes a file that only the server can read. Its data directory is `data`.
    pub fn write(&self, name: &str, text: &str) {
        let path = self.path().join(name);
        fs::write(&path, text).unwrap();
        self.own(&path, 0o600);
    }

    /// Returns a `psql` that connects to the database, and prints only the values of results.
    pub fn psql(&self) -> Command {
        let mut psql = self.command("psql");
        psql.args(["-XAtq", "-d", &self.url()]);
        psql
    }

    /// Returns the numbers in the only column of a query's result.
    pub fn query(&self, query: &str) -> Vec<i64> {
        self.run("psql", &[&self.url(), "-At", "-c", query]).lines().map(|line| line.parse().unwrap()).collect()
    }

    /// Runs statements in one transaction.
    pub fn execute(&self, statements: &str) {
        self.run("psql", &[&self.url(), "-c", statements]);
    }

    fn new(
        programs: PathBuf,
        directory: Box<dyn AsRef<Path> + Send + Sync>,
        password: String,
        database: &'static str,
    ) -> Self {
        let is_root = fs::metadata(&*directory).unwrap().uid() == 0;
        let server = Self { programs, directory, is_root, port: reserve_ports(1), password, database };
        server.own(server.path(), 0o700);
        server
    }

    /// Gives a file to the server's user.
    fn own(&self, path: &Path, mode: u32) {
        fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
        if self.is_root {
            chown(path, Some(NOBODY), None).unwrap();
        }
    }

    fn path(&self) -> &Path {
        (*self.directory).as_ref()
    }

    fn url_of(&self, database: &str) -> String {
        format!("postgresql://test:{}@127.0.0.1:{}/{database}", self.password, self.port)
    }

    fn run(&self, program: &str, arguments: &[&str]) -> String {
        let output = self.command(program).args(arguments).output().unwrap();
        assert!(output.status.success(), "{program}: {output:?}\n{}", self.log());
        String::from_utf8(output.stdout).unwrap()
    }

    /// The server refuses to run as root.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        if self.is_root {
            command.uid(NOBODY);
        }
        command.current_dir(self.path()).env_clear();
        command
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        let _ = self.command("pg_ctl").args(CRASH).output();
    }
}

const CRASH: &[&str] = &["stop", "-D", "data", "-m", "immediate"];
const NOBODY: u32 = 65_534;

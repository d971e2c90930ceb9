//! Runs the workload `list-append` on Postgres, through one `psql` for each client.

use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::thread;

/// Records a history at an SQL isolation level, and returns it as EDN. `psql` makes a command that connects.
///
/// The table `proofmark_lists` must not exist. It is created, and dropped at the end.
pub(crate) fn record(psql: &(dyn Fn() -> Command + Sync), level: &str, count: usize) -> io::Result<String> {
    let history = Mutex::new(String::new());
    let connect = |process| Client::connect(psql(), process, level, &history);
    let mut owner = connect(0)?;
    owner.require("CREATE TABLE proofmark_lists (key bigint PRIMARY KEY, list bigint[] NOT NULL)")?;
    let run = || {
        attempt_write_skew([connect(0)?, connect(1)?])?;
        thread::scope(|scope| {
            let run = |process| connect(process)?.run_random((process..count).step_by(CLIENTS));
            let clients: Vec<_> = (0..CLIENTS).map(|process| scope.spawn(move || run(process))).collect();
            clients.into_iter().try_for_each(|client| client.join().expect("a client does not panic"))
        })
    };
    let result = run();
    let dropped = owner.require("DROP TABLE proofmark_lists");
    result.and(dropped)?;
    drop(owner);
    Ok(history.into_inner().expect("a client does not panic"))
}

/// Two transactions each read one key, and then append to the other's. A serializable database aborts one of them.
fn attempt_write_skew(mut clients: [Client; 2]) -> io::Result<()> {
    for (key, client) in clients.iter_mut().enumerate() {
        client.begin(vec![Step::Read(key), Step::Append(1 - key, 0)])?;
        client.step()?;
    }
    clients.iter_mut().try_for_each(Client::step)?;
    clients.iter_mut().try_for_each(Client::commit)
}

#[derive(Clone, Copy)]
enum Step {
    Read(usize),
    Append(usize, usize),
}

struct Client<'a> {
    psql: Child,
    process: usize,
    level: &'a str,
    history: &'a Mutex<String>,
    /// The steps of the open transaction, and the results of those that succeeded.
    steps: Vec<Step>,
    results: Vec<String>,
    is_aborted: bool,
}

impl<'a> Client<'a> {
    fn connect(mut psql: Command, process: usize, level: &'a str, history: &'a Mutex<String>) -> io::Result<Self> {
        // Conflicts are expected, so errors are only read from variables.
        let psql = psql.arg("-XAtqw").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        Ok(Self { psql, process, level, history, steps: Vec::new(), results: Vec::new(), is_aborted: false })
    }

    /// Runs transactions on four keys at a time. The keys change, so that the lists stay short.
    fn run_random(&mut self, numbers: impl Iterator<Item = usize>) -> io::Result<()> {
        let random = RandomState::new();
        for number in numbers {
            let mut steps = Vec::new();
            for offset in 0..4 {
                let key = 2 + number / 50 + offset;
                // Keys are written in ascending order, which avoids waiting for the detection of deadlocks.
                match random.hash_one((number, offset)) % 4 {
                    0 => steps.push(Step::Append(key, number)),
                    1 => steps.push(Step::Read(key)),
                    2 => steps.extend([Step::Read(key), Step::Append(key, number)]),
                    _ => {}
                }
            }
            self.begin(steps)?;
            for _ in 0..self.steps.len() {
                self.step()?;
            }
            self.commit()?;
        }
        Ok(())
    }

    fn begin(&mut self, steps: Vec<Step>) -> io::Result<()> {
        self.steps = steps;
        self.results.clear();
        self.is_aborted = false;
        self.log("invoke");
        self.require(&format!("BEGIN ISOLATION LEVEL {}", self.level))
    }

    fn step(&mut self) -> io::Result<()> {
        if self.is_aborted {
            return Ok(());
        }
        let result = self.execute(&match self.steps[self.results.len()] {
            Step::Read(key) => format!("SELECT array_to_string(list, ' ') FROM proofmark_lists WHERE key = {key}"),
            Step::Append(key, value) => format!(
                "INSERT INTO proofmark_lists AS old VALUES ({key}, '{{{value}}}') \
                 ON CONFLICT (key) DO UPDATE SET list = old.list || excluded.list"
            ),
        })?;
        match result {
            Some(output) => self.results.push(output),
            None => self.is_aborted = true,
        }
        Ok(())
    }

    fn commit(&mut self) -> io::Result<()> {
        let is_done = self.execute(if self.is_aborted { "ROLLBACK" } else { "COMMIT" })?.is_some();
        self.log(if is_done && !self.is_aborted { "ok" } else { "fail" });
        Ok(())
    }

    /// Adds an event to the history.
    fn log(&self, kind: &str) {
        let steps = self.steps.iter().enumerate().map(|(index, step)| match step {
            Step::Read(key) if kind == "ok" => format!("[:r {key} [{}]]", self.results[index]),
            Step::Read(key) => format!("[:r {key} nil]"),
            Step::Append(key, value) => format!("[:append {key} {value}]"),
        });
        let steps = steps.collect::<Vec<_>>().join(" ");
        let line = format!("{{:type :{kind}, :process {}, :f :txn, :value [{steps}]}}\n", self.process);
        self.history.lock().expect("a client does not panic").push_str(&line);
    }

    fn require(&mut self, sql: &str) -> io::Result<()> {
        self.execute(sql)?.map(drop).ok_or_else(|| io::Error::other(format!("{sql}: aborted by a conflict")))
    }

    /// Returns the output of a statement, or `None` if a conflict aborted the transaction.
    fn execute(&mut self, sql: &str) -> io::Result<Option<String>> {
        let gone = || io::Error::other("psql has no connection; run it alone to see why");
        let input = self.psql.stdin.as_mut().ok_or_else(gone)?;
        input.write_all(format!("{sql};\n\\echo = :SQLSTATE :LAST_ERROR_MESSAGE\n").as_bytes()).map_err(|_| gone())?;
        let mut output = String::new();
        for line in BufReader::new(self.psql.stdout.as_mut().ok_or_else(gone)?).lines() {
            let line = line?;
            match line.strip_prefix("= ").map(|state| state.split_once(' ').unwrap_or((state, ""))) {
                None => output = line,
                Some(("00000", _)) => return Ok(Some(output)),
                // These are a serialization failure and a deadlock.
                Some(("40001" | "40P01", _)) => return Ok(None),
                Some((_, message)) => return Err(io::Error::other(format!("{sql}: {message}"))),
            }
        }
        Err(gone())
    }
}

impl Drop for Client<'_> {
    fn drop(&mut self) {
        // This closes the input of `psql`, which then exits.
        let _ = self.psql.wait();
    }
}

const CLIENTS: usize = 4;

//! Records a history of the workload `list-append` from your Postgres, and prints it.
//!
//! ```sh
//! cargo run -p proofmark-history --example postgres -- "dbname=test" "repeatable read" > history.edn
//! proofmark history list-append history.edn --consistency serializable
//! ```
//!
//! The first argument is passed to `psql`. The example creates the table `proofmark_lists`, and drops it at the end.

mod record;

use std::process::{Command, ExitCode};

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (database, level) = match arguments.as_slice() {
        [database, level] if LEVELS.contains(&level.to_lowercase().as_str()) => (database, level),
        _ => {
            eprintln!("usage: postgres DATABASE LEVEL, where LEVEL is one of {LEVELS:?}");
            return ExitCode::from(2);
        }
    };
    let psql = || {
        let mut psql = Command::new("psql");
        psql.args(["-d", database]);
        psql
    };
    match record::record(&psql, level, 2_000) {
        Ok(history) => {
            print!("{history}");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: cannot record a history with psql: {error}");
            ExitCode::FAILURE
        }
    }
}

const LEVELS: [&str; 3] = ["read committed", "repeatable read", "serializable"];

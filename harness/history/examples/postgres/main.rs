//! Records a history of the workload `list-append` from your Postgres, prints it, and checks it at each level.
//!
//! ```sh
//! cargo run -p proofmark-history --example postgres -- "dbname=test" "repeatable read" > history.edn
//! ```
//!
//! The first argument is passed to `psql`. The example creates the table `proofmark_lists`, and drops it at the end.

mod record;

use proofmark_history::transactions::{Consistency, Verdict};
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
            print!("{}", history.lines.concat());
            for level in Consistency::ALL {
                match history.transactions.check(level, &|| false) {
                    Ok(Verdict::Violated(findings)) => {
                        for finding in findings {
                            eprintln!("{}: {}: {}", level.name(), finding.name, finding.summary);
                            finding.cycle.iter().for_each(|edge| eprintln!("  {}", edge.reason));
                        }
                    }
                    Ok(Verdict::Valid) => eprintln!("{}: valid", level.name()),
                    Ok(_) => eprintln!("{}: undecided", level.name()),
                    Err(error) => eprintln!("{}: {error}", level.name()),
                }
            }
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: cannot record a history with psql: {error}");
            ExitCode::FAILURE
        }
    }
}

const LEVELS: [&str; 3] = ["read committed", "repeatable read", "serializable"];

//! The command line for the queue's model and drivers. With `node FILE MEMORY`, it is the node of `files/set.toml`.

mod queue;

use proofmark_harness::{cli, registry::Registry};
use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::{self, Write};
use std::process::ExitCode;

fn main() -> io::Result<ExitCode> {
    if let [_, command, file, memory] = &std::env::args().collect::<Vec<_>>()[..]
        && command == "node"
    {
        return node(file, memory).map(|()| ExitCode::SUCCESS);
    }

    let registry = Registry::new()
        .plain("overfull", "A model that takes one item too many.", || queue::Queue { limit: 3 })
        .driver("fifo", "A bounded queue.", || queue::driver(false))
        .driver("lifo", "A queue that pops its newest item.", || queue::driver(true));
    Ok(cli::main(registry))
}

/// Serves a set of integers on the standard input. With the memory `volatile`, it loses them at a restart.
fn node(file: &str, memory: &str) -> io::Result<()> {
    let mut log = File::options().create(true).append(true).open(file)?;
    if memory == "volatile" {
        log.set_len(0)?;
    }

    for line in io::stdin().lines() {
        let request: Value = serde_json::from_str(&line?)?;
        let mut answer = json!({ "type": "ok" });
        if request["f"] == "add" {
            // Records of eight bytes never cross a page, so a kill cannot tear one.
            log.write_all(&request["value"].as_i64().unwrap().to_be_bytes())?;
        } else {
            answer["value"] = fs::read(file)?.as_chunks().0.iter().map(|&bytes| i64::from_be_bytes(bytes)).collect();
        }
        println!("{answer}");
    }
    Ok(())
}

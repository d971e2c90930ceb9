//! The system of the fault test `files/set.toml`, and a runner of that test which uses the library.
//!
//! - `node ADDRESS FILE` serves a set of integers. With `MEMORY=volatile`, it loses them at a restart.
//! - `client ADDRESS` speaks the client protocol.
//! - `run TEST PLAN MEMORY` runs a saved plan, and prints a summary as JSON.

use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::process::ExitCode;
use std::{env, thread};

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> Result<ExitCode> {
    if let Some(code) = proofmark_faults::run_if_helper() {
        return Ok(code);
    }
    let arguments: Vec<_> = env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["node", address, file] => node(address, file)?,
        ["client", address] => client(address)?,
        #[cfg(unix)]
        ["run", test, plan, memory] => return run(test, plan, memory),
        _ => return Err("the command is unknown".into()),
    }
    Ok(ExitCode::SUCCESS)
}

fn node(address: &str, file: &str) -> Result {
    let log = File::options().create(true).append(true).open(file)?;
    if env::var("MEMORY")? == "volatile" {
        log.set_len(0)?;
    }
    for stream in TcpListener::bind(address)?.incoming().flatten() {
        let (log, file) = (log.try_clone()?, file.to_owned());
        thread::spawn(move || serve(&stream, &log, &file));
    }
    Ok(())
}

/// Adds the element in each line, unless that is `null`, and answers with a line of all elements.
fn serve(mut stream: &TcpStream, mut log: &File, file: &str) -> io::Result<()> {
    let (mut reader, mut line) = (BufReader::new(stream), String::new());
    while reader.read_line(&mut line)? > 0 && line.ends_with('\n') {
        if line != "null\n" {
            log.write_all(line.as_bytes())?;
        }
        let text = fs::read_to_string(file)?;
        let elements: Vec<_> = text.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n')).collect();
        stream.write_all(format!("[{}]\n", elements.join(",")).as_bytes())?;
        line.clear();
    }
    Ok(())
}

fn client(address: &str) -> Result {
    for line in io::stdin().lines() {
        let request: Value = serde_json::from_str(&line?)?;
        assert!(request["key"].is_null() && request["value"].is_i64() == (request["f"] == "add"), "{request}");
        let answer = match call(address, &request["value"]) {
            Err(error) => json!({ "type": "info", "error": error.to_string() }),
            Ok(_) if request["f"] == "add" => json!({ "type": "ok" }),
            // The faults begin after the first success. That is thus an `add`, and a kill has something to lose.
            Ok(elements) if elements == json!([]) => json!({ "type": "fail", "error": "the set is empty" }),
            Ok(elements) => json!({ "type": "ok", "value": elements }),
        };
        println!("{answer}");
    }
    Ok(())
}

fn call(address: &str, element: &Value) -> Result<Value> {
    let mut stream = TcpStream::connect(address)?;
    stream.write_all(format!("{element}\n").as_bytes())?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    Ok(serde_json::from_str(&line)?)
}

#[cfg(unix)]
fn run(test: &str, plan: &str, memory: &str) -> Result<ExitCode> {
    use proofmark_faults::{Test, Watch};

    struct Log;

    impl Watch for Log {
        fn progress(&self, text: &str) {
            eprintln!("{text}");
        }
    }

    let test = Test::read(test.as_ref(), &[("memory".to_owned(), memory.to_owned())])?;
    let run = test.run(&test.read_plan(plan.as_ref())?, &Log)?;
    let saved = run.save("runs".as_ref(), test.name())?;
    let history = proofmark_history::RecordedHistory::parse(&fs::read_to_string(saved.join("history.jsonl"))?)?;
    assert_eq!(history.operations().len(), run.report.history().operations().len());
    assert_eq!(test.read_plan(&saved.join("plan.json"))?, run.plan);
    println!("{}", json!({ "verdict": run.report.verdict().name(), "name": run.report.rule() }));
    Ok(run.report.verdict().exit_code().into())
}

//! Runs a test through the library: `run FILE [--seed N] [--set NAME=VALUE]… [--json]`.
//!
//! `proofmark faults` does the same, and more.

use std::process::ExitCode;

fn main() -> ExitCode {
    if let Some(code) = proofmark_faults::run_if_helper() {
        return code;
    }
    run().unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::from(2)
    })
}

#[cfg(unix)]
fn run() -> Result<ExitCode, Box<dyn std::error::Error>> {
    let (mut file, mut seed, mut variables, mut is_json) = (String::new(), 0, Vec::new(), false);
    let mut arguments = std::env::args().skip(1);
    while let Some(argument) = arguments.next() {
        match argument.as_str() {
            "--json" => is_json = true,
            "--seed" => seed = arguments.next().unwrap_or_default().parse()?,
            "--set" => {
                let assignment = arguments.next().unwrap_or_default();
                let (name, value) = assignment.split_once('=').ok_or("write --set NAME=VALUE")?;
                variables.push((name.to_owned(), value.to_owned()));
            }
            _ => file = argument,
        }
    }
    let test = proofmark_faults::Test::read(file.as_ref(), &variables)?;
    let run = test.run(&test.plan(seed), &())?;
    let directory = run.save(".proofmark/faults".as_ref(), &format!("{}-{seed}", test.name()))?;
    std::fs::write(directory.join("index.html"), run.report.page())?;
    println!("{}", if is_json { run.report.json().to_string() } else { run.report.to_string() });
    Ok(run.report.verdict().exit_code().into())
}

#[cfg(not(unix))]
fn run() -> Result<ExitCode, &'static str> {
    Err("fault tests of processes need Unix")
}

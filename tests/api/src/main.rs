//! Lists the public API of crates from rustdoc's JSON, and compares it with the listing of a release.
//!
//! `.ci/api` runs this program.

#![forbid(unsafe_code)]

mod crates;
mod facts;
mod listing;
mod syntax;

use crates::Crates;
use listing::Listing;
use std::fs;
use std::process::ExitCode;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let result = match arguments.as_slice() {
        [command, files @ ..] if command == "list" && !files.is_empty() => list(files),
        [command, released, accepted, files @ ..] if command == "check" && !files.is_empty() => {
            check(released, accepted, files)
        }
        _ => Err("usage: proofmark-api list JSON... | proofmark-api check LISTING ACCEPTED JSON...".to_owned()),
    };
    result.unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::from(2)
    })
}

fn list(files: &[String]) -> Result<ExitCode, String> {
    print!("{}", facts::list(&Crates::read(files)?, &Listing::default())?);
    Ok(ExitCode::SUCCESS)
}

/// Prints each break that is not a line of the file `accepted`.
fn check(released: &str, accepted: &str, files: &[String]) -> Result<ExitCode, String> {
    let old = Listing::parse(&read(released)?).map_err(|error| format!("{released}: {error}"))?;
    let exceptions = read(accepted)?;
    let mut breaks = old.breaks(&facts::list(&Crates::read(files)?, &old)?);
    breaks.retain(|found| exceptions.lines().all(|line| line != found));
    if breaks.is_empty() {
        eprintln!("{released}: all {} items are compatible", old.len());
        return Ok(ExitCode::SUCCESS);
    }
    println!("{}", breaks.join("\n"));
    eprintln!(
        "error: the changes above break programs written against {released}. Undo them, and put new things into new \
         types. If no program can notice one, add its line and the reason to {accepted}."
    );
    Ok(ExitCode::FAILURE)
}

fn read(file: &str) -> Result<String, String> {
    fs::read_to_string(file).map_err(|error| format!("cannot read {file}: {error}"))
}

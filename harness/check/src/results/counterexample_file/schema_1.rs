//! Finds the [`Run`] in a file of schema 1, which has no field for it.
//!
//! `Nodes` and `Threads` kept it in the constants, and drivers and crash points in lines of the explanation. The texts
//! below are those of the stored files, so they must not follow a change of today's reports.

use super::Saved;
use super::run::{CrashRun, NodesRun, Origin, Run, ThreadsRun, moves_of};
use proofmark_vocabulary::Value;
use serde::Deserialize;

/// Returns the run of a file, and removes the constants that have held it.
pub(super) fn take_run(saved: &mut Saved) -> Result<Run, String> {
    match saved.kind.as_str() {
        "driver" => of_driver(saved.explanation.as_deref().unwrap_or_default()),
        "threads" => of_threads(saved),
        "nodes" => of_nodes(saved),
        _ => Ok(Run::default()),
    }
}

fn of_driver(explanation: &str) -> Result<Run, String> {
    let mut run = Run::default();
    let mut crash = CrashRun::default();
    for line in explanation.lines() {
        let between = |start, end| line.strip_prefix(start)?.strip_suffix(end);
        if let Some(rest) = line.strip_prefix("Origins of the generated actions, version ") {
            run.origins = origins(rest)?;
        } else if let Some(fault) = between("It needs the fault `", "`.") {
            crash.faults.push(fault.to_owned());
        } else if let Some(cause) = between("Its cause is \"", "\".") {
            crash.causes.extend(unescape(cause));
        } else if line.starts_with("The code is flaky") || line.starts_with("It did not fail again on the same files") {
            run.is_flaky = true;
        }
    }

    // Crash points start with the faults, as in `after a crash, `. A driver starts with the symptom.
    if explanation.starts_with("after ") || explanation.starts_with("without a fault, ") {
        run.crash_points = Some(crash);
    }
    Ok(run)
}

/// Reads a version, a colon, and for each action a seed in hexadecimal that is followed by its moves.
fn origins(text: &str) -> Result<Vec<Origin>, String> {
    const DAMAGED: &str = "the origins of its generated actions are damaged";
    let (version, words) = text.split_once(':').ok_or(DAMAGED)?;
    if version != "1" {
        return Err(format!("its generated actions have version {version}, but this program reads version 1"));
    }

    let read = |word: &str| {
        let seed = word.trim_end_matches(['-', '+']);
        Some(Origin { seed: u64::from_str_radix(seed, 16).ok()?, moves: moves_of(&word[seed.len()..])? })
    };
    Ok(words.split_whitespace().map(read).collect::<Option<_>>().ok_or(DAMAGED)?)
}

/// Returns the string whose `Debug` text has this between its quotes.
fn unescape(mut rest: &str) -> Option<String> {
    let mut text = String::new();
    while let Some((before, escape)) = rest.split_once('\\') {
        text += before;
        let (letter, after) = escape.split_at_checked(1)?;
        rest = after;
        match letter {
            "0" => text.push('\0'),
            "n" => text.push('\n'),
            "r" => text.push('\r'),
            "t" => text.push('\t'),
            "u" => {
                let (digits, after) = rest.strip_prefix('{')?.split_once('}')?;
                text.push(char::from_u32(u32::from_str_radix(digits, 16).ok()?)?);
                rest = after;
            }
            _ => text += letter,
        }
    }
    Some(text + rest)
}

fn of_threads(saved: &mut Saved) -> Result<Run, String> {
    let seed = take_text(saved, "seed")?.parse().map_err(|_| "its `seed` is not a whole number")?;
    let threads = ThreadsRun { scenario: take_text(saved, "scenario")?, seed };
    Ok(Run { test: take_text(saved, "test").ok(), threads: Some(threads), ..Run::default() })
}

/// Reads a list of JSON texts: a header, and then the events. The oldest files have them as the actions of their steps.
fn of_nodes(saved: &mut Saved) -> Result<Run, String> {
    #[derive(Deserialize)]
    struct Header {
        version: u32,
        nodes: usize,
        seed: u64,
        #[serde(default)]
        clocks: Vec<u64>,
        specifications: Vec<String>,
        needs: Vec<String>,
        is_flaky: bool,
    }

    let test = take_text(saved, "test").ok();
    let constant = saved.constants.remove("run");
    let texts: Vec<_> = match &constant {
        Some(Value::List(texts)) => texts.iter().map(|it| if let Value::Text(text) = it { text } else { "" }).collect(),
        _ => saved.steps.iter().map(|step| step.action.as_deref().unwrap_or_default()).collect(),
    };
    let mut texts = texts.into_iter();
    let Header { version, nodes, seed, clocks, specifications, needs, is_flaky } =
        serde_json::from_str(texts.next().unwrap_or_default())
            .map_err(|error| format!("its run has no header: {error}"))?;
    if !(1..=2).contains(&version) {
        return Err("it has another version of the format than this program reads".to_owned());
    }

    let mut events = Vec::new();
    for (index, text) in (1..).zip(texts) {
        events.push(serde_json::from_str(text).map_err(|error| format!("step {index} is not an event: {error}"))?);
    }
    let nodes = NodesRun { servers: nodes, seed, clocks, specifications, needs, events };
    Ok(Run { test, is_flaky, nodes: Some(nodes), ..Run::default() })
}

fn take_text(saved: &mut Saved, constant: &str) -> Result<String, String> {
    match saved.constants.remove(constant) {
        Some(Value::Text(text)) => Ok(text),
        _ => Err(format!("its constant `{constant}` is missing or is not a string")),
    }
}

//! `pin`: makes a kept counterexample a regression test.

use super::session::Session;
use super::{CommandResult, Failure, exit, replay};
use proofmark_registry::corpus::CORPUS;
use proofmark_registry::replay::load;
use proofmark_report::write_atomically;
use serde_json::json;
use std::ffi::{OsStr, OsString};
use std::path::Path;

pub(super) fn run(session: &mut Session<'_>, named: &OsStr, corpus: Option<&Path>) -> CommandResult {
    session.refuse_outputs("pin")?;
    let path = replay::find(session, named)?;
    // What cannot be read again would be no test.
    let (saved, _) = load(session.registry, &path).map_err(|error| Failure::Usage(error.to_string()))?;
    let pinned = corpus.unwrap_or(Path::new(CORPUS)).join(file_name(&path));
    if pinned.exists() && !load(session.registry, &pinned).is_ok_and(|(there, _)| there == saved) {
        return Err(Failure::Usage(format!(
            "{} exists and is another counterexample; rename {} to keep both, or remove the pinned one first",
            pinned.display(),
            path.display()
        )));
    }
    let text = serde_json::to_string_pretty(&saved).unwrap_or_default() + "\n";
    write_atomically(&pinned, text).map_err(|error| Failure::Usage(error.to_string()))?;
    if session.json() {
        session.json_line(&json!({ "pinned": pinned.display().to_string() }))?;
    } else {
        let option = if corpus.is_some() { " --corpus DIR" } else { "" };
        session.out.line(format_args!(
            "pinned: {}; `{} verify{option}` runs it from now on",
            pinned.display(),
            session.program
        ));
    }
    Ok(exit::OK)
}

/// Returns the name of a pinned counterexample: the corpus has `.json` files alone, in the form in which they are kept.
fn file_name(path: &Path) -> OsString {
    let name = path.file_stem().unwrap_or(path.as_os_str());
    let name = Path::new(name);
    let name = if name.extension().is_some_and(|extension| extension == "itf") {
        name.with_extension("")
    } else {
        name.into()
    };
    let mut name = name.into_os_string();
    name.push(".json");
    name
}

//! `pin`: makes a kept counterexample a regression test.

use super::session::Session;
use super::{CommandResult, Failure, exit, replay};
use crate::report::write_atomically;
use proofmark_input::Kind;
use proofmark_registry::corpus::CORPUS;
use proofmark_registry::internal::file_text;
use proofmark_registry::internal::pin::NO_VIOLATION;
use proofmark_registry::internal::unchecked::{failure_of_test, needs_test};
use proofmark_registry::replay::parse_named;
use proofmark_registry::store::Saved;
use serde_json::json;
use std::ffi::{OsStr, OsString};
use std::path::Path;

pub(super) fn run(session: &mut Session<'_>, named: &OsStr, corpus: Option<&Path>) -> CommandResult {
    session.refuse_outputs("pin")?;
    let path = replay::find(session, named)?;
    let saved = read(session, &path)?;
    if saved.property.is_empty() {
        return Err(Failure::Usage(format!("{}: {NO_VIOLATION}", path.display())));
    }

    let pinned = corpus.unwrap_or(Path::new(CORPUS)).join(file_name(&path));
    if pinned.exists() && !read(session, &pinned).is_ok_and(|there| there == saved) {
        return Err(Failure::Usage(format!(
            "{} exists and is another counterexample; rename {} to keep both, or remove the pinned one first",
            pinned.display(),
            path.display()
        )));
    }
    // A test may be built with the release that has saved its file, so that file keeps its schema.
    let original = proofmark_input::read(&path)?;
    let is_copied = needs_test(&saved) && Kind::of(&original) == Kind::Counterexample;
    let text = if is_copied { original } else { file_text(&saved) };
    write_atomically(&pinned, text).map_err(|error| Failure::Usage(error.to_string()))?;

    if session.json() {
        let mut line = json!({ "pinned": pinned.display().to_string() });
        if needs_test(&saved) {
            line["needs_test"] = true.into();
        }
        session.json_line(&line)?;
    } else if needs_test(&saved) {
        session.out.line(format_args!(
            "pinned: {}; add it to its test as a pin, since only the test can run it",
            pinned.display()
        ));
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

/// Reads a file that `verify` or a test can run. Any other would be no regression test.
fn read(session: &Session<'_>, path: &Path) -> Result<Saved, Failure> {
    let text = proofmark_input::read(path)?;
    match parse_named(session.registry, &path.display().to_string(), &text) {
        Ok((saved, _)) => Ok(saved),
        Err(error) => failure_of_test(&text).ok_or_else(|| error.into()),
    }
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

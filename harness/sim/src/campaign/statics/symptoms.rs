//! Recognises the second initialisation of a `static` by its panic or error alone.

use std::{env, fs};

/// Returns a sentence that says what was initialised twice, if this text shows that.
pub(super) fn second_initialisation(symptom: &str) -> Option<String> {
    if SECOND_INITIALISATIONS.iter().any(|text| symptom.contains(text)) {
        return Some("A library refuses to be initialised twice.".to_owned());
    }
    let name = symptom.split([' ', '\n', '(', ')']).find_map(cell_set_at)?;
    Some(format!("The static `{name}` was already set."))
}

/// Returns the name of a static `OnceLock` or `OnceCell`, if a location such as `src/main.rs:4:21` handles the result
/// of its `set`.
fn cell_set_at(location: &str) -> Option<String> {
    let (stem, position) = location.trim_end_matches(':').split_once(".rs:")?;
    let (line, column) = position.split_once(':')?;
    let earlier_lines = line.parse::<usize>().ok()?.checked_sub(1)?;
    let earlier_characters = column.parse::<usize>().ok()?.checked_sub(1)?;

    // The path is relative to the workspace, but a test runs in its package.
    let directory = env::current_dir().ok()?;
    let source = directory.ancestors().find_map(|root| fs::read_to_string(root.join(format!("{stem}.rs"))).ok())?;
    let mut before: String = source.lines().take(earlier_lines).collect();
    before.extend(source.lines().nth(earlier_lines)?.chars().take(earlier_characters));
    before.retain(|character| !character.is_whitespace());

    let (receiver, rest) = before.rsplit_once(".set(")?;
    if after_arguments(rest)?.contains([';', '}']) {
        return None;
    }
    source.lines().filter_map(declared_cell).find(|name| receiver.ends_with(name)).map(str::to_owned)
}

/// Returns the name of the static that a line declares, if that can be set only once.
fn declared_cell(line: &str) -> Option<&str> {
    let (name, rest) = line.split_once("static ")?.1.split_once(':')?;
    if rest.contains("OnceLock<") || rest.contains("OnceCell<") { Some(name) } else { None }
}

/// Returns what follows the parenthesis that ends a call. The text begins with the call's arguments.
fn after_arguments(text: &str) -> Option<&str> {
    let mut depth = 0;
    for (index, character) in text.char_indices() {
        match character {
            '(' => depth += 1,
            ')' if depth == 0 => return Some(&text[index + 1..]),
            ')' => depth -= 1,
            _ => {}
        }
    }
    None
}

/// Parts of the errors of tracing, log, metrics and rayon.
const SECOND_INITIALISATIONS: [&str; 7] = [
    "a global default trace dispatcher has already been set",
    "SetLoggerError",
    "the logging system was already initialized",
    "SetRecorderError",
    "the metrics system was already initialized",
    "GlobalPoolAlreadyInitialized",
    "The global thread pool has already been initialized",
];

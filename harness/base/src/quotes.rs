//! Quotes source code for the page of a failure: the statement of a rule, and the lines that an explanation refers to.
//!
//! A file that cannot be read is left out, since a test may run far from its sources. Lines count from 1.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{env, fs};

/// Lines of text under a heading, in a font of fixed width.
#[derive(Clone, Debug, Default)]
pub struct Section {
    /// The heading.
    pub title: String,
    /// The lines.
    pub text: String,
}

/// Returns the statement that starts at a line, without its common indentation. The functions that it calls follow,
/// since a property often has its condition in one.
pub fn statement((file, line): (&str, usize)) -> Option<String> {
    let file = File { name: file.to_owned(), text: read_source(file)? };
    with_functions(file, line.checked_sub(1)?, &read_source)
}

/// Returns the lines around each `FILE.rs:LINE:COLUMN` in a text, except the place that the page quotes already.
pub fn at_locations<'a>(text: &'a str, stated: Option<(&'a str, usize)>) -> Vec<Section> {
    let mut seen = Vec::from_iter(stated);
    let mut sections = Vec::new();
    for line in text.lines().map(str::trim) {
        for (file, number) in line.split(|c: char| c.is_whitespace() || "()[]`'\",".contains(c)).filter_map(location) {
            if sections.len() < MAX_LOCATIONS
                && !seen.contains(&(file, number))
                && let Some(text) = around(file, &BTreeMap::from([(number, "> ".to_owned())]), LINES_BEFORE)
            {
                // A short line says what has happened there, as in `write: thread 1 @ src/queue.rs:12:5`.
                let title = if line.len() <= MAX_TITLE { line.to_owned() } else { format!("{file}:{number}") };
                sections.push(Section { title, text });
                seen.push((file, number));
            }
        }
    }
    sections
}

/// Returns the numbered lines around those that have labels. No quote begins before its function does.
pub fn around(file: &str, labels: &BTreeMap<usize, String>, lines_before: usize) -> Option<String> {
    let source = read_source(file)?;
    let lines: Vec<_> = source.lines().collect();

    let mut shown = BTreeSet::new();
    for &line in labels.keys().filter(|line| (1..=lines.len()).contains(line)) {
        let earliest = line.saturating_sub(lines_before).max(1);
        let start_of_function = (earliest..=line).rfind(|number| lines[number - 1].contains("fn "));
        shown.extend(start_of_function.unwrap_or(earliest)..=(line + LINES_AFTER).min(lines.len()));
    }

    let code = shown.iter().map(|number| lines[number - 1]).filter(|line| !line.trim().is_empty());
    let margin = code.map(indentation).min()?;
    let width = labels.values().map(String::len).max().unwrap_or(0);
    let mut text = Vec::new();
    for &number in &shown {
        if !text.is_empty() && !shown.contains(&(number - 1)) {
            text.push("…".to_owned());
        }
        let label = labels.get(&number).map_or("", String::as_str);
        text.push(format!("{label:width$} {number:>3}  {}", lines[number - 1].get(margin..).unwrap_or_default()));
    }
    Some(text.join("\n"))
}

/// Returns the text of a file that the compiler has named.
fn read_source(file: &str) -> Option<String> {
    // The compiler names a file relative to its workspace, and Cargo runs a test in its package.
    let directory = env::current_dir().ok()?;
    directory.ancestors().find_map(|directory| fs::read_to_string(directory.join(file)).ok())
}

fn location(word: &str) -> Option<(&str, usize)> {
    let (file, numbers) = word.split_at(word.find(".rs:")? + ".rs".len());
    Some((file, numbers[1..].split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?))
}

#[derive(Clone)]
struct File {
    name: String,
    text: String,
}

/// A statement or a function, with the file in which its calls are looked up.
struct Quote {
    file: File,
    code: String,
}

type Reader<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Returns the statement at the line with this index, then the functions that it calls, then those that they call.
fn with_functions(file: File, start: usize, read: Reader) -> Option<String> {
    let statement = excerpt(&file.text, start)?;
    let first_line = statement.lines().next()?.to_owned();
    let mut text = statement.clone();
    let mut quotes = vec![Quote { file, code: statement }];

    let mut caller = 0;
    while caller < quotes.len() {
        for path in paths_in(&quotes[caller].code) {
            if quotes.len() <= MAX_FUNCTIONS
                && let Some(function) = definition(&quotes[caller].file, &path, read)
                && !function.code.contains(&first_line)
                && quotes.iter().all(|quote| quote.code != function.code)
            {
                if function.file.name != quotes[quotes.len() - 1].file.name {
                    text = format!("{text}\n// {}", function.file.name);
                }
                text = format!("{text}\n{}", function.code);
                quotes.push(function);
            }
        }
        caller += 1;
    }
    Some(text)
}

/// Returns the paths that may name functions: those that are called, or passed as an argument.
fn paths_in(code: &str) -> Vec<String> {
    let is_in_path = |c: char| c.is_alphanumeric() || "_:".contains(c);
    let mut paths = Vec::new();
    // Every second part is outside of quotes.
    for line in code.split('"').step_by(2).flat_map(str::lines) {
        let mut is_member = false;
        for piece in line.split("//").next().unwrap_or_default().split_inclusive(|c| !is_in_path(c)) {
            let path = piece.trim_end_matches(|c| !is_in_path(c));
            if !path.is_empty() && (piece.ends_with('(') || (!is_member && piece.ends_with([',', ')']))) {
                paths.push(path.trim_start_matches("Self::").to_owned());
            }
            is_member = piece.ends_with('.');
        }
    }
    paths
}

/// Returns the function that a path names: in this file, in the path's module, or in one that the file imports it from.
fn definition(file: &File, path: &str, read: Reader) -> Option<Quote> {
    // A path such as `HashSet::new` names a function of another type, and so matches neither a line nor a file.
    if let Some((module, name)) = path.rsplit_once("::") {
        return function_in(&module_file(file, module, read)?, name);
    }
    function_in(file, path).or_else(|| {
        let mut imports = file.text.split("use ").skip(1).filter_map(|rest| rest.split(';').next());
        imports.find_map(|import| {
            let (module, names) = import.split_once("::{").or_else(|| import.rsplit_once("::"))?;
            names.split([',', '}']).find(|name| [path, "*"].contains(&name.trim()))?;
            function_in(&module_file(file, module, read)?, path)
        })
    })
}

/// Returns the file of a module. The root of the crate is unknown, so the nearest file with the module's path is taken.
fn module_file(file: &File, module: &str, read: Reader) -> Option<File> {
    let parts: Vec<_> = module.split("::").skip_while(|part| ["crate", "super", "self"].contains(part)).collect();
    if parts.is_empty() {
        return None;
    }

    let path = parts.join("/");
    Path::new(&file.name).with_extension("").ancestors().find_map(|directory| {
        [format!("{path}.rs"), format!("{path}/mod.rs")].into_iter().find_map(|name| {
            let name = directory.join(name).to_str()?.to_owned();
            Some(File { text: read(&name)?, name })
        })
    })
}

fn function_in(file: &File, name: &str) -> Option<Quote> {
    let heads = [format!("fn {name}("), format!("fn {name}<")];
    let mut definitions =
        file.text.lines().enumerate().filter(|(_, line)| heads.iter().any(|head| line.contains(head)));
    let (index, _) = definitions.next()?;
    // With several functions of one name, the wrong one would mislead.
    if definitions.next().is_some() {
        return None;
    }
    Some(Quote { file: file.clone(), code: excerpt(&file.text, index)? })
}

/// Returns the line with this index and those that continue it, as its indentation shows.
fn excerpt(text: &str, mut start: usize) -> Option<String> {
    let lines: Vec<_> = text.lines().collect();
    // The name of a property may stand on a line of its own, as the first or second argument of a call.
    if lines.get(start)?.trim_start().starts_with('"') {
        start = (start.saturating_sub(2)..start).rfind(|&index| lines[index].ends_with('(')).unwrap_or(start);
    }

    let margin = indentation(lines[start]);
    let mut quoted = vec![&lines[start][margin..]];
    for line in lines[start + 1..].iter().filter(|line| !line.trim().is_empty()) {
        let is_closing = indentation(line) == margin && line[margin..].starts_with(['}', ')', ']', '{']);
        if indentation(line) <= margin && !is_closing {
            break;
        }
        if quoted.len() == MAX_LINES {
            quoted.push("…");
            break;
        }
        quoted.push(&line[margin..]);
    }
    Some(quoted.join("\n"))
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches([' ', '\t']).len()
}

const MAX_LINES: usize = 40;
const MAX_FUNCTIONS: usize = 4;
const MAX_LOCATIONS: usize = 4;
const MAX_TITLE: usize = 100;
const LINES_BEFORE: usize = 3;
const LINES_AFTER: usize = 2;

#[cfg(test)]
mod tests {
    use super::{File, at_locations, excerpt, with_functions};

    /// Quotes the first line of `src/model.rs`, beside a file `src/rules/safety.rs`.
    fn quote(text: &str) -> String {
        let rules = "pub fn safe(s: &S) -> bool {\n  held(s) > s.free\n}\nfn held<T>(s: &T) {}\nfn free() {}";
        let read = |name: &str| if name == "src/rules/safety.rs" { Some(rules.to_owned()) } else { None };
        with_functions(File { name: "src/model.rs".to_owned(), text: text.to_owned() }, 0, &read).unwrap()
    }

    #[test]
    fn a_function_follows_the_statement_that_names_it() {
        let text = "always(\"b\", a, Set::b)\nfn a(s: &S) -> bool {\n  s.a\n}\nfn b() {}";
        assert_eq!(quote(text), "always(\"b\", a, Set::b)\nfn a(s: &S) -> bool {\n  s.a\n}");
    }

    #[test]
    fn calls_are_followed_into_other_modules() {
        let functions =
            "// src/rules/safety.rs\npub fn safe(s: &S) -> bool {\n  held(s) > s.free\n}\nfn held<T>(s: &T) {}";
        for import in ["crate::rules::safety::{\n  S, safe,\n}", "super::rules::safety::safe", "rules::safety::*"] {
            assert_eq!(quote(&format!("always(safe)\nuse {import};")), format!("always(safe)\n{functions}"));
        }
        assert_eq!(quote("rules::safety::safe(s)"), format!("rules::safety::safe(s)\n{functions}"));
        assert_eq!(quote("always(safe)\nuse crate::rules::safety::S;"), "always(safe)");
    }

    #[test]
    fn the_number_of_functions_is_bounded() {
        let chain: Vec<_> = (0..9).map(|number| format!("fn f{number}() {{ f0(); f{}() }}", number + 1)).collect();
        assert_eq!(
            quote(&format!("always(f0)\n{}", chain.join("\n"))),
            format!("always(f0)\n{}", chain[..4].join("\n"))
        );
    }

    #[test]
    fn each_readable_location_in_rust_code_is_quoted_once() {
        let file = file!();
        let text =
            format!("  read: {file}:1:5\n({file}:1:9) {file}:3:1 {file}:0:1 {file}:99999:1 no.rs:1:1 Cargo.toml:1:1");
        let sections = at_locations(&text, Some((file, 3)));
        assert_eq!(sections.len(), 1);
        assert_eq!(sections[0].title, format!("read: {file}:1:5"));
        assert!(sections[0].text.starts_with(">    1  //! Quotes"), "{}", sections[0].text);
    }

    #[test]
    fn a_statement_ends_with_its_indentation() {
        let text = "vec![\n  always(\n    \"a\",\n\n    |s| s.a,\n  ),\n  always(\"b\", |s| s.b),\n]";
        assert_eq!(excerpt(text, 2).unwrap(), "always(\n  \"a\",\n  |s| s.a,\n),");
        assert_eq!(excerpt(text, 6).unwrap(), "always(\"b\", |s| s.b),");
        assert_eq!(excerpt(text, 8), None);
    }
}

//! Quotes the source code that states a rule, or that an explanation refers to.

use super::{Place, Section};
use std::path::Path;
use std::{env, fs};

/// Returns the statement that starts at a place, without its common indentation. The functions that it calls follow,
/// since a property often has its condition in one.
pub(super) fn statement(place: &Place) -> Option<String> {
    let file = File { name: place.file.clone(), text: read_source(&place.file)? };
    with_functions(file, place.line?.checked_sub(1)?, &read_source)
}

/// Returns the text of a file that the compiler has named.
pub fn read_source(file: &str) -> Option<String> {
    // The compiler names a file relative to its workspace, and Cargo runs a test in its package.
    let directory = env::current_dir().ok()?;
    directory.ancestors().find_map(|directory| fs::read_to_string(directory.join(file)).ok())
}

/// Returns the lines around each `FILE.rs:LINE:COLUMN` in a text, except the place that the page quotes already.
pub(super) fn at_locations(text: &str, stated: Option<&Place>) -> Vec<Section> {
    let mut seen = Vec::from_iter(stated.cloned());
    let mut sections = Vec::new();
    for line in text.lines().map(str::trim) {
        for place in line.split(|c: char| c.is_whitespace() || "()[]`'\",".contains(c)).filter_map(location) {
            if sections.len() < MAX_LOCATIONS
                && !seen.contains(&place)
                && let Some(text) = read_source(&place.file).and_then(|source| around(&source, place.line?))
            {
                // A short line says what has happened there, as in `write: thread 1 @ src/queue.rs:12:5`.
                let title = if line.len() <= MAX_TITLE { line.to_owned() } else { place.to_string() };
                sections.push(Section { title, text });
                seen.push(place);
            }
        }
    }
    sections
}

fn location(word: &str) -> Option<Place> {
    let (stem, numbers) = word.split_once(".rs:")?;
    let line = numbers.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?;
    Some(Place { file: format!("{stem}.rs"), line: Some(line) })
}

/// Returns the numbered lines around the one with this number, which is marked.
fn around(source: &str, marked: usize) -> Option<String> {
    let lines: Vec<_> = source.lines().collect();
    lines.get(marked.checked_sub(1)?)?;
    let first = marked.saturating_sub(LINES_BEFORE).max(1);
    let shown = &lines[first - 1..(marked + LINES_AFTER).min(lines.len())];
    let margin = shown.iter().filter(|line| !line.trim().is_empty()).map(|line| indentation(line)).min()?;

    let quoted = (first..).zip(shown).map(|(number, line)| {
        let sign = if number == marked { '>' } else { ' ' };
        format!("{sign} {number:>4}  {}", line.get(margin..).unwrap_or_default())
    });
    Some(quoted.collect::<Vec<_>>().join("\n"))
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
    use super::{File, Place, at_locations, excerpt, with_functions};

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
        let sections = at_locations(&text, Some(&Place { file: file.to_owned(), line: Some(3) }));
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

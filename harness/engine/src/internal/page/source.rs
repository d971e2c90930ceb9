//! Quotes the source code that states a rule.

use super::Place;
use std::{env, fs};

/// Returns the statement that starts at a place, without its common indentation. The functions of the same
/// file that it calls follow, since a property often has its condition in one.
pub(super) fn statement(place: &Place) -> Option<String> {
    with_functions(&read_source(&place.file)?, place.line?.checked_sub(1)?)
}

/// Returns the text of a file that the compiler has named.
pub fn read_source(file: &str) -> Option<String> {
    // The compiler names a file relative to its workspace, and Cargo runs a test in its package.
    let directory = env::current_dir().ok()?;
    directory.ancestors().find_map(|directory| fs::read_to_string(directory.join(file)).ok())
}

fn with_functions(text: &str, start: usize) -> Option<String> {
    let statement = excerpt(text, start)?;
    let mut parts = vec![statement.clone()];
    // Every second part is outside of quotes.
    let code = statement.split('"').step_by(2);
    for path in code.flat_map(|code| code.split(|c: char| !c.is_alphanumeric() && !"_:".contains(c))) {
        // A path such as `HashSet::new` names a function of another type, and so matches no line.
        let head = format!("fn {}(", path.trim_start_matches("Self::"));
        let mut definitions = text.lines().enumerate().filter(|(_, line)| line.contains(&head));
        // With several functions of one name, the wrong one would mislead.
        if let (Some((index, _)), None) = (definitions.next(), definitions.next())
            && let Some(function) = excerpt(text, index)
            && !function.contains(statement.lines().next()?)
            && !parts.contains(&function)
            && parts.len() <= MAX_FUNCTIONS
        {
            parts.push(function);
        }
    }
    Some(parts.join("\n"))
}

/// Returns the line with this index and those that continue it, as its indentation shows.
fn excerpt(text: &str, mut start: usize) -> Option<String> {
    let lines: Vec<_> = text.lines().collect();
    // The name of a property may stand on a line of its own, as the first or second argument of a call.
    if lines.get(start)?.trim_start().starts_with('"') {
        start = (start.saturating_sub(2)..start).rfind(|&index| lines[index].ends_with('(')).unwrap_or(start);
    }

    let indentation = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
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

const MAX_LINES: usize = 40;
const MAX_FUNCTIONS: usize = 2;

#[cfg(test)]
mod tests {
    use super::{excerpt, with_functions};

    #[test]
    fn a_function_follows_the_statement_that_names_it() {
        let text = "always(\"b\", a, Set::b)\nfn a(s: &S) -> bool {\n  s.a\n}\nfn b() {}";
        assert_eq!(with_functions(text, 0).unwrap(), "always(\"b\", a, Set::b)\nfn a(s: &S) -> bool {\n  s.a\n}");
    }

    #[test]
    fn a_statement_ends_with_its_indentation() {
        let text = "vec![\n  always(\n    \"a\",\n\n    |s| s.a,\n  ),\n  always(\"b\", |s| s.b),\n]";
        assert_eq!(excerpt(text, 2).unwrap(), "always(\n  \"a\",\n  |s| s.a,\n),");
        assert_eq!(excerpt(text, 6).unwrap(), "always(\"b\", |s| s.b),");
        assert_eq!(excerpt(text, 8), None);
    }
}

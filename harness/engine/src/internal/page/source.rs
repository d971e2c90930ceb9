//! Quotes the source code that states a rule.

use super::Place;
use std::{env, fs};

/// Returns the statement that starts at a place, without its common indentation.
pub(super) fn statement(place: &Place) -> Option<String> {
    // The compiler names a file relative to its workspace, and Cargo runs a test in its package.
    let directory = env::current_dir().ok()?;
    let text = directory.ancestors().find_map(|directory| fs::read_to_string(directory.join(&place.file)).ok())?;
    excerpt(&text, place.line?.checked_sub(1)?)
}

/// Returns the line with this index and those that continue it, as its indentation shows.
fn excerpt(text: &str, mut start: usize) -> Option<String> {
    let lines: Vec<_> = text.lines().collect();
    // The name of a property may stand on a line of its own, as the first argument of a call.
    if lines.get(start)?.trim_start().starts_with('"') && start > 0 && lines[start - 1].ends_with('(') {
        start -= 1;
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

#[cfg(test)]
mod tests {
    use super::excerpt;

    #[test]
    fn a_statement_ends_with_its_indentation() {
        let text = "vec![\n  always(\n    \"a\",\n\n    |s| s.a,\n  ),\n  always(\"b\", |s| s.b),\n]";
        assert_eq!(excerpt(text, 2).unwrap(), "always(\n  \"a\",\n  |s| s.a,\n),");
        assert_eq!(excerpt(text, 6).unwrap(), "always(\"b\", |s| s.b),");
        assert_eq!(excerpt(text, 8), None);
    }
}

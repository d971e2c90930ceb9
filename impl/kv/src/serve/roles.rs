//! `--roles`: reads a file whose lines have the form `NAME RIGHTS PREFIX...`, with the quotes and comments of a shell.

use proofmark_impl::kv::{Right, Roles};
use std::path::Path;

pub(super) fn read(path: &Path) -> Result<Roles, String> {
    let text = crate::files::read_text(path)?;
    parse(&text).map(Roles::new).map_err(|problem| format!("{}: {problem}", path.display()))
}

fn parse(text: &str) -> Result<Vec<(String, Right)>, String> {
    if text.len() > FILE_BYTES {
        return Err("the roles can have at most 1 MiB".to_owned());
    }
    let mut all = Vec::new();
    for (line, number) in text.lines().zip(1..) {
        all.extend(parse_line(line).map_err(|problem| format!("line {number}: {problem}"))?);
    }
    // A file that is being replaced can be empty for a moment.
    if all.is_empty() { Err(format!("the file has no roles; {FORM}")) } else { Ok(all) }
}

fn parse_line(line: &str) -> Result<Vec<(String, Right)>, String> {
    let words = shlex::split(line).ok_or("a quote is not closed, or the line ends with a backslash")?;
    let (name, rights, prefixes) = match &words[..] {
        [] => return Ok(Vec::new()),
        [_] => return Err(FORM.to_owned()),
        [name, rights, prefixes @ ..] => (name.to_ascii_lowercase(), rights.to_ascii_lowercase(), prefixes),
    };
    check_name(&name)?;
    let kinds: &[fn(_) -> Right] = match &rights[..] {
        "administer" if prefixes.is_empty() => return Ok(vec![(name, Right::Administer)]),
        "administer" => return Err("administer allows everything, so it takes no prefix".to_owned()),
        "read" => &[Right::Read],
        "write" => &[Right::Write],
        "read,write" | "write,read" => &[Right::Read, Right::Write],
        _ => {
            return Err(format!("the rights are `read`, `write`, `read,write` or `administer`, not {}", show(&rights)));
        }
    };
    if prefixes.is_empty() {
        return Err(format!("{rights} needs a prefix of keys; write '' for all keys"));
    }
    if let Some(pattern) = prefixes.iter().find(|prefix| prefix.ends_with('*')) {
        return Err(format!("{} is a prefix, not a pattern; leave out the *, or write '' for all keys", show(pattern)));
    }
    if let Some(right) = prefixes.iter().find(|word| ["read", "write"].contains(&&*word.to_ascii_lowercase())) {
        return Err(format!("{} is in the place of a prefix; write both rights as `read,write`", show(right)));
    }
    if let Some(sign) = prefixes.iter().find(|word| [";", "//", "--"].contains(&word.as_str())) {
        return Err(format!("{} is in the place of a prefix; a comment begins with #", show(sign)));
    }
    // In quotes, these characters are meant as they are.
    if !line.contains(['\'', '"', '\\'])
        && let Some(list) = prefixes.iter().find(|prefix| prefix.contains([',', '“', '”', '‘', '’']))
    {
        return Err(format!("separate prefixes by spaces, and use straight quotes, or quote {}", show(list)));
    }
    let rights = prefixes.iter().flat_map(|prefix| kinds.iter().map(|kind| kind(prefix.clone().into())));
    Ok(rights.map(|right| (name.clone(), right)).collect())
}

fn check_name(name: &str) -> Result<(), String> {
    if !(1..=253).contains(&name.len())
        || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
    {
        return Err(format!("{} is not a DNS name; {FORM}", show(name)));
    }
    if name.strip_prefix("node-").is_some_and(|id| id.parse::<u16>().is_ok_and(|number| number.to_string() == id)) {
        return Err(format!("{name} is the name of a node, which may always do everything; remove the line"));
    }
    Ok(())
}

fn show(word: &str) -> String {
    format!("`{}`", word.chars().take(60).collect::<String>().escape_debug())
}

const FORM: &str = "a line has the form NAME RIGHTS PREFIX..., such as `patroni read,write /service/`";
const FILE_BYTES: usize = 1 << 20;

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn lines_have_comments_quotes_and_any_letter_case() {
        let text = "# Roles\n\n  App\tRead,WRITE /A/ 'b #'  # why\nmonitor read ''\nops administer";
        let expected = [
            ("app", Right::Read("/A/".into())),
            ("app", Right::Write("/A/".into())),
            ("app", Right::Read("b #".into())),
            ("app", Right::Write("b #".into())),
            ("monitor", Right::Read("".into())),
            ("ops", Right::Administer),
        ];
        assert_eq!(parse(text).unwrap(), expected.map(|(name, right)| (name.to_owned(), right)));
    }

    #[test]
    fn a_mistake_is_named_with_its_line() {
        for (line, cause) in [
            ("app", "line 2: a line has the form"),
            ("app read", "line 2: read needs a prefix"),
            ("app read #/a", "needs a prefix"),
            ("app read, write /a", "not `read,`"),
            ("app read write /a", "in the place of a prefix"),
            ("app read /a/ ; only / own", "a comment begins with #"),
            ("app read /a/,/b/", "separate prefixes by spaces"),
            ("app read “/a/”", "straight quotes"),
            ("app admin", "not `admin`"),
            ("app administer /a", "takes no prefix"),
            ("app read /a/*", "not a pattern"),
            ("app read '/a", "not closed"),
            ("*.example read /a", "not a DNS name"),
            ("app: read /a", "not a DNS name"),
            ("Node-2 read /a", "name of a node"),
        ] {
            let problem = parse(&format!("ops administer\n{line}")).unwrap_err();
            assert!(problem.contains(cause), "{line}: {problem}");
        }
        assert!(parse("node-02 read /a").is_ok(), "no node has this name, so it needs a role");
        assert!(parse("# none\n").unwrap_err().contains("no roles"));
        assert!(parse(&"a read b\n".repeat(FILE_BYTES / 8)).unwrap_err().contains("at most 1 MiB"));
    }

    proptest! {
        #[test]
        fn any_text_gives_only_rights_that_it_names(text in "(app |read|write|administer|[ ,'\"#*\\\\\n\0é/]){0,12}") {
            let bare = text.replace(['\'', '"', '\\'], "");
            for (_, right) in parse(&text).unwrap_or_default() {
                let word = match right { Right::Read(_) => "read", Right::Write(_) => "write", _ => "administer" };
                prop_assert!(bare.contains(word));
            }
        }

        #[test]
        fn any_quoted_prefix_is_read_back(prefix in "[^\0\r\n*]{0,12}") {
            let line = format!("app write ''{}", shlex::try_quote(&prefix).unwrap());
            prop_assert_eq!(parse(&line), Ok(vec![("app".to_owned(), Right::Write(prefix.into()))]));
        }
    }
}

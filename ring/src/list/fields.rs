//! Splits a line into fields. Separators and `#` have no meaning inside double quotes.

/// Separators other than spaces, in the order in which a header is searched for them.
pub(super) const DELIMITERS: [char; 4] = ['\t', ';', '|', ','];

/// Removes a comment that starts with `#`, or with `//` at the start of a word.
pub(super) fn strip_comment(line: &str) -> &str {
    let code = split(line, |c| c == '#').next().unwrap_or(line);
    let starts_word = |at: &usize| code[..*at].chars().next_back().is_none_or(char::is_whitespace);
    code.match_indices("//").map(|(at, _)| at).find(starts_word).map_or(code, |at| &code[..at])
}

/// Returns the fields that are not empty, whatever separates them.
pub(super) fn words(line: &str) -> impl Iterator<Item = &str> {
    split(line, |c| c.is_whitespace() || DELIMITERS.contains(&c)).map(unquote).filter(|word| !word.is_empty())
}

/// Returns the fields between delimiters, including empty ones.
pub(super) fn cells(line: &str, delimiter: char) -> impl Iterator<Item = &str> {
    split(line, move |c| c == delimiter).map(unquote)
}

pub(super) fn is_number(field: &str) -> bool {
    !field.is_empty() && field.bytes().all(|byte| byte.is_ascii_digit())
}

pub(super) fn is_one_of(field: &str, names: &[&str]) -> bool {
    names.iter().any(|name| name.eq_ignore_ascii_case(field))
}

/// Returns the start of a field, quoted and escaped for a message.
pub(super) fn quote(field: &str) -> String {
    let end = field.floor_char_boundary(80);
    format!("{:?}{}", &field[..end], if end < field.len() { "..." } else { "" })
}

fn split(line: &str, is_separator: impl Fn(char) -> bool) -> impl Iterator<Item = &str> {
    let mut quoted = false;
    line.split(move |c| {
        quoted ^= c == '"';
        !quoted && is_separator(c)
    })
}

fn unquote(field: &str) -> &str {
    field.trim_matches(|c: char| c.is_whitespace() || c == '"' || c == '\'')
}

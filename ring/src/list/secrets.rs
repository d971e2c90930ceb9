//! Keeps credentials out of messages.

/// Replaces with `***` all that may be a credential: the user and password before a host, the query of a URL, and the
/// value of a setting such as `password`. It hides too much rather than too little.
pub(super) fn hide(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(end) = text.rfind('@') {
        let start = text[..end].find("://").map_or(0, |at| at + "://".len());
        text.replace_range(start..end, "***");
    } else if let Some(url) = text.find("://") {
        // A separator in the password may have cut the URL off before its `@`.
        let authority = url + "://".len();
        let rest = text[authority..].split(char::is_whitespace).next().unwrap_or_default();
        let is_port = |rest: &str| rest.split('/').next().is_some_and(|port| port.parse::<u16>().is_ok());
        if let Some((user, _)) = rest.split_once(':').filter(|(user, rest)| !user.starts_with('[') && !is_port(rest)) {
            text.replace_range(authority + user.len() + 1.., "***");
        }
    }
    let query = text.find("://").and_then(|url| Some(url + text[url..].find('?')? + 1));
    if let Some(start) = query.into_iter().chain(secret_value(&text)).min() {
        text.replace_range(start.., "***");
    }
    text
}

/// Hides all that a message quotes, for lines in which any field may be a part of a password.
pub(super) fn hide_quotes(message: &str) -> String {
    match (message.find('"'), message.rfind('"')) {
        (Some(start), Some(end)) => format!("{}***{}", &message[..=start], &message[end..]),
        _ => message.to_owned(),
    }
}

/// Returns whether the title of a column names a secret.
pub(super) fn is_title(title: &str) -> bool {
    let parts = ["passw", "passphrase", "pwd", "secret", "token", "credential"];
    let is_secret = |word: &str| {
        parts.iter().any(|part| word.contains(part))
            || ["pass", "requirepass", "pw", "auth", "key", "apikey", "accesskey", "authkey"].contains(&word)
    };
    title.to_ascii_lowercase().split(|c: char| !c.is_alphabetic()).any(is_secret)
}

/// Returns where the value of the first secret setting starts.
fn secret_value(text: &str) -> Option<usize> {
    let lower = text.to_ascii_lowercase();
    let value = |name: &&str| {
        lower.match_indices(name).take(MAX_MENTIONS).find_map(|(at, _)| {
            let rest = lower[at..].trim_start_matches(|c: char| c.is_alphanumeric() || "_-\"'".contains(c));
            let value = rest.strip_prefix(['=', ':', ' ', '\t'])?;
            // A host such as `auth-1:6379` is not a setting.
            let is_port = rest.starts_with(':') && value.starts_with(|c: char| c.is_ascii_digit());
            (!is_port).then_some(lower.len() - value.len())
        })
    };
    ["pass", "pwd", "secret", "token", "auth", "key"].iter().filter_map(value).min()
}

/// Bounds the time that a long word takes.
const MAX_MENTIONS: usize = 16;

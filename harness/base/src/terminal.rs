//! Users' text in the output of a test.

/// Makes a model's text safe for one line: escapes control characters and GitHub's workflow commands.
pub fn plain(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    if text.trim_start().starts_with("::") {
        shown.push('\\');
    }
    for c in text.chars() {
        // Marks that change the direction of what follows are no control characters, and deceive as well.
        if c.is_control() || matches!(c, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}') {
            shown.extend(c.escape_default());
        } else {
            shown.push(c);
        }
    }
    shown.replace("##[", "#\\#[")
}

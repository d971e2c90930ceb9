//! Decides from two `Debug` texts whether shrinking may turn one value into the other.
//!
//! Strategies shrink by deleting elements, and by moving numbers towards zero and characters towards low ones. A wrong
//! guess only makes a search longer.

use crate::internal::link::kinds::is_in_word;

/// A part of a text that is no punctuation.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Token<'a> {
    Word(&'a str),
    Number {
        is_negative: bool,
        magnitude: u128,
    },
    /// A character of a string, or a lone one.
    Character(char),
}

pub(super) fn tokens(mut text: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut quote = None;
    let mut previous = ' ';
    while let Some(first) = text.chars().next() {
        let mut length = first.len_utf8();
        if quote == Some(first) && previous != '\\' {
            quote = None;
        } else if quote.is_some() {
            tokens.push(Token::Character(first));
        } else if matches!(first, '"' | '\'') {
            quote = Some(first);
        } else if is_in_word(first) {
            length = text.find(|c| !is_in_word(c)).unwrap_or(text.len());
            tokens.push(match text[..length].parse() {
                Ok(magnitude) => Token::Number { is_negative: previous == '-', magnitude },
                Err(_) => Token::Word(&text[..length]),
            });
        }
        previous = first;
        text = &text[length..];
    }
    tokens
}

/// Returns whether each token of the small value has one in the large value that may shrink to it, in the same order.
pub(super) fn covers(large: &[Token<'_>], small: &[Token<'_>]) -> bool {
    let mut rest = large.iter();
    small.iter().all(|&wanted| rest.any(|&token| may_shrink(token, wanted)))
}

fn may_shrink(from: Token<'_>, to: Token<'_>) -> bool {
    match (from, to) {
        (Token::Number { is_negative, magnitude }, Token::Number { is_negative: to_negative, magnitude: lower }) => {
            lower == 0 || (is_negative == to_negative && lower <= magnitude)
        }
        (Token::Character(from), Token::Character(to)) => to <= from,
        (Token::Word("true"), Token::Word("false")) => true,
        _ => from == to,
    }
}

#[cfg(test)]
mod tests {
    use super::{covers, tokens};

    #[test]
    fn a_value_covers_those_that_it_may_shrink_to() {
        for (large, small, expected) in [
            ("Put(17, -9)", "Put(4, -9)", true),
            ("Put(17, -9)", "Put(4, 9)", false),
            ("Put(17, -9)", "Put(18, 0)", false),
            ("Put(17)", "Get(17)", false),
            ("Batch([1, 8, 2, 5], true)", "Batch([7, 3], false)", true),
            ("Batch([8], false)", "Batch([7, 3], false)", false),
            (r#"Get("x\"y z")"#, r#"Get("bc")"#, true),
            (r#"Get("a")"#, r#"Get("b")"#, false),
        ] {
            assert_eq!(covers(&tokens(large), &tokens(small)), expected, "{large} and {small}");
        }
    }
}

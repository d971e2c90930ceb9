//! Decides from two `Debug` texts whether shrinking may turn one value into the other.
//!
//! Strategies shrink by deleting elements, and by moving numbers towards zero and characters towards low ones. A wrong
//! guess only makes a search longer.

use proofmark_check::internal::debug_tokens::{self, Kind, SingleQuotes};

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

pub(super) fn tokens(text: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    for token in debug_tokens::tokens(text, SingleQuotes::String) {
        match token.kind {
            Kind::Quoted => tokens.extend(token.text[1..token.text.len() - 1].chars().map(Token::Character)),
            Kind::Number if let Ok(magnitude) = token.text.parse() => {
                tokens.push(Token::Number { is_negative: text[..token.start].ends_with('-'), magnitude });
            }
            Kind::Name | Kind::Number => tokens.push(Token::Word(token.text)),
            _ => {}
        }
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
            (r#"Put("\\", 10)"#, r#"Put("\\", 9)"#, true),
            (r#"Get("a")"#, r#"Get("b")"#, false),
        ] {
            assert_eq!(covers(&tokens(large), &tokens(small)), expected, "{large} and {small}");
        }
    }
}

//! Splits `Debug` text into tokens. Code that must know where a string or a bracket ends reads the text through this.
//!
//! A hand-written `Debug` can write anything, so no text is an error. Each character belongs to exactly one token,
//! brackets need not match, and the time is linear in the length of the text. Nothing is allocated.
//!
//! This module is in the checker because users optimise that crate, and a search may read the text of each state.

/// Returns the tokens of a text.
pub fn tokens(text: &str, single_quotes: SingleQuotes) -> Tokens<'_> {
    Tokens { text, quotes: Quotes::new(single_quotes), at: 0, depth: 0 }
}

/// Returns only those tokens that are brackets or commas, each as its offset and its byte. This is much faster than a
/// filter, since it reads no words.
#[inline]
pub(crate) fn brackets_and_commas(text: &str, single_quotes: SingleQuotes) -> impl Iterator<Item = (usize, u8)> {
    let text = text.as_bytes();
    let mut quotes = Quotes::new(single_quotes);
    let mut at = 0;
    std::iter::from_fn(move || {
        while at < text.len() {
            let byte = text[at];
            if !IS_MARK[byte as usize] {
                at += 1;
            } else if byte == b'"' || byte == b'\'' {
                at += quotes.read(&text[at..]).1;
            } else {
                at += 1;
                return Some((at - 1, byte));
            }
        }
        None
    })
}

/// The meaning of a single quote. The choice makes no difference for strings and characters as Rust writes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SingleQuotes {
    /// They enclose one character. Any other is an apostrophe, as in `Bob's` or `PhantomData<Key<'_>>`, and cannot hide
    /// the brackets and commas that follow it.
    Character,
    /// They enclose any text, as in a hand-written `Put('a key')`.
    String,
}

/// A piece of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Token<'a> {
    /// Its kind.
    pub kind: Kind,
    /// Its characters, with any quotes and escapes. There is at least one.
    pub text: &'a str,
    /// The offset of its first byte.
    pub start: usize,
    /// Number of open brackets around it. A bracket is not around itself.
    pub depth: usize,
}

impl Token<'_> {
    /// Returns the offset of the byte that follows it.
    pub fn end(&self) -> usize {
        self.start + self.text.len()
    }
}

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A string or a character, with its quotes.
    Quoted,
    /// A quote that would begin a string, but has no partner.
    UnclosedQuote,
    /// `(`, `[` or `{`.
    Open,
    /// `)`, `]` or `}`.
    Close,
    /// `,`.
    Comma,
    /// `:`.
    Colon,
    /// A word that consists of ASCII digits. A sign or a decimal point is a token of its own.
    Number,
    /// Any other word.
    Name,
    /// Any other character, such as a space.
    Other,
}

/// The iterator of [`tokens`].
pub struct Tokens<'a> {
    text: &'a str,
    quotes: Quotes,
    /// The offset of the next token. It is at a character boundary.
    at: usize,
    /// Number of open brackets.
    depth: usize,
}

impl<'a> Iterator for Tokens<'a> {
    type Item = Token<'a>;

    fn next(&mut self) -> Option<Token<'a>> {
        let rest = &self.text[self.at..];
        let (kind, length) = match rest.chars().next()? {
            '"' | '\'' => self.quotes.read(rest.as_bytes()),
            '(' | '[' | '{' => (Kind::Open, 1),
            ')' | ']' | '}' => (Kind::Close, 1),
            ',' => (Kind::Comma, 1),
            ':' => (Kind::Colon, 1),
            first if is_in_word(first) => {
                let word = &rest[..rest.find(|next| !is_in_word(next)).unwrap_or(rest.len())];
                let is_number = word.bytes().all(|byte| byte.is_ascii_digit());
                (if is_number { Kind::Number } else { Kind::Name }, word.len())
            }
            other => (Kind::Other, other.len_utf8()),
        };

        if kind == Kind::Close {
            self.depth = self.depth.saturating_sub(1);
        }
        let token = Token { kind, text: &rest[..length], start: self.at, depth: self.depth };
        if kind == Kind::Open {
            self.depth += 1;
        }
        self.at += length;
        Some(token)
    }
}

/// Finds the ends of the strings and characters of one text, from left to right.
struct Quotes {
    single: SingleQuotes,
    /// Whether a double quote, and a single one, has had no partner. All later ones are then escaped and have none
    /// either, so a search for each would take quadratic time in vain.
    has_unclosed: [bool; 2],
}

impl Quotes {
    #[inline]
    fn new(single: SingleQuotes) -> Self {
        Self { single, has_unclosed: [false; 2] }
    }

    /// Returns the kind and the length of the first token of the rest of the text, which starts with a quote.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "a call slows the digest of a text with many strings by a tenth")]
    fn read(&mut self, rest: &[u8]) -> (Kind, usize) {
        let has_unclosed = match (rest[0], self.single) {
            (b'"', _) => &mut self.has_unclosed[0],
            (_, SingleQuotes::String) => &mut self.has_unclosed[1],
            (_, SingleQuotes::Character) => {
                return match character_length(rest) {
                    Some(length) => (Kind::Quoted, length),
                    None => (Kind::Other, 1),
                };
            }
        };
        if !*has_unclosed && let Some(length) = string_length(rest) {
            return (Kind::Quoted, length);
        }
        *has_unclosed = true;
        (Kind::UnclosedQuote, 1)
    }
}

/// Returns whether a character can be part of a name or a number.
#[inline]
pub fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// Returns the length of the string at the start of a text, with its quotes, or `None` if it does not end.
#[inline]
fn string_length(text: &[u8]) -> Option<usize> {
    let mut at = 1;
    while at < text.len() {
        if text[at] == text[0] {
            return Some(at + 1);
        }
        at += if text[at] == b'\\' { 2 } else { 1 };
    }
    None
}

/// Returns the length of the character at the start of a text, such as `'a'`, `'\''` or `'\u{7f}'`, if there is one.
#[inline]
fn character_length(text: &[u8]) -> Option<usize> {
    let after = match text {
        [_, b'\\', b'u', b'{', code @ ..] => {
            let digits = code.iter().take_while(|digit| digit.is_ascii_hexdigit()).count();
            code[digits..].strip_prefix(b"}")?
        }
        [_, b'\\', _, after @ ..] | [_, 0..0x80, after @ ..] => after,
        // In UTF-8, the first of several bytes has a leading one for each of them.
        [_, first, ..] => &text[1 + first.leading_ones() as usize..],
        _ => return None,
    };
    if let [b'\'', ..] = after { Some(text.len() - after.len() + 1) } else { None }
}

/// Whether a byte is a bracket, a comma or a quote. Most are not, and a table finds that out faster than a `match`.
static IS_MARK: [bool; 256] = {
    let mut table = [false; 256];
    let mut marks = b"()[]{},\"'".as_slice();
    while let [mark, rest @ ..] = marks {
        table[*mark as usize] = true;
        marks = rest;
    }
    table
};

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const MODES: [SingleQuotes; 2] = [SingleQuotes::Character, SingleQuotes::String];

    fn texts_of(kind: Kind, text: &str, mode: SingleQuotes) -> Vec<&str> {
        tokens(text, mode).filter(|token| token.kind == kind).map(|token| token.text).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2_000))]

        #[test]
        fn any_text_is_split_without_loss(text in r#"([\[\]{}(),:'"\\ _a7é€-]|\\u\{7|'.'){0,16}"#) {
            for mode in MODES {
                let mut joined = String::new();
                for token in tokens(&text, mode) {
                    prop_assert!(!token.text.is_empty());
                    prop_assert_eq!(token.start, joined.len());
                    joined.push_str(token.text);
                }
                prop_assert_eq!(&joined, &text);

                let kinds = [Kind::Open, Kind::Close, Kind::Comma];
                let selected = tokens(&text, mode).filter(|token| kinds.contains(&token.kind));
                let selected: Vec<_> = selected.map(|token| (token.start, token.text.as_bytes()[0])).collect();
                prop_assert_eq!(brackets_and_commas(&text, mode).collect::<Vec<_>>(), selected);
            }
        }

        #[test]
        fn each_string_and_character_is_one_token(
            string in r#"[\[\]{}(),'"\\\n\x7f aé]{0,6}"#,
            character in prop_oneof![any::<char>(), prop::sample::select(vec!['\'', '"', '\\', '{', ',', '\u{7f}'])],
            number: u64,
        ) {
            let text = format!("{:?}", (character, &string, Some([character]), number));
            let (string, character, number) = (format!("{string:?}"), format!("{character:?}"), number.to_string());
            let expected = [
                (Kind::Open, "(", 0),
                (Kind::Quoted, &character, 1),
                (Kind::Quoted, &string, 1),
                (Kind::Name, "Some", 1),
                (Kind::Open, "(", 1),
                (Kind::Open, "[", 2),
                (Kind::Quoted, &character, 3),
                (Kind::Close, "]", 2),
                (Kind::Close, ")", 1),
                (Kind::Number, &number, 1),
                (Kind::Close, ")", 0),
            ];
            for mode in MODES {
                let found = tokens(&text, mode).filter(|token| !matches!(token.text, "," | " "));
                let found: Vec<_> = found.map(|token| (token.kind, token.text, token.depth)).collect();
                prop_assert_eq!(found, expected);
            }
        }
    }

    #[test]
    fn the_mode_decides_what_single_quotes_enclose() {
        let text = "Bob's (Ann's) 'x' 'y";
        assert_eq!(texts_of(Kind::Quoted, text, SingleQuotes::Character), ["'x'"]);
        assert_eq!(texts_of(Kind::UnclosedQuote, text, SingleQuotes::Character), [""; 0]);
        assert_eq!(texts_of(Kind::Quoted, text, SingleQuotes::String), ["'s (Ann'", "'x'"]);
        assert_eq!(texts_of(Kind::UnclosedQuote, text, SingleQuotes::String), ["'"]);
    }

    /// In quadratic time, this would take minutes.
    #[test]
    fn escaped_quotes_outside_a_string_are_read_in_linear_time() {
        let text = r#"\"\'"#.repeat(1 << 18);
        assert_eq!(texts_of(Kind::UnclosedQuote, &text, SingleQuotes::String).len(), 1 << 19);
    }
}

//! The kinds of an action. Unless the model names them, they are read from the action's `Debug` text.
//!
//! An action has one outer kind, and a *nested* kind for each variant or struct inside it. `Client(0, Put(Some(1)))` has
//! the outer kind `Client`, and the nested kinds `Client Put` and `Client Put Some`.

use proofmark_check::internal::debug_tokens::{self, SingleQuotes, is_in_word};
use proofmark_check::{AnyAction, AnyModel};
use proofmark_vocabulary::Describe;
use std::fmt::{self, Debug, Write as _};
use std::sync::Arc;

/// A kind of action.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct Kind {
    pub(super) name: Arc<str>,
    pub(super) is_nested: bool,
    /// Whether the model lists such an action that is neither excluded nor internal.
    pub(super) is_required: bool,
    /// Whether the model has a transition of this kind.
    pub(super) is_enabled: bool,
    pub(super) has_excluded: bool,
    /// Whether such a transition changes the state, and whether an internal one does.
    pub(super) has_change: bool,
    pub(super) has_internal_change: bool,
}

impl Kind {
    /// Returns whether this kind is nested in another.
    pub(super) fn is_within(&self, other: &Self) -> bool {
        self.is_nested && self.name.strip_prefix(&*other.name).is_some_and(|rest| rest.starts_with(' '))
    }
}

/// The names of the outer kinds that a walk has drawn, by number.
#[derive(Default)]
pub(super) struct KindNames(Vec<String>);

impl KindNames {
    pub(super) fn get(&self, number: usize) -> &str {
        &self.0[number]
    }

    /// Returns the number of a name, after adding it if it is new. Names beyond [`MAX_KINDS`] share the last number.
    pub(super) fn insert(&mut self, name: String) -> usize {
        self.0.iter().position(|known| *known == name).unwrap_or_else(|| {
            self.0.truncate(MAX_KINDS - 1);
            self.0.push(name);
            self.0.len() - 1
        })
    }

    /// Returns the kind of an action whose text starts with a known name, without writing the rest of the text. The
    /// model must not name its kinds itself.
    pub(super) fn recognise(&self, action: &dyn Debug) -> Option<usize> {
        let mut first_word = FirstWord { names: &self.0, found: None };
        let _ = write!(first_word, "{action:?}");
        // The kind of a delivery also depends on its message.
        first_word.found.filter(|&number| !self.0[number].starts_with("Deliver"))
    }
}

/// A writer that looks for its first word among some names, and then fails, so that nothing more is written.
struct FirstWord<'a> {
    names: &'a [String],
    /// The name with which the text starts.
    found: Option<usize>,
}

impl fmt::Write for FirstWord<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if self.found.is_some() {
            if text.starts_with(is_in_word) {
                self.found = None;
            }
            return if text.is_empty() { Ok(()) } else { Err(fmt::Error) };
        }

        for (number, name) in self.names.iter().enumerate() {
            let Some(rest) = text.strip_prefix(name.as_str()) else { continue };
            if rest.is_empty() {
                // The word may go on in the next part of the text.
                self.found = Some(number);
                return Ok(());
            }
            if !rest.starts_with(is_in_word) {
                self.found = Some(number);
                break;
            }
        }
        Err(fmt::Error)
    }
}

/// Returns the name of an action's outer kind.
pub(super) fn kind_name(model: &AnyModel, action: &AnyAction) -> String {
    if let Some(&kind) = model.action_kinds().get(model.action_kind(action)) {
        return kind.to_owned();
    }
    let text = format!("{action:?}");
    let (prefix, text) = split_delivery(&text);
    [prefix, outer_name(text)].concat()
}

/// Returns the names of an action's outer kind and of its nested kinds.
pub(super) fn kind_names(model: &AnyModel, action: &AnyAction) -> (String, Vec<String>) {
    match model.action_kinds().get(model.action_kind(action)) {
        Some(&kind) => (kind.to_owned(), Vec::new()),
        None => names_in(&format!("{action:?}")),
    }
}

fn names_in(text: &str) -> (String, Vec<String>) {
    let (prefix, text) = split_delivery(text);
    let outer = outer_name(text);
    let nested = paths(text).into_iter().filter(|path| path != outer);
    (format!("{prefix}{outer}"), nested.map(|path| format!("{prefix}{path}")).collect())
}

/// Returns the prefix of an action's kinds, and the text that has their names. The delivery of a message to an actor
/// has the message's name too.
fn split_delivery(text: &str) -> (&str, &str) {
    match text.strip_prefix("Deliver { src: ").and_then(|rest| rest.split_once("msg: ")) {
        Some((_, message)) if first_name(message).is_some() => ("Deliver ", message),
        _ => ("", text),
    }
}

fn outer_name(text: &str) -> &str {
    first_name(text).unwrap_or("action")
}

fn first_name(text: &str) -> Option<&str> {
    text.split(|c| !is_in_word(c)).find(|word| word.starts_with(char::is_alphabetic))
}

/// Returns each name of a variant or struct in a text, after the names of those around it. The list is sorted.
fn paths(text: &str) -> Vec<String> {
    let mut paths = Vec::new();
    // The name before each open bracket, and the name that the next bracket would get.
    let mut open: Vec<Option<&str>> = Vec::new();
    let mut last = None;
    for token in debug_tokens::tokens(text, SingleQuotes::String) {
        match token.text {
            " " => {}
            "(" | "[" | "{" => open.push(last.take()),
            ")" | "]" | "}" => {
                open.pop();
                last = None;
            }
            name if is_name(name) => {
                paths.push(open.iter().flatten().copied().chain([name]).collect::<Vec<_>>().join(" "));
                last = Some(name);
            }
            _ => last = None,
        }
    }
    paths.sort_unstable();
    paths.dedup();
    paths
}

/// Returns whether a word names a kind. Variants such as `A` and `N1` stand for values, as numbers do.
fn is_name(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && word.contains(char::is_lowercase) && word != "NaN"
}

/// Number of kinds beyond which no nested one is added. A hand-written `Debug` can show endless names.
pub(super) const MAX_KINDS: usize = 256;

#[cfg(test)]
mod tests {
    use super::{KindNames, names_in};
    use std::fmt;

    #[test]
    fn only_a_whole_first_word_is_recognised() {
        let mut names = KindNames::default();
        for name in ["Push", "PushAll", "Deliver"] {
            names.insert(name.to_owned());
        }
        for (parts, expected) in [
            (&["Push"][..], Some("Push")),
            (&["Push", "(", "1)"], Some("Push")),
            (&["PushAll([])"], Some("PushAll")),
            (&["Push", "", "ed"], None),
            (&["Pushé"], None),
            (&["(", "Push"], None),
            (&["Deliver", " { "], None),
        ] {
            let text = fmt::from_fn(|f| parts.iter().try_for_each(|part| f.write_str(part)));
            assert_eq!(names.recognise(&text).map(|number| names.get(number)), expected, "{parts:?}");
        }
    }

    #[test]
    fn variants_are_kinds_and_values_are_not() {
        for (text, outer, nested) in [
            ("7", "action", &[][..]),
            ("Put(A, N1, NaN, true)", "Put", &[]),
            (r#"Put("Key \" (Name", '(', '\'', Forced)"#, "Put", &["Put Forced"]),
            ("Say('Hello (World', Loudly)", "Say", &["Say Loudly"]),
            ("Request { node: 0, op: Put(Some(1)) }", "Request", &["Request Put", "Request Put Some"]),
            ("Batch([Put(1), Löschen, Put(2)])", "Batch", &["Batch Löschen", "Batch Put"]),
            ("(Node(0), Accept)", "Node", &["Accept"]),
            ("Deliver { src: Id(0), dst: Id(1), msg: Peer(Vote) }", "Deliver Peer", &["Deliver Peer Vote"]),
            ("a node's turn))", "a", &[]),
        ] {
            let (found_outer, found_nested) = names_in(text);
            assert_eq!(found_outer, outer);
            assert_eq!(found_nested, nested, "{text}");
        }
    }
}

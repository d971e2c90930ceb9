//! The name of an action, taken from its text.

/// Returns the text up to the first space or bracket: the variant's name, if `Debug` has written an enum.
pub(crate) fn variant_of(action: &str) -> &str {
    action.split(['(', '{', ' ']).next().unwrap_or(action)
}

/// Returns the name of an action without its arguments, if it has the form `Complete(0, 2)`. A sentence stays whole.
pub(crate) fn kind_of(action: &str) -> &str {
    let name = variant_of(action);
    let is_identifier = name.chars().all(|next| next.is_alphanumeric() || next == '_');
    let has_arguments = ["(", "{", " {"].iter().any(|opening| action[name.len()..].starts_with(opening));
    if is_identifier && has_arguments { name } else { action }
}

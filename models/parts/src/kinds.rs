//! The kinds of a model's actions, by which coverage is counted.

/// Implements `action_kinds` and `action_kind` of `Describe`, from one list of the kinds in their order.
///
/// ```text
/// kinds! { Action: Prepare, Commit, TMCrash = Action::Crash(COORDINATOR), RMCrash = Action::Crash(_) }
/// ```
///
/// A kind is the variant of its name, unless a pattern follows it. The patterns are the arms of one `match`, so the
/// compiler notices an action without a kind. `Step in 1:` finds the variants in a field of the action.
#[doc(hidden)]
#[macro_export]
macro_rules! kinds {
    ($variants:ident $(in $field:tt)?: $($kind:ident $(= $pattern:pat)?),+ $(,)?) => {
        fn action_kinds(&self) -> &'static [&'static str] {
            &[$(stringify!($kind)),+]
        }

        fn action_kind(&self, action: &Self::Action) -> usize {
            enum Index { $($kind),+ }
            match (*action)$(.$field)? {
                $($crate::kinds!(@pattern $variants $kind $($pattern)?) => Index::$kind as usize,)+
            }
        }
    };
    (@pattern $variants:ident $kind:ident) => { $variants::$kind { .. } };
    (@pattern $variants:ident $kind:ident $pattern:pat) => { $pattern };
}

/// Returns the kinds in the rows whose condition holds, for `Describe::switched_off`.
#[doc(hidden)]
pub fn off_if(rows: &[(bool, &[&'static str])]) -> Vec<&'static str> {
    rows.iter().filter(|(is_off, _)| *is_off).flat_map(|(_, kinds)| *kinds).copied().collect()
}

//! Applies the values that a user has set to the constants of a bound.

use proofmark_input::names::InputError;
use proofmark_vocabulary::{Constant, ConstantError, Constants, Value};

/// Returns the constants of a bound with the changes in `set`.
///
/// # Errors
/// If the model has no constant of a name, with a list of those that it has, or if a value is outside its domain.
pub fn choose_constants(
    model: &str,
    declared: &[Constant],
    start: &[(&'static str, Value)],
    set: &[(String, String)],
) -> Result<Constants, InputError> {
    let names: Vec<_> = declared.iter().map(|constant| constant.name).collect();
    if let Some((unknown, _)) = set.iter().find(|(name, _)| !names.contains(&name.as_str())) {
        let lines: Vec<_> = declared.iter().map(ToString::to_string).collect();
        return Err(InputError::unknown_with_list(&format!("constant of {model}"), unknown, &names, &lines));
    }

    let set = set.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    Constants::choose(declared, start, set).map_err(|refused| input_error(model, &refused))
}

/// Returns the error for constants that a model has refused.
pub fn input_error(model: &str, refused: &ConstantError) -> InputError {
    InputError::new(format!("{model}: {}", refused.problem())).with(refused.details().to_vec())
}

//! Parts for the other crates of proofmark. They are not public API.

pub mod driver;

pub use proofmark_row::internal::Story;

/// Returns the scripted stories of a model.
pub fn stories<'a>(registry: &'a crate::Registry, model: &str) -> Vec<&'a Story> {
    registry.stories.iter().filter(|story| story.model().is_ok_and(|name| name == model)).collect()
}

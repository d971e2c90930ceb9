//! Numbers and states as text.

pub mod state_text;
pub mod text;

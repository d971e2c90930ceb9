//! Numbers and states as text, and the tokenizer of `Debug` text.

pub mod debug_tokens;
pub mod state_text;

pub use proofmark_base::text;

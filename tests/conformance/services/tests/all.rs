//! Tests of the mappings that their links do not cover.

mod lock_service;
mod monitors;

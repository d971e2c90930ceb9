//! Correct locks, condition variables, semaphores and channels pass with the default settings.

mod of_parking_lot;
mod of_std;
mod of_tokio;

//! Values that take long to free, such as a compacted log or a replaced state machine.
//!
//! A core starts no threads, and the time at which memory is freed is no part of its state. So a core only marks such
//! values, and a driver may collect them to free them on another thread.

use std::cell::RefCell;

type Garbage = Vec<Box<dyn Send>>;

/// Drops a value now, unless a driver is collecting such values.
pub fn discard(value: impl Send + 'static) {
    let mut value = Some(value);
    // A thread that is ending has no collector.
    let _ = COLLECTED.try_with(|collected| {
        if let Some(garbage) = &mut *collected.borrow_mut() {
            garbage.push(Box::new(value.take()));
        }
    });
}

/// Runs a step, and returns its result with the values that it has discarded.
pub fn collect<T>(step: impl FnOnce() -> T) -> (T, Garbage) {
    /// Ends the collection also if the step panics.
    struct Collecting;

    impl Drop for Collecting {
        fn drop(&mut self) {
            COLLECTED.take();
        }
    }

    COLLECTED.set(Some(Vec::new()));
    let _collecting = Collecting;
    (step(), COLLECTED.take().unwrap_or_default())
}

thread_local! {
    static COLLECTED: RefCell<Option<Garbage>> = const { RefCell::new(None) };
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    #[test]
    fn a_value_outlives_its_step_only_if_it_is_collected() {
        let shared = Arc::new(());
        let ((), garbage) = collect(|| discard(shared.clone()));
        assert_eq!(Arc::strong_count(&shared), 2);
        drop(garbage);
        discard(shared.clone());
        assert_eq!(Arc::strong_count(&shared), 1);
    }
}

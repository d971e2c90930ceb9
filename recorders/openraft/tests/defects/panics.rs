//! Captures panics. openraft reports only that a node has panicked, not where or why.

use std::cell::RefCell;
use std::panic;
use std::sync::Once;

/// Captures the next panic on this thread.
pub(super) fn watch() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let file = info.location().map_or("", panic::Location::file).replace('\\', "/");
            let file = file.rsplit("/src/").next().unwrap_or_default();
            let message = info.payload_as_str().unwrap_or_default();
            FIRST.with_borrow_mut(|first| _ = first.get_or_insert_with(|| format!("{file}: {message}")));
            previous(info);
        }));
    });
    FIRST.take();
}

/// Returns the file and the message of the first panic since [`watch`].
pub(super) fn first() -> Option<String> {
    FIRST.take()
}

thread_local! {
    static FIRST: RefCell<Option<String>> = const { RefCell::new(None) };
}

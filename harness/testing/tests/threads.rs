//! The page of a failure of `Threads`. The other tests are in `harness/threads`.

use crate::nodes::files::page_of;
use loom::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use proofmark_engine::internal::page::{MARKUP, keep_for_browser};
use proofmark_test_support::reports::failure;
use proofmark_testing::threads::Threads;
use serde_json::json;

#[test]
fn a_page_of_threads_for_the_browser() {
    let test = || {
        Threads::loom(|| AtomicUsize::new(0))
            .operation("take", |next, _| {
                let ticket = next.fetch_add(0, SeqCst);
                next.swap(ticket + 1, SeqCst);
                (ticket, MARKUP)
            })
            .max_calls(2)
            .assert_ok()
    };
    let report = failure(test);
    keep_for_browser(&report, env!("CARGO_TARGET_TMPDIR"), "threads");

    let page = page_of(&report);
    assert_eq!(page["rule"], "The object is not linearizable: no order of the calls explains their results");
    assert_eq!(page["lanes"], json!(["thread 1", "thread 2"]));

    let wrong = &page["steps"][usize::try_from(page["failing"].as_u64().unwrap()).unwrap()];
    assert_eq!(wrong["action"], format!("take → (0, {MARKUP:?})"));
    assert_eq!(wrong["mark"], format!("on one thread it returns (1, {MARKUP:?})"));

    // The call that is interrupted has a bar from its start to its end.
    let steps = page["steps"].as_array().unwrap();
    let end = steps.iter().find(|step| !step["invokedAt"].is_null()).unwrap();
    let start = &steps[usize::try_from(end["invokedAt"].as_u64().unwrap()).unwrap()];
    assert_eq!(start["action"], "take starts");
    assert_eq!(start["scene"]["process"], end["scene"]["process"]);
}

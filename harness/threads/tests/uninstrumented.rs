//! The scheduler in an ordinary build. Its feature redirects functions of the C library, so this is a program of its own.

use proofmark_threads::Threads;
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::Mutex;

#[test]
fn a_correct_object_cannot_run_and_the_advice_names_the_settings() {
    let test =
        || Threads::scheduled(Mutex::<u32>::default).operation("add", |sum, _| *sum.lock().unwrap() += 1).assert_ok();

    // A process remembers a self-test that has passed, and must not take this one for such.
    for _ in 0..2 {
        let report = *catch_unwind(test).expect_err("the test passes").downcast::<String>().unwrap();
        if !cfg!(all(target_os = "linux", target_env = "gnu")) {
            return assert!(report.contains("cannot run: the scheduler needs Linux"), "{report}");
        }
        assert!(report.contains("cannot run: this build is not instrumented"), "{report}");

        let (_, alias) = report.split_once("[alias]\ntest-threads = ").expect(&report);
        let settings = alias.split('"').skip_while(|word| *word != "--config").nth(2).expect(&report);
        assert!(Path::new(settings).is_file(), "{report}");
    }
}

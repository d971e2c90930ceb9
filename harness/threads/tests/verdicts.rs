//! Limits, crashes, and tests that test nothing.

use crate::fails;
use crate::gaps::has_gaps;
use crate::histories::counter;
use loom::sync::Mutex;
use proofmark_threads::{Threads, Value};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

#[test]
fn an_object_without_the_types_of_loom_is_vacuous() {
    let test = || {
        Threads::loom(|| AtomicUsize::new(0))
            .operation("add", |counter, call| counter.fetch_add(call.value().get(), SeqCst))
            .max_calls(2)
    };
    let texts = ["is vacuous: no thread ever ran in the middle", "--cfg loom"];
    has_gaps(test, &texts, &["no-interleaving", "uninterrupted-operation:add"]);
    has_gaps(|| test().max_calls(0).pin("; add | add;"), &texts, &["no-interleaving"]);
}

#[test]
fn an_interrupted_drop_counts_only_in_a_test_of_drops() {
    let test = || {
        Threads::loom(|| loom::sync::Arc::new(AtomicUsize::new(0))).role("user", 2, |count| count.clone()).max_calls(2)
    };
    let unseen = || test().operation("next", |count, _| count.fetch_add(1, SeqCst));
    has_gaps(unseen, &["is vacuous", "except `drop`"], &["no-interleaving", "uninterrupted-operation:user.next"]);
    assert_eq!(test().assert_ok().scenarios, 1);
}

#[test]
fn reading_a_shared_value_tests_the_drops_but_taking_it_does_not() {
    let test = || {
        Threads::loom(|| loom::sync::Arc::new(std::sync::Mutex::new(Some(Value::new(0)))))
            .role("owner", 2, |value| value.clone())
            .max_calls(2)
    };
    let coverage = test().operation("get", |value, _| value.lock().unwrap().as_ref().map(Value::get)).assert_ok();
    assert!(coverage.to_string().contains("`owner.get` returned Some(0)"), "{coverage}");
    fails(test().operation("take", |value, _| value.lock().unwrap().take()), &["is vacuous", "except `drop`"]);
}

#[test]
fn a_child_that_builds_another_check_is_refused() {
    let name = format!("process {}", std::process::id());
    fails(counter().operation(&name, |_, _| ()), &["cannot run: a child process has reached another check"]);
}

#[cfg(unix)]
#[test]
fn a_second_search_does_not_repeat_the_self_test() {
    use std::fs::{self, File};
    use std::io::Write as _;

    let search = || Threads::loom(|| ()).operation("rest", |_, _| ()).max_calls(0).pin("rest;;").assert_ok();
    search();

    // Only the children of the second search get here. Each adds a line to the file of its parent.
    let file_of = |process: u32| format!("{}/children-of-{process}", env!("CARGO_TARGET_TMPDIR"));
    let own_file = file_of(std::process::id());
    match File::options().append(true).open(file_of(std::os::unix::process::parent_id())) {
        Ok(mut file) => writeln!(file, "child").unwrap(),
        Err(_) => fs::write(&own_file, "").unwrap(),
    }
    search();

    let children = fs::read_to_string(&own_file).unwrap().lines().count();
    fs::remove_file(own_file).unwrap();
    assert_eq!(children, 1, "only the pin needs a child process");
}

#[test]
fn a_pin_needs_calls_but_no_threads() {
    let test = || Threads::loom(|| ()).operation("rest", |_, _| ()).max_calls(0);
    assert_eq!(test().pin("rest, rest;;").assert_ok().scenarios, 1);
    fails(test().pin(";;"), &["cannot run", "it has no calls"]);
    fails(test().pin("; rest | ;"), &["cannot run", "one of its threads has no calls"]);
}

#[test]
#[should_panic(expected = "`random_scenarios` needs at least 2 calls")]
fn random_scenarios_need_two_calls() {
    _ = Threads::loom(|| ()).random_scenarios(10, 1);
}

#[test]
fn an_attempt_that_loom_blocks_is_no_deadlock() {
    let test = Threads::loom(|| [Mutex::new(()), Mutex::new(())])
        .operation("lock both", |locks, _| drop((locks[0].lock(), locks[1].lock())))
        .operation("back off", |locks, _| drop((locks[1].lock(), locks[0].try_lock())));
    fails(test.max_calls(2), &["is incomplete: loom blocks in a `try_lock`"]);
}

#[test]
fn a_test_that_leaves_out_an_operation_is_vacuous() {
    fails(Threads::loom(|| ()), &["is vacuous: no scenario"]);
    let test = || counter().operation("never", |_, _| ()).when(|_| false);
    has_gaps(test, &["is vacuous: `never` never returned"], &["unfinished-operation:never"]);
}

#[test]
fn limits_make_it_incomplete() {
    fails(counter().max_branches(10), &["is incomplete", "`max_branches`"]);
    fails(counter().time_limit(Duration::ZERO), &["is incomplete", "`time_limit`"]);
}

#[test]
fn a_hang_is_incomplete() {
    let test = Threads::loom(|| ()).operation("sleep", |_, _| std::thread::sleep(Duration::MAX));
    fails(test.run_timeout(Duration::from_millis(50)), &["is incomplete: an interleaving hangs", "--cfg loom"]);
}

#[test]
fn an_abort_names_its_scenario() {
    let test = counter().operation("crash", |counter, _| {
        if counter.load(SeqCst) != counter.load(SeqCst) {
            std::process::abort();
        }
    });
    fails(test, &["aborts: the process ended", "; add | crash;"]);
}

#[test]
fn a_successful_exit_is_no_pass() {
    let test = counter().operation::<()>("quit", |_, _| std::process::exit(0));
    fails(test.pin("; quit;"), &["aborts: the process ended", "| quit"]);
}

#[test]
fn a_call_that_takes_too_much_memory_is_named() {
    let test = counter().operation("grow", |_, _| {
        let _memory = std::hint::black_box(vec![1_u8; 100 << 20]);
        std::thread::sleep(Duration::MAX);
    });
    let texts = ["is incomplete", "100 MiB (`max_memory`)", "grow starts (unfinished)"];
    fails(test.max_memory(100 << 20).pin("; grow;"), &texts);
}

#[cfg(unix)]
#[test]
fn a_stack_overflow_is_named() {
    fn recurse(depth: u64) -> u64 {
        if depth == 0 { 0 } else { std::hint::black_box(recurse(depth - 1)) + 1 }
    }

    let test = |test: Threads<()>| test.operation("recurse", |_, _| recurse(u64::MAX)).pin("; recurse;");
    fails(test(Threads::loom(|| ())), &["overflows its stack of 256 KiB", "recurse starts"]);
    fails(test(Threads::shuttle(|| ())), &["SIGSEGV", "overflows its stack of 256 KiB", "recurse"]);
    fails(test(Threads::real(|| ())), &["aborts", "stack overflow"]);
}

#[test]
#[should_panic(expected = "panics: it has changed")]
fn a_panic_reaches_should_panic() {
    counter()
        .operation("read", |counter, _| assert!(counter.load(SeqCst) >= counter.load(SeqCst), "it has changed"))
        .assert_ok();
}

#[test]
fn locks_in_opposite_orders_deadlock() {
    let test = Threads::loom(<[Mutex<()>; 2]>::default)
        .operation("up", |locks, _| drop((locks[0].lock(), locks[1].lock())))
        .operation("down", |locks, _| drop((locks[1].lock(), locks[0].lock())));
    fails(
        test.max_calls(2),
        &["deadlocks", "pauses at [1]", "[1] `lock` in threads::verdicts::locks_in", "; up | down;"],
    );
}

#[test]
fn a_result_that_is_not_deterministic_is_no_violation() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    fails(counter().operation("id", |_, _| CALLS.fetch_add(1, SeqCst)), &["cannot run", "`id` differs"]);
}

#[test]
fn a_check_on_another_thread_is_refused() {
    let thread = std::thread::Builder::new().name("no test".to_owned());
    thread.spawn(|| fails(counter(), &["cannot run", "the test's own thread"])).unwrap().join().unwrap();
}

#[test]
#[should_panic(expected = "end it with `.assert_ok()`")]
fn a_forgotten_run_fails() {
    let _ = counter();
}

#[test]
fn the_test_may_have_used_loom_before() {
    loom::model(|| ());
    assert_eq!(counter().assert_ok().scenarios, 6);
}

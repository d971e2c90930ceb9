//! Tests the options of the workloads.

use super::database::Database;
use super::serial_run;
use crate::run::FinalReads;
use crate::workload::{self, Selection};
use crate::{Request, Rng, Workload};
use proofmark_history::transactions::Consistency;
use proofmark_history::{HistoryBuilder, Limits, Outcome, Place, Validity, Value};
use std::collections::BTreeSet;

/// Returns the selection of a text such as `kv keys=2`.
fn select(text: &str) -> Result<Selection, String> {
    let mut words = text.split(' ');
    let mut selection = Selection::new(words.next().unwrap()).unwrap();
    for (option, value) in words.map(|word| word.split_once('=').unwrap()) {
        selection.set(option, value)?;
    }
    Ok(selection)
}

/// Returns the requests of a writer and a reader, and then the final ones.
fn requests(mut workload: impl Workload) -> [Vec<Request>; 2] {
    let mut rng = Rng::of(1, &[]);
    let mut requests = Vec::new();
    for _ in 0..500 {
        requests.push(workload.generate(0, &mut rng));
        requests.extend(workload.generate_read(1, &mut rng));
    }
    [requests, workload.final_requests()]
}

fn steps(request: &Request) -> impl Iterator<Item = [Value; 3]> {
    request.value.as_mixed_list().unwrap_or_default().iter().filter_map(Value::as_tuple)
}

fn keys(requests: &[Request]) -> BTreeSet<i64> {
    let of_steps = requests.iter().flat_map(steps).map(|[_, key, _]| key);
    let accounts = requests.iter().filter_map(|request| request.value.get("to").cloned());
    let all = requests.iter().map(|request| request.key.clone()).chain(of_steps).chain(accounts);
    all.filter_map(|key| key.as_int()).collect()
}

/// Saved plans depend on these requests.
#[test]
fn the_requests_with_default_options_are_fixed() {
    fn digest(workload: impl Workload) -> u64 {
        let requests = requests(workload).concat();
        let text = requests.iter().map(|it| format!("{} {} {}", it.function, it.key, it.value)).collect::<Vec<_>>();
        text.join("\n").bytes().fold(0, |digest, byte| Rng::of(digest, &[byte.into()]).next_u64()) >> 32
    }
    let level = Consistency::Serializable;
    let digests = [
        ("register", digest(workload::register()), 2_873_465_775),
        ("cas-register", digest(workload::cas_register()), 1_978_800_779),
        ("multi-register", digest(workload::multi_register()), 2_377_769_911),
        ("kv", digest(workload::kv()), 4_154_928_637),
        ("counter", digest(workload::counter()), 2_432_589_550),
        ("bank", digest(workload::bank(false)), 1_895_365_190),
        ("long-fork", digest(workload::long_fork()), 4_172_775_408),
        ("list-append", digest(workload::list_append(level)), 564_093_908),
        ("rw-register", digest(workload::rw_register(level)), 3_521_347_507),
    ];
    for (name, of_function, expected) in digests {
        assert_eq!([of_function, digest(select(name).unwrap().build())], [expected; 2], "{name}");
    }
}

#[test]
fn the_requests_use_as_many_keys_as_the_option_says() {
    for name in ["register", "cas-register", "multi-register", "kv", "bank"] {
        for count in [2, 3, 5, 11] {
            let [usual, last] = requests(select(&format!("{name} keys={count}")).unwrap().build());
            assert_eq!(keys(&usual), (0..count).collect(), "{name}");
            assert!(name == "bank" || keys(&last) == keys(&usual), "{name}");
        }
    }
    let [usual, _] = requests(select("long-fork keys=7").unwrap().build());
    assert!(usual.iter().all(|it| steps(it).count() == if it.function == "read" { 7 } else { 1 }));
}

#[test]
fn keys_are_retired_after_their_writes_and_read_at_the_end() {
    for name in ["list-append", "rw-register", "kafka"] {
        let [usual, last] = requests(select(&format!("{name} keys=9 writes_per_key=5")).unwrap().build());
        let writes = usual.iter().flat_map(steps).filter(|[_, _, value]| !value.is_nil()).count();
        let read = last[0].value.as_ints().map_or_else(|| keys(&last), |keys| keys.iter().copied().collect());
        assert_eq!(read.len(), writes / 5 + 9, "{name}");
        assert!(keys(&usual).is_subset(&read) && keys(&usual).len() > writes / 5, "{name}");
    }
}

#[test]
fn transactions_have_each_size_that_the_options_allow() {
    for (options, expected) in [
        ("max_steps=2", 1..=2),
        ("min_steps=3", 3..=4),
        ("min_steps=6", 6..=6),
        ("min_steps=6 max_steps=9", 6..=9),
        ("max_steps=9 min_steps=6", 6..=9),
    ] {
        let [usual, _] = requests(select(&format!("list-append {options}")).unwrap().build());
        assert_eq!(usual.iter().map(|it| steps(it).count()).collect::<BTreeSet<_>>(), expected.collect(), "{options}");
    }
}

#[test]
fn a_serial_database_passes_with_the_fewest_keys_and_with_many() {
    for &name in Selection::NAMES.iter().filter(|name| select(name).unwrap().options().contains(&"keys")) {
        for count in [if matches!(name, "bank" | "long-fork") { 2 } else { 1 }, 20] {
            let selection = select(&format!("{name} keys={count}")).unwrap();
            let mut database = Database::new(name);
            database.accounts = count;
            let (validity, _) = serial_run(&selection, |_, request| database.execute(0, request));
            assert_eq!(validity, Validity::Valid, "{name} with {count} keys");
        }
    }
}

#[test]
fn a_wrong_option_is_refused_with_its_limits() {
    for (text, expected) in [
        ("kv keys=0", "`keys` is a whole number from 1 to 1000, not `0`"),
        ("bank keys=1", "`keys` is a whole number from 2 to 1000, not `1`"),
        ("kafka writes_per_key=many", "`writes_per_key` is a whole number from 1 to 1000, not `many`"),
        ("rw-register max_steps=101", "`max_steps` is a whole number from 1 to 100, not `101`"),
        ("rw-register max_steps=2 min_steps=3", "`min_steps` is 3, so `max_steps` must be at least that, but it is 2"),
        ("rw-register min_steps=3 max_steps=2", "`min_steps` is 3, so `max_steps` must be at least that, but it is 2"),
        ("list-append consistency=eventual", "strong-snapshot-isolation"),
        ("list-append accept=G2-item,G9", "G9"),
        ("queue keys=2", "`queue` has no option `keys`"),
    ] {
        let error = select(text).unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn the_level_and_the_options_decide_whether_a_stale_read_is_allowed() {
    let mut history = HistoryBuilder::new();
    for (process, function, value) in [(0, "append", 1.into()), (1, "r", Value::NIL), (0, "r", Value::list([1]))] {
        let steps = Value::list([workload::step(function, 0, value)]);
        let operation = history.invoke(process, "txn", steps.clone(), Place::UNKNOWN);
        history.complete(operation, Outcome::Ok, steps, Place::UNKNOWN);
    }
    let history = history.finish();
    for (options, expected, is_fresh) in [
        ("consistency=strong-session-serializable", Validity::Valid, false),
        ("consistency=strong-snapshot-isolation", Validity::Violated, true),
        ("consistency=strict-serializable", Validity::Violated, true),
        ("consistency=strict-serializable accept=G2-item,G-single-realtime", Validity::Valid, false),
        ("consistency=strict-serializable accept=G-single-realtime accept=", Validity::Violated, true),
        ("linearizable_keys=true accept=G2-item", Validity::Violated, false),
    ] {
        let workload = select(&format!("list-append {options}")).unwrap().build();
        assert_eq!(workload.check(&history, &Limits::default()).unwrap().validity(), expected, "{options}");
        assert_eq!(workload.final_reads() == FinalReads::Fresh, is_fresh, "{options}");
    }
}

//! Compares the response that an explanation blames with the end of the shortest prefix that has no order.

use super::*;

/// Returns the events up to the completion of an operation. Those that complete later have no result, and those that
/// fail later are left out.
fn prefix(history: &RecordedHistory, last: usize) -> RecordedHistory {
    let mut builder = HistoryBuilder::new();
    let end = history.operations()[last].completed().unwrap();
    let mut ids = BTreeMap::new();
    for position in 0..=end {
        for (index, it) in history.operations().iter().enumerate() {
            if it.invoked() == position && (it.outcome() != Outcome::Fail || it.completed() <= Some(end)) {
                let process = history.processes()[it.process()].clone();
                ids.insert(index, builder.invoke(process, it.function(), it.input().clone(), Place::UNKNOWN));
            } else if it.completed() == Some(position) {
                builder.complete(ids[&index], it.outcome(), it.output().clone(), Place::UNKNOWN);
            }
        }
    }
    builder.finish()
}

/// Returns the operations that have a completion, in the order of their completions.
fn by_completion(history: &RecordedHistory) -> Vec<usize> {
    let operations = history.operations();
    let mut indices: Vec<_> = (0..operations.len()).filter(|&index| operations[index].completed().is_some()).collect();
    indices.sort_unstable_by_key(|&index| operations[index].completed());
    indices
}

/// Returns the operation that the check blames, after asserting that its explanation shows it.
fn blamed(case: &Case, history: &RecordedHistory) -> Option<usize> {
    let indices: Vec<_> = (0..history.operations().len()).collect();
    let refutation =
        Checker::new(history, case.model, &case.options).check_key(&indices, &Limits::default()).unwrap()?;
    assert!(refutation.anomaly.operations.contains(&refutation.blamed), "{history:?} {refutation:?}");
    assert!(!format!("{refutation:?}").contains("could not be decided"), "{history:?} {refutation:?}");
    Some(refutation.blamed)
}

#[test]
fn the_blamed_response_is_the_first_that_brute_force_cannot_explain() {
    for &model in Model::ALL {
        let mut count = 0;
        for (case, history) in cases(model) {
            let Some(blamed) = blamed(&case, &history) else { continue };
            let is_unexplained = |&last: &usize| !case.brute_force(&prefix(&history, last), |_| true);
            assert_eq!(Some(blamed), by_completion(&history).into_iter().find(is_unexplained), "{model:?} {history:?}");
            count += 1;
        }
        assert!(count > 20, "{model:?}: {count}");
    }
}

/// Longer histories have several violations, of which an algorithm may find any.
#[test]
fn the_blamed_response_is_the_first_that_the_search_cannot_explain() {
    for &model in Model::ALL {
        let mut count = 0;
        for (case, history) in longer_cases(model, 30, 80) {
            let has_order = |history: &RecordedHistory| {
                let mut verdict = None;
                with_all_steps(&case, history, |spec, steps| {
                    verdict =
                        searched(spec, &Key::new(&Prefix::whole(history), steps, &Effort::full(&Limits::default())));
                });
                verdict
            };
            if has_order(&history) != Some(false) {
                continue;
            }
            let blamed = blamed(&case, &history).unwrap();
            let before = by_completion(&history).into_iter().take_while(|&index| index != blamed).last();
            assert_ne!(has_order(&prefix(&history, blamed)), Some(true), "{model:?} {history:?}");
            let earlier = before.and_then(|last| has_order(&prefix(&history, last)));
            assert_ne!(earlier, Some(false), "{model:?} {history:?}");
            count += 1;
        }
        assert!(count > 8, "{model:?}: {count}");
    }
}

#[test]
fn the_first_of_many_stale_reads_is_named_and_its_key_comes_first() {
    let stale = |key| format!(", read [{key} 1]").repeat(100);
    let operations = format!("write [a 1], write [a 2], write [b 1], write [b 2]{}{}", stale("b"), stale("a"));
    let history = RecordedHistory::parse(&sequential(&operations).replace("; ", "\n")).unwrap().split_keys().unwrap();
    let results = [
        check(&history, Model::Register, &Options::default(), &Limits::default()).unwrap(),
        check_with(&history, &Plain, &Limits::default()).unwrap(),
    ];
    for result in results {
        let shown: Vec<_> = result.anomalies.iter().map(|anomaly| anomaly.operations.last().copied()).collect();
        assert_eq!(shown, [Some(4), Some(104)], "{result:?}");
    }
}

/// A register, as a user's model.
struct Plain;

impl Specification for Plain {
    type State = Value;
    type Action = (bool, Value);

    fn initial(&self) -> Value {
        Value::NIL
    }

    fn action(&self, operation: &Operation) -> Result<Option<Self::Action>, String> {
        Forgetful.action(operation)
    }

    fn step(&self, state: &Value, (writes, value): &Self::Action) -> impl IntoIterator<Item = Value> {
        (*writes || state == value).then(|| value.clone())
    }
}

#[test]
fn the_later_of_two_reads_that_disagree_about_concurrent_writes_is_stale() {
    for reads in ["read 1, read 2", "read 2, read 1"] {
        let events = concurrent(2, |process| format!("write {process}")) + &sequential(reads);
        assert!(conclusion(Model::Register, &events, 1).starts_with("The result at line 8 is stale"), "{reads}");
    }
}

#[test]
fn a_response_that_makes_an_earlier_result_impossible_is_named() {
    let events = sequential("enqueue 1, enqueue 2, enqueue 3")
        + "0 :invoke :dequeue nil; 1 :invoke :dequeue nil; 0 :ok :dequeue 2; 1 :ok :dequeue 3";
    assert_eq!(conclusion(Model::Queue, &events, 1), "The first response that no order explains is at line 10.");
}

#[test]
fn a_prefix_that_is_hard_to_decide_does_not_hold_up_the_verdict() {
    let history = RecordedHistory::parse(&sequential("write 1, write 2, read 1").replace("; ", "\n")).unwrap();
    // The search of each proper prefix never ends.
    let decide = |prefix: &Prefix, _: &[usize], effort: &Effort| loop {
        if prefix.is_whole() {
            return Ok(Some(explain::reduced(prefix, &[2], 2)));
        }
        effort.advance(1_000)?;
    };
    let refutation = first_violation(&history, &[0, 1, 2], &Limits::default(), &decide).unwrap().unwrap();
    let caveat = "The history before line 6 could not be decided, so it may have an earlier violation.";
    assert_eq!(refutation.anomaly.sentences.last().unwrap().text, caveat);
}

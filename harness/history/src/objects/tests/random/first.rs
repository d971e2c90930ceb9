//! Compares the response that an explanation blames with the end of the shortest prefix that has no order.

use super::*;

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
            let is_unexplained = |&last: &usize| !case.brute_force(&prefix(&history, last, None), |_| true);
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
            let has_order = |history: &RecordedHistory| searched(&case, history, SHORT);
            if has_order(&history) != Some(false) {
                continue;
            }
            let blamed = blamed(&case, &history).unwrap();
            let before = by_completion(&history).into_iter().take_while(|&index| index != blamed).last();
            assert_ne!(has_order(&prefix(&history, blamed, None)), Some(true), "{model:?} {history:?}");
            let earlier = before.and_then(|last| has_order(&prefix(&history, last, None)));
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
        check_with(&history, &Register { may_ignore_writes: false }, &Limits::default()).unwrap(),
    ];
    for result in results {
        let shown: Vec<_> = result.anomalies.iter().map(|anomaly| anomaly.operations.last().copied()).collect();
        assert_eq!(shown, [Some(4), Some(104)], "{result:?}");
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

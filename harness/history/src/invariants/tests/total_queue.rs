use super::simulation::{Load, System};
use super::*;
use fastrand::Rng;

#[test]
fn a_loss_needs_a_later_drain_and_no_other_explanation() {
    for (rest, expected) in [
        ("0 ok dequeue nil -> 2", "valid"),
        ("0 ok drain nil -> [2 2 1]", "valid"),
        ("0 ok drain nil -> []; 1 ok drain nil -> [2]", "valid"),
        ("0 ok drain nil -> []", "lost-element"),
        ("0 fail dequeue nil; 0 fail drain nil; 0 ok drain nil", "lost-element"),
        ("0 ok dequeue nil", "undecided"),
        ("0 ok drain nil -> [2]; 0 ok enqueue 3", "undecided"),
        ("1 info dequeue nil; 0 ok drain nil -> []", "valid"),
        ("1 info dequeue nil; 0 ok enqueue 3; 0 ok drain nil -> []", "lost-element"),
        ("0 ok drain nil -> []; 1 info dequeue nil; 2 info drain nil", "lost-element"),
        ("1 info drain nil; 0 ok drain nil -> []", "undecided"),
        ("1 info drain nil -> [2]", "valid"),
        ("0 ok enqueue 2; 0 ok drain nil -> [2]", "lost-element"),
        ("1 info enqueue 3; 2 info enqueue 4; 0 ok drain nil -> [3 2]", "valid"),
        ("0 fail enqueue 3; 0 ok drain nil -> [2 3]", "unexpected-element"),
        ("0 ok drain nil -> [2 3]; 1 info enqueue 3", "unexpected-element"),
    ] {
        let history = sequential(&format!("0 ok enqueue 1; 0 ok enqueue 2; 0 ok dequeue nil -> 1; {rest}"));
        assert_eq!(summary(&checked(Invariant::TotalQueue, &history)), expected, "{rest}");
    }
}

#[test]
fn a_queue_from_which_nothing_came_is_vacuous() {
    for operations in ["", "0 ok enqueue 1; 0 fail dequeue nil", "0 fail enqueue 1; 0 ok drain nil -> []"] {
        assert!(checked(Invariant::TotalQueue, &sequential(operations)).is_vacuous(), "{operations}");
    }
}

#[test]
fn a_loss_cites_its_operations_and_repeats_are_counted() {
    let result = checked(Invariant::TotalQueue, &sequential("0 ok enqueue 1; 0 ok enqueue 2; 0 ok drain nil -> [1 1]"));
    assert_eq!(
        result.anomalies[0].sentences[0].text,
        "The value 2 was enqueued at line 4 and never came out, although the later drain at line 6 emptied the queue."
    );
    assert_eq!(result.notes, ["Deliveries that repeat a value, which the queue may do: 1."]);
}

#[test]
fn other_operations_are_refused() {
    for operations in ["0 ok enqueue nil", "0 ok drain nil -> 3", "0 ok add 1"] {
        assert!(
            check(&sequential(operations), Invariant::TotalQueue, &Options::default(), &Limits::default()).is_err()
        );
    }
}

#[test]
fn planted_bugs_are_found_and_a_correct_queue_passes() {
    for (bug, expected) in
        [(None, "valid"), (Some(Bug::Drops), "lost-element"), (Some(Bug::Invents), "unexpected-element")]
    {
        for seed in 0..20 {
            let history = Load::SMALL.run(&mut Queue { bug, values: Vec::new(), enqueued: 0 }, seed);
            assert_eq!(summary(&checked(Invariant::TotalQueue, &history)), expected, "seed {seed}");
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    Drops,
    Invents,
}

/// A queue that reorders and repeats.
struct Queue {
    bug: Option<Bug>,
    values: Vec<Value>,
    enqueued: i64,
}

impl System for Queue {
    fn request(&mut self, rng: &mut Rng) -> (&'static str, Value) {
        self.enqueued += 1;
        if rng.bool() { ("enqueue", self.enqueued.into()) } else { ("dequeue", Value::NIL) }
    }

    fn execute(&mut self, _: usize, function: &str, argument: &Value, rng: &mut Rng) -> Value {
        let bug = if self.bug.is_some() && rng.u8(..5) == 0 { self.bug } else { None };
        match function {
            "enqueue" if bug == Some(Bug::Drops) => {}
            "enqueue" => self.values.extend(vec![argument.clone(); rng.usize(1..=2)]),
            "drain" => return Value::list(self.values.drain(..)),
            _ if bug == Some(Bug::Invents) => return (-1).into(),
            _ if !self.values.is_empty() => return self.values.swap_remove(rng.usize(..self.values.len())),
            _ => {}
        }
        Value::NIL
    }

    fn final_request(&self) -> Option<(&'static str, Value)> {
        Some(("drain", Value::NIL))
    }
}

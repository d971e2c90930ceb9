//! Other lines of a log are skipped, and damaged events are errors.

use super::{is_deep, own_folder, own_runs, read, try_judge};
use proofmark_conform::outcome::ConformVerdict;

fn trace() -> String {
    read(&own_folder().join("case-leader-restart.ndjson"))
}

#[test]
fn other_lines_are_skipped_and_counted() {
    let others = [
        r#"{"msg":"starting","node":"n1","action":"boot"}"#,
        r#"{"level":"info","msg":"cache refreshed","event":"refresh"}"#,
        r#"{"level":"info","event":{"name":"login","role":"admin"}}"#,
        "raft2026/01/01 12:00:00 INFO: 1 became follower at term 0",
    ];
    let followed = try_judge(&[format!("{}\n\n{}", others.join("\n"), trace())]).unwrap();
    assert_eq!(followed.found.verdict, ConformVerdict::Ok);
    assert_eq!(followed.skipped.map(|skipped| (skipped.lines, skipped.first)), Some((4, "0:1".to_owned())));
}

#[test]
fn a_damaged_event_is_an_error_that_names_the_cause() {
    for (right, wrong, cause) in [
        ("\"event\"", "\"evnt\"", "`event`"),
        ("\"nid\"", "\"node\"", "`nid`"),
        ("\"BecomeLeader\"", "\"BecomeLeder\"", "BecomeLeder"),
        ("\"StateLeader\"", "\"stateleader\"", "stateleader"),
        ("\"vote\":\"1\"", "\"vote\":\"one\"", "event.state.vote"),
        ("\"log\":1", "\"log\":18446744073709551615", "below 2^62"),
        ("\"BecomeLeader\"", "\"SendRequestVoteRequest\"", "`msg`"),
        ("\"tag\":\"trace\"}", "\"ta", "cannot be read"),
    ] {
        let damage =
            |line: &str| if line.contains("BecomeLeader") { line.replace(right, wrong) } else { line.to_owned() };
        let text = trace().lines().map(damage).collect::<Vec<_>>().join("\n");
        let error = try_judge(&[text]).expect_err(wrong).to_string();
        assert!(error.contains(cause) && error.contains("0:12"), "{wrong}: {error}");
    }
}

#[test]
fn more_than_64_servers_are_refused() {
    let start = trace().lines().next().unwrap().to_owned();
    let starts: Vec<_> = (1..=65).map(|id| start.replace("\"nid\":\"1\"", &format!("\"nid\":\"{id}\""))).collect();
    assert!(try_judge(&[starts[..64].join("\n")]).is_ok());
    assert!(try_judge(&[starts.join("\n")]).unwrap_err().to_string().contains("more than 64 servers"));
}

/// Deletes, repeats and swaps lines, and replaces digits.
#[test]
fn no_damage_causes_a_panic() {
    let (runs, mut random) = (own_runs(), fastrand::Rng::with_seed(1));
    let (cases, mut noticed) = (if is_deep() { 3000 } else { 100 }, 0);
    for _ in 0..cases {
        let text = &runs[random.usize(..runs.len())].1;
        let mut lines: Vec<_> = text.lines().take(random.usize(20..600)).map(str::to_owned).collect();
        for _ in 0..random.usize(1..4) {
            let (at, other) = (random.usize(..lines.len()), random.usize(..lines.len()));
            let digits: Vec<_> = lines[at].match_indices(char::is_numeric).map(|(place, _)| place).collect();
            let place = digits[random.usize(..digits.len())];
            match random.u8(..5) {
                0 => drop(lines.remove(at)),
                1 => lines.insert(at, lines[other].clone()),
                2 => lines.swap(at, other),
                3 => lines[at].replace_range(place..=place, "999999999999"),
                _ => lines[at].replace_range(place..=place, &random.u8(..10).to_string()),
            }
        }
        let verdict = try_judge(&[lines.join("\n")]).map(|followed| followed.found.verdict);
        noticed += usize::from(verdict.ok() != Some(ConformVerdict::Ok));
    }
    assert!(noticed > cases / 2, "{noticed} of {cases}");
}

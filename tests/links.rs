//! The links of the main systems: recorded traces get the right verdict. `verify` checks that sound code conforms, and
//! plants the mutants.

use crate::registry;
use crate::scope;
use proofmark_harness::alignment::AlignmentVerdict;
use proofmark_harness::check::{Finding, Options};
use proofmark_harness::conform::{ConformVerdict, Conformance};
use proofmark_harness::links::{Link, Plan};
use proofmark_harness::registry::SystemEntry;
use proofmark_harness::steps::REFINES;
use proptest::prelude::*;
use serde_json::Value;

const SEEDS: u64 = 150;

fn plan() -> Plan<'static> {
    Plan { seeds: 0..SEEDS, ..Plan::default() }
}

/// Long runs show the model only the entries that a step compares. On small logs, that raises no false alarm and hides
/// no planted bug.
#[test]
fn cutting_the_logs_of_raft_changes_no_verdict() {
    if !scope::includes("raft") {
        return;
    }
    let registry = registry();
    let cluster = &registry.find_system("raft").unwrap().cluster;
    let refines = |bound, mutant| {
        let case = cluster.case(bound, &[("cut-logs".to_owned(), "true".to_owned())], mutant).unwrap();
        let options = Options { symmetry: case.takes_symmetry(), fail_fast: true, ..Options::default() };
        case.subject.check(&|name| name == REFINES, &case.options(&options), &()).unwrap().properties.remove(0).finding
    };
    for bound in ["conflicts", "async-log", "window-messages", "snapshots", "members-two"] {
        assert!(matches!(refines(Some(bound), None), Finding::Holds), "{bound}");
    }
    let mutants: Vec<_> =
        cluster.mutants.iter().filter(|mutant| mutant.evidence(Link::Refinement) == [REFINES]).collect();
    assert!(!mutants.is_empty());
    for mutant in mutants {
        assert!(matches!(refines(None, Some(mutant.name)), Finding::Violated(_)), "{}", mutant.name);
    }
}

#[test]
fn a_single_raft_server_conforms_at_a_bound_with_membership_changes() {
    if !scope::includes("raft") {
        return;
    }
    let registry = registry();
    let cluster = &registry.find_system("raft").unwrap().cluster;
    let case = cluster.case(Some("members-two"), &[("servers".to_owned(), "1".to_owned())], None).unwrap();

    let outcome = case.subject.check(&|_| true, &case.options(&Options::default()), &()).unwrap();
    assert!(outcome.properties.iter().any(|property| matches!(property.finding, Finding::Holds)));
    assert!(!outcome.properties.iter().any(|property| matches!(property.finding, Finding::Violated(_))));
}

/// The explorer shows a run event by event, up to the first that the model does not explain.
#[test]
fn a_run_is_shown_beside_the_model() {
    is_shown_beside("raft", "raft-vote-reset-same-term", "voted_for");
    is_shown_beside("paxos", "paxos-ballot-not-persisted", "network");
}

/// With the mutant, the first run ends with a difference in the field.
fn is_shown_beside(system: &str, mutant: &str, field: &str) {
    let registry = registry();
    let system = registry.find_system(system).unwrap();
    let shown = |mutant| system.links.beside_run(&Plan { mutant, ..Plan::default() }, 0).unwrap();
    let sound = shown(None);
    assert_eq!(sound.verdict, AlignmentVerdict::Explained);
    let instances = || sound.events.iter().flat_map(|event| &event.instances);
    assert!(instances().count() > 300 && instances().all(|instance| instance.model.is_some()));

    let broken = shown(Some(mutant));
    let AlignmentVerdict::Diverges(at, _) = broken.verdict else { panic!("{:?}", broken.verdict) };
    assert_eq!(at + 1, broken.events.len());
    let differences = &broken.events[at].instances[0].allowed[0].differences;
    assert!(differences.iter().any(|difference| difference.field.contains(field)), "{differences:?}");
}

fn recorded(system: &SystemEntry, seed: u64) -> String {
    system.links.record(&plan(), seed).unwrap()
}

fn judged(system: &SystemEntry, lines: &[String]) -> Result<Conformance, String> {
    system.links.validate("trace", &(lines.join("\n") + "\n")).map_err(|error| error.to_string())
}

fn lines(text: &str) -> Vec<String> {
    text.lines().map(ToOwned::to_owned).collect()
}

/// A trace with many faults of the two-phase commit.
fn two_phase() -> (proofmark_harness::registry::Registry, Vec<String>) {
    let registry = registry();
    let text = recorded(registry.find_system("two-phase-commit").unwrap(), 5);
    (registry, lines(&text))
}

/// A damaged trace is refused, and the error names the line and the field.
#[test]
fn damaged_traces_are_refused() {
    let (registry, sound) = two_phase();
    let system = registry.find_system("two-phase-commit").unwrap();
    // The first line from `at` on that has `from`, with `to` in its place.
    let damaged = |at: usize, from: &str, to: &str, field: &'static str| {
        let mut lines = sound.clone();
        let at = at + lines[at..].iter().position(|line| line.contains(from)).expect("some line has it");
        lines[at] = lines[at].replacen(from, to, 1);
        (judged(system, &lines).unwrap_err(), at + 1, field)
    };
    let last = sound.len() - 1;
    for (error, line, field) in [
        damaged(0, "\"trace\":1", "\"trace\":2", "trace"),
        damaged(0, "\"constants\"", "\"constant\"", "constant"),
        damaged(0, "\"participants\":", "\"participants\":9", "constants"),
        damaged(4, "\"sent\"", "\"snet\"", "snet"),
        damaged(4, "\"seq\":", "\"seq\":-", "seq"),
        damaged(3, "tm_state", "tm_stat", "tm_stat"),
        damaged(last, "\"events\":", "\"events\":1", "events"),
        damaged(last, "\"checksum\":\"", "\"checksum\":\"0", "checksum"),
        (judged(system, &sound[..last]).unwrap_err(), last, "end"),
    ] {
        assert!(error.contains(&format!("trace:{line}:")), "line {line}: {error}");
        assert!(
            error.contains(&format!("field `{field}`")) || error.contains(&format!("`{field}`")),
            "{field}: {error}"
        );
    }
    let mut shorter = sound.clone();
    shorter.remove(7);
    assert!(judged(system, &shorter).unwrap_err().contains("field `events`"));
}

/// A trace of code that is checked step by step: the lines of its nodes may stand in any order, and the code must
/// repeat all that it did.
#[test]
fn a_trace_is_replayed_on_the_code() {
    let registry = registry();
    let raft = registry.find_system("raft").unwrap();
    let sound = lines(&recorded(raft, 9));
    let (header, events) = (sound[0].clone(), &sound[1..sound.len() - 1]);
    let with = |events: Vec<String>| {
        let text = [vec![header.clone()], events, vec![sound[sound.len() - 1].clone()]].concat();
        judged(raft, &sealed(text))
    };
    let mut by_node = events.to_vec();
    by_node.sort_by_key(|line| serde_json::from_str::<Value>(line).unwrap()["node"].as_u64());
    assert_ne!(by_node, events);
    assert_eq!(with(by_node).unwrap().verdict, ConformVerdict::Ok);

    let answer = events.iter().position(|line| line.contains("\"granted\":true")).unwrap();
    let mut changed = events.to_vec();
    changed[answer] = changed[answer].replace("\"granted\":true", "\"granted\":false");
    let found = with(changed).unwrap();
    assert_eq!(found.verdict, ConformVerdict::Diverged);
    assert_eq!(found.divergence.unwrap().evidence, "the code is deterministic");

    let mut shorter = events.to_vec();
    shorter.remove(answer);
    assert!(with(shorter).unwrap_err().contains("is missing"));
    let stranger = events.iter().map(|line| line.replacen("\"from\":1", "\"from\":9", 1)).collect();
    assert!(with(stranger).unwrap_err().contains("there is no node 9"));
}

/// The run that shows a bug is shortened to what is needed, and can be replayed.
#[test]
fn a_divergence_of_a_run_is_kept_in_few_steps() {
    let registry = registry();
    let raft = registry.find_system("raft").unwrap();
    let plan = Plan { mutant: Some("raft-vote-reset-same-term"), shrink: true, ..plan() };
    let (found, kept) = raft.links.simulate(&plan, &[Link::TraceValidation], &()).unwrap().remove(0);
    let (id, kept) = kept.unwrap();
    assert_eq!(found.divergence.unwrap().id, id);
    assert!(kept.steps.len() < 10, "{} steps", kept.steps.len());
    let shown = raft.links.beside_kept(&kept).unwrap();
    let AlignmentVerdict::Diverges(at, _) = shown.verdict else { panic!("{:?}", shown.verdict) };
    assert_eq!(at + 2, kept.steps.len(), "the last step is the one that diverges");
}

/// Consecutive seeds need more than 40 runs for this bug.
#[test]
fn a_guided_search_finds_a_rare_bug_and_raises_no_false_alarm() {
    let registry = registry();
    let raft = &registry.find_system("raft").unwrap().links;
    let plan = Plan { mutant: Some("snapshot-without-configuration"), seeds: 0..40, ..plan() };
    let diverges = |results: Vec<(Conformance, _)>| results.iter().any(|(found, _)| found.divergence.is_some());
    assert!(diverges(raft.simulate_guided(&plan, &[Link::TraceValidation], &()).unwrap()));
    assert!(!diverges(raft.simulate(&plan, &[Link::TraceValidation], &()).unwrap()));
    assert!(!diverges(
        raft.simulate_guided(&Plan { mutant: None, ..plan }, &[Link::TraceValidation, Link::ClientHistories], &())
            .unwrap()
    ));
}

/// The sum of the lines' hashes takes any order; an effect that stands before its cause is found all the same.
#[test]
fn an_effect_before_its_cause_is_a_divergence() {
    let (registry, sound) = two_phase();
    let system = registry.find_system("two-phase-commit").unwrap();
    let parsed: Vec<Value> = sound.iter().map(|line| serde_json::from_str(line).unwrap()).collect();
    let mut moved = 0;
    for (at, line) in parsed.iter().enumerate() {
        let Some(received) = line["event"].get("Receive") else { continue };
        let sends = |line: &Value| line["sent"].as_array().is_some_and(|sent| sent.contains(received));
        let Some(cause) = parsed.iter().position(sends) else { continue };
        let mut lines = sound.clone();
        let effect = lines.remove(at);
        lines.insert(cause, effect);
        let found = judged(system, &lines).unwrap();
        assert_eq!(found.verdict, ConformVerdict::Diverged, "line {at} before line {cause}");
        let divergence = found.divergence.unwrap();
        assert!(["received", "order"].contains(&divergence.evidence.as_str()), "{divergence:?}");
        assert!(divergence.event.unwrap().contains("receives from"));
        moved += 1;
    }
    assert!(moved > 20, "{moved}");
}

/// With a last line that counts and sums up what is left, and still says how much each node had recorded.
fn sealed(mut lines: Vec<String>) -> Vec<String> {
    let last: Value = serde_json::from_str(&lines.pop().unwrap()).unwrap();
    let nodes = serde_json::from_value(last["end"]["nodes"].clone()).unwrap();
    let text = lines.join("\n") + "\n";
    lines.push(proofmark_harness::trace::footer(&text, nodes));
    lines
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(60))]

    /// Lines that were lost, of any nodes and in any number, are inferred: what is left is explained.
    #[test]
    fn lost_lines_are_inferred(seed in 0..40_u64, lost in prop::collection::vec(any::<prop::sample::Index>(), 1..6)) {
        let registry = registry();
        let system = registry.find_system("two-phase-commit").unwrap();
        let mut lines = lines(&recorded(system, seed));
        for index in lost {
            let events = lines.len() - 2;
            if events > 10 {
                lines.remove(1 + index.index(events));
            }
        }
        let found = judged(system, &sealed(lines)).unwrap();
        prop_assert_eq!(found.verdict, ConformVerdict::Ok, "{:?}", found.divergence);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(if scope::is_deep() { 10 } else { 2 }))]

    /// The same of a system of one node, which then can have done whatever its model allows.
    #[test]
    fn a_lost_line_of_a_single_node_is_inferred(seed in 0..40_u64, lost in any::<prop::sample::Index>()) {
        let registry = registry();
        let system = registry.find_system("lock-table").unwrap();
        let mut lines = lines(&recorded(system, seed));
        lines.remove(1 + lost.index(lines.len() - 2));
        let found = judged(system, &sealed(lines)).unwrap();
        prop_assert_eq!(found.verdict, ConformVerdict::Ok, "{:?}", found.divergence);
    }
}

//! Stories, walks, pictures and the constants that rule actions out, on our own models.

use super::{Site, list, text};
use proofmark::registry;
use serde_json::{Value, json};
use std::fmt::Write;

fn story(site: &Site, model: &str, id: &str) -> (u16, Value) {
    let mut path = format!("/models/{model}/stories/");
    for byte in id.bytes() {
        write!(path, "%{byte:02X}").unwrap();
    }
    site.get(&path)
}

#[test]
fn every_model_opens_for_stepping_and_plays_its_scripts() {
    let site = Site::of(registry());
    let mut scripts = 0;
    for model in registry().models().iter().map(|entry| entry.name) {
        let (status, offered) = site.get(&format!("/models/{model}/stories"));
        assert_eq!(status, 200, "{model}: {offered}");
        site.ask("/cases", &json!({ "model": model, "set": offered["stepping"] }));

        for row in list(&offered["stories"]).iter().filter(|row| row["kind"] == "script") {
            let (status, played) = story(&site, model, text(&row["id"]));
            assert_eq!((status, &played["path"]["changed"]), (200, &Value::Null), "{row}");
            assert!(["allowed", "reproduced"].contains(&text(&played["verdict"])), "{row}");
            assert_ne!(row["about"], "", "{row}");
            scripts += 1;
        }
    }
    assert_eq!(scripts, proofmark_models::STORIES.len());
}

#[test]
fn mutants_expected_failures_and_can_properties_are_stories() {
    let site = Site::of(registry());
    let (_, offered) = site.get("/models/two-phase-commit/stories");
    for (kind, verdict) in [("failure", "reproduced"), ("mutant", "reproduced"), ("can", "allowed")] {
        let row = list(&offered["stories"]).iter().find(|row| row["kind"] == kind).expect(kind);
        let (_, played) = story(&site, "two-phase-commit", text(&row["id"]));
        assert_eq!(played["verdict"], verdict, "{row}: {played}");

        let states = list(&played["path"]["states"]);
        let [first, last] =
            [0, states.len() - 1].map(|at| site.state(text(&played["case"]["case"]), text(&states[at])));
        assert_ne!(first["picture"], last["picture"], "{row}");
    }
    assert_eq!(story(&site, "two-phase-commit", "mutant:unknown").0, 404);
}

#[test]
fn the_counterexample_of_a_mutant_names_the_step_that_needs_the_bug() {
    let site = Site::of(registry());
    let (_, played) = story(&site, "raft", "mutant:drop-committed-in-own-term");
    let expected =
        "Without the bug, step 6 (server 0 begins a change to configuration 1) is not enabled. It requires: ";
    assert!(text(&played["explanation"]).starts_with(expected), "{}", played["explanation"]);
}

#[test]
fn a_walk_ends_at_a_violation() {
    let site = Site::of(registry());
    let opened = site.ask("/cases", &json!({ "model": "raft", "mutant": "drop-committed-in-own-term" }));
    let mut violations = 0;
    for seed in 0..10 {
        let request = json!({ "from": opened["initial"][0], "steps": 30, "seed": seed });
        let walk = site.ask(&format!("/cases/{}/walk?progress=true", text(&opened["case"])), &request);
        let steps = list(&walk["steps"]);
        if let Some(position) = steps.iter().position(|step| !list(&step["violates"]).is_empty()) {
            assert_eq!(position + 1, steps.len());
            violations += 1;
        }
    }
    assert!(violations > 0);
}

#[test]
fn walks_that_prefer_progress_elect_a_leader_and_never_stand_still() {
    let site = Site::of(registry());
    let walk = |model: &str, seed: u64| {
        let opened = site.ask("/cases", &json!({ "model": model }));
        let request = json!({ "from": opened["initial"][0], "steps": 20, "seed": seed });
        site.ask(&format!("/cases/{}/walk?progress=true", text(&opened["case"])), &request)
    };

    let elects = |&seed: &u64| list(&walk("raft", seed)["steps"]).iter().any(|step| step["kind"] == "BecomeLeader");
    let elections = (0..40).filter(elects).count();
    assert!(elections >= 34, "only {elections} of 40 walks elect a leader");

    let paxos = walk("paxos", 0);
    let states = list(&paxos["states"]);
    assert!(states.len() > 5 && states.windows(2).all(|pair| pair[0] != pair[1]), "{states:?}");
    assert_eq!(walk("paxos", 0), paxos);
}

#[test]
fn the_constant_that_rules_an_action_out_is_named() {
    let site = Site::of(registry());
    let opened = site.ask("/cases", &json!({ "model": "raft" }));
    let route = format!("/cases/{}/ruled-out", text(&opened["case"]));
    let remedies = |timeouts: usize, action: &str| -> Vec<String> {
        let answer = site.ask(&route, &json!({ "steps": vec![json!({ "action": "server 0 times out" }); timeouts] }));
        let enables = |change: &&Value| list(&change["actions"]).iter().any(|step| step["action"] == action);
        let changes = list(&answer["constants"]).iter().filter(enables);
        changes.map(|change| format!("{}={}", text(&change["name"]), text(&change["value"]))).collect()
    };

    assert_eq!(remedies(1, "server 0 crashes"), ["crashes=1"]);
    assert!(remedies(2, "server 0 times out").contains(&"terms=3".to_owned()));
    assert!(remedies(1, "server 0 times out").is_empty(), "the action is enabled");
    assert!(remedies(1, "server 3 times out").is_empty(), "there is no such server");

    // With pre-votes, the same words would send another message.
    let steps = json!([{ "action": "server 0 times out" }, { "action": "server 0 asks server 1 for its vote" }]);
    assert!(!site.ask(&route, &json!({ "steps": steps })).to_string().contains("pre-vote"));
    assert_eq!(site.post(&route, &json!({ "steps": [{ "action": "server 0 crashes" }] })).0, 400);
}

#[test]
fn only_clients_that_accept_gzip_get_it() {
    let site = Site::of(registry());
    let fetch = |codings: &str| {
        let mut answer = site.agent.get(site.url("/models")).header("accept-encoding", codings).call().unwrap();
        (answer.headers().contains_key("content-encoding"), answer.body_mut().read_to_vec().unwrap())
    };

    let (_, plain) = fetch("identity");
    let (is_encoded, compressed) = fetch("br, gzip");
    assert!(is_encoded && compressed.starts_with(&[0x1f, 0x8b]) && compressed.len() < plain.len() / 2);
    assert_eq!(fetch("gzip;q=0"), (false, plain));
}

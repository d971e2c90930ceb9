//! Searches that need random walks, remarks on predicates, the start page, and uploads that would fill the memory.

use super::{Site, list, text};
use proofmark::registry;
use serde_json::{Value, json};

/// The initial state of a model with its constants for stepping.
struct Start<'a> {
    site: &'a Site,
    case: String,
    state: Value,
}

impl<'a> Start<'a> {
    fn of(site: &'a Site, model: &str) -> Self {
        let (_, offered) = site.get(&format!("/models/{model}/stories"));
        let opened = site.ask("/cases", &json!({ "model": model, "set": offered["stepping"] }));
        Self { site, case: text(&opened["case"]).to_owned(), state: opened["initial"][0].clone() }
    }

    fn find(&self, query: &str, predicate: &str, states: Option<usize>) -> Value {
        let goal = json!({ "kind": "predicate", "text": predicate });
        let request = json!({ "from": self.state, "goal": goal, "states": states });
        self.site.ask(&format!("/cases/{}/find?{query}", self.case), &request)
    }

    /// Continues a quick search until it has a path, so that the machine's load does not matter.
    fn find_path(&self, predicate: &str) -> Value {
        let mut answers = (0..10).map(|_| self.find("quick=true&resume=true", predicate, None));
        answers.find(|found| found["path"].is_object()).expect(predicate)
    }

    fn remarks(&self, predicate: &str) -> String {
        let found = self.find("quick=true", predicate, Some(2_000));
        list(&found["remarks"]).iter().map(text).collect::<Vec<_>>().join("\n")
    }
}

#[test]
fn random_walks_find_two_leaders_in_raft() {
    let site = Site::of(registry());
    let start = Start::of(&site, "raft");
    let two_leaders = r#"size(servers.filter(s, s.role == "leader")) == 2"#;
    let found = start.find_path(two_leaders);
    assert_eq!(list(&found["path"]["steps"]).len(), 10);
    assert_eq!((&found["shortest"], &found["exhaustive"]), (&json!(false), &json!(false)));
    assert!((2..10).contains(&found["min_steps"].as_u64().unwrap()), "{}", found["min_steps"]);

    let last = site.state(&start.case, text(&found["path"]["states"][10]));
    let leaders = list(&last["value"]["servers"]).iter().filter(|server| server["role"] == "leader");
    assert_eq!(leaders.count(), 2);

    // Unless the client allows any path, `path` is a shortest one or null.
    let strict = start.find("resume=true", two_leaders, Some(1));
    assert_eq!((&strict["path"], &strict["path_from_walks"]), (&Value::Null, &found["path"]));
    let lenient = start.find("resume=true&any_path=true", two_leaders, Some(1));
    assert_eq!((&lenient["path"], &lenient["path_from_walks"]), (&found["path"], &Value::Null));

    // Walks also start from a later state.
    let later = Start { state: found["path"]["states"][10].clone(), ..start };
    let found = later.find_path("servers.all(s, s.commit_index >= 1)");
    assert_eq!(found["path"]["states"][0], later.state);
    assert_ne!(found["walks"], 0);
}

#[test]
fn a_search_continues_from_its_limit() {
    let site = Site::of(registry());
    let start = Start::of(&site, "two-phase-commit");
    let whole = start.find("", "size(down) > 9", None);
    assert_eq!((&whole["exhaustive"], &whole["resumable"]), (&json!(true), &json!(false)));

    let mut found = start.find("", "size(down) > 9", Some(100));
    while found["exhaustive"] == false {
        assert_eq!((&found["resumable"], &found["shortest"]), (&json!(true), &json!(false)));
        let next = start.find("resume=true", "size(down) > 9", Some(500));
        assert!(next["exhaustive"] == true || next["looked_at"].as_u64() > found["looked_at"].as_u64(), "{next}");
        found = next;
    }
    assert_eq!(found["looked_at"], whole["looked_at"]);

    // The search for one goal says nothing about another.
    start.find("", "size(down) > 9", Some(100));
    let other = start.find("resume=true", "size(down) == 1", None);
    assert_eq!((list(&other["path"]["steps"]).len(), &other["shortest"]), (1, &json!(true)));
}

#[test]
fn a_value_that_never_occurs_gets_a_remark() {
    let site = Site::of(registry());
    let commit = Start::of(&site, "two-phase-commit");
    for (predicate, expected) in [
        (r#"tm_state == "Committed""#, r#"`tm_state` is never `"Committed"`. Did you mean `"committed"`?"#),
        (r#""comitted" != tm_state"#, r#"Did you mean `"committed"`? The values that occur are `"aborted"`, "#),
        ("tm_state == 1", "`1` is a number, but in the searched states `tm_state` is a string."),
        (r#""Prepared(0)" in msgs"#, r#"Did you mean `{"tag": "Prepared", "value": 0}`?"#),
        (r#"{"tag": "Prepard", "value": 0} in msgs"#, r#"Did you mean `{"tag": "Prepared", "value": 0}`?"#),
        (r#""0" in down"#, r#"`down` never contains `"0"`. Did you mean `0`?"#),
        ("true in rm_state", "each member of `rm_state` is a string."),
        (r#"tm_state in ["committed", "abortd"]"#, r#"Did you mean `"aborted"`?"#),
        (r#"state["rm_state"][1] == "prepard""#, r#"`state["rm_state"][1]` is never `"prepard"`"#),
        (r#"rm_state.exists(r, r == "Working")"#, r#"`r` is never `"Working"`. Did you mean `"working"`?"#),
        (r#"size(down) == "1""#, "`size(down)` is a number."),
        (r#"kind == "RmCrash""#, r#"Did you mean `"RMCrash"`?"#),
    ] {
        let remarks = commit.remarks(predicate);
        assert!(remarks.contains(expected) && !remarks.contains('\n'), "{predicate}: {remarks}");
    }

    // Each of these values occurs, though not on the way to the answer.
    for predicate in [r#"tm_state != "committed""#, r#"tm_state == "committed" && "aborted" in rm_state && false"#] {
        assert_eq!(commit.remarks(predicate), "", "{predicate}");
    }

    let raft = Start::of(&site, "raft");
    for (predicate, expected) in [
        (r#"servers.exists(s, s.role != "Folower")"#, r#"`s.role` is never `"Folower"`. Did you mean `"follower"`?"#),
        (r#""Candidate" in servers.filter(s, true).map(s, s.role)"#, r#"Did you mean `"candidate"`?"#),
        (r#"servers[0].rol == "leader""#, "never finds a field `rol`. Did you mean `role`?"),
    ] {
        let remarks = raft.remarks(predicate);
        assert!(remarks.contains(expected), "{predicate}: {remarks}");
    }
}

#[test]
fn a_quick_search_stops_early_at_a_likely_mistake() {
    let site = Site::of(registry());
    let found = Start::of(&site, "multi-paxos").find("quick=true", r#""leader" in role"#, None);
    assert!(text(&found["remarks"][0]).contains(r#"Did you mean `"leader, recovered 0"`?"#), "{found}");
    assert!(found["looked_at"].as_u64() < Some(10_000) && found["resumable"] == true, "{found}");
}

#[test]
fn the_start_page_lists_the_main_models_first_with_their_stories() {
    let site = Site::of(registry());
    let (_, page) = site.get("/start-page");
    let rows = list(&page["models"]);
    let names: Vec<_> = rows.iter().map(|row| text(&row["name"])).collect();
    assert_eq!(names[..5], ["raft", "single-decree-paxos", "multi-paxos", "two-phase-commit", "lock-table"]);
    assert_eq!((rows.len(), &page["is_default"]), (registry().models_and_clusters().count(), &json!(false)));

    for row in rows.iter().filter(|row| row["cluster"] == false) {
        let (_, offered) = site.get(&format!("/models/{}/stories", text(&row["name"])));
        assert_eq!((&row["story"], &row["stepping"]), (&offered["stories"][0], &offered["stepping"]));
    }
}

#[test]
fn json_that_would_fill_the_memory_is_refused() {
    let site = Site::of(registry());
    let dense = format!("[{}0]", "{},".repeat(2_400_000));
    for (path, body) in [
        ("/runs", json!({ "kind": "trace", "text": format!("{{\"trace\":{dense}}}") }).to_string()),
        ("/runs", format!("{{\"kind\":\"trace\",\"text\":{dense}}}")),
        ("/counterexamples", format!("{{\"steps\":{dense}}}")),
    ] {
        let response = site.agent.post(site.url(path)).content_type("application/json").send(body).unwrap();
        let (status, answer) = super::read(response);
        assert!(status == 400 && text(&answer["error"]).contains("has too many values"), "{path}: {answer}");
    }
}

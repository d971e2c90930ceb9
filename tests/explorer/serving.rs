//! The server itself: its access check, bad requests, its queues and the description of its API.

use super::{Site, agent, agent_with, list, read, text};
use proofmark::registry;
use serde_json::{Value, json};
use std::time::Duration;

/// Nobody but the page of this server is answered, nothing that is wrong breaks it, and no file can be read.
#[test]
fn nobody_else_is_answered() {
    let site = Site::of(registry());
    let url = site.url("/models");
    let with = |name: &str, value: &str| read(site.agent.get(&url).header(name, value).call().unwrap()).0;
    let own = format!("http://{}", site.address);
    assert_eq!(with("accept", "*/*"), 200);
    assert_eq!(with("origin", &own), 200);
    assert_eq!(with("sec-fetch-site", "same-origin"), 200);
    assert_eq!(with("host", "evil.example"), 421);
    assert_eq!(with("host", &format!("evil.example:{}", site.address.port())), 421);
    assert_eq!(with("origin", "http://evil.example"), 403);
    assert_eq!(with("origin", "null"), 403);
    assert_eq!(with("sec-fetch-site", "cross-site"), 403);

    // A form of another site can send no JSON.
    let plain = site.agent.post(site.url("/cases")).content_type("text/plain").send("{\"model\":\"paxos\"}").unwrap();
    assert_eq!(plain.status(), 415);
    for (body, status) in [
        (json!({ "model": "no such" }), 400),
        (json!({ "model": "single-decree-paxos", "bound": "no such" }), 400),
        (json!({ "model": "single-decree-paxos", "set": { "acceptors": "many" } }), 400),
        (json!({ "model": "single-decree-paxos", "mutant": "../../etc/passwd" }), 400),
        (json!({ "model": "single-decree-paxos", "more": 1 }), 422),
        (json!([]), 422),
    ] {
        let (found, answer) = site.post("/cases", &body);
        assert_eq!(found, status, "{body}");
        assert!(!text(&answer["error"]).is_empty(), "{answer}");
    }
    let opened = site.ask("/cases", &json!({ "model": "two-phase-commit" }));
    let case = text(&opened["case"]);
    for path in [
        "/cases/none/states/0000000000000000".to_owned(),
        format!("/cases/{case}/states/0000000000000000"),
        format!("/cases/{case}/neighbourhood?around=0000000000000000"),
        "/counterexamples/..%2F..%2F..%2Fetc%2Fpasswd".to_owned(),
        "/counterexamples/%2Fetc%2Fpasswd".to_owned(),
        "/nothing".to_owned(),
    ] {
        let (status, answer) = site.get(&path);
        assert_eq!((status, text(&answer["error"]).is_empty()), (404, false), "{path}: {answer}");
    }
    for path in [
        format!("/cases/{case}/states/x"),
        format!("/cases/{case}/clusters?by=x"),
        format!("/cases/{case}/clusters?many=1"),
    ] {
        assert_eq!(site.get(&path).0, 400, "{path}");
    }
    for (path, body) in [
        (format!("/cases/{case}/walk"), json!({ "from": opened["initial"][0], "steps": 1_000_000, "seed": 0 })),
        ("/counterexamples".to_owned(), json!({ "schema": 1 })),
        ("/counterexamples".to_owned(), json!("<script>alert(1)</script>")),
        ("/runs".to_owned(), json!({ "kind": "trace", "text": "{\"trace\":1}" })),
        ("/runs".to_owned(), json!({ "kind": "trace", "text": "" })),
        ("/runs".to_owned(), json!({ "kind": "seed", "system": "no such", "seed": 0 })),
        ("/runs".to_owned(), json!({ "kind": "case", "system": "two-phase-commit", "case": "hand-over" })),
        ("/runs".to_owned(), json!({ "kind": "case", "system": "lock-table", "case": "--help" })),
        ("/runs".to_owned(), json!({ "kind": "case", "system": "lock-table", "case": "downgrade", "history": 0 })),
        ("/runs".to_owned(), json!({ "kind": "case", "system": "lock-table", "case": "downgrade", "history": 99 })),
        ("/runs".to_owned(), json!({ "kind": "case", "system": "lock-table", "case": "downgrade", "mutant": "no" })),
    ] {
        let (status, answer) = site.post(&path, &body);
        assert_eq!((status, text(&answer["error"]).is_empty()), (400, false), "{path}: {answer}");
    }
    let mut files = site.agent.get(format!("http://{}/../../Cargo.toml", site.address)).call().unwrap();
    assert!(files.status() == 404 || !files.body_mut().read_to_string().unwrap().contains("[package]"));
    let page = site.agent.get(format!("http://{}/", site.address)).call().unwrap();
    let policy = page.headers().get("content-security-policy").unwrap().to_str().unwrap();
    assert!(policy.starts_with("default-src 'none'") && !policy.contains("unsafe"), "{policy}");
    // It is still there.
    assert_eq!(site.get("/models").0, 200);
}

/// Other accounts of the machine can connect to loopback too.
#[test]
fn every_route_needs_the_token() {
    let site = Site::of(registry());
    let (_, document) = site.get("/openapi.json");
    let described = document["paths"].as_object().unwrap().keys().map(|path| path.replace(['{', '}'], ""));

    for path in described.chain(["/api/v1/openapi.json".to_owned()]) {
        let url = format!("http://{}{path}", site.address);
        for stranger in [agent(), agent_with(&"0".repeat(site.token.len()), Duration::from_mins(1))] {
            assert_eq!(stranger.get(&url).call().unwrap().status(), 401, "{path}");
            assert_eq!(stranger.post(&url).send_empty().unwrap().status(), 401, "{path}");
        }
    }
}

/// A search lets others in between, and ends when nobody waits for it any more.
#[test]
fn a_long_search_keeps_nobody_waiting() {
    let site = Site::of(registry());
    let opened = site.ask("/cases", &json!({ "model": "single-decree-paxos", "bound": "deep" }));
    let (case, start) = (text(&opened["case"]).to_owned(), text(&opened["initial"][0]).to_owned());
    let goal = json!({ "from": start, "goal": { "kind": "predicate", "text": "size(msgs) < 0" } });
    // Five leave at once; with four turns for searches, the sixth would wait for theirs.
    for _ in 0..5 {
        let agent = agent_with(&site.token, Duration::from_millis(300));
        assert!(agent.post(site.url(&format!("/cases/{case}/find"))).send_json(&goal).is_err(), "it takes longer");
    }
    let begun = std::time::Instant::now();
    site.state(&case, &start);
    let found = site.ask(
        &format!("/cases/{case}/find"),
        &json!({ "from": start, "goal": { "kind": "predicate", "text": "size(msgs) == 1" } }),
    );
    assert_eq!(list(&found["path"]["steps"]).len(), 1);
    assert!(begun.elapsed() < Duration::from_secs(20), "{:?}", begun.elapsed());
    // One that is under way, beside what others do.
    let bounded = json!({ "from": start, "goal": goal["goal"], "states": 20_000 });
    std::thread::scope(|scope| {
        let long = scope.spawn(|| site.ask(&format!("/cases/{case}/find"), &bounded));
        let mut looked = 0;
        while !long.is_finished() {
            site.state(&case, &start);
            looked += 1;
        }
        let found = long.join().unwrap();
        assert_eq!((&found["path"], &found["exhaustive"]), (&Value::Null, &json!(false)));
        assert!(looked > 3, "others were answered {looked} times");
    });
}

/// The description of the API names every path that answers, and each of them answers.
#[test]
fn the_description_is_of_what_answers() {
    let site = Site::of(registry());
    let (_, document) = site.get("/openapi.json");
    let opened = site.ask("/cases", &json!({ "model": "two-phase-commit" }));
    let (case, state) = (text(&opened["case"]), text(&opened["initial"][0]));
    let paths = document["paths"].as_object().unwrap();
    for (path, methods) in paths {
        let path = path.trim_start_matches("/api/v1").replace("{case}", case).replace("{state}", state);
        if methods.get("get").is_some() && !path.ends_with("/events") {
            let (status, answer) = site.get(&path);
            assert!(status == 200 || !text(&answer["error"]).contains("no such path"), "{path}: {answer}");
        }
        if methods.get("post").is_some() {
            let (status, answer) = site.post(&path, &json!({ "strange": 1 }));
            assert!(status != 404 && status != 405, "{path}: {answer}");
        }
    }
    assert_eq!(paths.len(), 27);
}

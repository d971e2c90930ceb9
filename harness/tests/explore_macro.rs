//! `proofmark_testing::explore!` serves each kind of model, and a driver. Each test starts itself as the server.

use proofmark_test_support::{Process, wait_for};
use proofmark_testing::driver::Driver;
use proofmark_testing::stateright::actor::{Actor, ActorModel, Id, Out};
use proofmark_testing::stateright::{Expectation, Model, Property};
use proofmark_testing::{Adapted, Config, check, drive, explore};
use serde_json::{Value, json};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;
use std::{env, thread};
use tempfile::TempDir;

/// A counter that stops at 3.
struct Counter;

impl Model for Counter {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        if *count < 3 { Some(count + 1) } else { None }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("small", |_, count| *count < 4)]
    }
}

#[test]
fn a_plain_model_can_be_searched_and_checked() {
    let Some(explorer) = Explorer::start(|| explore!(Counter)) else { return };
    assert!(explorer.process.output().contains("\nCounter: http://127.0.0.1:"));
    let page = ureq::get(&explorer.url).call().unwrap().body_mut().read_to_string().unwrap();
    assert!(page.contains("<title>proofmark explorer</title>"), "{page}");

    let case = explorer.post("cases", &json!({ "model": "Counter" }));
    assert_eq!(case["commands"]["check"], "proofmark_testing::check!(Counter);");
    let path = format!("cases/{}", case["case"].as_str().unwrap());

    let goal = json!({ "kind": "predicate", "text": "state == '2'" });
    let found = explorer.post(&format!("{path}/find"), &json!({ "from": case["initial"][0], "goal": goal }));
    assert_eq!(found["path"]["steps"].as_array().unwrap().len(), 2, "{found}");

    explorer.post(&format!("{path}/check"), &json!({}));
    let verdict =
        wait_for("the verdict", || explorer.get(&format!("{path}/check"))["verdict"].as_str().map(String::from));
    assert_eq!(verdict, "ok");
}

#[test]
fn a_described_model_keeps_its_properties() {
    let Some(explorer) = Explorer::start(|| explore!(Adapted::new(Counter).ends_only_if(|count| *count == 3))) else {
        return;
    };
    let case = explorer.post("cases", &json!({ "model": "Counter" }));
    assert_eq!(case["claims"][1]["name"], "deadlock", "{case}");
}

#[test]
fn an_actor_model_shows_its_processes_and_messages() {
    struct Greeter;

    impl Actor for Greeter {
        type Msg = &'static str;
        type State = ();
        type Timer = ();
        type Random = ();
        type Storage = ();

        fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) {
            out.send(Id::from(1 - usize::from(id)), "hello");
        }
    }

    let model = ActorModel::new((), ()).actors([Greeter, Greeter]).property(Expectation::Always, "true", |_, _| true);
    let Some(explorer) = Explorer::start(|| explore!(model)) else { return };
    let case = explorer.post("cases", &json!({ "model": "Greeter" }));
    assert_eq!(case["processes"].as_array().unwrap().len(), 2, "{case}");

    let messages = explorer.get(&format!("cases/{}/initial-messages", case["case"].as_str().unwrap()));
    assert!(messages.to_string().contains("hello"), "{messages}");
}

#[test]
fn the_counterexample_of_a_test_with_the_same_options_is_offered() {
    let Some(explorer) = Explorer::start(|| {
        let config = Config::new().name("stuck").forbid_deadlock().up_to_depth(10);
        catch_unwind(AssertUnwindSafe(|| check!(Counter, config.clone()))).unwrap_err();
        catch_unwind(|| check!(Counter, Config::new().forbid_deadlock())).unwrap_err();
        explore!(Counter, config);
    }) else {
        return;
    };
    let shown = explorer.get(&format!("counterexamples/{}", explorer.offered_id("stuck")));
    assert_eq!(shown["case"]["model"], "stuck");
    assert_eq!(shown["property"], "deadlock");
    assert_eq!(shown["verdict"], "reproduced");
}

/// Returns a driver whose code fails in its second step.
fn doubling() -> Driver<Counter, u8> {
    drive!(Counter)
        .create(|_| Ok(0))
        .perform(|count, (), _| {
            *count = 2 * *count + 1;
            Ok(())
        })
        .agree(|count, model| model.equals("count", *count, |count| *count))
}

#[test]
fn a_model_without_its_driver_offers_only_its_own_counterexamples() {
    let Some(explorer) = Explorer::start(|| {
        catch_unwind(|| check!(Counter, Config::new().forbid_deadlock())).unwrap_err();
        catch_unwind(|| doubling().assert_ok()).unwrap_err();
        explore!(Counter, Config::new().forbid_deadlock());
    }) else {
        return;
    };
    let shown = explorer.get(&format!("counterexamples/{}", explorer.offered_id("Counter")));
    assert_eq!(shown["property"], "deadlock");
}

#[test]
fn a_driver_repeats_its_saved_failure() {
    let Some(explorer) = Explorer::start(|| {
        catch_unwind(|| doubling().assert_ok()).unwrap_err();
        explore!(doubling());
    }) else {
        return;
    };
    let id = explorer.offered_id("Counter");
    assert_eq!(explorer.get(&format!("counterexamples/{id}"))["verdict"], "reproduced");
    let run = explorer.post("runs", &json!({ "kind": "counterexample", "id": id }));
    assert_eq!(run["system"], "Counter", "{run}");
}

#[test]
fn nothing_is_served_in_ci() {
    if env::var_os(IS_CHILD).is_some() {
        return explore!(Counter);
    }
    let directory = tempfile::tempdir().unwrap();
    let output = Process::start(this_test().env("CI", "true"), directory.path()).finish();
    assert!(output.contains("`explore!` does not open Counter, because the variable CI is set"), "{output}");
    assert!(!output.contains("http:"), "{output}");
}

/// A child process that runs `explore!`.
struct Explorer {
    process: Process,
    /// The address of the page, without the token.
    url: String,
    token: String,
    _directory: TempDir,
}

impl Explorer {
    /// Starts the current test in a child process. There, it calls `serve` instead and returns `None`.
    fn start(serve: impl FnOnce()) -> Option<Self> {
        if env::var_os(IS_CHILD).is_some() {
            serve();
            return None;
        }

        let directory = tempfile::tempdir().unwrap();
        let mut process = Process::start(this_test().env_remove("CI"), directory.path());
        wait_for("the URL", || {
            assert_eq!(process.status(), None);
            process.output().find("Ctrl-C")
        });

        let output = process.output();
        let printed = output.split_whitespace().find(|word| word.starts_with("http://")).unwrap();
        let (url, token) = printed.split_once("#token=").unwrap();
        Some(Self { process, url: url.to_owned(), token: token.to_owned(), _directory: directory })
    }

    /// Returns the ID in the only link to a counterexample of the model.
    fn offered_id(&self, model: &str) -> String {
        let output = self.process.output();
        let link = format!("{}#token={}&model={model}&counterexample=", self.url, self.token);
        let ids: Vec<_> = output.split_whitespace().filter_map(|word| word.strip_prefix(&link)).collect();
        assert_eq!(ids.len(), 1, "{output}");
        ids[0].to_owned()
    }

    fn get(&self, path: &str) -> Value {
        let request = ureq::get(format!("{}api/v1/{path}", self.url));
        request.header("authorization", self.bearer()).call().unwrap().body_mut().read_json().unwrap()
    }

    fn post(&self, path: &str, body: &Value) -> Value {
        let request = ureq::post(format!("{}api/v1/{path}", self.url));
        request.header("authorization", self.bearer()).send_json(body).unwrap().body_mut().read_json().unwrap()
    }

    fn bearer(&self) -> String {
        format!("Bearer {}", self.token)
    }
}

/// Returns a command that runs the current test as a child. libtest captures its output, as in a user's `cargo test`.
fn this_test() -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", thread::current().name().unwrap()]).env(IS_CHILD, "1");
    command
}

const IS_CHILD: &str = "PROOFMARK_TEST_EXPLORES";

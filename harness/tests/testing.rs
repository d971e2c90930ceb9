//! Tests of the checks for users' tests: the inputs that they accept, and their messages for all others.

use crate::mutex::{AsModel, Bug, Mutex, MutexModel, Mutexes, OneHolder, Reply, Request};
use proofmark_core::NodeId;
use proofmark_engine::{Config, check};
use proofmark_harness::cluster::{Cluster, RequestFilter, System};
use proofmark_harness::links::{self, CodeMutant, Linked};
use proofmark_harness::mapping::Refines;
use proofmark_harness::registry::Registry;
use proofmark_harness::testing;
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Domain, Model, Property, Temporal, Value};
use std::cell::Cell;
use std::convert::Infallible;
use std::panic::{self, AssertUnwindSafe, UnwindSafe};
use std::sync::Once;

/// Two clients read a counter, then write back what they read plus one.
struct Counter {
    /// Whether a client waits until the other has written.
    has_lock: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct State {
    counter: u8,
    clients: [Client; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Client {
    Idle,
    HasRead(u8),
    Done,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Action {
    Read(usize),
    Write(usize),
}

impl Model for Counter {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { counter: 0, clients: [Client::Idle; 2] }]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend((0..2).flat_map(|client| [Action::Read(client), Action::Write(client)]));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match (action, state.clients) {
            (Action::Read(client), clients) if clients[client] == Client::Idle => {
                next.clients[client] = Client::HasRead(state.counter);
                let is_locked = matches!(clients[1 - client], Client::HasRead(_));
                (!self.has_lock || !is_locked).then_some(next)
            }
            (Action::Write(client), clients) => {
                let Client::HasRead(seen) = clients[client] else { return None };
                next.counter = seen + 1;
                next.clients[client] = Client::Done;
                Some(next)
            }
            (Action::Read(_), _) => None,
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("no increment is lost", |_, state: &State| {
                state.clients != [Client::Done; 2] || state.counter == 2
            }),
            Property::sometimes("both finish", |_, state: &State| state.clients == [Client::Done; 2]),
        ]
    }
}

/// Counts up to a number.
struct Count {
    from: u64,
    to: u64,
}

impl Model for Count {
    type State = u64;
    type Action = ();

    fn init_states(&self) -> Vec<u64> {
        vec![self.from]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u64, (): ()) -> Option<u64> {
        (*count != self.to).then(|| count + 1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::sometimes("reaches a million", |_, &count| count == 1_000_000)]
    }
}

/// Returns the message with which a check fails, and the line of this file that it names.
fn failure(check: impl FnOnce() + UnwindSafe) -> (String, u32) {
    thread_local! {
        static LINE: Cell<u32> = const { Cell::new(0) };
    }
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let print = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            LINE.set(panic.location().filter(|place| place.file() == file!()).map_or(0, panic::Location::line));
            print(panic);
        }));
    });
    let panic = panic::catch_unwind(check).expect_err("the check passes");
    (*panic.downcast::<String>().expect("a message"), LINE.get())
}

#[test]
fn a_model_that_holds_passes() {
    check!(Counter { has_lock: true });
    testing::check_bounds::<MutexModel>();
    testing::check_bound::<MutexModel>("ci");
}

#[test]
fn a_violation_is_shown_with_its_steps() {
    let (message, line) = failure(|| _ = check!(Counter { has_lock: false }));
    assert_eq!(line, std::line!() - 1);
    let expected = "\
Counter violates `no increment is lost` (always):
  0  initially
       State {
           counter: 0,
           clients: [
               Idle,
               Idle,
           ],
       }
  1  Read(0)
       clients[0]  Idle -> HasRead(0)
  2  Read(1)
       clients[1]  Idle -> HasRead(0)
  3  Write(0)
       counter     0 -> 1
       clients[0]  HasRead(0) -> Done
  4  Write(1)
       clients[1]  HasRead(0) -> Done
stated in: harness/tests/testing.rs:74
page: ";
    assert!(message.starts_with(expected), "{message}");
}

#[test]
fn a_registry_replays_the_counterexample_that_a_test_has_saved() {
    use proofmark_harness::replay::{self, Replay};

    let (message, _) = failure(|| _ = check!(Counter { has_lock: false }));
    let path = message.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();

    let registry = Registry::new().plain("Counter", "", || Counter { has_lock: false });
    let (saved, case) = replay::load(&registry, path.as_ref()).unwrap();
    assert!(matches!(case.subject.replay(&saved), Replay::Reproduced(_)));
}

#[test]
fn a_check_that_shows_nothing_fails() {
    let (vacuous, _) = failure(|| _ = check!(Count { from: 0, to: 9 }));
    assert!(vacuous.starts_with("Count is vacuous: no state satisfies `reaches a million`\n"), "{vacuous}");
    let limited = Config::new().max_states(100);
    let (incomplete, _) = failure(move || _ = check!(Count { from: 0, to: u64::MAX }, limited));
    assert!(incomplete.starts_with("Count is incomplete: the limit of 100 states was reached; "), "{incomplete}");
}

#[test]
fn what_cannot_be_checked_fails() {
    let (broken, _) = failure(|| _ = check!(Count { from: u64::MAX, to: 0 }));
    assert!(broken.starts_with("while checking Count: "), "{broken}");
    assert!(broken.ends_with("attempt to add with overflow"), "{broken}");
    let (unknown, _) = failure(|| testing::check_bound::<MutexModel>("large"));
    assert!(unknown.starts_with("no bound of mutex-model is named `large`\n"), "{unknown}");
}

#[test]
fn code_that_does_as_its_model_conforms() {
    testing::conform::<Mutexes>();
}

#[test]
fn a_bug_in_the_code_is_shown_with_its_steps() {
    let (explored, line) = failure(|| testing::conform::<Broken<false>>());
    assert_eq!(line, std::line!() - 1);
    assert!(explored.starts_with("broken-mutex.cluster at ci violates `refines mutex-model` (refinement):\n"));
    assert!(explored.contains("\n  4  a client asks node 0: Request { client: 0, operation: Unlock }\n"), "{explored}");
    assert!(explored.ends_with(" and run `conform broken-mutex`."), "{explored}");

    let (simulated, _) = failure(|| testing::conform::<Broken<true>>());
    assert!(
        simulated.starts_with("broken-mutex violates `the history is linearizable` in client histories, at seed 0:\n"),
        "{simulated}"
    );
    assert!(simulated.contains("\n  2  a client asks node 0: Request { client: 0, operation: Lock }\n"), "{simulated}");
}

/// The mutex with a bug: it serves the latest waiter, or announces a grant too early.
#[derive(Clone)]
struct Broken<const TOO_EARLY: bool>(Mutexes);

impl<const TOO_EARLY: bool> System for Broken<TOO_EARLY> {
    type Core = Mutex;
    type Bug = Bug;

    const NAME: &'static str = "broken-mutex";
    const ABOUT: &'static str = "A mutex with a bug.";
    const MUTANTS: &'static [CodeMutant<Bug>] = &[];

    fn constants() -> Vec<Constant> {
        Mutexes::constants()
    }

    fn bounds() -> Vec<Bound> {
        Mutexes::bounds()
    }

    fn new(constants: &Constants, _: Option<Bug>) -> Result<Self, ConstantError> {
        let bug = if TOO_EARLY { Bug::ToldTooEarly } else { Bug::LastFirst };
        Mutexes::new(constants, Some(bug)).map(Self)
    }

    fn configs(&self) -> Vec<Option<Bug>> {
        self.0.configs()
    }

    fn requests(&self) -> Vec<(NodeId, Request)> {
        self.0.requests()
    }

    fn at_any_time(&self) -> Option<RequestFilter<Mutex>> {
        self.0.at_any_time()
    }

    fn crashes(&self) -> u32 {
        self.0.crashes()
    }

    fn is_simulated(&self) -> bool {
        self.0.is_simulated()
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        Mutexes::simulated(seed)
    }

    fn claims(&self) -> Vec<Temporal<Cluster<Self>>> {
        let refinement = Temporal::refinement("refines mutex-model", Refines::instance(self.mapping(), 0));
        let of_runs = if self.is_simulated() { links::claims(self) } else { Vec::new() };
        std::iter::once(refinement).chain(of_runs).collect()
    }
}

impl<const TOO_EARLY: bool> Linked for Broken<TOO_EARLY> {
    type Mapping = AsModel;
    type Service = OneHolder;

    fn mapping(&self) -> AsModel {
        self.0.mapping()
    }

    fn with_model_bug(self, bug: Infallible) -> Self {
        match bug {}
    }

    fn guards() -> Vec<(&'static str, [Infallible; 2])> {
        Mutexes::guards()
    }

    fn service(&self) -> OneHolder {
        self.0.service()
    }

    fn answers(request: &Request, reply: &Reply) -> bool {
        Mutexes::answers(request, reply)
    }

    fn driven() -> Vec<(&'static str, Value)> {
        Mutexes::driven()
    }

    fn sizes() -> &'static [&'static str] {
        Mutexes::sizes()
    }
}

/// Traces that two clients have recorded of the counter without a lock.
#[test]
fn a_trace_is_a_behaviour_or_fails_the_test() {
    let registry = Registry::new().plain("counter", "", || Counter { has_lock: false });
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("trace.jsonl");
    let record = |counter: u8| {
        let event = "{\"node\":0,\"action\":\"Write(0)\"}\n{\"node\":1,\"action\":\"Write(1)\",\"state\":{\"counter\":";
        std::fs::write(&path, format!("{event}{counter}}}}}\n")).unwrap();
    };
    for possible in [1, 2] {
        record(possible);
        testing::Checks::new().accept(["assumed-step:Read"]).trace(&registry, "counter", &[&path]);
    }
    record(3);
    let (message, _) = failure(AssertUnwindSafe(|| testing::trace(&registry, "counter", &[&path])));
    assert!(message.contains("counter is 3 and should be"), "{message}");
    let page = directory.path().join("trace.jsonl.html");
    assert!(message.contains(&*page.to_string_lossy()), "{message}");
    assert!(std::fs::read_to_string(page).unwrap().contains("\"verdict\":\"diverges\""));
}

#[test]
fn a_trace_that_omits_a_step_fails_unless_that_is_accepted() {
    let registry = Registry::new().plain("counter", "", || Counter { has_lock: false });
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("trace.jsonl");
    std::fs::write(&path, r#"{"node":0,"action":{"Write":0}}"#).unwrap();
    let (message, _) = failure(AssertUnwindSafe(|| testing::trace(&registry, "counter", &[&path])));
    assert!(message.contains(r#"add `.accept(["assumed-step:Read"])`"#), "{message}");
    testing::Checks::new().accept(["assumed-step:Read"]).trace(&registry, "counter", &[&path]);

    let (message, _) =
        failure(AssertUnwindSafe(|| testing::trace_without_assumed_steps(&registry, "counter", &[&path])));
    assert!(message.contains("trace.jsonl:1") && message.contains("--no-assumed-steps"), "{message}");
}

#[test]
fn a_trace_may_have_constants_of_its_model() {
    let lock = Constant { name: "lock", domain: Domain::Boolean, about: "" };
    let model = |constants: &Constants| Counter { has_lock: constants.is("lock") };
    let registry = Registry::new().plain_with("counter", "", vec![(lock, false.into())], model);
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("trace.jsonl");
    let event =
        "{\"node\":0,\"action\":\"Write(0)\"}\n{\"node\":1,\"action\":\"Write(1)\",\"state\":{\"counter\":1}}\n";
    std::fs::write(&path, event).unwrap();
    testing::Checks::new().accept(["assumed-step:Read"]).trace(&registry, "counter", &[&path]);
    let header = "{\"trace\":3,\"model\":\"counter\",\"constants\":{\"lock\":true}}";
    std::fs::write(&path, format!("{header}\n{event}")).unwrap();
    let (message, _) = failure(AssertUnwindSafe(|| testing::trace(&registry, "counter", &[&path])));
    assert!(message.contains("counter is 1 and should be"), "{message}");
}

/// A state that any action sets to its own value.
struct Switch;

impl Model for Switch {
    type State = bool;
    type Action = bool;

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, _: &bool, actions: &mut Vec<bool>) {
        actions.extend([false, true]);
    }

    fn next_state(&self, _: &bool, is_on: bool) -> Option<bool> {
        Some(is_on)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::eventually("is on", |_, &is_on| is_on)]
    }
}

#[test]
fn an_unfair_loop_names_the_option_that_rules_it_out() {
    let adapted = || proofmark_vocabulary::Adapted::new(Switch);
    let (message, _) = failure(|| _ = check!(adapted()));
    let expected = "Switch violates `is on` (eventually):\nthe loop is unfair: it never takes the action \"true\", \
                    which stays enabled; if the real system would take it, assume so with `Adapted::weakly_fair`\n";
    assert!(message.starts_with(expected), "{message}");
    check!(adapted().weakly_fair("switch on", |&is_on| is_on));
}

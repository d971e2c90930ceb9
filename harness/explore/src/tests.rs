//! Tests the explorer's responses as the JSON that the server sends.

use super::view::{AskedCase, AskedExport, AskedPath, AskedStep, Goal, StartView};
use super::{Budget, ExplorerState};
use proofmark_check::internal::StaterightPath;
use proofmark_registry::Registry;
use proofmark_registry::store::Store;
use proofmark_vocabulary::{
    Bound, Catalogued, Constant, ConstantError, Constants, Describe, Domain, Model, Mutant, Plain, Profile, Property,
    PropertySet, Value,
};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A clock whose readings need more than the 53 bits of a `double`.
struct Clock {
    start: usize,
}

impl Model for Clock {
    type State = usize;
    type Action = usize;

    fn init_states(&self) -> Vec<usize> {
        vec![self.start]
    }

    fn actions(&self, now: &usize, actions: &mut Vec<usize>) {
        actions.extend((*now < self.start + 3).then_some(now + 1));
    }

    fn next_state(&self, _: &usize, next: usize) -> Option<usize> {
        Some(next)
    }

    fn as_svg(&self, path: StaterightPath<usize, usize>) -> Option<String> {
        assert_ne!(*path.last_state(), 9, "a drawing may fail");
        Some(format!("<svg>{:?}</svg>", path.into_states()))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("early", |clock: &Self, now: &usize| *now < clock.start + 3)]
    }
}

impl Describe for Clock {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Tick"]
    }

    fn action_kind(&self, _: &usize) -> usize {
        0
    }

    fn action_in_words(&self, next: &usize) -> String {
        format!("the clock shows {next}")
    }

    fn value(&self, now: &usize) -> Value {
        Value::record([("now", (*now).into())])
    }
}

impl Catalogued for Clock {
    type Bug = ();

    const NAME: &'static str = "clock";
    const ABOUT: &'static str = "A clock that counts nanoseconds.";
    const MUTANTS: &'static [Mutant<()>] = &[];

    fn constants() -> Vec<Constant> {
        vec![Constant { name: "start", domain: Domain::Integer(0, i64::MAX), about: "the first reading" }]
    }

    fn bounds() -> Vec<Bound> {
        vec![Bound {
            name: "ci",
            about: "Three ticks.",
            profile: Profile::Ci,
            constants: vec![("start", 0_i64.into())],
            properties: PropertySet::All,
            expected: &[],
            counts: None,
            keeps_fingerprints: false,
        }]
    }

    fn new(constants: &Constants, _: Option<()>) -> Result<Self, ConstantError> {
        Ok(Self { start: constants.number("start") })
    }
}

/// Returns an explorer that starts with this case and stores its counterexamples in `directory`.
fn explorer(asked: &AskedCase, directory: &Path) -> ExplorerState {
    let AskedCase { model, bound, set, mutant } = asked.clone();
    let start = StartView { model, bound, set, mutant, counterexample: None };
    let registry = Registry::new().model::<Clock>().story("Ticks", STORY);
    let registry = registry.described("plain", "", || Plain(Clock { start: 7 }));
    ExplorerState::new(Arc::new(registry), Store::within(directory), "proofmark".into(), start)
}

/// A script opens as a path, and one with a step that is not enabled is refused with those that are.
#[test]
fn scripts_are_stepped() {
    let directory = tempfile::tempdir().unwrap();
    let explorer = explorer(&AskedCase { model: "clock".into(), ..AskedCase::default() }, directory.path());
    let step =
        |lines: &str| explorer.read_counterexample("the file", &format!("model: clock\nset: start=5\n\n{lines}"));

    let allowed = step("the clock shows 6\nthe clock ...\n").unwrap();
    assert_eq!((allowed.verdict, allowed.property.as_str(), allowed.path.steps.len()), ("allowed", "", 2));
    assert_eq!(allowed.case.constants["start"], 5_i64.into());

    let violated = step("the clock ...\nthe clock ...\nthe clock ...\nviolated: early\n").unwrap();
    assert_eq!((violated.verdict, violated.property.as_str()), ("reproduced", "early"));
    assert!(violated.path.changed.is_none());

    let refused = step("the clock shows 7\n").unwrap_err().to_string();
    assert!(refused.contains("is not enabled") && refused.contains("the clock shows 6"), "{refused}");
}

/// Numbers beyond 2^53 have all their digits in what is answered, found, written to files and read again.
#[test]
fn large_integers_are_exact() {
    const START: u64 = (1 << 53) + 1;
    let asked = AskedCase {
        model: "clock".into(),
        set: BTreeMap::from([("start".into(), START.to_string())]),
        ..AskedCase::default()
    };
    let directory = tempfile::tempdir().unwrap();
    let explorer = explorer(&asked, directory.path());
    let open = explorer.open(&asked).unwrap();
    let first = open.view.initial[0].clone();
    assert!(serde_json::to_string(&open.view).unwrap().contains(&format!("\"constants\":{{\"start\":{START}}}")));
    let state = serde_json::to_string(&open.state(&first).unwrap()).unwrap();
    assert!(state.contains(&format!("\"value\":{{\"now\":{START}}}")), "{state}");
    assert!(state.contains(&format!("\"after\":{}", START + 1)), "{state}");

    let budget = Budget::new(100, Duration::from_mins(1), Arc::default());
    let find = |text: String| {
        open.shortest_path(&first, &Goal::Predicate { text }, &budget).unwrap().path.map(|path| path.steps.len())
    };
    assert_eq!(find(format!("now == {}", START + 2)), Some(2));
    assert_eq!(find(format!("now == {}", START - 1)), None, "another number, though the same `double`");
    assert_eq!(open.clusters("field:now", &budget).unwrap().clusters[3].key, (START + 3).to_string());

    let steps = (1..=3).map(|tick| AskedStep { action: format!("the clock shows {}", START + tick), to: None });
    let path = AskedPath { start: None, steps: steps.collect() };
    let export = AskedExport { path, back_to: None, property: Some("early".into()) };
    let file = explorer.export(&open, &export, "json").unwrap();
    let read = explorer.read_counterexample("the file", &file).unwrap();
    assert_eq!((read.case.case, read.path.steps.len(), read.path.changed.is_none()), (open.view.case.clone(), 3, true));
    let page = explorer.page(&asked, None).unwrap();
    assert!(page.contains(&format!("\"value\":{{\"now\":{START}}}")));
}

const STORY: &str = "\u{feff}# A clock\r\n#\r\n# ticks.\r\nmodel: clock\r\n\r\n# First.\r\nthe clock ...\r\nthe clock ...\r\n\
    # Third.\r\nthe clock ...\r\n# Too late.\r\nviolated: early\r\n# End.";

#[test]
fn the_comments_of_a_story_are_its_description_and_captions() {
    let directory = tempfile::tempdir().unwrap();
    let explorer = explorer(&AskedCase::default(), directory.path());
    let row = &explorer.stories("clock").unwrap().stories[0];
    assert_eq!((row.title.as_str(), row.about.as_str()), ("Ticks", "A clock ticks."));
    assert!(explorer.stories("plain").unwrap().stories.is_empty());

    let story = explorer.story("clock", &row.id, &Budget::new(0, Duration::ZERO, Arc::default())).unwrap();
    assert_eq!(story.captions, BTreeMap::from([(1, "First.".into()), (3, "Third. Too late. End.".into())]));
}

#[test]
fn a_story_needs_a_model_and_a_title_of_its_own() {
    let error = |script| {
        let registry = Registry::new().model::<Clock>().story("Ticks", STORY).story("Ticks", script);
        registry.validate().unwrap_err().to_string()
    };
    assert!(error("ticks.behaviour").contains("`model: NAME`"));
    assert!(error("model: watch").contains("watch"));
    assert!(error(STORY).contains("two with this title"));
}

#[test]
fn a_plain_model_has_fields_and_staterights_drawing() {
    let asked = AskedCase { model: "plain".into(), ..AskedCase::default() };
    let directory = tempfile::tempdir().unwrap();
    let explorer = explorer(&asked, directory.path());
    let open = explorer.open(&asked).unwrap();
    assert_eq!(open.state(&open.view.initial[0]).unwrap().fields, Some(Value::Integer(7)));

    let mut path = AskedPath { start: None, steps: vec![AskedStep { action: "8".into(), to: None }] };
    assert_eq!(open.drawing(&path).unwrap().unwrap(), "<svg>[7, 8]</svg>");

    // A page leaves out a drawing that panics.
    path.steps.push(AskedStep { action: "9".into(), to: None });
    let page = explorer.export(&open, &AskedExport { path, back_to: None, property: None }, "html").unwrap();
    assert!(page.contains(r#""drawings":{"0":"\u003csvg>[7]\u003c/svg>","1":"\u003csvg>[7, 8]\u003c/svg>"}"#));
}

//! The page of a failed test: one HTML file that needs neither a server nor a network.
//!
//! A tool describes each of its findings as a [`Page`], saves it, and ends the finding's report with the returned lines:
//!
//! ```text
//! page: /project/.proofmark/counterexamples/Queue-f0989035d5-7c41e2b9.html
//! repeat: PROOFMARK_PIN=/project/.proofmark/counterexamples/Queue-f0989035d5.json cargo test -p queue --lib -- --exact conforms
//! saved as: /project/.proofmark/counterexamples/Queue-f0989035d5.json
//! ```
//!
//! All texts may come from users, and need no escaping. In the rule and its explanation, backticks enclose code. Build the
//! structs with `..Default::default()`. The front end is in `harness/explore/page/src/failure_page`.
//!
//! # Browser tests
//! The browser tests open the pages of tests that have really failed. For each tool, one test of `proofmark-testing`
//! has `for_the_browser` in its name, puts [`MARKUP`] into an action or a value, and passes its report to
//! [`keep_for_browser`]. `cargo test --workspace --test all --test crash_points for_the_browser` runs them all.

mod html;

pub use proofmark_base::quotes::Section;
pub use proofmark_check::source_location::Place;
pub use proofmark_vocabulary::{Fault, Message, Scene, Value};

use super::steps::plain;
use super::store;
use proofmark_base::failure_file;
use proofmark_base::repeat::{Repeat, test_name};
use proofmark_check::counterexample_file::Saved;
use proofmark_check::state_text;
use serde::{Deserialize, Serialize};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;
use std::{env, fs};

/// A failure, as its page shows it.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// The tool, as users write it, such as `drive!` or `Threads`.
    pub tool: &'static str,
    /// The name of the model or the object under test.
    pub title: String,
    /// One line that says which rule is broken. It is the page's heading.
    pub rule: String,
    /// A few lines that say why, such as the message of a panic. Their indentation is kept.
    pub explanation: String,
    /// The place where the rule is stated, or where the code has panicked. The page quotes the statement that starts
    /// there, and shows first those variables of the state that it names.
    pub stated: Option<Place>,
    /// The names of the nodes or threads. Scenes refer to them by index. Without lanes, the steps form a plain list.
    pub lanes: Vec<String>,
    /// The start of the run, and then each step. Messages that are in flight at the start count as sent by it.
    pub steps: Vec<Step>,
    /// The index of the step at which the page opens. The default is the last.
    pub failing: Option<usize>,
    /// The index of the step to whose state the last one returns, if the behaviour is a lasso.
    pub back_to: Option<usize>,
    /// Further evidence, such as the files after a crash. The page shows it beside the steps, in this order.
    pub sections: Vec<Section>,
    /// Sentences about the run, such as how far it was shrunk.
    pub notes: Vec<String>,
    /// The output of the run, if the tool can capture it.
    pub output: String,
    /// The way to run the test again.
    pub repeat: Repeat,
}

/// A step of a failed run.
#[derive(Clone, Debug, Default)]
pub struct Step {
    /// The action in words. The first step may leave it empty. An action that starts with two spaces is shown as a part
    /// of the step before it.
    pub action: String,
    /// The state afterwards, if the tool knows it. The page finds the changes since the last step that has a state.
    /// A text is read as that of `{:#?}`, which is the state of a plain model.
    pub state: Option<Value>,
    /// The step's lane, its messages and its fault. An arrow joins the sending and the receipt of equal messages, and a
    /// lane is down from a crash until its restart.
    pub scene: Scene,
    /// The index of the step that has invoked the operation which returns here. A bar in the lane joins the two.
    pub invoked_at: Option<usize>,
    /// A few words that stand out beside the action, such as `not synced` or `stale read`.
    pub mark: Option<String>,
    /// The values of the code that were compared after this step.
    pub compared: Vec<Compared>,
}

/// A value of the code, beside the model's.
#[derive(Clone, Debug)]
pub struct Compared {
    /// The name of the comparison, such as `result`.
    pub name: String,
    /// The code's value. A text is shown without quotes, so it can be a `Debug` text.
    pub code: Value,
    /// The values that the model allows instead. It is empty if the code's value is right.
    pub expected: Vec<Value>,
}

/// The result of saving a failure.
#[derive(Clone, Debug)]
pub struct Files {
    /// The closing lines of the report. The last has no line break.
    pub lines: String,
    /// The files that the user can keep or open.
    pub written: Written,
}

/// The new files of a failure. Of several failures, the greatest counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Written {
    /// There is no file to pin, since it could not be written, or is a pin already.
    #[default]
    Nothing,
    /// The failure is saved, but has no page.
    File,
    /// The failure is saved beside its page.
    FileAndPage,
}

impl Page {
    /// Writes the saved failure and its page, as `ID.json` and `ID-TEST.html`. An error is only reported in the
    /// returned lines, so that it does not hide the failure.
    ///
    /// Call it on the test's own thread, once for each finding.
    pub fn save(&self, id: &str, saved: &Saved) -> Files {
        let text = store::file_text(saved);
        let file = match store::save_for_test(id, &text) {
            Ok(file) => file,
            Err(error) => return Files { lines: format!("not saved: {error}"), written: Written::Nothing },
        };

        let is_too_large = failure_file::is_too_large_for_pin(&text);
        drop(text);
        // An empty variable counts as unset, so the test then finds its failure again.
        let pin = if is_too_large { Path::new("") } else { &file };
        let note = if is_too_large { TOO_LARGE } else { "" };
        let Files { lines, written } = self.write(&file, pin);
        Files { lines: format!("{note}{lines}\nsaved as: {}", shown(&file)), written }
    }

    /// Like [`Self::save`], for the failure of a pin. It writes only the page, and not into the pin's directory.
    pub fn save_for_pin(&self, pin: &Path) -> Files {
        let file = std::path::absolute(pin).unwrap_or_else(|_| pin.to_owned());
        let files = self.write(&file, &file);
        Files { lines: format!("{}\npinned in: {}", files.lines, shown(pin)), written: Written::Nothing }
    }

    /// Writes the page, and returns the lines `page:` and `repeat:`. The command sets `PROOFMARK_PIN` to `pin`.
    fn write(&self, saved: &Path, pin: &Path) -> Files {
        let command = self.repeat.pin(pin);
        let written = store::directory_for_test().and_then(|directory| {
            let page = directory.join(page_name(saved));
            store::ensure_content(&page, &html::render(self, saved, &command)).map(|()| page)
        });
        let (line, written) = match &written {
            Ok(page) => (format!("page: {}", shown(page)), Written::FileAndPage),
            Err(error) => (format!("no page: {error}"), Written::File),
        };
        Files { lines: format!("{line}\nrepeat: {}", plain(&command)), written }
    }
}

impl From<&proofmark_check::Step> for Step {
    fn from(step: &proofmark_check::Step) -> Self {
        Self { action: step.action.clone().unwrap_or_default(), state: Some(step.state.clone()), ..Self::default() }
    }
}

/// Adds advice on the new files to the report of a tool that has the method `pin_file`.
pub fn with_pin_advice(report: String, written: Written) -> String {
    let start = match written {
        Written::Nothing => return report,
        Written::File => "To keep the run",
        Written::FileAndPage => "Open the page to step through the run. To keep it",
    };
    format!("{report}\n{start} as a test, copy the saved file and add `.pin_file(FILE)`.")
}

/// Returns the value for a text of `{:#?}`, with its fields and elements where they can be told.
pub fn value_of(debug_text: &str) -> Value {
    state_text::with_names(debug_text)
}

/// Copies the first page of a report to where the browser tests look for it. The directory is
/// `env!("CARGO_TARGET_TMPDIR")`, and the kind is `check`, `drive`, `crash-points`, `nodes` or `threads`.
///
/// # Panics
/// If the report names no page, or that cannot be copied.
#[track_caller]
pub fn keep_for_browser(report: &str, directory: &str, kind: &str) {
    let Some(page) = report.lines().find_map(|line| line.strip_prefix("page: ")) else {
        panic!("the report names no page:\n{report}")
    };
    let directory = Path::new(directory).join("failure-pages");
    fs::create_dir_all(&directory).expect("cannot create the directory of the pages");
    fs::copy(page, directory.join(format!("{kind}.html"))).expect("cannot copy the page");
}

/// Returns the name of this test's page for a saved failure. Several tests may save the same steps, but the page also
/// has the values of the code and the command of the test.
fn page_name(saved: &Path) -> String {
    // Cargo names the program `TARGET-HASH`, and that hash changes with the options of the build.
    let program = env::current_exe().unwrap_or_default();
    let target = program.file_stem().and_then(|name| name.to_str()?.split('-').next());

    let mut hasher = DefaultHasher::new();
    env::var_os("CARGO_PKG_NAME").hash(&mut hasher);
    target.hash(&mut hasher);
    test_name().hash(&mut hasher);
    format!("{}-{:08x}.html", saved.file_stem().unwrap_or_default().display(), hasher.finish() >> 32)
}

fn shown(path: &Path) -> String {
    plain(&path.display().to_string())
}

/// A text that would run a script if a page took it for markup. Its `Debug` text has no escapes.
pub const MARKUP: &str = "</script><img src=x onerror=alert(1)><!--";

const TOO_LARGE: &str = "The saved file is too large for a pin, so the command runs the whole test.\n";

//! The macro `explore!`.
//!
//! The macro erases the model's type as `drive!` does, and makes a registry with this one entry. So the user's crate
//! compiles no search for it.

use proofmark_engine::Config;
use proofmark_engine::driver::Driver;
use proofmark_engine::internal::kind::Probe;
use proofmark_engine::internal::link::Link;
use proofmark_engine::internal::search::name_in_files;
use proofmark_engine::internal::steps::plain;
use proofmark_explore::ExplorerState;
use proofmark_explore::server::Access;
use proofmark_explore::server::internal::{bind_to_loopback, run_if_visited, with_commands};
use proofmark_explore::view::{CommandsView, StartView};
use proofmark_registry::Registry;
use proofmark_registry::internal::driver;
use proofmark_registry::replay::load;
use proofmark_registry::store::Store;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::env;
use std::io::{self, Write as _};
use std::panic::Location;
use std::sync::Arc;
use std::time::Duration;

/// Opens a model in the explorer, a web page on which you step through its states, search them and check them.
///
/// ```no_run
/// use proofmark_testing::stateright::Model;
///
/// /// A clock that advances by one hour or by five.
/// struct Clock;
///
/// impl Model for Clock {
///     type State = u8;
///     type Action = u8;
///
///     fn init_states(&self) -> Vec<u8> { vec![0] }
///     fn actions(&self, _: &u8, hours: &mut Vec<u8>) { hours.extend([1, 5]) }
///     fn next_state(&self, hour: &u8, hours: u8) -> Option<u8> { Some((hour + hours) % 24) }
/// }
///
/// // Run the test, and open the URL that it prints.
/// proofmark_testing::explore!(Clock);
/// ```
///
/// The macro takes the same arguments as [`check!`](crate::check). Of the [`Config`], only `name` and `forbid_deadlock`
/// apply. It also takes a whole [`Driver`] without `assert_ok`, and then shows the code beside the model in saved failures.
///
/// The server listens on loopback. Its URL is printed even if `cargo test` captures output, with links to the newest
/// counterexamples that tests have saved for the model.
///
/// Once a browser has connected, the server runs until you press Ctrl-C. The macro returns if none connects within a
/// minute, or at once if the variable `CI` is set. It checks no property, so keep your `check!`.
///
/// # Panics
/// If the server cannot listen, or the model panics while it creates its initial states.
#[macro_export]
macro_rules! explore {
    (@open $model:expr, $config:expr, $arguments:expr) => {{
        #[allow(unused_imports, reason = "a driver does not need it")]
        use $crate::internal::kind::Classify as _;
        let model = $model;
        let kind = (&&&$crate::internal::kind::Probe(&model)).kind_of_model();
        let driver = kind.drive(model, $crate::internal::without_search($config));
        $crate::internal::explorer::explore($crate::internal::explorer::Subject::from(driver), $arguments)
    }};
    ($model:expr $(,)?) => {{
        #[allow(unused_imports, reason = "only a driver needs it")]
        use $crate::internal::explorer::ClassifyDriver as _;
        $crate::explore!(@open $model, $crate::Config::new(), ::core::stringify!($model))
    }};
    ($model:expr, $config:expr $(,)?) => {
        $crate::explore!(@open $model, $config, ::core::stringify!($model, $config))
    };
}

/// Adds drivers to the [kinds](proofmark_engine::internal::kind) of models.
pub trait ClassifyDriver {
    /// Returns the kind.
    fn kind_of_model(&self) -> DriverKind {
        DriverKind
    }
}

impl<M, C> ClassifyDriver for &&Probe<'_, Driver<M, C>> {}

/// The kind of a driver that the user has built.
pub struct DriverKind;

impl DriverKind {
    /// Erases the types of the driver, which has the configuration of its own `drive!`.
    pub fn drive<M, C>(self, driver: Driver<M, C>, _: Config) -> Subject {
        Subject { link: Link::of(driver), has_code: true }
    }
}

/// A model with its type erased, and perhaps the code that it drives.
pub struct Subject {
    link: Link,
    has_code: bool,
}

impl<M> From<Driver<M, ()>> for Subject {
    fn from(without_code: Driver<M, ()>) -> Self {
        Self { link: Link::of(without_code), has_code: false }
    }
}

/// Serves the explorer. `arguments` is the source text of the macro's arguments.
///
/// # Panics
/// As the macro does.
#[track_caller]
pub fn explore(subject: Subject, arguments: &str) {
    let name: &'static str = name_in_files(subject.link.name()).to_owned().leak();
    if env::var_os("CI").is_some_and(|value| !["", "0", "false"].iter().any(|unset| value == *unset)) {
        return show(&format!("note: `explore!` does not open {name}, because the variable CI is set"));
    }

    let store = Store::within(&env::current_dir().unwrap_or_default());
    let has_code = subject.has_code;
    let registry = Arc::new(registry_of(subject, name));
    let explorer = explorer_of(Arc::clone(&registry), name, commands(has_code, arguments), store.clone());
    let server = bind_to_loopback().unwrap_or_else(|cause| panic!("cannot listen on loopback: {cause}"));
    let access = Access::to(server.address()).unwrap_or_else(|cause| panic!("{cause}"));
    show(&invitation(name, &access.url(), &explorer, &registry, &store));

    run_if_visited(server, explorer, access, PATIENCE)
        .unwrap_or_else(|cause| panic!("the explorer has failed: {cause}"));
    show(&format!("note: `explore!` has closed {name}, because no browser has connected"));
}

#[track_caller]
fn registry_of(subject: Subject, name: &'static str) -> Registry {
    let Subject { link, has_code } = subject;
    let place = Location::caller();
    let about = format!("Opened in {}:{}.", place.file(), place.line()).leak();
    if has_code {
        driver::add(Registry::new(), name, about, link)
    } else {
        Registry::new().described(name, about, move || link.model().clone())
    }
}

/// Returns the lines of Rust that the page offers instead of commands.
fn commands(has_code: bool, arguments: &str) -> CommandsView {
    let arguments = arguments.replace('\n', " ");
    CommandsView {
        check: if has_code {
            format!("{arguments}.assert_ok();")
        } else {
            format!("proofmark_testing::check!({arguments});")
        },
        explore: format!("proofmark_testing::explore!({arguments});"),
    }
}

#[track_caller]
fn explorer_of(registry: Arc<Registry>, name: &str, commands: CommandsView, store: Store) -> ExplorerState {
    let start =
        StartView { model: name.to_owned(), bound: None, set: BTreeMap::new(), mutant: None, counterexample: None };
    let case = start.asked();
    let explorer = with_commands(ExplorerState::new(registry, store, "proofmark".to_owned(), start), commands);

    // A model that cannot be opened fails the test, and not only the page.
    if let Err(error) = explorer.open(&case) {
        panic!("cannot open {name}: {error}");
    }
    explorer
}

/// Returns the lines with the URL, and with links to the newest counterexamples of the model.
fn invitation(name: &str, url: &str, explorer: &ExplorerState, registry: &Registry, store: &Store) -> String {
    let mut saved = explorer.stored_counterexamples().counterexamples;
    saved.retain(|row| row.model == name);
    saved.sort_by_cached_key(|row| Reverse(store.path(&row.id).metadata().and_then(|file| file.modified()).ok()));

    let mut lines = vec![format!("{name}: {url}")];
    // The link to a failure opens only if the registry has its driver, and it needs no test.
    for row in saved.iter().filter(|row| load(registry, &store.path(&row.id)).is_ok()).take(MAX_LINKS) {
        let link = format!("{url}&model={name}&counterexample={}", plain(&row.id));
        lines.push(format!("  saved failure of `{}`: {link}", plain(&row.property)));
    }
    lines.push(format!("Open it within {} seconds, and press Ctrl-C to stop.", PATIENCE.as_secs()));
    lines.join("\n")
}

/// Prints text that libtest does not capture. It starts a new line, since libtest may have begun one.
fn show(text: &str) {
    let _ = io::stderr().write_all(format!("\n{text}\n").as_bytes());
}

/// Time for a browser to connect. This limit ends the test on a CI system that does not set `CI`.
const PATIENCE: Duration = Duration::from_secs(60);
/// Maximum number of printed links to counterexamples. The page lists them all.
const MAX_LINKS: usize = 3;

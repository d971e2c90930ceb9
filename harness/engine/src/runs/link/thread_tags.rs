//! Finds the run to which another thread's panic belongs.
//!
//! A new thread inherits no value that stable Rust can read. On Linux, it does inherit its *timer slack*: the
//! nanoseconds by which the kernel may delay its wakeups (see `PR_SET_TIMERSLACK`). So each run takes a slack of its
//! own, below the default, and thereby tags all threads that the code starts.
//!
//! A panic is a *stray* if its thread is that of an earlier run, or of a pool. An experiment can show that a run
//! has caused it. It also belongs to a test if it has ended a thread that one of the test's runs has started.

use super::inbox::{Inbox, is_at_closed_channel, is_channel_error};
use proofmark_base::lock;
use proofmark_base::panic_text::{message_of, place_of, text_of};
use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::PanicHookInfo;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::thread;

/// A run's claim to the panics of other threads, which lasts until it is dropped.
pub(super) struct Claim {
    inbox: Arc<Inbox>,
}

/// The latest stray panic at one place.
#[derive(Clone)]
pub(super) struct Stray {
    pub(super) place: String,
    pub(super) text: String,
    /// Number of strays before it.
    number: u64,
    /// The tag of its thread, unless the end of a run excuses the panic, by closing a channel or a runtime of tokio.
    tag: Option<u64>,
    /// A value that is dropped when its thread ends.
    thread: Weak<()>,
}

impl Stray {
    /// Returns the tag of the run that has started its thread, if that has ended. A thread that lives on may belong to
    /// a global pool, which also serves other tests.
    pub(super) fn tag_if_ended(&self) -> Option<u64> {
        self.tag.filter(|_| self.thread.strong_count() == 0)
    }
}

impl Claim {
    /// Claims the threads that the calling one starts from now on, and the strays at the place `adopted`.
    pub(super) fn new(inbox: &Arc<Inbox>, adopted: Option<String>) -> Self {
        static RUNS: AtomicU64 = AtomicU64::new(0);
        let tag = TAGS.start + RUNS.fetch_add(1, Relaxed) % (TAGS.end - TAGS.start);
        set_tag(tag);
        inbox.policy().note_tag(tag);
        registry().owners.push(Owner { tag, adopted, inbox: Arc::clone(inbox) });
        Self { inbox: Arc::clone(inbox) }
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        release(&self.inbox);
    }
}

/// Ends the claim of a run, which cannot do so itself if it hangs.
pub(super) fn release(inbox: &Arc<Inbox>) {
    registry().owners.retain(|owner| !Arc::ptr_eq(&owner.inbox, inbox));
}

/// Returns the inbox for a panic of the calling thread, or else notes whether it is a stray. The run cannot end its
/// claim until the second value is dropped, so the panic cannot arrive after the run has been judged.
pub(super) fn owner_of(panic: &PanicHookInfo<'_>) -> Option<(Arc<Inbox>, impl Sized + use<>)> {
    let tag = tag().filter(|tag| TAGS.contains(tag));
    let is_of_pool = thread::current().name().is_some_and(is_name_of_pool);
    if tag.is_none() && !is_of_pool {
        return None;
    }

    let place = place_of(panic);
    let mut registry = registry();
    let is_owner = |owner: &&Owner| Some(owner.tag) == tag || owner.adopted.as_ref() == Some(&place);
    if let Some(owner) = registry.owners.iter().find(is_owner) {
        return Some((Arc::clone(&owner.inbox), registry));
    }
    let message = message_of(panic.payload());
    if is_at_closed_channel(message) {
        return None;
    }
    let is_of_tokio = thread::current().name().is_some_and(|name| name.starts_with("tokio-"));
    let stray = Stray {
        place: place.clone(),
        text: text_of(panic),
        number: STRAYS.fetch_add(1, Relaxed),
        tag: tag.filter(|_| !is_of_tokio && !is_channel_error(message)),
        thread: LIFE.try_with(Arc::downgrade).unwrap_or_default(),
    };
    registry.strays.insert(place, stray);
    None
}

/// Returns whether a thread's name is like `tokio-runtime-worker` or `async-std/runtime`. That of a test is a path.
pub(super) fn is_name_of_pool(name: &str) -> bool {
    name.contains(['-', '/', ' '])
}

/// Returns the number of strays in this process so far.
pub(super) fn stray_count() -> u64 {
    STRAYS.load(Relaxed)
}

/// Returns a stray for each place that has had one since there were `count`.
pub(super) fn strays_since(count: u64) -> Vec<Stray> {
    registry().strays.values().filter(|stray| stray.number >= count).cloned().collect()
}

struct Registry {
    owners: Vec<Owner>,
    strays: BTreeMap<String, Stray>,
}

struct Owner {
    tag: u64,
    adopted: Option<String>,
    inbox: Arc<Inbox>,
}

fn registry() -> MutexGuard<'static, Registry> {
    static REGISTRY: Mutex<Registry> = Mutex::new(Registry { owners: Vec::new(), strays: BTreeMap::new() });
    lock(&REGISTRY)
}

#[cfg(target_os = "linux")]
fn set_tag(tag: u64) {
    // If this fails, the code's threads are treated as on other systems.
    let _ = rustix::thread::set_current_timer_slack(std::num::NonZero::new(tag));
}

#[cfg(target_os = "linux")]
fn tag() -> Option<u64> {
    rustix::thread::current_timer_slack().ok()
}

#[cfg(not(target_os = "linux"))]
fn set_tag(_: u64) {}

#[cfg(not(target_os = "linux"))]
fn tag() -> Option<u64> {
    None
}

static STRAYS: AtomicU64 = AtomicU64::new(0);

thread_local! {
    static LIFE: Arc<()> = Arc::new(());
}

/// Slacks between the default and those of systems that are tuned for low latency.
const TAGS: Range<u64> = 10_001..50_000;

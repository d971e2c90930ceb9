//! The journal in which a child process notes its current run, and the call in which it has died.

use super::generator::{self, Origin};
use super::graph::StateId;
use super::record::{Call, Fatal, FatalKind, Pace, Record};
use crate::runs::isolation::{Death, Journal};
use proofmark_check::AnyAction;
use proofmark_check::internal::debug_line;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// A line of the journal, which is empty between runs.
#[derive(Serialize, Deserialize)]
pub(super) enum Entry {
    Start {
        initial: StateId,
        pace: Pace,
    },
    /// The `Debug` text of a request.
    Request(String),
    /// The origin of that request, if it is generated.
    Origin(Origin),
    Call(Call),
    Fatal(Fatal),
}

/// A call that has ended a process.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct FatalCall {
    pub(super) initial: StateId,
    pub(super) pace: Pace,
    /// The `Debug` texts of the requests up to it.
    pub(super) script: Vec<String>,
    pub(super) origins: Vec<Origin>,
    pub(super) call: Call,
    pub(super) fatal: Fatal,
    /// Whether the drop of the code may be fatal too.
    pub(super) skips_drop: bool,
}

impl Entry {
    pub(super) fn add_to(&self, journal: &Journal) {
        journal.add(&json!(self).to_string());
    }

    pub(super) fn add_request(request: &AnyAction, journal: &Journal) {
        Self::Request(debug_line(request)).add_to(journal);
        if let Some(origin) = generator::origin(request) {
            Self::Origin(origin.clone()).add_to(journal);
        }
    }
}

impl FatalCall {
    /// Reads the journal of a child. Returns `None` if it has died outside a run.
    pub(super) fn of(death: &Death) -> Option<Self> {
        let mut entries = death.journal.iter().filter_map(|line| serde_json::from_str(line).ok());
        let Entry::Start { initial, pace } = entries.next()? else { return None };

        let kind = if death.status.code().is_some() { FatalKind::Exit } else { FatalKind::Abort };
        let fatal = Fatal { kind, message: format!("{}\n{}", death.status, death.last_output), place: None };
        let mut found = Self {
            initial,
            pace,
            script: Vec::new(),
            origins: Vec::new(),
            call: Call::Create,
            fatal,
            skips_drop: false,
        };
        for entry in entries {
            match entry {
                Entry::Request(text) => found.script.push(text),
                Entry::Origin(origin) => found.origins.push(origin),
                Entry::Call(call) => found.call = call,
                Entry::Fatal(fatal) if !fatal.message.is_empty() => found.fatal = fatal,
                Entry::Fatal(_) | Entry::Start { .. } => {}
            }
        }
        Some(found)
    }

    /// Returns whether a run is about to make this call.
    pub(super) fn is_next(&self, record: &Record, call: Call) -> bool {
        (call == self.call || (call == Call::Drop && self.skips_drop))
            && record.initial == self.initial
            && record.requests.len() == self.script.len()
            && record.requests.iter().zip(&self.script).all(|(request, text)| debug_line(request) == *text)
    }
}

//! Completes the report of a failed scenario, and writes its files.

use crate::failure::Failure;
use crate::page;
use crate::pin;
use crate::scenario::Scenario;
use crate::test::Test;
use proofmark_engine::internal::page::Files;
use std::path::Path;

/// The circumstances in which scenarios have run.
pub(crate) struct Reporter<'a> {
    pub test: &'a Test,
    /// The name of the test function.
    pub name: &'a str,
    pub seed: u64,
    /// The file from which the scenario comes.
    pub pin: Option<&'a Path>,
}

impl Reporter<'_> {
    /// Returns a failure whose text has its table and its scenario, and ends with the lines about its files.
    pub(crate) fn finish(&self, scenario: &Scenario, failure: Failure) -> Failure {
        let text = scenario.text(self.test);
        let files = self.save(scenario, &failure);
        let text = format!("{}\nscenario: {text:?}\n{}", failure.with_table(), files.lines);
        Failure { text, written: files.written, ..failure }
    }

    /// Writes the page and the file of a failure. Call it on the test's own thread.
    pub(crate) fn save(&self, scenario: &Scenario, failure: &Failure) -> Files {
        let text = scenario.text(self.test);
        let page = page::of(self.test, self.name, &text, failure);
        if let Some(file) = self.pin {
            return page.save_for_pin(file);
        }
        let (id, saved) = pin::saved(self.name, &text, self.seed, failure);
        page.save(&id, &saved)
    }
}

//! The methods of [`Threads`] that set the bounds, the limits and the pins of the search, and start it.

use super::{Threads, misuse};
use crate::protocol::Coverage;
use crate::search;
use crate::test::Pin;
use std::path::Path;
use std::time::Duration;

/// # The search
impl<T, H> Threads<T, H> {
    /// Sets the size up to which all scenarios run: the number of calls before and in the threads. The default is 4.
    ///
    /// Each thread beyond two counts as a call, unless two threads have calls that can wait. With 0, only pins and
    /// random scenarios run.
    pub fn max_calls(mut self, calls: usize) -> Self {
        self.test.options.max_calls = calls;
        self
    }

    /// Sets the largest number of threads in a scenario. The default is 3, which is also the most that loom can run.
    #[track_caller]
    pub fn max_threads(mut self, threads: usize) -> Self {
        if !(2..=self.test.capabilities().max_threads).contains(&threads) {
            misuse("`max_threads` must be at least 2, and at most 3 under loom");
        }
        self.test.options.max_threads = threads;
        self
    }

    /// Sets how often loom or the scheduler may preempt threads in one interleaving. The default is 2. The scheduler
    /// finishes this bound in all small scenarios only if it is set, and otherwise stops after its
    /// [`runs`](Self::runs).
    ///
    /// shuttle changes the threads' priorities this often in half of its runs. On real threads, the option is the gap
    /// `unused-option:preemptions`.
    #[track_caller]
    pub fn preemptions(mut self, preemptions: u8) -> Self {
        if preemptions == 0 {
            misuse("`preemptions` must be at least 1");
        }
        self.test.options.preemptions = preemptions;
        self.test.options.stated.preemptions = true;
        self
    }

    /// Limits the length of an interleaving, in loom's branches or the others' steps. The defaults are 5,000 and
    /// 100,000. On real threads, the option is the gap `unused-option:max_branches`.
    pub fn max_branches(mut self, branches: usize) -> Self {
        self.test.options.max_branches = branches;
        self.test.options.stated.max_branches = true;
        self
    }

    /// Sets the number of random scenarios that follow the small ones, and their calls. The default is none under loom,
    /// and otherwise 100 of 8 calls.
    ///
    /// # Panics
    /// If there are scenarios, but they have fewer than 2 calls.
    #[track_caller]
    pub fn random_scenarios(mut self, scenarios: usize, calls: usize) -> Self {
        if scenarios > 0 && calls < 2 {
            misuse("`random_scenarios` needs at least 2 calls, one for each of two threads");
        }
        self.test.options.random_scenarios = scenarios;
        self.test.options.random_calls = calls;
        self
    }

    /// Sets how often each scenario runs under shuttle or on real threads. The default is 200. The scheduler gives more
    /// to pins and to the smallest scenarios.
    ///
    /// loom always finishes its bound of [`preemptions`](Self::preemptions). If this option is set, each of its passes
    /// then tries up to this many interleavings with one more preemption.
    pub fn runs(mut self, runs: usize) -> Self {
        self.test.options.runs = runs;
        self.test.options.stated.runs = true;
        self
    }

    /// Sets the seed of random scenarios and random interleavings. The default is 0, and `PROOFMARK_SEED` replaces it.
    pub fn seed(mut self, seed: u64) -> Self {
        self.test.options.seed = seed;
        self
    }

    /// Sets the number of child processes at a time. The default uses all processors. The result does not depend on it.
    #[track_caller]
    pub fn processes(mut self, processes: usize) -> Self {
        if processes == 0 {
            misuse("`processes` must be at least 1");
        }
        self.test.options.processes = processes;
        self
    }

    /// Limits the time of the search. The result is then *incomplete*. `PROOFMARK_TIME_LIMIT` replaces it.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.test.options.time_limit = limit;
        self
    }

    /// Sets the real time after which one interleaving counts as a hang. The default is 20 seconds.
    pub fn run_timeout(mut self, timeout: Duration) -> Self {
        self.test.options.run_timeout = timeout;
        self
    }

    /// Limits the resident memory of each child process. The result is then *incomplete*. The default is 4 GiB, or a
    /// process's share of the free memory if that is less.
    pub fn max_memory(mut self, bytes: u64) -> Self {
        self.test.options.max_memory = Some(bytes);
        self
    }

    /// Repeats a saved failure before the search, as a regression test. The test is *vacuous* if it no longer has those
    /// calls. Cargo runs tests in the directory of their package, so a relative path starts there.
    pub fn pin_file(mut self, file: impl AsRef<Path>) -> Self {
        self.test.pins.push(Pin::File(file.as_ref().to_owned()));
        self
    }

    /// Runs a scenario of your own, of any size, before the others. Its text has the calls before, in and after the
    /// threads, as in `"push; pop | pop, push; pop"`. The test is *vacuous* if it has no such call.
    ///
    /// A fourth part is a schedule, which the scheduler runs before it searches the scenario. The others ignore it.
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// // After two pushes, one thread pops while another pops and pushes. A last pop follows.
    /// let coverage = Threads::loom(|| loom::sync::Mutex::new(Vec::new()))
    ///     .operation("push", |stack, call| stack.lock().unwrap().push(call.value()))
    ///     .operation("pop", |stack, _| stack.lock().unwrap().pop())
    ///     .pin("push, push; pop | pop, push; pop")
    ///     .max_calls(0)
    ///     .assert_ok();
    /// assert_eq!(coverage.scenarios, 1);
    /// ```
    pub fn pin(mut self, scenario: &str) -> Self {
        self.test.pins.push(Pin::Text(scenario.to_owned()));
        self
    }

    /// Accepts these gaps. A test with a gap fails, and prints the call that accepts it.
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// use loom::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    ///
    /// // No scenario has enough calls to make `is_full` true.
    /// Threads::loom(|| AtomicUsize::new(0))
    ///     .operation("add", |count, _| count.fetch_add(1, SeqCst))
    ///     .operation("is_full", |count, _| count.load(SeqCst) >= 100)
    ///     .accept(["failing-operation:is_full"])
    /// #   .max_calls(2)
    ///     .assert_ok();
    /// ```
    pub fn accept<'a>(mut self, gaps: impl IntoIterator<Item = &'a str>) -> Self {
        self.test.accepted.extend(gaps);
        self
    }

    /// Checks the scenarios, from small to large. They run in child processes, each of which repeats the test up to
    /// this call. So it must be called on the test's own thread. With `PROOFMARK_PIN`, it checks only that saved
    /// failure.
    ///
    /// # Panics
    /// Unless all scenarios pass, and each gap is [accepted](Self::accept). The message starts with the test's name and
    /// one of these: `is not linearizable`, `has a data race`, `loses a wakeup`, `deadlocks`, `leaks`, `panics`,
    /// `aborts`, `is incomplete`, `is vacuous`, `cannot run`.
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        self.reminder.dismiss();
        search::run(self.test)
    }
}

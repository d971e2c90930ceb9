//! Follows the servers of a trace through the model.

use crate::names::Names;
use crate::shown::{Latest, Shown};
use proofmark_conform::external_trace::TraceResult;
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_model_raft_rules::{Action, Configuration, Log, RaftRules, Role, Server, State, Term};
use proofmark_vocabulary::{BitSet, Describe};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Instant;

/// The servers of a trace, as the model has them after the events so far.
pub(crate) struct Follower {
    model: RaftRules,
    state: State,
    names: Names,
    witnessed: BTreeMap<&'static str, u64>,
    compared: BTreeMap<&'static str, u64>,
    /// Variables that differ in the current event.
    different: Vec<(&'static str, String)>,
    /// All entries that some server has committed.
    committed: Log,
    /// Servers that do not know the initial configuration yet.
    strangers: BitSet,
    /// Whether the model keeps the messages of terms that the servers have left.
    keeps_messages: bool,
    /// The latest term whose messages were dropped to bound the memory.
    forgotten_term: Option<u64>,
    latest: Latest,
    started: Instant,
}

/// The reason why the model does not explain an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Unexplained {
    /// The broken rule, or the variable that differs.
    pub(crate) evidence: String,
    /// The reason in full.
    pub(crate) why: String,
    /// Whether the event breaks a rule. If not, the trace has too little information to decide.
    pub(crate) is_certain: bool,
}

impl Unexplained {
    pub(crate) fn new(evidence: &str, why: impl Into<String>) -> Self {
        Self { evidence: evidence.to_owned(), why: why.into(), is_certain: true }
    }

    /// Returns the result for a trace that cannot be checked any further.
    pub(crate) fn undecided(why: impl Into<String>) -> Self {
        Self { is_certain: false, ..Self::new("undecided", why) }
    }
}

impl Follower {
    /// Returns servers of these names, whose logs are empty. `at_once` says whether a configuration is in force when it
    /// is appended.
    pub(crate) fn new(names: Names, at_once: bool) -> Self {
        let model = RaftRules { at_once, ..RaftRules::unlimited(names.len(), Configuration::default()) };
        let kinds = model.action_kinds().iter().map(|&kind| (kind, 0));
        Self {
            state: model.start(),
            names,
            witnessed: kinds.collect(),
            compared: BTreeMap::new(),
            different: Vec::new(),
            committed: Log::default(),
            strangers: BitSet::new(),
            keeps_messages: false,
            forgotten_term: None,
            latest: Latest::default(),
            started: Instant::now(),
            model,
        }
    }

    /// Keeps the messages of terms that the servers have left, for programs in which a crash can lower the term.
    pub(crate) fn keeping_messages(self) -> Self {
        Self { keeps_messages: true, ..self }
    }

    pub(crate) fn server(&self, i: usize) -> &Server {
        &self.state.servers[i]
    }

    /// Returns a server for modification, so that its initial state can be set from the trace.
    pub(crate) fn server_mut(&mut self, i: usize) -> &mut Server {
        Arc::make_mut(&mut self.state.servers[i])
    }

    pub(crate) fn model(&self) -> &RaftRules {
        &self.model
    }

    pub(crate) fn state(&self) -> &State {
        &self.state
    }

    /// Undoes the last action. `state` is the state before it.
    pub(crate) fn take_back(&mut self, state: State) {
        self.latest.takes_back();
        self.state = state;
    }

    /// Sets the voters with which a server starts: the initial ones, or none if it joins later.
    pub(crate) fn begin(&mut self, i: usize, voters: Configuration) -> Result<(), Unexplained> {
        if voters == Configuration::default() {
            self.strangers.insert(i);
        } else if self.model.initial == Configuration::default() {
            self.model.initial = voters;
        } else if self.model.initial != voters {
            return Err(Unexplained::new("voters", "servers start with different voters"));
        }
        Ok(())
    }

    /// Returns the configuration that is in force at a server.
    pub(crate) fn in_force(&self, i: usize) -> Configuration {
        let server = self.server(i);
        // Where a configuration is in force at once, the first entry has the initial one.
        let knows_none = if self.model.at_once { server.log.last_index() == 0 } else { server.configuration == 0 };
        let is_stranger = knows_none && self.strangers.contains(i);
        if is_stranger { Configuration::default() } else { self.model.in_force(server) }
    }

    /// Returns the latest configuration in the log of a server.
    pub(crate) fn latest(&self, i: usize) -> Configuration {
        self.model.latest(self.server(i), u64::MAX).1
    }

    /// Notes that a term has begun before the trace.
    pub(crate) fn begin_term(&mut self, term: u64) {
        self.term_mut(term);
    }

    /// Returns the messages of a term for modification, and adds the term if it is new.
    pub(crate) fn term_mut(&mut self, term: u64) -> &mut Term {
        let servers = self.names.len();
        Arc::make_mut(self.state.terms.entry(term).or_insert_with(|| Arc::new(Term::new(servers))))
    }

    /// Drops the messages of all terms but the latest [`KEPT_TERMS`] and those that a server is in.
    pub(crate) fn forget_old_terms(&mut self) {
        let State { servers, terms } = &mut self.state;
        if terms.len() <= KEPT_TERMS + servers.len() {
            return;
        }
        let old = terms.keys().rev().skip(KEPT_TERMS).copied();
        let old: Vec<_> = old.filter(|&term| servers.iter().all(|server| server.current_term != term)).collect();
        for term in old {
            terms.remove(&term);
            self.forgotten_term = self.forgotten_term.max(Some(term));
        }
    }

    /// Turns a divergence into an undecided result if it depends on a term whose messages may have been dropped.
    pub(crate) fn unless_forgotten(&self, term: u64, unexplained: Unexplained) -> Unexplained {
        if !unexplained.is_certain || self.forgotten_term.is_none_or(|forgotten| term > forgotten) {
            return unexplained;
        }
        let (term, why) = (self.names.term(term), unexplained.why);
        Unexplained::undecided(format!("term {term} is older than the {KEPT_TERMS} terms that are remembered: {why}"))
    }

    /// Puts these voters in force at a restarted server, until it has applied later configurations. If several
    /// configurations have these voters, this picks the first; later events show which it is.
    pub(crate) fn return_to(&mut self, i: usize, voters: Configuration) {
        let server = self.server(i);
        let mut known = server.log.configurations().iter().filter(|(index, _)| *index <= server.configuration);
        let initial = (voters == self.model.initial).then_some(0);
        let found = initial.or_else(|| known.find(|(_, known)| *known == voters).map(|&(index, _)| index));
        if let Some(index) = found {
            self.server_mut(i).configuration = index;
        }
    }

    /// Notes that a server has applied all entries that it knows to be committed. Its voters may be unchanged.
    pub(crate) fn has_applied_all(&mut self, i: usize) -> Result<(), Unexplained> {
        let server = self.server(i);
        let (latest, voters) = self.model.latest(server, server.commit_index);
        let is_hidden = !self.model.at_once && latest > server.configuration && voters == self.in_force(i);
        if is_hidden { self.take(Action::ApplyConfiguration(i, latest)) } else { Ok(()) }
    }

    /// Advances a server's commit index to that of a candidate or a voter. The paper has no such rule; it follows from
    /// Log Matching if the server has that entry.
    pub(crate) fn learn_commit(&mut self, i: usize, index: u64) -> Result<(), Unexplained> {
        if !self.server(i).log.agrees(&self.committed, index) {
            let why = format!("no server has committed entry {index} as this one has it");
            return Err(Unexplained::new("commit-matches", why));
        }
        self.set_commit(i, index);
        Ok(())
    }

    /// Advances a server's commit index.
    pub(crate) fn set_commit(&mut self, i: usize, index: u64) {
        self.server_mut(i).commit_index = index;
        let Server { role, current_term, .. } = *self.server(i);
        if role == Role::Leader
            && let Some(said) = self.state.terms.get_mut(&current_term)
        {
            Arc::make_mut(said).commit_index = index;
        }
    }

    /// Forgets the entries after this one that a leader has appended and then lost in a crash. No other server has seen
    /// them.
    pub(crate) fn forget_entries(&mut self, i: usize, sent: u64) {
        let Server { current_term, .. } = *self.server(i);
        let kept = self.server(i).log.last_index().max(sent);
        if let Some(said) = self.state.terms.get_mut(&current_term) {
            Arc::make_mut(said).log.truncate(kept);
        }
    }

    /// Records a server's committed entries.
    pub(crate) fn note_committed(&mut self, i: usize) {
        let server = &self.state.servers[i];
        if server.commit_index > self.committed.last_index() {
            self.committed = server.log.clone();
            self.committed.truncate(server.commit_index);
        }
    }

    /// Puts these voters in force at a server, as the next such configuration in its log.
    pub(crate) fn apply(&mut self, i: usize, voters: Configuration) -> Result<(), Unexplained> {
        if self.model.at_once || voters == self.in_force(i) {
            return Ok(());
        }
        let server = self.server(i);
        let mut later = server.log.configurations().iter().filter(|(index, _)| *index > server.configuration);
        if let Some(&(index, _)) = later.find(|(_, next)| *next == voters) {
            return self.take(Action::ApplyConfiguration(i, index));
        }
        if voters == self.model.initial && server.configuration == 0 {
            self.strangers.remove(i);
        }
        Ok(())
    }

    /// Returns the name of a server, as it is in the trace.
    pub(crate) fn id(&self, i: usize) -> String {
        self.names.node(i)
    }

    /// Takes an action of the model. Returns the name of the rule that forbids it, if one does.
    pub(crate) fn attempt(&mut self, action: Action) -> Result<(), &'static str> {
        if self.keeps_messages {
            self.model.act_keeping_messages(&mut self.state, action)?;
        } else {
            self.model.act(&mut self.state, action)?;
        }
        self.latest.takes(action);
        *self.witnessed.entry(self.model.action_kinds()[self.model.action_kind(&action)]).or_default() += 1;
        Ok(())
    }

    /// Takes an action of the model that explains the program's step.
    pub(crate) fn take(&mut self, action: Action) -> Result<(), Unexplained> {
        self.attempt(action).map_err(|rule| {
            let says = self.model.guard_says(rule).unwrap_or_default();
            Unexplained::new(rule, format!("{}: {says} ({rule})", self.names.words(action)))
        })
    }

    /// Takes an action that an earlier event stood for, once the trace has shown its arguments. `then` is the server at
    /// that event. The current state stays as it is.
    pub(crate) fn take_in_retrospect(&mut self, i: usize, then: Server, action: Action) -> Result<(), Unexplained> {
        let mut past = self.model.start();
        past.servers[i] = Arc::new(then);
        let present = std::mem::replace(&mut self.state, past);
        let result = self.take(action);
        self.state = present;
        result
    }

    /// Returns the names of voters, as they are in the trace.
    pub(crate) fn voters(&self, configuration: Configuration) -> String {
        self.names.voters(configuration)
    }

    /// Compares a variable that the program recorded with the model's.
    pub(crate) fn compare<V: PartialEq + Display>(&mut self, variable: &'static str, program: &V, model: &V) {
        self.compare_as(variable, program, model, |_, value| value.to_string());
    }

    /// Compares a variable like [`compare`](Self::compare). `show` returns a value as the trace has it.
    pub(crate) fn compare_as<V: PartialEq + Copy>(
        &mut self,
        variable: &'static str,
        program: V,
        model: V,
        show: impl Fn(&Names, V) -> String,
    ) {
        *self.compared.entry(variable).or_default() += 1;
        if program != model {
            let [program, model] = [program, model].map(|value| show(&self.names, value));
            self.different.push((variable, format!("{variable} is {program}, and must be {model}")));
        }
    }

    /// Compares a part of a message with what the model says of its sender.
    pub(crate) fn expect<V: PartialEq + Display>(&mut self, part: &'static str, program: &V, model: &V) {
        if program != model {
            self.different.push((part, format!("{part} of the message is {program}, and must be {model}")));
        }
    }

    /// Compares a term in a message with what the model says of its sender.
    pub(crate) fn expect_term(&mut self, part: &'static str, program: u64, model: u64) {
        if program != model {
            let [program, model] = [program, model].map(|term| self.names.term(term));
            self.expect(part, &program, &model);
        }
    }

    /// Returns the differences since the last call.
    pub(crate) fn compared(&mut self) -> Result<(), Unexplained> {
        let different = std::mem::take(&mut self.different);
        let Some((evidence, _)) = different.first() else { return Ok(()) };
        let all: Vec<_> = different.iter().map(|(_, text)| text.as_str()).collect();
        Err(Unexplained::new(evidence, all.join("; ")))
    }

    /// Ends an event that the model has explained.
    pub(crate) fn explained(&mut self, at: usize, i: usize) {
        self.latest.ends(at, &self.state.servers[i]);
    }

    /// Returns the verdict after all events, or at the first that is not explained: its line, and the number of events
    /// before it. `show` returns the event at a place.
    pub(crate) fn finish(
        self,
        events: usize,
        end: Option<(String, usize, Unexplained)>,
        missing: Vec<String>,
        show: impl Fn(usize) -> Shown,
    ) -> TraceResult {
        let mut found = Conformance::new("raft", Link::TraceValidation, 1, events as u64);
        let reason = end.as_ref().map(|(_, before, end)| (*before, end.why.clone(), end.is_certain));
        let beside = self.latest.beside(&self.names, reason, &show);
        if let Some((at, before, Unexplained { evidence, why, is_certain })) = end {
            let (event, ..) = show(before);
            found.verdict = if is_certain { ConformVerdict::Diverged } else { ConformVerdict::Incomplete };
            found.divergence =
                Some(FoundDivergence { at, events: before, ..FoundDivergence::new(&evidence, event, why) });
        }
        found.witnessed = self.witnessed.into_iter().filter(|(_, times)| *times > 0).collect();
        if found.verdict == ConformVerdict::Ok && found.witnessed.is_empty() {
            found.verdict = ConformVerdict::Vacuous;
        }
        found.compared = self.compared;
        found.seconds = self.started.elapsed().as_secs_f64();
        let mut followed = TraceResult::new(found, missing);
        followed.beside = Some(beside);
        followed
    }
}

/// Number of the latest terms whose messages are remembered.
const KEPT_TERMS: usize = 256;

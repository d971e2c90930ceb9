//! Raft's constants, and their valid combinations.

use super::log::{MOST_ENTRIES, MOST_REQUESTS};
use super::message::MOST_MESSAGES;
use super::mutants::MUTANTS;
use super::{Bug, Change, Configuration, Raft, Servers, bounds};
use proofmark_model_parts::declare::{choice, number, refuse, switch};
use proofmark_model_parts::mutate;
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Mutant};

impl Catalogued for Raft {
    type Bug = Bug;

    const NAME: &'static str = "raft";
    const ABOUT: &'static str = "Raft (Ongaro and Ousterhout, Figure 2; Ongaro's thesis): leaders replicate a log to \
                                 servers that crash, over a network that loses, repeats and reorders.";
    const STEPPING: &'static str = "terms=4 requests=4 messages=5 duplicates=2 crashes=3";
    const MUTANTS: &'static [Mutant<Bug>] = MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            number("servers", 1, 5, "how many servers there are"),
            number("terms", 1, 4, "the greatest term"),
            number("requests", 0, MOST_REQUESTS.into(), "how many requests clients make"),
            number("messages", 1, MOST_MESSAGES, "how many messages can be in flight"),
            number("duplicates", 0, 2, "how many messages the network may duplicate"),
            number("crashes", 0, 3, "how many crashes there may be"),
            number("batch", 1, 4, "how many entries a message can have"),
            switch("blank", "whether a leader begins its term with a blank entry"),
            switch("hints", "whether a follower that rejects entries tells the leader where their logs may match"),
            choice("pre-vote", &["none", "all", "all-but-first"], "which servers ask for pre-votes"),
            switch("check-quorum", "whether a leader without a quorum steps down, and its followers ignore candidates"),
            switch("async-disk", "whether writes are durable only after a sync"),
            number("compactions", 0, 3, "how many log compactions there may be"),
            switch("apply-lag", "whether committed entries are applied in a later step"),
            choice(
                "change",
                &["none", "joint", "single"],
                "how members change: not at all, through a joint configuration, or one server at a time",
            ),
            choice(
                "members",
                &["all", "replace", "grow", "shrink", "promote", "swap", "replace-two"],
                "how the voters change: `all` never; `replace` adds the last server and removes the first; \
                        `grow` adds the last two, one at a time; `shrink` removes one of the last two; `promote` makes \
                        a learner a voter; `swap` also makes the first server a learner; `replace-two` adds the last \
                        two and keeps only the first of the others",
            ),
            number("changes", 0, 3, "how many membership changes there may be"),
            switch(
                "at-apply",
                "whether a configuration takes effect when it is applied, instead of when it is appended",
            ),
            number("transfers", 0, 2, "how many leadership transfers there may be"),
            number("reads", 0, 3, "how many reads clients make"),
            switch("leases", "whether a leader answers reads under a lease, without messages"),
            switch("follower-reads", "whether clients read at followers, instead of at the leader"),
            choice(
                "links",
                &["all", "bridge"],
                "which links work: `all`; or with `bridge`, the network may split into two sides for good, and \
                        only the middle server reaches both",
            ),
            number("window", 0, 3, "how many entries can be in flight to a follower; 0 switches off pipelining"),
            switch("answers", "whether clients wait for the answers to their requests"),
            choice(
                "start",
                &["empty", "led"],
                "the initial state: `empty` has no leader and empty logs; with `led`, the first server is the \
                        leader, and all voters have its first entry",
            ),
            choice("candidates", &["all", "second-and-last"], "which servers' election timeouts can elapse"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let small = |name| u8::try_from(constants.number(name)).unwrap_or(u8::MAX);
        let servers = constants.number("servers");
        if constants.choice("members") != "all" && servers < 3 {
            return Err(ConstantError::new("`members` other than `all` needs at least three servers"));
        }

        let mut m = Self {
            servers,
            terms: small("terms"),
            requests: small("requests"),
            messages: constants.number("messages"),
            duplicates: small("duplicates"),
            crashes: small("crashes"),
            batch: small("batch"),
            blank: constants.is("blank"),
            hints: constants.is("hints"),
            pre_vote: match constants.choice("pre-vote") {
                "all" => Servers::below(servers),
                "all-but-first" => Servers::below(servers).without(0),
                _ => Servers::NONE,
            },
            check_quorum: constants.is("check-quorum"),
            async_disk: constants.is("async-disk"),
            compactions: small("compactions"),
            apply_lag: constants.is("apply-lag"),
            change: match constants.choice("change") {
                "joint" => Change::Joint,
                "single" => Change::Single,
                _ => Change::None,
            },
            at_apply: constants.is("at-apply"),
            changes: small("changes"),
            configurations: configurations(servers, constants.choice("members")),
            transfers: small("transfers"),
            reads: small("reads"),
            leases: constants.is("leases"),
            follower_reads: constants.is("follower-reads"),
            window: small("window"),
            bridge: constants.choice("links") == "bridge",
            answers: constants.is("answers"),
            led: constants.choice("start") == "led",
            candidates: match constants.choice("candidates") {
                "second-and-last" => Servers::one(1).with(servers - 1),
                _ => Servers::below(servers),
            },
            bug,
        };
        m.fits_together()?;
        mutate!(m, ConfigurationAtApply => m.at_apply = true);

        let entries = m.max_entries();
        if entries <= MOST_ENTRIES {
            return Ok(m);
        }
        Err(ConstantError::new(format!(
            "{entries} entries may be appended, and a log has room for {MOST_ENTRIES}: take fewer requests or terms"
        )))
    }
}

/// The configurations that are not joint, the initial one first.
fn configurations(servers: usize, members: &str) -> Vec<Configuration> {
    let all = Servers::below(servers);
    let voters = |voters| Configuration::new(voters, Servers::NONE);
    match members {
        "replace" => vec![voters(all.without(servers - 1)), voters(all.without(0))],
        "grow" => vec![voters(Servers::below(servers - 2)), voters(all.without(servers - 1)), voters(all)],
        "shrink" => vec![voters(all), voters(all.without(servers - 1)), voters(all.without(servers - 2))],
        "swap" => vec![
            Configuration::new(all.without(servers - 1), Servers::one(servers - 1)),
            Configuration::new(all.without(0), Servers::one(0)),
        ],
        "replace-two" => {
            vec![voters(Servers::below(servers - 2)), voters([0, servers - 2, servers - 1].into_iter().collect())]
        }
        "promote" => vec![Configuration::new(all.without(servers - 1), Servers::one(servers - 1)), voters(all)],
        _ => vec![voters(all)],
    }
}

impl Raft {
    /// Returns the number of entries that the budgets allow: requests, configurations and blank entries.
    pub(super) fn max_entries(&self) -> u8 {
        let configurations = if self.change == Change::Joint { 2 * self.changes } else { self.changes };
        self.requests + configurations + if self.blank { self.terms } else { 0 }
    }

    /// Checks that the constants are a combination that the model supports.
    fn fits_together(&self) -> Result<(), ConstantError> {
        let changes = self.change != Change::None;
        refuse(&[
            (changes != (self.configurations.len() > 1), "`change` and `members` come together"),
            (changes != (self.changes > 0), "`change` and `changes` come together"),
            (self.at_apply && !(self.apply_lag && changes), "`at-apply` needs `apply-lag` and `change`"),
            (self.at_apply && self.async_disk, "`at-apply` is not modelled with `async-disk`"),
            (self.bridge && self.servers < 3, "`links=bridge` needs three servers"),
            (self.bridge && changes, "`links=bridge` is not modelled with `change`"),
            (
                self.follower_reads && (self.leases || self.reads == 0),
                "`follower-reads` needs `reads` without `leases`",
            ),
            (self.answers && self.requests == 0, "`answers` needs `requests`"),
            (
                self.led && (!self.blank && self.requests == 0 || !self.pre_vote.is_empty() || self.async_disk),
                "`start=led` needs `blank` or `requests`, and is not modelled with `pre-vote` or `async-disk`",
            ),
            (self.leases && !(self.check_quorum && self.reads > 0), "`leases` needs `check-quorum` and `reads`"),
        ])
    }
}

//! The models of `history`, and the options that only some of them take.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{Arg, Command};
use proofmark_conform::gaps;
use proofmark_conform::history::invariants::{self, Invariant};
use proofmark_conform::history::objects::{self, Model};
use proofmark_conform::history::transactions::{self, Consistency, Workload};
use proofmark_conform::history::{CheckResult, HistoryError, Limits, RecordedHistory, Value};
use std::ffi::OsStr;

/// A model with the algorithm that checks it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Checker {
    Object(Model),
    Transactions(Workload),
    Invariant(Invariant),
}

/// Options that only some models take.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Rules of the models")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub(super) struct Rules {
    /// Transactions: consistency level (default: strict-serializable)
    #[arg(long, value_name = "LEVEL", value_parser = LevelParser)]
    consistency: Option<Consistency>,
    /// Transactions: try the other levels too, even if the history is large
    #[arg(long)]
    all_levels: bool,
    /// Transactions: the versions of each key must follow real time
    #[arg(long)]
    linearizable_keys: bool,
    /// Accept a gap, by the name that the report prints; transactions: also an anomaly, such as lost-update (repeatable)
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = acceptable)]
    pub(super) accept: Vec<String>,
    /// Registers, rw-register: value before the first write, in EDN (default: nil)
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true, value_parser = str::parse::<Value>)]
    initial: Option<Value>,
    /// Registers: a read of nil may have seen any value, as in Knossos
    #[arg(long)]
    nil_reads_anything: bool,
    /// cas-register: a failed cas saw another value, as in Porcupine's tests (default: it did not happen)
    #[arg(long)]
    failed_cas_compares: bool,
    /// bank: total of all balances (default: that of the first read)
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    total: Option<i64>,
    /// bank: allow negative balances
    #[arg(long)]
    negative_balances: bool,
    /// set-full, broadcast: reject stale reads; counter: the reads must fit one order of the adds
    #[arg(long)]
    linearizable: bool,
}

impl Rules {
    /// Returns the anomalies that `--accept` names.
    fn anomalies(&self) -> impl Iterator<Item = &str> {
        self.accept.iter().map(String::as_str).filter(|name| !is_gap(name))
    }

    /// Returns the given options that can change a verdict, except the consistency level, as they are typed.
    pub(super) fn options(&self) -> impl Iterator<Item = String> {
        let flags = [
            ("--nil-reads-anything", self.nil_reads_anything),
            ("--failed-cas-compares", self.failed_cas_compares),
            ("--negative-balances", self.negative_balances),
            ("--linearizable", self.linearizable),
            ("--linearizable-keys", self.linearizable_keys),
        ];
        let initial = self.initial.iter().map(|value| format!("--initial {value}"));
        let values = initial.chain(self.total.map(|total| format!("--total {total}")));
        let values = values.chain(self.accept.iter().map(|name| format!("--accept {name}")));
        values.chain(flags.into_iter().filter(|(_, is_given)| *is_given).map(|(flag, _)| flag.to_owned()))
    }
}

impl Checker {
    fn all() -> Vec<Self> {
        let objects = Model::ALL.iter().copied().map(Self::Object);
        let invariants = Invariant::ALL.iter().copied().map(Self::Invariant);
        objects.chain(Workload::ALL.map(Self::Transactions)).chain(invariants).collect()
    }

    pub(super) fn parser() -> impl TypedValueParser<Value = Self> {
        let find = |typed: String| Self::all().into_iter().find(|model| model.name().eq_ignore_ascii_case(&typed));
        PossibleValuesParser::new(Self::all().into_iter().map(Self::name))
            .map(move |typed| find(typed).expect("clap accepts only these names"))
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Object(model) => model.name(),
            Self::Transactions(workload) => workload.name(),
            Self::Invariant(invariant) => invariant.name(),
        }
    }

    /// Returns the name of the consistency level, if the model has one.
    pub(super) fn consistency(self, rules: &Rules) -> Option<&'static str> {
        matches!(self, Self::Transactions(_)).then(|| rules.consistency.unwrap_or_default().name())
    }

    /// Returns the name with the consistency level.
    pub(super) fn title(self, rules: &Rules) -> String {
        self.consistency(rules).map_or_else(|| self.name().to_owned(), |level| format!("{} at {level}", self.name()))
    }

    /// Returns whether a violation in the start of a history is one of the whole. A set is judged by its last read.
    /// Without the order of real time, a transaction may read from one that is invoked after the cut.
    pub(super) fn can_check_prefix(self, rules: &Rules) -> bool {
        match self {
            Self::Transactions(_) => {
                rules.consistency.unwrap_or_default().implies(Consistency::StrongSnapshotIsolation)
                    && rules.anomalies().next().is_none()
            }
            Self::Invariant(Invariant::Set | Invariant::SetFull | Invariant::Broadcast | Invariant::TotalQueue) => {
                false
            }
            _ => true,
        }
    }

    /// Refuses an option that this model would ignore.
    pub(super) fn refuse_other_rules(self, rules: &Rules) -> Result<(), String> {
        let registers = [Model::Register, Model::CasRegister, Model::MultiRegister].map(Self::Object);
        let initialised = [&registers[..], &[Self::Transactions(Workload::RwRegister)]].concat();
        let bank = [Self::Invariant(Invariant::Bank)];
        let transactions = Workload::ALL.map(Self::Transactions);
        let lagging = [Invariant::SetFull, Invariant::Counter, Invariant::Broadcast].map(Self::Invariant);
        let options: [(_, _, &[Self]); 10] = [
            ("--consistency", rules.consistency.is_some(), &transactions),
            ("--linearizable-keys", rules.linearizable_keys, &transactions),
            ("--all-levels", rules.all_levels, &transactions),
            ("--accept with an anomaly", rules.anomalies().next().is_some(), &transactions),
            ("--initial", rules.initial.is_some(), &initialised),
            ("--nil-reads-anything", rules.nil_reads_anything, &registers),
            ("--failed-cas-compares", rules.failed_cas_compares, &[Self::Object(Model::CasRegister)]),
            ("--total", rules.total.is_some(), &bank),
            ("--negative-balances", rules.negative_balances, &bank),
            ("--linearizable", rules.linearizable, &lagging),
        ];
        let Some((option, _, models)) = options.iter().find(|(_, given, models)| *given && !models.contains(&self))
        else {
            return Ok(());
        };
        let names: Vec<_> = models.iter().map(|model| model.name()).collect();
        Err(format!("`{}` does not take {option}, which applies to: {}", self.name(), names.join(", ")))
    }

    /// Checks a history, or the start of one that was cut off.
    pub(super) fn check(
        self,
        history: &RecordedHistory,
        is_whole: bool,
        rules: &Rules,
        limits: &Limits,
    ) -> Result<CheckResult, HistoryError> {
        match self {
            Self::Object(model) => {
                let mut options = objects::Options::default();
                options.initial = rules.initial.clone().unwrap_or_default();
                options.nil_reads_anything = rules.nil_reads_anything;
                options.failed_cas_compares = rules.failed_cas_compares;
                objects::check(history, model, &options, limits)
            }
            Self::Transactions(workload) => {
                let mut options = transactions::Options::default();
                options.initial = rules.initial.clone().unwrap_or_default();
                options.linearizable_keys = rules.linearizable_keys;
                options.tries_other_levels = is_whole;
                options.skips_other_levels_if_large = !rules.all_levels;
                rules.anomalies().try_for_each(|name| options.accept(name)).map_err(HistoryError::new)?;
                transactions::check(history, workload, rules.consistency.unwrap_or_default(), &options, limits)
            }
            Self::Invariant(invariant) => {
                let mut options = invariants::Options::default();
                options.total = rules.total;
                options.negative_balances = rules.negative_balances;
                options.linearizable = rules.linearizable;
                invariants::check(history, invariant, &options, limits)
            }
        }
    }
}

/// Parses a level. Unlike clap's parser of names, it does not suggest a similar one, which may be weaker.
#[derive(Clone)]
struct LevelParser;

impl TypedValueParser for LevelParser {
    type Value = Consistency;

    fn parse_ref(&self, command: &Command, arg: Option<&Arg>, value: &OsStr) -> Result<Consistency, clap::Error> {
        str::parse::<Consistency>.parse_ref(command, arg, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Consistency::ALL.iter().map(|level| PossibleValue::new(level.name()))))
    }
}

fn acceptable(name: &str) -> Result<String, String> {
    if !is_gap(name) {
        let gaps: Vec<_> = gaps::history::KINDS.iter().map(|kind| kind.name).collect();
        let with_gaps = |anomalies| format!("{anomalies}; or name a gap: {}", gaps.join(", "));
        transactions::Options::default().accept(name).map_err(with_gaps)?;
    }
    Ok(name.to_owned())
}

fn is_gap(name: &str) -> bool {
    gaps::history::KINDS.iter().any(|kind| kind.name == name)
}

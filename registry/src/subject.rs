//! A built model behind an object-safe trait.

use crate::replay::{self, Missed, Played, Replay, Script};
use proofmark_check::large::{self, Network, Part, Plan};
use proofmark_check::saved::Saved;
use proofmark_check::walk::{Space, Walk};
use proofmark_check::{self as check, AnyModel, Comparison, Options, Outcome, Settings, Watch};
use proofmark_vocabulary::{Describe, Model};
use std::sync::Arc;

/// A claim of a model, by name and kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The name.
    pub name: &'static str,
    /// The kind.
    pub kind: &'static str,
    /// Whether its counterexamples are infinite behaviours.
    pub needs_graph: bool,
}

/// A model that can be checked, with its type erased.
pub trait Subject: Send + Sync {
    /// Explores the model: see [`check::check`].
    ///
    /// # Errors
    /// When the options do not fit the model: nothing was explored.
    fn check(&self, selected: &dyn Fn(&str) -> bool, options: &Options, watch: &dyn Watch) -> Result<Outcome, String>;

    /// Returns the model for everything that need not be as fast as the search.
    fn model(&self) -> AnyModel;

    /// Explores the model with all settings: see [`check::check_with`].
    ///
    /// # Errors
    /// When the settings do not fit the model: nothing was explored.
    fn check_with(
        &self,
        selected: &dyn Fn(&str) -> bool,
        settings: &Settings,
        watch: &dyn Watch,
    ) -> Result<(Outcome, Comparison), String> {
        if settings.exact {
            return Err("this implementation of `Subject` has no exact mode: implement `check_with`".to_owned());
        }
        Ok((self.check(selected, &settings.options, watch)?, Comparison::default()))
    }

    /// Explores the model with a disk or with other processes: see [`large::search`].
    ///
    /// # Errors
    /// When the options, the checkpoint or the other processes do not fit the model.
    fn search(
        &self,
        selected: &dyn Fn(&str) -> bool,
        options: (&Options, &Plan),
        network: &mut dyn Network,
        watch: &dyn Watch,
    ) -> Result<Part, String> {
        large::search(&Arc::new(self.model()), selected, options, network, watch)
    }
}

impl<D: Describe> Subject for Arc<D> {
    fn check(&self, selected: &dyn Fn(&str) -> bool, options: &Options, watch: &dyn Watch) -> Result<Outcome, String> {
        check::check(self, selected, options, watch)
    }

    fn check_with(
        &self,
        selected: &dyn Fn(&str) -> bool,
        settings: &Settings,
        watch: &dyn Watch,
    ) -> Result<(Outcome, Comparison), String> {
        check::check_with(self, selected, settings, watch)
    }

    fn model(&self) -> AnyModel {
        AnyModel::new(Arc::clone(self))
    }

    fn search(
        &self,
        selected: &dyn Fn(&str) -> bool,
        options: (&Options, &Plan),
        network: &mut dyn Network,
        watch: &dyn Watch,
    ) -> Result<Part, String> {
        large::search(self, selected, options, network, watch)
    }
}

// Not provided methods of the trait, which would be compiled again for each model.
impl dyn Subject {
    /// Properties of the model, including freedom from deadlock if it requires that.
    pub fn claims(&self) -> Vec<Claim> {
        let model = self.model();
        let stated = model.claims().into_iter().map(|claim| Claim {
            name: claim.name,
            kind: claim.formula.kind(),
            needs_graph: claim.formula.needs_graph(),
        });
        let deadlock = Claim { name: "deadlock", kind: "deadlock", needs_graph: false };
        stated.chain(model.forbids_deadlock().then_some(deadlock)).collect()
    }

    /// The source file that states the properties, where the model names it.
    pub fn file(&self) -> Option<&'static str> {
        self.model().file()
    }

    /// Returns whether the model has a symmetry.
    pub fn has_symmetry(&self) -> bool {
        let model = self.model();
        model.init_states().first().is_some_and(|state| model.canonical(state).is_some())
    }

    /// Replays a stored counterexample: see [`replay`].
    pub fn replay(&self, saved: &Saved) -> Replay {
        replay::replay(&self.model(), saved)
    }

    /// Repeats the actions of a stored counterexample, whatever states they lead to now, and judges the result.
    pub fn rerun(&self, saved: &Saved) -> Replay {
        replay::rerun(&self.model(), saved)
    }

    /// Replays a script, with the bug that it names if `planted`: see [`replay::run`].
    ///
    /// # Errors
    /// The first line that is not as it says.
    pub fn play(&self, script: &Script, planted: bool, selected: &dyn Fn(&str) -> bool) -> Result<Played, Missed> {
        replay::play(&self.model(), script, planted, selected)
    }

    /// Returns the model's states, to be explored on demand.
    pub fn walk(&self) -> Box<dyn Walk> {
        Box::new(Space::of(Arc::new(self.model())))
    }
}

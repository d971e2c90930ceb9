//! A built model behind an object-safe trait.

use crate::replay::{self, Replay, Script, ScriptMismatch, ScriptOutcome};
use proofmark_check::actors::{self, Actors, CheckableActor, CheckableHistory};
use proofmark_check::counterexample_file::Saved;
use proofmark_check::large::{self, Network, Part, Plan};
use proofmark_check::state_space::Walk;
use proofmark_check::{self as check, AnyModel, Options, Outcome, Watch};
use proofmark_vocabulary::{Describe, Model};
use std::any::type_name;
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
///
/// An implementation provides [`check`](Self::check) and [`model`](Self::model), from which all other methods follow.
pub trait Subject: Send + Sync {
    /// Explores the model: see [`check::check`].
    ///
    /// # Errors
    /// If the options do not fit the model: nothing was explored.
    fn check(&self, selected: &dyn Fn(&str) -> bool, options: &Options, watch: &dyn Watch) -> Result<Outcome, String>;

    /// Returns the model for everything that need not be as fast as the search.
    fn model(&self) -> AnyModel;

    /// Explores the model with a disk or with other processes: see [`large::search`].
    ///
    /// # Errors
    /// If the options, the checkpoint or the other processes do not fit the model.
    fn search(
        &self,
        selected: &dyn Fn(&str) -> bool,
        options: (&Options, &Plan),
        network: &mut dyn Network,
        watch: &dyn Watch,
    ) -> Result<Part, String> {
        large::search(&Arc::new(self.model()), selected, options, network, watch)
    }

    /// Returns the properties of the model, including freedom from deadlock if it requires that.
    fn claims(&self) -> Vec<Claim> {
        Erased(self.model()).claims()
    }

    /// Returns the source file that states the properties, if the model names it.
    fn file(&self) -> Option<&'static str> {
        self.model().file()
    }

    /// Returns a sentence on how the model could be checked faster, if one applies.
    fn advice(&self) -> Option<&'static str> {
        None
    }

    /// Returns whether the model has a symmetry.
    fn has_symmetry(&self) -> bool {
        Erased(self.model()).has_symmetry()
    }

    /// Replays a stored counterexample: see [`replay`].
    fn replay(&self, saved: &Saved) -> Replay {
        Erased(self.model()).replay(saved)
    }

    /// Repeats the actions of a stored counterexample, whatever states they lead to now, and judges the result.
    fn rerun(&self, saved: &Saved) -> Replay {
        Erased(self.model()).rerun(saved)
    }

    /// Replays a script, with the bug that it names if `planted`: see [`replay::run_script`].
    ///
    /// # Errors
    /// The first line that does not match the model.
    fn play(
        &self,
        script: &Script,
        planted: bool,
        selected: &dyn Fn(&str) -> bool,
    ) -> Result<ScriptOutcome, ScriptMismatch> {
        Erased(self.model()).play(script, planted, selected)
    }

    /// Returns the model's states, to be explored on demand.
    fn walk(&self) -> Walk {
        Walk::of(self.model())
    }
}

impl<D: Describe> Subject for Arc<D> {
    fn check(&self, selected: &dyn Fn(&str) -> bool, options: &Options, watch: &dyn Watch) -> Result<Outcome, String> {
        check::check(self, selected, options, watch)
    }

    fn model(&self) -> AnyModel {
        AnyModel::new(Arc::clone(self))
    }

    fn advice(&self) -> Option<&'static str> {
        advice_for(type_name::<D>())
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

/// Suggests the faster search for an `ActorModel` that is wrapped as a plain model. Only the name of its type shows that.
fn advice_for(model: &str) -> Option<&'static str> {
    let wrapped = model.split('<').nth(1).filter(|_| model.contains("::Plain<"))?;
    (wrapped.starts_with("stateright::") && wrapped.ends_with("::ActorModel")).then_some(
        "this is an `ActorModel`; `Registry::actors` checks it several times as fast, and shows its messages",
    )
}

/// An actor model, which is searched with packed states.
pub(crate) struct ActorSubject<A: CheckableActor, C, H: CheckableHistory>(pub(crate) Arc<Actors<A, C, H>>);

impl<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory> Subject for ActorSubject<A, C, H> {
    fn check(&self, selected: &dyn Fn(&str) -> bool, options: &Options, watch: &dyn Watch) -> Result<Outcome, String> {
        actors::check(&self.0, selected, options, watch)
    }

    fn model(&self) -> AnyModel {
        AnyModel::new(Arc::clone(&self.0))
    }

    fn search(
        &self,
        selected: &dyn Fn(&str) -> bool,
        options: (&Options, &Plan),
        network: &mut dyn Network,
        watch: &dyn Watch,
    ) -> Result<Part, String> {
        actors::search(&self.0, selected, options, network, watch)
    }
}

/// The work of the provided methods of [`Subject`]. In the trait it would be compiled again for each model.
struct Erased(AnyModel);

impl Erased {
    fn claims(&self) -> Vec<Claim> {
        let stated = self.0.claims().into_iter().map(|claim| Claim {
            name: claim.name,
            kind: claim.formula.kind(),
            needs_graph: claim.formula.needs_graph(),
        });
        let deadlock = Claim { name: "deadlock", kind: "deadlock", needs_graph: false };
        stated.chain(self.0.forbids_deadlock().then_some(deadlock)).collect()
    }

    fn has_symmetry(&self) -> bool {
        self.0.init_states().first().is_some_and(|state| self.0.canonical(state).is_some())
    }

    fn replay(&self, saved: &Saved) -> Replay {
        replay::replay(&self.0, saved)
    }

    fn rerun(&self, saved: &Saved) -> Replay {
        replay::rerun(&self.0, saved)
    }

    fn play(
        &self,
        script: &Script,
        planted: bool,
        selected: &dyn Fn(&str) -> bool,
    ) -> Result<ScriptOutcome, ScriptMismatch> {
        replay::play(&self.0, script, planted, selected)
    }
}

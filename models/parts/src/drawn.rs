//! Methods of `Describe` for a model whose module `scene` draws it.

/// Implements `processes`, `scene` and `clauses` by `scene::processes`, `scene::of` and `scene::clauses`.
#[macro_export]
macro_rules! drawn {
    () => {
        fn processes(&self) -> Vec<String> {
            scene::processes(self)
        }

        fn scene(
            &self,
            before: &Self::State,
            action: &Self::Action,
            after: &Self::State,
        ) -> proofmark_vocabulary::Scene {
            scene::of(self, before, *action, after)
        }

        fn clauses(&self, claim: &str, state: &Self::State) -> Vec<proofmark_vocabulary::Clause> {
            scene::clauses(self, claim, state)
        }
    };
}

/// Implements the methods that describe actions and states, by `scene::words`, `scene::value` and
/// `scene::switched_off`.
#[macro_export]
macro_rules! worded {
    () => {
        fn action_in_words(&self, action: &Self::Action) -> String {
            scene::words(action)
        }

        fn value(&self, state: &Self::State) -> proofmark_vocabulary::Value {
            scene::value(self, state)
        }

        fn switched_off(&self) -> Vec<&'static str> {
            scene::switched_off(self)
        }
    };
}

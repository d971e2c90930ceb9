//! The state machines of these tests. `docs/libraries/raft.md` shows the first two.

use proofmark_impl::replicated::Upgrade;

pub(super) type Map = Upgrade<v1::Map, v2::Map>;

pub(super) mod v1 {
    use proofmark_impl::replicated::StateMachine;
    use serde::{Deserialize, Serialize};
    use std::collections::BTreeMap;

    #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) struct Map(pub(crate) BTreeMap<String, String>);

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) enum Command {
        Get(String),
        Put(String, String),
    }

    impl StateMachine for Map {
        type Command = Command;
        type Output = Option<String>;

        fn apply(&mut self, command: &Command) -> Option<String> {
            match command {
                Command::Get(key) => self.0.get(key).cloned(),
                Command::Put(key, value) => self.0.insert(key.clone(), value.clone()),
            }
        }

        fn query(&self, command: &Command) -> Option<Option<String>> {
            if let Command::Get(key) = command { Some(self.0.get(key).cloned()) } else { None }
        }
    }
}

pub(super) mod v2 {
    use super::v1;
    use proofmark_impl::replicated::{Migrate, StateMachine};
    use serde::{Deserialize, Serialize};
    use std::collections::BTreeMap;

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) struct Map(pub(crate) BTreeMap<String, Vec<String>>);

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) enum Command {
        Get(String),
        Put(String, String),
        Undo(String),
    }

    impl Migrate<v1::Map> for Map {
        fn migrate(old: &v1::Map) -> Self {
            Self(old.0.iter().map(|(key, value)| (key.clone(), vec![value.clone()])).collect())
        }
    }

    impl StateMachine for Map {
        type Command = Command;
        type Output = Option<String>;

        fn apply(&mut self, command: &Command) -> Option<String> {
            match command {
                Command::Get(key) => self.0.get(key)?.last().cloned(),
                Command::Put(key, value) => {
                    let values = self.0.entry(key.clone()).or_default();
                    let previous = values.last().cloned();
                    values.push(value.clone());
                    previous
                }
                Command::Undo(key) => self.0.get_mut(key)?.pop(),
            }
        }
    }
}

/// A version that only counts the values of version 2.
pub(super) mod v3 {
    use super::v2;
    use proofmark_impl::replicated::{Migrate, StateMachine};
    use serde::{Deserialize, Serialize};

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) struct Count(usize);

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) enum Command {
        Get(String),
        Put(String, String),
        Undo(String),
        Count,
    }

    impl Migrate<v2::Map> for Count {
        fn migrate(old: &v2::Map) -> Self {
            Self(old.0.values().map(Vec::len).sum())
        }
    }

    impl StateMachine for Count {
        type Command = Command;
        type Output = Option<String>;

        fn apply(&mut self, _: &Command) -> Option<String> {
            Some(self.0.to_string())
        }
    }
}

/// Version 1 after a careless edit, which has swapped its commands.
pub(super) mod reordered {
    use proofmark_impl::replicated::StateMachine;
    use serde::{Deserialize, Serialize};
    use std::collections::BTreeMap;

    #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) struct Map(BTreeMap<String, String>);

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub(crate) enum Command {
        Put(String, String),
        Get(String),
    }

    impl StateMachine for Map {
        type Command = Command;
        type Output = Option<String>;

        fn apply(&mut self, _: &Command) -> Option<String> {
            unreachable!("no command of version 1 may reach these types")
        }
    }
}

//! A test without the user's types, so that the engine is compiled only once.

use crate::explorer::{Capabilities, Explorer, Options, Probe};
use crate::value::Call;
use proofmark_base::gaps::Accepted;
use proofmark_base::linearizability::Sequential;
use std::any::Any;
use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;

pub(crate) struct Test {
    pub explorer: &'static Explorer,
    pub create: Box<dyn Fn() -> Box<dyn Any> + Send + Sync>,
    pub probe: Probe,
    /// The user's roles, or else one role without a name, whose handles share the object.
    pub roles: Vec<Role>,
    pub operations: Vec<Operation>,
    pub specifications: Vec<Box<dyn Explicit>>,
    pub options: Options,
    pub pins: Vec<Pin>,
    pub accepted: Accepted,
}

impl Test {
    pub(crate) fn new(
        explorer: &'static Explorer,
        create: Box<dyn Fn() -> Box<dyn Any> + Send + Sync>,
        probe: Probe,
    ) -> Self {
        let options = Options::new(&explorer.capabilities);
        Self {
            explorer,
            create,
            probe,
            roles: Vec::new(),
            operations: Vec::new(),
            specifications: Vec::new(),
            options,
            pins: Vec::new(),
            accepted: Accepted::default(),
        }
    }

    pub(crate) fn capabilities(&self) -> &'static Capabilities {
        &self.explorer.capabilities
    }

    pub(crate) fn has_roles(&self) -> bool {
        self.roles.first().is_some_and(|role| !role.name.is_empty())
    }

    /// Returns the name of an operation, with its role if there are roles.
    pub(crate) fn name_of(&self, operation: usize) -> String {
        let Operation { name, role, .. } = &self.operations[operation];
        if self.has_roles() { format!("{}.{name}", self.roles[*role].name) } else { name.to_string() }
    }
}

/// A pin, as the test states it.
pub(crate) enum Pin {
    Text(String),
    File(PathBuf),
}

pub(crate) struct Role {
    pub name: String,
    pub max_threads: usize,
    pub handle: MakeHandle,
}

pub(crate) struct Operation {
    pub name: Arc<str>,
    pub role: usize,
    pub body: Body,
    pub condition: Option<Condition>,
    /// Responses that a call may give without an effect if it overlaps another.
    pub failures: Vec<String>,
    pub may_queue: bool,
    pub checks_result: bool,
}

impl Operation {
    pub(crate) fn can_wait(&self) -> bool {
        matches!(self.body, Body::Blocking { .. } | Body::Future { .. })
    }

    /// Returns whether a call can wait, and has no form that gives up instead.
    pub(crate) fn lacks_attempt(&self) -> bool {
        matches!(self.body, Body::Blocking { attempt: None, .. } | Body::Future { is_cancellable: false, .. })
    }

    pub(crate) fn is_blocking(&self) -> bool {
        matches!(self.body, Body::Blocking { .. })
    }

    /// Returns whether a call can be made and return in every state.
    pub(crate) fn is_total(&self) -> bool {
        !self.can_wait() && self.condition.is_none()
    }

    pub(crate) fn is_drop(&self) -> bool {
        matches!(self.body, Body::Drop)
    }
}

/// The code of an operation. A response is the `Debug` text of its result.
pub(crate) enum Body {
    Plain(Function<String>),
    Blocking { call: Function<String>, attempt: Option<Function<Option<String>>> },
    Future { start: Start, is_cancellable: bool },
    Drop,
}

/// The user's `Sequential`.
pub(crate) trait Explicit: Send + Sync {
    /// Returns a copy that has seen only the initial state, whose number is 0. With `merges`, equal states get the same
    /// number.
    fn start(&self, merges: bool) -> Transitions<'_>;
}

impl<S: Sequential<Operation = Call, Response = String> + Send + Sync> Explicit for S {
    fn start(&self, merges: bool) -> Transitions<'_> {
        let mut states = vec![self.initial()];
        let mut numbers = HashMap::from([(self.initial(), 0)]);
        Box::new(move |state, call, response| {
            let next = self.after(&states[state], call, response)?;
            if !merges {
                states.push(next);
                return Some(states.len() - 1);
            }
            Some(*numbers.entry(next).or_insert_with_key(|next| {
                states.push(next.clone());
                states.len() - 1
            }))
        })
    }
}

/// `Sequential::after`, with numbered states.
pub(crate) type Transitions<'a> = Box<dyn FnMut(usize, &Call, Option<&String>) -> Option<usize> + 'a>;
pub(crate) type Handle = Box<dyn Any + Send>;
pub(crate) type Response<'a> = std::pin::Pin<Box<dyn Future<Output = String> + 'a>>;
type MakeHandle = Box<dyn Fn(&mut dyn Any) -> Handle + Send + Sync>;
type Condition = Box<dyn Fn(&mut Handle) -> bool + Send + Sync>;
type Function<R> = Box<dyn Fn(&mut Handle, &Call) -> R + Send + Sync>;
type Start = Box<dyn for<'a> Fn(&'a mut Handle, &'a Call) -> Response<'a> + Send + Sync>;

//! The interface that users implement, and its form without type parameters.

use super::OpenError;
use std::collections::BTreeSet;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

/// A database, a queue or anything else that can prepare a transaction, and later commit or abort it.
///
/// The coordinator names each transaction with at most 64 ASCII letters, digits and underscores. It gives each resource
/// another name, and never uses one twice.
///
/// Calls for different transactions run at the same time, so those that wait for locks must not keep `commit` and
/// `abort` from running. A call that times out is dropped. Its work may still take effect later, as may that of a
/// call that has failed. A panic counts as an error.
///
/// [`ResourceTest`](super::ResourceTest) tests an implementation. The feature `postgres` adds one for Postgres.
pub trait Resource: Send + Sync + 'static {
    /// This resource's part of a transaction, such as some statements, or a connection on which they have run.
    type Work: Send + 'static;

    /// Does the work without showing it, and promises that it can be committed, even after a crash of the resource.
    ///
    /// The coordinator calls this once for each transaction. An error aborts the transaction.
    fn prepare(&self, transaction: &str, work: Self::Work) -> impl Future<Output = Result<(), ResourceError>> + Send;

    /// Commits a prepared transaction durably. It is repeated until it succeeds, and may be repeated after that, so it
    /// must succeed if the transaction is no longer prepared.
    fn commit(&self, transaction: &str) -> impl Future<Output = Result<(), ResourceError>> + Send;

    /// Discards a prepared transaction. If the transaction is not prepared, this must succeed and change nothing.
    fn abort(&self, transaction: &str) -> impl Future<Output = Result<(), ResourceError>> + Send;

    /// Returns the names of the transactions that are prepared. It may include those of other programs.
    fn prepared(&self) -> impl Future<Output = Result<Vec<String>, ResourceError>> + Send;

    /// Returns a text that tells this resource's data from any other, such as an ID that is stored with the data. It
    /// must stay the same across restarts, failovers and changes of the address. Errors show it, so it is no secret.
    ///
    /// The coordinator stores it before the first `prepare`, and makes no other call while the resource reports another
    /// one. It asks before its first call and before each listing, not before each transaction. So a resource that
    /// connects again must itself refuse a server with another identity than it has reported.
    ///
    /// The default is `None`, with which the coordinator cannot notice a wrong address. A resource that wraps another
    /// must pass this call on.
    fn identity(&self) -> impl Future<Output = Result<Option<String>, ResourceError>> + Send {
        async { Ok(None) }
    }
}

/// Any error of a [`Resource`].
pub type ResourceError = Box<dyn std::error::Error + Send + Sync>;

/// The resources of a coordinator, which may have different types.
#[derive(Debug, Default)]
pub struct Resources {
    pub(super) all: Vec<Named>,
}

impl Resources {
    /// Returns an empty set.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a resource. The log knows it by its name, so that must stand for the same data after each restart. The
    /// coordinator checks that if the resource has an [identity](Resource::identity). The order of the resources does
    /// not matter.
    pub fn add<R: Resource>(&mut self, name: &str, resource: R) -> Participant<R> {
        let participant = Participant { name: name.into(), resource: Arc::new(resource) };
        self.all.push(participant.named());
        participant
    }

    pub(super) fn validate(&self) -> Result<(), OpenError> {
        let mut seen = BTreeSet::new();
        match self.all.iter().find(|named| !seen.insert(&named.name)) {
            Some(named) => Err(OpenError::Invalid { problem: format!("two resources are named `{}`", named.name) }),
            None => Ok(()),
        }
    }
}

/// A resource that has been added to [`Resources`]. Clones share it.
pub struct Participant<R> {
    name: Arc<str>,
    resource: Arc<R>,
}

impl<R: Resource> Participant<R> {
    /// Returns this resource's part of a transaction. Nothing runs until it is given to a coordinator.
    pub fn branch(&self, work: R::Work) -> Branch {
        let resource = Arc::clone(&self.resource);
        let prepare: Prepare = Box::new(|name| Box::pin(async move { resource.prepare(&name, work).await }));
        Branch { target: self.named(), prepare }
    }

    /// Returns the resource.
    pub fn resource(&self) -> &R {
        &self.resource
    }

    fn named(&self) -> Named {
        Named { name: Arc::clone(&self.name), resource: self.resource.clone() }
    }
}

impl<R> Clone for Participant<R> {
    fn clone(&self) -> Self {
        Self { name: Arc::clone(&self.name), resource: Arc::clone(&self.resource) }
    }
}

impl<R> fmt::Debug for Participant<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Participant").field(&self.name).finish()
    }
}

/// The part of a transaction at one resource.
#[must_use = "a branch does nothing until it is committed"]
pub struct Branch {
    pub(super) target: Named,
    pub(super) prepare: Prepare,
}

impl fmt::Debug for Branch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Branch").field(&self.target).finish()
    }
}

/// A resource of any type, with its name.
#[derive(Clone)]
pub(super) struct Named {
    pub(super) name: Arc<str>,
    pub(super) resource: Arc<dyn AnyResource>,
}

impl fmt::Debug for Named {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// The methods of [`Resource`] that do not depend on its type of work. No code of the user runs until a call is polled.
pub(super) trait AnyResource: Send + Sync {
    fn commit(self: Arc<Self>, transaction: String) -> Call<()>;
    fn abort(self: Arc<Self>, transaction: String) -> Call<()>;
    fn prepared(self: Arc<Self>) -> Call<Vec<String>>;
    fn identity(self: Arc<Self>) -> Call<Option<String>>;
}

impl<R: Resource> AnyResource for R {
    fn commit(self: Arc<Self>, transaction: String) -> Call<()> {
        Box::pin(async move { Resource::commit(&*self, &transaction).await })
    }

    fn abort(self: Arc<Self>, transaction: String) -> Call<()> {
        Box::pin(async move { Resource::abort(&*self, &transaction).await })
    }

    fn prepared(self: Arc<Self>) -> Call<Vec<String>> {
        Box::pin(async move { Resource::prepared(&*self).await })
    }

    fn identity(self: Arc<Self>) -> Call<Option<String>> {
        Box::pin(async move { Resource::identity(&*self).await })
    }
}

/// A call of a resource that has not started.
pub(super) type Call<T> = Pin<Box<dyn Future<Output = Result<T, ResourceError>> + Send>>;

/// The work of a branch, as a function from the name of its transaction to the call that prepares it.
pub(super) type Prepare = Box<dyn FnOnce(String) -> Call<()> + Send>;

//! The guard against a resource that reaches other data than in earlier runs.
//!
//! The log stores a resource's identity before its first prepare, and never changes it. A start that prepares nothing
//! stores nothing, so a wrong address in such a start does not lock the right one out.
//!
//! Each call waits for a check until one has succeeded in this run. After that, only listings repeat the check. It is
//! part of the call, so it has the same deadline, and a refusal is a lost message to the core.

use super::resource::{Call, Named};
use super::{ResourceError, WrongIdentity};
use proofmark_core::NodeId;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use tokio::sync::{mpsc, oneshot};

/// The check of one resource's identity, which its calls share.
pub(super) struct IdentityGuard {
    node: NodeId,
    target: Named,
    /// The identity that is durable in the log.
    stored: OnceLock<String>,
    /// Whether the last check has found the stored identity, or neither the log nor the resource has one.
    is_verified: AtomicBool,
    log: mpsc::UnboundedSender<NewIdentity>,
}

/// A request to store the identity of a resource, unless the log has one.
pub(super) struct NewIdentity {
    pub(super) node: NodeId,
    pub(super) identity: String,
    /// Gets the identity that is durable. Of concurrent requests, the first sets it.
    pub(super) reply: oneshot::Sender<String>,
}

impl IdentityGuard {
    pub(super) fn new(
        node: NodeId,
        target: Named,
        stored: Option<String>,
        log: mpsc::UnboundedSender<NewIdentity>,
    ) -> Arc<Self> {
        let stored = stored.map_or_else(OnceLock::new, OnceLock::from);
        Arc::new(Self { node, target, stored, is_verified: AtomicBool::new(false), log })
    }

    /// Returns a prepare that starts only when the log has the resource's identity.
    pub(super) fn before_prepare(self: &Arc<Self>, call: Call<()>) -> Call<()> {
        if self.is_verified.load(Ordering::Acquire) { call } else { self.after_check(call) }
    }

    /// Returns a commit or an abort that starts only if the resource has the stored identity, or none is stored.
    pub(super) fn before_finish(self: &Arc<Self>, call: Call<()>) -> Call<()> {
        if self.is_verified.load(Ordering::Acquire) { call } else { self.before_listing(call) }
    }

    /// Returns a call that first checks the stored identity again, if there is one.
    pub(super) fn before_listing<T: 'static>(self: &Arc<Self>, call: Call<T>) -> Call<T> {
        if self.stored.get().is_some() { self.after_check(call) } else { call }
    }

    fn after_check<T: 'static>(self: &Arc<Self>, call: Call<T>) -> Call<T> {
        let guard = Arc::clone(self);
        Box::pin(async move {
            guard.check().await?;
            call.await
        })
    }

    /// Compares the resource's identity with the stored one. If none is stored, it stores this one first.
    async fn check(&self) -> Result<(), ResourceError> {
        let found = Arc::clone(&self.target.resource).identity().await?;
        if let (None, Some(identity)) = (self.stored.get(), &found) {
            let (reply, stored) = oneshot::channel();
            let _ = self.log.send(NewIdentity { node: self.node, identity: identity.clone(), reply });
            let stored = stored.await.map_err(|_| "the log has failed to store the resource's identity")?;
            self.stored.get_or_init(|| stored);
        }

        let expected = self.stored.get().filter(|&stored| Some(stored) != found.as_ref());
        self.is_verified.store(expected.is_none(), Ordering::Release);
        let Some(expected) = expected else { return Ok(()) };
        Err(WrongIdentity { resource: self.target.name.to_string(), expected: expected.clone(), found }.into())
    }
}

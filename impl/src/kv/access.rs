//! Roles: what the holder of a certificate may ask for. `docs/operating/settings.md` has the rules.

mod sessions;
#[cfg(test)]
mod tests;

use super::{KeyRange, Op, Request, RequestOp, RestrictedRequest, Transaction};
use crate::drive::{Certificate, Refusal};
use crate::locks::service;
use crate::replicated::Bytes;
use parking_lot::RwLock;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;

/// The rights of clients, by the DNS names in their certificates. A certificate has the rights of all its names.
///
/// One with the name of a node, such as `node-1`, may do everything. One with no listed name may do nothing.
#[derive(Clone, Debug)]
pub struct Roles(Arc<RwLock<BTreeMap<String, Rights>>>);

/// A right. The names of locks count as keys.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Right {
    /// Read and watch the keys with this prefix.
    Read(Bytes),
    /// Set and delete the keys with this prefix.
    Write(Bytes),
    /// Do everything, including changes of the members and snapshots.
    Administer,
}

/// The rights of one connection. They follow [`Roles::replace`]. By default, everything is allowed.
#[derive(Clone, Debug, Default)]
pub struct Permissions(Option<(Roles, Arc<[String]>)>);

#[derive(Clone, Debug, Default)]
struct Rights {
    read: Vec<KeyRange>,
    write: Vec<KeyRange>,
    administers: bool,
}

/// The rights of the listed names of a certificate. Its checks return the action that is not allowed.
struct Holder<'a>(Vec<&'a Rights>);

#[derive(Clone, Copy)]
enum Access {
    Read,
    Write,
}

type Checked = Result<(), String>;

impl Roles {
    /// Returns roles that give each name the rights with which it is listed. The letter case of names is ignored.
    pub fn new(rights: impl IntoIterator<Item = (String, Right)>) -> Self {
        let mut all = BTreeMap::<_, Rights>::new();
        for (name, right) in rights {
            let rights = all.entry(name.to_ascii_lowercase()).or_default();
            match right {
                Right::Read(prefix) => rights.read.push(KeyRange::prefix(prefix)),
                Right::Write(prefix) => rights.write.push(KeyRange::prefix(prefix)),
                Right::Administer => rights.administers = true,
            }
        }
        Self(Arc::new(RwLock::new(all)))
    }

    /// Replaces the rights in all clones. Open connections have the new ones from their next request on.
    pub fn replace(&self, other: &Self) {
        let rights = other.0.read().clone();
        *self.0.write() = rights;
    }

    /// Returns the permissions of a connection with this certificate, which must have been verified.
    #[doc(hidden)]
    pub fn permissions(&self, certificate: Option<&Certificate>) -> Permissions {
        self.of_names(certificate.map_or_default(Certificate::names))
    }

    fn of_names(&self, mut names: Vec<String>) -> Permissions {
        names.sort();
        names.dedup();
        let is_node = |name: &String| {
            let id = name.strip_prefix("node-").and_then(|id| id.parse::<u16>().ok());
            id.is_some_and(|id| *name == format!("node-{id}"))
        };
        // A node sends requests for its HTTP clients, and as a peer it could change anything anyway.
        Permissions((!names.iter().any(is_node)).then(|| (self.clone(), names.into())))
    }
}

impl Permissions {
    /// Checks a request as far as that is possible without the state of the store. So both branches of a transaction
    /// must be allowed, and a revocation needs the right to write all keys. A node also allows one if the lease has
    /// only writable keys, and denies the use of a lease that has any other key.
    ///
    /// # Errors
    /// [`Refusal::Denied`], with the first thing that is not allowed.
    pub fn check(&self, request: &Request) -> Result<(), Refusal> {
        self.require(|holder| holder.check(request))
    }

    /// Checks a request, and returns it as the leader must get it: with the writable keys, if the state of the store
    /// decides whether it is allowed. A grant gets a random ID, unless the client may write all keys.
    ///
    /// # Errors
    /// As for [`Self::check`].
    #[doc(hidden)]
    pub fn restrict(&self, request: Arc<Request>) -> Result<Arc<Request>, Refusal> {
        let mut writable = None;
        self.require(|holder| {
            let is_restricted = match *request {
                Request::LeaseRevoke(_) => holder.any_write().map(|()| true)?,
                Request::LeaseGrant { .. } | Request::Lock(service::Request::Write { .. }) => {
                    holder.check(&request).map(|()| true)?
                }
                _ => holder.check(&request).map(|()| !request.used_leases().is_empty())?,
            };
            if is_restricted && !holder.covers(Access::Write, &KeyRange::prefix("")) {
                writable = Some(holder.granted(Access::Write).cloned().collect());
            }
            Ok(())
        })?;
        let (Some(writable), Some((_, names))) = (writable, &self.0) else { return Ok(request) };
        if let Request::LeaseGrant { ttl_ms } = *request {
            return Ok(Arc::new(Request::LeaseGrantId { id: random_lease_id(), ttl_ms }));
        }
        Ok(Arc::new(Request::Restricted(RestrictedRequest { names: names.join(", "), writable, request })))
    }

    /// Applies a rule to the current rights, unless the certificate may do everything or nothing.
    fn require(&self, rule: impl FnOnce(&Holder<'_>) -> Checked) -> Result<(), Refusal> {
        let Some((roles, names)) = &self.0 else { return Ok(()) };
        let roles = roles.0.read();
        let holder = Holder(names.iter().filter_map(|name| roles.get(name)).collect());
        let deny = |problem: &str| Refusal::Denied(format!("the certificate of {} {problem}", names.join(", ")));
        if names.is_empty() {
            Err(Refusal::Denied("the certificate has no DNS name, so it has no role".to_owned()))
        } else if holder.0.is_empty() {
            Err(deny("has no role"))
        } else if holder.0.iter().any(|rights| rights.administers) {
            Ok(())
        } else {
            rule(&holder).map_err(|action| deny(&format!("may not {action}")))
        }
    }
}

impl Holder<'_> {
    fn check(&self, request: &Request) -> Checked {
        let all_keys = |access, action: &str| {
            if self.covers(access, &KeyRange::prefix("")) { Ok(()) } else { Err(action.to_owned()) }
        };
        match request {
            Request::Range(read) => self.range(Access::Read, &read.range),
            Request::RangeAt { read, .. } => self.range(Access::Read, &read.range),
            Request::Scan(scan) => self.range(Access::Read, &scan.range),
            Request::Watch(watch) | Request::WatchWithPrevious(watch) => self.range(Access::Read, &watch.range),
            Request::Put(put) => self.key(Access::Write, &put.key),
            Request::DeleteRange(range) => self.range(Access::Write, range),
            Request::Txn(txn) => {
                txn.compare.iter().try_for_each(|compare| self.key(Access::Read, &compare.key))?;
                txn.success.iter().chain(&txn.failure).try_for_each(|op| match op {
                    RequestOp::Range(range) => self.range(Access::Read, range),
                    RequestOp::Put(put) => self.key(Access::Write, &put.key),
                    RequestOp::DeleteRange(range) => self.range(Access::Write, range),
                })
            }
            Request::Transact(transaction) => self.transaction(transaction),
            Request::Lock(request) => self.lock(request),
            Request::SessionOpen
            | Request::SessionClose(_)
            | Request::LeaseGrant { .. }
            | Request::LeaseKeepAlive(_) => self.any_write(),
            // The ID may be that of an ended lease, to which another role is about to attach a key.
            Request::LeaseGrantId { .. } => {
                all_keys(Access::Write, "choose the ID of a lease without the right to write all keys; omit the ID")
            }
            // A lease can have any key. After `restrict`, the leader looks at those that it has.
            Request::LeaseRevoke(_) => {
                all_keys(Access::Write, "revoke a lease, which needs the right to write all keys")
            }
            Request::LeaseList | Request::LeaseDetails { keys: true, .. } => {
                all_keys(Access::Read, "list leases or their keys, which needs the right to read all keys")
            }
            Request::LeaseTimeToLive(_)
            | Request::LeaseDetails { keys: false, .. }
            | Request::Status
            | Request::Shards
            | Request::MemberList
            | Request::Lineage
            | Request::ClientUrls { .. } => Ok(()),
            _ => Err("administer the cluster".to_owned()),
        }
    }

    fn transaction(&self, transaction: &Transaction) -> Checked {
        transaction.conditions.iter().try_for_each(|condition| self.range(Access::Read, &condition.range))?;
        let write = |range: &KeyRange, returns_old_keys: bool| {
            self.range(Access::Write, range)?;
            if returns_old_keys { self.range(Access::Read, range) } else { Ok(()) }
        };
        transaction.success.iter().chain(&transaction.failure).try_for_each(|op| match op {
            Op::Range(read) => self.range(Access::Read, &read.range),
            Op::Put(put) => write(&KeyRange::key(put.key.clone()), put.prev_kv),
            Op::Delete(delete) => write(&delete.range, delete.prev_kv),
            Op::Txn(nested) => self.transaction(nested),
        })
    }

    fn lock(&self, request: &service::Request) -> Checked {
        use service::Request::{Acquire, Close, KeepAlive, Open, Read, Release, Watch, Write};
        let name = |access, name: &str| self.key(access, &Bytes::copy_from_slice(name.as_bytes()));
        match request {
            Read(lock) => name(Access::Read, lock),
            Watch(view) => name(Access::Read, &view.name),
            // The answer has the lock's data.
            Acquire(_, acquire) => name(Access::Write, &acquire.name).and(name(Access::Read, &acquire.name)),
            // Only its owner knows the random part of a session's identifier.
            Open { .. } | KeepAlive(_) | Close(_) | Release(_) | Write { .. } => self.any_write(),
        }
    }

    fn any_write(&self) -> Checked {
        if self.granted(Access::Write).next().is_some() { Ok(()) } else { Err("write any key".to_owned()) }
    }

    fn key(&self, access: Access, key: &Bytes) -> Checked {
        self.range(access, &KeyRange::key(key.clone()))
    }

    fn range(&self, access: Access, range: &KeyRange) -> Checked {
        if self.covers(access, range) {
            return Ok(());
        }
        let verb = match access {
            Access::Read => "read",
            Access::Write => "write",
        };
        let show = |key: &[u8]| {
            let rest = if key.len() > SHOWN_BYTES { "..." } else { "" };
            format!("\"{}{rest}\"", String::from_utf8_lossy(&key[..key.len().min(SHOWN_BYTES)]).escape_debug())
        };
        Err(match &range.range_end[..] {
            [] => format!("{verb} {}", show(&range.key)),
            [0] => format!("{verb} all keys from {} on", show(&range.key)),
            end => format!("{verb} all keys from {} up to {}", show(&range.key), show(end)),
        })
    }

    /// Returns whether each key that a range can have begins with a granted prefix.
    fn covers(&self, access: Access, range: &KeyRange) -> bool {
        let mut next = &range.key[..];
        // Each round moves `next` to the end of another prefix.
        while let Some(granted) = self.granted(access).find(|granted| granted.contains(next)) {
            match (&granted.range_end[..], &range.range_end[..]) {
                ([0], _) | (_, []) => return true,
                (end, wanted) if wanted != [0] && wanted <= end => return true,
                (end, _) => next = end,
            }
        }
        false
    }

    fn granted(&self, access: Access) -> impl Iterator<Item = &KeyRange> {
        self.0.iter().flat_map(move |rights| match access {
            Access::Read => &rights.read,
            Access::Write => &rights.write,
        })
    }
}

/// Returns an ID that no earlier lease has had, except by a negligible chance. The store's own counter can reach an ID
/// that a client has chosen before. The result is below 2⁵³, so every reader of JSON gets it exactly.
fn random_lease_id() -> u64 {
    (1 << 52) | (RandomState::new().hash_one(()) >> 12)
}

/// The number of bytes of a key that a refusal shows.
const SHOWN_BYTES: usize = 100;

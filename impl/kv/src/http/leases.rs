//! `/v3/lease`. etcd counts times in seconds, and its IDs are signed. An ID has the same 64 bits in the store.

use super::body::Output;
use super::decode::{Empty, Flag, Input, Int};
use super::encode::Json;
use super::error::{Error, LEASE_EXISTS, LEASE_NOT_FOUND, Result, TIMEOUT, TTL_TOO_LARGE, wrong_response};
use super::{Caller, RETRY};
use hyper::body::Bytes;
use proofmark_impl::kv::{ClientError, Request, Response};
use serde::Deserialize;
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "UPPERCASE")]
pub(super) struct Grant {
    ttl: Int,
    id: Int,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "UPPERCASE")]
pub(super) struct Lease {
    id: Int,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct TimeToLive {
    #[serde(rename = "ID")]
    id: Int,
    keys: Flag,
}

impl Caller {
    pub(super) async fn grant(&self, Grant { ttl, id }: Grant) -> Result<Bytes> {
        let ttl = u64::try_from(ttl.0).unwrap_or(0).max(self.gateway.shortest_ttl);
        if ttl > LONGEST_TTL {
            return Err(TTL_TOO_LARGE);
        }
        let id = self.new_lease(id.0, ttl).await?;
        // As for any write in etcd, the revision must include all earlier writes, also those at other nodes.
        let header = self.gateway.confirmed_header().await;
        Ok(Json::message(|json| _ = json.header(header).signed("ID", id).unsigned("TTL", ttl)).into())
    }

    /// Creates a lease, and returns its ID. For 0, that is a random positive number.
    pub(super) async fn new_lease(&self, wanted: i64, ttl: u64) -> Result<i64> {
        let ttl_ms = ttl * 1_000;
        if wanted != 0 {
            return self.call(Request::LeaseGrantId { id: wanted.cast_unsigned(), ttl_ms }).await.map(|_| wanted);
        }
        // The gateway chooses the ID, so the client needs no right to choose one.
        self.check(&Request::LeaseGrant { ttl_ms })?;
        loop {
            let id = (RandomState::new().hash_one(()) >> 1).max(1);
            match self.gateway.client.call(Request::LeaseGrantId { id, ttl_ms }).await.map_err(Error::from) {
                Err(error) if error.is(&LEASE_EXISTS) => {}
                Err(error) if error.is(&TIMEOUT) => {
                    drop(self.discard_lease(id));
                    return Err(error);
                }
                result => return result.map(|_| id.cast_signed()),
            }
        }
    }

    /// Revokes a lease whose ID the gateway has chosen for a request that has failed. This goes on in the
    /// background while the cluster is unavailable. If the client may not revoke the lease, it is left to expire.
    pub(super) fn discard_lease(&self, id: u64) -> JoinHandle<()> {
        let (client, deadline) = (self.gateway.client.clone(), Instant::now() + DISCARD_TIME);
        let revocation = self.restrict(Request::LeaseRevoke(id));
        tokio::spawn(async move {
            let Ok(revocation) = revocation else { return };
            while let Err(ClientError::Unavailable(_) | ClientError::Unknown(_)) = client.call(revocation.clone()).await
                && Instant::now() < deadline
            {
                sleep(RETRY).await;
            }
        })
    }

    pub(super) async fn revoke(&self, Lease { id }: Lease) -> Result<Bytes> {
        self.call(Request::LeaseRevoke(id.0.cast_unsigned())).await?;
        // The revision must include the deletion of the lease's keys.
        let header = self.gateway.confirmed_header().await;
        Ok(Json::message(|json| _ = json.header(header)).into())
    }

    /// Renews a lease for each message. The answer for one that has ended has no time to live.
    pub(super) async fn keep_alive(self, mut next: Option<Lease>, mut input: Input, output: Output) -> Result {
        while let Some(Lease { id: Int(id) }) = next {
            let ttl = match self.call(Request::LeaseKeepAlive(id.cast_unsigned())).await {
                Ok(Response::Lease(lease)) => lease.ttl_ms.div_ceil(1_000),
                Ok(_) => return Err(wrong_response()),
                Err(error) if error.is(&LEASE_NOT_FOUND) => 0,
                Err(error) => return Err(error),
            };
            let header = self.gateway.latest_header().await;
            output
                .send(Json::line("result", |json| _ = json.header(header).signed("ID", id).unsigned("TTL", ttl)))
                .await;
            next = input.next().await?;
        }
        Ok(())
    }

    pub(super) async fn time_to_live(&self, TimeToLive { id, keys }: TimeToLive) -> Result<Bytes> {
        let lease = match self.call(Request::LeaseDetails { id: id.0.cast_unsigned(), keys: keys.0 }).await {
            Ok(Response::LeaseDetails(lease)) => Some(lease),
            Ok(_) => return Err(wrong_response()),
            Err(error) if error.is(&LEASE_NOT_FOUND) => None,
            Err(error) => return Err(error),
        };
        let header = self.gateway.latest_header().await;
        let answer = Json::message(|json| {
            json.header(header).signed("ID", id.0);
            match lease {
                Some(lease) => json
                    .unsigned("TTL", lease.ttl_ms / 1_000)
                    .unsigned("grantedTTL", lease.granted_ttl_ms.div_ceil(1_000))
                    .byte_strings("keys", &lease.keys),
                None => json.signed("TTL", -1),
            };
        });
        self.hold(answer)
    }

    pub(super) async fn leases(&self, Empty {}: Empty) -> Result<Bytes> {
        let Response::LeaseList(ids) = self.call(Request::LeaseList).await? else { return Err(wrong_response()) };
        let header = self.gateway.latest_header().await;
        let answer = Json::message(|json| {
            json.header(header).objects("leases", ids, |json, id| _ = json.signed("ID", id.cast_signed()));
        });
        self.hold(answer)
    }
}

/// The store's limit, in seconds.
const LONGEST_TTL: u64 = 3_650 * 24 * 60 * 60;
/// The time after which an unused lease is left to expire. It limits the tasks that an outage can pile up.
const DISCARD_TIME: Duration = Duration::from_mins(1);

//! Transfers between two accounts. One has an even number and one an odd number, and they are in different shards.

use super::{Case, Connection};
use crate::load::{self, Client};
use crate::results::Sample;
use anyhow::{Context, Result, ensure};
use proofmark_impl::kv::shards::shard_of;
use proofmark_impl::kv::{Compare, CompareResult, CompareTarget, PutRequest, RequestOp, TxnRequest};
use proofmark_impl::replicated::Bytes;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering::Relaxed};
use std::time::Duration;

/// One client's way to a database with accounts. Clones share its connections.
pub trait Bank: Clone + Send + 'static {
    /// Creates all accounts with the opening balance.
    async fn open(&self) -> Result<()>;

    /// Changes two accounts atomically if both have these balances. Returns whether they had.
    fn change_if(&self, changes: [Change; 2], balances: [i64; 2]) -> impl Future<Output = Result<bool>> + Send;

    /// Changes two accounts atomically, while other clients may change them too.
    fn change(&self, changes: [Change; 2]) -> impl Future<Output = Result<()>> + Send;

    /// Returns the balances of all accounts, in order.
    async fn balances(&self) -> Result<Vec<i64>>;
}

/// One half of a transfer. The even account comes first.
#[derive(Clone, Copy)]
pub struct Change {
    pub account: u16,
    pub amount: i64,
}

/// A bank for each client, and the expected balances.
pub struct Transfers<B> {
    banks: Vec<B>,
    balances: Arc<[AtomicI64]>,
    shards: u16,
}

struct Teller<B> {
    bank: B,
    /// Whether no other client uses its accounts, so that it knows their balances.
    is_alone: bool,
    /// The pairs of accounts from which it chooses.
    pairs: Vec<[u16; 2]>,
    random: fastrand::Rng,
    balances: Arc<[AtomicI64]>,
}

impl<B: Bank> Transfers<B> {
    /// Creates the accounts.
    pub async fn open(banks: Vec<B>, shards: u16) -> Result<Self> {
        banks[0].open().await?;
        Ok(Self { banks, balances: (0..ACCOUNTS).map(|_| AtomicI64::new(OPENING_BALANCE)).collect(), shards })
    }

    /// Makes transfers between random accounts for some time.
    pub(super) async fn run(&self, case: Case, clients: u16, duration: Duration) -> Result<Sample> {
        let is_alone = case == Case::Transfer;
        let is_hot = matches!(case, Case::HotTransfer | Case::SpreadTransfer);
        let accounts = if is_hot { HOT_ACCOUNTS } else { ACCOUNTS };
        let tellers = (0..clients).zip(&self.banks).map(|(index, bank)| {
            let evens: Vec<_> =
                (0..accounts).step_by(2).filter(|even| !is_alone || even / 2 % clients == index).collect();
            let mut random = fastrand::Rng::with_seed(index.into());
            let mut pairs: Vec<_> =
                (0..PAIRS).map(|_| [0, 1].map(|odd| evens[random.usize(..evens.len())] + odd)).collect();
            pairs.retain(|&[even, odd]| shard_of(&key(even), self.shards) != shard_of(&key(odd), self.shards));
            Teller { bank: bank.clone(), is_alone, pairs, random, balances: self.balances.clone() }
        });
        load::run(tellers.collect::<Vec<_>>().into_iter(), duration).await
    }

    /// Checks that the total is unchanged, and that each transfer has taken effect once.
    pub async fn audit(&self) -> Result<()> {
        let found = self.banks[0].balances().await?;
        let (total, opening_total) = (found.iter().sum::<i64>(), OPENING_BALANCE * i64::from(ACCOUNTS));
        ensure!(total == opening_total, "the total has changed from {opening_total} to {total}");
        for (account, (found, expected)) in found.into_iter().zip(self.balances.iter()).enumerate() {
            let expected = expected.load(Relaxed);
            ensure!(found == expected, "account {account} has {found} instead of {expected}");
        }
        Ok(())
    }
}

impl<B: Bank> Client for Teller<B> {
    async fn call(&mut self) -> Result<()> {
        let [even, odd] = self.pairs[self.random.usize(..self.pairs.len())];
        let amount = self.random.i64(1..=20) * if self.random.bool() { 1 } else { -1 };
        let changes = [Change { account: even, amount }, Change { account: odd, amount: -amount }];
        let balance = |account| &self.balances[usize::from(account)];
        let balances = [balance(even), balance(odd)];
        if self.is_alone {
            let known = balances.map(|balance| balance.load(Relaxed));
            ensure!(self.bank.change_if(changes, known).await?, "account {even} or {odd} has a wrong balance");
        } else {
            self.bank.change(changes).await?;
        }
        for (balance, change) in balances.into_iter().zip(changes) {
            balance.fetch_add(change.amount, Relaxed);
        }
        Ok(())
    }
}

impl Bank for Connection {
    async fn open(&self) -> Result<()> {
        for first in (0..ACCOUNTS).step_by(OPENED_AT_ONCE.into()) {
            let success = (first..first + OPENED_AT_ONCE).map(|account| put(account, OPENING_BALANCE)).collect();
            self.0.txn(TxnRequest { success, ..TxnRequest::default() }).await?;
        }
        Ok(())
    }

    async fn change_if(&self, changes: [Change; 2], balances: [i64; 2]) -> Result<bool> {
        let mut request = TxnRequest::default();
        for (Change { account, amount }, balance) in changes.into_iter().zip(balances) {
            let target = CompareTarget::Value(balance.to_string().into());
            request.compare.push(Compare { key: key(account), result: CompareResult::Equal, target });
            request.success.push(put(account, balance + amount));
        }
        Ok(self.0.txn(request).await?.succeeded)
    }

    /// The store has no arithmetic. So the client reads both balances, and starts again if one has changed since.
    async fn change(&self, changes: [Change; 2]) -> Result<()> {
        loop {
            let [even, odd] = changes.map(|change| self.balance(change.account));
            if self.change_if(changes, tokio::try_join!(even, odd)?.into()).await? {
                return Ok(());
            }
        }
    }

    async fn balances(&self) -> Result<Vec<i64>> {
        let mut balances = Vec::new();
        for account in 0..ACCOUNTS {
            balances.push(self.balance(account).await?);
        }
        Ok(balances)
    }
}

impl Connection {
    async fn balance(&self, account: u16) -> Result<i64> {
        let found = self.0.get(key(account)).await?.with_context(|| format!("account {account} is missing"))?;
        Ok(str::from_utf8(&found.value)?.parse()?)
    }
}

fn key(account: u16) -> Bytes {
    format!("account/{account:04}").into()
}

fn put(account: u16, balance: i64) -> RequestOp {
    RequestOp::Put(PutRequest { key: key(account), value: balance.to_string().into(), lease: 0 })
}

pub const ACCOUNTS: u16 = 1_024;
/// No run can overdraw an account with this balance.
pub const OPENING_BALANCE: i64 = 1_000_000;
const HOT_ACCOUNTS: u16 = 10;
/// The number of accounts that one transaction creates.
const OPENED_AT_ONCE: u16 = 64;
/// The number of pairs that are drawn for a client. Those within one shard are dropped.
const PAIRS: usize = 1_024;

//! Moves money between two accounts in memory.

use proofmark_impl::coordinator::{Coordinator, Options, Resource, ResourceError, Resources};
use std::sync::Mutex;

struct Account(Mutex<State>);

struct State {
    balance: i64,
    /// The prepared transaction with its amount. It locks the account.
    prepared: Option<(String, i64)>,
}

impl Account {
    fn new(balance: i64) -> Self {
        Self(Mutex::new(State { balance, prepared: None }))
    }

    fn balance(&self) -> i64 {
        self.0.lock().unwrap().balance
    }
}

impl Resource for Account {
    type Work = i64;

    async fn prepare(&self, transaction: &str, amount: i64) -> Result<(), ResourceError> {
        let mut state = self.0.lock().unwrap();
        if state.prepared.is_some() {
            return Err("the account is locked".into());
        }
        if state.balance + amount < 0 {
            return Err("the balance is too low".into());
        }
        state.prepared = Some((transaction.to_owned(), amount));
        Ok(())
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        let mut state = self.0.lock().unwrap();
        if let Some((_, amount)) = state.prepared.take_if(|(name, _)| name == transaction) {
            state.balance += amount;
        }
        Ok(())
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.0.lock().unwrap().prepared.take_if(|(name, _)| name == transaction);
        Ok(())
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        Ok(self.0.lock().unwrap().prepared.iter().map(|(name, _)| name.clone()).collect())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut resources = Resources::new();
    let alice = resources.add("alice", Account::new(100));
    let bob = resources.add("bob", Account::new(0));
    let coordinator = Coordinator::open("target/decisions", &resources, Options::default()).await?;

    for amount in [70, 50] {
        match coordinator.commit([alice.branch(-amount), bob.branch(amount)]).await {
            Ok(_) => println!("moved {amount}"),
            Err(error) => println!("{error}"),
        }
        println!("alice has {}, and bob has {}", alice.resource().balance(), bob.resource().balance());
    }
    Ok(coordinator.close().await?)
}

#[tokio::test]
async fn an_account_keeps_the_promises_of_a_resource() {
    use proofmark_impl::coordinator::ResourceTest;

    ResourceTest::new(Account::new(100), async |_, amount| Ok(amount), async |account| Ok(account.balance()))
        .failing_work(async |account| Ok(-account.balance() - 1))
        .run()
        .await;
}

//! A resource that only sends the statements of two-phase commit. The tests show where that is not enough.

use proofmark_impl::coordinator::postgres::tokio_postgres::error::SqlState;
use proofmark_impl::coordinator::postgres::tokio_postgres::{Client, Config, NoTls};
use proofmark_impl::coordinator::{Resource, ResourceError};

pub(super) struct Plain(pub(super) Config);

impl Plain {
    /// Returns a connection on which the statements have run.
    pub(super) async fn run(&self, statements: &str) -> Result<Client, ResourceError> {
        let (client, connection) = self.0.connect(NoTls).await?;
        tokio::spawn(connection);
        client.batch_execute(statements).await?;
        Ok(client)
    }

    async fn finish(&self, statement: String) -> Result<(), ResourceError> {
        match self.run("").await?.batch_execute(&statement).await {
            Err(error) if error.code() != Some(&SqlState::UNDEFINED_OBJECT) => Err(error.into()),
            _ => Ok(()),
        }
    }
}

impl Resource for Plain {
    type Work = Client;

    async fn prepare(&self, transaction: &str, client: Client) -> Result<(), ResourceError> {
        Ok(client.batch_execute(&format!("PREPARE TRANSACTION '{transaction}'")).await?)
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        self.finish(format!("COMMIT PREPARED '{transaction}'")).await
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.finish(format!("ROLLBACK PREPARED '{transaction}'")).await
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        let rows = self.run("").await?.query("SELECT gid FROM pg_prepared_xacts", &[]).await?;
        Ok(rows.iter().map(|row| row.get(0)).collect())
    }
}

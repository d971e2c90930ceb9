//! Accepts the connections of the gateway.

use super::Gateway;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use proofmark_impl::kv::Request;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;

/// The permissions of a connection. Without roles, it has all of them.
#[derive(Clone)]
pub(super) struct Permissions;

impl Permissions {
    #[expect(clippy::unused_self, clippy::unnecessary_wraps, reason = "there are no roles")]
    pub(super) fn check(&self, _: &Request) -> Result<(), Infallible> {
        Ok(())
    }
}

pub(super) async fn serve(listener: TcpListener, gateway: Arc<Gateway>) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            tokio::time::sleep(Duration::from_secs(1)).await;
            continue;
        };
        let (gateway, _) = (gateway.clone(), stream.set_nodelay(true));
        tokio::spawn(async move {
            let service =
                service_fn(|request| async { Ok::<_, Infallible>(gateway.handle(request, Permissions).await) });
            let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
        });
    }
}

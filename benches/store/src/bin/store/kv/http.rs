//! etcd's JSON gateway, which both stores serve. They get the same requests from the same code.

use super::{Addresses, Store};
use crate::load;
use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use http_body_util::BodyExt;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{CONTENT_TYPE, HOST, HeaderValue};
use hyper_util::rt::TokioIo;
use proofmark_impl::replicated::Bytes;
use serde::Deserialize;
use std::marker::PhantomData;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio::sync::Mutex;

/// A connection of HTTP/1.1 to the store `S`. It is kept alive, and carries one request at a time.
#[derive(Clone)]
pub struct Http<S> {
    sender: Arc<Mutex<SendRequest<String>>>,
    host: HeaderValue,
    store: PhantomData<S>,
}

impl<S: Store> Http<S> {
    async fn call(&mut self, path: &'static str, body: String) -> Result<Bytes> {
        let request = hyper::Request::post(hyper::Uri::from_static(path)).header(HOST, self.host.clone());
        let request = request.header(CONTENT_TYPE, HeaderValue::from_static("application/json")).body(body)?;
        let mut sender = self.sender.lock().await;
        sender.ready().await?;
        let (head, body) = sender.send_request(request).await?.into_parts();
        let body = body.collect().await?.to_bytes();
        ensure!(head.status.is_success(), "{path}: {}: {}", head.status, String::from_utf8_lossy(&body));
        Ok(body)
    }
}

impl<S: Store> Store for Http<S> {
    const IS_LEADER: &str = S::IS_LEADER;
    const SYNCS: &str = S::SYNCS;
    const CHECKPOINTS: &str = S::CHECKPOINTS;

    fn configure(command: &mut Command, index: usize, nodes: &[Addresses], directory: &Path) {
        S::configure_http(command, index, nodes, directory);
    }

    async fn connect(address: SocketAddr) -> Result<Self> {
        // A node may report its metrics before it serves clients.
        let stream = load::retry(async || Ok(TcpStream::connect(address).await?)).await?;
        stream.set_nodelay(true)?;
        let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(Self { sender: Arc::new(sender.into()), host: address.to_string().parse()?, store: PhantomData })
    }

    async fn put(&mut self, key: Bytes, value: Bytes) -> Result<()> {
        let [key, value] = [key, value].map(|bytes| BASE64_STANDARD.encode(bytes));
        self.call("/v3/kv/put", format!(r#"{{"key":"{key}","value":"{value}"}}"#)).await.map(drop)
    }

    async fn get(&mut self, key: Bytes) -> Result<Option<(u64, Bytes)>> {
        let body = self.call("/v3/kv/range", format!(r#"{{"key":"{}"}}"#, BASE64_STANDARD.encode(key))).await?;
        let RangeResponse { mut kvs } = serde_json::from_slice(&body)?;
        kvs.pop().map(|found| Ok((found.version.parse()?, BASE64_STANDARD.decode(found.value)?.into()))).transpose()
    }
}

#[derive(Deserialize)]
struct RangeResponse<'a> {
    #[serde(default, borrow)]
    kvs: Vec<KeyValue<'a>>,
}

#[derive(Deserialize)]
struct KeyValue<'a> {
    version: &'a str,
    value: &'a str,
}

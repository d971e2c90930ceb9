//! Compresses responses for the clients that accept gzip.

use super::refuse;
use axum::body::{Body, HttpBody, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::Response;
use flate2::Compression;
use flate2::write::GzEncoder;
use std::io::{self, Write};
use std::ops::Range;

/// Compresses a response of a known size. A stream of events passes unchanged.
pub(super) async fn gzip(request: Request, next: Next) -> Response {
    let accepted = request.headers().get(header::ACCEPT_ENCODING).and_then(|value| value.to_str().ok());
    // Browsers list codings without weights. A weight may be zero, so such a client gets the plain response.
    let accepts_gzip = accepted.is_some_and(|codings| codings.split(',').any(|coding| coding.trim() == "gzip"));

    let mut response = next.run(request).await;
    response.headers_mut().insert(header::VARY, header::ACCEPT_ENCODING.into());
    if !accepts_gzip || !response.body().size_hint().exact().is_some_and(|size| SIZES.contains(&size)) {
        return response;
    }

    let (mut parts, body) = response.into_parts();
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    match compress(body).await {
        Ok(bytes) => Response::from_parts(parts, bytes.into()),
        Err(error) => refuse(StatusCode::INTERNAL_SERVER_ERROR, format!("cannot compress the response: {error}")),
    }
}

async fn compress(body: Body) -> io::Result<Vec<u8>> {
    let bytes = to_bytes(body, usize::MAX).await.map_err(io::Error::other)?;
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(&bytes)?;
    encoder.finish()
}

/// The sizes in bytes that are compressed. A smaller body gains little, and a larger one would hold up other requests.
const SIZES: Range<u64> = 4_000..1_000_000;

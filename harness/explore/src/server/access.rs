//! Access control.

use super::requests::MAX_BODY_BYTES;
use super::{ServerState, refuse, secure};
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, Method, Request, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::Response;
use proofmark_check::counterexample_file::hex;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Access rules: the allowed host names and a token.
///
/// Loopback needs the token too, because every account of a machine can connect to it.
#[derive(Clone, Debug)]
pub struct Access {
    address: SocketAddr,
    token: String,
}

impl Access {
    /// Returns the rules for a server on this address, with a new token.
    ///
    /// # Errors
    /// If the system has no random numbers for a token.
    pub fn to(address: SocketAddr) -> Result<Self, String> {
        let token = token().map_err(|cause| format!("cannot generate a random token: {cause}"))?;
        Ok(Self { address, token })
    }

    /// Returns the token, which each request to the API must send as `Authorization: Bearer`.
    pub fn token(&self) -> &str {
        &self.token
    }

    /// Returns the URL of the page. The token is in the fragment, which browsers do not send.
    pub fn url(&self) -> String {
        let host = match self.address.ip() {
            ip if ip.is_unspecified() => "localhost".to_owned(),
            IpAddr::V4(ip) => ip.to_string(),
            IpAddr::V6(ip) => format!("[{ip}]"),
        };
        format!("http://{host}:{}/#token={}", self.address.port(), self.token)
    }

    /// Returns whether a `Host` header names this server.
    fn is_host(&self, host: &str) -> bool {
        let Ok(uri) = format!("http://{host}/").parse::<Uri>() else { return false };
        let Some(authority) = uri.authority().filter(|of| of.as_str() == host && !host.contains('@')) else {
            return false;
        };
        if authority.port_u16().unwrap_or(80) != self.address.port() {
            return false;
        }
        let name = authority.host().trim_start_matches('[').trim_end_matches(']');
        match name.parse::<IpAddr>() {
            // Other machines may know this one by any name. A page of another site has no token.
            _ if !self.address.ip().is_loopback() => true,
            // A name can be made to mean any address; an address means itself.
            Ok(ip) => ip.is_loopback(),
            Err(_) => name.eq_ignore_ascii_case("localhost"),
        }
    }

    /// Returns whether an `Origin` header names this server's own page.
    fn is_origin(&self, origin: &str, host: &str) -> bool {
        origin.strip_prefix("http://").is_some_and(|of| of.eq_ignore_ascii_case(host) && self.is_host(of))
    }

    fn is_allowed(&self, headers: &HeaderMap) -> bool {
        let given = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let given = given.and_then(|value| value.strip_prefix("Bearer ")).unwrap_or_default();
        // The comparison takes equally long for every token of this length.
        given.len() == self.token.len()
            && given.bytes().zip(self.token.bytes()).fold(0, |all, (one, other)| all | (one ^ other)) == 0
    }
}

/// Middleware that rejects requests without access.
pub(super) async fn guard(State(site): State<Arc<ServerState>>, request: Request<Body>, next: Next) -> Response {
    let access = &site.access;
    let headers = request.headers();
    let text = |name: header::HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    let host = text(header::HOST).unwrap_or_default();
    let turn_away = |status, why| refuse(status, format!("{why}: open the address that the server printed"));
    if !access.is_host(host) {
        return turn_away(StatusCode::MISDIRECTED_REQUEST, "wrong `Host` header");
    }
    if headers.contains_key(header::ORIGIN) && !text(header::ORIGIN).is_some_and(|of| access.is_origin(of, host)) {
        return turn_away(StatusCode::FORBIDDEN, "requests from other origins are refused");
    }
    let is_api = request.uri().path().starts_with("/api/");
    let from_elsewhere =
        headers.get("sec-fetch-site").is_some_and(|site| !matches!(site.as_bytes(), b"same-origin" | b"none"));
    if is_api && from_elsewhere {
        return turn_away(StatusCode::FORBIDDEN, "requests from other sites are refused");
    }
    if is_api && !access.is_allowed(headers) {
        return turn_away(StatusCode::UNAUTHORIZED, "missing or wrong token");
    }
    if is_api {
        site.is_visited.store(true, Ordering::Relaxed);
    }

    let length = text(header::CONTENT_LENGTH).and_then(|length| length.parse::<u64>().ok());
    if length.is_some_and(|length| length > MAX_BODY_BYTES as u64) {
        let most = MAX_BODY_BYTES >> 20;
        return refuse(StatusCode::PAYLOAD_TOO_LARGE, format!("the request is larger than the limit of {most} MiB"));
    }
    if !matches!(*request.method(), Method::GET | Method::HEAD | Method::POST) {
        return refuse(StatusCode::METHOD_NOT_ALLOWED, "method not allowed: use GET or POST");
    }
    let mut response = next.run(request).await;
    secure(&mut response);
    response
}

/// Returns 128 random bits in hexadecimal.
fn token() -> Result<String, getrandom::Error> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes)?;
    Ok(hex(&bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_was_rebound_is_no_host_of_ours() {
        let access = Access::to("127.0.0.1:7070".parse().unwrap()).unwrap();
        for host in ["127.0.0.1:7070", "localhost:7070", "[::1]:7070", "LOCALHOST:7070"] {
            assert!(access.is_host(host), "{host}");
        }
        for host in ["evil.example:7070", "127.0.0.1", "127.0.0.1:80", "10.0.0.1:7070", "", "x@127.0.0.1:7070", "a b"] {
            assert!(!access.is_host(host), "{host}");
        }
        assert!(access.is_origin("http://localhost:7070", "localhost:7070"));
        for origin in ["http://localhost:7071", "https://localhost:7070", "null", "http://evil.example"] {
            assert!(!access.is_origin(origin, "localhost:7070"), "{origin}");
        }
    }

    #[test]
    fn every_address_needs_its_own_token() {
        let bearer =
            |token: &str| HeaderMap::from_iter([(header::AUTHORIZATION, format!("Bearer {token}").parse().unwrap())]);
        for address in ["127.0.0.1:1", "[::1]:1", "0.0.0.0:1"] {
            let [access, other] = [(); 2].map(|()| Access::to(address.parse().unwrap()).unwrap());
            assert!(access.url().ends_with(&format!("#token={}", access.token())));
            assert!(access.is_allowed(&bearer(access.token())));

            assert!(!access.is_allowed(&HeaderMap::new()));
            for wrong in ["", &access.token()[1..], other.token()] {
                assert!(!access.is_allowed(&bearer(wrong)), "{address}: {wrong}");
            }
        }
    }
}

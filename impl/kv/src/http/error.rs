//! Errors with etcd's codes and texts. Clients recognise an error by its text, so ours add their `cause` separately.

use super::body::{Body, json_response};
use super::encode::Json;
use hyper::{Response, StatusCode};
use proofmark_impl::drive::Refusal;
use proofmark_impl::kv::{ClientError, Rejection};
use std::borrow::Cow;
use std::fmt::Display;

pub(super) type Result<T = ()> = std::result::Result<T, Error>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Error {
    code: Code,
    message: Cow<'static, str>,
    cause: Option<String>,
}

/// A status code of gRPC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Code {
    Unknown = 2,
    InvalidArgument = 3,
    NotFound = 5,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    OutOfRange = 11,
    Unimplemented = 12,
    Unavailable = 14,
}

impl Error {
    pub(super) fn new(code: Code, message: impl Into<Cow<'static, str>>) -> Self {
        Self { code, message: message.into(), cause: None }
    }

    pub(super) fn invalid(message: impl Into<Cow<'static, str>>) -> Self {
        Self::new(Code::InvalidArgument, message)
    }

    const fn etcd(code: Code, message: &'static str) -> Self {
        Self { code, message: Cow::Borrowed(message), cause: None }
    }

    pub(super) fn because(self, cause: impl Display) -> Self {
        Self { cause: Some(cause.to_string()), ..self }
    }

    /// Returns the error as etcd reports it when it has passed through a client inside the server, which loses the code.
    pub(super) fn without_code(self) -> Self {
        if matches!(self.code, Code::InvalidArgument | Code::NotFound) {
            Self { code: Code::Unknown, ..self }
        } else {
            self
        }
    }

    pub(super) fn is(&self, other: &Self) -> bool {
        self.message == other.message
    }

    /// Returns the text with which etcd cancels a watch.
    pub(super) fn cancel_reason(&self) -> String {
        format!("rpc error: code = {:?} desc = {}", self.code, self.message)
    }

    pub(super) fn response(&self) -> Response<Body> {
        let json = Json::message(|json| {
            json.text("error", &self.message).text("message", &self.message).number("code", self.code as u16);
            json.text("cause", self.cause.as_deref().unwrap_or_default());
        });
        json_response(self.status(), json.into())
    }

    /// Returns the error as the last message of a stream.
    pub(super) fn line(&self) -> Vec<u8> {
        let status = self.status();
        Json::line("error", |json| {
            json.number("grpc_code", self.code as u16).number("http_code", status.as_u16());
            json.text("message", &self.message).text("http_status", status.canonical_reason().unwrap_or_default());
            json.text("cause", self.cause.as_deref().unwrap_or_default());
        })
    }

    pub(super) fn status(&self) -> StatusCode {
        match self.code {
            Code::Unknown => StatusCode::INTERNAL_SERVER_ERROR,
            Code::InvalidArgument | Code::OutOfRange => StatusCode::BAD_REQUEST,
            Code::NotFound => StatusCode::NOT_FOUND,
            Code::PermissionDenied => StatusCode::FORBIDDEN,
            Code::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
            Code::FailedPrecondition => StatusCode::PRECONDITION_FAILED,
            Code::Unimplemented => StatusCode::NOT_IMPLEMENTED,
            Code::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        match &error {
            ClientError::Rejected(Rejection::LeaseNotFound(_)) => LEASE_NOT_FOUND,
            ClientError::Rejected(Rejection::LeaseExists(_)) => LEASE_EXISTS,
            ClientError::Rejected(Rejection::KeyNotFound) => KEY_NOT_FOUND,
            ClientError::Rejected(Rejection::Compacted { .. }) => COMPACTED,
            ClientError::Rejected(Rejection::NotUpgraded(_)) => NOT_CAPABLE.because(error),
            ClientError::Rejected(Rejection::AnswerTooLarge) => Self::new(Code::ResourceExhausted, error.to_string()),
            ClientError::Rejected(Rejection::QuotaExceeded(_)) | ClientError::Refused(Refusal::NoSpace) => {
                NO_SPACE.because(error)
            }
            ClientError::Refused(Refusal::Denied(_)) => PERMISSION_DENIED.because(error),
            ClientError::TooLarge(_) => TOO_LARGE.because(error),
            ClientError::Refused(Refusal::Invalid(problem)) => Self::invalid(problem.clone()),
            // Only this error leaves the outcome open, so it is also right for all that we do not know.
            _ => TIMEOUT.because(error),
        }
    }
}

/// Returns the error for an answer of the store that does not fit its request.
pub(super) fn wrong_response() -> Error {
    TIMEOUT.because("the node's answer does not fit the request")
}

pub(super) const EMPTY_KEY: Error = Error::etcd(Code::InvalidArgument, "etcdserver: key is not provided");
pub(super) const KEY_NOT_FOUND: Error = Error::etcd(Code::InvalidArgument, "etcdserver: key not found");
pub(super) const VALUE_PROVIDED: Error = Error::etcd(Code::InvalidArgument, "etcdserver: value is provided");
pub(super) const LEASE_PROVIDED: Error = Error::etcd(Code::InvalidArgument, "etcdserver: lease is provided");
pub(super) const TOO_MANY_OPS: Error =
    Error::etcd(Code::InvalidArgument, "etcdserver: too many operations in txn request");
pub(super) const DUPLICATE_KEY: Error =
    Error::etcd(Code::InvalidArgument, "etcdserver: duplicate key given in txn request");
pub(super) const TOO_LARGE: Error = Error::etcd(Code::InvalidArgument, "etcdserver: request is too large");
pub(super) const COMPACTED: Error =
    Error::etcd(Code::OutOfRange, "etcdserver: mvcc: required revision has been compacted");
pub(super) const FUTURE_REVISION: Error =
    Error::etcd(Code::OutOfRange, "etcdserver: mvcc: required revision is a future revision");
pub(super) const TTL_TOO_LARGE: Error = Error::etcd(Code::OutOfRange, "etcdserver: too large lease TTL");
pub(super) const LEASE_NOT_FOUND: Error = Error::etcd(Code::NotFound, "etcdserver: requested lease not found");
pub(super) const LEASE_EXISTS: Error = Error::etcd(Code::FailedPrecondition, "etcdserver: lease already exists");
pub(super) const AUTH_NOT_ENABLED: Error =
    Error::etcd(Code::FailedPrecondition, "etcdserver: authentication is not enabled");
pub(super) const PERMISSION_DENIED: Error = Error::etcd(Code::PermissionDenied, "etcdserver: permission denied");
pub(super) const TOO_MANY_REQUESTS: Error = Error::etcd(Code::ResourceExhausted, "etcdserver: too many requests");
pub(super) const NO_LEADER: Error = Error::etcd(Code::Unavailable, "etcdserver: no leader");
pub(super) const TIMEOUT: Error = Error::etcd(Code::Unavailable, "etcdserver: request timed out");
pub(super) const SESSION_EXPIRED: Error = Error::etcd(Code::Unknown, "mutex: session is expired");
const NO_SPACE: Error = Error::etcd(Code::ResourceExhausted, "etcdserver: mvcc: database space exceeded");
const NOT_CAPABLE: Error = Error::etcd(Code::Unavailable, "etcdserver: not capable");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_in_doubt_is_a_timeout_whatever_ended_its_last_attempt() {
        for last in [Rejection::SessionExpired.to_string(), Refusal::NoSpace.to_string()] {
            let error = Error::from(ClientError::Unknown(last));
            assert!(error.is(&TIMEOUT));
            assert_eq!(error.without_code().status(), StatusCode::SERVICE_UNAVAILABLE);
        }
    }
}

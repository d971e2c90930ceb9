//! The secret by which the processes of a search recognise each other.

use hmac_sha256::HMAC;
use std::io;

/// A text that only the processes of a search know.
pub struct Secret(String);

/// An HMAC with SHA-256.
pub(crate) type Proof = [u8; 32];

impl Secret {
    /// Reads the text of a file. White space around the secret does not count.
    ///
    /// # Errors
    /// If it is so short that it could be guessed.
    pub fn parse(text: &str) -> Result<Self, String> {
        let secret = text.trim();
        let length = secret.chars().count();
        if length < MIN_CHARACTERS {
            return Err(format!(
                "the secret has {length} characters, but needs at least {MIN_CHARACTERS}; create one with \
                 `openssl rand -hex 16`"
            ));
        }
        Ok(Self(secret.to_owned()))
    }

    /// Returns the secret of a search without authentication, which everybody knows.
    pub(crate) fn public() -> Self {
        Self(String::new())
    }

    pub(crate) fn generate() -> io::Result<Self> {
        Ok(Self(format!("{:032x}", u128::from_le_bytes(random()?))))
    }

    pub(crate) fn text(&self) -> &str {
        &self.0
    }

    pub(crate) fn prove(&self, message: &[&[u8]]) -> Proof {
        HMAC::mac(message.concat(), &self.0)
    }

    /// Checks a proof in constant time.
    pub(crate) fn verifies(&self, message: &[&[u8]], proof: &Proof) -> bool {
        HMAC::verify(message.concat(), &self.0, proof)
    }
}

pub(crate) fn random<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(format!("cannot get random bytes: {error}")))?;
    Ok(bytes)
}

const MIN_CHARACTERS: usize = 16;

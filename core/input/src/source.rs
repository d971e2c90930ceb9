//! Reads a stream that may be compressed, one chunk at a time.

use crate::text::Decoder;
use flate2::read::MultiGzDecoder;
use std::io::{self, Cursor, ErrorKind, Read};

/// The content of a stream, as text or as bytes. Errors are reasons that can follow "cannot read FILE:".
pub(crate) struct Source<'a> {
    reader: Box<dyn Read + 'a>,
    is_gzip: bool,
    decoder: Decoder,
}

impl<'a> Source<'a> {
    /// Determines the compression from the first bytes.
    pub(crate) fn new(mut reader: impl Read + 'a) -> Result<Self, String> {
        let mut start = Vec::new();
        reader.by_ref().take(MAGIC).read_to_end(&mut start).map_err(|error| error.to_string())?;
        let unsupported = |format| format!("it is compressed with {format}; decompress it first");
        let is_gzip = match start.as_slice() {
            [0x1f, 0x8b, ..] => true,
            [0x28, 0xb5, 0x2f, 0xfd] => return Err(unsupported("zstd")),
            [0xfd, b'7', b'z', b'X'] => return Err(unsupported("xz")),
            [b'B', b'Z', b'h', b'1'..=b'9'] => return Err(unsupported("bzip2")),
            _ => false,
        };

        let whole = Cursor::new(start).chain(reader);
        let reader: Box<dyn Read> = if is_gzip { Box::new(MultiGzDecoder::new(whole)) } else { Box::new(whole) };
        Ok(Self { reader, is_gzip, decoder: Decoder::default() })
    }

    /// Appends the next chunk to `text`. Returns whether more may follow.
    pub(crate) fn fill(&mut self, text: &mut String) -> Result<bool, String> {
        let mut bytes = Vec::new();
        let has_more = self.fill_bytes(&mut bytes)?;
        self.decoder.push(&bytes, !has_more, text).map_err(|error| error.to_string())?;
        Ok(has_more)
    }

    /// Appends the next chunk like [`fill`](Self::fill), but does not decode it.
    pub(crate) fn fill_bytes(&mut self, bytes: &mut Vec<u8>) -> Result<bool, String> {
        bytes.reserve(CHUNK);
        let read = self.reader.by_ref().take(CHUNK as u64).read_to_end(bytes);
        Ok(read.map_err(|error| self.describe(&error))? == CHUNK)
    }

    fn describe(&self, error: &io::Error) -> String {
        match error.kind() {
            ErrorKind::UnexpectedEof if self.is_gzip => "the gzip data is cut off before its end".to_owned(),
            ErrorKind::InvalidInput | ErrorKind::InvalidData if self.is_gzip => {
                format!("the gzip data is damaged: {error}")
            }
            _ => error.to_string(),
        }
    }
}

/// Number of bytes that are read at a time.
pub(crate) const CHUNK: usize = 64 << 10;

/// Number of bytes that identify a compression.
const MAGIC: u64 = 4;

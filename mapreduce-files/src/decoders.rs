//! Readers that unpack the supported formats. Each fails if its data is truncated or damaged.
use std::{
    error::Error,
    io::{self, BufRead, ErrorKind, Read},
};

use flate2::{Decompress, FlushDecompress, Status, bufread::GzDecoder};
use ruzstd::decoding::{
    BlockDecodingStrategy, FrameDecoder,
    errors::{FrameDecoderError, ReadFrameHeaderError},
};

use crate::formats::Packing;

/// Returns a reader of the unpacked data. It must not be asked to fill an empty buffer.
pub(crate) fn decoder(packing: Packing, source: impl BufRead + 'static) -> Box<dyn Read> {
    match packing {
        Packing::Gzip => Box::new(Gzip { member: Some(GzDecoder::new(source)) }),
        Packing::Deflate => Box::new(Zlib { source, stream: None }),
        Packing::Zstd => Box::new(Zstd { source, decoder: FrameDecoder::new(), is_in_frame: false }),
        Packing::Utf16 => Box::new(synod_cli_encoding::Reader::new(source)),
    }
}

/// Skips the zeros with which tapes and some uploads fill their last block. Returns whether data follows.
fn skip_padding(source: &mut impl BufRead) -> io::Result<bool> {
    loop {
        let bytes = source.fill_buf()?;
        match bytes.iter().take_while(|byte| **byte == 0).count() {
            0 => return Ok(!bytes.is_empty()),
            zeros => source.consume(zeros),
        }
    }
}

/// The text of all members of a gzip file.
struct Gzip<R> {
    /// This is `None` after the last member.
    member: Option<GzDecoder<R>>,
}

impl<R: BufRead> Read for Gzip<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while let Some(member) = &mut self.member {
            let read = member.read(buffer)?;
            if read > 0 {
                return Ok(read);
            }
            if !skip_padding(member.get_mut())? {
                self.member = None;
            }
            self.member = self.member.take().map(|ended| GzDecoder::new(ended.into_inner()));
        }
        Ok(0)
    }
}

/// The text of all streams of a zlib file. `hadoop fs -getmerge` puts several into one.
struct Zlib<R> {
    source: R,
    /// This is `None` between two streams.
    stream: Option<Decompress>,
}

impl<R: BufRead> Read for Zlib<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.stream.is_some() || skip_padding(&mut self.source)? {
            let stream = self.stream.get_or_insert_with(|| Decompress::new(true));
            let before = (stream.total_in(), stream.total_out());
            let status = stream.decompress(self.source.fill_buf()?, buffer, FlushDecompress::None)?;
            let consumed = (stream.total_in() - before.0) as usize;
            let read = (stream.total_out() - before.1) as usize;
            self.source.consume(consumed);

            if status == Status::StreamEnd {
                self.stream = None;
            } else if consumed == 0 && read == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            if read > 0 {
                return Ok(read);
            }
        }
        Ok(0)
    }
}

/// The text of all frames of a zstd file, each of which has to be whole.
struct Zstd<R> {
    source: R,
    decoder: FrameDecoder,
    is_in_frame: bool,
}

impl<R: BufRead> Read for Zstd<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if !self.is_in_frame {
                if self.source.fill_buf()?.is_empty() {
                    return Ok(0);
                }
                match self.decoder.reset(&mut self.source) {
                    Ok(()) => self.is_in_frame = true,
                    Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                        length,
                        ..
                    })) => {
                        let skipped = io::copy(&mut (&mut self.source).take(length.into()), &mut io::sink())?;
                        if skipped < length.into() {
                            return Err(ErrorKind::UnexpectedEof.into());
                        }
                        continue;
                    }
                    Err(error) => return Err(explain_zstd(&error)),
                }
            }

            while self.decoder.can_collect() == 0 && !self.decoder.is_finished() {
                let step = BlockDecodingStrategy::UptoBlocks(1);
                self.decoder.decode_blocks(&mut self.source, step).map_err(|error| explain_zstd(&error))?;
            }
            let read = self.decoder.read(buffer)?;
            if read > 0 {
                return Ok(read);
            }

            let expected = self.decoder.get_checksum_from_data();
            if expected.is_some() && expected != self.decoder.get_calculated_checksum() {
                return Err(io::Error::other("the checksum does not match"));
            }
            self.is_in_frame = false;
        }
    }
}

/// Rewords an error of the zstd decoder, whose own messages show its data structures. Valid data that cannot
/// be read here gives the kind `Unsupported`.
fn explain_zstd(error: &FrameDecoderError) -> io::Error {
    let unsupported = |needs: &str, option: &str| {
        let remedy = format!("give the text on standard input, `zstd -dc {option} FILE | … -`");
        io::Error::new(ErrorKind::Unsupported, format!("its zstd data needs {needs}: {remedy}"))
    };
    match error {
        FrameDecoderError::WindowSizeTooBig { max, .. } => {
            return unsupported(&format!("a window of more than {} MiB", max >> 20), "--long=31");
        }
        FrameDecoderError::DictNotProvided { .. } => return unsupported("a dictionary", "-D DICTIONARY"),
        _ => {}
    }

    let mut causes = std::iter::successors(error.source(), |&cause| cause.source());
    match causes.find_map(|cause| cause.downcast_ref::<io::Error>()) {
        Some(cause) if cause.kind() == ErrorKind::UnexpectedEof => ErrorKind::UnexpectedEof.into(),
        Some(cause) => io::Error::new(cause.kind(), cause.to_string()),
        None => io::Error::other("a frame is invalid"),
    }
}

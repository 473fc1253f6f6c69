package dev.quorate.io;

import java.io.IOException;

/// A destination for bytes.
///
/// The sinks of a backup store report store failures as [dev.quorate.OperatorException], so an
/// `IOException` always comes from the source or from an interruption.
public interface ByteSink {
    void write(byte[] bytes, int offset, int length) throws IOException;
}

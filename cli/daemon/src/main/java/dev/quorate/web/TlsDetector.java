package dev.quorate.web;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;

import java.util.List;

/// Enables TLS on a connection that begins with a handshake, so that HTTPS and plain HTTP share a
/// port. Netty's `OptionalSslHandler` would need the certificate for every connection, including
/// health probes.
final class TlsDetector extends ByteToMessageDecoder {
    /// The first byte of a TLS handshake. No HTTP method begins with it.
    private static final int HANDSHAKE = 0x16;

    private final ServerCertificate certificate;

    TlsDetector(ServerCertificate certificate) {
        this.certificate = certificate;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf received, List<Object> decoded) {
        if (received.getByte(received.readerIndex()) == HANDSHAKE) {
            context.pipeline().replace(this, "tls", new SslHandler(certificate.newEngine()));
        } else {
            context.pipeline().remove(this);
        }
    }
}

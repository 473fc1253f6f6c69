package dev.quorate.manager.etcd.grpc;

import dev.quorate.certs.Tls;

import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;

import java.util.List;

import javax.net.ssl.SSLException;

/// Configures the JDK's TLS provider to negotiate HTTP/2. gRPC's own setup first loads all CA
/// certificates that the JDK trusts, only to test for ALPN support, which would take a tenth of a
/// short command's time.
final class Http2Tls {
    private static final ApplicationProtocolConfig HTTP_2 =
            new ApplicationProtocolConfig(
                    Protocol.ALPN,
                    SelectorFailureBehavior.NO_ADVERTISE,
                    SelectedListenerFailureBehavior.ACCEPT,
                    ApplicationProtocolNames.HTTP_2);

    private Http2Tls() {}

    /// Initializes the JDK's TLS provider, without loading any CA.
    static void preload() {
        try {
            var _ =
                    configure(SslContextBuilder.forClient())
                            .trustManager(Tls.trustManager(List.of()))
                            .build();
        } catch (SSLException unsupported) {
            throw new IllegalStateException("this JDK does not support TLS", unsupported);
        }
    }

    static SslContextBuilder configure(SslContextBuilder builder) {
        return builder.sslProvider(SslProvider.JDK)
                .ciphers(Http2SecurityUtil.CIPHERS, SupportedCipherSuiteFilter.INSTANCE)
                .applicationProtocolConfig(HTTP_2);
    }
}

package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.Tls;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Optional;

import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/// Builds S3 clients from a store address.
final class S3Connection {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /// Effectively no socket timeout; the call timeout expires much earlier.
    private static final Duration SOCKET_TIMEOUT_MAX = Duration.ofHours(24);

    /// Additional connections for listings and downloads during an upload.
    private static final int CONNECTIONS_EXTRA = 28;

    private S3Connection() {}

    /// Opens a client for calls that respond promptly or transfer data continuously.
    static S3Client open(StoreAddress.S3 address, StoreSettings settings) {
        return client(address, settings, settings.attemptTimeout());
    }

    /// Opens a client for completing multipart uploads. Some servers copy the parts and send
    /// nothing for a long time. A retry after a short socket timeout would collide with the first
    /// attempt.
    static S3Client openForCompletion(StoreAddress.S3 address, StoreSettings settings) {
        return client(address, settings, SOCKET_TIMEOUT_MAX);
    }

    private static S3Client client(
            StoreAddress.S3 address, StoreSettings settings, Duration socketTimeout) {
        var builder =
                S3Client.builder()
                        .region(region(address))
                        .credentialsProvider(credentials(settings))
                        .forcePathStyle(address.options().pathStyle())
                        // Many servers reject the chunk framing of trailing checksums, or store it
                        // as data.
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                        .httpClientBuilder(httpClient(address, settings, socketTimeout))
                        .overrideConfiguration(timeouts(settings));
        address.options().endpoint().ifPresent(builder::endpointOverride);
        return builder.build();
    }

    private static ClientOverrideConfiguration timeouts(StoreSettings settings) {
        return ClientOverrideConfiguration.builder()
                .apiCallAttemptTimeout(settings.attemptTimeout())
                .apiCallTimeout(settings.callTimeout())
                .retryStrategy(
                        software
                                .amazon
                                .awssdk
                                .awscore
                                .retry
                                .AwsRetryStrategy
                                .standardRetryStrategy()
                                .toBuilder()
                                .maxAttempts(settings.attempts())
                                .build())
                .build();
    }

    /// Returns a builder, because the S3 client closes only an HTTP client that it has built
    /// itself.
    private static Apache5HttpClient.Builder httpClient(
            StoreAddress.S3 address, StoreSettings settings, Duration socketTimeout) {
        var builder =
                Apache5HttpClient.builder()
                        .connectionTimeout(CONNECT_TIMEOUT)
                        .socketTimeout(socketTimeout)
                        .maxConnections(settings.partsInFlight() + CONNECTIONS_EXTRA);
        var options = address.options();
        if (options.caFile().isPresent()
                || options.endpoint().filter(url -> "http".equals(url.getScheme())).isEmpty()) {
            var trusted =
                    options.caFile()
                            .map(S3Connection::trustManagers)
                            .orElseGet(S3Connection::systemTrust);
            builder.tlsTrustManagersProvider(() -> trusted);
        }
        return builder;
    }

    private static TrustManager[] systemTrust() {
        try {
            return new TrustManager[] {Tls.systemTrustManager()};
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static AwsCredentialsProvider credentials(StoreSettings settings) {
        return settings.keys()
                .<AwsCredentialsProvider>map(keys ->
                        StaticCredentialsProvider.create(
                                AwsBasicCredentials.create(
                                        keys.accessKeyId(), keys.secretAccessKey())))
                .orElseGet(() -> DefaultCredentialsProvider.builder().build());
    }

    /// Self-hosted servers usually ignore the region, so it is optional with a custom endpoint.
    private static Region region(StoreAddress.S3 address) {
        var options = address.options();
        if (options.region().isPresent()) {
            return Region.of(options.region().get());
        }
        if (options.endpoint().isPresent()) {
            return found(
                            new AwsRegionProviderChain(
                                    new SystemSettingsRegionProvider(),
                                    new AwsProfileRegionProvider()))
                    .orElse(Region.US_EAST_1);
        }
        return found(new DefaultAwsRegionProviderChain())
                .orElseThrow(() ->
                        new OperatorException(
                                Failure.BAD_INPUT,
                                ErrorCode.STORE_REGION_MISSING,
                                "cannot determine the region of %s".formatted(address),
                                "Nothing was read or written.",
                                "set --s3-region or AWS_REGION"));
    }

    private static Optional<Region> found(AwsRegionProvider provider) {
        try {
            return Optional.ofNullable(provider.getRegion());
        } catch (SdkClientException _) {
            return Optional.empty();
        }
    }

    private static TrustManager[] trustManagers(Path caFile) {
        try (var in = Files.newInputStream(caFile)) {
            var store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (var certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("authority-" + store.size(), certificate);
            }
            if (store.size() == 0) {
                throw unreadable(caFile, "it contains no certificates", null);
            }
            var factory =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            return factory.getTrustManagers();
        } catch (IOException e) {
            throw unreadable(caFile, "it is missing or unreadable", e);
        } catch (GeneralSecurityException e) {
            throw unreadable(caFile, "it is not a PEM certificate file", e);
        }
    }

    private static OperatorException unreadable(Path file, String why, @Nullable Throwable cause) {
        return new OperatorException(
                Failure.BAD_INPUT,
                ErrorCode.STORE_CA_UNREADABLE,
                "cannot use the CA file %s: %s".formatted(file, why),
                "Nothing was read or written.",
                "set --s3-ca to the PEM file of the CA that signed the server's certificate",
                cause);
    }
}

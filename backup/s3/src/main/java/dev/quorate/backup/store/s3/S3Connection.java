package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.backup.store.s3.S3Settings.Setting;
import dev.quorate.certs.Tls;
import dev.quorate.io.UserText;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.net.Urls;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.utils.Lazy;
import software.amazon.awssdk.utils.SdkAutoCloseable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/// Builds the S3 clients of one store. They share their credentials.
final class S3Connection implements AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /// Effectively no socket timeout; the call timeout expires much earlier.
    private static final Duration SOCKET_TIMEOUT_MAX = Duration.ofHours(24);

    /// Additional connections for listings and downloads during an upload.
    private static final int CONNECTIONS_EXTRA = 28;

    private final S3Settings settings;
    private final Region region;
    private final S3Failures failures;
    private final RequestMeter meter;
    private final ProxyRoutes routes;
    private final ProxyRoutes stsRoutes;
    private final Queue<SdkAutoCloseable> opened = new ConcurrentLinkedQueue<>();
    private final Lazy<AwsCredentialsProvider> credentials;

    S3Connection(S3Address address, StoreSettings store) {
        var own = new S3Settings(address, store, System.getenv(), AwsProfiles.own());
        Optional<SavedVariables> saved = store.saved().filter(variables -> needs(own, variables));
        this.settings = saved.map(variables -> with(own, variables)).orElse(own);
        this.routes = new ProxyRoutes(settings.variables());
        this.stsRoutes = new ProxyRoutes(settings.variables());
        // The SDK finds the endpoint itself, and must not see an invalid one.
        var _ = settings.endpoint();
        this.region = region(settings);
        this.meter = new RequestMeter(address);
        var source = new S3Credentials(settings, this);
        this.credentials = new Lazy<>(source::open);
        String file =
                saved.map(variables -> " (saved in %s)".formatted(variables.file())).orElse("");
        this.failures =
                new S3Failures(
                        settings,
                        source.origin().map(name -> name + file),
                        routes,
                        Clock.systemUTC());
    }

    /// Returns whether this process has no credentials, and names no other server than the daemon.
    private static boolean needs(S3Settings own, SavedVariables saved) {
        if (S3Credentials.areGiven(own)) {
            return false;
        }
        Optional<String> server = own.endpoint().map(Setting::value);
        return server.isEmpty() || server.equals(with(own, saved).endpoint().map(Setting::value));
    }

    /// Replaces all variables, so that the connection is that of the daemon.
    private static S3Settings with(S3Settings own, SavedVariables saved) {
        ProfileFile named =
                AwsProfiles.read(
                        profileFile(saved, "AWS_SHARED_CREDENTIALS_FILE"),
                        profileFile(saved, "AWS_CONFIG_FILE"));
        return new S3Settings(
                own.address(),
                own.store(),
                saved.values(),
                ProfileFile.aggregator().addFile(named).addFile(own.profiles()).build());
    }

    private static Path profileFile(SavedVariables saved, String variable) {
        return Optional.ofNullable(saved.values().get(variable))
                .map(Path::of)
                .orElse(Path.of("/dev/null"));
    }

    S3Failures failures() {
        return failures;
    }

    Optional<Duration> clockAhead() {
        return meter.clockAhead();
    }

    /// Opens a client for calls that respond promptly or transfer data continuously.
    S3Client open() {
        return client(settings.store().attemptTimeout());
    }

    /// Opens a client for completing multipart uploads. Some servers copy the parts and send
    /// nothing for a long time. A retry after a short socket timeout would collide with the first
    /// attempt.
    S3Client openForCompletion() {
        return client(SOCKET_TIMEOUT_MAX);
    }

    private S3Client client(Duration socketTimeout) {
        var options = settings.address().options();
        var builder =
                S3Client.builder()
                        .region(region)
                        .credentialsProvider(this::resolveCredentials)
                        .forcePathStyle(settings.pathStyle())
                        // Many servers reject the chunk framing of trailing checksums, or store it
                        // as data.
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                        .httpClientBuilder(
                                httpClient(
                                        routes,
                                        socketTimeout,
                                        !settings.plaintext() || options.caFile().isPresent()))
                        .overrideConfiguration(metered().build());
        Optional<URI> endpoint = settings.endpoint().map(url -> URI.create(url.value()));
        if (endpoint.isPresent() && !Urls.isStandard(Urls.host(endpoint.get()))) {
            connectTo(endpoint.get(), builder);
        } else {
            endpoint.ifPresent(builder::endpointOverride);
        }
        var client = builder.build();
        opened.add(client);
        return client;
    }

    /// Connects to a server whose name the SDK rejects, such as `minio_1`. The SDK gets a
    /// placeholder, which is replaced before a request is signed.
    private void connectTo(URI server, S3ClientBuilder builder) {
        var realHost =
                new ExecutionInterceptor() {
                    @Override
                    public SdkHttpRequest modifyHttpRequest(
                            Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
                        return context.httpRequest().toBuilder().host(Urls.host(server)).build();
                    }
                };
        builder.forcePathStyle(true)
                .endpointOverride(
                        URI.create(
                                server.toString()
                                        .replaceFirst("//[^:/]+", "//placeholder.invalid")))
                .overrideConfiguration(metered().addExecutionInterceptor(realHost).build());
    }

    private ClientOverrideConfiguration.Builder metered() {
        return configuration().toBuilder()
                .addExecutionInterceptor(meter)
                .addExecutionInterceptor(new ListingEncoding());
    }

    /// Opens an STS client with the proxies and CAs of the store.
    StsClient sts(AwsCredentialsProvider signer) {
        var builder = StsClient.builder();
        // The SDK would find an endpoint only among the variables of this process.
        settings.stsEndpoint().ifPresent(builder::endpointOverride);
        var client =
                builder.region(region)
                        .credentialsProvider(signer)
                        .httpClientBuilder(
                                httpClient(stsRoutes, settings.store().attemptTimeout(), true))
                        .overrideConfiguration(configuration())
                        .build();
        opened.add(client);
        return client;
    }

    private AwsCredentials resolveCredentials() {
        try {
            return credentials.getValue().resolveCredentials();
        } catch (OperatorException | AbortedException e) {
            throw e;
        } catch (RuntimeException e) {
            throw failures.ofCredentials(e, stsRoutes);
        }
    }

    @Override
    public void close() {
        opened.forEach(SdkAutoCloseable::close);
        if (credentials.hasValue()) {
            credentials.close();
        }
    }

    private ClientOverrideConfiguration configuration() {
        var builder = ClientOverrideConfiguration.builder();
        if (settings.store().attempts() == 1) {
            // A server may close a connection without notice, as MinIO does after a 412. Only a
            // retry would save the next request on that connection, so each request gets a new one.
            builder.putHeader("Connection", "close");
        }
        return builder.defaultProfileFile(settings.profiles())
                .defaultProfileName(settings.profile())
                .apiCallAttemptTimeout(settings.store().attemptTimeout())
                .apiCallTimeout(settings.store().callTimeout())
                .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                .maxAttempts(settings.store().attempts())
                                .retryOnException(TransientErrors::includes)
                                // Only successful calls refill the SDK's retry quota. After an
                                // outage has used it up, an upload that needs a retry, such as
                                // one that gets a 412, would keep failing.
                                .circuitBreakerEnabled(false)
                                .build())
                .build();
    }

    /// Returns a builder, because the S3 client closes only an HTTP client that it has built
    /// itself.
    private Apache5HttpClient.Builder httpClient(
            ProxyRoutes proxies, Duration socketTimeout, boolean tls) {
        var builder =
                Apache5HttpClient.builder()
                        .connectionTimeout(CONNECT_TIMEOUT)
                        .socketTimeout(socketTimeout)
                        .maxConnections(settings.store().partsInFlight() + CONNECTIONS_EXTRA)
                        .proxyConfiguration(
                                ProxyConfiguration.builder()
                                        .useEnvironmentVariableValues(false)
                                        .useSystemPropertyValues(false)
                                        .build())
                        .httpRoutePlanner(proxies)
                        .credentialsProvider((challenger, _) -> proxies.login(challenger));
        if (tls) {
            var trusted =
                    settings.caFile()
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

    /// Returns the region from the settings, or else a default. Self-hosted servers usually ignore
    /// the region, so it is optional with a custom endpoint.
    private static Region region(S3Settings settings) {
        return settings.region()
                .map(region -> Region.of(region.value()))
                .or(() -> settings.endpoint().map(_ -> Region.US_EAST_1))
                .or(() -> instanceRegion(settings))
                .orElseThrow(() ->
                        ErrorCode.CONFIG_INVALID.error(
                                "cannot determine the region of %s".formatted(settings.address()),
                                "Nothing was read or written.",
                                Remedy.check(
                                        "set %s or AWS_REGION"
                                                .formatted(settings.regionOrigin()))));
    }

    /// Returns the region of the EC2 instance.
    static Optional<Region> instanceRegion(S3Settings settings) {
        try {
            return Optional.ofNullable(
                    DefaultAwsRegionProviderChain.builder()
                            .profileFile(settings::profiles)
                            .build()
                            .getRegion());
        } catch (SdkClientException _) {
            return Optional.empty();
        }
    }

    private static TrustManager[] trustManagers(Setting caFile) {
        try (var in = new ByteArrayInputStream(UserText.bytes(Path.of(caFile.value())))) {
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

    private static OperatorException unreadable(
            Setting file, String why, @Nullable Throwable cause) {
        return ErrorCode.CONFIG_INVALID.error(
                "cannot use the CA file %s: %s".formatted(file.value(), why),
                "Nothing was read or written.",
                Remedy.check(
                        "set %s to the PEM file of the CA that signed the server's certificate"
                                .formatted(file.origin())),
                cause);
    }
}

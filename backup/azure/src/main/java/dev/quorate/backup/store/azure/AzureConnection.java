package dev.quorate.backup.store.azure;

import static dev.quorate.backup.store.azure.AzureVariables.AUTHORITY;
import static dev.quorate.backup.store.azure.AzureVariables.CLIENT;
import static dev.quorate.backup.store.azure.AzureVariables.CONNECTION_STRING;
import static dev.quorate.backup.store.azure.AzureVariables.KEY;
import static dev.quorate.backup.store.azure.AzureVariables.SAS;
import static dev.quorate.backup.store.azure.AzureVariables.TENANT;
import static dev.quorate.backup.store.azure.AzureVariables.TOKEN_FILE;
import static dev.quorate.backup.store.azure.AzureVariables.invalid;

import com.azure.core.credential.AzureSasCredential;
import com.azure.core.credential.TokenCredential;
import com.azure.core.http.HttpClient;
import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.core.http.policy.FixedDelay;
import com.azure.core.http.policy.RetryPolicy;
import com.azure.core.util.Configuration;
import com.azure.core.util.ConfigurationBuilder;
import com.azure.identity.AzureAuthorityHosts;
import com.azure.identity.ManagedIdentityCredentialBuilder;
import com.azure.identity.WorkloadIdentityCredentialBuilder;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.certs.Tls;
import dev.quorate.manager.spec.value.AzureAddress;
import dev.quorate.net.ProxyVariables;
import dev.quorate.net.ProxyVariables.Proxy;
import dev.quorate.net.Urls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Authenticator;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/// Builds the SDK's client for one container, with one source of credentials. There is no chain: a
/// source that fails is reported, and no machine asks a metadata service unless it is told to.
///
/// @param address has the endpoint in use
/// @param source the variable that has the credentials
/// @param savedIn the file from which `daemon install` has supplied the variables
record AzureConnection(
        AzureAddress address,
        AzureVariables variables,
        String source,
        Optional<Path> savedIn,
        int attempts,
        Duration attemptTimeout) {
    /// A newer SDK defaults to a version that some regions and Azurite do not have yet.
    private static final BlobServiceVersion API_VERSION = BlobServiceVersion.V2024_11_04;

    /// The Blob domains of Azure's clouds, and this machine.
    private static final Pattern TRUSTED_HOST =
            Pattern.compile(
                    ".+\\.blob\\.(core\\.(windows\\.net|usgovcloudapi\\.net|chinacloudapi\\.cn)|storage\\.azure\\.net)|localhost|127\\.0\\.0\\.1");

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_PAUSE_FIRST = Duration.ofMillis(200);
    private static final Duration RETRY_PAUSE_MAX = Duration.ofSeconds(10);

    /// The SDK cannot close a client, and each one caches its access token. So the clients last as
    /// long as the process.
    private static final Map<AzureConnection, BlobContainerClient> CLIENTS =
            new ConcurrentHashMap<>();

    /// Uses the process's own variables if they have credentials, and otherwise the daemon's.
    ///
    /// @throws dev.quorate.OperatorException if there are no credentials, or unsupported ones
    static AzureConnection of(
            AzureAddress address, StoreSettings settings, Map<String, String> environment) {
        var own = new AzureVariables(environment);
        own.requireSupportedLogin(address.account());
        Optional<SavedVariables> saved = Optional.empty();
        if (own.sourceFor(address.account()).isEmpty()) {
            saved = settings.saved();
        }
        AzureVariables variables = saved.map(file -> new AzureVariables(file.values())).orElse(own);
        variables.requireSupportedLogin(address.account());
        String source =
                variables
                        .sourceFor(address.account())
                        .orElseThrow(() -> settings.explainLogin(own.noCredentials(address)));
        return new AzureConnection(
                address,
                variables,
                source,
                saved.map(SavedVariables::file),
                settings.attempts(),
                settings.attemptTimeout());
    }

    /// Names the credentials for an error.
    String origin() {
        String name =
                switch (source) {
                    case CONNECTION_STRING, KEY, SAS -> source;
                    case TOKEN_FILE ->
                            "the workload identity in %s and %s".formatted(CLIENT, TOKEN_FILE);
                    case CLIENT -> "the managed identity in " + CLIENT;
                    default -> "this machine's managed identity";
                };
        return name + savedIn.map(" (saved in %s)"::formatted).orElse("");
    }

    Optional<Proxy> proxy() {
        return proxyFor(address.serviceUrl());
    }

    private Optional<Proxy> proxyFor(URI url) {
        return new ProxyVariables(variables.values())
                .select(url.getScheme(), Urls.host(url), Urls.port(url));
    }

    /// Returns the client, without contacting Azure.
    ///
    /// @throws dev.quorate.OperatorException (bad input) if a variable is invalid
    BlobContainerClient client() {
        return CLIENTS.computeIfAbsent(this, AzureConnection::build);
    }

    private BlobContainerClient build() {
        // A token is valid for several accounts, so the requests would succeed in the wrong one.
        Optional<String> served = ConnectionString.accountIn(address.serviceUrl().toString());
        if (served.isPresent() && !served.get().equals(address.account())) {
            throw invalid(
                    "the endpoint %s is not that of the account %s"
                            .formatted(address.serviceUrl(), address.account()),
                    "correct the store's address or its endpoint");
        }
        var retries =
                new RequestRetryOptions(
                        RetryPolicyType.EXPONENTIAL,
                        attempts,
                        /* tryTimeout= */ (Duration) null,
                        RETRY_PAUSE_FIRST,
                        RETRY_PAUSE_MAX,
                        /* secondaryHost= */ null);
        var builder =
                new BlobServiceClientBuilder()
                        .serviceVersion(API_VERSION)
                        .retryOptions(retries)
                        .addPolicy(new RequestCounter(address))
                        .httpClient(httpClient(address.serviceUrl()));
        BlobContainerClient client;
        try {
            builder.endpoint(address.serviceUrl().toString());
            addCredentials(builder);
            client = builder.buildClient().getBlobContainerClient(address.container());
        } catch (IllegalArgumentException refused) {
            throw invalid(
                    "cannot connect to %s: %s"
                            .formatted(
                                    address.serviceUrl(),
                                    variables.redact(String.valueOf(refused.getMessage()))),
                    "check the endpoint and " + origin());
        }
        // The SDK takes a path for an account if the URL has a port, and otherwise drops it.
        if (!client.getAccountUrl().equals(address.serviceUrl().toString())) {
            throw invalid(
                    "the Azure SDK cannot use the endpoint " + address.serviceUrl(),
                    "use https://ACCOUNT.blob.DOMAIN, or http://HOST:PORT/ACCOUNT for an emulator");
        }
        return client;
    }

    private void addCredentials(BlobServiceClientBuilder builder) {
        switch (source) {
            case CONNECTION_STRING -> {
                ConnectionString fields = variables.connectionString().orElseThrow();
                if (fields.key().isPresent()) {
                    builder.credential(sharedKey(fields.key().get()));
                } else {
                    builder.credential(
                            sas(
                                    fields.sas()
                                            .orElseThrow(() ->
                                                    invalid(
                                                            origin()
                                                                    + " has neither an AccountKey"
                                                                    + " nor a"
                                                                    + " SharedAccessSignature",
                                                            "put the whole connection string in"
                                                                + " quotes, because a shell ends it"
                                                                + " at a semicolon"))));
                }
            }
            case KEY -> builder.credential(sharedKey(variables.get(KEY).orElseThrow()));
            case SAS -> builder.credential(sas(variables.get(SAS).orElseThrow()));
            case TOKEN_FILE -> addIdentity(builder, workloadIdentity());
            default -> addIdentity(builder, managedIdentity());
        }
    }

    private StorageSharedKeyCredential sharedKey(String key) {
        try {
            var _ = Base64.getDecoder().decode(key);
        } catch (IllegalArgumentException _) {
            throw invalid(
                    "the account key in %s is not Base64".formatted(origin()),
                    "copy the key again from the storage account's access keys");
        }
        return new StorageSharedKeyCredential(address.account(), key);
    }

    private AzureSasCredential sas(String token) {
        if (!token.matches("\\??(?=(.*&)?sig=)[\\w%&=.:+/,~-]+")) {
            throw invalid(
                    origin() + " has no valid SAS",
                    "use only the query of the SAS URL, in quotes: 'sv=...&sig=...'");
        }
        requireTrustedEndpoint();
        return new AzureSasCredential(token);
    }

    private void addIdentity(BlobServiceClientBuilder builder, TokenCredential identity) {
        requireTrustedEndpoint();
        builder.credential(identity);
    }

    /// Unlike a key, a SAS and a token are sent, and the server can reuse them. The endpoint may
    /// come from a spec or a kit that another machine has written.
    private void requireTrustedEndpoint() {
        URI url = address.serviceUrl();
        if (address.isRemotePlaintext()) {
            throw invalid(
                    "cannot send the credentials in %s to %s without TLS".formatted(origin(), url),
                    "use an https:// endpoint");
        }
        boolean named = variables.endpointFor(address.account()).equals(Optional.of(url));
        if (!named && !TRUSTED_HOST.matcher(Urls.host(url)).matches()) {
            throw invalid(
                    "cannot send the credentials in %s to %s, which is not in a domain of Azure"
                            .formatted(origin(), url),
                    "if you trust that server, set %s to its URL"
                            .formatted(AzureVariables.ENDPOINT));
        }
    }

    private TokenCredential workloadIdentity() {
        String file = variables.get(TOKEN_FILE).orElseThrow();
        if (!Files.isReadable(Path.of(file))) {
            throw invalid(
                    "cannot read %s, which %s names".formatted(file, TOKEN_FILE),
                    "check the pod's label azure.workload.identity/use and its service account");
        }
        String authority = variables.get(AUTHORITY).orElse(AzureAuthorityHosts.AZURE_PUBLIC_CLOUD);
        return new WorkloadIdentityCredentialBuilder()
                .tokenFilePath(file)
                .tenantId(variables.require(TENANT, TOKEN_FILE))
                .clientId(variables.require(CLIENT, TOKEN_FILE))
                .authorityHost(authority)
                // The authority is the operator's choice, and the public cloud may be unreachable.
                .disableInstanceDiscovery()
                .retryPolicy(tokenRetries())
                .httpClient(httpClient(URI.create(authority)))
                .build();
    }

    private TokenCredential managedIdentity() {
        // The metadata service has no TLS, and refuses requests through a proxy.
        var builder =
                new ManagedIdentityCredentialBuilder()
                        .retryPolicy(tokenRetries())
                        .httpClient(forSdk(direct()));
        variables.get(CLIENT).ifPresent(builder::clientId);
        return builder.build();
    }

    /// Each attempt of a request asks for the token again. With the default retries, a machine
    /// without a metadata service would need over two minutes to fail.
    private static RetryPolicy tokenRetries() {
        return new RetryPolicy(new FixedDelay(1, Duration.ofSeconds(1)));
    }

    private static java.net.http.HttpClient.Builder direct() {
        return java.net.http.HttpClient.newBuilder()
                .proxy(java.net.http.HttpClient.Builder.NO_PROXY);
    }

    private HttpClient httpClient(URI server) {
        java.net.http.HttpClient.Builder jdk = direct();
        // A machine without CAs can still use plain HTTP.
        if ("https".equals(server.getScheme())) {
            try {
                jdk.sslContext(Tls.systemContext());
            } catch (IOException unreadable) {
                throw new UncheckedIOException(unreadable);
            }
        }
        proxyFor(server).ifPresent(proxy -> connectThrough(proxy, jdk));
        return forSdk(jdk);
    }

    private HttpClient forSdk(java.net.http.HttpClient.Builder jdk) {
        // An empty configuration keeps the SDK from choosing a proxy by its own rules.
        Configuration none =
                new ConfigurationBuilder(_ -> Map.of(), _ -> Map.of(), _ -> Map.of()).build();
        return new JdkHttpClientBuilder(jdk)
                .configuration(none)
                .connectionTimeout(CONNECT_TIMEOUT)
                .responseTimeout(attemptTimeout)
                .readTimeout(attemptTimeout)
                .writeTimeout(Duration.ZERO)
                .build();
    }

    private static void connectThrough(Proxy proxy, java.net.http.HttpClient.Builder jdk) {
        if (!proxy.scheme().equals("http")) {
            throw invalid(
                    "cannot reach Azure through %s: the JDK supports no TLS to a proxy"
                            .formatted(proxy),
                    "set %s to http://HOST:PORT".formatted(proxy.variable()));
        }
        jdk.proxy(ProxySelector.of(InetSocketAddress.createUnresolved(proxy.host(), proxy.port())));
        if (proxy.user().isEmpty()) {
            return;
        }
        // By default, the JDK sends no password for a tunnel. It reads this before its first
        // request.
        System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
        jdk.authenticator(
                new Authenticator() {
                    @Override
                    protected @Nullable PasswordAuthentication getPasswordAuthentication() {
                        if (getRequestorType() != RequestorType.PROXY) {
                            return null;
                        }
                        return new PasswordAuthentication(
                                proxy.user(), proxy.password().toCharArray());
                    }
                });
    }
}

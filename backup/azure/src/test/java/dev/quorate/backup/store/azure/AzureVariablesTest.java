package dev.quorate.backup.store.azure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.manager.spec.value.AzureAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;

/// The tables write `CS` for `AZURE_STORAGE_CONNECTION_STRING`, and omit `AZURE_` from other names.
class AzureVariablesTest {
    private static final AzureAddress ACME =
            new AzureAddress("acme", "backups", "", Optional.empty());

    private static Map<String, String> environment(String assignments) {
        var values = new HashMap<String, String>();
        for (String assignment : assignments.split(" ")) {
            String[] parts = assignment.split("=", 2);
            values.put(fullName(parts[0]), parts[1]);
        }
        return values;
    }

    private static String fullName(String name) {
        return name.equals("CS") ? AzureVariables.CONNECTION_STRING : "AZURE_" + name;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    CS=AccountName=acme;AccountKey=a STORAGE_KEY=b                      | CS
                    CS=AccountName=other;AccountKey=a STORAGE_KEY=b                     | STORAGE_KEY
                    CS=BlobEndpoint=https://other.blob.core.windows.net/ CLIENT_ID=c    | CLIENT_ID
                    CS=BlobEndpoint=http://127.0.0.1:10000/acme STORAGE_KEY=b           | CS
                    STORAGE_KEY=b STORAGE_SAS_TOKEN=s                                   | STORAGE_KEY
                    STORAGE_KEY= STORAGE_SAS_TOKEN=s                                    | STORAGE_SAS_TOKEN
                    STORAGE_ACCOUNT=other STORAGE_SAS_TOKEN=s                           | NONE
                    CLIENT_ID=c FEDERATED_TOKEN_FILE=/token                             | FEDERATED_TOKEN_FILE
                    TOKEN_CREDENTIALS=ManagedIdentityCredential                         | TOKEN_CREDENTIALS
                    TOKEN_CREDENTIALS=dev                                               | NONE
                    """)
    void selectsTheCredentialsOfTheAccount(String assignments, String source) {
        assertThat(
                        new AzureVariables(environment(assignments))
                                .sourceFor("acme")
                                .orElse("AZURE_NONE"))
                .isEqualTo(fullName(source));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    CS=AccountName=acme;AccountKey=a;EndpointSuffix=core.chinacloudapi.cn | https://acme.blob.core.chinacloudapi.cn
                    CS=AccountName=acme;BlobEndpoint=http://azurite:10000/acme/          | http://azurite:10000/acme
                    CS=AccountName=other;BlobEndpoint=http://azurite:10000/other         | none
                    STORAGE_SERVICE_ENDPOINT=https://acme.blob.example.com               | https://acme.blob.example.com
                    STORAGE_SERVICE_ENDPOINT=https://x.example.com STORAGE_ACCOUNT=other | none
                    STORAGE_SERVICE_ENDPOINT=https://other.blob.core.windows.net/         | none
                    """)
    void findsTheEndpointOfTheAccount(String assignments, String endpoint) {
        assertThat(
                        new AzureVariables(environment(assignments))
                                .endpointFor("acme")
                                .map(URI::toString)
                                .orElse("none"))
                .isEqualTo(endpoint);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    CS=AccountName=acme                  | STORAGE_KEY=new                       | 0
                    STORAGE_KEY=old                      | STORAGE_SAS_TOKEN=new                 | 0
                    STORAGE_KEY=old STORAGE_ACCOUNT=acme | STORAGE_SAS_TOKEN=new                 | 0
                    STORAGE_KEY=old                      | CLIENT_ID=c                           | 0
                    CS=AccountName=acme                  | STORAGE_KEY=new STORAGE_ACCOUNT=other | 1
                    STORAGE_KEY=old                      | CS=AccountName=other                  | 1
                    CLIENT_ID=c                          | CS=AccountName=other                  | 1
                    STORAGE_KEY=old                      | TOKEN_CREDENTIALS=dev                 | 1
                    """)
    void newCredentialsReplaceTheSavedOnesOfTheirAccount(String saved, String added, int kept) {
        var names = new HashSet<>(environment(saved).keySet());

        names.removeAll(
                new AzureProvider().replacedVariables(environment(saved), environment(added)));

        assertThat(names).hasSize(kept);
    }

    @Test
    void usesTheDaemonsVariablesOnlyWithoutOwnCredentials() {
        StoreSettings settings =
                StoreSettings.DEFAULT.withSaved(
                        new SavedVariables(Path.of("/store.env"), environment("STORAGE_KEY=a")));

        assertThat(AzureConnection.of(ACME, settings, environment("STORAGE_SAS_TOKEN=s")).origin())
                .isEqualTo("AZURE_STORAGE_SAS_TOKEN");
        assertThat(AzureConnection.of(ACME, settings, environment("CS=AccountName=other")).origin())
                .isEqualTo("AZURE_STORAGE_KEY (saved in /store.env)");
        assertThatThrownBy(() -> AzureConnection.of(ACME, settings, environment("CLIENT_SECRET=s")))
                .hasMessageContaining("service principal");
        assertThat(
                        AzureConnection.of(
                                        ACME,
                                        settings,
                                        environment("CLIENT_SECRET=s STORAGE_KEY=b"))
                                .origin())
                .isEqualTo("AZURE_STORAGE_KEY");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    STORAGE_KEY=hunter2!                                  | is not Base64
                    STORAGE_SAS_TOKEN=https://x/c?sv=1&sig=hunter2        | has no valid SAS
                    STORAGE_SAS_TOKEN=hunter2                             | has no valid SAS
                    CS=hunter2                                            | neither an AccountKey nor
                    CS=AccountName=other;AccountKey=hunter2               | is for the account other
                    CLIENT_ID=c CLIENT_SECRET=hunter2                     | service principal
                    CLIENT_ID=c CLIENT_CERTIFICATE_PATH=/hunter2.pem      | service principal
                    CLIENT_ID=c USERNAME=jane PASSWORD=hunter2            | service principal or a user
                    CLIENT_SECRET=hunter2                                 | service principal
                    CLIENT_ID=c TOKEN_CREDENTIALS=AzureCliCredential      | selects AzureCliCredential
                    CLIENT_ID=c TOKEN_CREDENTIALS=WorkloadIdentityCredential | selects WorkloadIdentity
                    TOKEN_CREDENTIALS=dev                                 | selects dev
                    FEDERATED_TOKEN_FILE=/dev/null CLIENT_ID=c            | AZURE_TENANT_ID is not
                    FEDERATED_TOKEN_FILE=/absent                          | cannot read /absent
                    """)
    void refusesInvalidCredentialsWithoutRepeatingThem(String assignments, String problem) {
        assertThatThrownBy(() ->
                        AzureConnection.of(ACME, StoreSettings.DEFAULT, environment(assignments))
                                .client())
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(problem)
                .hasMessageNotContaining("hunter2")
                .hasNoCause();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    http://acme.blob.example.com  | STORAGE_SAS_TOKEN=sv=1&sig=a | without TLS
                    http://127.0.0.1:1/acme       | CLIENT_ID=c                  | requires https
                    https://acme.blob.example.com | CLIENT_ID=c                  | not in a domain of Azure
                    https://acme.blob.example.com | STORAGE_SAS_TOKEN=sv=1&sig=a | not in a domain of Azure
                    https://other.blob.core.windows.net | CLIENT_ID=c            | not that of the account acme
                    https://example.com/acme      | STORAGE_KEY=YQ==             | cannot use the endpoint
                    """)
    void refusesAnEndpointThatTheCredentialsMustNotReach(
            URI endpoint, String assignments, String problem) {
        assertThatThrownBy(() ->
                        AzureConnection.of(
                                        ACME.at(endpoint),
                                        StoreSettings.DEFAULT,
                                        environment(assignments))
                                .client())
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void sendsASasToAnEndpointThatTheVariablesName() {
        String url = "https://acme.blob.example.com";
        Map<String, String> variables =
                environment("STORAGE_SAS_TOKEN=sv=1&sig=a STORAGE_SERVICE_ENDPOINT=" + url);

        assertThat(
                        AzureConnection.of(
                                        ACME.at(URI.create(url)), StoreSettings.DEFAULT, variables)
                                .client()
                                .getAccountUrl())
                .isEqualTo(url);
    }

    @Test
    void sendsRequestsToThePublicCloudByDefault() {
        assertThat(
                        AzureConnection.of(
                                        ACME,
                                        StoreSettings.DEFAULT,
                                        environment("STORAGE_KEY=YQ=="))
                                .client()
                                .getBlobContainerUrl())
                .isEqualTo("https://acme.blob.core.windows.net/backups");
    }
}

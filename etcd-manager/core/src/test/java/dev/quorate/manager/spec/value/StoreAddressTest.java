package dev.quorate.manager.spec.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Failure;
import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class StoreAddressTest {
    private static final Optional<String> NOTHING = Optional.empty();

    @ParameterizedTest
    @ValueSource(strings = {"etcd_backups", "Backups", "_B.1"})
    void acceptsBucketNamesThatSomeStoresAllow(String bucket) {
        assertThat(StoreAddress.parse("s3://" + bucket + "/p").inBucket()).isPresent();
    }

    @Test
    void readsADirectory() {
        assertThat(StoreAddress.parse("file:///srv/my backups/"))
                .isEqualTo(new StoreAddress.Directory(Path.of("/srv/my backups")))
                .hasToString("file:///srv/my backups");
    }

    @Test
    void readsABucketWithAndWithoutAPrefix() {
        assertThat(StoreAddress.parse("s3://etcd-backups/prod/eu/"))
                .isEqualTo(new S3Address("etcd-backups", "prod/eu", S3Options.NONE))
                .hasToString("s3://etcd-backups/prod/eu");
        assertThat(StoreAddress.parse("s3://etcd-backups"))
                .isEqualTo(StoreAddress.parse("s3://etcd-backups/"))
                .hasToString("s3://etcd-backups");
    }

    @Test
    void identityDistinguishesSameBucketOnDifferentServers() {
        var one = S3Options.parse(Optional.of("https://one.example.com"), NOTHING, true, NOTHING);
        var two = S3Options.parse(Optional.of("https://two.example.com"), NOTHING, true, NOTHING);

        assertThat(one.address("s3://backups/prod").id())
                .isEqualTo("s3://backups/prod at https://one.example.com")
                .isNotEqualTo(two.address("s3://backups/prod").id());
        assertThat(one.address("s3://backups/prod")).hasToString("s3://backups/prod");
        assertThat(StoreAddress.parse("file:///srv/backups").id()).isEqualTo("file:///srv/backups");
    }

    @Test
    void readsTheOptionsOfAnS3Store() {
        var options =
                S3Options.parse(
                        Optional.of("HTTPS://s3.example.com:9000/"),
                        Optional.of("eu-1"),
                        true,
                        Optional.of("/etc/ca.pem"));

        assertThat(options.endpoint()).contains(URI.create("https://s3.example.com:9000"));
        assertThat(options.region()).contains("eu-1");
        assertThat(options.pathStyle()).isTrue();
        assertThat(options.caFile()).contains(Path.of("/etc/ca.pem"));
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "s3://                      | has no bucket",
                "s3:///p                    | has no bucket",
                "s3://ab                    | not a valid bucket name",
                "s3://a..b                  | not a valid bucket name",
                "s3://-bucket               | not a valid bucket name",
                "s3://10.0.0.1/p            | looks like an IP address",
                "s3://bucket/../x           | path segment '..'",
                "s3://bucket/a/./x          | path segment '.'",
                "s3://bucket//a//           | empty path segment",
                "s3://bucket//              | empty path segment",
                "s3://bucket/a b            | not portable across stores",
                "s3://bucket/a+b            | not portable across stores",
                "s3://bucket/a%2Fb          | not portable across stores",
                "s3://bucket/ä              | not portable across stores",
                "s3://key:secret@bucket/p   | has credentials or a port",
                "https://b.s3.amazonaws.com | is an HTTP URL",
                "http://127.0.0.1:9000/b    | is an HTTP URL",
                "file://relative/dir        | is not an absolute path",
                "file://./dir               | is not an absolute path",
                "file://~/dir               | is not an absolute path",
                "file://                    | is not an absolute path",
                "file:/dir                  | needs two slashes",
                "file:///                   | root of the file system",
                "file:///a/../b             | path segment '..'",
                "file:///a//b               | empty path segment",
                "file:///a%20b              | percent-encoded",
                "/srv/backups               | has no scheme",
                "ftp://bucket               | has no supported scheme",
                "azure://                   | has no valid storage account",
                "azure://Acme/backups       | has no valid storage account",
                "azure://acme               | has no container",
                "azure://acme/a--b          | not a valid container name",
                "azure://acme/backups/a//b  | empty path segment",
                "az://backups/etcd          | not in Quorate's form for Azure",
                "https://acme.blob.core.windows.net/c | not in Quorate's form for Azure",
                "''                         | has no supported scheme",
            })
    void rejectsInvalidAddressWithReason(String text, String why) {
        assertThatThrownBy(() -> StoreAddress.parse(text))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refusal -> {
                            assertThat(refusal.failure()).isEqualTo(Failure.BAD_INPUT);
                            assertThat(refusal.problem()).contains(why);
                            assertThat(refusal.remedy().text()).isNotEmpty();
                        });
    }

    @Test
    void azureAddressKeepsItsEndpointUnlessThatIsThePublicCloud() {
        StoreAddress government = azure("https://acme.blob.core.usgovcloudapi.net/");

        assertThat(government.id())
                .isEqualTo("azure://acme/backups/etcd at https://acme.blob.core.usgovcloudapi.net");
        assertThat(StoreAddress.fromSettings(government.settings())).isEqualTo(government);
        assertThat(azure("https://acme.blob.core.windows.net"))
                .isEqualTo(StoreAddress.parse("azure://acme/backups/etcd"));
    }

    private static StoreAddress azure(String endpoint) {
        return StoreAddress.fromSettings(
                Map.of("store", "azure://acme/backups/etcd/", "azure-endpoint", endpoint));
    }

    @Test
    void rejectsTheOptionsOfAnotherKindOfStore() {
        assertThatThrownBy(() ->
                        StoreAddress.fromSettings(
                                Map.of("store", "azure://acme/backups", "s3-region", "eu-1")))
                .hasMessageContaining("is in Azure, but S3 options were given");
        assertThatThrownBy(() ->
                        StoreAddress.fromSettings(
                                Map.of(
                                        "store",
                                        "s3://backups",
                                        "azure-endpoint",
                                        "https://a.example.com")))
                .hasMessageContaining("is in S3, but Azure options were given");
    }

    @Test
    void rejectsAPastedSasWithoutEchoingIt() {
        assertThatThrownBy(() -> StoreAddress.parse("azure://acme/backups?sv=1&sig=hunter2"))
                .hasMessageContaining("contains a key or a SAS")
                .hasMessageNotContaining("hunter2");
        assertThatThrownBy(() -> StoreAddress.parse("AccountName=acme;AccountKey=hunter2"))
                .hasMessageNotContaining("hunter2");
        assertThatThrownBy(() -> azure("https://acme.blob.core.windows.net/?sig=hunter2"))
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void googleCloudStorageLeadsToItsS3Interface() {
        assertThatThrownBy(() -> StoreAddress.parse("gs://backups/etcd"))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refusal -> {
                            assertThat(refusal.problem())
                                    .contains("untested", "one writer", "no --store-time");
                            assertThat(refusal.remedy().text())
                                    .contains(
                                            "--store s3://backups/etcd --s3-endpoint"
                                                    + " https://storage.googleapis.com");
                        });
    }

    @Test
    void readsNoVersionsOfAzureOrGoogleCloudStorage() {
        StoreAddress google =
                StoreAddress.fromSettings(
                        Map.of(
                                "store",
                                "s3://backups",
                                "s3-endpoint",
                                "https://storage.googleapis.com"));
        for (StoreAddress address : List.of(google, StoreAddress.parse("azure://acme/backups"))) {
            assertThat(address.canReadVersions()).isFalse();
            assertThat(address.asOf(Optional.empty())).isEqualTo(address);
            assertThatThrownBy(() -> address.asOf(Optional.of(Instant.EPOCH)))
                    .hasMessageContaining("cannot read the versions of");
        }
    }

    /// The records of existing recovery kits have a digest of these texts.
    @Test
    void accessSettingsAreThoseOfTheFirstRelease() {
        assertThat(StoreAddress.parse("file:///srv/backups").accessSettings())
                .isEqualTo("null null");
        assertThat(StoreAddress.parse("s3://backups").accessSettings()).isEqualTo("null null");
        assertThat(
                        StoreAddress.fromSettings(
                                        Map.of(
                                                "store",
                                                "s3://backups",
                                                "s3-region",
                                                "GRA",
                                                "s3-path-style",
                                                "true"))
                                .accessSettings())
                .isEqualTo("GRA true");
    }

    @Test
    void rejectsControlCharactersWithoutEchoingThem() {
        assertThatThrownBy(() -> StoreAddress.parse("file:///srv/a\u001b[2Jb\n"))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("control characters")
                .hasMessageNotContainingAny("\u001b", "\n");
    }

    @Test
    void rejectsOverlongPrefix() {
        assertThatThrownBy(() -> StoreAddress.parse("s3://bucket/" + "a".repeat(513)))
                .hasMessageContaining("513 bytes");
        assertThat(StoreAddress.parse("s3://bucket/" + "a".repeat(512))).isNotNull();
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "ftp://host                     | https:// or http://",
                "file:///etc                    | https:// or http://",
                "gopher://host                  | https:// or http://",
                "s3.example.com                 | https:// or http://",
                "''                             | https:// or http://",
                "https://                       | is not a valid URL",
                "https:///path                  | has no host",
                "https://user:sesame@host       | user or password",
                "https://user:sesame@ho st      | is not a valid URL",
                "https://host?region=x          | query or fragment",
                "https://host/#x                | query or fragment",
                "https://host:0                 | has the invalid port 0",
                "https://host:99999             | has the invalid port 99999",
                "http://169.254.169.254         | metadata service",
                "http://169.254.169.254:80/     | metadata service",
                "http://[fd00:ec2::254]         | metadata service",
            })
    void rejectsInvalidEndpointWithoutEchoingPassword(String text, String why) {
        assertThatThrownBy(() -> S3Options.parse(Optional.of(text), NOTHING, false, NOTHING))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(why)
                .hasMessageNotContaining("sesame");
    }

    @Test
    void rejectsCredentialsInAddressWithoutEchoingThem() {
        assertThatThrownBy(() -> StoreAddress.parse("s3://AKIA123:sesame@bucket/p"))
                .hasMessageNotContainingAny("AKIA123", "sesame");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "eu/1", "eu 1"})
    void rejectsInvalidRegion(String region) {
        assertThatThrownBy(() -> S3Options.parse(NOTHING, Optional.of(region), false, NOTHING))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("region");
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://host/storage/v1/s3", "HTTPS://host/storage/v1/s3/"})
    void keepsThePathOfAnEndpoint(String url) {
        StoreAddress address =
                S3Options.parse(Optional.of(url), Optional.of("eu_1"), true, NOTHING)
                        .address("s3://bucket");

        assertThat(address.arguments()).contains("https://host/storage/v1/s3", "eu_1");
        assertThat(StoreAddress.fromSettings(address.settings())).isEqualTo(address);
    }

    @Test
    void rejectsEmptyCaFile() {
        assertThatThrownBy(() -> S3Options.parse(NOTHING, NOTHING, false, Optional.of("")))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("CA file");
    }

    @Test
    void rejectsS3OptionsForDirectory() {
        var options = S3Options.parse(NOTHING, Optional.of("eu-1"), false, NOTHING);

        assertThatThrownBy(() -> options.address("file:///srv/backups"))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("is a directory, but S3 options were given");
    }

    @Test
    void keepsTheCaseOfARegion() {
        assertThat(S3Options.parse(NOTHING, Optional.of("GRA"), false, NOTHING).region())
                .contains("GRA");
    }

    @Test
    void acceptsTheBucketOfACephTenant() {
        assertThat(StoreAddress.parse("s3://acme:etcd-backups/prod"))
                .hasToString("s3://acme:etcd-backups/prod");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3://minio:9000/backups",
                "s3://key:hunter2/x@backups",
                "s3://KEY:hunter2X"
            })
    void portOrPasswordIsNoBucketOfATenant(String address) {
        assertThatThrownBy(() -> StoreAddress.parse(address))
                .hasMessageContaining("credentials or a port")
                .hasMessageNotContaining("hunter2");
    }
}

package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;

import java.util.Optional;

class StoresTest {
    private static final S3Options SERVER = server("https://s3.example.com");
    private static final StoreAddress STORED =
            S3Options.parse(
                            Optional.of("https://s3.example.com"),
                            Optional.of("eu-west-1"),
                            true,
                            Optional.of("/ca.pem"))
                    .with(
                            Optional.of("backup"),
                            Optional.of("alias/etcd"),
                            Optional.of("STANDARD_IA"))
                    .withSse(Optional.of("aws:kms"))
                    .address("s3://backups/etcd");

    @Test
    void unchangedBucketKeepsTheOmittedOptions() {
        assertThat(Stores.updating(STORED, StoreAddress.parse("s3://backups/etcd")))
                .isEqualTo(STORED);
    }

    @Test
    void otherKindOfEncryptionReplacesTheKmsKey() {
        StoreAddress given = SERVER.withSse(Optional.of("AES256")).address("s3://backups/etcd");

        assertThat(Stores.updating(STORED, given).arguments())
                .contains("AES256", "STANDARD_IA")
                .doesNotContain("alias/etcd");
    }

    @Test
    void otherBucketOrServerKeepsNothing() {
        StoreAddress bucket = SERVER.address("s3://other/etcd");
        StoreAddress server = server("https://other.example.com").address("s3://backups/etcd");

        assertThat(Stores.updating(STORED, bucket)).isEqualTo(Stores.complete(bucket));
        assertThat(Stores.updating(STORED, server)).isEqualTo(Stores.complete(server));
    }

    private static S3Options server(String endpoint) {
        return S3Options.parse(Optional.of(endpoint), Optional.empty(), false, Optional.empty());
    }
}

package dev.quorate.app.kit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.Optional;

class KitStoreTest {
    private static final StoreAddress OF_KIT = bucketAt("https://s3.example.com");
    private static final StoreAddress ELSEWHERE = bucketAt("https://minio.example.com");

    private static StoreAddress bucketAt(String endpoint) {
        return S3Options.parse(Optional.of(endpoint), Optional.empty(), true, Optional.empty())
                .address("s3://etcd-backups");
    }

    private static BackupSettings using(StoreAddress store) {
        return SpecReader.defaults().withStore(store).backup();
    }

    @Test
    void bucketThatAPodReachesAtAnotherEndpointIsInUse() {
        var settings = new KitStore.Settings(using(ELSEWHERE), using(ELSEWHERE));

        assertThat(settings.isInUse(OF_KIT)).isTrue();
    }

    @Test
    void moveToABucketOfTheSameNameOnAnotherServerIsAMove() {
        var settings = new KitStore.Settings(using(ELSEWHERE), using(OF_KIT));

        assertThat(settings.isInUse(OF_KIT)).isFalse();
        assertThat(settings.isMarked(OF_KIT)).isTrue();
    }

    @Test
    void formerSecondaryWithTheSameBucketNameHasMoved() {
        BackupSettings both =
                SpecReader.defaults()
                        .withStores(Optional.of(ELSEWHERE), Optional.of(OF_KIT))
                        .backup();

        assertThat(new KitStore.Settings(both, both).isInUse(OF_KIT)).isTrue();
        assertThat(new KitStore.Settings(using(ELSEWHERE), both).isInUse(OF_KIT)).isFalse();
    }

    @Test
    void storeAsOfAnEarlierTimeIsTheSameStore() {
        var settings = new KitStore.Settings(using(OF_KIT), using(ELSEWHERE));

        assertThat(settings.isInUse(OF_KIT.asOf(Optional.of(Instant.EPOCH)))).isTrue();
    }

    @Test
    void defaultStoreIsInUseUntilASpecNamesAnother() {
        StoreAddress inState = StoreAddress.parse("file:///var/lib/quorate/store");
        BackupSettings none = SpecReader.defaults().backup();

        assertThat(new KitStore.Settings(none, none).isInUse(inState)).isTrue();
        assertThat(new KitStore.Settings(using(OF_KIT), none).isInUse(inState)).isFalse();
        assertThat(new KitStore.Settings(none, using(OF_KIT)).isInUse(OF_KIT)).isFalse();
    }
}

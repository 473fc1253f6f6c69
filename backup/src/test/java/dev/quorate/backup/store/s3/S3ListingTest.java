package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;

import org.junit.jupiter.api.Test;

/// Simulates a server that silently responds to ListObjectsV2 in the format of ListObjects.
class S3ListingTest {
    private volatile boolean truncated;

    private String page() {
        return """
        <?xml version="1.0" encoding="UTF-8"?>
        <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
          <Name>backups</Name><Prefix>dev/</Prefix><Marker></Marker><MaxKeys>1000</MaxKeys>
          <IsTruncated>%s</IsTruncated>
          <Contents>
            <Key>dev/one</Key><LastModified>2026-01-02T03:04:05.000Z</LastModified><Size>3</Size>
          </Contents>
        </ListBucketResult>
        """
                .formatted(truncated);
    }

    @Test
    void rejectsTruncatedListingWithoutContinuationToken() throws Exception {
        var server = LocalS3.serve(this::page);
        try (var store = LocalS3.open(server.getAddress().getPort())) {
            try (var all = store.list("dev/")) {
                assertThat(all.map(StoredObject::key)).containsExactly(new ObjectKey("dev/one"));
            }

            truncated = true;

            assertThatThrownBy(() -> store.list("dev/").count())
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refusal ->
                                    assertThat(refusal.code()).isEqualTo(ErrorCode.STORE_FAILED));
        } finally {
            server.stop(0);
        }
    }
}

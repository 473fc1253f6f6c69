package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

class StoreClaimsTest {
    @TempDir private Path root;
    private StoredCluster stored;

    @BeforeEach
    void open() throws Exception {
        stored = new StoredCluster(root);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    @Test
    void trustedClaimInANewerFormatStopsChangesButNotReaders() throws Exception {
        StoreClaims claims = withNewerClaim(stored.key);

        assertThatThrownBy(claims::readBeforeChange)
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("claim.json: it was written by a newer Quorate version");
        assertThat(claims.read()).isEmpty();
    }

    @Test
    void untrustedClaimInANewerFormatCountsAsMissing() throws Exception {
        assertThat(withNewerClaim(SigningKey.create()).readBeforeChange()).isEmpty();
    }

    private StoreClaims withNewerClaim(SigningKey signer) throws Exception {
        stored.store.put(
                new RepositoryLayout(stored.backups.cluster()).claim(),
                ObjectSource.of(SignedJson.write(Map.of("format", 2), signer)),
                PutCondition.ALWAYS);
        return stored.backups.claims(stored.key.verifyingKey(), "uid");
    }
}

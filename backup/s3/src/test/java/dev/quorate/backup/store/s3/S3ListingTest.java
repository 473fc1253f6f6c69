package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.remote.SortedListing;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Simulates servers that do not sort their listings, or cannot continue them.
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

    private static String pageOf(String token, String... keys) {
        var xml =
                new StringBuilder(
                        "<ListBucketResult><IsTruncated>%s</IsTruncated><NextContinuationToken>%s</NextContinuationToken>"
                                .formatted(!token.isEmpty(), token));
        for (String key : keys) {
            xml.append(
                    "<Contents><Key>%s</Key><LastModified>2026-01-02T03:04:05Z</LastModified><Size>3</Size></Contents>"
                            .formatted(key));
        }
        return xml + "</ListBucketResult>";
    }

    private static List<String> list(String... pages) throws IOException {
        var server = LocalS3.serve(List.of(pages).iterator()::next);
        try (var store = LocalS3.open(server.getAddress().getPort());
                var all = store.list("")) {
            return all.map(object -> object.key().text()).toList();
        } finally {
            server.stop(0);
        }
    }

    @Test
    void sortsAcrossPagesAndSkipsDuplicates() throws Exception {
        assertThat(list(pageOf("1", "c", "a/b"), pageOf("2"), pageOf("", "b", "c", "a.json")))
                .containsExactly("a.json", "a/b", "b", "c");
    }

    @Test
    void rejectsRepeatedPageWithNewToken() {
        assertThatThrownBy(() -> list(pageOf("1", "a", "b"), pageOf("2", "a", "b")))
                .hasMessageContaining("the same page twice");
    }

    private static Stream<Integer> sorted(IntStream numbers) throws IOException {
        Iterator<Integer> source = numbers.iterator();
        return SortedListing.<Integer>of(
                entries -> {
                    int number = source.next();
                    entries.accept(new ObjectKey(Integer.toString(1_000_000 + number)), number);
                    return source.hasNext();
                },
                (first, _) -> first);
    }

    @Test
    void streamsAnEndlessListing() throws Exception {
        assertThat(
                        sorted(IntStream.iterate(0, number -> number + 1).map(number -> number ^ 1))
                                .limit(4))
                .containsExactly(0, 1, 2, 3);
    }

    @Test
    void rejectsKeyThatIsLaterThanTheWindow() {
        IntStream numbers =
                IntStream.concat(
                        IntStream.rangeClosed(1, SortedListing.WINDOW_KEYS + 1), IntStream.of(0));

        assertThatThrownBy(() -> sorted(numbers).toList()).hasMessageContaining("out of order");
    }
}

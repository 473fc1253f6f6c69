package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Remedy;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.Intent;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

class UploadsTest {
    private static final long GIBIBYTE = 1L << 30;
    private static final List<Intent.Placement> MEMBERS =
            Stream.of("a", "b", "c").map(name -> new Intent.Placement(name, name)).toList();

    private final AtomicLong free = new AtomicLong();
    private final Uploads uploads =
            new Uploads(
                    FanOut.threads(3),
                    (host, bytes) ->
                            DiskReserve.requireOnHost(
                                    "host " + host, free.get(), bytes, Remedy.RETRY),
                    2 * GIBIBYTE);

    @Test
    void stopsBeforeASharedDiskIsFull() {
        free.set(5 * GIBIBYTE);

        assertThatThrownBy(() -> uploads.run(MEMBERS, _ -> free.addAndGet(-uploads.bytes())))
                .hasMessageContaining("host c");

        assertThat(free).hasValue(GIBIBYTE);
    }

    @Test
    void usesSeparateDisksThatEachHaveRoomForOneMember() throws Exception {
        free.set(3 * GIBIBYTE);
        var uploaded = new ArrayList<Intent.Placement>();

        uploads.run(MEMBERS, uploaded::add);

        assertThat(uploaded).isEqualTo(MEMBERS);
    }

    @Test
    void uploadsAtTheSameTimeIfAllWouldFitOnOneDisk() throws Exception {
        free.set(7 * GIBIBYTE);
        var begun = new CountDownLatch(MEMBERS.size());

        uploads.run(
                MEMBERS,
                _ -> {
                    begun.countDown();
                    assertThat(begun.await(1, TimeUnit.MINUTES)).isTrue();
                });
    }
}

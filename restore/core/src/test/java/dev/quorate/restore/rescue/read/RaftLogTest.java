package dev.quorate.restore.rescue.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.bolt.FileBytes;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

class RaftLogTest {

    /// Writes a log file record by record.
    private static final class Log {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream();
        private int checksum;

        Log() throws IOException {
            add(WalFile.CHECKSUM, new Message.Writer());
        }

        Log add(int type, Message.Writer fields) throws IOException {
            checksum = WalFile.write(out, type, checksum, fields, Bytes.EMPTY);
            return this;
        }

        Log entries(long term, long first, long last) throws IOException {
            for (long index = first; index <= last; index++) {
                add(WalFile.ENTRY, new Message.Writer().number(2, term).number(3, index));
            }
            return this;
        }

        Log commit(long index) throws IOException {
            return add(WalFile.HARD_STATE, new Message.Writer().number(1, 9).number(3, index));
        }

        Log snapshot(long term, long index) throws IOException {
            return add(WalFile.SNAPSHOT, new Message.Writer().number(1, index).number(2, term));
        }

        /// Writes entries, and replaces them with zeros.
        Log lost(long term, long first, long last) throws IOException {
            var before = out.toByteArray();
            int size = entries(term, first, last).out.size();
            out.reset();
            out.writeBytes(Arrays.copyOf(before, size));
            return this;
        }

        RaftLog read() throws IOException {
            return RaftLogTest.read(Arrays.copyOf(out.toByteArray(), out.size() + 64));
        }
    }

    private static RaftLog read(byte[] file) throws IOException {
        var log = new RaftLog(Arena.ofAuto());
        log.read(FileBytes.of(file));
        return log;
    }

    private static List<String> entries(RaftLog log) {
        return log.entries(0, Long.MAX_VALUE).map(at -> at.index() + "/" + at.term()).toList();
    }

    @Test
    void replacesAnEntryAndAllLaterOnes() throws IOException {
        var log = new Log().entries(2, 1, 4).entries(3, 3, 3).read();

        assertThat(entries(log)).containsExactly("1/2", "2/2", "3/3");
        assertThat(log.complete()).isTrue();
    }

    @Test
    void resumesAfterDamageWithTheFirstRecordThatCanBeChecked() throws IOException {
        var log = new Log().entries(2, 1, 2).lost(2, 3, 3).entries(2, 4, 6).read();

        assertThat(entries(log)).containsExactly("1/2", "2/2", "5/2", "6/2");
        assertThat(log.reach(0)).isEqualTo(2);
    }

    @Test
    void dropsUncommittedEntriesThatLostRecordsMayHaveReplaced() throws IOException {
        var log = new Log().entries(2, 1, 5).commit(2).lost(3, 3, 3).entries(3, 4, 5).read();

        assertThat(entries(log)).containsExactly("1/2", "2/2", "5/3");
    }

    @Test
    void dropsUncommittedEntriesThatASnapshotFromTheLeaderReplaces() throws IOException {
        var log = new Log().entries(2, 1, 4).commit(2).snapshot(3, 50).read();

        assertThat(entries(log)).containsExactly("1/2", "2/2");
        assertThat(log.lastIndex()).isEqualTo(50);
    }

    @Test
    void isIncompleteIfItIsCutAtAnyByte() throws IOException {
        var file = new Log().entries(2, 1, 3).out.toByteArray();

        for (int length = 0; length <= file.length; length++) {
            assertThat(read(Arrays.copyOf(file, length)).complete())
                    .as("%d bytes", length)
                    .isFalse();
        }
    }

    @Test
    void tellsARestoredClusterFromACreatedOne() throws IOException {
        assertThat(new Log().entries(1, 1, 3).entries(2, 4, 5).read().fromStart()).isTrue();
        assertThat(new Log().entries(1, 1, 3).snapshot(1, 3).entries(2, 4, 5).read().fromStart())
                .isFalse();
    }

    @Test
    void prefersALaterTermToAHigherIndex() throws IOException {
        var isolated = new Log().entries(2, 1, 9).commit(2).read();
        var later = new Log().entries(2, 1, 3).entries(3, 4, 5).read();

        assertThat(isolated.lastAgreedWith(later)).isEqualTo(3);
        assertThat(later.lastAgreedWith(later)).isEqualTo(5);
        assertThat(entries(RaftLog.merge(List.of(isolated, later), Arena.ofAuto())))
                .containsExactly("1/2", "2/2", "3/2", "4/3", "5/3");
    }

    @Test
    void fillsAGapFromAnotherLog() throws IOException {
        var damaged = new Log().entries(2, 1, 1).lost(2, 2, 2).entries(2, 3, 5).read();
        var behind = new Log().entries(2, 1, 3).read();

        assertThat(RaftLog.merge(List.of(behind, damaged), Arena.ofAuto()).reach(0)).isEqualTo(5);
    }

    @Test
    void findsNoEntryInRandomBytes() throws IOException {
        var file = new byte[1 << 20];
        new Random(1).nextBytes(file);

        assertThat(read(file).size()).isZero();
    }
}

package dev.quorate.tests.bench;

import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;

import java.util.ArrayList;
import java.util.List;

/// Changes keys below `/app/` for the benchmark of `revert`. `BadScript prepare KEYS` creates two
/// thirds of the keys. `BadScript run KEYS` overwrites one third, deletes another, and creates the
/// last.
final class BadScript {
    private BadScript() {}

    public static void main(String[] arguments) throws Exception {
        boolean prepare = arguments[0].equals("prepare");
        int keys = Integer.parseInt(arguments[1]);
        try (var writes = PodWrites.fromEnvironment()) {
            var changes = new ArrayList<Op>();
            for (int number = 0; number < keys; number++) {
                var key =
                        PodWrites.bytes("/app/team-%02d/item-%07d".formatted(number % 50, number));
                if (prepare && number % 3 != 2) {
                    changes.add(
                            Op.put(
                                    key,
                                    PodWrites.bytes("%0200d".formatted(number)),
                                    PutOption.DEFAULT));
                } else if (!prepare && number % 3 == 1) {
                    changes.add(Op.delete(key, DeleteOption.DEFAULT));
                } else if (!prepare) {
                    changes.add(Op.put(key, PodWrites.bytes("junk"), PutOption.DEFAULT));
                }
                if (changes.size() == PodWrites.OPERATIONS || number == keys - 1) {
                    writes.commit(List.copyOf(changes));
                    changes.clear();
                }
            }
        }
    }
}

package dev.quorate.cli.option;

import picocli.CommandLine.Option;

/// The option with which a restore or a rescue may fill a disk. `Main` applies it to the command.
public final class DiskReserveOption {
    public static final String NAME = "--use-disk-reserve";

    @Option(
            names = NAME,
            description =
                    "Also use the disk space that is kept free for etcd. A member on the same disk"
                            + " may exit.")
    boolean used;
}

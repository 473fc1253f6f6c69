package dev.quorate.backup.foreign;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;

import java.nio.file.Path;

/// A reason to suspect that an intact database lacks acknowledged writes. A restore and an import
/// refuse such input, and commands that only read it warn.
public record MissingWrites(String problem, Remedy remedy) {
    /// For a file or a data directory from which a rescue gets as much as is left.
    public static MissingWrites rescuable(String problem, Path input) {
        return new MissingWrites(
                problem,
                Subcommand.DR_RESCUE
                        .with(input.toString(), "--to-file", "rescued.db")
                        .comment("reports what is lost; then use rescued.db"));
    }

    static MissingWrites logInDataDirectory(Path directory) {
        return rescuable(ignoredLog(directory), directory);
    }

    static MissingWrites logInArchive(Path archive, boolean zip) {
        String directory = ShellText.quoted("./" + archive.getFileName() + ".unpacked");
        String unpack = zip ? "unzip -q %s -d %s" : "tar -xf %s -C %s";
        String file = ShellText.quoted(archive.toAbsolutePath().toString());
        return new MissingWrites(
                ignoredLog(archive),
                Remedy.shell(
                                "mkdir -m 700 %s && %s"
                                        .formatted(directory, unpack.formatted(file, directory)))
                        .comment("then use that directory"));
    }

    static MissingWrites logElsewhere(Path directory) {
        return new MissingWrites(
                ignoredLog(directory),
                Remedy.check(
                                "arrange the files as member/snap/db and member/wal, and pass that"
                                        + " data directory")
                        .or(
                                Remedy.check(
                                        "if the log is not this database's, pass only the"
                                                + " database")));
    }

    private static String ignoredLog(Path place) {
        return "the write-ahead log in %s is not read, so the last acknowledged writes may be missing"
                .formatted(place);
    }

    public OperatorException refusal(Path input) {
        return ErrorCode.UNSAFE.error("cannot use %s: %s".formatted(input, problem), remedy);
    }
}

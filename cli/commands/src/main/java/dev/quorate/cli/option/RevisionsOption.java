package dev.quorate.cli.option;

import dev.quorate.backup.format.LineageId;
import dev.quorate.restore.revert.RevertWindow;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses the value of `--revisions`: `FIRST-LAST` or one revision, optionally after `LINEAGE@`.
public final class RevisionsOption implements ITypeConverter<RevertWindow.Revisions> {
    private static final Pattern FORM =
            Pattern.compile("(?:([^@]+)@)?([0-9]{1,18})(?:-([0-9]{1,18}))?");

    @Override
    public RevertWindow.Revisions convert(String text) {
        Matcher form = FORM.matcher(text);
        if (!form.matches() || (form.group(1) != null && !LineageId.valid(form.group(1)))) {
            throw new TypeConversionException(
                    "'%s' is not a range of revisions: use 5120-5199, 5120 or LINEAGE@5120-5199"
                            .formatted(text));
        }
        long first = Long.parseLong(form.group(2));
        long last = form.group(3) == null ? first : Long.parseLong(form.group(3));
        if (first < 1 || last < first) {
            throw new TypeConversionException(
                    "'%s' is not a range of revisions: the first must be at least 1, and at most the last"
                            .formatted(text));
        }
        return new RevertWindow.Revisions(
                Optional.ofNullable(form.group(1)).map(LineageId::new), first, last);
    }
}

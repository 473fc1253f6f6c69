package dev.quorate.manager.spec.yaml;

/// One validation problem in a spec. The component names appear in the `details` of JSON errors.
///
/// @param file the file name as the user gave it
/// @param line starts at 1; 0 for a problem with the whole file
/// @param column in characters, starts at 1; 0 for a problem with the whole file
/// @param path the field, for example `spec.hosts[1].clientPort`; empty for the document itself
public record SpecProblem(
        String file, int line, int column, String path, String message, String remedy) {
    /// Returns `FILE:LINE:COLUMN: PATH: MESSAGE; REMEDY`.
    @Override
    public String toString() {
        var place = line == 0 ? file : file + ":" + line + ":" + column;
        return place + ": " + (path.isEmpty() ? "" : path + ": ") + message + "; " + remedy;
    }
}

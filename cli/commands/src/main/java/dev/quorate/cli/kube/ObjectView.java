package dev.quorate.cli.kube;

import dev.quorate.Text;
import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.cli.output.Format;

import java.util.List;

/// Formats the changes of Kubernetes objects.
final class ObjectView {
    private ObjectView() {}

    /// Returns one line for each change, or for each changed line or item of a long value.
    ///
    /// @param format the `wide` format shortens nothing
    static List<String> lines(List<FieldChange> changes, Format format) {
        var view = new FieldChangeView(format == Format.WIDE);
        return changes.stream()
                .flatMap(change -> view.lines(change).stream())
                .map(Text::printable)
                .toList();
    }
}

package dev.quorate.tests.local.store;

import dev.quorate.NoticeListener;

import java.util.List;

/// Adds each warning to a list.
record WarningCollector(List<String> warnings) implements NoticeListener {
    @Override
    public void warning(String message) {
        warnings.add(message);
    }
}

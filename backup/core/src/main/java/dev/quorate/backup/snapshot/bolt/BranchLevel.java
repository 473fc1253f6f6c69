package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.ELEMENT_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_BRANCH;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;

/// One level of branch pages in a tree that is written from left to right.
///
/// When bbolt next modifies a branch page with a single child, it merges the page with a sibling
/// and asserts that one exists (`node.go`, `rebalance`). The last full page is therefore held back,
/// so that it can give a child to a final page that has only one.
final class BranchLevel {

    private static final int CHILDREN_MIN = 2;

    /// @param key the first key in the child's subtree
    record Child(byte[] key, long page) {}

    private static final class Page {
        private final ArrayList<Child> children = new ArrayList<>();
        private long bytes = PAGE_HEADER_BYTES;

        void add(Child child) {
            children.add(child);
            bytes += bytes(child);
        }

        Child removeLast() {
            var last = children.removeLast();
            bytes -= bytes(last);
            return last;
        }
    }

    private final PageSink sink;
    private final int fillBytes;
    private Page open = new Page();
    private @Nullable Page held;
    private @Nullable BranchLevel above;

    /// @param fillBytes the size at which a new page is started
    BranchLevel(PageSink sink, int fillBytes) {
        this.sink = sink;
        this.fillBytes = fillBytes;
    }

    /// Appends a child.
    void add(Child child) throws IOException {
        if (open.children.size() >= CHILDREN_MIN && open.bytes + bytes(child) > fillBytes) {
            emitHeld();
            held = open;
            open = new Page();
        }
        open.add(child);
    }

    /// Writes the remaining pages of this level and the levels above.
    ///
    /// @return the root page
    long finish() throws IOException {
        if (held == null && above == null && open.children.size() == 1) {
            return open.children.getFirst().page();
        }
        if (held != null && open.children.size() < CHILDREN_MIN) {
            balance(held);
        }
        emitHeld();
        if (above == null) {
            return emit(open);
        }
        if (!open.children.isEmpty()) {
            above.add(new Child(open.children.getFirst().key(), emit(open)));
        }
        return above.finish();
    }

    /// Moves a second child to the open page, or moves its only child to the previous page.
    private void balance(Page before) {
        if (before.children.size() > CHILDREN_MIN) {
            var only = open.removeLast();
            open.add(before.removeLast());
            open.add(only);
        } else {
            before.add(open.removeLast());
        }
    }

    private void emitHeld() throws IOException {
        if (held == null) {
            return;
        }
        if (above == null) {
            above = new BranchLevel(sink, fillBytes);
        }
        above.add(new Child(held.children.getFirst().key(), emit(held)));
        held = null;
    }

    private long emit(Page page) throws IOException {
        long id = sink.begin(FLAG_BRANCH, page.children.size(), page.bytes);
        long element = PAGE_HEADER_BYTES;
        long data = PAGE_HEADER_BYTES + (long) page.children.size() * ELEMENT_BYTES;
        for (var child : page.children) {
            sink.putInt(data - element);
            sink.putInt(child.key().length);
            sink.putLong(child.page());
            element += ELEMENT_BYTES;
            data += child.key().length;
        }
        for (var child : page.children) {
            sink.put(child.key());
        }
        sink.end();
        return id;
    }

    private static int bytes(Child child) {
        return ELEMENT_BYTES + child.key().length;
    }
}

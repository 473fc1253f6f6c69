/// Manifests and other repository records, and the catalog that is built from them.
@NullMarked
package dev.quorate.backup.catalog;

import org.jspecify.annotations.NullMarked;

/// Defines manifests and other repository records, and builds the catalog from them.
@NullMarked
package dev.quorate.backup.catalog;

import org.jspecify.annotations.NullMarked;

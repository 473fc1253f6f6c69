/// A backup store in a container of Azure Blob Storage. Microsoft's SDK signs and retries the
/// requests, and gets the access tokens of identities.
@NullMarked
package dev.quorate.backup.store.azure;

import org.jspecify.annotations.NullMarked;

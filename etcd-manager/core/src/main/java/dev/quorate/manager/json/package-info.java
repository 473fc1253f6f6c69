/// The JSON format of the manager's records, and typed files that hold them.
@NullMarked
package dev.quorate.manager.json;

import org.jspecify.annotations.NullMarked;

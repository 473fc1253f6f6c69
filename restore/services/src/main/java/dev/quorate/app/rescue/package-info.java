/// The application service that rescues data from the directories of stopped members.
@NullMarked
package dev.quorate.app.rescue;

import org.jspecify.annotations.NullMarked;

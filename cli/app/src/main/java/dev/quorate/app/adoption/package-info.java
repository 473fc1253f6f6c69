/// Application services that discover, check and adopt external clusters.
@NullMarked
package dev.quorate.app.adoption;

import org.jspecify.annotations.NullMarked;
